/* The option --jvm. */
#ifndef DRD_JVM_OPTION_H
#define DRD_JVM_OPTION_H

#include "util/error.h"

#define JVM_VARIABLE "JAVA_TOOL_OPTIONS"

/* Makes every JVM that this process starts from now on load the agent. `path` is the user's own probe file, or NULL. */
bool jvm_agent_enable(const char *path, struct drd_error *e);
/* The same for the agent that lets threads sleep at lines, unless the command has it already. */
bool jvm_lines_enable(char *const *command, struct drd_error *e);
/* The same for the hook of --watch-state, which needs neither of the other agents. */
bool jvm_watch_enable(struct drd_error *e);

#endif
