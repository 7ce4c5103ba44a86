/* Faults that a test injects with `drd fault`. They are in no plan, but in the streams of those commands. */
#ifndef DRD_PROVE_REQUESTED_FAULT_H
#define DRD_PROVE_REQUESTED_FAULT_H

#include <stdbool.h>
#include <stdint.h>

#include "store/fault.h"
#include "store/store.h"

/* True if this process asked the recorder for a fault. *event is the call that sent the request. */
bool requested_fault_find(struct store *s, const struct store_process *p, struct fault *fault, uint64_t *event);

#endif
