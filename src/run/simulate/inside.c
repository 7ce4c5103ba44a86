#include "simulate/inside.h"

#include <netinet/in.h>
#include <sys/mman.h>

#include "simulate/plan_holds.h"
#include "simulate/socket_internal.h"

#define FIRST (MACHINE_NODES - INSIDE_NODES) /* These nodes have no names, and take the last numbers. */

static bool is_linked(const struct inside_fault *f, uint32_t from, uint32_t to)
{
    return f->from >> from & 1 && f->to >> to & 1;
}

static void link_update(struct machine *m, uint32_t a, uint32_t b)
{
    const struct inside_shared *shared = &m->inside->inside;
    bool is_cut = false;
    bool is_held = false;
    for (const struct inside_active *i = shared->active; i < shared->active + INSIDE_ACTIVE; i++) {
        const struct inside_fault *f = &i->fault;
        if (i->until <= machine_now(m))
            continue;
        is_cut |= f->kind == INSIDE_CUT && (is_linked(f, a, b) || is_linked(f, b, a));
        is_held |= f->kind == INSIDE_HOLD && is_linked(f, a, b);
    }

    if (is_held && !m->held[FIRST + a][FIRST + b])
        sockets_hold(m, FIRST + a, FIRST + b);
    m->held[FIRST + a][FIRST + b] = is_held;
    m->cut[FIRST + a][FIRST + b] = is_cut;
}

static void links_update(struct machine *m, void *unused)
{
    (void)unused;
    for (uint32_t a = 1; a < INSIDE_NODES; a++)
        for (uint32_t b = 1; b < INSIDE_NODES; b++)
            link_update(m, a, b);
    socket_cut(m);
    sockets_let_go(m);
}

/* A test may wait for ever for something that a fault has prevented. The process knows how long is enough. */
static void limit_update(struct machine *m)
{
    const struct plan_step *planned = plan_find(m->options.plan, PLAN_LIMIT);
    const uint64_t ends_at = m->inside->inside.ends_at;
    if (!planned || ends_at <= m->beginning)
        return;
    const uint64_t limit = (ends_at - m->beginning + SECOND - 1) / SECOND * SECOND;
    m->limit = limit < (uint64_t)planned->value ? limit : (uint64_t)planned->value;
}

void inside_update(struct machine *m, uint64_t event)
{
    if (!m->has_inside || m->nodes > FIRST)
        return;
    if (!m->inside && !(m->inside = plan_holds_map(m->directory)))
        return;

    struct inside_shared *shared = &m->inside->inside;
    shared->ready_at = m->workload.is_awaited && !m->workload.ready_at ? NEVER : m->workload.ready_at;
    shared->action_at = m->workload.action_at;

    const bool has_had_time = shared->faults && machine_now(m) >= shared->lasts_until;
    if (has_had_time && m->inside_events && event > m->inside_events)
        m->cut_short = true;
    if (shared->ends_at != m->inside_ends_at)
        limit_update(m);
    m->inside_ends_at = shared->ends_at;
    if (shared->faults == m->inside_faults)
        return;

    m->inside_faults = shared->faults;
    bool has_links = false;
    for (const struct inside_active *a = shared->active; a < shared->active + INSIDE_ACTIVE; a++) {
        if ((a->fault.kind == INSIDE_CUT || a->fault.kind == INSIDE_HOLD) && a->until > machine_now(m)) {
            machine_due(m, a->until, links_update, NULL);
            has_links = true;
        }
    }
    if (has_links)
        links_update(m, NULL);
}

void inside_end(struct machine *m)
{
    if (m->inside)
        munmap(m->inside, sizeof *m->inside);
    m->inside = NULL;
}

uint32_t inside_faults(const struct machine *m)
{
    return m->inside ? m->inside->inside.faults : 0;
}

/* A library may listen before its node exists. The node's id then has the port. */
void inside_socket_claim(struct machine *m, struct socket *s, struct socket *listener)
{
    const struct inside_shared *shared = m->inside ? &m->inside->inside : NULL;
    if (!shared || s->family == AF_UNIX || !shared->caller || shared->caller >= INSIDE_NODES || m->nodes > FIRST)
        return;
    if (!s->node)
        s->node = FIRST + shared->caller;
    if (!listener || listener->node)
        return;

    const uint16_t port = ntohs(((const struct sockaddr_in *)(const void *)&listener->local)->sin_port);
    for (uint32_t n = 1; n < INSIDE_NODES; n++)
        if (shared->port[n] == port)
            listener->node = FIRST + n;
}
