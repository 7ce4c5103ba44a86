/* Datagrams: udp(7), unix(7). On the network they may be lost, come twice and overtake each other. */
#include "simulate/fault.h"
#include "simulate/model_recovery.h"
#include "simulate/socket_internal.h"
#include "simulate/steps.h"
#include "simulate/tree.h"

#include <errno.h>

/* Whom it is for. NULL: nobody, *error says whether the sender hears of that. */
static struct socket *target_find(struct machine *m, struct task *t, const struct socket *s, const struct sockaddr_storage *to, long *error)
{
    const char *path = ((const struct sockaddr_un *)(const void *)to)->sun_path;
    *error = 0;
    if (s->family != AF_UNIX)
        return bound_to(m, to, SOCK_DGRAM);
    if (s->paired && to == &s->remote)
        return *error = s->peer ? 0 : -ECONNREFUSED, s->peer;
    struct socket *target = *path ? tree_bound(m, t->process, path, error) : bound_to(m, to, SOCK_DGRAM);
    if (!*error && (!target || target->type != SOCK_DGRAM))
        return *error = target ? -EPROTOTYPE : -ECONNREFUSED, NULL;
    return target;
}

static bool is_lost(struct machine *m, struct socket *s, const struct socket *target)
{
    return fault_is_cut(m, s->node, target->node) || fault_is_held(m, s->node, target->node) ||
           (m->lose && chance_below(&s->chance, 100) < m->lose);
}

#define LONGEST_4 65507 /* bytes behind the headers of a packet: ip(7), udp(7) */
#define LONGEST_6 65527

static long deliver(struct machine *m, struct socket *s, struct socket *target, struct given *g)
{
    m->datagrams |= target && s->node && target->node && s->node != target->node;
    recovery_note_message(m, s->node, target ? target->node : 0);
    if (!target || target->is_dead)
        return (long)g->size;
    const bool network = socket_meets_faults(m, s, target->node);
    if (s->family == AF_UNIX && target->queued >= WINDOW)
        return -EAGAIN;
    if (target->queued >= WINDOW || step_drop(m->asking) || (network && is_lost(m, s, target)))
        return (long)g->size;
    send_chunk(m, s, target, g);
    if (network && m->duplicate && chance_below(&s->chance, 100) < m->duplicate) {
        struct given again = {.data = g->data, .size = g->size, .from = g->from};
        send_chunk(m, s, target, &again);
    }
    return (long)g->size;
}

/* Nobody listens there. The answer says so to the next call: udp(7). */
static void refuse(struct socket *s)
{
    s->error = ECONNREFUSED;
    socket_told(s);
}

static long udp_give(struct machine *m, struct socket *s, const struct given *g)
{
    struct sockaddr_storage from, to = g->to ? *g->to : s->remote;
    port_give(m, s);
    if (!g->to && !s->remote_size)
        return -EDESTADDRREQ;
    if (s->family == AF_INET && to.ss_family == AF_UNSPEC)
        to.ss_family = AF_INET;
    const long error = route_choose(m, s, &from, &to);
    if (error)
        return error;
    if (s->error || s->no_write)
        return s->error ? socket_error_take(s) : -EPIPE;
    struct socket *target = route_find(m, s, &from, &to);
    if (!target && s->remote_size && route_equal(&to, &s->remote))
        refuse(s);
    return deliver(m, s, target, &(struct given){.data = g->data, .size = g->size, .from = &from});
}

static bool accepts_from(const struct socket *target, const struct socket *s)
{
    return !target->remote_size || target->target == s;
}

/* A unix socket that leaves its peer discards what it has not read. `target` may be NULL. */
static void target_set(struct machine *m, struct socket *s, struct socket *target)
{
    struct socket *old = s->target;
    if (s->remote_size && s->first && (!old || old != target)) {
        stream_drop_after(m, s, 0);
        if (old && old != s && old->target == s) {
            old->error = ECONNRESET;
            socket_told(old);
        }
    }
    s->state = SOCKET_NEW;
    s->target = target;
    s->remote_size = target ? target->local_size : 0;
    if (target)
        s->remote = target->local;
}

static long unix_give(struct machine *m, struct task *t, struct socket *s, struct given *g)
{
    long error = 0;
    if (s->error || s->no_write)
        return s->error ? socket_error_take(s) : -EPIPE;
    if (!g->to && !s->remote_size)
        return -ENOTCONN;
    struct socket *target = g->to ? target_find(m, t, s, g->to, &error) : s->target;
    if (error)
        return error;
    if (!target) {
        target_set(m, s, NULL);
        return -ECONNREFUSED;
    }
    if (!accepts_from(target, s))
        return -EPERM;
    return target->no_read ? -EPIPE : deliver(m, s, target, g);
}

long datagram_connect(struct machine *m, struct task *t, struct socket *s, struct sockaddr_storage *to)
{
    long error = 0;
    if (s->family == AF_UNIX) {
        struct socket *target = to->ss_family == AF_UNSPEC ? NULL : target_find(m, t, s, to, &error);
        if (error || (target && !accepts_from(target, s)))
            return error ? error : -EPERM;
        target_set(m, s, target);
        return 0;
    }
    if (to->ss_family == AF_UNSPEC) {
        address_release(s);
        return 0;
    }
    port_give(m, s);
    if ((error = route_choose(m, s, &s->local, to)))
        return error;
    s->remote = *to;
    s->remote_size = s->local_size;
    return 0;
}

long datagram_give(struct machine *m, struct task *t, struct socket *s, struct given *g)
{
    long error;
    if (socket_is_ip(s) && g->size > (s->family == AF_INET ? LONGEST_4 : LONGEST_6))
        return -EMSGSIZE;
    if (s->is_strict)
        return socket_is_ip(s) ? udp_give(m, s, g) : unix_give(m, t, s, g);
    struct socket *target = target_find(m, t, s, g->to ? g->to : &s->remote, &error);
    if (error)
        return error;
    port_give(m, s);
    if (!target && !g->to)
        refuse(s);
    return deliver(m, s, target, g);
}
