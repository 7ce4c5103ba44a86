/* The question that `drd why` asks by itself, and whose first rows `drd explain` shows. */
#ifndef DRD_QUESTION_FIRST_QUESTION_H
#define DRD_QUESTION_FIRST_QUESTION_H

#include "cause/rule_question.h"
#include "verdict/conclusion.h"
#include "why/why.h"

/* Asks about the broken rule; else about a panic, an assertion or an exit; else about a stall or a failed check. */
bool first_question_answer(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e);

/* first_question_answer calls this first. */
void first_question_prepare(struct why *w, const struct conclusion *c);

/* Its parts, beside first_question_rule. Each sets the title. False without an error: the run has no such failure. */
bool first_question_crash(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e);
bool first_question_stall(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e);
/* For a rule that was broken because a restart lost a term, a vote or an entry. */
bool first_question_loss(struct why *w, const struct conclusion *c, struct why_answer *a, struct drd_error *e);

#endif
