/* Which socket an IP address leads to, and which addresses exclude each other: ip(7), ipv6(7), socket(7).
 * An IPv4 address is compared in its mapped form, ::ffff:a.b.c.d. */
#include "simulate/socket_internal.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>

#include "simulate/host_trial.h"
#include "simulate/interfaces.h"
#include "util/alloc.h"

static struct in6_addr mapped(in_addr_t ipv4)
{
    return (struct in6_addr){.s6_addr32 = {0, 0, htonl(0xffff), ipv4}};
}

static struct in6_addr host_of(const struct sockaddr_storage *a)
{
    if (a->ss_family == AF_INET)
        return mapped(((const struct sockaddr_in *)(const void *)a)->sin_addr.s_addr);
    return ((const struct sockaddr_in6 *)(const void *)a)->sin6_addr;
}

uint16_t route_port(const struct sockaddr_storage *a)
{
    return ntohs(((const struct sockaddr_in *)(const void *)a)->sin_port);
}

static bool is_ipv4(struct in6_addr host)
{
    return IN6_IS_ADDR_V4MAPPED(&host);
}

static bool is_wildcard(struct in6_addr host)
{
    return is_ipv4(host) ? !host.s6_addr32[3] : IN6_IS_ADDR_UNSPECIFIED(&host);
}

static bool is_loopback(struct in6_addr host)
{
    return is_ipv4(host) ? host.s6_addr[12] == IN_LOOPBACKNET : IN6_IS_ADDR_LOOPBACK(&host);
}

static struct in6_addr loopback_like(struct in6_addr host)
{
    return is_ipv4(host) ? mapped(htonl(INADDR_LOOPBACK)) : in6addr_loopback;
}

static bool is_ipv6_only(const struct socket *s)
{
    return s->family == AF_INET6 && option_value(s, IPPROTO_IPV6, IPV6_V6ONLY);
}

static socklen_t address_make(struct sockaddr_storage *a, int family, struct in6_addr host, uint16_t port)
{
    const struct sockaddr_in in = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {host.s6_addr32[3]}};
    const struct sockaddr_in6 in6 = {.sin6_family = AF_INET6, .sin6_port = htons(port), .sin6_addr = host};
    const socklen_t size = family == AF_INET ? sizeof in : sizeof in6;
    memset(a, 0, sizeof *a);
    memcpy(a, family == AF_INET ? (const void *)&in : &in6, size);
    return size;
}

socklen_t route_convert(struct sockaddr_storage *a, int family)
{
    return address_make(a, family, host_of(a), route_port(a));
}

bool route_equal(const struct sockaddr_storage *a, const struct sockaddr_storage *b)
{
    const struct in6_addr x = host_of(a);
    const struct in6_addr y = host_of(b);
    return route_port(a) == route_port(b) && IN6_ARE_ADDR_EQUAL(&x, &y);
}

/* Whether `s`, if it is bound to `own`, gets what is sent to `to`. */
static bool covers(const struct socket *s, const struct sockaddr_storage *own, const struct sockaddr_storage *to)
{
    if (route_port(own) != route_port(to))
        return false;
    if (!is_wildcard(host_of(own)))
        return route_equal(own, to);
    return is_ipv4(host_of(to)) ? !is_ipv6_only(s) : !is_ipv4(host_of(own));
}

bool route_takes_all_ipv4(const struct socket *s)
{
    return is_wildcard(host_of(&s->local)) && !is_ipv6_only(s);
}

static bool receives(const struct socket *s)
{
    return socket_is_ip(s) && (s->type == SOCK_DGRAM ? s->bound : s->state == SOCKET_LISTENING);
}

/* ---- hosts ---- */

static struct in6_addr ethernet_like(const struct machine *m, uint32_t node, struct in6_addr host)
{
    const struct interface i = interface_of(m, node, INTERFACE_ETHERNET);
    struct in6_addr ipv6;
    memcpy(&ipv6, i.ipv6, sizeof ipv6);
    return is_ipv4(host) ? mapped(htonl(i.ipv4)) : ipv6;
}

/* 0: no host has this address. */
static uint32_t node_at(const struct machine *m, struct in6_addr host)
{
    const uint32_t node = host.s6_addr[15];
    const struct in6_addr own = ethernet_like(m, node, host);
    return hosts_have(m, node) && IN6_ARE_ADDR_EQUAL(&own, &host) ? node : 0;
}

static bool is_on_each_host(struct in6_addr host)
{
    return is_wildcard(host) || is_loopback(host);
}

static bool are_on_two_hosts(const struct machine *m, const struct socket *a, const struct socket *b)
{
    return a->node != b->node && hosts_have(m, a->node) && hosts_have(m, b->node);
}

void route_note_listener(struct machine *m, const struct socket *s)
{
    const uint16_t port = route_port(&s->requested);
    if (!socket_is_ip(s) || !port || !s->node)
        return;
    struct host_trial *trial = m->options.host_trial;
    if (trial)
        host_trial_note_port(trial, port);
    if (!hosts_have(m, s->node))
        return;
    m->hosts.servers |= 1ULL << s->node;
    for (const struct socket *o = m->sockets; o; o = o->next) {
        const bool has_port = receives(o) && o->type == s->type && route_port(&o->local) == port;
        if (!has_port || !are_on_two_hosts(m, s, o))
            continue;
        m->hosts.have_equal_ports = true;
        const bool overlap = covers(o, &o->local, &s->local) || covers(s, &s->local, &o->local);
        if (overlap && !hosts_private_port(m, port))
            *ARRAY_ADD(m->hosts.port, m->hosts.ports) = (struct private_port){port, o->node};
    }
    if (trial)
        trial->has_equal_ports = m->hosts.have_equal_ports;
}

bool route_needs_host(const struct machine *m, const struct socket *listener)
{
    return is_on_each_host(host_of(&listener->local)) && hosts_private_port(m, route_port(&listener->local));
}

/* Whether `s` gets what the node sends to `to`. DRD's client and the release line are on no host. They reach a host's
 * loopback by that host's address, and the first host by their own loopback. */
static bool is_reached(const struct machine *m, uint32_t node, const struct socket *s,
                       const struct sockaddr_storage *to)
{
    const bool is_outside = !hosts_have(m, node);
    const bool is_covered = covers(s, &s->local, to);
    const uint32_t addressed = node_at(m, host_of(to));
    if (addressed)
        return s->node == addressed && (is_covered || (is_outside && is_loopback(host_of(&s->local))));
    if (!is_covered || !route_needs_host(m, s))
        return is_covered;
    const uint32_t meant = is_outside ? hosts_private_port(m, route_port(to))->first : node;
    return is_loopback(host_of(to)) && s->node == meant;
}

/* On one machine, `hostname` and localhost both lead to all nodes. A node that does not listen yet may mean itself. */
static bool is_reached_on_one_machine(const struct machine *m, uint32_t node, const struct socket *s,
                                      const struct sockaddr_storage *to)
{
    const struct in6_addr own = host_of(&s->local);
    if (m->hosts.have_equal_ports || !is_ipv4(host_of(to)))
        return false;
    if (is_loopback(host_of(to)))
        return is_ipv4(own) && node_at(m, own);
    const bool is_own_name = m->hosts.servers >> node & 1 && node_at(m, host_of(to)) == node;
    return is_own_name && (covers(s, &s->local, to) || node_at(m, own));
}

static struct in6_addr source_for(const struct machine *m, uint32_t node, struct in6_addr to)
{
    const bool leaves = hosts_have(m, node) ? !is_loopback(to) : node_at(m, to) != 0;
    return leaves ? ethernet_like(m, node, to) : loopback_like(to);
}

/* ---- binding and sending ---- */

static bool both_have(const struct socket *a, const struct socket *b, int option)
{
    return option_value(a, SOL_SOCKET, option) && option_value(b, SOL_SOCKET, option);
}

/* Connections reserve no port: all nodes share the ports here, although they stand for different machines. */
bool route_is_taken(const struct machine *m, const struct socket *s, const struct sockaddr_storage *a)
{
    for (const struct socket *o = m->sockets; o; o = o->next) {
        const bool has_port = o->bound && o->file && socket_is_ip(o) && o->state <= SOCKET_LISTENING;
        if (o == s || !has_port || o->type != s->type)
            continue;
        const bool is_own_address = is_on_each_host(host_of(a)) || is_on_each_host(host_of(&o->local));
        if (is_own_address && are_on_two_hosts(m, s, o))
            continue;
        const bool was_wildcard = is_wildcard(host_of(a)) && covers(o, &o->requested, a); /* before it connected */
        if (!was_wildcard && !covers(o, &o->local, a) && !covers(s, a, &o->local))
            continue;
        const bool may_reuse = both_have(s, o, SO_REUSEADDR) && o->state != SOCKET_LISTENING;
        if (!may_reuse && !both_have(s, o, SO_REUSEPORT))
            return true;
    }
    return false;
}

/* A live socket comes first, then an exact address, then a connected socket. */
static int precedence(const struct socket *s)
{
    return !s->is_dead << 2 | !is_wildcard(host_of(&s->local)) << 1 | (s->remote_size != 0);
}

/* Every address is local here, but a socket without an address of its own answers from the loopback or its host. */
static bool is_peer(const struct machine *m, const struct socket *s, const struct sockaddr_storage *from)
{
    const struct in6_addr remote = host_of(&s->remote);
    const bool is_default = is_loopback(host_of(from)) || (node_at(m, host_of(from)) && !node_at(m, remote));
    const bool is_stand_in = is_default && !is_loopback(remote);
    return is_stand_in ? route_port(&s->remote) == route_port(from) : route_equal(&s->remote, from);
}

static bool has_port_for(const struct socket *s, const struct socket *sender, const struct sockaddr_storage *to)
{
    return receives(s) && s->type == sender->type && route_port(&s->local) == route_port(to);
}

_Static_assert(HOST_TRIAL_NODES == MACHINE_NODES, "a trial has a place for each node");

/* `found` gets what a node sends to `to`, and may be NULL. */
static void trial_note(const struct machine *m, const struct socket *sender, const struct sockaddr_storage *to,
                       const struct socket *found)
{
    struct host_trial *trial = m->options.host_trial;
    const uint32_t addressed = node_at(m, host_of(to));
    const bool names_peer = addressed && addressed != sender->node;
    if (found && found->node) {
        host_trial_note_message(trial, sender->node, found->node);
        trial->has_named_peer |= names_peer;
        trial->has_guess |= !is_reached(m, sender->node, found, to);
    }
    if (found || names_peer)
        return;

    for (const struct socket *s = m->sockets; s; s = s->next) {
        if (!has_port_for(s, sender, to) || s->node == sender->node)
            continue;
        /* A client tries both addresses of localhost, and one refusal is normal. */
        const bool has_same_family = is_ipv4(host_of(&s->local)) == is_ipv4(host_of(to));
        trial->has_miss |= has_same_family || covers(s, &s->local, to);
    }
}

struct socket *route_find(const struct machine *m, const struct socket *sender, const struct sockaddr_storage *from,
                          const struct sockaddr_storage *to)
{
    struct socket *best = NULL;
    for (struct socket *s = m->sockets; s; s = s->next) {
        if (!has_port_for(s, sender, to))
            continue;
        if (!is_reached(m, sender->node, s, to) && !is_reached_on_one_machine(m, sender->node, s, to))
            continue;
        if (s->type == SOCK_DGRAM && s->remote_size && !is_peer(m, s, from))
            continue;
        if (!best || precedence(s) > precedence(best))
            best = s;
    }
    if (m->options.host_trial && sender->node)
        trial_note(m, sender, to, best);
    return best;
}

static bool is_of_other_host(const struct machine *m, const struct socket *s, const struct sockaddr_storage *a)
{
    const uint32_t owner = node_at(m, host_of(a));
    return owner && owner != s->node;
}

long route_check_bind(const struct machine *m, const struct socket *s, const struct sockaddr_storage *a)
{
    const bool is_zeroed = s->family == AF_INET && a->ss_family == AF_UNSPEC; /* Linux accepts this old mistake. */
    if (a->ss_family != s->family && !is_zeroed)
        return s->family == AF_INET6 && a->ss_family == AF_INET ? -EINVAL : -EAFNOSUPPORT;
    if (is_ipv6_only(s) && is_ipv4(host_of(a)))
        return -EINVAL;

    const bool binds_freely = option_value(s, IPPROTO_IP, IP_FREEBIND) || option_value(s, IPPROTO_IPV6, IPV6_FREEBIND);
    return !binds_freely && is_of_other_host(m, s, a) ? -EADDRNOTAVAIL : 0;
}

long route_choose(const struct machine *m, const struct socket *s, struct sockaddr_storage *from,
                  struct sockaddr_storage *to)
{
    const bool is_dual_udp = s->type == SOCK_DGRAM && to->ss_family == AF_INET;
    if (to->ss_family != s->family && !is_dual_udp)
        return to->ss_family == AF_INET ? -EINVAL : -EAFNOSUPPORT;

    const struct in6_addr own = host_of(&s->local);
    struct in6_addr host = host_of(to);
    if (is_wildcard(host) && is_ipv4(own))
        host = is_wildcard(own) ? loopback_like(own) : own;
    else if (is_wildcard(host))
        host = loopback_like(host);

    const bool has_ipv6_source = !is_wildcard(own) && !is_ipv4(own);
    if (is_ipv4(host) && (is_ipv6_only(s) || has_ipv6_source))
        return -ENETUNREACH;
    if (!is_ipv4(host) && is_ipv4(own))
        return -EAFNOSUPPORT;
    address_make(to, s->family, host, route_port(to));
    address_make(from, s->family, is_wildcard(own) ? source_for(m, s->node, host) : own, route_port(&s->local));
    return 0;
}
