/* The simulator's side of a service's operator. An action is the step `operate NODE ACTION`, which a plan has or the
 * seed draws. drd_workload carries it out, and asks these questions at the socket of `drd fault`:
 *
 *   offer NODE ACTIONS   The operator can do this set of actions, as bits, to the node.
 *   action               "ok STEP" for the next step that is due, or "no"
 *   planned              "ok" while the plan has a fault to come, and otherwise "no"
 *   faults NS            The model's faults continue for at least this time.
 *   work                 "ok EVENTS": what the run has cost so far
 *   hold NODE            No fault restarts the node any more. "ok PID..." lists its processes.
 *   release NODE         ends that
 *   set NODE NAME=VALUE  sets a variable for the node's next starts, and `extend NODE TEXT` appends to it
 *   made NODE            "ok PATH" for a file that the node has made, or "no"
 *   inherited NODE       "ok PATH" for a file from before the run that it has changed, or "no"
 *   compacted NODE N     "ok" if its files show a compaction since the last such question, N writes ago */
#ifndef DRD_SIMULATE_OPERATOR_H
#define DRD_SIMULATE_OPERATOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/fault.h"

struct machine;
struct process;

struct operator_state {
    struct fault *due; /* all steps so far */
    size_t dues, taken;
    size_t turn, drawn; /* the place in the seed's row of actions, and how many it gave */
    uint64_t ended_events, written_bytes;
};

struct operated_node {
    unsigned offered, restarts;
    bool is_held;
    bool is_new; /* It was emptied, and does not listen yet. A kill could interrupt its user's set-up. */
    struct file_look *look;
};

/* ---- operator.c ---- */

bool operator_question_serve(struct machine *m, const char *line, char *answer, size_t size); /* false: none of these */
bool operator_allows(const struct machine *m, const struct fault *f, uint32_t node, struct drd_error *e);
void operator_note_listener(struct machine *m, uint32_t node);
void operator_note_end(struct machine *m, const struct process *p);
void operator_fini(struct machine *m);

/* ---- operator_turn.c ---- */

void operator_turn_next(struct machine *m); /* The operator is idle. Draws its next action, if the seed has one. */

#endif
