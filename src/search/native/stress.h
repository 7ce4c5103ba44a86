/* Many copies of a test on one processor. They delay each other at random, as on a busy CI machine. */
#ifndef DRD_NATIVE_STRESS_H
#define DRD_NATIVE_STRESS_H

#include "native/tally.h"
#include "native/trial.h"

#define STRESS_COPIES_MOST 24

struct stress_options {
    const struct symptom *reported; /* may be NULL */
    unsigned copies;                /* as far as the memory allows */
    bool is_shared;                 /* Run one copy, in the caller's network, beside a load. */
    double seconds;                 /* after which no run begins */
    double limit;                   /* seconds after which a run has hung */
    uint64_t runs;                  /* at most; 0: no limit */
    uint64_t memory;                /* bytes that a copy needs */
    const volatile int *stop;
    volatile bool *is_idle; /* becomes true when the last runs only wait */
    /* NULL: the copies run without DRD. Otherwise this makes each run, and no copy shares the caller's network. */
    bool (*run)(void *context, const volatile int *stop, struct trial *out);
    void *context;
};

/* Plain data. */
struct stress {
    uint64_t runs, passes;
    struct tally failed;
    bool is_shared;   /* as it was asked for, or because the system gives no network namespaces */
    double processor; /* seconds */
};

/* Call this in a process of its own: it binds the caller to one processor. Each copy gets its own network namespace and
 * temporary directory. */
void stress_run(const struct runner_test *t, const struct stress_options *o, struct stress *out);
void stress_join(struct stress *to, const struct stress *more);

#endif
