/* Joins the writes that a hook reports into the steps of their node.
 *
 * The state between two writes of one step means nothing: a follower may raise its commit index before it replaces an
 * entry, and may delete entries only to append them again. So a step lasts until the process sends, or its thread
 * waits, or another thread or node is written. A second change of the term, the vote or the role begins a new step,
 * because the step would hide the first change. So do a long pause, and the end of a leader's term.
 *
 * A step is *unfinished* if the node is still loading its state, or if its log is shorter than before. A sample of
 * that would accuse a correct node. So what other threads do ends such a step only after some time. */
#ifndef DRD_PRINTED_WATCH_STEPS_H
#define DRD_PRINTED_WATCH_STEPS_H

#include <jansson.h>

#include "printed/state_line.h"
#include "printed/state_output.h"
#include "util/map.h"

/* A thread that hands its messages to another thread shows no end of its step. One pass through a handler takes a few
 * milliseconds, and heartbeats come 50 ms or more apart. */
#define WATCH_STEP_NS 50000000

/* Set the first two members, and leave the rest zero. */
struct watch_steps {
    void *context;
    /* `at` is the step's last write. `line` has a problem if it cannot be used. */
    void (*step)(void *context, const struct flow_at *at, struct state_line *line, bool is_usable);

    struct map nodes;         /* by watch_object_key */
    struct map first_process; /* by id */
    struct map newest;        /* by process and id */
    struct map stacks;        /* each text once */
    struct watched_node **open;
    size_t opens;
    bool has_twins; /* An object went on after a newer one had taken its id. This outlasts watch_steps_finish. */
};

/* `hooked` is the hook's line, and `state` has its chosen fields. This function takes `state` over. */
void watch_steps_see(struct watch_steps *all, const struct flow_at *at, const json_t *hooked, json_t *state);
void watch_steps_see_call(struct watch_steps *all, const struct flow_at *at, enum output_call call);
/* Reports the open steps, and leaves `all` ready for another reading. */
void watch_steps_finish(struct watch_steps *all);

#endif
