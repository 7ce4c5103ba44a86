/* The working directory of drd catch. It is in the store, so that its runs can be renamed. */
#ifndef DRD_CATCH_SCRATCH_H
#define DRD_CATCH_SCRATCH_H

#include <limits.h>

#include "util/error.h"

/* Returns a descriptor that protects the directory from catch_scratch_sweep while it is open, or -1. */
int catch_scratch_create(char out[PATH_MAX], struct drd_error *e);
/* Removes the directories of searches that were killed. */
void catch_scratch_sweep(void);

#endif
