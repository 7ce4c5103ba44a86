/* The parts of a first screen that several kinds of claims share. */
#ifndef DRD_SCREEN_PARTS_H
#define DRD_SCREEN_PARTS_H

#include "clues/clues.h"
#include "hang/hang.h"
#include "screen/diagnostic.h"
#include "sections/explanation.h"

#define REASONS_MOST 5

/* decision.c: the broken rule as the title, with its place and its evidence. */
/* Follows the title of a finding that was not seen, and ends it with the step that would decide the finding. */
void diagnostic_make_possible(struct diagnostic *d, const struct verdict *v);
void break_describe(struct diagnostic *d, const struct verdict *v, enum claim_evidence evidence);
void decision_describe(struct diagnostic *d, const struct verdict *v); /* only the place */
/* The last notes of a screen about Raft's safety, and the label of its stop. */
void diagnostic_finish_raft(struct diagnostic *d, const struct verdict *v);
const char *short_text(const struct verdict *v, const struct sentence *says, char out[SENTENCE_MAX]);

/* reasons.c: adds a note for each of the first lines. One line is the title instead. Returns the number
 * of lines. */
size_t reasons_describe(struct diagnostic *d, const struct verdict *v, const struct reasons *all,
                        enum claim_evidence evidence);

/* waits.c: the place of a waiter. `reason` completes its label. */
void waiter_describe(struct diagnostic *d, const struct explanation *x, const struct hang *h, const struct waiter *w,
                     const char *reason);
void deadlock_members_describe(struct diagnostic *d, const struct explanation *x);
/* Where a test or a stuck node waited, if the failure is no deadlock. */
void diagnostic_add_waits(struct diagnostic *d, const struct explanation *x);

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

/* steps.c: the facts about a node that crashed, exited or made no progress. */
void diagnostic_add_facts(struct diagnostic *d, const struct verdict *v);

/* nodes.c: the table of a cluster's nodes, and the exchanges that have gone silent or repeat. The leader's exchange
 * with the node `focus` is added in any case. `focus` may be -1. */
void nodes_describe(struct diagnostic *d, const struct verdict *v, size_t cluster, int focus);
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
