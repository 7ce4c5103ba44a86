/* futex(2). */
#ifndef DRD_SIMULATE_FUTEX_H
#define DRD_SIMULATE_FUTEX_H

#include <stdint.h>

struct machine;
struct process;

void futex_wake_word(struct machine *m, struct process *p, uint64_t word);
/* Lists a word for each thread that a private FUTEX_WAKE of the process could wake, and returns their number. */
uint32_t futex_words(const struct machine *m, const struct process *p, uint64_t *word);

#endif
