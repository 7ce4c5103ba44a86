/* The one limit of the replays that answer a question, such as who holds a lock. It counts processor time, so the load
 * on the machine changes no answer. It grows with the run, so a long run gets the same answer as a short one. */
#ifndef DRD_REPLAY_ALLOWANCE_H
#define DRD_REPLAY_ALLOWANCE_H

#include <sys/types.h>

#include "store/store.h"

#define ALLOWANCE_VARIABLE "DRD_REPLAY_LIMIT" /* seconds */
#define ALLOWANCE_TEXT 320

/* All zeros is no limit. A copy shares the limit with the replays that have ended since allowance_begin. */
struct allowance {
    const char *question; /* what is missing without the replays: "the values of variables" */
    uint64_t limit;       /* ns */
    uint64_t processor;   /* ns that drd had used at the beginning */
    uint64_t children;    /* ns that its ended children had used by then */
    uint64_t replayed;    /* ns: the sum of all increases of the reading */
    uint64_t latest;      /* the latest reading */
};

/* False, with a usage error, if ALLOWANCE_VARIABLE is set and is no positive number. */
bool allowance_variable_check(struct drd_error *e);

struct allowance allowance_begin(const char *question, const struct store_process *process, size_t processes);

/* `reading` is the processor time of the replayed processes that still run, in ns. It drops when one ends, or a
 * checkpoint replaces it. A spent allowance is noted for allowance_cuts_take. */
bool allowance_is_spent(struct allowance *a, uint64_t reading);

/* Writes a sentence about the questions that the limit has cut short since the previous call, or "". */
void allowance_cuts_take(char out[ALLOWANCE_TEXT]);

/* The user's time limit is in real time. From this time on, in monotonic_seconds, every allowance is spent, also in
 * the workers that are forked meanwhile. 0 removes the deadline. Returns the previous one. */
double allowance_deadline_set(double deadline);
bool allowance_is_overdue(void); /* The deadline has passed. */

/* The processor time of a process, in ns. 0: it is gone. */
uint64_t allowance_used_by(pid_t pid);

#endif
