/* Which node made no progress at the end of a run. */
#ifndef DRD_STALL_STUCK_H
#define DRD_STALL_STUCK_H

#include "verdict/verdict.h"

int stuck_node(const struct verdict *v); /* -1: there is none */
/* The process of that node, if it has one to itself; or NULL. */
const struct store_process *stuck_process(const struct verdict *v);

#endif
