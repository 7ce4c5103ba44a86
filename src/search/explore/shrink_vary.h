/* Once an earlier fault is gone, the workload's actions come at other times and on other nodes. A trial's remaining
 * faults follow them. If a trial is repeated, its faults get other times and nodes. */
#ifndef DRD_EXPLORE_SHRINK_VARY_H
#define DRD_EXPLORE_SHRINK_VARY_H

#include "explore/explore.h"
#include "explore/shrink_units.h"
#include "failure/workload.h"

/* Something that a fault may have been aimed at: an action's start or end, or a broken rule. */
struct landmark {
    uint64_t what; /* a hash */
    uint64_t time; /* ns since the run began */
    char node[FAULT_NAME];
};

struct landmarks {
    struct landmark *mark;
    size_t count;
};

/* `begin` is the start of the run. */
void landmarks_init(struct landmarks *l, const struct workload_log *log, uint64_t begin,
                    const struct explore_outcome *out);
void landmarks_fini(struct landmarks *l);

struct variation {
    const struct landmarks *then; /* of the run that failed */
    const struct landmarks *now;  /* of a run that begins like the trial; may be NULL */
    uint64_t aimed;               /* the time of the fault that matters most */
    const char *victim;           /* its node */
    uint64_t from;                /* Faults from this time on move together. */
    uint64_t first, last_fault,
        last_repair; /* They stay within these times, since the workload may expect no others. */
    char (*node)[FAULT_NAME];
    size_t nodes;
    bool are_files_renamed; /* An earlier trial did not have a file that it was to damage. */
    unsigned attempt;       /* from 0 */
};

struct moved {
    int64_t shift;         /* ns */
    bool has_other_victim; /* which did not follow an action */
};

/* Changes times and nodes in `u`'s plan, of which `steps` is a copy. Only the units of `kept` have to fit. */
struct moved variation_apply(const struct variation *v, const struct units *u, uint64_t kept, struct plan *steps);

#endif
