/* Whether a result in a run (store/derived.h) is worth making again, because DRD made it without a source file or
 * without debug information. */
#ifndef DRD_REPLAY_IMPROVE_H
#define DRD_REPLAY_IMPROVE_H

#include "store/store.h"

/* True if an aid that the result missed is here now, and none that it used is gone. Its aids pass to later results.
 * `has_source` looks for an AID_SOURCE; it is NULL if the result does not depend on those.
 * The caller keeps the stored result if it cannot make a new one. */
bool result_can_improve(struct store *s, const char *name, bool (*has_source)(struct store *s, const char *name));

#endif
