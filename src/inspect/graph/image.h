/* A graph lies in one mapping, which has the same form in the cache. */
#ifndef DRD_GRAPH_IMAGE_H
#define DRD_GRAPH_IMAGE_H

#include "graph/graph.h"

/* The operations as the machine leaves them: number n is op[n % size], from `oldest` to before `next`. */
struct op_ring {
    struct op *op;
    uint32_t size, oldest, next;
};

/* Copies the ring and the arrays of `draft`, and numbers the operations from 1. It releases a shared ring's memory.
 * NULL: something in them is invalid. */
struct graph *graph_image_build(const struct graph *draft, const struct op_ring *ring);
size_t graph_image_size(const struct graph *g);
/* Takes over a private mapping of an image. NULL: it is invalid, and was unmapped. */
struct graph *graph_image_adopt(void *mapping, size_t size);

bool insn_is_valid(const struct insn *insn);

/* ---- cache.c ---- */

struct graph *graph_cache_get(const struct graph_request *r); /* NULL: it has none */
void graph_cache_put(const struct graph_request *r, struct graph *g);

#endif
