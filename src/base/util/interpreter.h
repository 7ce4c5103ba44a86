/* The programs that run Python and Java, known by their names. */
#ifndef DRD_UTIL_INTERPRETER_H
#define DRD_UTIL_INTERPRETER_H

#include "util/text.h"

/* Whether --watch-state has a hook for the program. `exe` may be NULL. */
static inline bool interpreter_is_watchable(const char *exe)
{
    const char *name = text_base_name(exe);
    const char *version = text_starts(name, "python") ? name + strlen("python") : NULL;
    return version ? !version[strspn(version, "0123456789.dmt")] : text_is(name, "java");
}

#endif
