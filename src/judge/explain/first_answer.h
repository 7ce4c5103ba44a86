/* What the first screen takes from `drd why`. The run keeps it, and no fingerprint depends on it. */
#ifndef DRD_EXPLAIN_FIRST_ANSWER_H
#define DRD_EXPLAIN_FIRST_ANSWER_H

#include "explain/conclusion.h"
#include "explain/diagnostic.h"

/* Calls verdict_source, and asks the first question about a broken rule, a node's crash or a stall. False: the run is
 * damaged. */
bool first_answer_conclude(struct conclusion *c, const struct conclusion_run *run, struct drd_error *e);
void first_answer_offer(struct conclusion *c, const struct conclusion_run *run); /* needs the account */
void first_answer_free(struct first_answer *a);                                  /* accepts NULL */
/* Adds one place or note, after those of the failure. */
void first_answer_describe(struct diagnostic *d, const struct verdict *v);
bool first_answer_is_offered(const struct diagnostic *d, const struct verdict *v);

#endif
