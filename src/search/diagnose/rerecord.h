/* Reruns on the real machine, for a recorded failure that the simulator cannot repeat. They really run the command, so
 * only a caller that runs it anyway may ask for them. Two such runs may differ, so each claim needs several. */
#ifndef DRD_DIAGNOSE_RERECORD_H
#define DRD_DIAGNOSE_RERECORD_H

#include "explore/again.h"

/* As again_run, with one recording at a time. It needs `scratch`. Only the sleeps and the limit of a plan count, and an
 * outcome has only its result and its length. */
bool rerecord_run(const struct again *a, size_t count, struct drd_error *e);

/* Finds the first of `sleeps` with which the recorded failure recurs every time, while the test passes without it.
 * A recording with only that sleep goes to `path`. False, too, if there is none. */
bool rerecord_reduce(const struct shrink_origin *from, const struct shrink_options *o, const struct plan *sleeps,
                     const char *path, struct shrink_result *r, struct drd_error *e);

#endif
