/* How a TCP connection ends: by a close, a reset, or a timeout when the peer is silent. Sources: tcp(7), socket(7).
 * Only a connection whose packets get no answer has a timer, so an idle simulation still ends as a deadlock. */
#include "simulate/fault.h"
#include "simulate/socket_internal.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/param.h>

#define RETRANSMIT_FIRST (200 * MILLISECOND)
#define RETRANSMIT_MOST (120 * SECOND)
#define RETRANSMIT_LIMIT (924600 * MILLISECOND) /* tcp_retries2 = 15 */

int tcp_state(const struct machine *m, const struct socket *s)
{
    if (s->state == SOCKET_LISTENING)
        return TCP_LISTEN;
    if (s->state == SOCKET_CONNECTING)
        return TCP_SYN_SENT;
    if (s->state != SOCKET_CONNECTED || s->tcp.is_aborted)
        return TCP_CLOSE;
    if (end_is_here(m, s))
        return s->no_write ? TCP_CLOSE : TCP_CLOSE_WAIT;
    return s->no_write ? TCP_FIN_WAIT2 : TCP_ESTABLISHED;
}

static bool is_reachable(const struct machine *m, const struct socket *s)
{
    const uint32_t other = stream_peer_node(s);
    return !m->node[other].is_off && !fault_is_held(m, s->node, other) && !fault_is_held(m, other, s->node);
}

bool tcp_is_answered(const struct machine *m, const struct socket *s)
{
    return s->peer && is_reachable(m, s);
}

/* ---- resets ---- */

void tcp_abort(struct machine *m, struct socket *s, int error)
{
    connect_look(m, s);
    const int state = tcp_state(m, s);
    stream_unlink(s);
    if (state == TCP_CLOSE)
        return;
    stream_drop_after(m, s, machine_now(m));
    s->error = error == ECONNRESET && state == TCP_CLOSE_WAIT ? EPIPE : error;
    s->no_read = s->no_write = true;
    s->tcp = (struct tcp){.is_aborted = true};
    socket_told(s);
}

static void reset_arrives(struct machine *m, void *what)
{
    struct socket *s = what;
    if (s->tcp.awaits_reset && !fault_is_held(m, stream_peer_node(s), s->node))
        tcp_abort(m, s, ECONNRESET);
}

/* The reset follows the data that is on its way. If a cut holds it back, tcp_watch sends it again. */
static void reset_send(struct machine *m, struct socket *to, unsigned hops)
{
    const uint64_t travelled = machine_now(m) + (to->tcp.is_local ? 0 : hops * m->network.least);
    const uint64_t after_end = to->end_arrives == NEVER ? to->connected_at : MAX(to->connected_at, to->end_arrives);
    const uint64_t when = MAX(MAX(travelled, to->latest), after_end);
    to->tcp.awaits_reset = true;
    if (when > machine_now(m))
        machine_due(m, when, reset_arrives, to);
    else
        reset_arrives(m, to);
}

/* ---- timers ---- */

static uint64_t seconds_of(const struct socket *s, int option)
{
    return (uint64_t)option_value(s, IPPROTO_TCP, option) * SECOND;
}

uint64_t tcp_user_timeout(const struct socket *s)
{
    return (uint64_t)option_value(s, IPPROTO_TCP, TCP_USER_TIMEOUT) * MILLISECOND;
}

static uint64_t give_up_time(const struct socket *s)
{
    const uint64_t limit = tcp_user_timeout(s);
    if (s->tcp.unacknowledged)
        return s->tcp.first_try + (limit ? limit : RETRANSMIT_LIMIT);

    const uint64_t idle = seconds_of(s, TCP_KEEPIDLE);
    const uint64_t interval = seconds_of(s, TCP_KEEPINTVL);
    uint64_t probes = (uint64_t)option_value(s, IPPROTO_TCP, TCP_KEEPCNT);
    if (limit)
        probes = limit > idle ? howmany(limit - idle, interval) : 1;
    return s->tcp.first_try + probes * interval;
}

static void timer_fires(struct machine *m, void *what);

static void timer_set(struct machine *m, struct socket *s, uint64_t when)
{
    s->tcp.next_try = MIN(when, give_up_time(s));
    machine_due(m, s->tcp.next_try, timer_fires, s);
}

static void timer_fires(struct machine *m, void *what)
{
    struct socket *s = what;
    const uint64_t due = s->tcp.next_try;
    if (!due || due > machine_now(m))
        return;
    if (due >= give_up_time(s)) {
        tcp_vanish(m, s);
        tcp_abort(m, s, ETIMEDOUT);
        return;
    }
    const uint64_t doubled = MIN(due - s->tcp.first_try + RETRANSMIT_FIRST, RETRANSMIT_MOST);
    timer_set(m, s, due + (s->tcp.unacknowledged ? doubled : seconds_of(s, TCP_KEEPINTVL)));
    if (!s->peer && is_reachable(m, s))
        reset_send(m, s, 2);
}

void tcp_retransmit(struct machine *m, struct socket *s, size_t size)
{
    const bool is_first = size && !s->tcp.unacknowledged;
    s->tcp.unacknowledged += size;
    if (!is_first)
        return;
    s->tcp.first_try = machine_now(m);
    timer_set(m, s, machine_now(m) + RETRANSMIT_FIRST);
}

void tcp_watch(struct machine *m, struct socket *s)
{
    const bool has_connection = s->state == SOCKET_CONNECTED || (s->state == SOCKET_CONNECTING && !s->error);
    if (!socket_is_tcp(s) || !has_connection || s->tcp.is_aborted)
        return;
    if (s->tcp.awaits_reset)
        reset_send(m, s, 1);
    if (tcp_is_answered(m, s))
        s->tcp.unacknowledged = 0;
    if (s->tcp.unacknowledged)
        return;

    const bool keeps_alive = option_value(s, SOL_SOCKET, SO_KEEPALIVE) && s->end_arrives == NEVER;
    const bool has_probed = s->tcp.next_try && s->tcp.first_try <= machine_now(m);
    if (!keeps_alive || tcp_is_answered(m, s)) {
        s->tcp.next_try = 0;
    } else if (!has_probed) { /* Each earlier probe was answered, and began a new idle period. */
        const uint64_t idle = seconds_of(s, TCP_KEEPIDLE);
        const uint64_t heard = MIN(MAX(s->tcp.heard_at, s->connected_at), machine_now(m));
        s->tcp.first_try = machine_now(m) + idle - (machine_now(m) - heard) % idle;
        timer_set(m, s, s->tcp.first_try);
    }
}

/* ---- calls ---- */

void tcp_sent(struct machine *m, struct socket *s, size_t size)
{
    if (tcp_is_answered(m, s))
        s->tcp.heard_at = s->peer->tcp.heard_at = machine_now(m);
    else if (is_reachable(m, s))
        reset_send(m, s, 2);
    else
        tcp_retransmit(m, s, size);
}

void tcp_vanish(struct machine *m, struct socket *s)
{
    struct socket *peer = s->peer;
    if (!peer)
        return;
    const size_t received = MIN(socket_waiting(m, s), (size_t)option_value(s, SOL_SOCKET, SO_RCVBUF));
    stream_unlink(s);
    stream_drop_after(m, peer, NEVER - 1);
    peer->tcp.unacknowledged = MIN(peer->tcp.unacknowledged, 1); /* The timer runs on, and the bytes count once. */
    tcp_retransmit(m, peer, s->queued - received);
    tcp_watch(m, peer);
}

void tcp_close(struct machine *m, struct socket *s)
{
    struct socket *peer = s->peer;
    if (!peer || m->node[s->node].is_off) {
        tcp_vanish(m, s);
        return;
    }
    const bool discards = s->listener || data_is_here(m, s) || (s->linger.l_onoff && !s->linger.l_linger);
    const bool resets = discards && tcp_state(m, s) != TCP_CLOSE;
    if (!resets)
        stream_end(m, s);
    stream_unlink(s);
    if (resets)
        reset_send(m, peer, 1);
    else if (s->first && !data_is_here(m, s))
        tcp_sent(m, peer, s->queued);
}
