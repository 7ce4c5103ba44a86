/* The memory that one task reads and changes, found by executing it instruction by instruction in a replay. */
#ifndef DRD_DIAGNOSE_ACCESSES_H
#define DRD_DIAGNOSE_ACCESSES_H

#include "diagnose/review.h"

/* One place in memory, of up to 8 bytes. */
struct access {
    uint64_t address;
    unsigned size;
    uint64_t before, after;   /* its value before the first access, and after the last one */
    bool is_read;             /* the first access read it */
    bool is_private;          /* it is probably on the task's stack, or in an object that the task has just allocated */
    struct stack_trace first; /* of the first access */
    struct stack_trace change;    /* of the first access that changed it; empty if none did */
    uint64_t time;                /* of the first access */
    uint64_t event, change_event; /* the next one after each of the two */
};

struct accesses {
    struct access *access; /* in the order of their first use */
    size_t count;
};

struct accesses_limit {
    unsigned instructions;
    uint64_t event;                                         /* Following ends before this event, */
    uint64_t time;                                          /* or when the task has waited until after this time, */
    bool (*ends_at)(const void *context, uint64_t address); /* or where this says so. It may be NULL. */
    const void *context;
};

/* Follows the running task. It steps over the language's library, except for Go's maps and channels. */
void accesses_follow(struct accesses *a, struct review *review, const struct accesses_limit *limit);
void accesses_fini(struct accesses *a);

uint64_t access_value(const struct access *a, struct inspector *in); /* now */
struct tracer_point access_watchpoint(const struct access *a, enum tracer_point_kind kind);

#endif
