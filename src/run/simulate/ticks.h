/* A timer wheel wakes every millisecond, mostly for nothing, and a cluster in one JVM may have dozens. With `jvm
 * timed`, an idle one sleeps through up to ten ticks. */
#ifndef DRD_SIMULATE_TICKS_H
#define DRD_SIMULATE_TICKS_H

#include <stdint.h>

/* Of one thread. A round is a short wait that times out, and the computing after it. */
struct ticks {
    uint32_t rounds;      /* in a row, in which it did nothing else */
    uint32_t refusals;    /* times that it did not catch up */
    uint64_t reads;       /* of the clock, in this round */
    uint64_t plain_reads; /* the fewest in a round that began on time */
    uint64_t missed;      /* ticks before this round */
};

/* The thread begins a wait of `ns`. Returns how much longer that lasts. */
uint64_t ticks_delay(struct ticks *t, uint64_t ns);
void ticks_note_work(struct ticks *t); /* The thread has done something that others may notice. */

#endif
