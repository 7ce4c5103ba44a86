/* A Procfile may be written for separate hosts or for one machine, and its text does not tell which. The same bind(2)
 * must succeed in a compose file's service, and fail for a node that looks for a free port. So DRD tries the start of
 * the service, and the nodes share one host if they reach each other better there. */
#ifndef DRD_SIMULATE_HOST_TRIAL_H
#define DRD_SIMULATE_HOST_TRIAL_H

#include <stdbool.h>
#include <stdint.h>

#define HOST_TRIAL_NODES 64

/* What a simulation showed until its workload was ready. It begins as zeros. */
struct host_trial {
    bool is_ready;
    bool has_equal_ports; /* Two hosts have listened on one port. */
    bool has_named_peer;  /* A node reached another host by that host's address. */
    bool has_guess;       /* A node addressed its own host, and the simulator chose another host that had the port. */
    bool has_miss;        /* A node addressed its own host in vain, and another node had the port. */
    unsigned joins;       /* how often a message connected two groups of nodes */
    unsigned ports;       /* different fixed ports on which nodes have listened */
    uint8_t joined_to[HOST_TRIAL_NODES]; /* another node of the same group; 0 for the group's last node */
    bool is_open[UINT16_MAX + 1];
};

void host_trial_note_port(struct host_trial *t, uint16_t port);
void host_trial_note_message(struct host_trial *t, uint32_t from, uint32_t to); /* between two nodes */

bool host_trial_has_doubt(const struct host_trial *separate); /* False: one host need not be tried. */
bool host_trial_prefers_shared(const struct host_trial *separate, const struct host_trial *shared);

#endif
