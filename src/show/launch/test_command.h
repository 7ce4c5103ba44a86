/* drd simulate and drd explore with a test runner. The simulator cannot start a program that was built inside it, so
 * the tests are built first, and their programs are simulated. */
#ifndef DRD_LAUNCH_TEST_COMMAND_H
#define DRD_LAUNCH_TEST_COMMAND_H

#include "runner/runner.h"

struct test_command {
    struct words words; /* what is to run */
    char *directory;    /* where; NULL: here */
    bool is_built;      /* `words` differs from the typed command: it starts programs that were built for it */
};

/* Adds the runner's variables to this process's environment. `stop` may be NULL. Call test_command_fini in any case. */
bool test_command_prepare(struct test_command *t, char *const *typed, const volatile int *stop, struct drd_error *e);
void test_command_fini(struct test_command *t);

#endif
