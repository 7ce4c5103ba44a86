/* Which shim or loader a process is re-driven with: the one that recorded it. */
#ifndef DRD_REPLAY_RECORDED_BY_H
#define DRD_REPLAY_RECORDED_BY_H

#include "replay/manifest.h"
#include "replay/stage.h"

/* Whether the path names DRD's loader or shim. A replay finds these here, and not among the run's files. */
bool recorded_by_is_own(const char *path);

/* Sets m->shim and m->loader; what the run carries is laid out in the stage. */
bool recorded_by_find(struct manifest *m, struct store *s, const struct stage *stage, struct drd_error *e);

/* In the simulated world `drd fault` is a process like any other, and an upgrade takes its program away. True: this is
 * one of those. Replays and packs do without it: what it has told the others stands in their streams. */
bool recorded_by_lost_command(struct store *s, const struct store_process *p);

#endif
