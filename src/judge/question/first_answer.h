/* What the first screen takes from `drd why`. The run keeps it, and no fingerprint depends on it. */
#ifndef DRD_QUESTION_FIRST_ANSWER_H
#define DRD_QUESTION_FIRST_ANSWER_H

#include "verdict/conclusion.h"
#include "why/answer.h"

/* The last question is only offered. */
enum question { OF_LOSS, OF_RULE, OF_CRASH, OF_STALL, QUESTIONS, OF_FAILURE };

struct first_answer {
    enum question question;
    struct why_answer answer;
};

/* Calls verdict_source, and asks the first question about a broken rule, a node's crash or a stall. False: the run is
 * damaged. */
bool first_answer_conclude(struct conclusion *c, const struct conclusion_run *run, struct drd_error *e);
void first_answer_offer(struct conclusion *c, const struct conclusion_run *run); /* needs the account */
void first_answer_free(struct first_answer *a);                                  /* accepts NULL */

#endif
