/* The error for a recorded program, library or data file that this machine lacks. */
#ifndef DRD_REPLAY_MISSING_H
#define DRD_REPLAY_MISSING_H

#include <stdbool.h>

#include "util/error.h"

/* Whether nothing is at this path. A file that is unreadable, or is a different build, is not missing. */
bool missing_is(const char *path);

/* Sets the error, and returns false. `is_packed`: the run is a pack, which should have had the file. */
bool missing_error_set(struct drd_error *e, const char *path, bool is_packed);

#endif
