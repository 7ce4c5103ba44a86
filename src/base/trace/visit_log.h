/* The visits of all lines in one simulated run, in their order. The shim writes them into a shared file
 * (shim/hold_log.c), and a sweep chooses its sleeps from them (explore/sweep_places.h). The log changes nothing in the
 * run. */
#ifndef DRD_TRACE_VISIT_LOG_H
#define DRD_TRACE_VISIT_LOG_H

#include "trace/schedule.h"

#define VISIT_LOG_LINES (1u << 17)
#define VISIT_LOG_VISITS (1u << 21)

enum visit_flag {
    VISIT_CAN_SLEEP = 1, /* without stopping the other goroutines */
    VISIT_IN_TEST = 2,   /* POINT_TEST_LINE */
    /* These tell what the thread did between this visit and its next one. */
    VISIT_RELEASES = 4, /* It unlocked, sent or stored atomically, whether or not another thread was waiting. */
    VISIT_WAKES = 8,    /* It made another goroutine runnable, or wrote to a descriptor. */
    VISIT_WAITS = 16,
};

struct logged_line {
    uint32_t process;
    char place[SCHEDULE_PLACE];
};

struct logged_visit {
    uint32_t line;   /* its index in the log */
    uint32_t number; /* as in a plan's `sleep` */
    uint32_t task;   /* the id of the goroutine, or the number of the thread */
    uint32_t flags : 8;
    uint32_t depth : 24; /* bytes on the goroutine's stack; 0 for a thread */
};

struct visit_log {
    uint32_t lines, visits;
    struct logged_line line[VISIT_LOG_LINES];
    struct logged_visit visit[VISIT_LOG_VISITS];
};

#endif
