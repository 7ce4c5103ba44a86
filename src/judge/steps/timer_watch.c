#include "steps/timer_watch.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/random.h>
#include <time.h>

#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/search.h"
#include "util/text.h"
#include "util/units.h"

#define SLACK (2 * MILLISECOND) /* An event loop rounds both its clock and its timeout to milliseconds. */
/* A handler may sync a few files before it shows anything. After that long, something else may have woken it. */
#define HANDLER_MOST (50 * MILLISECOND)
#define FOREVER (UINT64_MAX / 4) /* It can be added to a time. */
#define ALARMS 16                /* A further alarm replaces the one that was set first. */

struct turn {
    uint64_t number; /* unique in the process */
    uint64_t began;  /* 0: no event has shown the time yet */
    bool has_restart, has_input;
    unsigned draws;
    struct timer_draw draw; /* the latest, unless an alarm has taken it */
};

struct waiter {
    uint64_t sequence, time; /* of the thread's latest event */
    struct turn turn;
    bool has_entered; /* TRACE_ENTER has shown the beginning of its wait. */

    struct timer_setting wait; /* its latest */
    uint64_t wait_after;       /* its last event before that wait */
    bool is_waiting, has_timed_out;
    uint64_t tick; /* the length of the latest wait that timed out without an effect on Raft */

    struct timer_setting timer; /* its first wait after a restart, if that was Raft's timer */
    uint64_t restarts;          /* as timer_watch.restarts was then */

    struct timer_setting drawn_wait; /* its latest wait of a new length just after a random number */
    uint64_t first_draw_turn;
};

struct arming {
    struct timer_setting setting;
    uint64_t turn;
    uint64_t earliest; /* libuv counts from the beginning of the turn. */
    uint64_t restarts; /* as timer_watch.restarts was after a restart in that turn; 0: it had none */
    bool is_periodic;  /* It repeats, or its own expiry has set it. */
};

/* A timer with a call of its own: libuv's, or a timerfd. A handler often sets it again before Raft shows anything. */
struct alarm {
    uint64_t key;
    struct arming present, previous;
};

struct timer_watch {
    struct map threads; /* to struct waiter */
    struct waiter *running;
    uint32_t running_number;
    uint64_t turns, restarts;
    struct flow_at restart;
    struct alarm alarm[ALARMS];
    size_t alarms;
    uint64_t clock;         /* the latest value of CLOCK_MONOTONIC that it read */
    uint64_t input;         /* the event of its latest input */
    struct timer_draw draw; /* the latest that may be a timeout */
    bool draws_again;
    uint64_t restart_draw;
    struct timer_wakeup wakeup;
};

static bool is_near(uint64_t a, uint64_t b)
{
    return number_distance(a, b) <= SLACK;
}

static struct waiter *waiter_of(struct timer_watch *w, uint32_t thread)
{
    if (w->running && w->running_number == thread)
        return w->running;
    struct waiter *t = map_get(&w->threads, thread + UINT64_C(1));
    if (!t) {
        t = xcalloc(1, sizeof *t);
        t->turn.number = ++w->turns;
        map_put(&w->threads, thread + UINT64_C(1), t);
    }
    w->running_number = thread;
    w->running = t;
    return t;
}

/* Reads a timespec or a timeval. `unit` is that of its second field. */
static uint64_t duration_read(struct trace_bytes bytes, size_t offset, uint64_t unit)
{
    uint64_t field[2];
    if (!bytes.data || bytes.length < offset + sizeof field)
        return FOREVER;
    memcpy(field, bytes.data + offset, sizeof field);
    return field[0] > INT32_MAX || field[1] > INT32_MAX ? FOREVER : field[0] * SECOND + field[1] * unit;
}

/* The program has computed an absolute deadline from its latest reading of the clock. */
static uint64_t duration_until(const struct timer_watch *w, uint64_t deadline)
{
    return w->clock && deadline != FOREVER ? deadline - MIN(deadline, w->clock) : FOREVER;
}

/* ---- random numbers ---- */

bool timer_is_draw(const struct trace_event *event)
{
    return event->code == TRACE_DRAW || event->code == SYS_getrandom;
}

/* More bytes than a word are a seed or an id. libc draws the key of its allocator without blocking. */
static bool may_be_timeout(const struct trace_event *event)
{
    if (event->code == TRACE_DRAW)
        return true;
    const bool is_word = event->result > 0 && event->result <= (int64_t)sizeof(uint64_t);
    return is_word && !(event->argument[2] & GRND_NONBLOCK);
}

static void draw_see(struct timer_watch *w, struct waiter *t, const struct trace_event *event)
{
    const struct trace_bytes name = event->field_bytes[0];
    if (!may_be_timeout(event))
        return;
    w->draw = (struct timer_draw){event->sequence, event->time, "getrandom"};
    if (event->code == TRACE_DRAW && name.data)
        snprintf(w->draw.source, sizeof w->draw.source, "%.*s", (int)MIN(name.length, sizeof w->draw.source - 1),
                 (const char *)name.data);
    t->turn.draw = w->draw;
    t->turn.draws++;
    if (!t->first_draw_turn)
        t->first_draw_turn = t->turn.number;
    w->draws_again |= t->first_draw_turn != t->turn.number;
}

/* ---- alarms ---- */

static bool is_due(const struct arming *a, const struct waiter *t, uint64_t now)
{
    if (!a->setting.sequence || a->turn == t->turn.number || !t->wait.sequence)
        return false;
    /* The recording does not show that a timer of libuv was stopped, but then the thread sleeps past it. */
    const bool was_awaited = a->setting.code != TRACE_TIMER || t->wait.due <= a->setting.due + SLACK;
    const bool is_earlier = a->setting.due + SLACK < t->wait.due - t->wait.length;
    const bool is_now = a->earliest <= t->turn.began + SLACK && now <= a->setting.due + HANDLER_MOST;
    return was_awaited && !is_earlier && is_now;
}

static struct alarm *alarm_of(struct timer_watch *w, uint64_t key)
{
    struct alarm *oldest = w->alarm;
    assert(w->alarms <= ALARMS);
    for (struct alarm *a = w->alarm; a < w->alarm + w->alarms; a++) {
        if (a->key == key)
            return a;
        if (a->present.setting.sequence < oldest->present.setting.sequence)
            oldest = a;
    }
    struct alarm *a = w->alarms < ALARMS ? &w->alarm[w->alarms++] : oldest;
    *a = (struct alarm){.key = key};
    return a;
}

static void alarm_set(struct timer_watch *w, uint64_t key, const struct trace_event *event, uint64_t length,
                      bool repeats)
{
    struct alarm *a = alarm_of(w, key);
    struct waiter *t = waiter_of(w, event->thread);
    if (a->present.turn != t->turn.number)
        a->previous = a->present;
    a->present = (struct arming){.turn = t->turn.number};
    if (!length || length >= FOREVER)
        return;

    a->present.setting = (struct timer_setting){event->sequence, length, event->time + length, .code = event->code};
    a->present.earliest = (event->code == TRACE_TIMER ? t->turn.began : event->time) + length;
    a->present.restarts = t->turn.has_restart ? w->restarts : 0;
    a->present.is_periodic = repeats || is_due(&a->previous, t, event->time);
    /* A timer whose length never changes has not used the number. */
    if (!repeats && length != a->previous.setting.length && is_near(t->turn.draw.time, event->time)) {
        a->present.setting.draw = t->turn.draw;
        t->turn.draw = (struct timer_draw){0};
    }
}

static void libuv_timer_see(struct timer_watch *w, const struct trace_event *event)
{
    const struct trace_bytes callback = event->field_bytes[3];
    if (callback.data)
        alarm_set(w, map_key(callback.data, callback.length), event, (uint64_t)event->field[1], event->field[2] != 0);
}

static void timerfd_see(struct timer_watch *w, const struct trace_event *event)
{
    const uint64_t interval = duration_read(event->input[2], 0, 1);
    const uint64_t value = duration_read(event->input[2], 2 * sizeof(uint64_t), 1);
    const uint64_t length = event->argument[1] & TIMER_ABSTIME ? duration_until(w, value) : value;
    if (event->result == 0)
        alarm_set(w, (uint64_t)event->argument[0], event, length, interval != 0);
}

static bool is_random(const struct arming *a)
{
    return a->setting.draw.sequence && (a->restarts || !a->is_periodic);
}

/* Returns how many alarms are due. If several are, the recording does not tell whose handler runs. */
static size_t alarms_read(const struct timer_watch *w, const struct waiter *t, uint64_t now, struct timer_reading *out)
{
    const struct arming *due = NULL, *pending = NULL;
    size_t dues = 0, pendings = 0;
    for (const struct alarm *alarm = w->alarm; alarm < w->alarm + w->alarms; alarm++) {
        const struct arming *a = alarm->present.turn == t->turn.number ? &alarm->previous : &alarm->present;
        if (is_due(a, t, now)) {
            due = a;
            dues++;
        } else if (is_random(a) && a->setting.due > now) {
            pending = a;
            pendings++;
        }
    }
    const bool is_only_cause = dues == 1 && !t->turn.has_input;
    if (is_only_cause && (is_random(due) || due->restarts == w->restarts))
        out->expired = due->setting;
    if (pendings == 1)
        out->pending = pending->setting;
    return dues;
}

/* ---- waits ---- */

/* 0: the call is no wait, or it only polls. The limit of a futex is not recorded. */
static uint64_t wait_length(const struct timer_watch *w, const struct trace_event *event)
{
    if (event->call == SYS_clock_nanosleep && event->argument[1] & TIMER_ABSTIME)
        return event->argument[0] == CLOCK_MONOTONIC ? duration_until(w, duration_read(event->input[2], 0, 1))
                                                     : FOREVER;
    const struct call_limit limit = call_limit(event->call, event->argument);
    if (limit.form == CALL_LIMIT_NONE || event->call == SYS_futex)
        return 0;
    if (limit.form != CALL_LIMIT_MS)
        return duration_read(event->input[limit.argument], 0, event->call == SYS_select ? 1000 : 1);
    const int32_t ms = (int32_t)event->argument[limit.argument];
    return ms < 0 ? FOREVER : (uint64_t)ms * MILLISECOND;
}

static bool has_just_drawn(const struct waiter *t)
{
    return t->turn.draws == 1 && is_near(t->turn.draw.time, t->time);
}

/* Raft's timer, if the thread's first wait after a restart has its whole length. */
static struct timer_setting timer_of_wait(const struct timer_watch *w, const struct waiter *t,
                                          struct timer_setting wait)
{
    const struct timer_setting none = {0};
    const bool is_first = !t->wait.sequence;
    if (wait.length == FOREVER || is_near(wait.length, t->tick))
        return none;

    const bool is_new_deadline = !is_near(wait.due, t->wait.due) && !is_near(wait.due, t->timer.due);
    if (!is_new_deadline)
        return none;
    if (has_just_drawn(t) && (is_first || t->turn.has_restart)) {
        if (!is_near(wait.length, t->wait.length) && !is_near(wait.length, t->timer.length))
            wait.draw = t->turn.draw;
        return wait;
    }
    /* The program may have set its deadline anywhere in the turn, so a long turn leaves the length open. */
    const bool is_prompt = is_near(w->restart.time, t->time) && (is_first || is_near(t->turn.began, t->time));
    return is_prompt ? wait : none;
}

static void wait_begin(struct timer_watch *w, struct waiter *t, const struct trace_event *event)
{
    const uint64_t length = wait_length(w, event);
    if (!length)
        return;

    /* A wait may be recorded when it ends, so the thread's previous event tells when it began. */
    const struct timer_setting wait = {event->sequence, length, t->time + length, .code = event->call};
    const bool follows_restart = t->turn.has_restart || t->sequence >= w->restart.sequence;
    if (t->has_timed_out && !t->turn.has_restart)
        t->tick = t->wait.length;
    if (t->restarts != w->restarts && follows_restart) {
        t->timer = timer_of_wait(w, t, wait);
        t->restarts = w->restarts;
    } else if (wait.due > t->timer.due + SLACK) {
        t->timer = (struct timer_setting){0};
    }
    if (t->turn.has_restart && t->turn.draws == 1)
        w->restart_draw = t->turn.draw.sequence;
    if (has_just_drawn(t) && !is_near(wait.length, t->wait.length) && !is_near(wait.due, t->wait.due)) {
        t->drawn_wait = wait;
        t->drawn_wait.draw = t->turn.draw;
    }
    t->wait = wait;
    t->wait_after = t->sequence;
    t->is_waiting = true;
}

static void wait_end(struct timer_watch *w, struct waiter *t, const struct trace_event *event)
{
    t->is_waiting = false;
    t->has_timed_out = trace_timed_out(event);
    t->turn = (struct turn){.number = ++w->turns};
    if (!t->has_timed_out)
        return;

    w->wakeup = (struct timer_wakeup){event->sequence, .draw = w->draw};
    if (!w->alarms && t->drawn_wait.draw.sequence && is_near(t->drawn_wait.due, t->wait.due))
        w->wakeup = (struct timer_wakeup){event->sequence, t->drawn_wait.draw, .is_of_timer = true};
    for (const struct alarm *a = w->alarm; a < w->alarm + w->alarms; a++) {
        if (a->present.setting.draw.sequence && is_near(a->present.setting.due, t->wait.due))
            w->wakeup = (struct timer_wakeup){event->sequence, a->present.setting.draw, .is_of_timer = true};
    }
}

static void call_see(struct timer_watch *w, struct waiter *t, const struct trace_event *event)
{
    const bool enters = event->code == TRACE_ENTER;
    if (enters || !t->has_entered)
        wait_begin(w, t, event);
    t->has_entered = enters;
    if (enters)
        return;

    if (t->is_waiting) {
        wait_end(w, t, event);
    } else if (trace_heard(event)) {
        t->turn.has_input = true;
        w->input = event->sequence;
        w->wakeup = (struct timer_wakeup){0};
    }
}

/* ---- the watch ---- */

void timer_watch_see(struct timer_watch *w, const struct trace_event *event)
{
    if (event->code == TRACE_TIME || event->code == TRACE_SWITCH) /* These may precede the record of a wait. */
        return;
    struct waiter *t = waiter_of(w, event->thread);
    if (!t->turn.began)
        t->turn.began = event->time;

    switch (event->code) {
    case TRACE_CLOCK:
        if (event->field[0] == CLOCK_MONOTONIC)
            w->clock = (uint64_t)event->field[1] * SECOND + (uint64_t)event->field[2];
        break;
    case TRACE_THREAD_EXIT:
        free(map_remove(&w->threads, event->thread + UINT64_C(1)));
        w->running = NULL;
        return;
    case TRACE_DRAW:
    case SYS_getrandom: draw_see(w, t, event); break;
    case TRACE_TIMER: libuv_timer_see(w, event); break;
    case SYS_timerfd_settime: timerfd_see(w, event); break;
    default:
        if (event->code >= 0 || event->code == TRACE_ENTER)
            call_see(w, t, event);
    }
    t->sequence = event->sequence;
    t->time = event->time;
}

void timer_watch_restart(struct timer_watch *w, const struct flow_at *at)
{
    struct waiter *t = waiter_of(w, at->thread);
    w->restart = *at;
    w->restarts++;
    t->turn.has_restart = true;
    for (struct alarm *a = w->alarm; a < w->alarm + w->alarms; a++) {
        if (a->present.turn == t->turn.number)
            a->present.restarts = w->restarts;
    }
}

struct timer_reading timer_watch_read(struct timer_watch *w, const struct flow_at *at)
{
    struct waiter *t = waiter_of(w, at->thread);
    struct timer_reading r = {0};
    if (!t->turn.began)
        t->turn.began = at->time;
    if (w->restart_draw == (w->wakeup.sequence ? w->wakeup.draw.sequence : w->draw.sequence))
        r.restart_draw = w->restart_draw;

    const size_t alarms_due = alarms_read(w, t, at->time, &r);
    /* A runtime sleeps for microseconds while it spins. */
    const bool has_slept = t->has_timed_out && t->wait.length >= MILLISECOND;
    const bool is_awake = at->time <= t->wait.due + HANDLER_MOST;
    r.has_timed_out = (alarms_due || (has_slept && is_awake)) && w->input <= t->wait_after;
    if (w->alarms || !t->timer.sequence || t->restarts != w->restarts) /* With alarms, a wait only serves them. */
        return r;

    const bool has_expired = t->has_timed_out && is_awake && is_near(t->wait.due, t->timer.due);
    if (has_expired && !t->turn.has_input)
        r.expired = t->timer;
    else if (t->timer.due > at->time)
        r.pending = t->timer;
    return r;
}

struct timer_wakeup timer_watch_wakeup(const struct timer_watch *w)
{
    return w->wakeup;
}

bool timer_watch_draws_again(const struct timer_watch *w)
{
    return w->draws_again;
}

struct timer_watch *timer_watch_create(void)
{
    return xcalloc(1, sizeof(struct timer_watch));
}

void timer_watch_destroy(struct timer_watch *w)
{
    if (!w)
        return;
    map_free(&w->threads);
    free(w);
}
