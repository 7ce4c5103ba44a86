/* Names and words of steps, for the terminal, SQL and the report. A function with `out` returns it. */
#ifndef DRD_STEPS_STEP_WORDS_H
#define DRD_STEPS_STEP_WORDS_H

#include "steps/steps.h"

#define STEP_NAME_SIZE 128
#define STEP_TEXT_SIZE 600

struct step_names {
    const struct raft_model *model; /* finished */
    const struct store_process *process;
    size_t processes;
};

extern const char *const step_role_names[], *const step_kind_names[];

const char *step_node_name(const struct step_names *n, int node); /* the short name */
/* The node at the other end of a step's message, or -1. */
int step_peer_node(const struct step_names *n, const struct raft_step *step, const struct step_message *m);
const char *step_peer_name(const struct step_names *n, const struct raft_step *step, const struct step_message *m);
int step_id_node(const struct step_names *n, int node, const char *id); /* in the cluster of `node`; or -1 */
/* The name of that node, or else the id. */
const char *step_id_name(const struct step_names *n, int node, const char *id);
/* "n3@412.17". Every command that takes an event accepts it. */
const char *step_name(const struct step_names *n, int node, const struct step_at *at, char out[STEP_NAME_SIZE]);

const char *step_role_text(const struct step_state *state); /* JSON and SQL call a non-voter a follower. */

/* Whether a message of this type counts as a Raft message: "RequestVote", but not "ClientRequest". Accepts NULL. */
bool step_type_is_raft(const char *type);
/* "AppendEntries 14 after 13 (term 2)": the message without its ends. */
const char *step_message_text(const struct step_message *m, char out[STEP_TEXT_SIZE]);
/* "gets RequestVote for term 2 from n1; votes for n1 in term 2; grants it": the step without its node. */
const char *step_text(const struct step_names *n, const struct raft_step *step, char out[STEP_TEXT_SIZE]);
/* "times out after 173 ms (set at n2@380, drawn at n2@379)"; "" if nothing is known of the step's timer. */
const char *step_timer_text(const struct step_names *n, const struct raft_step *step, char out[STEP_TEXT_SIZE]);
/* The same for a narrow column: without events, and with one duration. */
const char *step_timer_short_text(const struct step_timer *t, char out[STEP_TEXT_SIZE]);
/* A row of `drd log`: the timer if it caused the step, and then step_text. */
const char *step_story_text(const struct step_names *n, const struct raft_step *step, char out[STEP_TEXT_SIZE]);
/* The name of another event in the step's process. */
const char *step_event_name(const struct step_names *n, const struct raft_step *step, uint64_t sequence,
                            char out[STEP_NAME_SIZE]);
const char *step_changes_text(const struct step_names *n, const struct raft_step *step, char out[STEP_TEXT_SIZE]);
/* "n1 n2 n3*": a configuration of the cluster of `node`, with names in place of its ids. */
const char *step_members_text(const struct step_names *n, int node, const char *members, char out[STEP_TEXT_SIZE]);
/* "follower, term 2, log ends at 14 (term 2), commit 12" */
/* For a table: "7 (term 2)", or "~7 (term 2)" if that is inferred. */
void step_log_end_text(const struct step_state *state, char *out, size_t size);
const char *step_state_text(const struct step_state *state, char out[STEP_TEXT_SIZE]);

#endif
