/* Whether a descriptor is one of the files of trace/installed_data.h. */
#include "shim/shim.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "shim/door.h"
#include "trace/installed_data.h"

bool installed_is_data(int fd, const struct stat *st)
{
    static char path[4096] LARGE;
    char link[48];
    char *end = link + sizeof link;
    if (!S_ISREG(st->st_mode) || st->st_size < INSTALLED_DATA_LEAST ||
        (RAW(SYS_fcntl, fd, F_GETFL, 0) & O_ACCMODE) != O_RDONLY)
        return false;

    text_append_int(text_append(link, end, "/proc/thread-self/fd/"), end, fd);
    const long length = reach_readlink(link, path, sizeof path - 1);
    if (length <= 0)
        return false;
    path[length] = 0;

    return installed_data_has_path(path, loader_program_path());
}
