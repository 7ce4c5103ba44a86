/* One run of a test without DRD, and how it failed. */
#ifndef DRD_NATIVE_TRIAL_H
#define DRD_NATIVE_TRIAL_H

#include <stdint.h>

#include "native/symptom.h"
#include "runner/ending.h"

struct trial {
    struct test_end end;
    struct symptom symptom; /* if it failed or was stopped */
};

/* As runner_test_run. */
bool trial_run(const struct runner_test *t, double seconds, const volatile int *stop, struct trial *out);

/* What the child processes of the caller that have ended have used. */
struct trial_usage {
    double seconds; /* of a processor */
    uint64_t bytes; /* of memory, by the largest */
};
struct trial_usage trial_usage(void);

#endif
