#include "tracer/inspector.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/search.h"

/* ---- opening and closing ---- */

struct inspector *inspector_open(const struct run *run, const struct tracer_options *options, struct drd_error *e)
{
    struct tracer *t = tracer_open(run, options, e);
    if (!t)
        return NULL;

    struct inspector *in = xmalloc(sizeof *in);
    const struct tracer_object *program;
    *in = (struct inspector){.store = run->store, .number = options->process, .tracer = t, .stop = tracer_stopped(t)};
    in->begin = store_processes_begin(run->process, run->processes);
    in->go = tracer_objects(t, &program) ? go_open(program->file, program->base) : NULL;
    if (in->go) {
        in->has_runtime = go_runtime_init(&in->runtime, in->go);
        in->has_registers = in->go->table.version >= PCLNTAB_1_18 || inspector_go_entry(in, "runtime.spillArgs");
    }
    return in;
}

void inspector_close(struct inspector *in)
{
    if (!in)
        return;
    unwinder_destroy(in->unwinder);
    go_close(in->go);
    tracer_close(in->tracer);
    map_fini(&in->entries);
    free(in->point);
    free(in->tag);
    free(in->time);
    free(in);
}

/* NULL if the program cannot be read. */
static struct unwinder *unwinder_get(struct inspector *in)
{
    if (!in->unwinder)
        in->unwinder = tracer_unwinder(in->tracer);
    return in->unwinder;
}

bool inspector_knows_tasks(struct inspector *in)
{
    return tracer_hides_shim(in->tracer) && (!in->go || in->has_runtime) && unwinder_get(in);
}

/* ---- points ---- */

size_t inspector_point(struct inspector *in, struct tracer_point point, size_t tag)
{
    if (!point.address)
        return SIZE_MAX;
    ARRAY_GROW(in->point, in->points + 1, in->point_room);
    ARRAY_GROW(in->tag, in->points + 1, in->tag_room);
    in->point[in->points] = point;
    in->tag[in->points] = tag;
    in->has_new_points = true;
    return in->points++;
}

size_t inspector_break(struct inspector *in, uint64_t address)
{
    for (size_t i = 0; i < in->points; i++)
        if (in->point[i].kind == TRACER_BREAK && in->point[i].address == address)
            return i;
    return inspector_point(in, (struct tracer_point){.address = address}, 0);
}

void inspector_keep_points(struct inspector *in, size_t count)
{
    in->has_new_points |= count != in->points;
    in->points = count;
}

bool inspector_arm(struct inspector *in)
{
    if (in->has_new_points)
        in->has_new_points = !tracer_set_points(in->tracer, in->point, in->points, &in->error);
    return !in->has_new_points;
}

size_t inspector_hit_tag(const struct inspector *in, size_t hit)
{
    return in->tag[in->stop->hit[hit]];
}

bool inspector_has_hit(const struct inspector *in, size_t point)
{
    for (size_t i = 0; i < in->stop->hits; i++)
        if (in->stop->hit[i] == point)
            return true;
    return false;
}

bool inspector_is_at_breakpoint(const struct inspector *in)
{
    for (size_t i = 0; i < in->stop->hits; i++)
        if (in->point[in->stop->hit[i]].kind == TRACER_BREAK)
            return true;
    return false;
}

/* ---- moves ---- */

bool inspector_is_lost(const struct inspector *in)
{
    return in->has_failed || in->stop->reason == TRACER_DIVERGED;
}

static bool move_end(struct inspector *in, bool has_moved)
{
    in->has_failed = !has_moved;
    return !inspector_is_lost(in);
}

bool inspector_goto(struct inspector *in, uint64_t event)
{
    in->is_altered = false;
    return move_end(in, tracer_goto(in->tracer, event, &in->error));
}

bool inspector_return(struct inspector *in, size_t bookmark)
{
    in->is_altered = false;
    return move_end(in, tracer_return(in->tracer, bookmark, &in->error));
}

bool inspector_next_hit(struct inspector *in, uint64_t until)
{
    if (in->stop->event > until || (in->stop->event == until && in->stop->is_at_event))
        return false;
    return move_end(in, inspector_arm(in) && tracer_continue(in->tracer, until, &in->error)) &&
           in->stop->reason == TRACER_HIT;
}

bool inspector_run_to(struct inspector *in, uint64_t task, uint64_t address, uint64_t until)
{
    bool is_there = false;
    inspector_keep_points(in, 0);
    inspector_break(in, address);
    while (!is_there && inspector_next_hit(in, until))
        is_there = inspector_task(in) == task;
    inspector_keep_points(in, 0);
    return is_there;
}

bool inspector_step(struct inspector *in)
{
    return move_end(in, inspector_arm(in) && tracer_step(in->tracer, in->stop->tid, &in->error)) &&
           in->stop->reason == TRACER_STEPPED;
}

/* ---- the stopped process ---- */

uint64_t inspector_register(const struct inspector *in, unsigned number)
{
    return in->stop->registers.value[number];
}

uint64_t inspector_pc(const struct inspector *in)
{
    return inspector_register(in, TRACER_PC);
}

uint64_t inspector_word(const struct inspector *in, uint64_t address)
{
    uint64_t word;
    return tracer_read(in->tracer, address, &word, sizeof word) == sizeof word ? word : 0;
}

uint64_t inspector_task(const struct inspector *in)
{
    struct goroutine g;
    if (!in->go)
        return in->stop->thread + 1;
    if (!in->has_runtime) /* The id cannot be found, but thread-local storage has the goroutine's address. */
        return inspector_word(in, in->stop->registers.thread_pointer - 8);
    return goroutine_of_thread(&in->runtime, tracer_memory(in->tracer), &in->stop->registers, &g) ? g.id : 0;
}

void inspector_write(struct inspector *in, uint64_t address, const void *from, size_t size)
{
    tracer_write(in->tracer, address, from, size);
    in->is_altered = true;
}

/* ---- stacks ---- */

void inspector_thread_trace(struct inspector *in, const struct tracer_registers *registers, struct stack_trace *out)
{
    const uint64_t *value = registers->value;
    const struct go_place at = {value[TRACER_PC], value[TRACER_SP], value[REGISTER_BP], .here = true};
    if (*inspector_go_name(in, at.pc))
        stack_trace_go(in->go, tracer_memory(in->tracer), at, out);
    else if (unwinder_get(in))
        unwinder_trace(in->unwinder, tracer_memory(in->tracer), value, out);
    else
        *out = (struct stack_trace){0};
}

void inspector_trace(struct inspector *in, bool is_after, struct stack_trace *out)
{
    inspector_thread_trace(in, &in->stop->registers, out);
    out->pc[0] -= is_after;
}

size_t inspector_name(struct inspector *in, const struct stack_trace *trace, const struct stack_frame **frames)
{
    *frames = NULL;
    return unwinder_get(in) ? unwinder_name(in->unwinder, trace, frames) : 0;
}

size_t inspector_frames(struct inspector *in, bool is_after, const struct stack_frame **frames)
{
    struct stack_trace trace;
    inspector_trace(in, is_after, &trace);
    return inspector_name(in, &trace, frames);
}

size_t inspector_frames_at(struct inspector *in, uint64_t address, const struct stack_frame **frames)
{
    return inspector_name(in, &(struct stack_trace){.pc = {address}, .depth = 1}, frames);
}

bool inspector_is_harness(const struct replay_frame *f, const struct replay_frame *callee)
{
    const size_t length = strlen(callee->function);
    const bool is_closure = !strncmp(f->function, callee->function, length) && !strncmp(f->function + length, "::{", 3);
    return is_closure && f->line <= callee->line;
}

/* ---- the stream ---- */

void inspector_read_times(struct inspector *in)
{
    struct trace_event event;
    uint64_t now = 0;
    struct stream *stream = stream_open(in->store, in->number, NULL);
    while (stream && stream_next(stream, &event, NULL) > 0) {
        if (event.time > in->begin + now)
            now = event.time - in->begin;
        *ARRAY_ADD(in->time, in->events) = now;
    }
    stream_close(stream);
}

uint64_t inspector_now(const struct inspector *in)
{
    const uint64_t past = in->stop->event < in->events ? in->stop->event : in->events;
    return past ? in->time[past - 1] : 0;
}

uint64_t inspector_event_at(const struct inspector *in, uint64_t time)
{
    return COUNT_BEFORE(at, in->events - 1, in->time[at] < time);
}
