/* What source.c and watch.c share. */
#ifndef DRD_PROBE_SOURCE_H
#define DRD_PROBE_SOURCE_H

#include "probe/probe.h"
#include "probe/session.h"
#include "replay/stack.h"

/* Fills in the stack of the thread that has the hit. */
void source_stack_take(struct stack *s, const struct hit *h);
/* watch.c: finds the write that made the decision, in a program without a probe file. Leaves no frames if it cannot. */
void source_watch(const struct probe_request *r, const struct probe_decision *d, struct stack *out);

#endif
