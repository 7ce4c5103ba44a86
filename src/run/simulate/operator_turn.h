/* What a search must know about the actions that a seed gives to a service's operator. */
#ifndef DRD_SIMULATE_OPERATOR_TURN_H
#define DRD_SIMULATE_OPERATOR_TURN_H

#include <stdbool.h>
#include <stdint.h>

/* The seed's `lag` may send FAULT_LAG_WRITES, ten times as many as that of other seeds. */
bool operator_lags_long(uint64_t seed);

#endif
