/* The option --jvm. */
#ifndef DRD_JVM_OPTION_H
#define DRD_JVM_OPTION_H

#include "util/error.h"

/* Makes every JVM that this process starts from now on load the agent. `path` is the user's own probe file, or NULL. */
bool jvm_agent_enable(const char *path, struct drd_error *e);

#endif
