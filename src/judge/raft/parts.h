/* What the files of the model share: one step, and the operations on logs and terms that steps are made of. */
#ifndef DRD_RAFT_PARTS_H
#define DRD_RAFT_PARTS_H

#include "raft/dialect.h"
#include "raft/model.h"
#include "raft/properties.h"
#include "util/sentence.h"

/* The fact at hand and the node that shows it. */
struct step {
    struct raft_model *model;
    struct raft_node *node;
    struct raft_cluster *cluster;
    const struct raft_fact *fact;
};

struct raft_witness step_witness(const struct step *s, enum raft_how how, bool exact);

/* One more element at the end of an array, zeroed; NULL: there are as many as a witness can name. */
void *model_element_add(struct raft_model *m, void **array, size_t *count, size_t size);

/* log.c: entries, logs, commit. `how` and `exact` as in struct raft_witness. */

/* A log that goes on this far behind its end was cut by something unseen (a snapshot): what is between is unknown. */
#define LOG_JUMP 65536

/* The entry at an index as the registry of the cluster knows it, made if it is new. NULL: nonsense. */
struct raft_variant *entry_find(struct step *s, uint64_t index, const struct raft_entry *entry);
/* The same where only the term is known. */
struct raft_variant *entry_find_term(struct step *s, uint64_t index, uint64_t term);
void entry_shown(struct step *s, struct raft_variant *v, const struct raft_witness *w);
void entry_led(struct step *s, struct raft_variant *v, uint64_t term, bool exact);
/* The log of the node holds `v`; an entry of another term there, and all after it, are gone. */
void log_put(struct step *s, struct raft_variant *v, enum raft_how how, bool exact);
/* What the slot holds is on stable storage. */
void slot_synced(struct step *s, struct raft_slot *slot);
/* Whether the fact at hand writes the slot's index a second time, to a file in which that deletes all later entries. */
bool slot_is_written_again(const struct step *s, const struct raft_slot *slot);
void log_cut(struct raft_node *n, uint64_t last); /* nothing after `last` remains */
void log_restart(struct raft_node *n, uint64_t base); /* forget all; what comes begins after `base` */
/* Something unseen may have changed the log for the leader of `term`. Forgets the inferred entries that this may have replaced. */
void log_forget_inferred(struct raft_node *n, uint64_t term);
void log_snapshot(struct step *s, uint64_t index, uint64_t term, enum raft_how how);
/* The commit index is at least `commit`; it was so in `term` already (UINT64_MAX: unknown). */
void log_commit(struct step *s, uint64_t commit, enum raft_how how, uint64_t term);
void log_commit_slot(struct step *s, struct raft_slot *slot, enum raft_how how, uint64_t term);

/* rematch.c: runs before the rules see a sampled entry. */
void entry_rematch(struct step *s);

/* settle.c: what nobody is about to speak of any more. */

/* Settle what is old, if much has come since that was done last. Between steps: variants are freed. */
void entries_settle(struct raft_model *m, size_t cluster);
void entries_free(struct raft_variant *v); /* and those after it */
/* Whether a finding, or the caller, wants to see what is at these indexes. */
bool entries_kept(const struct raft_model *m, size_t cluster, uint64_t first, uint64_t last);
/* Bring back the entry of a settled index. NULL: it is not settled. */
struct raft_variant *entry_revive(struct raft_cluster *c, uint64_t index);

/* terms.c: who led, who voted, who is who. */
void term_led(struct step *s, uint64_t term, enum raft_how how);
void term_heard(struct step *s, uint64_t term, const char *id);
void term_vote(struct step *s, uint64_t term, const char *candidate);
/* The term came to nothing as far as the node had a part in it: nobody led it, and it voted for nobody but itself. */
bool term_is_idle(struct step *s, uint64_t term);
/* The node itself led that term. If not, its vote for itself there died with the process: nobody counts it. */
bool term_was_led(const struct step *s, uint64_t term);
/* Whether the server with this id led the term. */
bool term_led_by(const struct step *s, uint64_t term, const char *id);
/* The fact at hand takes the node back from an idle term to that of the leader that it hears. It breaks a rule, but no promise. */
bool term_is_given_up(struct step *s, uint64_t term);
void peer_self(struct step *s, const char *id);  /* the node's own id */
void peer_heard(struct step *s, const char *id, bool received);

/* leader.c */

/* Whether the node leads now, as far as it can be seen: it led, said nothing else since, and learnt of no later term in a
 * message that binds it. A RequestVote does not where servers may disregard it; if it was followed, the vote or the next
 * message shows it. Who steps down because nobody answers, and says nothing of it, is taken for the leader that it was. */
bool node_leads(const struct raft_node *n);
/* Whether the node, which leads, may know that an index is committed: it was seen to know, or a majority has acknowledged it
 * with an entry of the leader's term (Figure 2, Leaders). */
bool leader_committed(struct step *s, uint64_t index);
bool leader_committed_by(struct step *s, const struct raft_members *members, uint64_t index); /* by these, not the latest */
bool leader_committed_own(struct step *s); /* any index of an entry of its term */
/* A new leader may commit before it sends anything. If the node at hand did, this marks it as the leader of its term. */
void leader_infer(struct step *s);
bool node_is_alone(const struct raft_node *n); /* it is the only voter of its latest configuration */

/* guessed.c */
void guessed_message_see(struct step *s);
void guessed_roles_check(struct raft_model *m); /* after the last fact */

/* seen.c: what a message does not show. */

/* Whether the message that the node is sending may have been made some time ago. The model then sets its `queued`. */
bool message_may_have_waited(const struct step *s);
/* Whether the message that the node is sending may have been made with entries that the node has deleted since. */
bool message_is_outdated(const struct step *s);
/* Whether prevLogIndex and prevLogTerm of the AppendEntries at hand are those of one entry. */
bool previous_names_entry(struct step *s);
/* Whether a message that was not read may have changed the log since the node last acknowledged a request. */
bool log_may_have_changed(const struct raft_node *n);
/* The first entry that a leader has told the node to delete, and that its own log still shows. 0: none. */
uint64_t node_conflict(struct raft_node *n);

/* message.c */
void message_sent(struct step *s);
void message_received(struct step *s);
void pending_drop(struct raft_node *n); /* forget what is not answered */
/* Whether the node has this entry from a message that takes the place of entries up to there which its log was last seen to hold: one may
 * apply what is committed before it has written it. */
bool pending_replaces(struct raft_node *n, uint64_t index, uint64_t term);
/* Whether the entry before those of the request can have come with a snapshot that DRD has not read. */
bool may_follow_snapshot(struct raft_node *n, const struct raft_pending *p);
void node_bound(struct raft_node *n, uint64_t term); /* it has this term, or a later one */

/* What to call the peer with this id: the node's name where it is recorded, else the id. */
const char *step_peer(const struct step *s, const char *id);
/* "n1 n2 n3": a configuration by the names of the nodes; who only learns has an asterisk. */
struct sentence step_members(const struct step *s, const char *text);
/* What is said of terms and votes, not a second time: a message of Raft, or a vote, role or term stated or written. */
bool step_tells_term(const struct step *s);
/* The node is stated to stand for election: it votes for itself, or is candidate. */
bool step_candidacy(const struct step *s);
const struct raft_dialect *step_dialect(const struct step *s); /* of the cluster at hand */
/* The recorded node with this id, NULL: none. */
struct raft_node *step_node(const struct step *s, const char *id);

#endif
