/* What a failed run says about its faults before any trial: when the failure came, and which faults are suspects. */
#ifndef DRD_EXPLORE_SHRINK_SUSPECTS_H
#define DRD_EXPLORE_SHRINK_SUSPECTS_H

#include "explore/explore.h"
#include "explore/shrink_units.h"

/* Times are ns since the run began. */
struct suspects {
    struct plan
        plan; /* the run's, with times for power failures at events, and with the file and offset of each damage */
    uint64_t ready, failed;
    uint64_t harmed;    /* when the last copy of a lost value went; else `failed` */
    uint64_t linked[2]; /* the faults that hit copies of that value */
    size_t links;
    uint64_t suspected;           /* a fault that only came at the right time; 0: none */
    char harmed_node[FAULT_NAME]; /* "": unknown */
    char (*node)[FAULT_NAME];     /* all that have names */
    size_t nodes;
};

/* If the run cannot be read, only the outcome counts. */
void suspects_read(struct suspects *x, const char *path, const struct plan *plan, const struct explore_outcome *out);
void suspects_fini(struct suspects *x);
bool suspects_link(const struct suspects *x, const struct units *u, size_t unit); /* Its fault is one of `linked`. */
/* A weight that only orders the trials, and proves nothing. An ordinary fault has 1. */
double suspects_weigh(const struct suspects *x, const struct units *u, size_t unit);

#endif
