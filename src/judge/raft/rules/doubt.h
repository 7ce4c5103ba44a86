/* Commits that were judged before the members of the cluster were known. */
#ifndef DRD_RAFT_DOUBT_H
#define DRD_RAFT_DOUBT_H

#include "raft/rule.h"

/* The leader at hand committed `index` without a majority of all that were heard of; has() tells who had acknowledged
 * it. */
void doubt_keep(struct step *s, struct each *doubts, uint64_t index, bool (*has)(void *context, const char *id),
                void *context);
/* Take back what was held against the node at hand, where its members are known by now and these were a majority. */
void doubts_settle(struct step *s, struct each *doubts);

#endif
