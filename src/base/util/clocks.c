#include "util/clocks.h"

#include <stdlib.h>

#include "util/alloc.h"

void clocks_init(struct clocks *c, size_t rows, size_t nodes)
{
    *c = (struct clocks){.nodes = nodes, .now = xcalloc(rows * nodes, sizeof *c->now)};
}

void clocks_fini(struct clocks *c)
{
    free(c->now);
    c->now = NULL;
}

uint64_t *clocks_of(const struct clocks *c, size_t row)
{
    return &c->now[row * c->nodes];
}

uint64_t *clocks_tick(const struct clocks *c, size_t node)
{
    uint64_t *clock = clocks_of(c, node);
    clock[node]++;
    return clock;
}

uint64_t *clocks_copy(const struct clocks *c, const uint64_t *clock)
{
    return xmemdup(clock, c->nodes * sizeof *clock);
}

void clocks_join(const struct clocks *c, uint64_t *clock, const uint64_t *sent)
{
    for (size_t i = 0; sent && i < c->nodes; i++)
        clock[i] = sent[i] > clock[i] ? sent[i] : clock[i];
}
