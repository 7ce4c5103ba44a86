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
 * checkpoint replaces it. A spent allowance is noted for allowance_cuts_text. */
bool allowance_is_spent(struct allowance *a, uint64_t reading);

/* The user's time limit is in real time. From this time on, in monotonic_seconds, every allowance is spent, also in
 * the workers that are forked meanwhile. 0 removes the deadline. Returns the previous one. */
double allowance_deadline_set(double deadline);
bool allowance_is_overdue(void); /* The deadline has passed. */

/* The processor time of a process, in ns. 0: it is gone. */
uint64_t allowance_used_by(pid_t pid);

/* A sentence about the questions that were cut short since allowance_cuts_clear; "" if there are none. */
void allowance_cuts_text(char out[ALLOWANCE_TEXT]);
void allowance_cuts_clear(void);

#endif
