/* Which processes form a cluster. Two clusters may run at the same time with one protocol, as those of Consul and Nomad
 * do, or in one process, as in a library's tests. Processes are one group if they exchange messages, are lives of one
 * node, or name each other as members. Different cluster ids always keep them apart. raft/outage.h then separates
 * clusters that run one after the other.
 *
 * The groups are known when the run has been read. If there are several, raft_read reads the run again. */
#ifndef DRD_RAFT_GROUPS_H
#define DRD_RAFT_GROUPS_H

#include "protocol/protocol.h"
#include "util/map.h"

#define RAFT_UNDERWAY 4096 /* messages whose senders are remembered: a power of two */

/* A node, or what says of itself that it is one. */
struct raft_speaker {
    uint32_t process;
    char self[RAFT_NODE_NAME]; /* as raft_fact has it: counts where nodes share the process */
    uint32_t group; /* a number that it shares with those that it speaks with, and they with others; 0: it is alone */
    char id[RAFT_NODE_NAME];         /* in the protocol; "" unknown */
    const char *name;                /* that a model gives its process; NULL: none */
    size_t cluster;                  /* that a model took it for a member of; SIZE_MAX: none */
    char *members;                   /* the latest configuration that it showed; NULL: none */
    char cluster_id[RAFT_NODE_NAME]; /* in the protocol; "" unknown */
    uint64_t start, end;             /* ns, of its process; `end` is UINT64_MAX if unknown */
    uint64_t first_term;             /* the first term that it showed; 0 if none */
    bool has_peer;                   /* it exchanged a message with another recorded speaker */
    bool has_files;                  /* an adapter read facts from its files */
    bool is_shared;                  /* its process holds several nodes */
};

/* A process without DRD_NODE that continues another one (raft/lives.h). */
struct raft_life {
    uint32_t process, previous;
    bool is_restart; /* Otherwise the server has only detached. */
};

/* The cluster of a node without messages, if its behaviour has set it apart from other nodes (raft/division.h). */
struct raft_placement {
    uint32_t process, named_group; /* These two and `self` are as raft_process has them. */
    char self[RAFT_NODE_NAME];
    uint32_t part; /* the same for all nodes of a cluster, and for no others; not 0 */
};

struct raft_groups {
    struct raft_speaker *speaker;
    size_t speakers;
    struct map speaker_index;
    struct raft_sender {
        uint64_t message;
        size_t speaker;
    } *sender; /* by the end of the message's id */
    struct raft_stranger {
        uint32_t receiver;
        char id[RAFT_NODE_NAME];
    } *stranger; /* nodes that sent messages to a process with another cluster id */
    size_t strangers;
    struct raft_life *life;
    size_t lives;
    struct raft_placement *placement;
    size_t placements;
    struct map placement_index; /* only in a copy, which no longer changes */
};

struct raft_model;
struct raft_shared;

void raft_groups_see(struct raft_groups *g, const struct raft_fact *fact);
/* When all was seen: whether this model, made without groups, took several for one cluster. */
bool raft_groups_apart(struct raft_groups *g, const struct raft_shared *shared, const struct raft_model *m);
/* Returns 0 for a process that belongs to no group. */
uint32_t raft_groups_of(const struct raft_groups *g, uint32_t process, const char *self);
/* The `part` of that node's placement; 0 if it has none. `g` must be a copy. */
uint32_t raft_groups_part(const struct raft_groups *g, uint32_t process, uint32_t named_group, const char *self);
bool raft_groups_has(const struct raft_groups *g, uint32_t process); /* whether it showed anything of Raft */
/* Whether the fact is the arrival of a message from another cluster, which the receiver's transport rejects. */
bool raft_groups_is_foreign(const struct raft_groups *g, const struct raft_fact *fact);
bool raft_cluster_ids_differ(const struct raft_speaker *a, const struct raft_speaker *b);
void raft_groups_join(struct raft_groups *g, uint32_t process, uint32_t other_process);
void raft_groups_keep_only_lives(struct raft_groups *g);
void raft_groups_copy(struct raft_groups *to, const struct raft_groups *from); /* for another pass */
void raft_groups_fini(struct raft_groups *g);

#endif
