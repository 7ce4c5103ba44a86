#include "util/unix_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static void close_keeping_errno(int fd)
{
    const int error = errno;
    if (fd >= 0)
        close(fd);
    errno = error;
}

/* A path that does not fit goes through a descriptor of its directory, which the caller closes. */
static bool address_fill(struct sockaddr_un *address, const char *path, int *directory)
{
    const int room = sizeof address->sun_path;
    if (snprintf(address->sun_path, room, "%s", path) < room)
        return true;

    char parent[PATH_MAX];
    const char *name = strrchr(path, '/');
    errno = ENAMETOOLONG;
    if (!name || snprintf(parent, sizeof parent, "%.*s", (int)(name - path), path) >= PATH_MAX)
        return false;
    *directory = open(parent, O_PATH | O_DIRECTORY | O_CLOEXEC);
    return *directory >= 0 && snprintf(address->sun_path, room, "/proc/self/fd/%d%s", *directory, name) < room;
}

static int socket_open(const char *path, int type, bool is_server)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const struct sockaddr *generic = (const struct sockaddr *)&address;
    int directory = -1;
    int fd = address_fill(&address, path, &directory) ? socket(AF_UNIX, type, 0) : -1;
    if (fd >= 0 && (is_server ? bind(fd, generic, sizeof address) : connect(fd, generic, sizeof address))) {
        close_keeping_errno(fd);
        fd = -1;
    }
    close_keeping_errno(directory);
    return fd;
}

int unix_socket_bind(const char *path, int type)
{
    return socket_open(path, type, true);
}

int unix_socket_connect(const char *path, int type)
{
    return socket_open(path, type, false);
}
