/* A server may start as a cluster of one, and give that up when another cluster adds it. The term that it led alone,
 * and its commits in that term, are no part of any cluster's history. */
#ifndef DRD_PROBE_FOUNDERS_H
#define DRD_PROBE_FOUNDERS_H

#include "probe/nodes.h"

/* Follows each sample at a call. `waits`: the node has finished its change, and sends or waits. */
void founder_see(struct life *l, bool waits);
void founder_vote_see(const struct action *a, const char *candidate); /* The life at hand votes. */

/* Whether the node has given up a cluster of its own. The first function is for the only node of a process, and the
 * second for a node that shares its process. */
bool founder_has_left_unheard(const struct life *l);
bool founder_has_joined(const struct life *l, const struct probe_file *f);

/* Drops all that the node has reported, so that its next sample is its first. */
void founder_forget(struct nodes *n, struct life *l);

#endif
