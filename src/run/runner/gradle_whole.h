/* Gradle as a whole command inside a run. Its daemon and its caches would keep the tests out of the run. */
#ifndef DRD_RUNNER_GRADLE_WHOLE_H
#define DRD_RUNNER_GRADLE_WHOLE_H

#include "runner/words.h"
#include "store/store.h"

/* Changes a command of Gradle so that it runs all its tests itself. For a script in a Gradle project, this switches
 * the daemon and the build cache off in the environment of this process. Other commands stay as they are. */
bool gradle_command_prepare(struct words *command, struct drd_error *e);
bool gradle_may_run(char *const *command);

enum gradle_tests {
    GRADLE_NOT_ASKED, /* The run has no command of Gradle that asks for tests. */
    GRADLE_RAN_NONE,  /* It started no JVM for them inside the run. */
    GRADLE_RAN_SOME,
};
enum gradle_tests gradle_tests_of(struct store *run);

#endif
