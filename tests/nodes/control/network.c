/* TCP on the loopback. A node sends to each peer on a connection of its own, and may lose any message. */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "control.h"

enum { CONNECTIONS = 64, CONNECT_MS = 25, RETRY_MS = 80, SILENCE_MS = 1000 };

static struct connection connection[CONNECTIONS];
static int peer_listener = -1, client_listener = -1;
static struct peer {
    int fd;
    uint64_t heard; /* or connected */
    uint64_t failed;
} peer[NODES_MOST + 1];

static struct sockaddr_in address_of(unsigned port)
{
    return (struct sockaddr_in){AF_INET, htons((uint16_t)port), {htonl(INADDR_LOOPBACK)}, {0}};
}

void network_listen(bool is_for_peers)
{
    int *fd = is_for_peers ? &peer_listener : &client_listener;
    if (*fd >= 0)
        return;
    const struct sockaddr_in a = address_of(is_for_peers ? peer_port(self) : client_port(self));
    *fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    setsockopt(*fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    need(!bind(*fd, (const void *)&a, sizeof a) && !listen(*fd, CONNECTIONS), "listen");
}

void network_stop_clients(void)
{
    if (client_listener >= 0)
        close(client_listener);
    client_listener = -1;
    for (struct connection *c = NULL; (c = connection_next(c));) {
        if (!c->is_peer)
            connection_close(c);
    }
}

int network_connect(unsigned port, int wait_ms)
{
    const struct sockaddr_in a = address_of(port);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (connect(fd, (const void *)&a, sizeof a))
        poll(&(struct pollfd){fd, POLLOUT, 0}, 1, wait_ms);
    return fd;
}

static void peer_close(struct peer *p)
{
    close(p->fd);
    p->fd = 0;
}

/* After a partition, TCP may wait long before it tries again. So a silent peer gets a new connection. */
void network_send(unsigned to, const struct message *m, const struct entry *entries)
{
    struct peer *p = &peer[to];
    if (p->fd && now() > p->heard + SILENCE_MS)
        peer_close(p);
    if (!p->fd && now() < p->failed + RETRY_MS)
        return;
    if (!p->fd)
        *p = (struct peer){.fd = network_connect(peer_port(to), CONNECT_MS), .heard = now()};
    const struct iovec part[] = {{(void *)m, sizeof *m}, {(void *)entries, m->entries * sizeof *entries}};
    if (writev(p->fd, part, 2) != (ssize_t)(part[0].iov_len + part[1].iov_len)) {
        peer_close(p);
        p->failed = now();
    }
}

void connection_close(struct connection *c)
{
    close(c->fd);
    c->fd = 0;
}

struct connection *connection_next(struct connection *after)
{
    for (struct connection *c = after ? after + 1 : connection; c < connection + CONNECTIONS; c++) {
        if (c->fd)
            return c;
    }
    return NULL;
}

/* A peer that had a power failure never closes its connection. So the longest silent connection makes room. */
static void connection_accept(int listener)
{
    const int fd = accept(listener, NULL, NULL);
    if (fd < 0)
        return;
    struct connection *c = connection;
    for (struct connection *other = c; c->fd && other < connection + CONNECTIONS; other++) {
        if (!other->fd || other->active < c->active)
            c = other;
    }
    if (c->fd)
        connection_close(c);
    c->fd = fd;
    c->is_peer = listener == peer_listener;
    c->active = now();
    c->length = 0;
    c->id = 0;
    c->is_acknowledged = false;
}

/* Returns false if the bytes are no message, as when a client has tried this port. */
static bool messages_take(struct connection *c)
{
    static struct entry entries[BATCH_MOST];
    struct message m;
    if (c->length && (unsigned char)*c->bytes >= MESSAGE_KINDS)
        return false;
    while (c->length >= sizeof m) {
        memcpy(&m, c->bytes, sizeof m);
        const size_t size = sizeof m + m.entries * sizeof *entries;
        if (c->length < size)
            break;
        memcpy(entries, c->bytes + sizeof m, size - sizeof m);
        c->length -= size;
        memmove(c->bytes, c->bytes + size, c->length);
        peer[m.from].heard = now();
        replica_receive(&m, entries);
    }
    return true;
}

static void connection_read(struct connection *c)
{
    const ssize_t size = read(c->fd, c->bytes + c->length, sizeof c->bytes - 1 - c->length);
    c->length += size > 0 ? (size_t)size : 0;
    c->bytes[c->length] = 0;
    if (!c->is_peer)
        client_receive(c, size <= 0);
    c->active = now();
    if (size <= 0 || (c->is_peer && !messages_take(c)))
        connection_close(c);
}

void network_serve(uint64_t until)
{
    enum { LISTENERS = 2 };
    struct pollfd wanted[LISTENERS + CONNECTIONS] = {{peer_listener, POLLIN, 0}, {client_listener, POLLIN, 0}};
    struct connection *polled[LISTENERS + CONNECTIONS];
    nfds_t count = LISTENERS;
    for (struct connection *c = NULL; (c = connection_next(c)); count++) {
        polled[count] = c;
        wanted[count] = (struct pollfd){c->fd, POLLIN, 0};
    }
    const uint64_t time = now();
    poll(wanted, count, until > time ? (int)(until - time) : 0);

    for (nfds_t i = LISTENERS; i < count; i++) {
        if (wanted[i].revents)
            connection_read(polled[i]);
    }
    for (nfds_t i = 0; i < LISTENERS; i++) {
        if (wanted[i].revents)
            connection_accept(wanted[i].fd);
    }
}
