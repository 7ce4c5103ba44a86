/* The search for a decision has a watchpoint, so each hit stops the replay for ptrace. Most hits only serve to find the
 * nodes. Their places are switched off while all nodes are known. */
#ifndef DRD_PROBE_IDLE_H
#define DRD_PROBE_IDLE_H

#include "probe/binding.h"

/* Call this after each hit. */
void idle_places_update(struct nodes *n, struct session *s);

#endif
