/* The time limit of a replay. It stretches on a busy machine, so that the load does not decide what DRD can show. */
#ifndef DRD_REPLAY_ALLOWANCE_H
#define DRD_REPLAY_ALLOWANCE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct allowance {
    uint64_t limit;     /* ns; 0: none */
    uint64_t began;     /* CLOCK_MONOTONIC */
    uint64_t processor; /* ns that drd had used by then */
    uint64_t children;  /* ns that its ended children had used by then */
    uint64_t replayed;  /* ns of all replayed processes so far */
    uint64_t latest;    /* the latest reading of them */
};

struct allowance allowance_begin(unsigned seconds);

/* The user's time limit does not stretch. From this time on, in monotonic_seconds, every allowance is spent, also in
 * the workers that are forked meanwhile. 0 removes the deadline. Returns the previous one. */
double allowance_deadline_set(double deadline);
bool allowance_is_overdue(void); /* The deadline has passed. */

/* `reading`: the processor time of the replayed processes, in ns. It drops when one ends, or a checkpoint replaces it.
 */
bool allowance_is_spent(struct allowance *a, uint64_t now, uint64_t reading);

/* For replays that share a limit, one after another: the seconds that the next one gets. 0: none are left. */
unsigned allowance_left(const struct allowance *a, uint64_t now);

/* The processor time of a process, in ns. 0: it is gone. */
uint64_t allowance_used_by(pid_t pid);

#endif
