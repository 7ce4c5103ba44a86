/* The values of a file's `let` lines under `node`, each time that a sample finds one of them changed. A guess learns
 * from them. The resident engine can fill a table too. */
#ifndef DRD_PROBE_TABLE_H
#define DRD_PROBE_TABLE_H

#include "probe/nodes.h"

#define TABLE_MISSING INT64_MIN /* a value that cannot be read, or an empty string */
#define TABLE_TEXT 80           /* bytes */

/* A value that is no number is kept as the hash of its text. */
struct table_text {
    uint64_t hash;
    char text[TABLE_TEXT + 1];
};

struct table {
    struct buffer rows;  /* of int64_t: the index of the life in struct nodes, then the values */
    struct buffer texts; /* of struct table_text */
    struct map latest;   /* by life: its last row */
    struct map has_text; /* by hash */
};

/* For `sampled` in struct nodes, with a table as the context. */
void table_add(void *table, struct action *a);
void table_fini(struct table *t);

#endif
