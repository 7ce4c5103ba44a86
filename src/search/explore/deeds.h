/* What the runs of a search did. A search without a find shows this, so that it promises no more than it tried. */
#ifndef DRD_EXPLORE_DEEDS_H
#define DRD_EXPLORE_DEEDS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "store/lowered.h"

enum deed {
    DEED_READ_BACK,
    DEED_COMPARISON,
    DEED_KILL,
    DEED_PARTITION,
    DEED_POWER_FAILURE,
    DEED_ELECTION, /* after the first of its run */
    DEED_SNAPSHOT,
    DEED_RESTORE,
    DEED_COMPACTION, /* It shows in files, in a run whose Raft shows no snapshot. */
    DEED_ROLLING_RESTART,
    DEED_REPLACEMENT,
    DEED_UPGRADE,
    DEEDS
};

struct deeds {
    uint64_t count[DEEDS];
    char raised[LOWERED_TEXT]; /* why no setting was lowered; not in the journal */
    bool has_fruitless_lag;    /* A long lag caused no snapshot. */
};

/* Of one run. */
struct deed_counter {
    struct deeds deeds;
    uint64_t leader_term;
    struct deed_snapshot {
        uint32_t process;
        bool has_received;        /* a message */
        uint64_t offered, latest; /* indexes */
    } *snapshot;                  /* to be freed */
    size_t snapshots;
};

struct actions;
struct json_t;
struct json_writer;
struct raft_fact;

void deeds_see(struct deed_counter *c, const struct raft_fact *fact);
void deeds_see_run(struct deeds *d, struct store *run, const struct actions *all);
bool deeds_exist(const struct deeds *d);
void deeds_add(struct deeds *to, const struct deeds *more);
void deeds_json(const struct deeds *d, struct json_writer *j);
void deeds_load(struct deeds *d, const struct json_t *parent);
void deeds_print(const struct deeds *d, size_t width, FILE *out);

#endif
