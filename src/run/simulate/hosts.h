/* Each node of a Procfile is a host, with its own name, address and ports. A Procfile may also be written for one
 * machine, and nothing tells which kind it is. So the hosts share their loopback, except for each port that they could
 * not have shared on one machine. socket_route.c applies that. If that is not enough (host_trial.h), no node is a host.
 */
#ifndef DRD_SIMULATE_HOSTS_H
#define DRD_SIMULATE_HOSTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A variable of the command's environment. */
#define HOSTS_VARIABLE "DRD_HOSTS"
#define HOSTS_SHARED "shared"
#define HOSTS_SEPARATE "separate"

struct machine;

struct hosts {
    uint64_t nodes;        /* a bit for each node that is a host */
    uint64_t servers;      /* ... and has listened on a fixed port */
    bool have_equal_ports; /* at any addresses */
    struct private_port {
        uint16_t number;
        uint32_t first; /* This host had it before the others. */
    } *port;
    size_t ports;
};

uint32_t hosts_add(struct machine *m, const char *name); /* returns its node */
bool hosts_have(const struct machine *m, uint32_t node);
const char *hosts_name(const struct machine *m, uint32_t node);    /* as gethostname(2) gives it */
const char *hosts_address(const struct machine *m, uint32_t node); /* valid until the next call */
char *hosts_text(const struct machine *m);                         /* HOST_TABLE_FACT, to be freed */
/* NULL: the port is on the shared loopback. */
const struct private_port *hosts_private_port(const struct machine *m, uint16_t number);

#endif
