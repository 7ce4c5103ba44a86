/* Nodes and events as a user names them. A node is the name of a process, or a Raft node's short name, long name or id
 * (raft/short_names.h). Only a name that no process has makes DRD read the run. */
#ifndef DRD_VIEWS_NODE_NAMES_H
#define DRD_VIEWS_NODE_NAMES_H

#include "protocol/protocol.h"
#include "steps/steps.h"
#include "store/store.h"
#include "util/args.h"
#include "views/run_view.h"

#define NODE_NAME_SIZE 256

struct named_node {
    char node[NODE_NAME_SIZE];    /* "raft.test#1/0" */
    char process[NODE_NAME_SIZE]; /* "raft.test#1"; the same as `node` unless the node shares its process */
    char id[RAFT_NODE_NAME];      /* in the protocol, if the node was not named by its process */
    uint64_t event_base;          /* the number of its first event, under the name that was given */
};

struct named_nodes {
    struct named_node *item; /* The caller frees it. */
    size_t count;
    bool is_one_member;              /* Set by the caller. Otherwise "n2" also means n2.1 and n2.2. */
    const struct short_names *known; /* NULL: they are read from the run */
};

/* Adds the node once for each name that its processes had. If there is no such node, `e` lists the nodes of the run. */
bool named_nodes_add(struct store *s, const char *name, struct named_nodes *out, struct drd_error *e);
bool named_nodes_have(const struct named_nodes *all, const struct store_process *p);
/* Only the first of those. */
bool named_node_find(struct store *s, const char *name, struct named_node *out, struct drd_error *e);
/* The same for a caller that has a model, and so saves a pass over the run. */
bool named_node_resolve(struct store *s, const struct short_names *known, const char *name, struct named_node *out,
                        struct drd_error *e);
/* As event_find, for any name of the node, and for a step: "n3@412.17". It does not check that the part exists. */
bool named_step_find(struct store *s, const char *name, struct step_at *out, struct drd_error *e);
/* The same for a caller that has a model, and so saves a pass over the run. */
bool named_step_resolve(struct store *s, const struct short_names *known, const char *name, struct step_at *out,
                        struct drd_error *e);
/* Probes may add nodes. Call this before building that model, with each name of a node or a step that the user gave. */
void named_step_prepare(const struct run_view *run, const char *name);
/* As named_step_find, for a command that works on system calls. A step stands for its event. */
bool named_event_find(struct store *s, const char *name, uint32_t *process, uint64_t *sequence, struct drd_error *e);
/* For commands that select whole processes: sets `wanted` for the processes of these nodes, and warns if
 * a process has other nodes too. */
bool named_nodes_to_processes(const struct run *run, const struct args_list *names, bool *wanted, struct drd_error *e);

#endif
