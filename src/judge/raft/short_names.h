/* Short names for the nodes of a run: "n0" for "raft.test#1/0". People read and type them. JSON and fingerprints have
 * only the long names.
 *
 * A node that is a process keeps a name that its user gave it. Other nodes are named after their program's own ids:
 * "n0" for 0, "S-1" for S-1, and "n0.2" for the second member that has the id 0. A node without a short id keeps a
 * short process name, or else gets the first free name of "n1", "n2", ... No short name is the name of a process.
 *
 * All incarnations of a member have one name, and their events are numbered through. Earlier releases gave each process
 * its own name, and shortened only long names. Commands accept those former names, and the steps in JSON and SQL have
 * them. */
#ifndef DRD_RAFT_SHORT_NAMES_H
#define DRD_RAFT_SHORT_NAMES_H

#include "protocol/protocol.h"

#define SHORT_NAME_SIZE 24

struct raft_model;

struct short_name {
    char node[RAFT_NODE_NAME];    /* as raft_node has it */
    char id[RAFT_NODE_NAME];      /* "" if it is not known */
    char name[SHORT_NAME_SIZE];   /* "": the long name */
    char former[SHORT_NAME_SIZE]; /* in JSON and SQL; "": the long name */
    uint32_t process;             /* the first with this long name */
    uint64_t event_base;          /* the events of the member's earlier incarnations that have other long names */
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
/* The first incarnation with this short, long or former name, or with this unique id. NULL: there is none. */
const struct short_name *short_names_find(const struct short_names *names, const char *name);
/* Whether a user means this incarnation by a name that short_names_find knows. */
bool short_names_select(const struct short_names *names, const char *name, const struct short_name *n);
/* Writes "n0@4711" for an event of a process, and of the node with this long name, which may be "". */
void short_names_event(const struct short_names *names, const char *node, const struct store_process *p,
                       uint64_t sequence, char *out, size_t size);
/* A copy of a text, with short names for the nodes and their events. The caller frees it. */
char *short_names_apply(const struct short_names *names, const char *text);
/* From now on, the nodes have the names of JSON and SQL. */
void short_names_use_former(struct short_names *names);

#endif
