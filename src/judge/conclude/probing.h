/* Where a conclusion needs probes: for facts that adapters cannot see. */
#ifndef DRD_CONCLUDE_PROBING_H
#define DRD_CONCLUDE_PROBING_H

#include "conclude/conclude.h"
#include "conclude/guessing.h"

/* The probing of one run, over all its rounds. */
struct probing {
    enum probing_depth depth;
    bool keeps_origins;       /* for drd why. Nobody asks about most runs of a search. */
    struct guessing guessing; /* begins empty */
};

/* The one place that decides whether a run is replayed for more facts. It decrypts TLS, and applies a shipped or a
 * guessed probe file if the verdict is incomplete without it. True: the run has new facts, and must be read again.
 * Otherwise the verdict may get a gap that says why not. */
bool probing_extend(struct conclusion *c, const struct run *run, struct probing *probing);
/* False if probing_extend would add nothing, whatever the verdict. */
bool probing_may_extend(const struct run *run);
/* Only the step for TLS. False: the run has TLS, and the replay was impossible. */
bool probing_decrypt(const struct run *run, struct drd_error *e);
/* Adds to the verdict what the probes left unchecked, and whether their file was guessed. */
void probing_note(struct conclusion *c, struct store *s);
/* A run that has not failed is not judged if it needed probes, and their replay failed. */
void probing_error_conclude(struct conclusion *c);

#endif
