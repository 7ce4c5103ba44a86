/* Loops that measure their own speed: they repeat more and more work until the clock shows that it took long enough.
 *
 * Computing takes no simulated time, so such a loop would never end. The shim ends those that ask for a microsecond, by
 * making some clock reads slow. A thread that asks for more gets its real processor time added to its clocks. That time
 * differs from run to run, so a thread gets it only if it could not go on otherwise. */
#ifndef DRD_SIMULATE_CALIBRATION_H
#define DRD_SIMULATE_CALIBRATION_H

#include <stdbool.h>
#include <stdint.h>

/* Of one thread, since it last waited. A round is its computing between two clock reads. */
struct calibration {
    uint64_t reads;           /* of the clock, before this round */
    uint64_t round, previous; /* real ns */
    unsigned growths;         /* rounds in a row that were much longer than the round before */
    bool is_timed;
};

/* The thread has computed for `ns` more, and has now read the clock `reads` times. Returns how many ns its clocks must
 * advance. */
uint64_t calibration_advance(struct calibration *c, uint64_t reads, uint64_t ns);

#endif
