/* The fingerprints that earlier releases gave a run, as far as they need the conclusion's own steps. The others are in
 * fingerprint/aliases.h. The results must never change. */
#ifndef DRD_CONCLUDE_ALIASES_H
#define DRD_CONCLUDE_ALIASES_H

#include "verdict/conclusion.h"

/* ---- aliases/releases.c: these read the run again, so only code that matches a fingerprint calls them ---- */

/* Completes the aliases of the failure, and those of verdict.other. A second call does nothing. */
void aliases_find(struct conclusion *c, const struct run *run);
/* What the run of `c` is without probed facts. Its fingerprints become aliases of `c`, since lists of known failures
 * may hold them. False if there is no such fact: then nothing needs to be closed. */
bool aliases_read_unprobed(struct conclusion *unprobed, struct conclusion *c, const struct run *run);

/* ---- aliases/endings.c: earlier releases took other ends of processes for a crash ---- */

/* Adds the names that the run had with those ends. The failure must not be named yet. */
void aliases_add_endings(struct conclusion *c, const struct run *run);
/* Adds the name that the run has if one of these processes has crashed. */
void aliases_add_crash(struct conclusion *c, const struct run *run, const bool *member);
/* For a violation in a probed cluster that had a restart. */
void aliases_add_split_cluster(struct conclusion *c, const struct run *run);

#endif
