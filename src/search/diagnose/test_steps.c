/* Finds the test in a replay, and lists the lines that it ran before it failed. */
#include "diagnose/session.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "diagnose/visits.h"
#include "failure/failure.h"
#include "util/alloc.h"
#include "util/text.h"

#define MAIN_SEARCH_LINES 20000
#define HELPER_LEAST                                                                                                   \
    (100 * MICROSECOND) /* A wait inside a quicker helper is no better than a wait before its call.                    \
                         */
#define HELPER_EVENTS 2

struct sighting {
    struct stack_trace trace;
    uint64_t task, event;
    uint64_t call; /* the address of the call that reported the failure; 0: not known */
};

static bool has_own_frame(struct review *review, const struct stack_trace *trace)
{
    struct diagnosis_stack stack;
    return review_name(review, trace, 0, &stack);
}

static void sighting_take(struct inspector *in, struct sighting *out)
{
    inspector_trace(in, false, &out->trace);
    out->task = inspector_task(in);
    out->event = in->stop->event;
}

/* ---- Go ---- */

static bool trace_has(const struct inspector *in, const struct stack_trace *trace, const char *name)
{
    for (size_t i = 0; i < trace->depth; i++)
        if (!strcmp(inspector_go_name(in, trace->pc[i]), name))
            return true;
    return false;
}

/* The youngest test is the innermost subtest. A program without tests has its main goroutine. */
static void go_test_choose(struct review *review, struct sighting *out)
{
    const int memory = tracer_memory(review->in->tracer);
    struct goroutine *g;
    const size_t count = goroutines_read(&review->in->runtime, memory, &g);
    const struct sighting running = *out;
    out->task = 0;
    for (size_t i = 0; i < count; i++) {
        struct stack_trace trace = running.trace;
        if (g[i].id != running.task)
            stack_trace_go(review->in->go, memory, g[i].place, &trace);
        const bool is_test = g[i].id == 1 || trace_has(review->in, &trace, "testing.tRunner");
        if (is_test && g[i].id > out->task && has_own_frame(review, &trace))
            *out = (struct sighting){trace, g[i].id, running.event, running.call};
    }
    free(g);
}

/* Goes to the call that the moment names. Without one, the first failure of any test is used. */
static void go_test_find(struct review *review, const struct moment *m, struct sighting *out)
{
    struct inspector *in = review->in;
    const bool is_known = m->source == MOMENT_CALL && m->at.process == in->number;
    bool has_failed = false;
    inspector_break(in, inspector_go_function(in, "testing.(*common).Fail"));
    inspector_break(in, inspector_go_function(in, is_known ? "runtime.gopanic" : "runtime.fatalpanic"));
    while (!has_failed && inspector_next_hit(in, is_known ? m->at.sequence : in->events - 1))
        has_failed = !is_known || (in->stop->event == m->at.sequence && inspector_task(in) == m->task);
    inspector_keep_points(review->in, 0);
    sighting_take(review->in, out);
    out->call = has_failed ? inspector_pc(review->in) : 0;
    if (!has_failed || !trace_has(review->in, &out->trace, "testing.tRunner"))
        go_test_choose(review, out);
}

/* ---- other languages ---- */

/* Some test runners print a failure much later, and from another thread. */
static void reported_line_find(struct review *review, const struct failure_item *item, uint64_t until,
                               struct sighting *out)
{
    char place[SCHEDULE_PLACE];
    struct visits visits;
    struct visit visit;
    lines_place(review->lines, item->file, item->line, place);
    visits_init(&visits, review);
    visits_add(&visits, schedule_key(place));
    while (visits_next(&visits, until, &visit))
        sighting_take(review->in, out);
    if (!visits_are_exact(&visits, schedule_key(place)))
        out->task = 0;
    visits_fini(&visits);
}

static void first_thread_find(struct review *review, struct sighting *out)
{
    const struct tracer_thread *thread;
    const size_t threads = tracer_threads(review->in->tracer, &thread);
    for (size_t i = 0; i < threads && !out->task; i++) {
        inspector_thread_trace(review->in, &thread[i].registers, &out->trace);
        out->task = has_own_frame(review, &out->trace) ? thread[i].number + 1 : 0;
    }
}

/* For a program that fails by returning from main. */
static void main_find(struct review *review, struct sighting *out)
{
    for (size_t i = 0; i < review->lines->count && i < MAIN_SEARCH_LINES && !out->task; i++) {
        const struct stack_frame *frame;
        const uint64_t address = review->lines->line[i].address;
        if (inspector_frames_at(review->in, address, &frame) == 1 && !strcmp(frame->frame.function, "main"))
            *out = (struct sighting){{.pc = {address}, .depth = 1}, 1, out->event, 0};
    }
}

static void thread_find(struct review *review, const struct moment *m, bool has_hung, struct sighting *out)
{
    struct failure failure;
    uint64_t event = review->in->events - 1;
    if (!has_hung && failure_read(&failure, review->run, NULL)) {
        const struct failure_item *item =
            failure.items && failure.item->process == review->in->number ? failure.item : NULL;
        if (item)
            event = m->source == MOMENT_CALL ? m->at.sequence : item->event;
        if (item && item->line)
            reported_line_find(review, item, event, out);
        failure_fini(&failure);
    }
    if (out->task || !inspector_goto(review->in, event))
        return;

    sighting_take(review->in, out);
    if (has_hung || !has_own_frame(review, &out->trace))
        out->task = 0;
    if (has_hung)
        first_thread_find(review, out);
    if (!out->task)
        main_find(review, out);
}

/* ---- its steps ---- */

/* The frame of the failure's stack that has a line, counted from the outermost one; -1 if there is none. */
static int level_of(struct review *review, const struct diagnosis_stack *stack, const struct line *line,
                    struct diagnosis_frame *out)
{
    const struct stack_frame *frame;
    const size_t frames = inspector_frames_at(review->in, line->address, &frame);
    for (const struct stack_frame *f = frame; f < frame + frames; f++) {
        for (size_t i = stack->frames; f->frame.line == line->number && i--;) {
            if (strcmp(f->frame.function, stack->frame[i].function) != 0)
                continue;
            if (out)
                review_frame(review, f, out);
            return (int)(stack->frames - 1 - i);
        }
    }
    return -1;
}

static void lines_choose(struct review *review, const struct test *t, const struct stack_trace *trace, struct visits *v)
{
    for (size_t i = 0; i < trace->depth; i++) {
        const struct line *line;
        const bool is_own = has_own_frame(review, &(struct stack_trace){.pc = {trace->pc[i]}, .depth = 1});
        const size_t lines = is_own ? review_function_lines(review, trace->pc[i], &line) : 0;
        for (size_t k = 0; k < lines; k++)
            if (level_of(review, &t->stack, &line[k], NULL) >= 0)
                visits_add(v, line[k].key);
    }
}

/* Only the last call of each helper is kept: the one in which the test failed. */
static void step_add(struct test *t, struct review *review, const struct visit *visit)
{
    struct test_step step = {.address = visit->line->address,
                             .time = inspector_now(review->in),
                             .event = review->in->stop->event,
                             .visit = visit->number};
    const int level = level_of(review, &t->stack, visit->line, NULL);
    if (level < 0)
        return;

    step.level = (size_t)level;
    line_place(visit->line, step.place);
    while (t->steps && t->step[t->steps - 1].level > step.level)
        t->steps--;
    ARRAY_GROW(t->step, t->steps + 1, t->capacity);
    t->step[t->steps++] = step;
}

/* Naming an address is slow, so a repeated line copies its frame. */
static void steps_name(struct test *t, struct review *review)
{
    for (size_t i = 0; i < t->steps; i++) {
        size_t same = i;
        while (same && t->step[same - 1].address != t->step[i].address)
            same--;
        if (same)
            t->step[i].frame = t->step[same - 1].frame;
        else
            level_of(review, &t->stack, lines_at(review->lines, t->step[i].address), &t->step[i].frame);
    }
}

static void quick_helpers_drop(struct test *t)
{
    while (t->steps && t->step[t->steps - 1].level) {
        size_t first = t->steps - 1;
        while (first && t->step[first - 1].level == t->step[first].level)
            first--;
        if (!first || t->time - t->step[first].time >= HELPER_LEAST || t->event - t->step[first].event > HELPER_EVENTS)
            return;
        t->steps = first;
    }
}

/* The test may run more lines before the next event, such as deferred calls. */
static bool is_failing_line(const struct test *t, const struct inspector *in, const struct line *line)
{
    const struct diagnosis_frame *failed = &t->stack.frame[0];
    return in->stop->event == t->event && line->number == failed->line && !strcmp(line->file, failed->file);
}

void test_moment_find(struct session *s)
{
    RUN_SCOPED *run = run_open(s->base_path, NULL);
    if (run)
        s->test.moment = moment_find(run);
}

void test_read(struct session *s, struct review *review)
{
    struct test *t = &s->test;
    struct sighting failure = {.event = review->in->events - 1};
    if (review->in->go)
        go_test_find(review, &t->moment, &failure);
    else if (review->lines->count)
        thread_find(review, &t->moment, s->has_hung, &failure);
    if (session_is_over(s)) /* The replay may have stopped anywhere. */
        return;
    t->event = failure.event < review->in->events ? failure.event : review->in->events - 1;
    t->time = review->in->time[t->event ? t->event - 1 : 0];
    t->failing_call = failure.call;
    s->subject.test_process = review->in->number;
    s->subject.test_task = failure.task;
    if (!failure.task || !review_name(review, &failure.trace, failure.task, &t->stack))
        return;
    if (t->stack.test.is_dependency) {
        const char *path = t->stack.test.path;
        snprintf(s->subject.tested, sizeof s->subject.tested, "%.*s", (int)(text_base_name(path) - path), path);
        review_name(review, &failure.trace, failure.task, &t->stack);
    }
    if (!inspector_goto(review->in, 0))
        return;

    struct visits visits;
    struct visit visit;
    size_t failing_steps = 0;
    visits_init(&visits, review);
    lines_choose(review, t, &failure.trace, &visits);
    while (visits_next(&visits, t->event, &visit)) {
        if (visit.task != failure.task)
            continue;
        step_add(t, review, &visit);
        if (is_failing_line(t, review->in, visit.line))
            failing_steps = t->steps;
    }
    if (session_is_over(s)) /* The last of some steps is not where the test was later. */
        t->steps = 0;
    t->steps = failing_steps ? MIN(failing_steps, t->steps) : t->steps;
    visits_fini(&visits);
    quick_helpers_drop(t);
    steps_name(t, review);
}

uint64_t test_failure_event(const struct test *t, const struct review *review)
{
    if (!t->event)
        return review->in->events - 1;
    return review->in->number == t->process ? t->event : inspector_event_at(review->in, t->time);
}

const struct test_step *test_step_at(const struct test *t, uint64_t time)
{
    for (size_t i = t->steps; i--;)
        if (t->step[i].time <= time)
            return &t->step[i];
    return NULL;
}

void test_step_stack(const struct test *t, const struct test_step *step, struct diagnosis_stack *out)
{
    *out = (struct diagnosis_stack){.frame = {step->frame}, .frames = 1};
    for (size_t level = step->level; level--;)
        out->frame[out->frames++] = t->stack.frame[t->stack.frames - 1 - level];
    out->test = out->frame[out->frames - 1];
}

struct plan_step test_step_sleep(const struct test *t, const struct test_step *step, uint64_t ns)
{
    struct plan_step sleep = plan_sleep(step->place, step->visit, ns);
    sleep.sleep.process = t->process;
    return sleep;
}
