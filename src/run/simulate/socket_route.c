/* Which socket an IP address leads to, and which addresses exclude each other: ip(7), ipv6(7), socket(7).
 * An IPv4 address is compared in its mapped form, ::ffff:a.b.c.d. */
#include "simulate/socket_internal.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>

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

/* Every address is local here, but a socket without an address of its own answers from the loopback. */
static bool is_peer(const struct socket *s, const struct sockaddr_storage *from)
{
    const bool is_stand_in = is_loopback(host_of(from)) && !is_loopback(host_of(&s->remote));
    return is_stand_in ? route_port(&s->remote) == route_port(from) : route_equal(&s->remote, from);
}

struct socket *route_find(const struct machine *m, int type, const struct sockaddr_storage *from,
                          const struct sockaddr_storage *to)
{
    struct socket *best = NULL;
    for (struct socket *s = m->sockets; s; s = s->next) {
        const bool receives = type == SOCK_DGRAM ? s->bound : s->state == SOCKET_LISTENING;
        if (!receives || s->type != type || !socket_is_ip(s) || !covers(s, &s->local, to))
            continue;
        if (type == SOCK_DGRAM && s->remote_size && !is_peer(s, from))
            continue;
        if (!best || precedence(s) > precedence(best))
            best = s;
    }
    return best;
}

long route_check_bind(const struct socket *s, const struct sockaddr_storage *a)
{
    const bool is_zeroed = s->family == AF_INET && a->ss_family == AF_UNSPEC; /* Linux accepts this old mistake. */
    if (a->ss_family != s->family && !is_zeroed)
        return s->family == AF_INET6 && a->ss_family == AF_INET ? -EINVAL : -EAFNOSUPPORT;
    return is_ipv6_only(s) && is_ipv4(host_of(a)) ? -EINVAL : 0;
}

long route_choose(const struct socket *s, struct sockaddr_storage *from, struct sockaddr_storage *to)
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
    address_make(from, s->family, is_wildcard(own) ? loopback_like(host) : own, route_port(&s->local));
    return 0;
}
