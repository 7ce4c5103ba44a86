/* The question that `drd why` asks about a broken rule. Its start is also the place of the decision. */
#ifndef DRD_CAUSE_RULE_QUESTION_H
#define DRD_CAUSE_RULE_QUESTION_H

#include "cause/native_place.h"
#include "verdict/conclusion.h"
#include "why/why.h"

/* The field of the node's state that the break makes wrong. ANCHOR_FIELDS: there is none, or only a message is wrong.
 */
enum anchor_field rule_wrong_state(const struct raft_break *b);
/* Sets the title. False without an error: the run has no broken rule. */
bool first_question_rule(struct why *w, const struct verdict *v, struct why_answer *a, struct drd_error *e);
/* The start of first_question_rule. */
struct rule_place first_question_rule_start(struct why *w, const struct verdict *v, struct why_start *out,
                                            struct drd_error *e);

#endif
