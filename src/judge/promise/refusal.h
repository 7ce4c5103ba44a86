/* Nodes that refused to start, or stopped themselves, after a fault had damaged their files. They were right. */
#ifndef DRD_PROMISE_REFUSAL_H
#define DRD_PROMISE_REFUSAL_H

#include "store/store.h"

#define REFUSALS_MOST 8

struct conclusion;
struct run;

struct refusals {
    const struct store_process *process[REFUSALS_MOST]; /* the first of each node */
    size_t count;
};

/* Sets c->verdict.refusals. A stall that follows from a refusal is then no hang. */
void refusals_conclude(struct conclusion *c, const struct run *run);
bool refusals_have(const struct refusals *all, const char *node); /* accepts NULL for both */

#endif
