/* How and when the recorded processes ended, if no wait shows that: see store/process_ends.h.
 *
 * The recorder is no subreaper, because a program would notice that: some wait until their parent is PID 1. */
#ifndef DRD_RECORD_ENDS_H
#define DRD_RECORD_ENDS_H

#include "record/lane.h"

/* The signal that ended a process which is gone, as waitpid(2) gives it; -1: not known. */
int ends_status_find(const struct lanes *l, uint32_t process);
/* Notes which processes have ended so far. Only the first call counts. */
void ends_mark(struct lanes *l);
/* Stores the facts. */
bool ends_keep(const struct lanes *l, struct drd_error *e);

#endif
