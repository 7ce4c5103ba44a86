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

/* In place of its fact, each `delivers` shows how its values compare with the node's log. */
struct table_delivery {
    uint64_t line, life; /* of the statement; the index of the life in struct nodes */
    uint64_t index, digest;
    uint64_t held[2]; /* the digests that the log has at `index` - 1 and at `index`; 0: not known */
    uint64_t commit, is_leader;
};

struct table {
    struct buffer deliveries; /* of struct table_delivery */
    size_t committed[2];      /* those that have a committed entry of the log: of other nodes, and of leaders */
    struct buffer rows;       /* of int64_t: the index of the life in struct nodes, then the values */
    size_t bytes_enough;      /* of rows and deliveries; 0: there is no such limit */
    struct buffer texts;      /* of struct table_text */
    struct map latest;        /* by life: its last row */
    struct map has_text;      /* by hash */
};

/* For `sampled` in struct nodes, with a table as the context. */
void table_add(void *table, struct action *a);
void table_delivery_add(struct table *t, const struct action *a, struct table_delivery d); /* fills in `life` */
/* Whether further rows or deliveries would hardly show more, so that the replay may end. */
bool table_has_enough(const struct table *t);
void table_fini(struct table *t);

#endif
