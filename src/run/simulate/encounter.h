/* A cut or a disk's fault lasts for a while, and has no effect unless a call or a connection meets it. */
#ifndef DRD_SIMULATE_ENCOUNTER_H
#define DRD_SIMULATE_ENCOUNTER_H

#include "simulate/machine.h"

/* Call this just before the plan's fault begins. If it is such a fault, it is idle until one of the others is called.
 */
void encounter_await(struct machine *m, struct plan_step *s);
void encounter_disk(const struct machine *m, uint32_t node, enum fault_disk kind);
void encounter_cut(const struct machine *m, uint32_t a, uint32_t b);

#endif
