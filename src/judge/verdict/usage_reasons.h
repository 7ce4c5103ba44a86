/* Reports what held the descriptors, the disk space or the memory of a server. */
#ifndef DRD_VERDICT_USAGE_REASONS_H
#define DRD_VERDICT_USAGE_REASONS_H

#include "incident/usage.h"
#include "verdict/reason.h"

/* Adds nothing if `u` is NULL, or `out` reports it already. `explains`: see struct reason. */
void usage_add(struct reasons *out, const struct usage *u, size_t explains);

#endif
