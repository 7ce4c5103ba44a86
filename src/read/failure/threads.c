#include "failure/threads.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "failure/internal.h"
#include "trace/calls.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "util/units.h"

/* The time from the message to the thread's exit. */
#define LOGGING_MOST (SECOND / 5)    /* Python's GIL changes hands every 5 ms. */
#define BACKTRACE_MOST (10 * SECOND) /* Rust reads the debug information of the whole program. */

/* ---- the output ---- */

/* The line before the exception. %T is the thread's name. */
static const char *const headings[] = {
    "Exception in thread %T:",                       /* Python's threading */
    "Exception ignored in thread started by%A",      /* and _thread */
    "#<Thread:0x%W %A> terminated with exception%A", /* Ruby */
    "Error in process %T %Awith exit value:",        /* Erlang */
};
static const char *const marks[] = {" in thread ", "terminated with exception", "Error in process ", " panicked at ",
                                    NULL};

void threads_see_heading(struct voice *v, const char *line)
{
    struct match m;
    const bool is_exception = v->open && !v->told; /* Java has both in one line. */
    for (size_t i = 0; !is_exception && strchr("E#", *line) && i < sizeof headings / sizeof *headings; i++) {
        if (!match_line(headings[i], line, &m))
            continue;
        v->ends_thread = true;
        found_text(v->thread, sizeof v->thread, m.test.at ?: "", m.test.length);
    }
}

/* A server may log thousands of exceptions. They make way for the reports of its runtime. */
static struct failure_thread *place_for(struct said *w, const struct failure_thread *t)
{
    struct failure_thread *logged = NULL;
    for (struct failure_thread *other = w->thread; other < w->thread + w->threads; other++) {
        const bool is_repeated = other->item.process == t->item.process && other->report == t->report &&
                                 text_is(other->item.message, t->item.message);
        if (is_repeated) /* A thread that logs in a loop can only have ended after its last message. */
            return t->report == THREAD_UNCAUGHT ? NULL : other;
        if (other->report == THREAD_LOGGED && (!logged || other->time < logged->time))
            logged = other;
    }
    return w->threads < FAILURE_THREADS ? ARRAY_ADD(w->thread, w->threads) : logged;
}

void threads_collect(struct said *w)
{
    for (struct said_failure *f = w->found; f < w->found + w->founds; f++) {
        const bool is_thrown = f->item.kind == FAILURE_EXCEPTION || f->item.kind == FAILURE_ASSERTION;
        const bool is_logged = is_thrown && f->has_frames && !*f->item.test;
        const bool is_failed_test = !f->item.has_test_by_thread && failure_same_test(f->thread, f->item.test);
        const bool is_panic = f->raised.line && !is_failed_test;
        if (!f->weight || f->is_collected || !(f->ends_thread || is_panic || is_logged))
            continue;

        f->is_collected = true;
        struct failure_thread t = {.item = f->item, .report = THREAD_LOGGED, .time = f->time};
        if (f->ends_thread || is_panic)
            t.report = is_panic ? THREAD_PANICKED : THREAD_UNCAUGHT;
        if (!text_is(f->thread, "<unnamed>"))
            text_copy(f->thread, t.name, sizeof t.name);
        struct failure_thread *place = place_for(w, &t);
        if (place)
            *place = t;
    }
}

/* ---- the recording ---- */

static bool is_write(const void *context, int32_t call)
{
    (void)context;
    return call == SYS_write || call == SYS_writev;
}

/* This search is much faster than the grammar, and finds nothing in most runs that passed. */
static bool has_mark(struct store *s, const struct store_process *p)
{
    struct trace_event event;
    bool is_found = false;
    struct stream *st = p->number ? stream_open(s, p->number, NULL) : NULL;
    while (st && !is_found && stream_next_wanted(st, &event, is_write, NULL, NULL) == 1) {
        if (event.thread && is_write(NULL, event.call) && event.input[1].data)
            is_found = text_bytes_have_any(event.input[1].data, event.input[1].length, marks);
    }
    stream_close(st);
    return is_found;
}

/* A wait or a socket shows that the thread has returned to its work. An interpreter also waits for its own locks. */
static bool goes_on(const struct failure_thread *t, const struct trace_event *event)
{
    if (event->call < 0 || event->call == SYS_openat) /* Runtimes open source files and debug information. */
        return false;
    if (event->call == SYS_futex && t->report == THREAD_LOGGED)
        return false;
    const bool uses_socket = event->call == SYS_recvfrom || event->call == SYS_recvmsg || event->call == SYS_accept4;
    return uses_socket || call_waits(event->call, event->argument) == CALL_WAITS;
}

static bool has_ended(struct store *s, const struct failure_thread *t)
{
    struct trace_event event;
    struct stream *st = stream_open(s, t->item.process, NULL);
    const bool is_read = st && stream_seek(st, t->item.event, NULL) == 1 && stream_next(st, &event, NULL) == 1;

    /* The main thread ends with its process. It is also the thread with which cat or tee repeats another's output. */
    const uint32_t thread = is_read ? event.thread : 0;
    bool has_exited = thread && t->report == THREAD_UNCAUGHT;
    const uint64_t until = t->time + (t->report == THREAD_PANICKED ? BACKTRACE_MOST : LOGGING_MOST);
    while (thread && !has_exited && stream_next(st, &event, NULL) == 1 && event.time <= until) {
        if (event.thread != thread)
            continue;
        if (goes_on(t, &event))
            break;
        has_exited = event.code == TRACE_THREAD_EXIT;
    }
    stream_close(st);
    return has_exited;
}

static int by_time(const void *one, const void *other)
{
    const struct failure_thread *a = one;
    const struct failure_thread *b = other;
    if (a->time != b->time)
        return a->time > b->time ? 1 : -1;
    return NUMBER_ORDER(a->item.event, b->item.event);
}

void failure_threads_find(struct failure *f, const struct run *run)
{
    bool has_marks = false;
    for (size_t i = 0; !f->item && !has_marks && i < run->processes; i++)
        has_marks = has_mark(run->store, &run->process[i]);
    if (has_marks)
        failure_read_threads(f, run);

    assert(f->threads <= FAILURE_THREADS);
    const size_t candidates = f->threads;
    f->threads = 0;
    for (size_t i = 0; i < candidates; i++) {
        if (has_ended(run->store, &f->thread[i]))
            f->thread[f->threads++] = f->thread[i];
    }
    if (f->threads)
        qsort(f->thread, f->threads, sizeof *f->thread, by_time);
}
