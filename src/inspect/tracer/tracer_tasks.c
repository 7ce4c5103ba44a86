/* Stops, resumes and waits for the threads of the traced process. ptrace(2), waitpid(2). */
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/ptrace.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include "tracer/tracee.h"
#include "util/alloc.h"

struct task *task_find(struct tracer *t, pid_t pid)
{
    for (size_t i = 0; i < t->tasks; i++) {
        if (t->task[i].pid == pid)
            return &t->task[i];
    }
    return NULL;
}

struct task *task_add(struct tracer *t, pid_t pid, size_t thread)
{
    struct task *task = task_find(t, pid);
    if (!task) {
        ARRAY_GROW(t->task, t->tasks + 1, t->task_room);
        task = &t->task[t->tasks++];
        *task = (struct task){.pid = pid, .is_running = true};
    }
    task->thread = thread;
    return task;
}

bool task_has_exited(const struct tracer *t, const struct task *task)
{
    return task->thread != TASK_UNKNOWN && t->index.thread[task->thread].exited < tracee_events(t);
}

void task_get(pid_t pid, union cpu_registers *r)
{
    struct iovec all = {r, sizeof *r};
    *r = (union cpu_registers){0};
    ptrace(PTRACE_GETREGSET, pid, NT_PRSTATUS, &all);
}

void task_set(pid_t pid, const union cpu_registers *r)
{
    struct iovec all = {(void *)(uintptr_t)r, sizeof *r};
    ptrace(PTRACE_SETREGSET, pid, NT_PRSTATUS, &all);
}

void task_resume(struct tracer *t, struct task *task, int request)
{
    const bool never_had_watchpoints = !task->watch_generation && !t->watches;
    if (task->watch_generation != t->watch_generation && !never_had_watchpoints) {
        cpu_set_watchpoints(task->pid, t->watch, t->watches);
        task->watch_generation = t->watch_generation;
    }

    ptrace(request, task->pid, 0, (long)task->signal);
    task->signal = 0;
    task->is_running = true;
    task->is_stepping = request == PTRACE_SINGLESTEP;
}

bool task_await(pid_t pid, int *status)
{
    pid_t found;
    do
        found = waitpid(pid, status, __WALL);
    while (found < 0 && errno == EINTR);
    return found == pid && WIFSTOPPED(*status);
}

/* A thread is created right after its record is consumed. */
static void clone_note(struct tracer *t, pid_t parent)
{
    unsigned long child;
    size_t thread = t->index.threads - 1;
    while (thread && t->index.thread[thread].created >= tracee_events(t))
        thread--;
    if (!ptrace(PTRACE_GETEVENTMSG, parent, 0, &child))
        task_add(t, (pid_t)child, thread ? thread : TASK_UNKNOWN);
}

/* Unknown processes that end are ancestors of a forked process, or were left behind by going back. */
static struct task *status_note(struct tracer *t, pid_t pid, int status)
{
    struct task *task = task_find(t, pid);
    if (!WIFSTOPPED(status)) {
        if (!task)
            return NULL;
        t->is_dead |= !task_has_exited(t, task) || t->tasks == 1;
        *task = t->task[--t->tasks];
        return NULL;
    }

    if (!task) /* A new thread may report before its parent does. */
        task_add(t, pid, TASK_UNKNOWN);
    if (status >> 16 == PTRACE_EVENT_CLONE)
        clone_note(t, pid);
    task = task_find(t, pid);
    task->is_running = false;
    t->stops++;
    return task;
}

void tasks_take_signal(struct tracer *t, uint64_t timeout)
{
    const struct timespec wait = {(time_t)(timeout / 1000000000), (long)(timeout % 1000000000)};
    const int signo = sigtimedwait(&t->replay->taken, NULL, &wait);
    if (signo > 0 && signo != SIGCHLD)
        t->signal_taken = t->last_signal = signo;
}

struct task *tasks_await(struct tracer *t, uint64_t deadline, int *status)
{
    for (size_t i = 0; i < t->tasks; i++) {
        if (t->task[i].has_status) {
            t->task[i].has_status = false;
            *status = t->task[i].status;
            return &t->task[i];
        }
    }

    while (!t->is_dead && !t->signal_taken) {
        const pid_t pid = waitpid(-t->replay->slot->leader, status, __WALL | WNOHANG);
        struct task *task = pid > 0 ? status_note(t, pid, *status) : NULL;
        if (task)
            return task;
        t->is_dead |= pid < 0;
        if (pid)
            continue;

        const uint64_t now = monotonic_ns();
        if (now >= deadline)
            break;
        tasks_take_signal(t, deadline - now);
    }
    return NULL;
}

/* A thread that has exited is left to end: the first thread of a process would never report again. */
static bool is_any_running(const struct tracer *t)
{
    for (size_t i = 0; i < t->tasks; i++) {
        if (t->task[i].is_running && !task_has_exited(t, &t->task[i]))
            return true;
    }
    return false;
}

void tasks_halt(struct tracer *t)
{
    for (size_t i = 0; i < t->tasks; i++) {
        if (t->task[i].is_running && !task_has_exited(t, &t->task[i]))
            ptrace(PTRACE_INTERRUPT, t->task[i].pid, 0, 0);
    }

    while (!t->is_dead && is_any_running(t)) {
        int status;
        const pid_t pid = waitpid(-t->replay->slot->leader, &status, __WALL);
        t->is_dead |= pid < 0 && errno != EINTR;
        struct task *task = pid > 0 ? status_note(t, pid, status) : NULL;
        if (task && status >> 16 != PTRACE_EVENT_STOP) {
            task->has_status = true;
            task->status = status;
        }
    }
}

void tasks_kill(struct tracer *t)
{
    if (t->tasks)
        kill(t->pid, SIGKILL);

    /* The first thread reports its end only after all others, also those that the tracer has not seen yet. */
    while (t->tasks) {
        int status;
        const pid_t pid = waitpid(-t->replay->slot->leader, &status, __WALL);
        const bool has_ended = pid == t->pid && !WIFSTOPPED(status);
        if (has_ended || (pid < 0 && errno != EINTR))
            t->tasks = 0;
    }
    t->is_dead = true;
}

bool tracee_open_memory(struct tracer *t)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/mem", (int)t->pid);
    if (t->memory >= 0)
        close(t->memory);
    t->memory = open(path, O_RDWR | O_CLOEXEC);
    return t->memory >= 0;
}

bool tracee_peek(const struct tracer *t, uint64_t address, void *to, size_t size)
{
    return pread(t->memory, to, size, (off_t)address) == (ssize_t)size;
}

bool tracee_poke(const struct tracer *t, uint64_t address, const void *from, size_t size)
{
    return pwrite(t->memory, from, size, (off_t)address) == (ssize_t)size;
}

uint64_t tracee_processor_time(const struct tracer *t)
{
    return allowance_used_by(t->pid);
}
