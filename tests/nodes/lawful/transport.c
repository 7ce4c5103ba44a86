/* Five ways to carry a message. Only the simulator's loopback has the fixed ports to itself. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "lawful.h"

enum { FIRST_PORT = 7000, PIPE_READERS = 100, PIPE_WRITERS = 110, INPUTS = 24, DELAYED_MOST = 256, CUT_MS = 700 };

enum { MOVED_FOR_MS = 3500 };

struct input {
    size_t length, unread_hello;
    char bytes[2 * sizeof(struct message)];
};

struct delayed {
    uint64_t due;
    unsigned to; /* 0: the place is free */
    struct message message;
};

union address {
    struct sockaddr any;
    struct sockaddr_in ip;
    struct sockaddr_un path;
};

static struct pollfd polled[INPUTS]; /* The first is the server's own socket or pipe. */
static struct input inputs[INPUTS];
static size_t accepted;
static int outputs[SERVERS + 1]; /* 0: not connected */
static bool has_greeted[SERVERS + 1];
static struct delayed delayed[DELAYED_MOST];
static unsigned own_id, own_port;

static bool has_connections(void)
{
    return setup.transport == TCP || setup.transport == UNIX;
}

unsigned transport_port(unsigned id)
{
    const bool has_moved = id == MOVED && allows(MOVE_ADDRESS) && now() + MOVED_FOR_MS > setup.end;
    return FIRST_PORT + id + (has_moved ? SERVERS : 0);
}

static socklen_t address_of(unsigned id, union address *out)
{
    if (setup.transport == UNIX) {
        out->path = (struct sockaddr_un){.sun_family = AF_UNIX};
        snprintf(out->path.sun_path, sizeof out->path.sun_path, "socket%u", transport_port(id) - FIRST_PORT);
        return sizeof out->path;
    }
    out->ip = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons((uint16_t)transport_port(id))};
    out->ip.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return sizeof out->ip;
}

static int socket_for(const union address *a)
{
    return socket(a->any.sa_family, (has_connections() ? SOCK_STREAM : SOCK_DGRAM) | SOCK_NONBLOCK, 0);
}

void transport_prepare(void)
{
    for (int id = 1; setup.transport == PIPES && id <= SERVERS; id++) {
        int ends[2];
        need(!pipe2(ends, O_NONBLOCK | O_CLOEXEC), "pipe");
        need(dup2(ends[0], PIPE_READERS + id) > 0 && dup2(ends[1], PIPE_WRITERS + id) > 0, "dup2");
    }
}

void transport_open(unsigned id)
{
    own_id = id;
    own_port = transport_port(id);
    for (size_t i = 0; i < INPUTS; i++)
        polled[i] = (struct pollfd){.fd = -1, .events = POLLIN};
    if (setup.transport == PIPES)
        polled[0].fd = PIPE_READERS + (int)id;
    if (setup.transport >= PIPES)
        return;

    union address a;
    const socklen_t length = address_of(id, &a);
    if (setup.transport == UNIX)
        unlink(a.path.sun_path);
    polled[0].fd = socket_for(&a);
    setsockopt(polled[0].fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    need(!bind(polled[0].fd, &a.any, length), "bind");
    need(!has_connections() || !listen(polled[0].fd, INPUTS), "listen");
}

static bool stream_write(unsigned to, const void *bytes, size_t length)
{
    const ssize_t written = write(outputs[to], bytes, length);
    if (written != (ssize_t)length && (written >= 0 || errno != EAGAIN)) {
        close(outputs[to]);
        outputs[to] = 0;
    }
    return written == (ssize_t)length;
}

static bool stream_is_ready(unsigned to)
{
    if (!outputs[to]) {
        union address a;
        const socklen_t length = address_of(to, &a);
        outputs[to] = socket_for(&a);
        has_greeted[to] = false;
        if (connect(outputs[to], &a.any, length) && errno == EINPROGRESS)
            poll(&(struct pollfd){.fd = outputs[to], .events = POLLOUT}, 1, 5);
    }
    if (!has_greeted[to]) {
        struct wire_hello hello = {.version = WIRE_VERSION, .id = own_id};
        memcpy(hello.magic, WIRE_MAGIC, sizeof hello.magic);
        snprintf(hello.address, sizeof hello.address, "127.0.0.1:%u", transport_port(own_id));
        scramble(&hello, sizeof hello, setup.shows_messages);
        has_greeted[to] = stream_write(to, &hello, sizeof hello);
    }
    return has_greeted[to];
}

/* A message that cannot go at once is lost. */
static void transmit(unsigned to, struct message m)
{
    const size_t length = m.head.length;
    union address a;
    scramble(&m, length, setup.shows_messages);
    if (setup.transport == UDP)
        sendto(polled[0].fd, &m, length, 0, &a.any, address_of(to, &a));
    else if (setup.transport == PIPES)
        need(write(PIPE_WRITERS + (int)to, &m, length) > 0 || errno == EAGAIN, "write to a pipe");
    else if (stream_is_ready(to))
        stream_write(to, &m, length);
}

static void delay(unsigned to, const struct message *m, unsigned ms)
{
    for (size_t i = 0; i < DELAYED_MOST; i++) {
        if (!delayed[i].to) {
            delayed[i] = (struct delayed){now() + ms, to, *m};
            return;
        }
    }
}

/* In half of all periods, the servers are split in two. */
static bool is_cut(unsigned from, unsigned to)
{
    const unsigned sides = seeded(now() / CUT_MS, BIT(SERVERS + 1));
    return sides & 1 && (sides >> from ^ sides >> to) & 1;
}

/* The simulator's network faults do not reach pipes and memory, so some are made here. DRD would take a delay of a
 * message that it reads for the server's own doing. */
void transport_send(unsigned to, const struct message *m)
{
    if (!setup.shows_messages && !draw(20))
        delay(to, m, draw(4 * ELECTION_MS));
    if (!draw(25) || (setup.transport >= UNIX && is_cut((unsigned)m->head.from, to)))
        return;
    if (setup.transport == MEMORY)
        delay(to, m, draw(3));
    else
        transmit(to, *m);
}

static void input_accept(void)
{
    const size_t i = 1 + accepted++ % (INPUTS - 1);
    if (polled[i].fd >= 0)
        close(polled[i].fd);
    polled[i].fd = accept4(polled[0].fd, NULL, NULL, SOCK_NONBLOCK);
    inputs[i] = (struct input){.unread_hello = sizeof(struct wire_hello)};
}

static void input_drop(struct input *in, size_t length)
{
    in->length -= length;
    memmove(in->bytes, in->bytes + length, in->length);
}

/* Returns whether a part of a message is left. */
static bool input_read(size_t i, void (*deliver)(unsigned to, const struct message *m))
{
    struct input *in = &inputs[i];
    const ssize_t got = read(polled[i].fd, in->bytes + in->length, sizeof in->bytes - in->length);
    if (i && (!got || (got < 0 && errno != EAGAIN))) {
        close(polled[i].fd);
        polled[i].fd = -1;
    }
    if (got <= 0)
        return false;
    scramble(in->bytes + in->length, (size_t)got, setup.shows_messages);
    in->length += (size_t)got;

    const size_t hello = MIN(in->length, in->unread_hello);
    in->unread_hello -= hello;
    input_drop(in, hello);
    for (struct message m; in->length >= sizeof m.head;) {
        memcpy(&m, in->bytes, MIN(in->length, sizeof m));
        if (m.head.length > in->length)
            break;
        input_drop(in, m.head.length);
        deliver(own_id, &m);
    }
    return in->length > 0;
}

static void address_move(void)
{
    for (size_t i = 0; i < INPUTS; i++)
        close(polled[i].fd);
    EACH_SERVER (id) {
        if (outputs[id])
            close(outputs[id]);
        outputs[id] = 0;
    }
    transport_open(own_id);
}

void transport_poll(int ms, void (*deliver)(unsigned to, const struct message *m))
{
    if (own_port != transport_port(own_id) && takes(MOVE_ADDRESS, 100))
        address_move();

    const uint64_t time = now();
    for (struct delayed *d = delayed; d < delayed + DELAYED_MOST; d++) {
        if (!d->to)
            continue;
        ms = d->due > time ? MIN(ms, (int)(d->due - time)) : 0;
        if (d->due > time)
            continue;
        if (setup.transport == MEMORY)
            deliver(d->to, &d->message);
        else
            transmit(d->to, d->message);
        d->to = 0;
    }

    if (poll(polled, MIN(1 + accepted, INPUTS), ms) <= 0)
        return;
    for (size_t i = has_connections(); i < INPUTS; i++) {
        while (polled[i].revents && input_read(i, deliver))
            continue; /* The server's next life must find its pipe at the start of a message. */
    }
    if (has_connections() && polled[0].revents)
        input_accept();
}
