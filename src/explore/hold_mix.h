/* Which holds (trace/schedule.h) `drd explore` gives to the run of a new seed. */
#ifndef DRD_EXPLORE_HOLD_MIX_H
#define DRD_EXPLORE_HOLD_MIX_H

#include <stdbool.h>
#include <stdint.h>

/* `choice` is "mixed", "none", "short" or "long". Returns the plan, to be freed, or NULL for a run without holds. */
char *hold_mix_plan(const char *choice, uint64_t seed, bool has_faults);
/* Whether a plan is more than what hold_mix_plan returns. */
bool hold_mix_is_continued(const char *plan);

#endif
