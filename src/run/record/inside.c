#include "record/inside.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "trace/spool.h"

/* The loader that started this program answers: loader/calls.c. */
static bool read_link(char path[PATH_MAX])
{
    ssize_t length = readlink(SPOOL_LINK, path, PATH_MAX - 1);
    if (length <= 0)
        return false;
    path[length] = 0;
    return true;
}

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
    return take_variable(SPOOL_ENV_DIR, path) || read_link(path) || is_in_world(path);
}

bool inside_control(char path[PATH_MAX])
{
    char spool[PATH_MAX];
    if (take_variable(SPOOL_ENV_CONTROL, path))
        return true;
    return inside_spool(spool) && snprintf(path, PATH_MAX, "%s" SPOOL_CONTROL, spool) < PATH_MAX;
}
