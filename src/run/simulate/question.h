/* A plan names a call by the event at which its thread asks the simulator (plan.h). People and explanations name it by
 * its record, which comes later if the call waited. */
#ifndef DRD_SIMULATE_QUESTION_H
#define DRD_SIMULATE_QUESTION_H

#include <stdint.h>

#include "store/store.h"

/* The event at which the call of this record was made, in a simulated run. Other events are returned unchanged. */
uint64_t question_event(struct store *s, uint32_t process, uint64_t event);

#endif
