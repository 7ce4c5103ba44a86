/* Tells a cluster that restarts from a new cluster that reuses the node names, as the next test of a suite does.
 *
 * The question arises only at an outage: all processes of a group have ended, and processes with the same names start.
 * They continue the cluster if one of them reads a file that its earlier process wrote, or if `drd fault` crashed or
 * restarted them. Nodes without readable files also continue it unless their terms start over. */
#ifndef DRD_RAFT_OUTAGE_H
#define DRD_RAFT_OUTAGE_H

#include "raft/model.h"
#include "sources/storage.h"

/* Whether any group has such an outage. Call after raft_groups_apart. */
bool raft_outage_any(const struct raft_groups *groups);

/* Moves the processes of each new cluster to a group of their own. Returns whether there was a new cluster. */
bool raft_outage_split(struct raft_groups *groups, const struct raft_model *model, const struct storage_links *links);

#endif
