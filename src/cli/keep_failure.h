/* `--keep failure`: a kept run must be usable on a machine that has nothing but the run file. */
#ifndef DRD_CLI_KEEP_FAILURE_H
#define DRD_CLI_KEEP_FAILURE_H

#include <stdint.h>

#include "store/store.h"

struct verdict_fingerprint;

/* Reads the stacks that `drd explain` shows, which stores them in the run. `fingerprint` receives that of the run. */
bool keep_stacks(struct store *run, struct verdict_fingerprint *fingerprint, struct drd_error *e);

/* Stores the stacks, programs, libraries and symbols in the finished run. A problem is only a warning, and leaves the
 * run as it was. Returns the size of the file. */
uint64_t keep_self_contained(const char *path);

#endif
