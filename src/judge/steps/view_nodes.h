/* The nodes that a picture shows: those of the run, and each Raft node that shares its process with others. */
#ifndef DRD_STEPS_VIEW_NODES_H
#define DRD_STEPS_VIEW_NODES_H

#include "raft/model.h"
#include "store/run_nodes.h"

/* Whether one process alone made all events. Any cluster is then inside that process. */
bool view_is_one_process(const struct store_process *process, size_t processes);
/* As run_nodes_init. It reads the whole run only if the run has probed nodes, or is one process. */
void view_nodes_init(struct run_nodes *nodes, const struct run *run);
/* For a caller that has the model. */
void view_nodes_add(struct run_nodes *nodes, const struct raft_model *m);
/* The node that shows the fact; -1 if the run has no such process. */
int view_node_of(const struct run_nodes *nodes, const struct raft_fact *fact);

#endif
