#include "record/inside.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "trace/spool.h"
#include "util/file.h"

/* In a simulated world. */
static bool is_in_world(char path[PATH_MAX])
{
    return !access(SPOOL_WORLD SPOOL_CONTROL, F_OK) && snprintf(path, PATH_MAX, SPOOL_WORLD) > 0;
}

static bool take_variable(const char *name, char path[PATH_MAX])
{
    const char *value = getenv(name);
    if (!value || !*value)
        return false;
    snprintf(path, PATH_MAX, "%s", value);
    return true;
}

bool inside_spool(char path[PATH_MAX])
{
    /* The loader that started this program answers for the link: loader/calls.c. */
    return take_variable(SPOOL_ENV_DIR, path) || file_link_read(SPOOL_LINK, path, PATH_MAX) || is_in_world(path);
}

bool inside_control(char path[PATH_MAX])
{
    char spool[PATH_MAX];
    if (take_variable(SPOOL_ENV_CONTROL, path))
        return true;
    return inside_spool(spool) && snprintf(path, PATH_MAX, "%s" SPOOL_CONTROL, spool) < PATH_MAX;
}
