#include "util/namespaces.h"

#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static bool setting_write(const char *path, const char *text)
{
    const int file = open(path, O_WRONLY | O_CLOEXEC);
    if (file < 0)
        return false;
    const bool is_written = write(file, text, strlen(text)) == (ssize_t)strlen(text);
    close(file);
    return is_written;
}

static bool id_keep(const char *map, unsigned id)
{
    char line[64];
    snprintf(line, sizeof line, "%u %u 1", id, id);
    return setting_write(map, line);
}

bool namespaces_enter(int kinds)
{
    const uid_t user = geteuid();
    const gid_t group = getegid();
    if (!unshare(kinds))
        return true;
    if (unshare(CLONE_NEWUSER | kinds))
        return false;
    setting_write("/proc/self/setgroups", "deny");
    return id_keep("/proc/self/gid_map", group) && id_keep("/proc/self/uid_map", user);
}
