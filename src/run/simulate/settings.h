/* The settings of a plan (plan.h) that the simulator applies itself: seeds, the clock's start and the time limit. */
#ifndef DRD_SIMULATE_SETTINGS_H
#define DRD_SIMULATE_SETTINGS_H

#include <stdint.h>

#include "util/error.h"

struct machine;

void settings_begin(struct machine *m);
/* True, with the error set, if the command still runs at the plan's limit. */
bool settings_is_overdue(struct machine *m, struct drd_error *e);
/* Gives a named node the clock of the step `skews`, unless a fault has set its clock. */
void settings_skew(struct machine *m, uint32_t node);

#endif
