/* Short names for the nodes of a run: "n0" for "raft.test#1/0". People read and type them. JSON and fingerprints have
 * only the long names.
 *
 * A node that is a process keeps its name if that is short. Other nodes are named after their ids in the protocol: "n0"
 * for 0, "S-1" for S-1, and "n0.2" in the second process that has the id 0. A node without a short id gets the first
 * free name of "n1", "n2", ... No short name is the name of a process. */
#ifndef DRD_RAFT_SHORT_NAMES_H
#define DRD_RAFT_SHORT_NAMES_H

#include "protocol/protocol.h"

#define SHORT_NAME_SIZE 24

struct raft_model;

struct short_name {
    char node[RAFT_NODE_NAME]; /* as raft_node has it */
    char id[RAFT_NODE_NAME];   /* "" if it is not known */
    char name[SHORT_NAME_SIZE];
    uint32_t process; /* the first in which the node ran */
};

/* Only the nodes whose names change, by process and id. */
struct short_names {
    struct short_name *item;
    size_t count;
};

void short_names_init(struct short_names *names, const struct raft_model *finished);
void short_names_copy(struct short_names *to, const struct short_names *from);
void short_names_fini(struct short_names *names);
/* The short name of a node, or `node` itself. */
const char *short_names_of(const struct short_names *names, const char *node);
/* The node with this short name, long name or unique id. NULL: there is none. */
const struct short_name *short_names_find(const struct short_names *names, const char *name);

#endif
