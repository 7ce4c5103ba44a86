/* Makes random socket calls, and prints each with its result. Linux and the simulator must print the same.
 *
 *   random_sockets native|simulated FIRST LAST ipv4|ipv6
 *
 * A native run takes a network namespace of its own, and exits with 77 if that or IPv6 is missing. The calls avoid what
 * depends on time or on the kernel's settings: full buffers, full backlogs, and ports in TIME_WAIT. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/un.h>
#include <unistd.h>

enum { SLOTS = 5, STEPS = 120, PORTS = 2, EPHEMERAL = 32768, UNIX_DATAGRAMS = 9, SKIPPED = 77 };

struct address {
    union {
        struct sockaddr any;
        struct sockaddr_in in;
        struct sockaddr_in6 in6;
        struct sockaddr_un un;
    };
    socklen_t size;
};

static struct slot {
    int fd; /* 0: the slot is free */
    int family;
    bool is_bound, has_connected, listens;
} slots[SLOTS];

static uint64_t state;
static unsigned seed, sent;
static int type, echo;
static bool is_unix, has_ipv6;

static unsigned below(unsigned limit)
{
    state = state * 6364136223846793005U + 1442695040888963407U;
    return (unsigned)(state >> 33) % limit;
}

static bool is_tcp(void)
{
    return !is_unix && type == SOCK_STREAM;
}

static bool report(const char *call, long result)
{
    if (result < 0)
        printf(" %s: %s", call, strerror(errno));
    else
        printf(" %s = %ld", call, result);
    return result >= 0;
}

static void address_print(const struct address *a)
{
    char host[INET6_ADDRSTRLEN];
    printf(" (%u bytes)", a->size);
    if (a->size <= sizeof a->any.sa_family)
        return;
    if (a->any.sa_family == AF_UNIX) {
        printf(" %s", a->un.sun_path + !a->un.sun_path[0]);
        return;
    }
    const void *bytes = a->any.sa_family == AF_INET ? (const void *)&a->in.sin_addr : &a->in6.sin6_addr;
    const int port = ntohs(a->in.sin_port);
    printf(" %s port %d", inet_ntop(a->any.sa_family, bytes, host, sizeof host), port < EPHEMERAL ? port : EPHEMERAL);
}

static struct address address_draw(const struct slot *s)
{
    const int family = s->family;
    static const char *const hosts[] = {"127.0.0.1", "0.0.0.0", "127.0.0.1", "127.0.0.2"};
    static const char *const hosts6[] = {"::1", "::", "::", "::ffff:127.0.0.1"};
    const uint16_t port = (uint16_t)(2000 + seed % 15000 * PORTS + below(PORTS));
    struct address a = {.un = {.sun_family = (sa_family_t)family}};
    if (family == AF_UNIX) { /* Odd numbers are abstract names. */
        const int length = snprintf(a.un.sun_path + port % 2, 16, "s%d", port);
        a.size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)length);
    } else if (family == AF_INET) {
        inet_pton(family, hosts[below(4)], &a.in.sin_addr);
        a.in.sin_port = htons(port);
        a.size = sizeof a.in;
    } else {
        /* A UDP socket keeps to one version of IP. Linux lets it mix them, and then reports addresses of both. */
        const unsigned for_udp = s == slots + 2 ? 3 : below(3);
        inet_pton(family, hosts6[is_tcp() ? below(4) : for_udp], &a.in6.sin6_addr);
        a.in6.sin6_port = htons(port);
        a.size = sizeof a.in6;
    }
    address_print(&a);
    return a;
}

static void option_set(const struct slot *s, int level, int name, int value)
{
    if (setsockopt(s->fd, level, name, &value, sizeof value))
        report("setsockopt", -1);
}

static struct slot *slot_find_free(void)
{
    for (struct slot *s = slots; s < slots + SLOTS; s++) {
        if (!s->fd)
            return s;
    }
    return NULL;
}

static void call_bind(struct slot *s)
{
    if (is_tcp() && s->has_connected)
        return;
    if (is_unix && (s->is_bound || s->has_connected)) /* Kernels check the two possible errors in different orders. */
        return;
    const struct address a = address_draw(s);
    s->is_bound |= report("bind", bind(s->fd, &a.any, a.size));
}

static void call_listen(struct slot *s)
{
    if (!s->has_connected)
        s->listens |= report("listen", listen(s->fd, STEPS));
}

static void call_connect(struct slot *s)
{
    if (is_tcp() && (s->is_bound || s->listens)) /* It could reach itself, or repeat an earlier pair of ports. */
        return;
    const struct address a = address_draw(s);
    const bool blocks = below(2);
    fcntl(s->fd, F_SETFL, blocks ? 0 : O_NONBLOCK);
    report(blocks ? "blocking connect" : "connect", connect(s->fd, &a.any, a.size));
    fcntl(s->fd, F_SETFL, O_NONBLOCK);
    s->has_connected = true;
    if (!echo) /* A simulated refusal takes time. */
        usleep(1000);
}

static void call_socket(struct slot *s)
{
    const int inet = has_ipv6 && below(2) ? AF_INET6 : AF_INET;
    *s = (struct slot){.family = is_unix ? AF_UNIX : inet};
    s->fd = socket(s->family, type | SOCK_NONBLOCK, 0);
    printf(" socket of family %d and type %d", s->family, type);
    if (s->family == AF_INET6 && !below(3)) {
        printf(", IPv6 only");
        option_set(s, IPPROTO_IPV6, IPV6_V6ONLY, 1);
    }
    if (is_tcp()) {
        option_set(s, SOL_SOCKET, SO_REUSEADDR, 1);
        option_set(s, IPPROTO_TCP, TCP_NODELAY, 1);
    }
    if (s == slots || !below(type == SOCK_DGRAM ? 2 : 6)) {
        call_bind(s);
        call_listen(s);
    } else if (below(5)) {
        call_connect(s);
    }
}

static void call_accept(struct slot *s)
{
    struct slot *to = slot_find_free();
    struct address a = {.un = {0}, .size = sizeof a.un};
    if (!to)
        return;
    const int fd = accept4(s->fd, &a.any, &a.size, SOCK_NONBLOCK);
    if (!report("accept", fd < 0 ? -1 : to - slots))
        return;
    *to = (struct slot){.fd = fd, .family = s->family, .has_connected = true};
    address_print(&a);
}

static void call_send(struct slot *s)
{
    const char *data = &"abcdefghijklmnopqrstuvwxyz"[below(16)];
    const size_t size =
        below(10) + (type == SOCK_SEQPACKET); /* Kernels differ in whether an empty record is unread data. */
    if (is_unix && type == SOCK_DGRAM && sent == UNIX_DATAGRAMS)
        return;
    s->has_connected |= is_unix; /* A later bind would rename the sender of datagrams that wait. */
    if (type == SOCK_DGRAM && below(2)) {
        const struct address a = address_draw(s);
        sent += report("sendto", sendto(s->fd, data, size, 0, &a.any, a.size));
    } else {
        sent += report("write", write(s->fd, data, size));
    }
}

static void call_receive(struct slot *s)
{
    static const int flags[] = {0, 0, MSG_PEEK, MSG_WAITALL};
    char data[16] = "";
    struct address a = {.un = {0}, .size = sizeof a.un};
    const size_t size = below(sizeof data);
    if (!size || below(2))
        report(size ? "read" : "empty read", read(s->fd, data, size));
    else if (report("recvfrom", recvfrom(s->fd, data, size, flags[below(4)], &a.any, &a.size)))
        address_print(&a);
    printf(" '%s'", data);
}

static void call_shutdown(struct slot *s)
{
    static const char *const names[] = {"shutdown read", "shutdown write", "shutdown both"};
    struct address a = {.size = sizeof a.un};
    const int how = (int)below(3);
    if (!getpeername(s->fd, &a.any, &a.size) || (is_tcp() && s->listens && s->is_bound))
        report(names[how], shutdown(s->fd, how));
    s->listens &= !is_tcp() || how == SHUT_WR || !s->is_bound;
}

static void call_close(struct slot *s)
{
    if (!below(4))
        report("no linger", setsockopt(s->fd, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)));
    report("close", close(s->fd));
    s->fd = 0;
}

static void call_poll(struct slot *s)
{
    struct pollfd p = {s->fd, POLLIN | POLLOUT | POLLRDHUP | POLLRDNORM | POLLWRNORM, 0};
    int bytes = 0;
    poll(&p, 1, 0);
    printf(" poll = %#x", (unsigned)p.revents);
    if (!s->listens)
        report("FIONREAD", ioctl(s->fd, FIONREAD, &bytes) ? -1 : bytes);
}

static void call_names(struct slot *s)
{
    struct address own = {.un = {0}, .size = sizeof own.un};
    struct address peer = own;
    const bool has_peer = report("getpeername", getpeername(s->fd, &peer.any, &peer.size));
    if (has_peer)
        address_print(&peer);
    if ((has_peer || !s->has_connected) && report("getsockname", getsockname(s->fd, &own.any, &own.size)))
        address_print(&own);
}

static void call_options(struct slot *s)
{
    int error = 0;
    struct tcp_info info;
    report("SO_ERROR", getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error}) ? -1 : error);
    if (is_tcp() && report("TCP_INFO", getsockopt(s->fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info})))
        printf(" state %d", info.tcpi_state == TCP_FIN_WAIT1 ? TCP_FIN_WAIT2 : info.tcpi_state); /* a delayed ACK */
}

/* A busy kernel may deliver packets after the call. It keeps their order on one processor, so each echo waits for one
 * hop of an exchange. */
static void packets_await(void)
{
    char byte = 0;
    for (int hop = 0; echo && hop < 4; hop++) {
        if (write(echo, &byte, 1) != 1 || read(echo, &byte, 1) != 1)
            exit(1);
    }
}

static void step_run(void)
{
    static void (*const calls[])(struct slot *) = {
        call_bind,    call_listen,  call_connect, call_accept, call_send,  call_send,     call_send,  call_receive,
        call_receive, call_options, call_poll,    call_poll,   call_names, call_shutdown, call_close, call_close};
    struct slot *s = &slots[below(SLOTS)];
    printf("%u: %d", seed, (int)(s - slots));
    if (!s->fd && s < slots + SLOTS - 2) /* The last two are left for accept. */
        call_socket(s);
    else if (s->fd && s->listens && below(4))
        call_accept(s);
    else if (s->fd)
        calls[below(sizeof calls / sizeof *calls)](s);
    putchar('\n');
    packets_await();
}

static void sequence_run(void)
{
    static const int types[] = {SOCK_STREAM, SOCK_STREAM, SOCK_DGRAM, SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET};
    int pair[2];
    state = seed * 0x9e3779b97f4a7c15U;
    sent = 0;
    type = types[seed % 6];
    is_unix = seed % 6 >= 3;
    if (is_unix && !socketpair(AF_UNIX, type | SOCK_NONBLOCK, 0, pair)) {
        for (int i = 0; i < 2; i++)
            slots[SLOTS - 1 - i] = (struct slot){.fd = pair[i], .family = AF_UNIX, .has_connected = true};
    }
    for (int i = 0; i < STEPS; i++)
        step_run();
    for (struct slot *s = slots; s < slots + SLOTS; s++) {
        if (s->fd)
            close(s->fd);
        s->fd = 0;
    }
}

static bool network_isolate(void)
{
    struct ifreq loopback = {.ifr_name = "lo", .ifr_flags = IFF_UP};
    const struct address a = {.in = {AF_INET, htons(1999), {htonl(INADDR_LOOPBACK)}, {0}}};
    const struct address a6 = {.in6 = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT}};
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(sched_getcpu(), &one);
    if (sched_setaffinity(0, sizeof one, &one) || (unshare(CLONE_NEWNET) && unshare(CLONE_NEWUSER | CLONE_NEWNET)))
        return false;
    echo = socket(AF_INET, SOCK_DGRAM, 0);
    if (echo < 0 || ioctl(echo, SIOCSIFFLAGS, &loopback))
        return false;
    if (bind(echo, &a.any, sizeof a.in) || connect(echo, &a.any, sizeof a.in))
        return false;
    if (!has_ipv6)
        return true;

    /* The kernel adds the route to ::1 a little later. */
    const int probe = socket(AF_INET6, SOCK_DGRAM, 0);
    for (int tries = 0; probe >= 0 && tries < 200; tries++) {
        if (!connect(probe, &a6.any, sizeof a6.in6))
            return true;
        usleep(10000);
    }
    return false;
}

int main(int argc, char **argv)
{
    if (argc != 5)
        return 2;
    has_ipv6 = !strcmp(argv[4], "ipv6");
    if (!strcmp(argv[1], "native") && !network_isolate())
        return SKIPPED;
    signal(SIGPIPE, SIG_IGN);
    for (seed = (unsigned)strtoul(argv[2], NULL, 10); seed <= strtoul(argv[3], NULL, 10); seed++)
        sequence_run();
    return 0;
}
