/* Finds raft_step.timer. Facts tell when Raft restarts a node's timer, and steps/timer_watch.h finds that timer among
 * the events. Only steps.c uses this. */
#ifndef DRD_STEPS_STEP_TIMER_H
#define DRD_STEPS_STEP_TIMER_H

#include "steps/steps.h"

struct step_timers {
    struct map processes;
    struct map drawing;            /* the set of processes for which timer_watch_draws_again holds */
    struct timed_process *running; /* that of the latest event */
    struct timed_node *node;
    size_t nodes;
    bool has_leader;    /* Some node has led. */
    bool shows_hearing; /* Some node was seen to hear from a leader. */
};

void step_timers_fini(struct step_timers *all);
/* As in raft_tap. */
void step_timers_event(struct step_timers *all, const struct trace_event *event);
void step_timers_arrival(struct step_timers *all, const struct flow_at *at, uint32_t sender);
/* Gets each fact after it has joined `step`, which may be NULL. `changes` and `now` are as for step_may_cause. */
void step_timers_fact(struct step_timers *all, const struct raft_observation *seen, struct raft_step *step,
                      unsigned changes, const struct step_state *now);
/* Decides what the timer meant to the finished step. */
void step_timer_finish(const struct step_timers *all, struct raft_step *step);

#endif
