#include "replay/missing.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "util/alloc.h"

/* Callers copy and quote an error on its way up, and ignore the errors of optional replays. So the errors are kept
 * here, to tell whether one of them ended the command. */
static char **reported;
static size_t reported_count;

bool missing_is(const char *path)
{
    return access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);
}

bool missing_error_set(struct drd_error *e, const char *path, bool is_packed)
{
    if (!e)
        return false;

    error_set(e, DRD_EXIT_CANNOT, "the recorded file %s is missing%s", path,
              is_packed ? " on this machine and in the pack" : "");
    for (size_t i = 0; i < reported_count; i++) {
        if (!strcmp(reported[i], e->message))
            return false;
    }
    *ARRAY_ADD(reported, reported_count) = xstrdup(e->message);
    return false;
}

bool missing_caused(const struct drd_error *e)
{
    for (size_t i = 0; i < reported_count; i++) {
        if (strstr(e->message, reported[i]))
            return true;
    }
    return false;
}
