/* Which processes without DRD_NODE are lives of one server. Each has a name of its own, and may show its id only after
 * it has read its files. So the first reading of a run takes each for a node, and the next reading joins them.
 *
 * A process continues the latest process that had its id in its cluster. If all servers were down, the cluster is the
 * same only if a server then read the files of its id. Otherwise a script has begun its next test. */
#ifndef DRD_RAFT_LIVES_H
#define DRD_RAFT_LIVES_H

#include "raft/model.h"
#include "sources/storage.h"

/* Whether an id returns in another cluster of the first model, so that only the files can decide. */
bool raft_lives_need_files(const struct raft_groups *groups, const struct raft_model *first);
/* Fills groups->life. Call after raft_groups_apart. */
void raft_lives_find(struct raft_groups *groups, const struct raft_model *first, const struct storage_links *links);

/* Whether a server, with or without a name, has put itself into the background as this child. */
bool raft_life_detaches(const struct store_process *parent, const struct store_process *child);

#endif
