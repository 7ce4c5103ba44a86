#include "simulate/interfaces.h"

#include <errno.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/ioctl.h>

#include "simulate/machine.h"
#include "simulate/user.h"

/* 10.77.0.0 is private, as servers demand of an address that they advertise, and rare in their settings. */
#define HOSTS_NETWORK 77

static const struct interface interfaces[] = {
    {"lo", 1, IFF_UP | IFF_LOOPBACK | IFF_RUNNING, 65536, ARPHRD_LOOPBACK, {0}, INADDR_LOOPBACK, 8, {[15] = 1}, 128},
    {"eth0", 2, IFF_UP | IFF_RUNNING, 1500, ARPHRD_ETHER, {2, [5] = 2}, 0x0a000002, 24, {0xfd, [15] = 2}, 64},
};

struct interface interface_of(const struct machine *m, uint32_t node, size_t place)
{
    struct interface i = interfaces[place];
    if (place == INTERFACE_ETHERNET && hosts_have(m, node)) {
        i.ipv4 = (i.ipv4 & IN_CLASSA_NET) | HOSTS_NETWORK << 16 | node;
        i.ipv6[1] = i.hardware_address[1] = HOSTS_NETWORK;
        i.ipv6[15] = i.hardware_address[5] = (uint8_t)node;
    }
    return i;
}

static void address_set(struct ifreq *r, in_addr_t address)
{
    const struct sockaddr_in in = {.sin_family = AF_INET, .sin_addr = {htonl(address)}};
    memcpy(&r->ifr_addr, &in, sizeof in);
}

static long list_answer(struct machine *m, struct task *t)
{
    struct ifconf list;
    if (!user_get(m, t, &list, t->arg[2], sizeof list))
        return -EFAULT;

    int used = 0;
    for (size_t i = 0; i < INTERFACES; i++) {
        struct ifreq r = {0};
        if (list.ifc_buf && list.ifc_len < used + (int)sizeof r)
            break;
        strcpy(r.ifr_name, interfaces[i].name);
        address_set(&r, interface_of(m, t->process->node, i).ipv4);
        if (list.ifc_buf && !user_put(m, t, (int64_t)(uintptr_t)list.ifc_buf + used, &r, sizeof r))
            return -EFAULT;
        used += (int)sizeof r;
    }
    list.ifc_len = used;
    return user_put(m, t, t->arg[2], &list, sizeof list) ? 0 : -EFAULT;
}

static bool property_get(const struct interface *i, uint32_t request, struct ifreq *r)
{
    switch (request) {
    case SIOCGIFNAME: strcpy(r->ifr_name, i->name); return true;
    case SIOCGIFINDEX: r->ifr_ifindex = i->index; return true;
    case SIOCGIFFLAGS: r->ifr_flags = (short)i->flags; return true;
    case SIOCGIFMTU: r->ifr_mtu = (int)i->mtu; return true;
    case SIOCGIFADDR: address_set(r, i->ipv4); return true;
    case SIOCGIFNETMASK: address_set(r, ~(UINT32_MAX >> i->ipv4_prefix)); return true;
    case SIOCGIFBRDADDR: address_set(r, INADDR_ANY); return true;
    case SIOCGIFHWADDR:
        r->ifr_hwaddr = (struct sockaddr){.sa_family = i->hardware};
        memcpy(r->ifr_hwaddr.sa_data, i->hardware_address, sizeof i->hardware_address);
        return true;
    default: return false;
    }
}

long interfaces_request(struct machine *m, struct task *t)
{
    const uint32_t request = (uint32_t)t->arg[1];
    struct ifreq r = {0};
    if (request == SIOCGIFCONF)
        return list_answer(m, t);
    if (!property_get(interfaces, request, &r))
        return -ENOTTY;
    if (!user_get(m, t, &r, t->arg[2], sizeof r))
        return -EFAULT;

    for (size_t place = 0; place < INTERFACES; place++) {
        const struct interface i = interface_of(m, t->process->node, place);
        if (request == SIOCGIFNAME ? r.ifr_ifindex != i.index : strncmp(r.ifr_name, i.name, sizeof r.ifr_name) != 0)
            continue;
        property_get(&i, request, &r);
        return user_put(m, t, t->arg[2], &r, sizeof r) ? 0 : -EFAULT;
    }
    return -ENODEV;
}
