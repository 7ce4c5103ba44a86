/* Which nodes speak Raft with each other: two clusters that live at the same time and speak one protocol, as
 * Consul's and Nomad's do, are not one. Nor are two that one process holds, as a library's tests have them.
 *
 * That is known when the run has been read. Where there is more than one group, the run is read once more, and each
 * node goes to the cluster of its group. */
#ifndef DRD_RAFT_GROUPS_H
#define DRD_RAFT_GROUPS_H

#include "protocol/protocol.h"

#define RAFT_UNDERWAY 4096 /* messages whose senders are remembered: a power of two */

/* A node, or what says of itself that it is one. */
struct raft_speaker {
    uint32_t process;
    char self[RAFT_NODE_NAME]; /* as raft_fact has it: counts where nodes share the process */
    uint32_t group; /* a number that it shares with those that it speaks with, and they with others; 0: it is alone */
    char id[RAFT_NODE_NAME]; /* in the protocol; "" unknown */
    const char *name;        /* that a model gives its process; NULL: none */
    size_t cluster;          /* that a model took it for a member of; SIZE_MAX: none */
    char *members;           /* the latest configuration that it showed; NULL: none */
};

struct raft_groups {
    struct raft_speaker *speaker;
    size_t speakers;
    struct raft_sender {
        uint64_t message;
        size_t speaker;
    } *sender; /* by the end of the message's id */
};

struct raft_model;
struct raft_shared;

void raft_groups_see(struct raft_groups *g, const struct raft_fact *fact);
/* When all was seen: whether this model, made without groups, took several for one cluster. */
bool raft_groups_apart(struct raft_groups *g, const struct raft_shared *shared, const struct raft_model *m);
uint32_t raft_groups_of(const struct raft_groups *g, uint32_t process, const char *self); /* 0: it belongs to nobody */
void raft_groups_copy(struct raft_groups *to, const struct raft_groups *from);            /* for another pass */
void raft_groups_fini(struct raft_groups *g);

#endif
