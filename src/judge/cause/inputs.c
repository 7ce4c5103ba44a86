/* What the recording knows beside Raft: every draw, every clock read, every wait of a node. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cause/cause.h"
#include "steps/timer_watch.h"
#include "store/descriptors.h"
#include "store/store.h"
#include "trace/numbers.h"
#include "util/text.h"

/* How far back a draw is looked for. A node that draws less often than that draws for something else. */
#define EVENTS_BACK 50000
#define EVENTS_AFTER 1000

/* Events from `first` up to but without `last`. */
static bool events_each(struct store *s, uint32_t process, uint64_t first, uint64_t last,
                        void (*fn)(void *context, const struct trace_event *event), void *context, struct drd_error *e)
{
    struct trace_event event;
    struct stream *st = stream_open(s, process, e);
    int more = st ? stream_seek(st, first, e) : -1;
    while (more > 0 && (more = stream_next(st, &event, e)) > 0 && event.sequence < last)
        fn(context, &event);
    stream_close(st);
    return more >= 0;
}

/* --- the draw behind a timer --- */

static void timer_event(void *watch, const struct trace_event *event)
{
    timer_watch_see(watch, event);
}

static bool timer_add(struct chain_step *step, struct store *s, const struct store_process *p, struct drd_error *e)
{
    struct timer_watch *watch = timer_watch_create();
    uint64_t first = step->at.sequence > EVENTS_BACK ? step->at.sequence - EVENTS_BACK : 0;
    char name[96];
    const uint64_t at = step->at.sequence;
    bool is_read = events_each(s, p->number, first, at, timer_event, watch, e);
    const struct timer_wakeup wakeup = timer_watch_wakeup(watch);
    /* A candidate may draw its next timeout after it has sent its requests. */
    is_read = is_read && events_each(s, p->number, at, at + EVENTS_AFTER, timer_event, watch, e);
    const bool may_be_seed = !timer_watch_draws_again(watch);
    timer_watch_destroy(watch);
    if (!is_read || !wakeup.sequence)
        return is_read;
    step->waited = wakeup.sequence;
    sentence_say(&step->says, "; its election timer had fired");
    if (!wakeup.draw.sequence || may_be_seed)
        return true;
    step->drawn = wakeup.draw.sequence;
    event_name(p, step->drawn, name, sizeof name);
    sentence_say(&step->says, wakeup.is_of_timer ? " (timeout chosen at {} with {})" : " (last random number at {}, from {})",
                 say_event(name), say_text(wakeup.draw.source));
    return true;
}

/* --- what an apply took from outside --- */

struct taken {
    uint64_t sequence; /* UINT64_MAX: nothing */
    enum chain_took took;
    char what[80];
    bool after, ended; /* looked for from the step on, up to the next wait; else before the step */
    struct descriptors *descriptors;
};

static void taken_set(struct taken *t, const struct trace_event *event, enum chain_took took, const char *what,
                      const char *name)
{
    t->sequence = event ? event->sequence : UINT64_MAX;
    t->took = took;
    snprintf(t->what, sizeof t->what, "%s%s", what, name);
}

/* The window begins anew: what came before went into something else. */
static void taken_nothing(struct taken *t)
{
    taken_set(t, NULL, CHAIN_TOOK_NOTHING, "", "");
}

/* Peers and clients are read by the same call: only what was opened by a name is a file. What a node hears is what it acts
 * on, and what it took before that went into something else. */
static void taken_read(struct taken *t, const struct trace_event *event)
{
    const struct open_file *file = descriptors_get(t->descriptors, descriptors_user(event), event->argument[0]);
    if (file && file->kind == OPEN_FILE)
        taken_set(t, event, CHAIN_TOOK_FILE, "read the file ", text_base_name(file->path));
    else if (!t->after)
        taken_nothing(t);
}

/* Event loops read the monotonic clock all the time: it counts where nothing else does. */
static void taken_clock(struct taken *t, const struct trace_event *event)
{
    if (event->field[0] == CLOCK_REALTIME)
        taken_set(t, event, CHAIN_TOOK_DAY, "read the clock", "");
    else if (!t->after && t->took == CHAIN_TOOK_NOTHING)
        taken_set(t, event, CHAIN_TOOK_OTHER, "read the monotonic clock", "");
}

/* A turn of an event loop ends where it asks what is next, whatever it finds. */
static bool is_wait(const struct trace_event *event)
{
    switch (event->code) {
    case SYS_poll: case SYS_ppoll: case SYS_select: case SYS_pselect6: case SYS_epoll_wait: case SYS_epoll_pwait: case SYS_epoll_pwait2:
    case SYS_io_getevents: case SYS_io_pgetevents:
        return true;
    default:
        return trace_timed_out(event);
    }
}

static void taken_event(void *context, const struct trace_event *event)
{
    struct taken *t = context;
    bool waits = is_wait(event);
    t->ended |= t->after && waits;
    if (t->ended)
        return;
    descriptors_see(t->descriptors, event);
    if (timer_is_draw(event))
        taken_set(t, event, CHAIN_TOOK_DRAW, "read a random number", "");
    else if (event->code == TRACE_TSC)
        taken_set(t, event, CHAIN_TOOK_OTHER, "read the processor's time stamp", "");
    else if (event->code == TRACE_CLOCK)
        taken_clock(t, event);
    else if (call_gets_from(event->code, event->argument) == 0)
        taken_read(t, event);
    else if (waits || (event->code == TRACE_MARK && !t->after) ||
             (event->code == TRACE_TIMER && t->took == CHAIN_TOOK_DRAW)) /* what it drew was the time of that timer */
        taken_nothing(t);
}

static void marked_event(void *context, const struct trace_event *event)
{
    *(bool *)context = event->code == TRACE_MARK;
}

static bool taken_find(struct taken *t, struct store *s, uint32_t process, uint64_t at, bool marked, struct drd_error *e)
{
    t->descriptors = descriptors_create(NULL);
    bool good = events_each(s, process, at > EVENTS_BACK ? at - EVENTS_BACK : 0, at, taken_event, t, e);
    if (good && !marked) {
        taken_nothing(t);
        t->after = true;
        good = events_each(s, process, at + 1, at + EVENTS_AFTER, taken_event, t, e);
    }
    descriptors_destroy(t->descriptors);
    return good;
}

/* A mark of an apply stands behind it. Without marks the cause is the event by which the node learnt that it may apply, and
 * the other steps are answers that tell the state later. */
static bool taken_add(struct chain_step *step, bool cause, struct store *s, const struct store_process *p,
                      struct drd_error *e)
{
    struct taken t = {.sequence = UINT64_MAX};
    uint64_t at = step->at.sequence;
    bool marked = false;
    char name[96];
    if (!events_each(s, p->number, at, at + 1, marked_event, &marked, e))
        return false;
    if (!marked && !cause)
        return true;
    if (!taken_find(&t, s, p->number, at, marked, e))
        return false;
    if (t.sequence == UINT64_MAX)
        return true;
    if (t.took == CHAIN_TOOK_DRAW)
        step->drawn = t.sequence;
    step->taken = t.sequence;
    step->took = t.took;
    event_name(p, t.sequence, name, sizeof name);
    sentence_say(&step->says, marked ? "; just before, it {} at {}" : "; before it waited again, it {} at {}",
                 say_text(t.what), say_event(name));
    return true;
}

bool inputs_add(struct cause *c, const struct run *run, struct drd_error *e)
{
    for (size_t i = 0; i < c->steps; i++) {
        const struct store_process *p = store_process_find(run->process, run->processes, c->step[i].at.process);
        bool cause = c->step[i].at.order == c->rule_break->at.order;
        c->step[i].waited = c->step[i].drawn = CHAIN_NOTHING;
        if (p && c->step[i].timer && !timer_add(&c->step[i], run->store, p, e))
            return false;
        if (p && c->step[i].applies && !taken_add(&c->step[i], cause, run->store, p, e))
            return false;
    }
    return true;
}
