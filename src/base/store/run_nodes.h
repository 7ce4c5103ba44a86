/* Who takes part: the nodes of a run, and the processes that they ran as. */
#ifndef DRD_STORE_RUN_NODES_H
#define DRD_STORE_RUN_NODES_H

#include "store/store.h"

#define RUN_NODES_EVENT 128 /* room for the name of an event */

struct run_nodes {
    const struct store_process *process; /* not owned */
    size_t processes;
    const char **name; /* of each node, in order of its first process */
    char (*word)[64];  /* the same as one word of printable ASCII, no two alike */
    size_t count;
    uint32_t *node; /* of each process, in the order of `process` */
};

void run_nodes_init(struct run_nodes *c, const struct store_process *process, size_t processes);
void run_nodes_fini(struct run_nodes *c);
const struct store_process *run_node_process(const struct run_nodes *c, uint32_t number); /* NULL if there is none */
int run_node_of(const struct run_nodes *c, uint32_t number);                              /* -1: no such process */
/* "n2@4711" */
const char *run_node_event(const struct run_nodes *c, uint32_t number, uint64_t sequence, char out[RUN_NODES_EVENT]);
/* The name of a process's node as one word. "?" if there is none. */
const char *run_node_word(const struct run_nodes *c, uint32_t number);

#endif
