/* Threads that compute without end. */
#ifndef DRD_SIMULATE_SPIN_H
#define DRD_SIMULATE_SPIN_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "simulate/machine.h"
#include "simulate/spin_select.h"

struct spin {
    uint64_t began, computed; /* when its turn began, 0: now, and what it had computed by then: real ns */
    pid_t pid;
    uint64_t next_probe; /* ns of computing after which the thread is asked whether it waits */
    uint64_t moved;      /* what it had computed when `began` was last set */
    uint64_t clock;      /* simulated time at the last look */
    uint64_t looked;     /* what it had computed at the last look */
    uint64_t reads;      /* of the clock, by the first look */
    uint64_t next_path;  /* ns of computing after which a probe may learn a new path */
    bool is_sampled;     /* It was asked where it is. */
    struct select_samples select;
};
#define SPIN_POLLS_GAP (100 * MILLISECOND) /* A loop may wait so long for a lock or a sync. */
#define SPIN_PATIENCE (10 * SECOND)
/* May it go on without asking? Not for longer than patience: then the error says who and where. */
bool spin_look(struct machine *m, struct task *t, struct spin *s, struct drd_error *e);
/* Real ns until the next spin_look. */
long spin_pause(const struct machine *m, const struct process *p, const struct spin *s);
const char *spin_loop(const struct machine *m);           /* SIMULATE_LOOP_FACT; NULL: no thread is in such a loop */
long spin_hold_answer(struct machine *m, struct task *t); /* to MAIL_HOLD */

#endif
