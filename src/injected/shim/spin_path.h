/* The part of a probe (spin_probe.c) that looks for a long round. */
#ifndef DRD_SHIM_SPIN_PATH_H
#define DRD_SHIM_SPIN_PATH_H

#include <stdbool.h>
#include <stdint.h>

#include "trace/spin.h"

#pragma GCC visibility push(hidden)

enum path_state { PATH_GOES_ON, PATH_IS_NO_WAIT, PATH_STOPS };

/* `has_worked`: the thread has computed for as long as it would now wait. `luck` chooses the stop. Returns false if
 * there is nothing to look for. */
bool path_begin(enum spin_rule rule, bool has_worked, uint64_t luck);
/* For each step from 0 on, until the result is not PATH_GOES_ON. `traps` of the steps could not be emulated. `tested`
 * is a hash of the value that a conditional branch at `pc` tests, or 0. */
enum path_state path_step(uint32_t step, uint32_t traps, uintptr_t pc, uint64_t tested);
/* After PATH_STOPS: the steps of a round, whether a count may end the loop, and the lower half of the address at a
 * step. */
uint32_t path_period(void);
bool path_may_end(void);
uint32_t path_place(uint32_t step);

#pragma GCC visibility pop

#endif
