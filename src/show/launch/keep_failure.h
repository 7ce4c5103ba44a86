/* `--keep failure`: a kept run must be usable on a machine that has nothing but the run file. */
#ifndef DRD_LAUNCH_KEEP_FAILURE_H
#define DRD_LAUNCH_KEEP_FAILURE_H

#include <stdint.h>

#include "store/store.h"

/* For a command that exited with 0: marks the run if a test failed or a promise is broken, and returns whether it did.
 */
bool keep_failure_note(struct store *run);

/* Reads the stacks that `drd explain` shows, which stores them in the run. `names` may be NULL, or receives
 * failed_tests_names. */
bool keep_stacks(struct store *run, char *names, struct drd_error *e);

/* Stores the stacks, programs, libraries and symbols in the finished run. A problem is only a warning, and leaves the
 * run as it was. Returns the size of the file. */
uint64_t keep_self_contained(const char *path);
/* The same for a run that has its stacks already, because it was explained. */
uint64_t keep_programs(const char *path);

#endif
