/* A violation that is only possible. The analyses run without it, so it changes no failure and no fingerprint. */
#ifndef DRD_CONCLUDE_POSSIBLE_H
#define DRD_CONCLUDE_POSSIBLE_H

#include "verdict/conclusion.h"

/* Follows conclusion_judge. If nothing failed, the violation becomes the verdict's finding. Otherwise it becomes
 * verdict.possible. */
void possible_conclude(struct conclusion *c, const struct run *run);

#endif
