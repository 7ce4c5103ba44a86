/* Large data files that belong to an installed program, such as the JDK's `modules` and glibc's locale archive. They
 * change as rarely as libraries do, so a run names them like libraries and does not hold their contents. The shim and
 * the simulator must agree on them. */
#ifndef DRD_TRACE_INSTALLED_DATA_H
#define DRD_TRACE_INSTALLED_DATA_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#define INSTALLED_DATA_LEAST (2l << 20) /* bytes */

/* Returns what follows the prefix, or NULL. */
static inline const char *installed_data_skip(const char *text, const char *prefix, size_t length)
{
    return strlen(text) >= length && memcmp(text, prefix, length) == 0 ? text + length : NULL;
}

/* A server's own data may be below its prefix too, but not in these directories. */
static inline bool installed_data_is_below(const char *path, const char *prefix, size_t length)
{
    const char *rest = installed_data_skip(path, prefix, length);
    return rest && (installed_data_skip(rest, "/lib/", 5) || installed_data_skip(rest, "/lib64/", 7) ||
                    installed_data_skip(rest, "/share/", 7));
}

/* Whether the path is below /usr, or below the PREFIX of a program that is PREFIX/bin/NAME. */
static inline bool installed_data_has_path(const char *path, const char *program)
{
    size_t length = strlen(program);
    while (length && program[length - 1] != '/')
        length--;
    const bool has_prefix = length >= 5 && installed_data_skip(program + length - 5, "/bin/", 5);
    return installed_data_is_below(path, "/usr", 4) ||
           (has_prefix && installed_data_is_below(path, program, length - 5));
}

#endif
