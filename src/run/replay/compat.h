/* Runs that DRD recorded by LD_PRELOAD: their first record has no "sandbox". Whatever shim that was, a replay takes the
 * library that src/injected/compat makes in its place. */
#ifndef DRD_REPLAY_COMPAT_H
#define DRD_REPLAY_COMPAT_H

#include <limits.h>

#include "replay/manifest.h"

/* The library, and what else the recorded addresses tell. */
bool compat_find(struct manifest *m, struct drd_error *e);

/* Where the library that was found lies in the replayed process. */
void compat_place(const struct manifest *m, uint64_t *from, uint64_t *to);

/* ld.so places libraries one below the other, so all lie where they lay if the shim's place ends where it ended. `at`
 * is where the library lies by itself; `path` gets a copy in `directory` that takes as much room as the shim did. */
bool compat_fit(const struct manifest *m, uint64_t at, const char *directory, char path[PATH_MAX], struct drd_error *e);

#endif
