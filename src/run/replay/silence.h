/* Decides whether a replay without new events hangs, or only waits for a processor on a busy machine. */
#ifndef DRD_REPLAY_SILENCE_H
#define DRD_REPLAY_SILENCE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* All zeros before the first call. */
struct silence {
    uint64_t events;
    uint64_t since;     /* CLOCK_MONOTONIC: when `events` last changed */
    uint64_t processor; /* ns that the processes had used soon after that; 0: not read yet */
};

/* Call this several times a second. True: `events` has not changed for `patience` ns, and the processes have either
 * computed that long or cannot run. */
bool silence_is_hang(struct silence *s, uint64_t events, uint64_t patience, const pid_t *pid, size_t pids);

#endif
