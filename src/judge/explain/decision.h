/* The place at which a node made the decision that broke a rule. */
#ifndef DRD_EXPLAIN_DECISION_H
#define DRD_EXPLAIN_DECISION_H

#include "explain/conclusion.h"

/* Fills in the frames of the cause's decision. False if no probe file finds it. */
bool decision_source(struct verdict *v, struct store *s);

#endif
