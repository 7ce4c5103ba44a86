/* The one place that decides whether a run has failed, has passed, or is unchecked. */
#ifndef DRD_CONCLUDE_PASS_H
#define DRD_CONCLUDE_PASS_H

#include "conclude/completion.h"

/* Sets verdict.outcome from the kind of the failure and the record of checks. */
void pass_decide(struct conclusion *c);
/* Adds the gaps that only the end of the run shows. Call it before the failure is chosen. */
void pass_end_note(struct conclusion *c, struct store *s);
/* Like pass_decide, but a pass also needs a test that ran to its end. That may take a replay. */
void pass_conclude(struct conclusion *c, const struct run *run, const struct completion_query *q);
/* Whether the run is incomplete only because tests that passed have left processes running. */
bool pass_has_only_leftovers(const struct conclusion *c, const struct run *run);

#endif
