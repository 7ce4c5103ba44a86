/* The fingerprint of algorithm 3 beside that of today: lists of known failures hold it. */
#ifndef DRD_TRIAGE_BEFORE_H
#define DRD_TRIAGE_BEFORE_H

#include "verdict/conclusion.h"

/* False: that algorithm gave the run none. */
bool triage_before(const struct conclusion *c, const struct conclusion_run *run, struct verdict_fingerprint *out);

/* What algorithm 3 named a failure by where no property broke: the first broken rule that is certain, and spoils
 * something if it is to explain a harm. NULL: none. */
const struct raft_break *triage_rule(const struct raft_model *m, bool harmful);

#endif
