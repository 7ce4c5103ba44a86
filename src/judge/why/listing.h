/* What did this step do? Its lines in order, with callees folded. */
#ifndef DRD_WHY_LISTING_H
#define DRD_WHY_LISTING_H

#include "why/anchors.h"
#include "why/lines.h"

/* Unfolds first the calls that lead to the step's facts. */
void listing_of_step(struct why_graph *g, const struct step_at *step, struct why_answer *a);
/* Lists the call that contains this line. With `is_inside`, it lists the line and what the line called. */
void listing_of_call(struct why_graph *g, const struct call_level *at, bool is_inside, struct why_answer *a);

#endif
