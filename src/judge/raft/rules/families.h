/* What one family of rules asks another. */
#ifndef DRD_RAFT_RULES_FAMILIES_H
#define DRD_RAFT_RULES_FAMILIES_H

#include "raft/parts.h"
#include "raft/rule.h"

/* members.c: the break rests on that configuration. */
void reason_members(const struct step *s, struct raft_break *b, const struct raft_members *m);

/* quorum.c */

/* Whether no election was seen for the term of this entry. It is then one that the cluster was created with, committed
 * from the start (etcd has one for each member), or it is older than the recording. */
bool entry_is_founding(struct step *s, uint64_t index);
/* As members_other, without the partial configurations from which a new cluster is built: those were never in force. */
const struct raft_members *quorum_other(struct step *s, const struct raft_members *force,
                                        bool (*has)(void *context, const char *id), void *context);
/* For a break that counted a majority. If quorums need not be majorities, it is reported only as the likely cause of a
 * violation. Accepts NULL. */
void quorum_doubt(const struct step *s, struct raft_break *b);

/* accept.c: in place of a peer, marks the T06 break of a node that accepted a message of an old term. */
#define OLD_TERM_KEY "old term"

/* stated.c: the node, which leads or follows, commits up to `index`, and no message says by what. */
void stated_leader(struct step *s, uint64_t index);
bool stated_is_on_majority(struct step *s, uint64_t index); /* the entry of this step's node; false if not known */
bool stated_is_protected(struct step *s, uint64_t index);
void stated_follower(struct step *s, uint64_t index);

/* commit.c: the event at which the node came to know that `index` is committed, and so applied it. NULL: not known. */
const struct raft_witness *commit_learnt(const struct raft_node *n, uint64_t index);

/* apply.c: the entry that the apply at hand speaks of, NULL if it is not known; the earlier index at which the same
 * command stands, which a client sent again, 0 if there is none. */
#define REPEATS_LOOKED_AT 1024 /* entries back */
const struct raft_variant *applied_entry(struct step *s);
uint64_t applied_before(struct step *s, const struct raft_variant *v);

/* holds.c. Both accept NULL for the break. */

/* Adds the reason that the node has this entry. If that is only inferred, the break is only possible. */
void break_holds(struct raft_break *b, const struct raft_node *n, const struct raft_slot *slot);
void break_infers_log(struct raft_break *b, const struct raft_node *n);

#endif
