/* Whether a passing run still has the test that failed. The output of the test's runner shows that by name, or at least
 * by the number of its tests. */
#ifndef DRD_VERIFY_ROSTER_H
#define DRD_VERIFY_ROSTER_H

#include "runner/words.h"

/* Adds to a command's variables what makes pytest name its passed tests, also with -q. */
void roster_variables_add(struct words *variables);

/* Returns why `test` did not run, or NULL if nothing shows that. `test` may be "". `earlier` is the run in which it
 * failed, or NULL. With `may_narrow`, the command selects fewer tests on purpose. */
const char *roster_why_absent(const char *run, const char *test, const char *earlier, bool may_narrow);

#endif
