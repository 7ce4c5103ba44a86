#include "diagnose/inspector.h"

#include <stdlib.h>
#include <string.h>

#include "simulate/plan.h"
#include "util/alloc.h"
#include "util/text.h"

#define REPLAY_SECONDS 120 /* for all that one inspector does */
#define FUNCTION_LINES_MOST 4000

/* ---- opening and closing ---- */

static void stream_read(struct inspector *in)
{
    const uint64_t begin = store_processes_begin(in->process, in->processes);
    struct trace_event event;
    uint64_t now = 0;
    struct stream *stream = stream_open(in->store, in->number, NULL);
    while (stream && stream_next(stream, &event, NULL) > 0) {
        if (event.time > begin + now)
            now = event.time - begin;
        *ARRAY_ADD(in->time, in->events) = now;
    }
    stream_close(stream);

    size_t all;
    in->hold = holds_read(in->store, &all);
    for (size_t i = 0; i < all; i++) {
        if (in->hold[i].hold.process != in->number || in->hold[i].event >= in->events)
            continue;
        in->hold[in->holds] = in->hold[i];
        in->hold[in->holds++].time = in->time[in->hold[i].event];
    }
}

static bool program_open(struct inspector *in)
{
    /* The user has chosen to execute this command, so the replay is not implicit. */
    const struct tracer_options options = {.process = in->number, .goes_back = true, .longest = REPLAY_SECONDS};
    in->tracer = tracer_open(in->store, in->process, in->processes, &options, &in->error);
    in->unwinder = in->tracer && tracer_hides_shim(in->tracer) ? tracer_unwinder(in->tracer) : NULL;
    if (!in->unwinder)
        return false;

    in->go = unwinder_go(in->unwinder);
    if (in->subject->lines.process != in->number) {
        lines_fini(&in->subject->lines);
        lines_init(&in->subject->lines, in->tracer, in->number);
    }
    return !in->go || go_runtime_init(&in->runtime, in->go);
}

bool inspector_open(struct inspector *in, struct subject *subject, const char *path, uint32_t process)
{
    *in = (struct inspector){.subject = subject, .lines = &subject->lines, .number = process};
    in->store = store_open(path, STORE_READ, &in->error);
    const bool has_process = in->store && store_processes(in->store, &in->process, &in->processes, &in->error) &&
                             store_process_find(in->process, in->processes, process);
    if (has_process)
        stream_read(in);
    if (in->events && program_open(in))
        return true;
    inspector_close(in);
    return false;
}

void inspector_close(struct inspector *in)
{
    unwinder_destroy(in->unwinder);
    tracer_close(in->tracer);
    store_processes_free(in->process, in->processes);
    store_close(in->store);
    free(in->time);
    free(in->hold);
    *in = (struct inspector){0};
}

/* ---- moving ---- */

bool inspector_goto(struct inspector *in, uint64_t event)
{
    const struct tracer_stop *stop = tracer_goto(in->tracer, event, &in->error);
    return stop && stop->reason != TRACER_DIVERGED;
}

bool inspector_set_points(struct inspector *in, const struct tracer_point *point, size_t count)
{
    return tracer_set_points(in->tracer, point, count, &in->error);
}

const struct tracer_stop *inspector_next_hit(struct inspector *in, uint64_t until)
{
    const struct tracer_stop *stop = tracer_stopped(in->tracer);
    if (stop->event > until || (stop->event == until && stop->is_at_event))
        return NULL;
    stop = tracer_continue(in->tracer, until, &in->error);
    return stop && stop->reason == TRACER_HIT ? stop : NULL;
}

bool inspector_run_to(struct inspector *in, uint64_t task, uint64_t address, uint64_t until)
{
    bool is_there = false;
    if (inspector_set_points(in, &(struct tracer_point){.address = address}, 1))
        while (!is_there && inspector_next_hit(in, until))
            is_there = inspector_task(in) == task;
    return inspector_set_points(in, NULL, 0) && is_there;
}

/* ---- the stopped process ---- */

uint64_t inspector_register(const struct inspector *in, unsigned number)
{
    return tracer_stopped(in->tracer)->registers.value[number];
}

uint64_t inspector_word(struct inspector *in, uint64_t address)
{
    uint64_t word = 0;
    tracer_read(in->tracer, address, &word, sizeof word);
    return word;
}

uint64_t inspector_task(struct inspector *in)
{
    const struct tracer_stop *stop = tracer_stopped(in->tracer);
    struct goroutine g;
    if (!in->go)
        return stop->thread + 1;
    return goroutine_of_thread(&in->runtime, tracer_memory(in->tracer), &stop->registers, &g) ? g.id : 0;
}

uint64_t inspector_now(const struct inspector *in)
{
    const uint64_t event = tracer_stopped(in->tracer)->event;
    return event ? in->time[(event < in->events ? event : in->events) - 1] : 0;
}

void inspector_trace(struct inspector *in, bool is_after, struct stack_trace *out)
{
    const uint64_t *value = tracer_stopped(in->tracer)->registers.value;
    const int memory = tracer_memory(in->tracer);
    struct pclntab_function function;
    if (in->go && pclntab_find(&in->go->table, value[TRACER_PC], &function)) {
        const struct go_place at = {
            .pc = value[TRACER_PC], .stack = value[TRACER_SP], .base = value[REGISTER_BP], .here = true};
        stack_trace_go(in->go, memory, at, out);
    } else {
        unwinder_trace(in->unwinder, memory, value, out);
    }
    out->pc[0] -= is_after;
}

/* ---- names ---- */

static bool is_dependency(const struct replay_frame *f)
{
    return strstr(f->file, "/pkg/mod/") || strstr(f->file, "/vendor/") || strstr(f->file, "/registry/src/");
}

void inspector_frame(const struct replay_frame *from, struct diagnosis_frame *out)
{
    *out = (struct diagnosis_frame){.line = from->line, .is_dependency = is_dependency(from)};
    text_copy(from->function, out->function, sizeof out->function);
    text_copy(text_base_name(from->file), out->file, sizeof out->file);
    text_copy(from->file, out->path, sizeof out->path);
}

/* The functions of Rust's library that the compiler instantiates for a closure have the closure's name. */
static bool is_rust_library(const struct stack_frame *f)
{
    const char *file = f->frame.file;
    return strstr(file, "library/core/") || strstr(file, "library/std/") || strstr(file, "library/test/");
}

/* Rust's test harness calls each test through a closure. */
static bool is_harness(const struct stack_frame *f, const struct stack_frame *callee)
{
    const size_t length = strlen(callee->frame.function);
    return !strncmp(f->frame.function, callee->frame.function, length) &&
           !strncmp(f->frame.function + length, "::{", 3) && f->frame.line <= callee->frame.line;
}

bool inspector_name(struct inspector *in, const struct stack_trace *trace, uint64_t task, struct diagnosis_stack *out)
{
    const struct stack_frame *frame;
    const size_t frames = unwinder_name(in->unwinder, trace, &frame);
    const struct stack_frame *last = NULL;
    *out = (struct diagnosis_stack){.task = task};
    for (const struct stack_frame *f = frame; f < frame + frames; f++) {
        if (!stack_frame_is_own(f) || !f->frame.line || is_rust_library(f) || (last && is_harness(f, last)))
            continue;

        /* A library gets two frames, its first and its last, so that the user's code has room. */
        const bool is_inside_library = out->frames > 1 && is_dependency(&f->frame) && is_dependency(&last->frame);
        out->frames += !is_inside_library && out->frames < DIAGNOSIS_FRAMES;
        inspector_frame(&f->frame, &out->frame[out->frames - 1]);
        last = f;
    }
    if (last && task && task == in->subject->test_task && in->number == in->subject->test_process)
        out->test = out->frame[out->frames - 1];
    return last != NULL;
}

bool inspector_stack(struct inspector *in, bool is_after, struct diagnosis_stack *out)
{
    struct stack_trace trace;
    inspector_trace(in, is_after, &trace);
    return inspector_name(in, &trace, inspector_task(in), out);
}

size_t inspector_frames_at(struct inspector *in, uint64_t address, const struct stack_frame **frames)
{
    const struct stack_trace trace = {.pc = {address}, .depth = 1};
    return unwinder_name(in->unwinder, &trace, frames);
}

static bool is_in_function(struct inspector *in, uint64_t address, const char *name)
{
    const struct stack_frame *frame;
    const size_t frames = inspector_frames_at(in, address, &frame);
    return frames && !strcmp(frame[frames - 1].frame.function, name);
}

size_t inspector_function_lines(struct inspector *in, uint64_t address, const struct line **first)
{
    const struct stack_frame *frame;
    const size_t frames = inspector_frames_at(in, address, &frame);
    const struct line *all = in->lines->line;
    const struct line *at = lines_at(in->lines, address);
    char name[sizeof frame->frame.function];
    if (!frames || !at)
        return 0;

    text_copy(frame[frames - 1].frame.function, name, sizeof name);
    const struct line *end = at + 1;
    for (*first = end; *first > all && end - *first < FUNCTION_LINES_MOST; --*first)
        if (!is_in_function(in, (*first - 1)->address, name))
            break;
    while (end < all + in->lines->count && end - at < FUNCTION_LINES_MOST && is_in_function(in, end->address, name))
        end++;
    return (size_t)(end - *first);
}

uint64_t inspector_go_function(const struct inspector *in, const char *name)
{
    struct pclntab_function function;
    return in->go && pclntab_lookup(&in->go->table, name, &function) ? pclntab_body(&in->go->table, &function) : 0;
}

/* The explanation knows the excerpt by its role, place and task, since the process and event are those of a rerun. */
void inspector_values(struct inspector *in, enum excerpt_role role, const struct diagnosis_stack *stack, size_t frame,
                      struct excerpt_visit visit)
{
    const struct replay_frame place = diagnosis_place(&stack->frame[frame]);
    const struct excerpt_visit known = {.task = stack->task};
    struct excerpt *x = excerpts_want(&in->subject->excerpts, role, &place, &known);
    if (!x)
        return;

    visit.process = in->number;
    *x = (struct excerpt){role, place, visit, .is_wanted = true};
    excerpts_complete_with(&in->subject->excerpts, in->store, in->tracer, in->number);
    x->visit = known;
}

/* ---- the stream ---- */

uint64_t inspector_event_at(const struct inspector *in, uint64_t time)
{
    size_t low = 0;
    for (size_t high = in->events - 1; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (in->time[middle] < time)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct run_hold *inspector_hold_of(const struct inspector *in, const struct plan_step *step)
{
    for (const struct run_hold *h = in->hold; h < in->hold + in->holds; h++) {
        const bool is_sleep = h->kind == HOLD_SLEEP;
        if (strcmp(h->place, step->words) != 0 || is_sleep != (step->kind == PLAN_SLEEP))
            continue;
        if (is_sleep ? h->hold.visit >= step->sleep.visit
                     : h->hold.round == step->hold.round && h->hold.visit == step->hold.visit)
            return h;
    }
    return NULL;
}
