/* Which crash of a run gets a site (crash/crash_site.h). */
#ifndef DRD_CONCLUDE_CRASH_H
#define DRD_CONCLUDE_CRASH_H

#include "verdict/conclusion.h"

/* Sets c->crash_site from the run, and renames the failure after it. The failure must be chosen and named. */
void crash_conclude(struct conclusion *c, const struct conclusion_run *run);
/* Replays the process if the run lacks its site. Returns whether the conclusion must be read again. */
bool crash_extend(const struct conclusion *c, const struct conclusion_run *run, unsigned wanted);

#endif
