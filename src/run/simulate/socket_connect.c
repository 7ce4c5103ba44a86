/* Connections: listen(2), connect(2), accept(2). */
#include "simulate/chance.h"
#include "simulate/fault.h"
#include "simulate/inside.h"
#include "simulate/model_recovery.h"
#include "simulate/socket_internal.h"
#include "simulate/tree.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/param.h>

#include "util/alloc.h"

#define CONNECT_TIME (127 * SECOND) /* until a connect that nobody answers fails: tcp_syn_retries, tcp(7) */
#define BACKLOG_MOST 4096u          /* somaxconn, listen(2) */

/* The connection is made when its answer has come back. */
void connect_look(struct machine *m, struct socket *s)
{
    if (s->state == SOCKET_CONNECTING && machine_now(m) >= s->connected_at)
        s->state = s->error ? SOCKET_FAILED : SOCKET_CONNECTED;
}

bool connection_waits(const struct machine *m, const struct socket *s)
{
    return s->waits && s->waiting[0]->connected_at <= machine_now(m);
}

void connection_dequeue(struct socket *c)
{
    struct socket *l = c->listener;
    unsigned at = 0;
    if (!l)
        return;
    while (l->waiting[at] != c)
        at++;
    memmove(l->waiting + at, l->waiting + at + 1, (--l->waits - at) * sizeof *l->waiting);
    c->listener = NULL;
}

void listener_clear(struct machine *m, struct socket *s)
{
    while (s->waits)
        socket_end(m, s->waiting[0]);
}

static struct socket *listener_find(struct machine *m, struct task *t, const struct socket *s, const struct sockaddr_storage *a, long *error)
{
    const char *path = ((const struct sockaddr_un *)(const void *)a)->sun_path;
    *error = -ECONNREFUSED;
    struct socket *l = a->ss_family == AF_UNIX && *path ? tree_bound(m, t->process, path, error) : bound_to(m, a, s->type);
    if (!l || l->state != SOCKET_LISTENING)
        return *error = *error ? *error : -ECONNREFUSED, NULL;
    if (l->type != s->type)
        return *error = -EPROTOTYPE, NULL;
    *error = l->waits < l->backlog ? 0 : -EAGAIN;
    return *error ? NULL : l;
}

/* The other end, that accept hands out. */
static void connection_make(struct machine *m, struct socket *s, struct socket *l, uint64_t there)
{
    struct socket *c = xcalloc(1, sizeof *c);
    *c = (struct socket){.next = m->sockets, .family = l->family, .type = l->type, .state = SOCKET_CONNECTED, .node = l->node,
                         .local = s->remote, .local_size = s->remote_size, .remote = s->local, .remote_size = s->local_size,
                         .peer = s, .end_arrives = NEVER, .owner_pid = l->owner_pid, .latest = there,
                         .connected_at = there, .is_strict = s->is_strict, .told_connected = s->is_strict};
    if (socket_is_tcp(c)) {
        c->local_size = route_convert(&c->local, c->family);
        c->remote_size = route_convert(&c->remote, c->family);
        options_inherit(c, l);
    } else if (c->is_strict && !l->service) {
        c->local = s->remote = l->local;
        c->local_size = s->remote_size = l->local_size;
    }
    c->chance.state = ~s->chance.state; /* as much by name as the other end's */
    m->sockets = c;
    s->peer = c;
    c->service = l->service;
    if (l->service)
        return;
    ARRAY_GROW(l->waiting, l->waits + 1, l->waiting_capacity);
    l->waiting[l->waits++] = c;
    c->listener = l;
    l->peer_connections += s->node != 0;
    if (there > machine_now(m))
        machine_due(m, there, socket_arrives, l);
    else
        socket_told(l);
}

/* Its answer is on the way: a connection, or a refusal. `l` NULL: there is nobody. */
static void connect_goes(struct machine *m, struct socket *s, struct socket *l, const char *who, int error)
{
    m->node[s->node].was_refused |= !l && socket_is_ip(s);
    if (l)
        chance_named(m, &s->chance, CHANCE_CONNECTION, who, l->who);
    uint64_t there = machine_now(m) + (l ? delay_between(m, s, l) : s->family == AF_UNIX || m->follow ? 0 : m->network.least); /* a refusal is back as soon as anything */
    s->connected_at = there + (l ? delay_between(m, s, l) : 0);
    s->error = l ? 0 : error;
    if (l)
        connection_make(m, s, l, there);
    if (s->connected_at > machine_now(m))
        machine_due(m, s->connected_at, socket_arrives, s);
}

static bool nobody_answers(const struct machine *m, const struct socket *s, const struct socket *l)
{
    if (l && socket_is_tcp(s) && (m->node[l->node].is_off || l->waits >= l->backlog))
        return true;
    return l && l->family != AF_UNIX && (fault_is_held(m, s->node, l->node) || fault_is_held(m, l->node, s->node));
}

/* The first packet is sent again after 1, 3, 7 ... s (tcp(7), RFC 6298): what was cut when it was sent may be healed. */
static void connect_again(struct machine *m, void *what)
{
    struct socket *s = what;
    const struct process *p = machine_process(m, s->owner_pid);
    if (s->is_strict)
        connect_look(m, s);
    if (s->state != SOCKET_CONNECTING || s->error != ETIMEDOUT || !p)
        return;
    struct socket *l = s->is_strict ? route_find(m, s, &s->local, &s->remote) : bound_to(m, &s->remote, s->type);
    if (l && fault_is_cut(m, s->node, l->node))
        l = NULL;
    if (!nobody_answers(m, s, l)) {
        connect_goes(m, s, l, process_who(m, p), ECONNREFUSED);
        return;
    }
    s->again *= 2;
    machine_due(m, machine_now(m) + s->again, connect_again, s);
}

static uint64_t connect_time(const struct socket *s)
{
    if (!s->is_strict)
        return CONNECT_TIME;
    uint64_t time = 0;
    for (int i = 0; i <= option_value(s, IPPROTO_TCP, TCP_SYNCNT); i++)
        time += i < 7 ? SECOND << i : 120 * SECOND;
    return tcp_user_timeout(s) ? MIN(time, tcp_user_timeout(s)) : time;
}

/* Its first packet got no answer. */
static void connect_wait(struct machine *m, struct socket *s)
{
    s->error = ETIMEDOUT;
    s->connected_at = machine_now(m) + connect_time(s);
    s->again = SECOND;
    machine_due(m, s->connected_at, socket_arrives, s);
    machine_due(m, machine_now(m) + s->again, connect_again, s);
}

void connects_reroute(struct machine *m)
{
    for (struct socket *s = m->sockets; s; s = s->next) {
        struct socket *c = s->peer;
        const bool is_under_way = socket_is_tcp(s) && c && c->listener && c->connected_at > machine_now(m);
        if (!is_under_way || (tcp_is_answered(m, s) && !fault_is_cut(m, s->node, c->node)))
            continue;
        if (fault_is_cut(m, s->node, c->node))
            s->error = ECONNREFUSED;
        else
            connect_wait(m, s);
        stream_unlink(s);
        socket_end(m, c);
    }
}

/* An address of its own that goes with the other's: an IPv6 socket that talks to IPv4 has one of those, ipv6(7). */
static long connect_datagrams(struct machine *m, struct task *t, struct socket *s, const struct sockaddr_storage *a)
{
    struct sockaddr_in6 *local = (void *)&s->local;
    const struct sockaddr_in6 *remote = (const void *)a;
    s->remote = *a;
    s->remote_size = a->ss_family == AF_UNSPEC ? 0 : (socklen_t)t->arg[2];
    s->error = 0;
    s->paired = false;
    port_give(m, s);
    if (s->family == AF_INET6 && (a->ss_family == AF_INET || IN6_IS_ADDR_V4MAPPED(&remote->sin6_addr))) {
        memset(&local->sin6_addr, 0, sizeof local->sin6_addr);
        memset(local->sin6_addr.s6_addr + 10, 0xff, 2);
        local->sin6_addr.s6_addr32[3] = htonl(INADDR_LOOPBACK);
    }
    return 0;
}

static long connect_begin(struct machine *m, struct task *t, struct socket *s)
{
    struct sockaddr_storage a;
    long error = address_get(m, t, t->arg[1], t->arg[2], &a);
    if (error)
        return error;
    if (s->type == SOCK_DGRAM)
        return connect_datagrams(m, t, s, &a);
    if (s->state == SOCKET_CONNECTED)
        return -EISCONN;
    s->remote = a;
    s->remote_size = (socklen_t)t->arg[2];
    port_give(m, s);
    struct socket *l = listener_find(m, t, s, &a, &error);
    inside_socket_claim(m, s, l);
    if (l && !m->follow && fault_is_cut(m, s->node, l->node)) /* in a recording, the shim has said so before */
        l = NULL, error = -ECONNREFUSED;
    if (s->family == AF_UNIX && error)
        return error;
    s->state = SOCKET_CONNECTING;
    if (!nobody_answers(m, s, l)) {
        connect_goes(m, s, l, process_who(m, t->process), (int)-error);
        return ANSWER_WAIT;
    }
    connect_wait(m, s);
    return ANSWER_WAIT;
}

static long connect_unix(struct machine *m, struct task *t, struct socket *s, const struct sockaddr_storage *a)
{
    long error = -EINVAL;
    struct socket *l = a->ss_family == AF_UNIX ? listener_find(m, t, s, a, &error) : NULL;
    if (!l)
        return error == -EAGAIN && socket_blocks(m, t, s->file, false) ? ANSWER_WAIT : error;
    if (s->state != SOCKET_NEW)
        return s->state == SOCKET_CONNECTED ? -EISCONN : -EINVAL;
    if (fault_is_cut(m, s->node, l->node))
        return -ECONNREFUSED;
    s->remote = *a;
    s->remote_size = (socklen_t)t->arg[2];
    s->state = SOCKET_CONNECTED;
    connect_goes(m, s, l, process_who(m, t->process), 0);
    return 0;
}

static void disconnect(struct machine *m, struct socket *s)
{
    tcp_close(m, s);
    listener_clear(m, s);
    machine_forget(m, s);
    stream_drop_after(m, s, 0);
    address_release(s);
    s->state = SOCKET_NEW;
    s->tcp = (struct tcp){0};
    s->no_read = s->no_write = s->told_connected = false;
    s->error = 0;
}

static long handshake_begin(struct machine *m, struct task *t, struct socket *s, struct sockaddr_storage *a)
{
    const long error = route_choose(m, s, &s->local, a);
    if (error)
        return error;
    s->remote = *a;
    s->remote_size = s->local_size = route_convert(a, s->family);
    port_give(m, s);
    s->state = SOCKET_CONNECTING;

    struct socket *l = route_find(m, s, &s->local, a);
    inside_socket_claim(m, s, l);
    if (l && fault_is_cut(m, s->node, l->node))
        l = NULL;
    if (nobody_answers(m, s, l))
        connect_wait(m, s);
    else
        connect_goes(m, s, l, process_who(m, t->process), ECONNREFUSED);
    return 0;
}

static long connect_tcp(struct machine *m, struct task *t, struct socket *s, struct sockaddr_storage *a)
{
    if (a->ss_family == AF_UNSPEC) {
        disconnect(m, s);
        return 0;
    }
    if (s->told_connected || s->state == SOCKET_LISTENING)
        return -EISCONN;
    if (s->state == SOCKET_NEW) {
        const long error = handshake_begin(m, t, s, a);
        if (error || !file_blocks(s->file))
            return error ? error : -EINPROGRESS;
    }

    connect_look(m, s);
    if (s->state == SOCKET_CONNECTING)
        return socket_blocks(m, t, s->file, false) ? ANSWER_WAIT : t->begun ? -EINPROGRESS : -EALREADY;
    if (tcp_state(m, s) == TCP_CLOSE) {
        const int error = s->error ? s->error : ECONNABORTED;
        disconnect(m, s);
        return -error;
    }
    s->told_connected = true;
    return 0;
}

static long connect_strictly(struct machine *m, struct task *t, struct socket *s)
{
    struct sockaddr_storage a;
    const long error = address_get(m, t, t->arg[1], t->arg[2], &a);
    if (error)
        return error;
    if (s->type == SOCK_DGRAM)
        return datagram_connect(m, t, s, &a);
    return s->family == AF_UNIX ? connect_unix(m, t, s, &a) : connect_tcp(m, t, s, &a);
}

long connect_call(struct machine *m, struct task *t, struct socket *s)
{
    if (s->is_strict)
        return connect_strictly(m, t, s);
    if (s->state == SOCKET_NEW || (s->state == SOCKET_FAILED && !t->begun)) {
        if (s->state == SOCKET_FAILED)
            s->error = 0;
        long result = connect_begin(m, t, s);
        if (result != ANSWER_WAIT)
            return result;
        if (s->family != AF_UNIX && !file_blocks(s->file))
            return -EINPROGRESS;
        connect_look(m, s);
        if (s->state == SOCKET_CONNECTING)
            return ANSWER_WAIT;
    }
    connect_look(m, s);
    if (s->state == SOCKET_CONNECTING)
        return file_blocks(s->file) && t->begun ? ANSWER_WAIT : -EALREADY;
    if (s->state == SOCKET_FAILED) {
        int error = s->error;
        return error ? -error : -ECONNABORTED;
    }
    if (s->told_connected)
        return -EISCONN;
    s->told_connected = true;
    return 0;
}

long accept_call(struct machine *m, struct task *t, struct socket *s, int64_t flags)
{
    if (s->state != SOCKET_LISTENING)
        return s->is_strict && s->type == SOCK_DGRAM ? -EOPNOTSUPP : -EINVAL;
    if (descriptors_are_full(m, t->process))
        return -EMFILE;
    if (!t->begun)
        inside_socket_claim(m, s, NULL);
    if (!connection_waits(m, s)) {
        bool over = !file_blocks(s->file) || task_times_out(m, t, s->receive_longest ? s->receive_longest : NEVER);
        return over ? -EAGAIN : ANSWER_WAIT;
    }
    struct socket *c = s->waiting[0];
    connection_dequeue(c);
    c->owner_pid = t->process->pid;
    c->node = m->inside && !t->process->node ? s->node : t->process->node;
    if (c->family == AF_UNIX && !c->remote_size) { /* it has no name */
        c->remote.ss_family = AF_UNIX;
        c->remote_size = sizeof c->remote.ss_family;
    }
    long error = address_put(m, t, t->arg[1], t->arg[2], &c->remote, c->remote_size);
    return error ? error : socket_install(m, t, c, flags);
}

long listen_call(struct machine *m, struct task *t, struct socket *s)
{
    if (s->type == SOCK_DGRAM || s->state > SOCKET_LISTENING)
        return s->is_strict && s->type == SOCK_DGRAM ? -EOPNOTSUPP : -EINVAL;
    if (s->is_strict && s->family == AF_UNIX && !s->bound)
        return -EINVAL;
    if (socket_is_tcp(s) && s->bound && route_is_taken(m, s, &s->local))
        return -EADDRINUSE;
    port_give(m, s);
    s->state = SOCKET_LISTENING;
    operator_note_listener(m, t->process->node);
    inside_socket_claim(m, s, NULL);
    route_note_listener(m, s);
    servers_note_listener(m, t, s);
    recovery_note_listener(m, t->process);
    snprintf(s->who, sizeof s->who, "%s", process_who(m, t->process));
    if (s->is_strict)
        s->backlog = MIN((unsigned)t->arg[1], BACKLOG_MOST) + 1;
    else
        s->backlog = t->arg[1] > 0 && t->arg[1] < 128 ? (unsigned)t->arg[1] + 1 : 128;
    return 0;
}
