#include "simulate/servers.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "simulate/fault.h"
#include "simulate/socket_internal.h"
#include "simulate/start.h"
#include "trace/numbers.h"
#include "util/alloc.h"

#define SERVERS_MOST (MACHINE_NODES / 2)

void servers_begin(struct machine *m)
{
    const struct plan *plan = m->options.plan;
    bool is_wanted = m->options.model || m->options.names_servers;
    for (size_t i = 0; plan && i < plan->count; i++)
        is_wanted |= plan->step[i].kind == PLAN_FAULT && strchr(plan->step[i].fault.names, ':');
    m->servers.are_named = is_wanted && sockets_are_strict(m);
}

bool servers_have(const struct machine *m, uint32_t node)
{
    return node && node <= m->servers.nodes;
}

/* ---- telling a test from a server ---- */

static bool has_sibling(const struct machine *m, const struct process *p)
{
    for (const struct process *o = m->processes; o; o = o->next) {
        if (o != p && o->parent == p->parent && o->state == PROCESS_ALIVE)
            return true;
    }
    return false;
}

/* A shell waits for any child, and gives its background jobs another standard input. Other programs name the child. */
static bool waits_for(const struct machine *m, const struct task *t, const struct process *child)
{
    if (t->nr == SYS_rt_sigsuspend || (t->nr == SYS_wait4 && (int32_t)t->arg[0] <= 0))
        return file_of(t, 0) == child->descriptors->at[0].file;
    const bool blocks = (t->nr == SYS_wait4 && !(t->arg[2] & WNOHANG)) || t->nr == SYS_waitid;
    return blocks && !has_sibling(m, child);
}

static bool is_in_foreground(const struct machine *m, const struct process *p)
{
    for (const struct task *t = m->tasks; t && p != m->root; t = t->next) {
        if (t->process->pid == p->parent && waits_for(m, t, p))
            return is_in_foreground(m, t->process);
    }
    return p == m->root;
}

bool servers_may_kill(const struct machine *m, uint32_t node)
{
    for (const struct process *p = m->processes; p; p = p->next) {
        if (p->node == node && p->state == PROCESS_ALIVE && is_in_foreground(m, p))
            return false;
    }
    return m->node[node].start != NULL;
}

/* ---- names ---- */

static void address_name(const struct sockaddr_storage *a, char name[FAULT_NAME])
{
    const struct in6_addr *ipv6 = &((const struct sockaddr_in6 *)(const void *)a)->sin6_addr;
    const struct in_addr *ipv4 = &((const struct sockaddr_in *)(const void *)a)->sin_addr;
    char host[INET6_ADDRSTRLEN];
    if (a->ss_family == AF_INET6 && !IN6_IS_ADDR_V4MAPPED(ipv6)) {
        inet_ntop(AF_INET6, ipv6, host, sizeof host);
        snprintf(name, FAULT_NAME, "[%s]:%u", host, route_port(a));
        return;
    }
    inet_ntop(AF_INET, a->ss_family == AF_INET ? &ipv4->s_addr : &ipv6->s6_addr32[3], host, sizeof host);
    snprintf(name, FAULT_NAME, "%s:%u", host, route_port(a));
}

void servers_note_listener(struct machine *m, const struct task *t, const struct socket *s)
{
    struct process *p = t->process;
    const bool has_fixed_port = socket_is_ip(s) && route_port(&s->requested); /* Another would change at a restart. */
    if (!m->servers.are_named || p->node || s->node || !has_fixed_port || is_in_foreground(m, p))
        return;
    char name[FAULT_NAME];
    address_name(&s->local, name);
    if (!fault_node_find(m, name) && m->servers.nodes == SERVERS_MOST)
        return;

    p->node = fault_node(m, name);
    m->servers.nodes = m->nodes - 1;
    m->box->process[p->home].realtime = m->node[p->node].off;
    sockets_power_on(m, p->node);
    for (struct socket *o = m->sockets; o; o = o->next) {
        if (o->owner_pid == p->pid)
            o->node = p->node;
    }
    start_take(m, p, true);
    servers_note_call(m, t);
}

void servers_note_call(struct machine *m, const struct task *t)
{
    struct process *p = t->process;
    if (!m->servers.are_named || !p->node || t->nr == MAIL_ATTACH)
        return;
    const uint32_t stream = task_mail(m, t)->stream;
    if (!stream || stream == p->named_stream)
        return;
    p->named_stream = stream;
    *ARRAY_ADD(m->servers.stream, m->servers.streams) = (struct server_stream){stream, p->node};
}

/* The test names its nodes itself, so the servers that it started earlier are only helpers. */
static void names_withdraw(struct machine *m)
{
    m->servers.are_named = false;
    m->servers.streams = 0;
    for (struct process *p = m->processes; p; p = p->next)
        p->node = 0;
    for (struct socket *s = m->sockets; s; s = s->next)
        s->node = servers_have(m, s->node) ? 0 : s->node;
    for (uint32_t node = 1; node <= m->servers.nodes; node++)
        m->node[node].is_off = false;
}

uint32_t servers_node_enter(struct machine *m, const struct process *p, const char *name)
{
    if (m->servers.are_named && *name)
        names_withdraw(m);
    return m->servers.are_named ? p->node : fault_node(m, name);
}
