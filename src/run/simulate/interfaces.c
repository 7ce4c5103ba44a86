#include "simulate/interfaces.h"

#include <errno.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/ioctl.h>

#include "simulate/machine.h"
#include "simulate/user.h"

#define LOOPBACK "lo"
#define LOOPBACK_INDEX 1
#define LOOPBACK_MTU 65536

static void address_set(struct ifreq *r, in_addr_t address)
{
    const struct sockaddr_in in = {.sin_family = AF_INET, .sin_addr = {htonl(address)}};
    memcpy(&r->ifr_addr, &in, sizeof in);
}

static long list_answer(struct machine *m, struct task *t)
{
    struct ifconf list;
    struct ifreq loopback = {.ifr_name = LOOPBACK};
    address_set(&loopback, INADDR_LOOPBACK);
    if (!user_get(m, t, &list, t->arg[2], sizeof list))
        return -EFAULT;

    const bool fits = list.ifc_buf && list.ifc_len >= (int)sizeof loopback;
    list.ifc_len = fits || !list.ifc_buf ? (int)sizeof loopback : 0;
    if (fits && !user_put(m, t, (int64_t)(uintptr_t)list.ifc_buf, &loopback, sizeof loopback))
        return -EFAULT;
    return user_put(m, t, t->arg[2], &list, sizeof list) ? 0 : -EFAULT;
}

static bool property_get(uint32_t request, struct ifreq *r)
{
    switch (request) {
    case SIOCGIFNAME: strcpy(r->ifr_name, LOOPBACK); return true;
    case SIOCGIFINDEX: r->ifr_ifindex = LOOPBACK_INDEX; return true;
    case SIOCGIFFLAGS: r->ifr_flags = IFF_UP | IFF_LOOPBACK | IFF_RUNNING; return true;
    case SIOCGIFMTU: r->ifr_mtu = LOOPBACK_MTU; return true;
    case SIOCGIFADDR: address_set(r, INADDR_LOOPBACK); return true;
    case SIOCGIFNETMASK: address_set(r, IN_CLASSA_NET); return true;
    case SIOCGIFBRDADDR: address_set(r, INADDR_ANY); return true;
    case SIOCGIFHWADDR: r->ifr_hwaddr = (struct sockaddr){.sa_family = ARPHRD_LOOPBACK}; return true;
    default: return false;
    }
}

long interfaces_request(struct machine *m, struct task *t)
{
    const uint32_t request = (uint32_t)t->arg[1];
    struct ifreq r = {0};
    if (request == SIOCGIFCONF)
        return list_answer(m, t);
    if (!property_get(request, &r))
        return -ENOTTY;
    if (!user_get(m, t, &r, t->arg[2], sizeof r))
        return -EFAULT;

    const bool is_loopback =
        request == SIOCGIFNAME ? r.ifr_ifindex == LOOPBACK_INDEX : !strncmp(r.ifr_name, LOOPBACK, sizeof r.ifr_name);
    if (!is_loopback)
        return -ENODEV;
    property_get(request, &r);
    return user_put(m, t, t->arg[2], &r, sizeof r) ? 0 : -EFAULT;
}
