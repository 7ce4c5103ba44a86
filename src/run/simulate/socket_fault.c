/* What faults do to connections: they are cut, held, let go on, reset, or lose their machine. */
#include "simulate/fault.h"
#include "simulate/socket_internal.h"

#include <errno.h>

/* A strict socket still has a connection when its peer is gone, until it learns of that. */
static bool has_connection(const struct machine *m, const struct socket *s)
{
    if (s->type == SOCK_DGRAM || !socket_meets_faults(m, s, stream_peer_node(s)))
        return false;
    const bool is_made = s->state == SOCKET_CONNECTED || (s->state == SOCKET_CONNECTING && !s->error);
    return s->peer || (s->is_strict && is_made && !s->tcp.is_aborted && !(s->no_write && end_is_here(m, s)));
}

/* What is on its way is lost. */
static void connection_break(struct machine *m, struct socket *s)
{
    if (s->is_strict)
        tcp_abort(m, s, 0);
    else
        stream_drop_after(m, s, 0);
    s->no_read = s->no_write = true;
    s->end_arrives = machine_now(m);
    socket_told(s);
}

void socket_cut(struct machine *m)
{
    connects_reroute(m);
    for (struct socket *s = m->sockets; s; s = s->next)
        if (has_connection(m, s) && fault_is_cut(m, s->node, stream_peer_node(s)) && (s->is_strict || !s->no_write))
            connection_break(m, s);
}

void socket_cut_recorded(struct machine *m, struct file *f)
{
    struct socket *s = f && f->kind == &file_socket ? f->state : NULL;
    if (!s || s->family != AF_UNIX)
        return;
    shut(m, s, SHUT_RDWR);
    if (s->peer)
        shut(m, s->peer, SHUT_RDWR);
}

static void connection_hold(struct machine *m, struct socket *s)
{
    size_t held = 0;
    for (struct chunk *c = s->first; c; c = c->next) {
        if (c->arrives > machine_now(m)) {
            c->arrives = s->latest = NEVER;
            held += c->size;
        }
    }
    if (s->end_arrives != NEVER && s->end_arrives > machine_now(m)) {
        s->end_arrives = NEVER;
        s->held_end = true;
    }
    if (socket_is_tcp(s) && s->peer)
        tcp_retransmit(m, s->peer, held);
}

void sockets_hold(struct machine *m, uint32_t from, uint32_t to)
{
    m->held[from][to] = true;
    connects_reroute(m);
    for (struct socket *s = m->sockets; s; s = s->next) {
        if (has_connection(m, s) && s->node == to && stream_peer_node(s) == from)
            connection_hold(m, s);
        tcp_watch(m, s);
    }
}

void sockets_let_go(struct machine *m)
{
    for (struct socket *s = m->sockets; s; s = s->next) {
        if (s->type != SOCK_DGRAM)
            socket_let_go(m, s);
        tcp_watch(m, s);
    }
}

void sockets_power_off(struct machine *m, uint32_t node)
{
    if (!sockets_are_strict(m))
        return;
    m->node[node].is_off = true;
    connects_reroute(m);
    for (struct socket *s = m->sockets; s; s = s->next) {
        if (!has_connection(m, s) || stream_peer_node(s) != node)
            continue;
        stream_drop_after(m, s, NEVER - 1); /* Nobody will retransmit what a cut has held back. */
        s->tcp.awaits_reset = false;
        tcp_watch(m, s);
    }
}

void sockets_power_on(struct machine *m, uint32_t node)
{
    if (!m->node[node].is_off)
        return;
    m->node[node].is_off = false;
    for (struct socket *s = m->sockets, *next; s; s = next) {
        next = s->next;
        if (s->is_dead && s->node == node)
            socket_end(m, s);
        else if (s->peer) /* Another process has kept the node's socket open. */
            tcp_watch(m, s);
    }
}

static void datagrams_go_on(struct machine *m, struct socket *s)
{
    for (struct chunk *c = s->first; c; c = c->next)
        if (c->arrives == NEVER)
            c->arrives = machine_now(m);
    s->latest = machine_now(m);
    socket_told(s);
}

void sockets_go_on(struct machine *m, const struct plan_step *step)
{
    for (struct socket *s = m->sockets; s; s = s->next) {
        if (s->waits_for != step)
            continue;
        s->waits_for = NULL;
        if (s->type == SOCK_DGRAM)
            datagrams_go_on(m, s);
        else
            socket_let_go(m, s);
        tcp_watch(m, s);
    }
}

/* Both ends find their connection reset, and what was on its way gone. */
void sockets_reset(struct machine *m, uint32_t a, uint32_t b)
{
    for (struct socket *s = m->sockets; s; s = s->next) {
        const bool is_between = (s->node == a && stream_peer_node(s) == b) || (s->node == b && stream_peer_node(s) == a);
        if (!is_between || !has_connection(m, s))
            continue;
        if (s->is_strict) {
            tcp_abort(m, s, ECONNRESET);
        } else {
            connection_break(m, s);
            s->reset = true;
        }
    }
}

void sockets_fresh(struct machine *m, void (*reseed)(const struct machine *, struct chance *))
{
    for (struct socket *s = m->sockets; s; s = s->next)
        reseed(m, &s->chance);
}
