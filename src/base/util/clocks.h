/* Vector clocks (Fidge, Mattern 1988): how many events of each node every node can know of. An event that was number n
 * of its node happened before all events whose clock says n or more of that node. */
#ifndef DRD_UTIL_CLOCKS_H
#define DRD_UTIL_CLOCKS_H

#include <stddef.h>
#include <stdint.h>

struct clocks {
    size_t nodes; /* numbers that a clock has */
    uint64_t *now;
};

/* `rows` clocks: those of the nodes, and of others behind them that know of nodes and have no events of their own. */
void clocks_init(struct clocks *c, size_t rows, size_t nodes);
void clocks_fini(struct clocks *c);

uint64_t *clocks_of(const struct clocks *c, size_t row);
/* An event of a node. Returns its clock. */
uint64_t *clocks_tick(const struct clocks *c, size_t node);
/* What goes with a message, as from malloc(3). */
uint64_t *clocks_copy(const struct clocks *c, const uint64_t *clock);
/* What came with one is known here. `sent` NULL: nothing came. */
void clocks_join(const struct clocks *c, uint64_t *clock, const uint64_t *sent);

#endif
