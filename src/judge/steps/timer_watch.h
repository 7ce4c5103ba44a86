/* The timers, waits and random numbers of one process, from its events.
 *
 * Most waits that time out are no timeout of Raft: they are a tick, or what was left of a timer after an interruption.
 * So the caller reports when Raft restarts its timer, and only a timer that was set then has a length.
 *
 * A *turn* is what a thread does between two waits. Times are in ns. */
#ifndef DRD_STEPS_TIMER_WATCH_H
#define DRD_STEPS_TIMER_WATCH_H

#include "flow/flow.h"

/* Event 0 starts a process, so 0 means that there is no such event. */
struct timer_draw {
    uint64_t sequence, time;
    char source[24]; /* "rand" */
};

struct timer_setting {
    uint64_t sequence, length, due;
    int32_t code; /* of the event that set it */
    struct timer_draw draw;
};

/* What the watch knows at one event. */
struct timer_reading {
    struct timer_setting expired; /* Raft's timer, if it has just expired */
    struct timer_setting pending; /* or if it still runs */
    bool has_timed_out;           /* The thread's wait has just timed out, and no input came since it began. */
    uint64_t restart_draw;        /* the latest random number, if it was the only one in the turn of a restart */
};

/* The latest wait of any thread that timed out, if no input came since. */
struct timer_wakeup {
    uint64_t sequence;
    struct timer_draw draw; /* that of the timer which was due, or else the latest */
    bool is_of_timer;
};

struct timer_watch *timer_watch_create(void);
void timer_watch_destroy(struct timer_watch *w); /* accepts NULL */
void timer_watch_see(struct timer_watch *w, const struct trace_event *event);
/* For both of these, `at` is the event that the watch sees next. */
void timer_watch_restart(struct timer_watch *w, const struct flow_at *at);
struct timer_reading timer_watch_read(struct timer_watch *w, const struct flow_at *at);
struct timer_wakeup timer_watch_wakeup(const struct timer_watch *w);
/* Whether a thread has drawn in two of its turns, as a node does that draws each timeout. Otherwise the process may
 * only have read seeds, and no event shows what it made of them. */
bool timer_watch_draws_again(const struct timer_watch *w);

bool timer_is_draw(const struct trace_event *event);

#endif
