/* Netlink sockets, which list the interfaces and their addresses: netlink(7), rtnetlink(7). There are no routes, and
 * nothing ever changes. */
#include "simulate/interfaces.h"
#include "simulate/socket_internal.h"

#include <assert.h>
#include <errno.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>

/* One datagram. */
struct reply {
    struct nlmsghdr request;
    uint32_t port;
    uint8_t data[1024];
    size_t size;
    size_t message; /* the offset of the last one */
};

/* Adds to the last message. */
static void bytes_add(struct reply *r, const void *data, size_t size)
{
    assert(r->size + NLMSG_ALIGN(size) <= sizeof r->data);
    memcpy(r->data + r->size, data, size);
    r->size += NLMSG_ALIGN(size);
    const uint32_t length = (uint32_t)(r->size - r->message);
    memcpy(r->data + r->message, &length, sizeof length);
}

static void message_add(struct reply *r, uint16_t type, const void *body, size_t size)
{
    const struct nlmsghdr head = {0, type, type == NLMSG_ERROR ? 0 : NLM_F_MULTI, r->request.nlmsg_seq, r->port};
    r->message = r->size;
    bytes_add(r, &head, sizeof head);
    bytes_add(r, body, size);
}

static void attribute_add(struct reply *r, uint16_t type, const void *data, size_t size)
{
    const struct rtattr head = {(uint16_t)RTA_LENGTH(size), type};
    bytes_add(r, &head, sizeof head);
    bytes_add(r, data, size);
}

static void link_add(struct reply *r, const struct interface *i)
{
    const struct ifinfomsg link = {.ifi_type = i->hardware, .ifi_index = i->index, .ifi_flags = i->flags};
    message_add(r, RTM_NEWLINK, &link, sizeof link);
    attribute_add(r, IFLA_IFNAME, i->name, strlen(i->name) + 1);
    attribute_add(r, IFLA_MTU, &i->mtu, sizeof i->mtu);
    attribute_add(r, IFLA_ADDRESS, i->hardware_address, sizeof i->hardware_address);
}

static void addresses_add(struct reply *r, const struct interface *i, uint8_t family)
{
    struct ifaddrmsg address = {.ifa_flags = IFA_F_PERMANENT,
                                .ifa_scope = i->flags & IFF_LOOPBACK ? RT_SCOPE_HOST : RT_SCOPE_UNIVERSE,
                                .ifa_index = (uint32_t)i->index};
    if (family != AF_INET6) {
        const in_addr_t ipv4 = htonl(i->ipv4);
        address.ifa_family = AF_INET;
        address.ifa_prefixlen = i->ipv4_prefix;
        message_add(r, RTM_NEWADDR, &address, sizeof address);
        attribute_add(r, IFA_ADDRESS, &ipv4, sizeof ipv4);
        attribute_add(r, IFA_LOCAL, &ipv4, sizeof ipv4);
        attribute_add(r, IFA_LABEL, i->name, strlen(i->name) + 1);
    }
    if (family != AF_INET) {
        address.ifa_family = AF_INET6;
        address.ifa_prefixlen = i->ipv6_prefix;
        message_add(r, RTM_NEWADDR, &address, sizeof address);
        attribute_add(r, IFA_ADDRESS, i->ipv6, sizeof i->ipv6);
    }
}

static void reply_send(struct machine *m, struct socket *s, struct reply *r)
{
    struct socket kernel = {.family = AF_NETLINK,
                            .node = s->node,
                            .owner_pid = s->owner_pid,
                            .local = {.ss_family = AF_NETLINK},
                            .local_size = sizeof(struct sockaddr_nl),
                            .service = true};
    if (r->size)
        send_chunk(m, &kernel, s, &(struct given){.data = r->data, .size = r->size});
    memset(r->data, 0, sizeof r->data);
    r->size = 0;
}

void netlink_bind(struct socket *s)
{
    struct sockaddr_nl *own = (void *)&s->local;
    own->nl_family = AF_NETLINK;
    own->nl_pid = own->nl_pid ? own->nl_pid : s->owner_pid;
    s->local_size = sizeof *own;
}

long netlink_give(struct machine *m, struct socket *s, const struct given *g)
{
    struct reply r = {0};
    if (g->size < sizeof r.request)
        return (long)g->size;
    memcpy(&r.request, g->data, sizeof r.request);
    netlink_bind(s);
    r.port = ((const struct sockaddr_nl *)(const void *)&s->local)->nl_pid;

    /* In each family of message types, the third is the request to get. */
    const uint16_t type = r.request.nlmsg_type;
    const bool is_dump = type >= RTM_BASE && type % 4 == RTM_GETLINK % 4 && r.request.nlmsg_flags & NLM_F_DUMP;
    if (!is_dump) {
        message_add(&r, NLMSG_ERROR, &(struct nlmsgerr){-EOPNOTSUPP, r.request}, sizeof(struct nlmsgerr));
        reply_send(m, s, &r);
        return (long)g->size;
    }

    const uint8_t family = g->size > sizeof r.request ? g->data[sizeof r.request] : AF_UNSPEC;
    for (size_t i = 0; i < INTERFACES; i++) {
        const struct interface own = interface_of(m, s->node, i);
        if (type == RTM_GETLINK)
            link_add(&r, &own);
        else if (type == RTM_GETADDR)
            addresses_add(&r, &own, family);
    }
    reply_send(m, s, &r);
    message_add(&r, NLMSG_DONE, &(int){0}, sizeof(int));
    reply_send(m, s, &r);
    return (long)g->size;
}
