/* The two choices that decide what a run is about. No other code ranks claims. */
#ifndef DRD_CONCLUDE_CHOICE_H
#define DRD_CONCLUDE_CHOICE_H

#include "verdict/conclusion.h"

/* Sets the failure of the verdict's claims, and c->kind. Call it again after an analysis has found more. */
void choose_failure(struct conclusion *c);
/* Gives the run the fingerprint of that failure. */
void choose_fingerprint(struct conclusion *c, const struct run *run);
/* Lists the claims that may explain the run. The verdict must have its account. */
void choose_cause(struct verdict *v);

#endif
