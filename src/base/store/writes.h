/* The writes to a pipe or socket that nobody has read yet. If several processes write there, a count of bytes cannot
 * tell whose write a read has got. The content can. */
#ifndef DRD_STORE_WRITES_H
#define DRD_STORE_WRITES_H

#include "trace/reader.h"

#define WRITE_HEAD 256 /* Only the first bytes of a write are compared. */

struct writes {
    struct write *first, *last;
    size_t count;
};

/* The part of a write that a reader has got so far. */
struct write_part {
    size_t length;
    uint8_t head[WRITE_HEAD];
};

void writes_fini(struct writes *w);
/* Returns false if the oldest write was dropped to make room. */
bool writes_add(struct writes *w, struct trace_bytes data);
/* Whether `data`, which follows `part`, consists of these writes. */
bool writes_hold(const struct writes *w, const struct write_part *part, struct trace_bytes data);
/* The same, and removes the writes that are now read to their ends. */
bool writes_take(struct writes *w, struct write_part *part, struct trace_bytes data);

#endif
