/* The new build of a case's test: its command may be a test runner, which builds it first. */
#ifndef DRD_VERIFY_TARGET_H
#define DRD_VERIFY_TARGET_H

#include "runner/runner.h"
#include "verify/case.h"

struct target {
    struct runner_tests tests;
    const struct runner_test *test;
    struct words restore; /* NAME=value, or NAME for a variable that was not set */
    bool has_agent;
};

/* Until target_close, this process has the test's environment variables. Call that function in any case. With
 * `is_foreign`, the build is confined, and this process keeps its environment: a variable can choose code. */
bool target_open(struct target *t, const struct verify_case *c, bool is_foreign, const volatile int *stop,
                 struct drd_error *e);
/* A sleep at a Java line needs the agent. Does nothing if the case has none, or the target has the agent. */
bool target_lines_enable(struct target *t, const struct verify_case *c, struct drd_error *e);
void target_close(struct target *t);

/* Sets NAME=value in the environment of this process. NAME alone removes the variable. */
void target_variable_set(const char *variable);
/* Replaces a list of NAME=value by the names whose value is different now, except those that differ between shells. */
void target_compare_environment(struct words *environment);

#endif
