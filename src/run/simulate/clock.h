/* Clocks and timers. */
#ifndef DRD_SIMULATE_CLOCK_H
#define DRD_SIMULATE_CLOCK_H

#include <stdint.h>
#include <time.h>

struct machine;
struct process;

struct timespec clock_span(uint64_t ns);
void clock_alarms(struct machine *m, struct process *p);

#endif
