/* Which functions the nodes of a run call in a period, and how often. A replay of each node counts the calls. A search
 * lets a goroutine sleep in one of them (explore/stall_targets.h). Only Go programs are examined. */
#ifndef DRD_EXPLORE_CENSUS_H
#define DRD_EXPLORE_CENSUS_H

#include "explore/opening.h"
#include "store/fault.h"
#include "trace/schedule.h"

#define CENSUS_CALLS 512
#define CENSUS_OFTEN 32 /* calls since the process began, after which a function is no longer counted */

/* The first call of a function in the period, by the leader or by another node. */
struct census_call {
    char place[SCHEDULE_PLACE]; /* the function's first line */
    uint32_t process, visit;    /* as in a plan's `sleep` */
    uint64_t time;              /* ns since the run began */
    uint32_t calls;             /* by that process in the period; CENSUS_OFTEN if it was given up */
    char leader[FAULT_NAME];    /* at that time */
    bool is_by_leader;
};

struct call_census {
    struct census_call call[CENSUS_CALLS];
    size_t count;
    bool is_postponed; /* The run had no change of leader. */
};

/* The period lasts `length` ns, around the first change of leader after the time `after`. `finder` has seen the run.
 * Nodes that cannot be replayed are left out. */
void call_census_take(struct call_census *out, const char *path, const struct opening_finder *finder, uint64_t after,
                      uint64_t length);

#endif
