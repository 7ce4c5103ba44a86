/* Turns the lines of the hooks into candidates and samples, as meaning/learn.h wants them. */
#ifndef DRD_PRINTED_WATCH_SAMPLES_H
#define DRD_PRINTED_WATCH_SAMPLES_H

#include <jansson.h>

#include "meaning/samples.h"

enum watch_key { WATCH_ID, WATCH_TERM, WATCH_VOTE, WATCH_ROLE, WATCH_COMMIT, WATCH_MEMBERS, WATCH_KEYS };
extern const char *const watch_keys[WATCH_KEYS];
extern const enum meaning watch_meanings[WATCH_KEYS];

/* The candidates, and then the last index of the log and its term. */
enum { WATCH_LAST_INDEX = LAYOUT_FIELDS, WATCH_LAST_TERM, WATCH_COLUMNS };

/* An object that a hook has taken for a node. */
struct watch_object {
    uint32_t process;
    json_t *latest; /* its latest line; may be NULL */
    char *file;     /* the latest `file` of its lines; may be NULL */
    bool is_node;   /* Only these give samples. */
    int64_t now[WATCH_COLUMNS];
    bool offers[LAYOUT_FIELDS]; /* in its latest line. A hook may have found a better way to the same fields. */
};

/* All zeros is ready for the first line. */
struct watch_samples {
    struct layout layout; /* A candidate's cost is its place in the latest line, since earlier ones may lack some. */
    char *name[LAYOUT_FIELDS];
    enum watch_key key[LAYOUT_FIELDS];
    struct watch_row **row;
    size_t rows, values;
    bool has_changed[WATCH_COLUMNS]; /* in the last row */
    struct map texts, lists;         /* as in struct samples */
};

/* Call this before `line` becomes the object's latest. */
void watch_samples_see(struct watch_samples *all, struct watch_object *o, const json_t *line);
/* `layout` gets a copy of the candidates, to which the samples refer. */
struct samples *watch_samples_make(const struct watch_samples *all, struct layout *layout);
void watch_samples_fini(struct watch_samples *all);

/* What a sample has for a line's value. */
int64_t watch_sample_value(enum watch_key key, const json_t *value);

#endif
