#include "replay/missing.h"

#include <errno.h>
#include <unistd.h>

bool missing_is(const char *path)
{
    return access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);
}

bool missing_error_set(struct drd_error *e, const char *path, bool is_packed)
{
    error_set(e, DRD_EXIT_CANNOT, "the recorded file %s is missing%s", path,
              is_packed ? " on this machine and in the pack" : "");
    if (e)
        e->is_file_missing = true;
    return false;
}
