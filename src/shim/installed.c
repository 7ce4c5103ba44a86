/* Large data files that belong to an installed program, such as the JDK's `modules` and glibc's locale archive. They
 * change as rarely as libraries do, so a run names them like libraries and does not hold their contents. */
#include "shim/shim.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "shim/door.h"

#define INSTALLED_LEAST (2l << 20) /* bytes */

/* The length of PREFIX in PREFIX/bin/NAME; -1 if the program is not in such a directory. */
static long prefix_length(const char *program)
{
    const long length = text_base_name(program) - program - (long)(sizeof "/bin/" - 1);
    return length >= 0 && text_starts(program + length, "/bin/") ? length : -1;
}

/* A server's own data may be below its prefix too, but not in these directories. */
static bool is_below(const char *path, const char *prefix, long length)
{
    if (length < 0 || strlen(path) < (size_t)length || memcmp(path, prefix, (size_t)length) != 0)
        return false;
    const char *rest = path + length;
    return text_starts(rest, "/lib/") || text_starts(rest, "/lib64/") || text_starts(rest, "/share/");
}

bool installed_is_data(int fd, const struct stat *st)
{
    static char path[4096] LARGE;
    char link[48];
    char *end = link + sizeof link;
    if (!S_ISREG(st->st_mode) || st->st_size < INSTALLED_LEAST ||
        (RAW(SYS_fcntl, fd, F_GETFL, 0) & O_ACCMODE) != O_RDONLY)
        return false;

    text_append_int(text_append(link, end, "/proc/thread-self/fd/"), end, fd);
    const long length = reach_readlink(link, path, sizeof path - 1);
    if (length <= 0)
        return false;
    path[length] = 0;

    const char *program = loader_program_path();
    return is_below(path, "/usr", 4) || is_below(path, program, prefix_length(program));
}
