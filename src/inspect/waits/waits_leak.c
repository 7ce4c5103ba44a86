/* The goroutines that a leak check found, and who could have woken them. */
#include <string.h>

#include "util/text.h"
#include "waits/waits_inspection.h"

#define MAIN_GOROUTINE 1

/* A report that lists goroutines has left out those that the project accepts. */
static bool is_reported(const struct waits *w, uint64_t id)
{
    for (size_t i = 0; i < w->reports; i++)
        if (w->reported[i] == id)
            return true;
    return !w->reports;
}

static bool is_of_go_itself(const struct replay_frame *started)
{
    return text_starts(started->function, "runtime.") || text_starts(started->function, "testing.") ||
           text_starts(started->function, "os/signal.") || text_starts(started->function, "unique.");
}

static struct replay_frame start_of(struct inspection *in, const struct goroutine *g)
{
    const struct stack_trace trace = {.pc = {g->started - 1}, .depth = g->started != 0};
    const struct stack_frame *frame;
    return unwinder_name(in->unwinder, &trace, &frame) ? frame->frame : (struct replay_frame){0};
}

/* A goroutine of the standard library, such as that of an idle HTTP connection, is known by its outermost function. */
static void library_frame_take(struct inspection *in, struct wait_task *t)
{
    const struct stack_frame *frame;
    for (size_t i = unwinder_name(in->unwinder, &t->trace, &frame); i-- > 0 && !t->waiter.frames;) {
        const char *function = frame[i].frame.function;
        if (!text_starts(function, "runtime.") && !strstr(function, ".gowrap"))
            t->waiter.frame[t->waiter.frames++] = frame[i].frame;
    }
}

static void waker_watch(struct inspection *in, struct wait_task *t, uint64_t address, enum wait_role role)
{
    struct watch *w = task_watch(in, t, WATCH_WAKERS, address, role, false);
    if (w)
        w->waker = role;
    else
        t->waiter.has_no_waker = false;
}

static void wakers_watch(struct inspection *in, struct wait_task *t, const struct goroutine *g)
{
    const int memory = tracer_memory(in->tracer);
    struct goroutine_channel channel[TASK_WATCHES + 1];
    const size_t channels = goroutine_channels(&in->go, memory, g, channel, TASK_WATCHES + 1);
    const uint64_t condition = t->waiter.kind == WAIT_CONDITION ? goroutine_condition(&in->go, memory, g) : 0;

    t->waiter.has_no_waker = channels <= TASK_WATCHES; /* until a watch sees one */
    if (condition)
        waker_watch(in, t, condition, ROLE_SIGNALLED);
    for (size_t i = 0; i < channels; i++) {
        t->waiter.is_timed |= channel[i].is_timer;
        if (!channel[i].is_timer)
            waker_watch(in, t, channel[i].queue, channel[i].is_send ? ROLE_TRIED_TO_RECEIVE : ROLE_TRIED_TO_SEND);
    }
    t->waiter.has_no_waker &= t->watches && !t->waiter.is_timed;
}

void leaks_mark(struct inspection *in, const struct goroutine *g, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct wait_task *t = &in->task[i];
        const struct replay_frame started = start_of(in, &g[i]);
        if (g[i].id == MAIN_GOROUTINE || is_of_go_itself(&started) || !is_reported(in->out, g[i].id))
            continue;

        t->waiter.is_leaked = t->is_own = true;
        t->waiter.started = started;
        library_frame_take(in, t);
        if (t->waiter.kind >= WAIT_SELECT && !wait_is_for_lock(t->waiter.kind))
            wakers_watch(in, t, &g[i]);
    }
}

/* Those who wait at the same end of a channel use its queue too, but only the other end looks for a waiter to take out
 * (src/runtime/chan.go). A select with a default does so without taking the lock. */
bool leak_is_waker(const struct inspection *in, const struct watch *w, const struct stack_trace *trace)
{
    if (w->waker == ROLE_SIGNALLED)
        return goroutine_is_in(in, trace, "sync.(*Cond).Signal") ||
               goroutine_is_in(in, trace, "sync.(*Cond).Broadcast");
    if (goroutine_is_in(in, trace, "runtime.(*waitq).dequeueSudoG"))
        return false;
    return goroutine_is_in(in, trace, "runtime.(*waitq).dequeue") || goroutine_is_in(in, trace, "runtime.full") ||
           goroutine_is_in(in, trace, "runtime.empty");
}
