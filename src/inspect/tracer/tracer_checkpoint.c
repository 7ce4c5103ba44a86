/* A checkpoint is a fork of the process that never runs, the registers of all threads, and a copy of what the fork
 * shares. To return to it, the tracer forks it again and clones the threads. clone(2), ptrace(2). */
#include <elf.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/uio.h>

#include "tracer/tracee.h"
#include "trace/numbers.h"
#include "util/alloc.h"

#define CHECKPOINTS_MOST 48
#define KEPT_MOST 12 /* if only a later user may go back. Each can hold a copy of the whole heap. */
#define PINNED_MOST 256
#define RECENT_USES 8        /* Checkpoints that were used this recently are kept. */
#define INTERVAL 60000000ull /* ns between two checkpoints, at least */
#define INTERVAL_PER_COST 12 /* and as a multiple of what the last one took */
#define XSAVE_MOST 16384

/* The copies become children of drd, so that the process gets no SIGCHLD and leaves no zombies. */
#define AS_PROCESS (CLONE_PARENT | SIGCHLD)
#define AS_THREAD (CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_SYSVSEM)

struct saved_task {
    struct task task;
    uint64_t mask;
    struct iovec xsave;
};

struct checkpoint {
    struct position position;
    pid_t pid;
    bool is_pinned; /* at an interruption by time, which no other pass would find again */
    uint64_t last_use;
    struct replay_file header;
    struct search search;
    uint64_t search_used; /* processor time since search.began */
    struct shared_memory *shared;
    struct saved_task *task; /* The current one comes first. */
    size_t tasks;
};

static void checkpoint_destroy(struct checkpoint *c)
{
    for (size_t i = 0; i < c->tasks; i++)
        free(c->task[i].xsave.iov_base);
    free(c->task);
    shared_memory_destroy(c->shared);
    position_fini(&c->position);
    free(c);
}

void checkpoints_forget(struct tracer *t)
{
    while (t->checkpoints)
        checkpoint_destroy(t->checkpoint[--t->checkpoints]);
}

const struct position *checkpoint_position(const struct checkpoint *c)
{
    return &c->position;
}

struct checkpoint *checkpoint_nearest(const struct tracer *t, const struct position *to)
{
    struct checkpoint *best = NULL;
    for (size_t i = 0; i < t->checkpoints; i++) {
        struct checkpoint *c = t->checkpoint[i];
        if (position_leads_to(&c->position, to) && (!best || position_leads_to(&best->position, &c->position)))
            best = c;
    }
    return best;
}

struct checkpoint *checkpoint_pinned(const struct tracer *t, uint64_t event)
{
    for (size_t i = 0; i < t->checkpoints; i++) {
        if (t->checkpoint[i]->is_pinned && t->checkpoint[i]->position.event == event)
            return t->checkpoint[i];
    }
    return NULL;
}

static bool is_possible(const struct tracer *t)
{
    const bool is_wanted = t->options.goes_back || t->may_be_kept;
    return is_wanted && t->gate.is_known && !t->is_changed && !t->is_over && !t->is_dead;
}

bool checkpoint_is_due(const struct tracer *t)
{
    return t->options.goes_back && is_possible(t) && monotonic_ns() >= t->checkpoint_due;
}

/* ---- taking ---- */

static size_t count_of_kind(const struct tracer *t, bool is_pinned)
{
    size_t count = 0;
    for (size_t i = 0; i < t->checkpoints; i++)
        count += t->checkpoint[i]->is_pinned == is_pinned;
    return count;
}

static uint64_t gap_before(const struct tracer *t, const struct checkpoint *c)
{
    uint64_t gap = UINT64_MAX;
    for (size_t i = 0; i < t->checkpoints; i++) {
        const uint64_t event = t->checkpoint[i]->position.event;
        if (t->checkpoint[i] != c && event <= c->position.event && c->position.event - event < gap)
            gap = c->position.event - event;
    }
    return gap;
}

/* Drops the checkpoint that is closest to an earlier one. The first always stays. */
static void drop_one(struct tracer *t)
{
    size_t worst = 0;
    uint64_t least = UINT64_MAX;
    for (size_t i = 1; i < t->checkpoints; i++) {
        const struct checkpoint *c = t->checkpoint[i];
        const uint64_t gap = c->is_pinned || t->checkpoint_uses - c->last_use < RECENT_USES ? least : gap_before(t, c);
        if (gap < least) {
            least = gap;
            worst = i;
        }
    }
    if (!worst)
        return;
    kill(t->checkpoint[worst]->pid, SIGKILL);
    checkpoint_destroy(t->checkpoint[worst]);
    t->checkpoint[worst] = t->checkpoint[--t->checkpoints];
}

static void task_save(struct checkpoint *c, const struct task *task)
{
    uint8_t xsave[XSAVE_MOST];
    struct saved_task *saved = ARRAY_ADD(c->task, c->tasks);
    *saved = (struct saved_task){.task = *task, .xsave = {xsave, sizeof xsave}};
    task_get(task->pid, &saved->task.registers);
    cpu_restart_call(&saved->task.registers);
    ptrace(PTRACE_GETSIGMASK, task->pid, sizeof saved->mask, &saved->mask);
    ptrace(PTRACE_GETREGSET, task->pid, NT_X86_XSTATE, &saved->xsave);
    saved->xsave.iov_base = xmemdup(xsave, saved->xsave.iov_len);
}

/* Returns the stopped child, or 0. */
static pid_t clone_inject(const struct tracer *t, pid_t parent, uint64_t flags)
{
    int status;
    const long child = gate_inject(t, parent, SYS_clone, (uint64_t[4]){flags | CLONE_PTRACE});
    return child > 0 && task_await((pid_t)child, &status) ? (pid_t)child : 0;
}

static bool fork_current(struct tracer *t, struct checkpoint *c)
{
    char path[64];
    c->pid = clone_inject(t, t->current, AS_PROCESS);
    task_set(t->current, &c->task[0].task.registers);
    if (!c->pid)
        return false;

    snprintf(path, sizeof path, "/proc/%d/mem", (int)c->pid);
    const int memory = open(path, O_RDWR | O_CLOEXEC);
    if (memory < 0) {
        kill(c->pid, SIGKILL);
        return false;
    }
    sites_erase(t, memory);
    close(memory);
    return true;
}

static bool tasks_save(struct tracer *t, struct checkpoint *c)
{
    tasks_halt(t);
    const struct task *current = task_find(t, t->current);
    if (!current)
        return false;
    task_save(c, current);
    for (size_t i = 0; i < t->tasks; i++) {
        const struct task *task = &t->task[i];
        if (task->has_status)
            return false;
        if (task != current && !task_has_exited(t, task))
            task_save(c, task);
    }
    return true;
}

static bool is_needed(const struct tracer *t, bool is_pinned)
{
    if (is_pinned)
        return t->options.goes_back && count_of_kind(t, true) < PINNED_MOST;
    const struct checkpoint *nearest = checkpoint_nearest(t, &t->here);
    return !nearest || !position_leads_to(&t->here, &nearest->position);
}

void checkpoint_take(struct tracer *t, bool is_pinned)
{
    const uint64_t began = monotonic_ns();
    t->checkpoint_due = began + INTERVAL;
    if (!is_possible(t) || t->is_adrift || !is_needed(t, is_pinned))
        return;

    const struct checkpoint *like = checkpoint_nearest(t, &t->here);
    struct checkpoint *c = xcalloc(1, sizeof *c);
    *c = (struct checkpoint){.is_pinned = is_pinned, .header = *t->file, .search = t->search};
    c->last_use = t->checkpoint_uses++;
    c->search_used = tracee_processor_time(t) - t->search.began;
    c->search.stops = t->stops - t->search.stops;
    position_copy(&c->position, &t->here);
    if (tasks_save(t, c) && (c->shared = shared_memory_save(t, like ? like->shared : NULL)) && fork_current(t, c)) {
        ARRAY_GROW(t->checkpoint, t->checkpoints + 1, t->checkpoint_room);
        t->checkpoint[t->checkpoints++] = c;
    } else {
        checkpoint_destroy(c);
    }
    if (count_of_kind(t, false) > (t->options.goes_back ? CHECKPOINTS_MOST : KEPT_MOST))
        drop_one(t);

    const uint64_t cost = monotonic_ns() - began;
    if (cost * INTERVAL_PER_COST > INTERVAL)
        t->checkpoint_due = began + cost * INTERVAL_PER_COST;
}

/* ---- returning ---- */

static bool task_revive(struct tracer *t, pid_t pid, struct saved_task *saved)
{
    struct task *task = task_add(t, pid, saved->task.thread);
    *task = saved->task;
    task->pid = pid;
    task->watch_generation = 0;
    if (!gate_rearm(t, pid, &task->registers))
        return false;
    ptrace(PTRACE_SETREGSET, pid, NT_X86_XSTATE, &saved->xsave);
    ptrace(PTRACE_SETSIGMASK, pid, sizeof saved->mask, &saved->mask);
    task_set(pid, &task->registers);
    return true;
}

static bool process_revive(struct tracer *t, struct checkpoint *c)
{
    t->pid = t->current = clone_inject(t, c->pid, AS_PROCESS);
    if (!t->pid || !tracee_open_memory(t))
        return false;

    /* An earlier user of a kept tracer may have pinned the checkpoint to another processor. */
    cpu_set_t processors;
    if (!sched_getaffinity(0, sizeof processors, &processors))
        sched_setaffinity(t->pid, sizeof processors, &processors);

    for (size_t i = 1; i < c->tasks; i++) {
        const pid_t pid = clone_inject(t, t->pid, AS_THREAD);
        if (!pid || !task_revive(t, pid, &c->task[i]))
            return false;
    }
    return task_revive(t, t->pid, &c->task[0]) && shared_memory_restore(t, c->shared);
}

bool checkpoint_restore(struct tracer *t, struct checkpoint *c)
{
    const uint32_t echo = t->file->echo;
    tasks_halt(t); /* It must not write to the header any more. */
    search_end(t);
    if (t->target)
        site_use(t, t->target, SITE_TARGET, false);
    if (t->tasks)
        kill(t->pid, SIGKILL);
    t->tasks = t->target = 0;
    t->is_over = t->is_adrift = t->is_changed = false;
    t->is_dead = !process_revive(t, c);
    if (t->is_dead)
        return false;

    *t->file = c->header;
    t->file->pid = (uint32_t)t->pid;
    t->file->echo = echo;
    position_copy(&t->here, &c->position);
    points_forget_due(t);
    for (size_t i = 0; i < t->sites; i++)
        t->site[i].is_planted = false;
    sites_refresh(t);

    t->search = c->search;
    t->search.began = tracee_processor_time(t) - c->search_used;
    t->search.stops = t->stops - c->search.stops;
    if (search_has_breakpoint(t->search.phase))
        site_use(t, t->search.record->pc, SITE_SEARCH, true);
    c->last_use = t->checkpoint_uses++;
    t->checkpoint_due = monotonic_ns() + INTERVAL;
    return true;
}
