/* The sandbox of a build whose command comes from elsewhere. A flag or a variable of such a command can name any
 * program, as go test -toolexec does. The steps may read all files, and write only in the build's scratch directory. */
#ifndef DRD_RUNNER_BUILD_SANDBOX_H
#define DRD_RUNNER_BUILD_SANDBOX_H

#include <stdbool.h>

#include "util/error.h"

/* Until build_sandbox_close, native_run confines every command, so that no step of a runner can forget it. */
bool build_sandbox_open(const char *scratch, struct drd_error *e);
void build_sandbox_close(void);
bool build_sandbox_is_open(void);

/* Gives Go a build cache in the sandbox. A step that could write to the user's cache could change all later builds. */
void build_sandbox_go_cache_make(void);

/* For a child that is about to execute a step. It does nothing if no sandbox is open. */
bool build_sandbox_enter(void);

#endif
