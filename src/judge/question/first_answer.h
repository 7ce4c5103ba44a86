/* What the first screen takes from `drd why`. The run keeps it, and no fingerprint depends on it. */
#ifndef DRD_QUESTION_FIRST_ANSWER_H
#define DRD_QUESTION_FIRST_ANSWER_H

#include "question/first_question.h"

struct first_answer {
    enum question question; /* OF_CHECK, OF_OPEN_STALL: the screen only offers `drd why`, and the answer is empty */
    struct why_answer answer;
};

/* Makes a broken rule the seen cause of a failed check, if the check tested the value that the rule's decision wrote.
 * With a NULL `w`, only a stored result counts. */
void first_answer_link_rule(struct conclusion *c, const struct run *run, struct why *w);
/* Asks about a broken rule, a node's crash or a stall, if that is the subject. */
void first_answer_conclude(struct conclusion *c, const struct run *run, struct why *w);
void first_answer_free(struct first_answer *a); /* accepts NULL */

#endif
