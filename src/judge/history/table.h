/* The finished operations of one cluster, packed to about 20 bytes each. They are spread over buckets by key, and only
 * one bucket is unpacked at a time. */
#ifndef DRD_HISTORY_TABLE_H
#define DRD_HISTORY_TABLE_H

#include "history/history.h"
#include "util/buffer.h"

#define HISTORY_BUCKETS 64

struct history_bucket {
    struct buffer bytes;
    size_t ops;
    uint64_t last_call, last_position; /* numbers are stored as differences from these */
};

/* All zeros is an empty table. */
struct history_table {
    struct history_bucket bucket[HISTORY_BUCKETS];
};

void history_table_add(struct history_table *t, const struct history_op *op);
void history_table_fini(struct history_table *t);

/* Calls `fn` with the operations of each key, sorted by call. `fn` may change them. */
typedef void (*history_key_fn)(void *context, struct history_op *op, size_t ops);
void history_table_each(const struct history_table *t, history_key_fn fn, void *context);

#endif
