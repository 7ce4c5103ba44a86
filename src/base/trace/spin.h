/* How the simulator asks a thread that computes whether it waits in a loop: simulate/spin.c asks, and shim/spin.c
 * answers. */
#ifndef DRD_TRACE_SPIN_H
#define DRD_TRACE_SPIN_H

#include <stdint.h>

/* What a probe takes for a wait. A loop whose whole state repeats always counts, and each of SPIN_KNOWN to SPIN_REGULAR
 * also accepts what the one before it accepts. A loop's path is the sequence of its instructions. */
enum spin_rule {
    SPIN_SHORT,   /* a short loop in which no branch depends on what changes; the only rule for Go and a JVM */
    SPIN_KNOWN,   /* a path in which the process has waited before */
    SPIN_STEADY,  /* a path that repeats, and in which the values that branches test repeat too */
    SPIN_REGULAR, /* any path that repeats, although a counter may end it */
    SPIN_SAMPLE,  /* nothing: the probe only notes the registers */
};

#define SPIN_FIRST_LOOK 20000000u /* ns of a turn before the simulator begins to time it, at most */
#define SPIN_PATH_STEPS (1u << 18)
#define SPIN_PATH_SLOTS (1u << 16)

/* The room of shim/spin_path.c. The loader has too little of its own, and a new mapping would show in the process. */
struct spin_path {
    uint32_t place[SPIN_PATH_STEPS];  /* the lower half of each instruction's address */
    uint32_t tested[SPIN_PATH_STEPS]; /* as in path_step */
    uint8_t visits[SPIN_PATH_SLOTS];  /* in one round, by a hash of the place */
};

#endif
