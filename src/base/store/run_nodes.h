/* Who takes part: the nodes of a run, and the processes that they ran as. */
#ifndef DRD_STORE_RUN_NODES_H
#define DRD_STORE_RUN_NODES_H

#include "store/store.h"
#include "util/map.h"

#define RUN_NODES_EVENT 128 /* room for the name of an event */

struct run_nodes {
    const struct store_process *process; /* not owned */
    size_t processes;
    const char **name; /* of each node, in order of its first process */
    char (*word)[64];  /* the same as one word of printable ASCII, no two alike */
    size_t count;
    uint32_t *node; /* of each process, in the order of `process` */
    size_t outer;   /* Nodes from this one on are inside a process, which is a node of its own. */
    struct run_inner {
        char *name;
        uint32_t host; /* the node of its process */
    } *inner;
    struct map members; /* to 1 + the node */
};

/* A Raft node as facts name it. */
struct run_member {
    uint32_t process; /* 0: the one in which it ran last */
    uint32_t group;
    const char *id;
};

void run_nodes_init(struct run_nodes *c, const struct store_process *process, size_t processes);
void run_nodes_fini(struct run_nodes *c);
/* Makes the member the node of this name. If there is none, it adds an inner node that is called `word`. */
void run_nodes_add_member(struct run_nodes *c, const struct run_member *member, const char *name, const char *word);
int run_node_of_member(const struct run_nodes *c, const struct run_member *member); /* -1: it was not added */
bool run_node_is_inner(const struct run_nodes *c, int node);
size_t run_node_host(const struct run_nodes *c, size_t node); /* the node itself, unless it is an inner one */
const struct store_process *run_node_process(const struct run_nodes *c, uint32_t number); /* NULL if there is none */
int run_node_of(const struct run_nodes *c, uint32_t number);                              /* -1: no such process */
/* "n2@4711" */
const char *run_node_event(const struct run_nodes *c, uint32_t number, uint64_t sequence, char out[RUN_NODES_EVENT]);
/* The same, but an inner node gives the event its own name. */
const char *run_node_own_event(const struct run_nodes *c, int node, uint32_t number, uint64_t sequence,
                               char out[RUN_NODES_EVENT]);

#endif
