/* TCP, UDP, or one pipe for each direction between two nodes. Any message may be lost. */
#include "wire.h"

#include <arpa/inet.h>
#include <assert.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define DESCRIPTORS_MOST 64
#define QUEUE_MOST 64
#define CONNECT_MS 5

/* Indexed by descriptor. One read empties a pipe, so a restarted node never begins in the middle of a message. */
static struct input {
    bool is_open;
    size_t size;
    char bytes[65536];
} inputs[DESCRIPTORS_MOST];

static struct queued {
    int to;
    struct message message;
} queue[QUEUE_MOST];
static int queue_length;

static int own_socket = -1;
static int dialed[NODES_MOST], asked_on[NODES_MOST]; /* connections by peer, or 0 */
static unsigned reachable;

static struct pollfd polled[DESCRIPTORS_MOST] = {{.fd = STDIN_FILENO, .events = POLLIN}};
static int polled_count, polled_next;

static struct sockaddr_in address_of(int node)
{
    return (struct sockaddr_in){AF_INET, htons(port_of(node)), {htonl(INADDR_LOOPBACK)}, {0}};
}

static bool is_reply(const struct message *m)
{
    return m->kind == VOTE_REPLY || m->kind == APPEND_REPLY || m->kind == SNAPSHOT_REPLY;
}

static void input_open(int fd)
{
    assert(fd >= 0 && fd < DESCRIPTORS_MOST);
    inputs[fd].is_open = true;
    inputs[fd].size = 0;
}

static void input_close(int fd)
{
    close(fd);
    inputs[fd].is_open = false;
    for (int peer = 0; peer < NODES_MOST; peer++) {
        if (dialed[peer] == fd)
            dialed[peer] = 0;
        if (asked_on[peer] == fd)
            asked_on[peer] = 0;
    }
}

void wire_open(int self)
{
    if (setting_is("transport", "pipes")) {
        for (int peer = 0; peer < node_count(); peer++) {
            if (peer != self)
                input_open(PIPE_FROM(peer));
        }
        return;
    }
    const int on = 1;
    const bool is_tcp = setting_is("transport", "tcp");
    const struct sockaddr_in address = address_of(self);
    own_socket = socket(AF_INET, is_tcp ? SOCK_STREAM : SOCK_DGRAM, 0);
    setsockopt(own_socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    must(!bind(own_socket, (const struct sockaddr *)&address, sizeof address), "bind");
    if (is_tcp)
        must(!listen(own_socket, 16), "listen");
    input_open(own_socket);
}

void wire_reach(unsigned nodes)
{
    reachable = nodes;
}

/* A connection that fails is closed when wire_next reads its error. */
static int dial(int peer)
{
    if (!dialed[peer]) {
        const struct sockaddr_in address = address_of(peer);
        dialed[peer] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
        input_open(dialed[peer]);
        if (connect(dialed[peer], (const struct sockaddr *)&address, sizeof address))
            poll(&(struct pollfd){.fd = dialed[peer], .events = POLLOUT}, 1, CONNECT_MS);
    }
    return dialed[peer];
}

static void transmit(int to, const struct message *m)
{
    char bytes[ENCODED_MOST];
    const ssize_t size = message_encode(m, bytes);
    ssize_t sent;
    if (setting_is("transport", "pipes")) {
        sent = write(PIPE_TO(to), bytes, size);
    } else if (setting_is("transport", "udp")) {
        const struct sockaddr_in address = address_of(to);
        sent = sendto(own_socket, bytes, size, 0, (const struct sockaddr *)&address, sizeof address);
    } else {
        const int fd = is_reply(m) && setting_is("replies", "same-connection") ? asked_on[to] : dial(to);
        sent = fd ? send(fd, bytes, size, MSG_NOSIGNAL) : -1;
    }
    assert(sent < 0 || sent == size);
}

void wire_send(int to, const struct message *m)
{
    if (!(reachable & 1u << to))
        return;
    if (setting_is("sends", "direct"))
        transmit(to, m);
    else if (queue_length < QUEUE_MOST)
        queue[queue_length++] = (struct queued){to, *m};
}

static void input_read(int fd)
{
    struct input *in = &inputs[fd];
    if (fd == own_socket && setting_is("transport", "tcp")) {
        input_open(accept(fd, NULL, NULL));
        return;
    }
    struct sockaddr_in sender;
    socklen_t sender_size = sizeof sender;
    const ssize_t got = fd == own_socket
                            ? recvfrom(fd, in->bytes, sizeof in->bytes, 0, (struct sockaddr *)&sender, &sender_size)
                            : read(fd, in->bytes + in->size, sizeof in->bytes - in->size);
    if (got <= 0) {
        assert(fd != own_socket);
        input_close(fd);
        return;
    }
    in->size += got;
}

static bool input_take(int fd, struct message *m)
{
    struct input *in = &inputs[fd];
    const size_t used = in->is_open ? message_decode(m, in->bytes, in->size) : 0;
    if (!used)
        return false;
    in->size -= used;
    memmove(in->bytes, in->bytes + used, in->size);
    if (!is_reply(m))
        asked_on[m->from] = fd;
    return true;
}

void wire_flush(void)
{
    for (int i = 0; i < queue_length; i++)
        transmit(queue[i].to, &queue[i].message);
    queue_length = 0;

    polled_count = polled_next = 1;
    for (int fd = 1; fd < DESCRIPTORS_MOST; fd++) {
        if (inputs[fd].is_open)
            polled[polled_count++] = (struct pollfd){.fd = fd, .events = POLLIN};
    }
}

void wire_wait(int timeout_ms)
{
    poll(polled, polled_count, timeout_ms);
}

bool wire_next(struct message *m)
{
    for (; polled_next < polled_count; polled_next++) {
        struct pollfd *p = &polled[polled_next];
        if (p->revents)
            input_read(p->fd);
        p->revents = 0;
        if (input_take(p->fd, m))
            return true;
    }
    return false;
}

bool wire_has_order(void)
{
    return polled[0].revents;
}
