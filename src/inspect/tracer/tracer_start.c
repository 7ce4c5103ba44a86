/* Starts the process, attaches to it before its first record, and runs it to the program's first instruction. */
#include <elf.h>
#include <errno.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

#include "tracer/tracee.h"
#include "util/basis.h"

#define POLL_FIRST 200000 /* ns */
#define POLL_MOST 20000000
#define OPTIONS (PTRACE_O_TRACECLONE | PTRACE_O_TRACESECCOMP | PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL)

static void group_reset(struct tracer *t)
{
    struct replay *r = t->replay;
    if (r->slot->leader) {
        kill(-r->slot->leader, SIGKILL);
        while (waitpid(-r->slot->leader, NULL, __WALL) > 0 || errno == EINTR)
            ;
    }
    r->slot->leader = 0;
    for (size_t i = 0; i < r->slot->group->members; i++)
        *r->header[r->slot->group->member[i]] = t->fresh[i];

    checkpoints_forget(t);
    t->tasks = t->sites = t->armeds = t->watches = t->lifted = t->target = 0;
    t->is_dead = t->is_over = t->is_adrift = t->is_changed = t->is_any_due = t->are_points_armed = false;
    t->search = (struct search){0};
}

/* In a replay no parent waits for its children, so the ancestors of a forked process may end before it begins. */
static bool group_has_ended(const struct replay *r)
{
    pid_t pid;
    while ((pid = waitpid(-r->slot->leader, NULL, WNOHANG)) > 0)
        ;
    return pid < 0;
}

/* Until the shim waits at event 0. */
static bool await_shim(struct tracer *t, struct drd_error *e)
{
    const uint64_t patience = (t->options.patience ? t->options.patience : TRACER_PATIENCE) * 1000000000ull;
    uint64_t pause = POLL_FIRST;
    t->replay->slot->silence = (struct silence){0};
    while (__atomic_load_n(&t->file->state, __ATOMIC_ACQUIRE) != REPLAY_STOPPED) {
        if (group_has_ended(t->replay))
            return session_explain_start(t->replay, e);
        tasks_take_signal(t, pause);
        if (t->signal_taken)
            return error_set(e, (enum drd_exit)(128 + t->signal_taken), "interrupted by SIG%s",
                             sigabbrev_np(t->signal_taken));

        if (session_slot_hangs(t->replay, t->replay->slot, patience) ||
            allowance_is_spent(&t->options.allowance, session_processor_time(t->replay)))
            return error_set(e, DRD_EXIT_CANNOT, "the replay did not reach the start of %s in time", t->process->node);
        if (pause < POLL_MOST)
            pause += pause / 4;
    }
    return true;
}

static bool attach(struct tracer *t, struct drd_error *e)
{
    t->pid = t->current = (pid_t)t->file->pid;
    if (!session_owns(t->replay, (uint32_t)t->pid))
        return error_set(e, DRD_EXIT_CANNOT, "the replayed process reported a wrong process id");
    if (ptrace(PTRACE_SEIZE, t->pid, 0, OPTIONS))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot trace the replay with ptrace");
    task_add(t, t->pid, 0);
    tasks_halt(t);
    if (t->is_dead || !tracee_open_memory(t))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot read the memory of the replay");

    t->index.thread[0].number = t->file->thread;
    if (!gate_attach(t, e))
        return false;
    site_use(t, t->file->stop_here, SITE_STOP, true);
    position_set(&t->here, 0, false);
    return site_find(t, t->file->stop_here) || error_set(e, DRD_EXIT_CANNOT, "cannot set a breakpoint in the replay");
}

/* A library's constructor may make a call before the program's entry point. Then event 1 is the beginning. */
static bool run_to_begin(struct tracer *t, struct drd_error *e)
{
    struct tracer_point entry = {TRACER_BREAK, 0, 0};
    const bool has_entry = !t->process->forked && manifest_auxv(&t->manifest, AT_ENTRY, &entry.address);
    const struct goal first_stop = {.until = 0};
    const struct goal begin = {.until = 1, .enters = t->process->forked && t->gate.is_known};
    if (!tracee_run(t, &first_stop, e) || !points_arm(t, &entry, has_entry, NULL, 0, e) || !tracee_run(t, &begin, e))
        return false;
    if (t->reason == TRACER_DIVERGED)
        return session_explain_start(t->replay, e);

    position_set(&t->here, t->here.event, t->here.is_event);
    position_copy(&t->begin, &t->here);
    return points_arm(t, NULL, 0, NULL, 0, e);
}

bool tracee_start(struct tracer *t, struct drd_error *e)
{
    const struct tracer_options options = t->options;
    group_reset(t);
    t->options.wants_pause = NULL;
    t->is_pausing = false;
    t->checkpoint_due = UINT64_MAX;
    const bool ok =
        session_launch(t->replay, t->replay->slot, e) && await_shim(t, e) && attach(t, e) && run_to_begin(t, e);
    t->options = options;
    t->is_dead |= !ok;
    if (!ok) {
        basis_lack();
        return false;
    }

    checkpoint_take(t, false);
    if (!t->is_over)
        t->reason = TRACER_BEGIN;
    return true;
}
