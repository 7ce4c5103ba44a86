/* What a process was doing in a period, by its system calls alone. */
#ifndef DRD_INCIDENT_ACTIVITY_H
#define DRD_INCIDENT_ACTIVITY_H

#include "incident/incident.h"

/* If several states fit, the first one in this order counts. */
enum activity_state {
    ACTIVITY_IDLE, /* or working: it polls, and nothing holds it up */
    ACTIVITY_DOWN,
    ACTIVITY_PAUSED,
    ACTIVITY_NO_DESCRIPTORS,
    ACTIVITY_CANNOT_BIND,
    ACTIVITY_CANNOT_WRITE,
    ACTIVITY_SYNCING,
    ACTIVITY_BLOCKED, /* in any other call */
    ACTIVITY_FAILING, /* in any other call, again and again */
    ACTIVITY_COMPUTING,
    ACTIVITY_STATES
};

#define ACTIVITY(state) (1u << ACTIVITY_##state)
#define ACTIVITY_ANY ((1u << ACTIVITY_STATES) - 1)

struct activity_period {
    uint64_t from, to; /* ns */
    uint64_t onset;    /* when the process last did its part; what went on before is no cause. 0: it never did */
};

struct activity {
    enum activity_state state;
    const char *node;
    const struct incident *incident; /* NULL if it is idle, or down because it has not started yet */
};

/* `states` is a set of ACTIVITY() bits: the states to look for. */
struct activity activity_find(const struct incidents *all, const char *node, struct activity_period period,
                              unsigned states);
/* The process that holds the other end, the lock or the address. NULL: there is none, or it is not known. */
const struct store_process *activity_holder(const struct activity *a);

#endif
