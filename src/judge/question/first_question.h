/* The question that `drd why` asks by itself, and whose first rows `drd explain` shows. It is about the subject that
 * the conclusion has chosen, so the conclusion needs its account. */
#ifndef DRD_QUESTION_FIRST_QUESTION_H
#define DRD_QUESTION_FIRST_QUESTION_H

#include "cause/rule_question.h"
#include "verdict/conclusion.h"
#include "why/why.h"

/* Runs store these numbers. */
enum question {
    OF_LOSS, /* a rule that was broken because a restart lost a term, a vote or an entry */
    OF_RULE,
    OF_CRASH,
    OF_STALL, /* that has a link to the failure */
    OF_NOTHING,
    OF_EXIT,
    OF_TICKS, /* nodes that the failed test drove in vain */
    OF_CHECK,
    OF_OPEN_STALL, /* that lasted until the failure, without a link to it */
    OF_OPERATION,  /* the first that no order explains, in a history that the test checked */
    OF_PROMISE,    /* the write or the read of a broken promise */
    OF_ANSWERS,    /* the node that answered a client differently from the other nodes */
};

/* The questions to try in turn, up to OF_NOTHING. The lists differ if the command's failure is below a violation. */
const enum question *questions_of_subject(const struct verdict *v);
const enum question *questions_of_failure(const struct verdict *v);

/* Gives the first answer that one of the questions has. False without an error: none has a line to start from. */
bool first_question_answer(struct why *w, const struct conclusion *c, const enum question *questions,
                           struct why_answer *a, struct drd_error *e);

/* first_question_answer calls this first. */
void first_question_prepare(struct why *w, const struct conclusion *c);
/* The verdict that OF_LOSS and OF_RULE ask about. It owns nothing. */
struct verdict first_question_safety(const struct conclusion *c);
const struct stall *first_question_linked_stall(const struct verdict *v); /* for OF_STALL; may be NULL */
/* Asks one question, and sets the title. False without an error: the question does not fit the run. */
bool first_question_ask(struct why *w, const struct conclusion *c, enum question question, struct why_answer *a,
                        struct drd_error *e);

/* The questions that have files of their own, beside first_question_rule. */
bool first_question_loss(struct why *w, const struct verdict *v, struct why_answer *a, struct drd_error *e);
bool first_question_operation(struct why *w, const struct verdict *v, struct why_answer *a, struct drd_error *e);
bool first_question_promise(struct why *w, const struct verdict *v, struct why_answer *a, struct drd_error *e);
bool first_question_stall(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e);
bool first_question_ticks(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e);
bool first_question_open_stall(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e);
/* Whether that question has a node to ask about, whose code DRD can follow. This needs no replay. */
bool first_question_has_open_stall(struct why *w, const struct conclusion *c);

/* The start of OF_CHECK, if the failure has a line. */
bool first_question_check_start(struct why *w, const struct conclusion *c, struct why_start *out);
/* The message that names the failure. NULL if the command printed none. */
const struct failure_item *first_question_item(const struct conclusion *c);

#endif
