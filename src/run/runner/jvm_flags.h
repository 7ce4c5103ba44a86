/* The options that DRD adds to the JVM of a test. Native runs omit them. */
#ifndef DRD_RUNNER_JVM_FLAGS_H
#define DRD_RUNNER_JVM_FLAGS_H

#include "runner/words.h"

void jvm_own_flags(struct words *flags);
/* Whether one of the project's options already decides what this flag of DRD's sets. The project's option wins. */
bool jvm_flag_is_overruled(const char *flag, char *const *options);

#endif
