/* The faults and the operator's actions before a failure, and whether `drd shrink` found that it needs them. */
#ifndef DRD_ACCOUNT_NEEDED_H
#define DRD_ACCOUNT_NEEDED_H

#include "store/fault.h"

/* drd shrink stores a line `NS RUNS FAULT` for each fault without which the failure did not recur in RUNS reruns. */
#define FAULTS_NEEDED_FACT "faults_needed"

struct conclusion;
struct run;

struct needed_fault {
    uint64_t time; /* ns since the run began */
    unsigned reruns;
    const char *words; /* points into the line */
};

struct past_actions {
    struct past_action {
        struct fault step;
        uint64_t time;   /* likewise */
        unsigned reruns; /* 0: it is not known to be needed */
    } *item;             /* to be freed */
    size_t count;
};

bool needed_fault_read(const char *line, struct needed_fault *out);
struct past_actions past_actions_read(const struct conclusion *c, const struct run *run);

#endif
