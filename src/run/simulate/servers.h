/* Faults need nodes. If no process has a DRD_NODE, each server becomes a node, and is named by the first fixed address
 * on which it listens: 127.0.0.1:7001. A name alone does not change the run, so a stored plan repeats it without the
 * model. */
#ifndef DRD_SIMULATE_SERVERS_H
#define DRD_SIMULATE_SERVERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct machine;
struct process;
struct socket;
struct task;

struct servers {
    bool are_named;
    bool is_script_starting, is_script_held; /* start_script.h */
    uint32_t nodes;                          /* The nodes from 1 to this number are named by address. */
    struct server_stream {
        uint32_t stream, node;
    } *stream;
    size_t streams;
};

void servers_begin(struct machine *m);
bool servers_have(const struct machine *m, uint32_t node);
void servers_note_listener(struct machine *m, const struct task *t, const struct socket *s);
void servers_note_call(struct machine *m, const struct task *t);
/* The node of a process that starts a program. `name` is its DRD_NODE, or "". */
uint32_t servers_node_enter(struct machine *m, const struct process *p, const char *name);
/* False if the node could not be restarted, or if the command would end with it. */
bool servers_may_kill(const struct machine *m, uint32_t node);

#endif
