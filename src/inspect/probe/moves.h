/* Members that change their address. If a file's `id` is an address, its `name` says who the member is. The member
 * keeps its first address as its id, in its own facts and in those of its peers. */
#ifndef DRD_PROBE_MOVES_H
#define DRD_PROBE_MOVES_H

#include "probe/nodes.h"

/* Sets life.moved_from, after clusters_assign. Returns whether any member has moved. */
bool moves_find(struct nodes *n);
/* As facts_encode, with the ids that the members of this group had first. */
void moves_encode(const struct nodes *n, uint32_t group, struct raft_fact fact, struct buffer *out);

#endif
