/* Who is who. A member is an id in a group, whatever its address or process, and each start is an incarnation of it.
 * A member that was removed owes the group nothing, so it may return without its state, as a new member.
 * The fault `renew` says so for certain. The new member takes over the node, with the same id or another.
 *
 * raft/groups.h and raft/shared.h find the groups and the processes that hold several nodes, before the last reading of
 * the run. raft/lives.h then finds the restarts of servers without DRD_NODE.
 * Adapters and probes give a member that moves the id that it had first. raft/short_names.h names the members.
 */
#ifndef DRD_RAFT_IDENTITY_H
#define DRD_RAFT_IDENTITY_H

#include "raft/parts.h"

bool fact_is_incident(const struct raft_fact *fact);          /* It comes from outside the node. */
void range_include(size_t *first, size_t *end, size_t index); /* for the ranges of struct raft_cluster */

/* A whole process has the group 0, and an empty `self`. Both return NULL if there is none, or no room. */
struct raft_process *raft_process_find(const struct raft_model *m, uint32_t number, uint32_t named_group,
                                       const char *self);
struct raft_process *raft_process_add(struct raft_model *m, struct raft_process process);

/* The process, or the part of `whole`, that has the node of the fact. A new node is added. NULL: the fact has no node.
 */
struct raft_process *raft_identity_find(struct raft_model *m, struct raft_process *whole, const struct raft_fact *fact);
void raft_identity_retire(struct raft_model *m, const char *name); /* the nodes in the processes of this name */
void raft_identity_restart(struct step *s);                        /* before the rules learn of a new incarnation */
void raft_identity_step(struct step *s);                           /* after the book has the fact */
void raft_identity_finish(struct raft_model *m);
/* Whether a recorded node of the struct raft_cluster has this id. It suits members_all. */
bool raft_identity_is_recorded(void *cluster, const char *id);

#endif
