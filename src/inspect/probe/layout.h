/* The fields of a struct that may hold the state of a Raft node, and what their names suggest. */
#ifndef DRD_PROBE_LAYOUT_H
#define DRD_PROBE_LAYOUT_H

#include <regex.h>

#include "probe/expr.h"

#define LAYOUT_NODE "n" /* the variable with which all paths begin */
#define LAYOUT_PATH 160
#define LAYOUT_NAME 64
#define LAYOUT_FIELDS 128
#define LAYOUT_INDEXES 3

enum meaning {
    MEANS_TERM,
    MEANS_VOTE,
    MEANS_VOTE_TERM,
    MEANS_COMMIT,
    MEANS_ID,
    MEANS_GROUP,
    MEANS_ROLE,
    MEANS_STOPPED,
    MEANS_RUNNING,
    MEANS_BASE, /* counts the entries that a snapshot has replaced */
    MEANS_BASE_TERM,
    MEANS_LOCK,
    MEANS_LOG,
    MEANS_STORAGE,
    MEANINGS
};

enum field_kind {
    FIELD_NUMBER,
    FIELD_BOOL,
    FIELD_TEXT,
    FIELD_OPTIONAL, /* a pointer to a number or text, or Rust's Option */
    FIELD_RECORD,   /* a small struct or array, such as a UUID */
    FIELD_LOCK,
    FIELD_ENTRIES, /* a list of structs that have a term */
    FIELD_OBJECT,  /* a pointer to a struct */
};

struct layout_field {
    char path[LAYOUT_PATH];
    struct type *type;
    enum field_kind kind;
    unsigned cost[MEANINGS]; /* 0: the name does not suggest it. Otherwise less is better. */
};

struct layout {
    struct type *type;
    struct layout_field field[LAYOUT_FIELDS];
    size_t fields;
    bool has_channel;
    const char *entry_term, *entry_content;  /* fields of an entry of the log; may be NULL */
    const char *entry_index[LAYOUT_INDEXES]; /* those that may hold its index; the unused ones are NULL */
};

/* The compiled patterns. */
struct layout_names {
    regex_t usual[MEANINGS], rare[MEANINGS], inner, foreign;
};
void layout_names_init(struct layout_names *names);
void layout_names_fini(struct layout_names *names);

/* A cheap test on the name of one field. A struct without such a field is no node. */
bool layout_name_is_promising(const char *name);
/* Returns how much the struct looks like a Raft node; 0: not at all. */
unsigned layout_read(struct layout *l, const struct layout_names *names, struct type *t);
/* The best field for a meaning, or the next best after `previous`. NULL if there is none. */
const struct layout_field *layout_next(const struct layout *l, enum meaning m, const struct layout_field *previous);
const struct layout_field *layout_find(const struct layout *l, enum meaning m);

#endif
