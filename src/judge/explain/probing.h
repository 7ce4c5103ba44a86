/* Where a conclusion needs probes: for facts that adapters cannot see. */
#ifndef DRD_EXPLAIN_PROBING_H
#define DRD_EXPLAIN_PROBING_H

#include "explain/conclusion.h"

/* The one place that decides whether a run is replayed for more facts. It decrypts TLS, and applies a shipped probe
 * file if the verdict is incomplete without it. True: the run has new facts, and must be read again. Otherwise the
 * verdict may get a gap that says why not. `wanted` (enum conclusion_part) affects only hints and the progress bar. */
bool probing_extend(struct conclusion *c, const struct conclusion_run *run, unsigned wanted);
/* False if probing_extend would add nothing, whatever the verdict. */
bool probing_may_extend(const struct conclusion_run *run);
/* Only the step for TLS. False: the run has TLS, and the replay was impossible. */
bool probing_decrypt(const struct conclusion_run *run, struct drd_error *e);
/* If the run's facts come from a guessed file, nothing in the verdict stays certain. */
void probing_doubt(struct conclusion *c, struct store *s);

#endif
