/* Streams: bytes in order, a window, an end of each direction. What is sent arrives later: after a delay that the seed decides where the
 * two ends are of different processes. Sources: tcp(7), shutdown(2). */
#include "simulate/fault.h"
#include "simulate/jvm.h"
#include "simulate/signals.h"
#include "simulate/socket_internal.h"
#include "simulate/steps.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

void socket_told(struct socket *s)
{
    if (s && s->file)
        s->file->changes++;
}

void socket_arrives(struct machine *m, void *what)
{
    (void)m;
    socket_told(what);
}

uint64_t delay_between(const struct machine *m, struct socket *a, const struct socket *b)
{
    if (m->follow)
        return 0; /* when it came is in the recording */
    if (a->family == AF_UNIX || (a->node == b->node && a->owner_pid == b->owner_pid))
        return 0;
    uint64_t delay = m->network.least + chance_below(&a->chance, m->network.most - m->network.least);
    if (chance_below(&a->chance, 10000) < m->network.late) {
        uint64_t late = chance_below(&a->chance, m->network.later); /* drawn in a calm too: later chance is the same */
        delay += m->calm ? 0 : late;
    }
    return delay;
}

uint32_t stream_peer_node(const struct socket *s)
{
    return s->peer ? s->peer->node : s->peer_node;
}

size_t stream_window(const struct socket *s)
{
    const size_t awaited = s->peer ? s->peer->awaited : 0;
    if (!socket_is_tcp(s))
        return WINDOW + awaited;
    const size_t received = s->peer ? (size_t)option_value(s->peer, SOL_SOCKET, SO_RCVBUF) : 0;
    return (size_t)option_value(s, SOL_SOCKET, SO_SNDBUF) + received + awaited;
}

size_t stream_room(const struct socket *s)
{
    const size_t used = s->peer ? s->peer->queued : s->tcp.unacknowledged, window = stream_window(s);
    return used < window ? window - used : 0;
}

void stream_unlink(struct socket *s)
{
    struct socket *peer = s->peer;
    if (!peer)
        return;
    s->tcp.is_local = peer->tcp.is_local = s->node == peer->node && s->owner_pid == peer->owner_pid;
    s->peer_node = peer->node;
    peer->peer_node = s->node;
    s->peer = peer->peer = NULL;
}

void stream_drop_after(struct machine *m, struct socket *s, uint64_t time)
{
    struct chunk **at = &s->first;
    for (s->last = NULL; *at && (*at)->arrives <= time; at = &(*at)->next)
        s->last = *at;
    while (*at) {
        struct chunk *c = *at;
        *at = c->next;
        s->queued -= c->size - c->taken;
        rights_release(m, c->rights);
        free(c);
    }
    if (!s->is_strict)
        return;
    s->latest = s->last ? s->last->arrives : 0;
    s->end_arrives = s->end_arrives > time ? NEVER : s->end_arrives;
    s->held_end = false;
}

void send_chunk(struct machine *m, struct socket *from, struct socket *to, struct given *g)
{
    size_t owed = to->owed < g->size ? to->owed : g->size, size = g->size - owed;
    to->owed -= owed;
    if (owed && !size)
        return;
    struct chunk *c = xmalloc(sizeof *c + size);
    bool ordered = to->type != SOCK_DGRAM;
    struct plan_step *waits = from->service ? NULL : step_waits(m, m->asking);
    bool held = waits || (ordered && socket_meets_faults(m, from, to->node) && fault_is_held(m, from->node, to->node));
    uint64_t when = held ? NEVER : machine_now(m) + delay_between(m, from, to) + step_delay(m->asking);
    const uint64_t work = ordered ? jvm_send_time(m, size) : 0, begins = when < to->latest ? to->latest : when;
    if (work && begins != NEVER)
        when = begins + work;
    *c = (struct chunk){.arrives = ordered && when < to->latest ? to->latest : when, .from = from->local, .size = size,
                        .from_size = from->family == AF_UNIX && !from->bound ? 0 : from->local_size, .rights = g->rights};
    if (g->from) {
        c->from = *g->from;
        c->from_size = route_convert(&c->from, to->family);
    }
    g->rights_taken = true;
    memcpy(c->data, g->data + owed, size);
    to->latest = c->arrives;
    to->waits_for = waits ? waits : to->waits_for;
    to->queued += size;
    struct chunk **at = ordered && to->first ? &to->last->next : &to->first;
    while (*at && (*at)->arrives <= c->arrives)
        at = &(*at)->next;
    c->next = *at;
    *at = to->last = c;
    if (c->arrives > machine_now(m))
        machine_due(m, c->arrives, socket_arrives, to);
    else
        socket_told(to);
    if (from->node != to->node)
        model_sent(m, from->node, to->node);
}

/* What was held goes on its way; the delay is that of one message. */
void socket_let_go(struct machine *m, struct socket *s)
{
    const bool has_held = s->held_end || (s->latest == NEVER && (s->peer || s->is_strict));
    if (!has_held || s->waits_for || fault_is_held(m, stream_peer_node(s), s->node))
        return;
    uint64_t when = machine_now(m) + (s->peer ? delay_between(m, s->peer, s) : m->network.least), last = 0;
    for (struct chunk *c = s->first; c; c = c->next) {
        if (c->arrives == NEVER)
            c->arrives = when;
        last = c->arrives;
    }
    if (s->latest == NEVER)
        s->latest = last > when ? last : when;
    if (s->held_end)
        s->end_arrives = s->latest > when ? s->latest : when;
    s->held_end = false;
    machine_due(m, s->latest, socket_arrives, s);
    if (s->is_strict)
        machine_due(m, s->end_arrives, socket_arrives, s);
}

bool data_is_here(const struct machine *m, const struct socket *s)
{
    return s->first && s->first->arrives <= machine_now(m);
}

bool end_is_here(const struct machine *m, const struct socket *s)
{
    return s->end_arrives <= machine_now(m);
}

/* Bytes that came with descriptors end a read, and so do those before them: unix(7). */
long stream_take(struct machine *m, struct socket *s, struct taken *taken, size_t size, bool peek)
{
    size_t done = 0;
    bool with_rights = false;
    for (struct chunk *c = s->first; c && done < size && c->arrives <= machine_now(m) && !with_rights; c = peek ? c->next : s->first) {
        size_t n = c->size - c->taken < size - done ? c->size - c->taken : size - done;
        if (c->rights && done)
            break;
        with_rights = c->rights;
        memcpy(taken->data + done, c->data + c->taken, n);
        done += n;
        if (peek)
            continue;
        if (c->rights)
            taken->rights = c->rights, c->rights = NULL;
        c->taken += n;
        s->queued -= n;
        if (c->taken == c->size) {
            s->first = c->next;
            free(c);
        }
    }
    if (!peek && done && s->peer)
        socket_told(s->peer); /* room again */
    return (long)done;
}

static long broken_pipe(struct machine *m, struct task *t, int flags)
{
    siginfo_t info = {.si_signo = SIGPIPE, .si_code = SI_KERNEL};
    if (!(flags & MSG_NOSIGNAL))
        process_signal(m, t->process, &info);
    return -EPIPE;
}

/* A line for the machine: it answers and hangs up. */
static long service_take(struct machine *m, struct socket *s, const uint8_t *data, size_t size)
{
    char answer[800] = "ok\n";
    struct socket *client = s->peer;
    for (size_t i = 0; i < size; i++) {
        if (data[i] != '\n') {
            if (s->line_size + 1 < sizeof s->line)
                s->line[s->line_size++] = (char)data[i];
            continue;
        }
        s->line[s->line_size] = 0;
        /* After a dropped step, the test goes on as if the fault had been injected. */
        if (!workload_question_serve(m, s->line, answer, sizeof answer) && !step_drop(m->asking))
            fault_serve(m, s->line, answer, sizeof answer);
        if (s->peer != client)
            return (long)size; /* the fault ended who asked for it */
        send_chunk(m, s, client, &(struct given){.data = (const uint8_t *)answer, .size = strlen(answer)});
        socket_end(m, s);
        break;
    }
    return (long)size;
}

/* The error of a send on a strict socket, or 0. */
static long send_refusal(struct machine *m, struct task *t, struct socket *s, int flags)
{
    const bool reports_error = s->family != AF_UNIX || s->type == SOCK_SEQPACKET;
    if (s->error && t->done) /* The call returns its count, and the next one gets the error. */
        return -s->error;
    const long error = reports_error ? socket_error_take(s) : 0;
    if (error && error != -EPIPE)
        return error;
    if (s->state == SOCKET_CONNECTED && !s->no_write)
        return 0;
    if (s->family == AF_UNIX && s->state != SOCKET_CONNECTED)
        return -ENOTCONN;
    return s->type == SOCK_SEQPACKET || t->done ? -EPIPE : broken_pipe(m, t, flags);
}

static long strict_give(struct machine *m, struct task *t, struct socket *s, struct given *g)
{
    const bool is_record = s->type == SOCK_SEQPACKET;
    const long error = send_refusal(m, t, s, g->flags);
    if (error || (!g->size && !is_record))
        return error;
    if (s->peer && s->peer->service)
        return service_take(m, s->peer, g->data, g->size);
    if (socket_is_tcp(s) && tcp_is_answered(m, s) && s->peer->no_read && s->peer->no_write && end_is_here(m, s))
        tcp_abort(m, s->peer, ECONNRESET);

    const size_t room = stream_room(s);
    if (!room)
        return -EAGAIN;
    struct given piece = *g;
    piece.size = is_record || g->size < room ? g->size : room;
    if (s->peer && !step_drop(t))
        send_chunk(m, s, s->peer, &piece);
    g->rights_taken = piece.rights_taken;
    if (socket_is_tcp(s))
        tcp_sent(m, s, piece.size);
    return (long)piece.size;
}

long stream_give(struct machine *m, struct task *t, struct socket *s, struct given *g)
{
    connect_look(m, s);
    if (s->state == SOCKET_CONNECTING)
        return -EAGAIN;
    if (s->is_strict)
        return strict_give(m, t, s, g);
    if (s->state != SOCKET_CONNECTED)
        return s->error ? -s->error : broken_pipe(m, t, g->flags);
    if (s->no_write || s->reset || (!s->peer && s->family == AF_UNIX))
        return broken_pipe(m, t, g->flags);
    if (!s->peer) { /* gone: the first is lost, what comes back breaks the connection */
        if (end_is_here(m, s)) {
            s->reset = true;
            socket_told(s);
        }
        return (long)g->size;
    }
    if (s->peer->service)
        return service_take(m, s->peer, g->data, g->size);
    size_t room = m->follow ? SIZE_MAX : stream_room(s);
    if (!room || (s->type == SOCK_SEQPACKET && room < g->size && s->peer->queued))
        return -EAGAIN;
    struct given piece = *g;
    piece.size = s->type == SOCK_SEQPACKET || g->size < room ? g->size : room;
    if (piece.size && !step_drop(t)) {
        send_chunk(m, s, s->peer, &piece);
        g->rights_taken = true;
    }
    return (long)piece.size;
}

void stream_end(struct machine *m, struct socket *s)
{
    struct socket *peer = s->peer;
    if (!peer || peer->end_arrives != NEVER)
        return;
    if (peer->waits_for || (socket_meets_faults(m, s, peer->node) && fault_is_held(m, s->node, peer->node))) {
        peer->held_end = true;
        peer->peer_node = s->node;
        return;
    }
    uint64_t when = machine_now(m) + delay_between(m, s, peer);
    peer->end_arrives = when < peer->latest ? peer->latest : when;
    if (peer->end_arrives > machine_now(m))
        machine_due(m, peer->end_arrives, socket_arrives, peer);
    else
        socket_told(peer);
}

/* A listener that is shut listens no more. */
static long listener_shut(struct machine *m, struct socket *s, int64_t how)
{
    if (how == SHUT_WR)
        return 0;
    s->state = SOCKET_NEW;
    while (s->waits)
        socket_end(m, s->waiting[s->waits - 1]);
    socket_told(s);
    return 0;
}

/* What the peer of a strict socket notices, apart from the end of the stream. */
static void shut_tell(struct machine *m, struct socket *s, int64_t how)
{
    const bool sends_end = how != SHUT_RD && !s->no_write;
    if (socket_is_tcp(s) && sends_end && s->end_arrives == NEVER)
        tcp_sent(m, s, 1);
    if (s->family == AF_UNIX && s->peer && how != SHUT_WR) {
        s->peer->no_write = true;
        socket_told(s->peer);
    }
}

long shut(struct machine *m, struct socket *s, int64_t how)
{
    if (how < SHUT_RD || how > SHUT_RDWR)
        return -EINVAL;
    if (s->state == SOCKET_LISTENING)
        return listener_shut(m, s, how);
    if (s->is_strict)
        connect_look(m, s);
    if (socket_is_tcp(s) && s->state == SOCKET_CONNECTING) {
        tcp_close(m, s);
        tcp_abort(m, s, ECONNRESET);
        s->state = SOCKET_FAILED;
        return 0;
    }
    if (socket_is_tcp(s) && tcp_state(m, s) == TCP_CLOSE)
        return -ENOTCONN;
    const bool is_connected = s->state == SOCKET_CONNECTED || (s->type == SOCK_DGRAM && s->remote_size);
    if (!is_connected && !(s->is_strict && s->type == SOCK_DGRAM)) /* Programs wake a reader of datagrams in this way. */
        return s->is_strict && s->family == AF_UNIX ? 0 : -ENOTCONN;
    if (s->is_strict)
        shut_tell(m, s, how);
    s->told_connected |= s->is_strict;
    if (how == SHUT_RD || how == SHUT_RDWR)
        s->no_read = true;
    if (how == SHUT_WR || how == SHUT_RDWR) {
        s->no_write = true;
        stream_end(m, s);
    }
    socket_told(s);
    return is_connected || s->family == AF_UNIX ? 0 : -ENOTCONN;
}
