/* Broken rules that depend on an order which DRD does not know.
 *
 * The times of two processes are inexact, and only bytes in sockets and pipes correct them (store/causal.h). Nodes may
 * also talk through files, signals, shared memory or a broker that was not recorded. A leader's step may then seem to
 * precede the vote or the copy that caused it.
 *
 * DRD needs no list of those ways. It asks whether bytes brought the nodes the votes and entries that they took. */
#ifndef DRD_RAFT_ORDER_H
#define DRD_RAFT_ORDER_H

#include "raft/read.h"

/* Makes such rules harmless in `m`, the finished model of `reading`. Reads the run again if `m` may have one. */
void raft_order_check(const struct raft_reading *reading, struct raft_model *m);

#endif
