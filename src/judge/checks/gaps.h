/* What DRD could not see or check in a run. Decisions read a gap's kind, and only people read its text. */
#ifndef DRD_CHECKS_GAPS_H
#define DRD_CHECKS_GAPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Each effect includes the ones before it. */
enum gap_effect {
    EFFECT_NOTED,
    EFFECT_OPENS,    /* Without a finding, it leaves open whether there is one. */
    EFFECT_UNCHECKS, /* A run in which nothing failed has not passed either. */
};

enum gap_kind {
#define GAP(name, id, effect, prefix) GAP_##name,
#include "checks/gaps.def"
#undef GAP
    GAP_KINDS
};

#define GAP_ANY_CLUSTER SIZE_MAX

struct gap {
    enum gap_kind kind;
    size_t cluster;     /* the only one that it concerns, or GAP_ANY_CLUSTER */
    char *text;         /* owned */
    const char *reason; /* the end of the text, after the prefix of its kind */
};

/* It begins as {0}, and is sorted by kind. */
struct gaps {
    struct gap *item;
    size_t count;
};

const char *gap_id(const struct gap *gap);
enum gap_effect gap_effect(const struct gap *gap);

void gaps_add(struct gaps *all, enum gap_kind kind, size_t cluster, const char *reason);
void gaps_remove(struct gaps *all, enum gap_kind kind);
void gaps_fini(struct gaps *all);

/* These return the first such gap, or NULL. A change to the list invalidates it. */
const struct gap *gaps_find(const struct gaps *all, enum gap_kind kind);
const struct gap *gaps_find_effect(const struct gaps *all, enum gap_effect least);
size_t gaps_count_effect(const struct gaps *all, enum gap_effect least);

#endif
