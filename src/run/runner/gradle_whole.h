/* Gradle as a whole command inside a run. Its daemon and its caches would keep the tests out of the run. */
#ifndef DRD_RUNNER_GRADLE_WHOLE_H
#define DRD_RUNNER_GRADLE_WHOLE_H

#include "runner/words.h"
#include "store/store.h"

/* Changes a command of Gradle so that it runs all its tests itself. For a script in a Gradle project, this switches
 * the daemon and the build cache off in the environment of this process. Other commands stay as they are. */
bool gradle_command_prepare(struct words *command, struct drd_error *e);
bool gradle_may_run(char *const *command);
/* Whether Gradle was asked for tests in the run, and started no JVM for them there. */
bool gradle_ran_no_test(struct store *run);
/* The same for the run at this path. False if it cannot be read. */
bool gradle_ran_no_test_in(const char *run);
/* What to tell the user then. */
const char *gradle_idle_text(char *const *command);

#endif
