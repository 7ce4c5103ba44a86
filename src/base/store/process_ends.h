/* What a recording knows about the ends of its processes, beside their rows.
 *
 * A process that dies of a signal writes no record of that. Its parent's wait has the status, but a script need not
 * wait. The recorder then asks the kernel (record/ends.h). */
#ifndef DRD_STORE_PROCESS_ENDS_H
#define DRD_STORE_PROCESS_ENDS_H

#include "store/store.h"

/* Both facts are lists of process numbers. */
#define UNWAITED_FACT "unwaited"   /* Only the recorder saw their status. */
#define SURVIVORS_FACT "survivors" /* They ran after the command had ended, or DRD had begun to stop the run. */

/* The incomplete_reason of a process that has outlived the command. */
#define OUTLIVED_REASON "it was still running when the recorded command ended"

/* Applies these facts. A recording without them gets the statuses that its records show. */
void process_ends_read(struct store *s, struct store_process *process, size_t count);

#endif
