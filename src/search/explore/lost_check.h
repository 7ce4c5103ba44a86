/* A crash of DRD in the check of a run, for the commands that repeat one stored run. Their stages treat such a run like
 * any other that was not checked, and some ignore errors. So the process remembers the crash until the command asks. */
#ifndef DRD_EXPLORE_LOST_CHECK_H
#define DRD_EXPLORE_LOST_CHECK_H

#include "triage/triage.h"
#include "util/workers.h"

/* Begins to watch the workers of this process, and forgets an earlier crash. */
void lost_check_watch(void);
/* The worker that made and checked the run at `path` has ended. If it is the first to crash, the store gets the run. */
void lost_check_see(const char *path, const struct worker_end *end);
/* False if DRD has crashed. The error names the run, and has the status DRD_EXIT_CANNOT. */
bool lost_check_is_absent(struct drd_error *e);

#endif
