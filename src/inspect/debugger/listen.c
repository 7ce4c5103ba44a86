/* Sockets for a debugger. A client can read all memory of the process, so only this user may connect. */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "debugger/debugger.h"

static int listen_on(const struct sockaddr *address, socklen_t size)
{
    const int on = 1;
    const int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (!bind(fd, address, size) && !listen(fd, 4))
        return fd;
    close(fd);
    return -1;
}

int listen_on_path(const char *path, struct drd_error *e)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (!*path || strlen(path) >= sizeof address.sun_path)
        return error_set(e, DRD_EXIT_CANNOT, "'%s' is too long or too short for the path of a socket", path), -1;
    strcpy(address.sun_path, path);

    const mode_t mask = umask(0077);
    const int fd = listen_on((struct sockaddr *)&address, sizeof address);
    umask(mask);
    if (fd < 0)
        error_set_errno(e, DRD_EXIT_CANNOT, "cannot listen on %s", path);
    return fd;
}

int listen_on_port(unsigned *port, struct drd_error *e)
{
    struct sockaddr_in address = {AF_INET, htons((uint16_t)*port), {htonl(INADDR_LOOPBACK)}, {0}};
    socklen_t size = sizeof address;
    const int fd = listen_on((struct sockaddr *)&address, size);
    if (fd < 0)
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot listen on port %u", *port), -1;
    getsockname(fd, (struct sockaddr *)&address, &size);
    *port = ntohs(address.sin_port);
    return fd;
}

/* proc_net(5) lists the client's end of the connection with its owner. A socket that is closed has no inode. */
static bool tcp_peer_is_own(int fd)
{
    struct sockaddr_in own, peer;
    socklen_t own_size = sizeof own, peer_size = sizeof peer;
    if (getsockname(fd, (struct sockaddr *)&own, &own_size) || getpeername(fd, (struct sockaddr *)&peer, &peer_size))
        return false;

    char line[512], ends[64];
    snprintf(ends, sizeof ends, ": %08X:%04X %08X:%04X ", peer.sin_addr.s_addr, ntohs(peer.sin_port),
             own.sin_addr.s_addr, ntohs(own.sin_port));
    FILE *table = fopen("/proc/net/tcp", "re");
    bool is_own = false;
    while (table && !is_own && fgets(line, sizeof line, table)) {
        const char *found = strstr(line, ends);
        unsigned long user, inode;
        if (found && sscanf(found + strlen(ends), "%*s %*s %*s %*s %lu %*s %lu", &user, &inode) == 2)
            is_own = inode && user == geteuid();
    }
    if (table)
        fclose(table);
    return is_own;
}

static bool peer_is_own(int fd)
{
    struct ucred peer;
    int domain = 0;
    socklen_t size = sizeof domain;
    getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &size);
    if (domain == AF_INET)
        return tcp_peer_is_own(fd);
    size = sizeof peer;
    return !getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) && peer.uid == geteuid();
}

void listen_serve(struct debugger *d, int listener)
{
    const int on = 1;
    int fd = -1;
    while (fd < 0 && debugger_wait(d, listener)) {
        fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
        if (fd >= 0 && !peer_is_own(fd)) {
            debugger_notice(d, "refused a connection from another user");
            close(fd);
            fd = -1;
        }
    }
    close(listener);
    if (fd < 0)
        return;

    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    server_run(d, fd, fd);
    close(fd);
}
