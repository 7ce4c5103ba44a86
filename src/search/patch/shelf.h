/* Patches are kept as patches/ID.patch in the store directory, for as long as the run ID is there. */
#ifndef DRD_PATCH_SHELF_H
#define DRD_PATCH_SHELF_H

#include <limits.h>
#include <stdint.h>

#include "util/error.h"

/* The absolute path for the patch of a run. Makes its directory. */
bool shelf_path(const char *id, char out[PATH_MAX], struct drd_error *e);
/* Deletes the patches whose runs are gone. Returns their size. */
uint64_t shelf_sweep(void);

#endif
