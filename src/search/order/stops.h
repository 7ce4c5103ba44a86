/* Runs a program natively under ptrace(2), and stops it once at each of a few addresses, in their order. Only the
 * thread that gets there stops. x86-64 only. The caller must have no other children. */
#ifndef DRD_ORDER_STOPS_H
#define DRD_ORDER_STOPS_H

#include <stdint.h>
#include <sys/types.h>

#include "runner/native.h"

struct stopped {
    pid_t pid;
    int memory;    /* its /proc/PID/mem */
    uint64_t bias; /* what the loader added to the addresses of the file */
    size_t number; /* of the stop */
};

struct stops {
    const uint64_t *address; /* in the program's file */
    size_t count;
    void (*visit)(void *context, const struct stopped *at);
    void *context;
    size_t visits; /* how many of the stops the latest run made */
};

/* Like native_run with merged output. `stops` is a struct stops. */
bool stops_run(void *stops, const struct native_command *c, struct native_result *r);

#endif
