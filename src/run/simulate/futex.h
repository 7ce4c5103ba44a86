/* futex(2). */
#ifndef DRD_SIMULATE_FUTEX_H
#define DRD_SIMULATE_FUTEX_H

#include <stdint.h>

struct machine;
struct process;

void futex_wake_word(struct machine *m, struct process *p, uint64_t word);

#endif
