/* Go's timers are in its runtime, so a replay breaks where they are set and where they fire. The timers of other
 * languages are system calls that wait. */
#include "diagnose/timers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "program/owner.h"
#include "trace/numbers.h"
#include "util/alloc.h"

#define TIMERS_MOST 20000
#define WAITS_MOST 200
#define LATENESS 3000000u /* ns by which Go's scheduler may run a timer late */
#define OLD_TIMER_WHEN 8  /* its offset in a runtime.timer before Go 1.23 */

enum go_role {
    GO_SLEEPS,
    GO_SETS_DURATION,
    GO_SETS_TIME,
    GO_STARTS_TIMER, /* before Go 1.23 */
    GO_FIRES,
    GO_RUNS_CALLBACK,
};

static const struct go_function {
    const char *name;
    enum go_role role;
    unsigned argument; /* the word with the time, or with the callback */
} go_functions[] = {
    {"time.Sleep", GO_SLEEPS, 0},
    {"time.newTimer", GO_SETS_TIME, 0},
    {"time.resetTimer", GO_SETS_TIME, 1},
    {"time.modTimer", GO_SETS_TIME, 1},
    {"time.startTimer", GO_STARTS_TIMER, 0},
    {"internal/poll.runtime_pollSetDeadline", GO_SETS_DURATION, 1},
    {"time.sendTime", GO_FIRES, 0},
    {"runtime.netpolldeadlineimpl", GO_FIRES, 0},
    {"time.goFunc", GO_RUNS_CALLBACK, 1},
};
#define GO_FUNCTIONS (sizeof go_functions / sizeof *go_functions)

/* Three digits: the time between the program's reading of the clock and ours is not part of the timer. */
static uint64_t length_round(uint64_t ns)
{
    uint64_t unit = 1;
    while (ns / unit >= 1000)
        unit *= 10;
    return (ns + unit / 2) / unit * unit;
}

static void go_timer_add(struct timers *t, struct inspector *in, const struct go_function *f, uint64_t from,
                         uint64_t to)
{
    const uint64_t now = inspector_now(in);
    uint64_t value = inspector_argument(in, f->argument);
    if (f->role == GO_STARTS_TIMER)
        value = inspector_word(in, value + OLD_TIMER_WHEN);
    const bool is_relative = f->role == GO_SLEEPS || f->role == GO_SETS_DURATION;
    const uint64_t ends = is_relative ? now + value : value - in->begin;
    if ((int64_t)value <= 0 || ends <= now || ends < from || ends > to)
        return;

    struct timer *timer = ARRAY_ADD(t->timer, t->count);
    *timer = (struct timer){.task = inspector_task(in),
                            .event = in->stop->event,
                            .ns = length_round(ends - now),
                            .ends = ends,
                            .is_sleep = f->role == GO_SLEEPS,
                            .has_fired = f->role == GO_SLEEPS};
    inspector_trace(in, false, &timer->trace);
}

/* The layout of a timer differs between versions of Go, so it is recognized by the time at which it was due. */
static void go_timer_fired(struct timers *t, struct inspector *in, const struct go_function *f)
{
    const uint64_t now = inspector_now(in);
    const uint64_t task = inspector_task(in);
    struct timer *due = NULL;
    for (struct timer *timer = t->timer; timer < t->timer + t->count; timer++) {
        /* Since Go 1.23 a channel's timer fires only when its goroutine looks at the channel. */
        const bool is_due = timer->ends <= now && (now - timer->ends < LATENESS || timer->task == task);
        if (is_due && !timer->has_fired && (!due || timer->ends > due->ends))
            due = timer;
    }
    if (!due)
        return;

    due->has_fired = true;
    if (f->role != GO_RUNS_CALLBACK)
        return;

    const char *name = inspector_go_name(in, inspector_word(in, inspector_argument(in, f->argument)));
    const char *wrapper = strstr(name, "-fm");
    if (go_function_owner(in->go, name) != CODE_RUNTIME && !strstr(name, ".func"))
        snprintf(due->callback, sizeof due->callback, "%.*s", (int)(wrapper ? wrapper - name : 127), name);
}

static void go_timers_read(struct timers *t, struct inspector *in, uint64_t from, uint64_t until)
{
    for (size_t i = 0; i < GO_FUNCTIONS; i++)
        inspector_point(in, (struct tracer_point){.address = inspector_go_function(in, go_functions[i].name)}, i);
    while (t->count < TIMERS_MOST && inspector_next_hit(in, until)) {
        const struct go_function *f = &go_functions[inspector_hit_tag(in, 0)];
        if (f->role < GO_FIRES)
            go_timer_add(t, in, f, from, in->time[until]);
        else if (inspector_now(in) >= from)
            go_timer_fired(t, in, f);
    }
    inspector_keep_points(in, 0);
    t->is_cut = t->count == TIMERS_MOST;

    size_t kept = 0;
    for (size_t i = 0; i < t->count; i++)
        if (t->timer[i].has_fired)
            t->timer[kept++] = t->timer[i];
    t->count = kept;
}

/* ---- system calls ---- */

static bool is_sleep(const struct trace_event *event)
{
    return event->code == SYS_nanosleep || event->code == SYS_clock_nanosleep;
}

static bool has_expired(const struct trace_event *event)
{
    return trace_timed_out(event) || (event->code == SYS_futex && event->complete && event->result == -ETIMEDOUT);
}

static void waits_list(struct timers *t, struct inspector *in, uint64_t from, uint64_t until)
{
    uint64_t *ran = NULL; /* by thread: the time of its latest call */
    size_t threads = 0;
    struct trace_event event;
    struct stream *stream = stream_open(in->store, in->number, NULL);
    while (stream && t->count < WAITS_MOST && stream_next(stream, &event, NULL) > 0 && event.sequence < until) {
        /* A call has the time of its beginning, unless other threads ran meanwhile. A time stamp follows it. */
        const uint64_t ends = in->time[event.sequence + 1];
        while (threads <= event.thread)
            *ARRAY_ADD(ran, threads) = in->time[event.sequence];
        if (has_expired(&event) && ends >= from && ends > ran[event.thread])
            *ARRAY_ADD(t->timer, t->count) = (struct timer){.task = event.thread + 1,
                                                            .event = event.sequence,
                                                            .ns = length_round(ends - ran[event.thread]),
                                                            .ends = ends,
                                                            .is_sleep = is_sleep(&event),
                                                            .has_fired = true};
        if (event.code != TRACE_SWITCH && event.code != TRACE_TIME)
            ran[event.thread] = event.code >= 0 ? ends : in->time[event.sequence];
    }
    t->is_cut = t->count == WAITS_MOST;
    stream_close(stream);
    free(ran);
}

void timers_read(struct timers *t, struct inspector *in, uint64_t from, uint64_t until)
{
    *t = (struct timers){0};
    if (in->go) {
        go_timers_read(t, in, from, until);
        return;
    }
    waits_list(t, in, from, until);
    for (size_t i = 0; i < t->count && inspector_goto(in, t->timer[i].event); i++)
        inspector_trace(in, false, &t->timer[i].trace);
}

void timers_fini(struct timers *t)
{
    free(t->timer);
    *t = (struct timers){0};
}
