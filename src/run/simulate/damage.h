/* Damage to files that a node has written. Raft assumes that this never happens, but real disks do it. */
#ifndef DRD_SIMULATE_DAMAGE_H
#define DRD_SIMULATE_DAMAGE_H

#include "simulate/machine.h"
#include "store/fault.h"

/* Damages one file, and writes its path and the offset into the fault. False if the node has no such file. */
bool damage_do(struct machine *m, uint32_t node, struct fault *f, struct drd_error *e);
bool damage_has_file(const struct machine *m, uint32_t node, const struct fault *f); /* that the fault could hit now */
/* Whether a model may damage this node. It keeps to one minority of the nodes that store files. */
bool damage_admits(struct machine *m, uint32_t node);

#endif
