#include "workload/workload.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

static bool await(int fd, short events, uint64_t deadline, struct drd_error *e)
{
    struct pollfd wanted = {.fd = fd, .events = events};
    return workload_poll(&wanted, 1, deadline) || error_set(e, DRD_EXIT_TIMEOUT, "no answer in time");
}

static bool connect_finish(int fd, const void *address, socklen_t size, uint64_t deadline, struct drd_error *e)
{
    int problem = connect(fd, (const struct sockaddr *)address, size) ? errno : 0;
    if (problem == EINPROGRESS) {
        if (!await(fd, POLLOUT, deadline, e))
            return false;
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &problem, &(socklen_t){sizeof problem});
    }
    errno = problem;
    return !problem || error_set_errno(e, DRD_EXIT_CANNOT, "cannot connect");
}

bool tcp_keeps_alive;

/* A machine that loses power closes nothing. A client that only waits, such as a watch, must notice that long before a
 * check blames the server. Linux's retransmissions could take minutes. */
static void silence_limit(int fd)
{
    const int on = 1;
    const int probe_seconds = 1;
    const int limit_ms = 3000;
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &probe_seconds, sizeof probe_seconds);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &probe_seconds, sizeof probe_seconds);
    setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, sizeof limit_ms);
}

int tcp_connect(uint16_t port, uint64_t deadline, struct drd_error *e)
{
    return tcp_connect_to("127.0.0.1", port, deadline, e);
}

int tcp_connect_to(const char *host, uint16_t port, uint64_t deadline, struct drd_error *e)
{
    struct sockaddr_in ipv4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 ipv6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    const bool is_ipv6 = inet_pton(AF_INET6, host, &ipv6.sin6_addr) == 1;
    inet_pton(AF_INET, host, &ipv4.sin_addr);
    const int fd = socket(is_ipv6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        workload_unchecked("cannot create a socket");
    if (tcp_keeps_alive)
        silence_limit(fd);
    if (is_ipv6 ? connect_finish(fd, &ipv6, sizeof ipv6, deadline, e)
                : connect_finish(fd, &ipv4, sizeof ipv4, deadline, e))
        return fd;
    close(fd);
    return -1;
}

bool tcp_send(int fd, const void *data, size_t size, uint64_t deadline, struct drd_error *e)
{
    for (size_t done = 0; done < size;) {
        const ssize_t sent = send(fd, (const char *)data + done, size - done, MSG_NOSIGNAL);
        if (sent >= 0)
            done += (size_t)sent;
        else if (errno != EAGAIN)
            return error_set_errno(e, DRD_EXIT_CANNOT, "the connection has ended");
        else if (!await(fd, POLLOUT, deadline, e))
            return false;
    }
    return true;
}

long tcp_receive(int fd, void *data, size_t size, uint64_t deadline, struct drd_error *e)
{
    while (await(fd, POLLIN, deadline, e)) {
        const ssize_t received = recv(fd, data, size, 0);
        if (received > 0)
            return received;
        if (!received || errno != EAGAIN) {
            error_set(e, DRD_EXIT_CANNOT, "the connection has ended");
            return -1;
        }
    }
    return 0;
}
