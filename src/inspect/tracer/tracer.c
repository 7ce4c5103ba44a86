#include "tracer/tracer.h"

#include <elf.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/uio.h>

#include "store/redact.h"
#include "tracer/hooks.h"
#include "replay/stack.h"
#include "store/mask.h"
#include "util/alloc.h"
#include "util/basis.h"
#include "util/search.h"

#define XMM_AT 160

/* ---- the stopped process ---- */

static void thread_describe(struct tracer *t, const struct task *task, struct tracer_thread *out)
{
    const struct indexed_thread *known = &t->index.thread[task->thread == TASK_UNKNOWN ? 0 : task->thread];
    union cpu_registers r = task->registers;
    *out = (struct tracer_thread){.number = known->number, .tid = known->tid, .call = -1};
    out->is_running = task->pid == t->current;
    if (!out->is_running)
        task_get(task->pid, &r);
    cpu_export(task->pid, &r, &out->registers);
    gate_describe(t, &r, out);
}

static bool is_visible(const struct tracer *t, const struct task *task)
{
    if (task->pid == t->current)
        return true;
    return task->thread != TASK_UNKNOWN && t->index.thread[task->thread].started < tracee_events(t) &&
           !task_has_exited(t, task);
}

static int by_number(const void *a, const void *b)
{
    const struct tracer_thread *x = a, *y = b;
    return NUMBER_ORDER(x->number, y->number);
}

size_t tracer_threads(struct tracer *t, const struct tracer_thread **threads)
{
    size_t count = 0;
    tasks_halt(t);
    ARRAY_GROW(t->thread, t->tasks + 1, t->thread_room);
    for (size_t i = 0; i < t->tasks; i++) {
        if (is_visible(t, &t->task[i]))
            thread_describe(t, &t->task[i], &t->thread[count++]);
    }
    qsort(t->thread, count, sizeof *t->thread, by_number);
    *threads = t->thread;
    return count;
}

/* Returns it stopped; NULL: there is no such thread. */
static struct task *task_of_tid(struct tracer *t, uint32_t tid)
{
    if (tid != t->stop.tid)
        tasks_halt(t);
    for (size_t i = 0; i < t->tasks; i++) {
        struct task *task = &t->task[i];
        if (task->thread != TASK_UNKNOWN && t->index.thread[task->thread].tid == tid && is_visible(t, task))
            return task;
    }
    return NULL;
}

bool tracer_float_registers(struct tracer *t, uint32_t tid, uint8_t out[TRACER_FLOAT_BYTES])
{
    memset(out, 0, TRACER_FLOAT_BYTES);
    if (t->hooks) {
        memcpy(out + XMM_AT, t->hooks->frame.xmm, sizeof t->hooks->frame.xmm);
        return tid == t->stop.tid;
    }

    const struct task *task = task_of_tid(t, tid);
    struct iovec all = {out, TRACER_FLOAT_BYTES};
    union cpu_registers r;
    if (!task || ptrace(PTRACE_GETREGSET, task->pid, NT_PRFPREG, &all))
        return false;
    task_get(task->pid, &r);
    gate_float_registers(t, &r, out);
    return true;
}

size_t tracer_read(struct tracer *t, uint64_t address, void *to, size_t size)
{
    const bool is_copied = t->hooks && prefetch_read(t->hooks, address, to, size);
    const ssize_t got = is_copied ? (ssize_t)size : pread(t->memory, to, size, (off_t)address);
    if (got <= 0)
        return 0;
    if (t->hooks)
        stubs_hide(t->hooks, address, to, (size_t)got);
    else
        sites_hide(t, address, to, (size_t)got);
    return (size_t)got;
}

bool tracer_write(struct tracer *t, uint64_t address, const void *from, size_t size)
{
    t->is_changed = true;
    t->is_adrift |= !t->here.is_event;
    const bool ok = tracee_poke(t, address, from, size);
    sites_refresh(t);
    return ok;
}

bool tracer_set_registers(struct tracer *t, uint32_t tid, const struct tracer_registers *registers,
                          const uint8_t floats[TRACER_FLOAT_BYTES])
{
    struct task *task = task_of_tid(t, tid);
    struct iovec all = {(void *)(uintptr_t)floats, TRACER_FLOAT_BYTES};
    if (!task || task->pid != t->current || task->place != TASK_IN_PROGRAM)
        return false;
    t->is_changed = true;
    t->is_adrift |= !t->here.is_event;
    task->has_arrived &= registers->value[TRACER_PC] == task->registers.word[CPU_PC];
    cpu_import(registers, &task->registers);
    task_set(task->pid, &task->registers);
    t->stop.registers = *registers;
    return !ptrace(PTRACE_SETREGSET, task->pid, NT_PRFPREG, &all);
}

size_t tracer_objects(struct tracer *t, const struct tracer_object **objects)
{
    if (!t->stack) {
        const struct replay *r = t->replay;
        struct stack *s = t->stack = xmalloc(sizeof *s);
        *s = (struct stack){.store = r->store, .process = r->process, .count = r->count, .root = session_root(r)};
        s->number = t->process->number;
        s->sequence = UINT64_MAX;
        s->started = t->manifest; /* borrowed */
        stack_objects(s, t->index.has_images || t->process->forked);
        t->object = xcalloc(s->objects + 1, sizeof *t->object);
        for (size_t i = 0; i < s->objects; i++) {
            const struct stack_object *o = &s->object[i];
            t->object[i] = (struct tracer_object){o->path, o->file, o->base, o->id};
        }
    }
    *objects = t->object;
    return t->stack->objects;
}

const struct tracer_stop *tracer_stopped(const struct tracer *t)
{
    return &t->stop;
}

bool tracer_hides_shim(const struct tracer *t)
{
    return t->gate.is_known;
}

struct replay *tracer_replay(const struct tracer *t)
{
    return t->replay;
}

const struct manifest *tracer_manifest(const struct tracer *t)
{
    return &t->manifest;
}

const struct replay_file *tracer_file(const struct tracer *t)
{
    return t->file;
}

pid_t tracer_pid(const struct tracer *t)
{
    return t->pid;
}

int tracer_memory(const struct tracer *t)
{
    return t->memory;
}

/* ---- moves ---- */

static const struct tracer_stop *report(struct tracer *t, uint64_t until)
{
    struct tracer_stop *stop = &t->stop;
    struct tracer_thread thread = {0};
    const struct task *task = task_find(t, t->current);
    if (task)
        thread_describe(t, task, &thread);
    *stop = (struct tracer_stop){.reason = t->reason, .thread = thread.number, .tid = thread.tid, .what = ""};
    stop->registers = thread.registers;
    stop->inexact_event = t->inexact_event;
    stop->event = tracee_events(t);
    stop->is_at_event = t->here.is_event;
    if (t->reason == TRACER_AT_EVENT && stop->event > until && t->gate.is_known) {
        stop->event = until; /* Only thread switches have happened since, and no instruction of the program. */
        stop->is_at_event = true;
    }

    ARRAY_GROW(t->hit, t->points, t->hit_room);
    stop->hit = t->hit;
    for (size_t i = 0; t->reason == TRACER_HIT && i < t->points && i < t->armeds; i++) {
        if (t->armed[i].is_hit)
            t->hit[stop->hits++] = i;
    }
    if (t->reason == TRACER_END && t->file->state == REPLAY_FAULT)
        stop->signal = t->file->signal;
    if (t->reason == TRACER_DIVERGED) {
        snprintf(t->what, sizeof t->what, "%.255s", t->file->what);
        mask_text(t->replay->store, t->what);
        stop->what = t->what;
    }
    return stop;
}

static bool arm_own_points(struct tracer *t, struct drd_error *e)
{
    if (!t->are_points_armed)
        t->are_points_armed = points_arm(t, t->point, t->points, NULL, 0, e);
    return t->are_points_armed;
}

bool tracer_set_points(struct tracer *t, const struct tracer_point *points, size_t count, struct drd_error *e)
{
    if (t->hooks && !hooks_set_points(t, points, count) && !hooks_leave(t, e))
        return false;

    struct tracer_point *copy = xcalloc(count + 1, sizeof *copy);
    if (count)
        memcpy(copy, points, count * sizeof *copy);
    free(t->point);
    t->point = copy;
    t->points = count;
    t->are_points_armed = false;
    if (t->hooks || arm_own_points(t, e))
        return true;
    t->points = 0;
    return false;
}

void tracer_mute(struct tracer *t, uint64_t address, bool is_muted)
{
    if (t->hooks)
        hooks_mute(t, address, is_muted);
}

static void move_begin(struct tracer *t, bool is_forwards)
{
    t->inexact_event = 0;
    t->file->echo = is_forwards && t->echoes ? REPLAY_ECHO_ALL : REPLAY_ECHO_NONE;
}

const struct tracer_stop *tracer_continue(struct tracer *t, uint64_t until, struct drd_error *e)
{
    const struct goal goal = {.until = until};
    move_begin(t, true);
    if (t->hooks) {
        const enum hooks_outcome outcome = hooks_continue(t, until, e);
        if (outcome == HOOKS_STOPPED)
            return &t->stop;
        if (outcome == HOOKS_FAILED || !hooks_leave(t, e))
            return NULL;
    }
    return arm_own_points(t, e) && tracee_run(t, &goal, e) ? report(t, until) : NULL;
}

const struct tracer_stop *tracer_goto(struct tracer *t, uint64_t event, struct drd_error *e)
{
    const struct position to = {.event = event, .is_event = true};
    move_begin(t, false);
    return travel_to(t, &to, e) ? report(t, event) : NULL;
}

/* Runs until the thread with this index is about to execute an instruction. */
static bool run_to_thread(struct tracer *t, size_t thread, struct drd_error *e)
{
    const struct indexed_thread *known = &t->index.thread[thread];
    const struct goal enter = {.until = TRACER_NO_EVENT, .enters = true};
    for (;;) {
        const uint64_t events = tracee_events(t);
        const struct task *task = task_find(t, t->current);
        if (t->reason != TRACER_STEPPED && t->reason != TRACER_AT_EVENT)
            return true;
        if (!t->here.is_event && (task->thread == thread || known->exited < events)) {
            t->reason = TRACER_STEPPED;
            return true;
        }

        const struct goal wait = {.until = stream_index_next_turn(&t->index, known->number, events)};
        const bool is_near = stream_index_turn(&t->index, events) == known->number || wait.until <= events + 2;
        if (!tracee_run(t, is_near || known->exited < events ? &enter : &wait, e))
            return false;
    }
}

const struct tracer_stop *tracer_step(struct tracer *t, uint32_t tid, struct drd_error *e)
{
    const struct goal step = {.until = TRACER_NO_EVENT, .steps = true};
    struct task *task = task_of_tid(t, tid);
    if (!task)
        return error_set(e, DRD_EXIT_CANNOT, "there is no thread %u", tid), NULL;
    const size_t thread = task->thread;
    const bool is_current = task->pid == t->current;
    if (!is_current && !t->gate.is_known)
        return error_set(e, DRD_EXIT_CANNOT, "in this run only the running thread can be stepped"), NULL;

    move_begin(t, true);
    if (!arm_own_points(t, e))
        return NULL;
    if (!t->is_over)
        t->reason = TRACER_STEPPED;
    if (is_current && !tracee_run(t, &step, e))
        return NULL;
    return !t->gate.is_known || run_to_thread(t, thread, e) ? report(t, TRACER_NO_EVENT) : NULL;
}

static bool can_reverse(const struct tracer *t, struct drd_error *e)
{
    return t->gate.is_known ||
           error_set(e, DRD_EXIT_CANNOT, "running backwards needs x86-64 and a run of format 3 or later");
}

const struct tracer_stop *tracer_reverse(struct tracer *t, struct drd_error *e)
{
    move_begin(t, false);
    return can_reverse(t, e) && travel_to_last_hit(t, e) ? report(t, TRACER_NO_EVENT) : NULL;
}

static uint64_t watched_value(struct tracer *t, const struct tracer_point *point)
{
    uint64_t value = 0;
    if (point->kind != TRACER_BREAK)
        tracer_read(t, point->address, &value, point->length);
    return value;
}

const struct tracer_stop *tracer_step_back(struct tracer *t, uint32_t tid, struct drd_error *e)
{
    struct tracer_thread thread;
    const struct task *task = task_of_tid(t, tid);
    if (!task)
        return error_set(e, DRD_EXIT_CANNOT, "there is no thread %u", tid), NULL;
    thread_describe(t, task, &thread);
    uint64_t *before = xcalloc(t->points + 1, sizeof *before);
    for (size_t i = 0; i < t->points; i++)
        before[i] = watched_value(t, &t->point[i]);

    move_begin(t, false);
    const bool ok = can_reverse(t, e) && travel_step_back(t, &thread, e) && arm_own_points(t, e);
    const bool has_stepped = ok && t->reason == TRACER_STEPPED;
    for (size_t i = 0; has_stepped && i < t->points; i++) {
        t->armed[i].is_hit = watched_value(t, &t->point[i]) != before[i];
        if (t->armed[i].is_hit)
            t->reason = TRACER_HIT;
    }
    free(before);
    return ok ? report(t, TRACER_NO_EVENT) : NULL;
}

size_t tracer_bookmark(struct tracer *t)
{
    struct position *p = ARRAY_ADD(t->bookmark, t->bookmarks);
    *p = (struct position){0};
    position_copy(p, &t->here);
    return t->bookmarks - 1;
}

const struct tracer_stop *tracer_return(struct tracer *t, size_t bookmark, struct drd_error *e)
{
    move_begin(t, false);
    return travel_to(t, &t->bookmark[bookmark], e) ? report(t, TRACER_NO_EVENT) : NULL;
}

void tracer_set_echo(struct tracer *t, bool echoes)
{
    t->echoes = echoes && t->options.may_echo;
}

/* ---- opening and closing ---- */

static bool stage(struct tracer *t, size_t index, struct drd_error *e)
{
    struct replay *r = t->replay;
    char path[sizeof r->stage.path + 32];
    if (!r->plan.groups)
        return error_set(e, DRD_EXIT_CANNOT, "%s was not recorded", t->process->node);
    if (!session_stage(r, e))
        return false;

    const struct replay_plan_group *group = r->slot->group;
    t->file = r->header[index];
    t->file->wait_for_debugger = true;
    snprintf(t->file->echo_name, sizeof t->file->echo_name, "%s", t->process->node);
    t->file->echo_base = t->process->event_base;
    t->fresh = xcalloc(group->members, sizeof *t->fresh);
    for (size_t i = 0; i < group->members; i++)
        t->fresh[i] = *r->header[group->member[i]];

    stage_file(&r->stage, t->process->number, "", path, sizeof path);
    return session_manifest(r, group->member[0], &t->manifest, e) &&
           stream_index_read(&t->index, path, t->file->bytes, e);
}

/* drd and the process take turns at every hit. On one processor that costs less than half. The process inherits it. */
static void processor_pin(struct tracer *t)
{
    const int processor = sched_getcpu();
    if (processor < 0 || sched_getaffinity(0, sizeof t->processors, &t->processors))
        return;
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(processor, &one);
    t->is_pinned = !sched_setaffinity(0, sizeof one, &one);
}

static void processor_unpin(struct tracer *t)
{
    if (t->is_pinned)
        sched_setaffinity(0, sizeof t->processors, &t->processors);
    t->is_pinned = false;
}

static bool start(struct tracer *t, struct drd_error *e)
{
    t->awaits_hooks = hooks_suit(t);
    t->may_be_kept = tracer_keep_is_possible(t);
    if (t->awaits_hooks || t->options.stops_often)
        processor_pin(t);
    if (!tracee_start(t, e))
        return false;
    report(t, TRACER_NO_EVENT);
    return !t->awaits_hooks || hooks_begin(t, e);
}

/* Returns the kept tracer at TRACER_BEGIN, as if it were new. */
static struct tracer *resume(const struct store *s, const struct tracer_options *options)
{
    struct tracer *t = tracer_keep_take(s, options);
    if (!t)
        return NULL;
    if (options->stops_often)
        processor_pin(t);

    struct drd_error ignored = {0};
    if (tracer_goto(t, 0, &ignored) && tracer_set_points(t, NULL, 0, &ignored)) {
        t->reason = TRACER_BEGIN;
        report(t, TRACER_NO_EVENT);
        return t;
    }
    tracer_destroy(t);
    return NULL;
}

static int interruption;

int tracer_interruption(void)
{
    return interruption;
}

/* A command with a handler ends in its own way. */
void tracer_interrupt(int signo)
{
    struct sigaction action;
    if (!signo)
        return;
    basis_lack();
    tracer_keep_drop(); /* Its handler is not the command's. */
    if (sigaction(signo, NULL, &action))
        return;
    if (action.sa_handler == SIG_DFL)
        interruption = signo;
    else
        raise(signo);
}

struct tracer *tracer_open(const struct run *run, const struct tracer_options *options, struct drd_error *e)
{
    struct tracer *t = interruption ? NULL : resume(run->store, options);
    if (t)
        return t;
    if (interruption) {
        basis_lack();
        error_set(e, (enum drd_exit)(128 + interruption), "interrupted by SIG%s", sigabbrev_np(interruption));
        return NULL;
    }
    const size_t index = replay_plan_index(run->process, run->processes, options->process);
    if (index >= run->processes)
        return error_set(e, DRD_EXIT_FATAL, "the run has no process %u", options->process), NULL;

    t = xmalloc(sizeof *t);
    *t = (struct tracer){.options = *options, .process = &run->process[index], .memory = -1};
    t->wanted = xcalloc(run->processes, sizeof *t->wanted);
    t->wanted[index] = true;
    const struct replay_options replay = {
        .wanted = t->wanted,
        .until_process = options->process,
        .until = 0,
        .jobs = 1,
        .force = options->force,
        .is_implicit = options->is_implicit,
        .passes_output = options->may_echo,
        .notice = options->notice,
        .context = options->context,
    };
    t->replay = replay_create(run, &replay, e);
    if (t->replay && session_begin(t->replay, e) && stage(t, index, e) && start(t, e))
        return t;
    if (!redact_is(run->store))
        basis_lack();
    tracer_destroy(t);
    return NULL;
}

void tracer_close(struct tracer *t)
{
    if (!t)
        return;
    processor_unpin(t);
    if (!tracer_keep_put(t))
        tracer_destroy(t);
}

void tracer_destroy(struct tracer *t)
{
    if (t->replay && t->replay->has_begun)
        tasks_take_signal(t, 0);
    if (t->replay)
        session_end(t->replay);
    if (!t->options.wants_pause)
        tracer_interrupt(t->last_signal);
    replay_destroy(t->replay);
    checkpoints_forget(t);
    hooks_destroy(t->hooks);
    processor_unpin(t);
    if (t->memory >= 0)
        close(t->memory);
    if (t->stack)
        stack_objects_fini(t->stack);
    for (size_t i = 0; i < t->bookmarks; i++)
        position_fini(&t->bookmark[i]);
    manifest_fini(&t->manifest);
    stream_index_fini(&t->index);
    position_fini(&t->here);
    position_fini(&t->begin);

    void *const arrays[] = {t->wanted,     t->fresh, t->task,   t->point, t->armed,  t->site,
                            t->checkpoint, t->hit,   t->thread, t->stack, t->object, t->bookmark};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        free(arrays[i]);
    free(t);
}
