/* What a sample uses of the statements that report facts. */
#ifndef DRD_PROBE_STATEMENTS_H
#define DRD_PROBE_STATEMENTS_H

#include "probe/nodes.h"

#define LIST_MOST (1u << 20)

enum { FOLLOWER, CANDIDATE, LEADER, LEARNER };

bool action_number(struct action *a, const struct expr *x, uint64_t *out);
/* Implementations that count from 0 write -1 for "none". */
bool action_index(struct action *a, const struct expr *x, uint64_t *out);
void action_fact(struct action *a, struct raft_fact f);
void action_delete(struct action *a);
/* The node has no vote in this term. That is a fact only if it had one. */
void action_vote_clear(struct action *a, uint64_t term);
void life_peer_add(struct life *l, const char *id);
void action_vote(struct action *a, const char *candidate, uint64_t term);
void action_truncate(struct action *a, uint64_t last);
void action_snapshot(struct action *a, uint64_t index, uint64_t term);
/* Fills in the type, digest and text of an entry. They stay as they are if its content differs between nodes. */
bool action_content_read(struct action *a, const struct expr *x, bool is_membership, struct raft_entry *e);
bool action_entry_read(struct action *a, struct value element, uint64_t index, struct raft_entry *e);
void action_append(struct action *a, const struct raft_entry *e);
/* Whether `other` has this id, and is in the same process and group as `l`. */
bool life_is_beside(const struct life *l, const struct life *other, const char *id);
bool life_is_locked(struct action *a, const struct life *l);

#endif
