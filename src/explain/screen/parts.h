/* The parts of a first screen that several kinds of claims share. */
#ifndef DRD_SCREEN_PARTS_H
#define DRD_SCREEN_PARTS_H

#include "clues/clues.h"
#include "hang/hang.h"
#include "screen/diagnostic.h"
#include "sections/explanation.h"
#include "stall/stall.h"

#define REASONS_MOST 5

/* decision.c: the broken rule as the title, with its place and its evidence. */
/* Follows the title of a finding that was not seen, and ends it with the step that would decide the finding. */
void diagnostic_make_possible(struct diagnostic *d, const struct verdict *v);
void break_describe(struct diagnostic *d, const struct verdict *v, enum claim_evidence evidence);
void decision_describe(struct diagnostic *d, const struct verdict *v); /* only the place */
/* The last notes of a screen about Raft's safety, and the label of its stop. */
void diagnostic_finish_raft(struct diagnostic *d, const struct verdict *v);

/* reasons.c: adds a note for each of the first lines. A line with evidence is the title instead. */
void reasons_describe(struct diagnostic *d, const struct verdict *v, const struct reasons *all,
                      enum claim_evidence evidence);

/* waits.c: the place of a waiter. `reason` completes its label. */
void waiter_describe(struct diagnostic *d, const struct explanation *x, const struct hang *h, const struct waiter *w,
                     const char *reason);
void deadlock_members_describe(struct diagnostic *d, const struct explanation *x);

/* stall.c: whether the screen is about a run that stopped making progress. */
bool verdict_has_stalled(const struct verdict *v);
const struct raft_cluster *stalled_cluster(const struct verdict *v); /* or else that of the failure; may be NULL */
/* Adds the facts of such a run. The places from this index on are those of the test's failure. */
void diagnostic_add_stall(struct diagnostic *d, const struct explanation *x, size_t first_failure_place);
void diagnostic_add_repeats(struct diagnostic *d, const struct explanation *x);
void diagnostic_add_waits(struct diagnostic *d, const struct explanation *x); /* stall_waits.c */
const char *stall_headline(const struct verdict *v, const struct stall *s, char out[REASON_TEXT]);

/* exits.c: the later rows of FAILED, which say how a node ended, and which of its writes failed. */
void diagnostic_add_endings(struct diagnostic *d, const struct explanation *x);
/* Adds the rows of FILES as notes. */
void diagnostic_add_files(struct diagnostic *d, const struct explanation *x, enum diagnostic_note_kind kind);
/* The same as possible causes, if a file or an entry has a link to the exit of a node. */
void diagnostic_add_exit_files(struct diagnostic *d, const struct explanation *x);
/* Quotes the last lines of the first node that exited, as far as the screen has room. */
void diagnostic_add_last_lines(struct diagnostic *d, const struct explanation *x);

/* actions.c */
void diagnostic_add_actions(struct diagnostic *d, const struct verdict *v);

/* steps.c: the facts about a node that crashed or exited, or else about the cluster. */
void diagnostic_add_facts(struct diagnostic *d, const struct explanation *x);
/* The last steps and lines of the node that made no progress. */
void diagnostic_add_stuck_node(struct diagnostic *d, const struct verdict *v);

/* nodes.c: the table of a cluster's nodes. The node `focus` matters most; it may be -1. */
struct node_steps;
uint64_t nodes_end(const struct verdict *v); /* ns: the failure, or the start of a teardown before it */
bool node_is_listed(const struct verdict *v, size_t node, const struct raft_cluster *cluster);
bool node_is_down(const struct verdict *v, const struct node_steps *n);
void nodes_describe(struct diagnostic *d, const struct verdict *v, const struct raft_cluster *cluster, int focus);
/* The same for the cluster of the failure, if the screen names no cause. */
void diagnostic_add_cluster(struct diagnostic *d, const struct verdict *v);

/* first_answer.c: adds one place or note from `drd why`, after those of the failure. */
void first_answer_describe(struct diagnostic *d, const struct verdict *v);
struct why_row;
/* Adds the row's line as a place. Its step follows the label. */
void why_row_describe(struct diagnostic *d, const struct why_row *row, const char *label, bool is_context);
bool first_answer_is_offered(const struct diagnostic *d, const struct verdict *v);

/* unseen_logs.c */
void diagnostic_add_unseen_logs(struct diagnostic *d, const struct verdict *v);
void diagnostic_add_state_step(struct diagnostic *d, const struct verdict *v); /* only its advice, for a pass */
/* Whether the screen shows the line at which a node crashed, and no cause. The user starts there, and not at the logs.
 */
bool diagnostic_is_at_crash(const struct diagnostic *d, const struct verdict *v);
/* Whether the next step is to print the nodes' state, in place of a search. */
bool unseen_logs_need_state(const struct diagnostic *d, const struct verdict *v);

#endif
