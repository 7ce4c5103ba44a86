/* The place of a broken rule, if the state lines say where they were made. A rule is broken at the fact that shows it,
 * which may be a message. So the write is found by its node, its field and its value. */
#ifndef DRD_CAUSE_STATE_PLACE_H
#define DRD_CAUSE_STATE_PLACE_H

#include "verdict/verdict.h"

/* Fills in the frames of the cause, or of the fact that completed the violation. False: no line has such a stack. */
bool state_place_source(struct verdict *v, struct store *s);

#endif
