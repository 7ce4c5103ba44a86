/* The network interfaces of the simulated machine: netdevice(7). It has the loopback and eth0. A list of the
 * loopback alone would make getaddrinfo refuse addresses (AI_ADDRCONFIG). */
#ifndef DRD_SIMULATE_INTERFACES_H
#define DRD_SIMULATE_INTERFACES_H

#include <stddef.h>
#include <stdint.h>

#define SIMULATED_HOST_NAME "simulated"

struct machine;
struct task;

struct interface {
    const char *name;
    int index;
    uint16_t flags;
    uint32_t mtu;
    uint16_t hardware; /* ARPHRD_LOOPBACK or ARPHRD_ETHER */
    uint8_t hardware_address[6];
    uint32_t ipv4; /* in the host's byte order */
    uint8_t ipv4_prefix;
    uint8_t ipv6[16];
    uint8_t ipv6_prefix;
};

enum { INTERFACE_LOOPBACK, INTERFACE_ETHERNET, INTERFACES };

/* The addresses of a host (hosts.h) end with the number of its node. */
struct interface interface_of(const struct machine *m, uint32_t node, size_t place);

/* Answers an ioctl on a socket; -ENOTTY if it is not about interfaces. */
long interfaces_request(struct machine *m, struct task *t);

#endif
