/* The requests and results that the nodes handled, from their marks, their probes or their protocol. */
#ifndef DRD_HISTORY_OF_NODES_H
#define DRD_HISTORY_OF_NODES_H

#include "history/operations.h"
#include "raft/model.h"

/* Appends them in the order of their requests. `model` is that of the whole run. False: the run is damaged. */
bool operations_of_nodes(struct operations *out, const struct run *run, const struct raft_model *model,
                         struct drd_error *e);

#endif
