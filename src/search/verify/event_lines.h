/* An event's number changes with the program and with the simulator. So a case does without such lines where it can. */
#ifndef DRD_VERIFY_EVENT_LINES_H
#define DRD_VERIFY_EVENT_LINES_H

#include "verify/conditions.h"

/* Replaces the plan of the failed run by one that names no event, if the old build fails as often with that plan. */
bool event_lines_replace(struct old_build *b, struct drd_error *e);

#endif
