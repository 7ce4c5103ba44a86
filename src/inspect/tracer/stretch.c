#include "tracer/stretch.h"

#include <elf.h>
#include <string.h>
#include <sys/param.h>
#include <sys/ptrace.h>
#include <sys/uio.h>

#include "tracer/tracee.h"

static struct tracer_registers registers_read(struct tracer *t, struct stretch_registers *out)
{
    struct tracer_registers all;
    cpu_export(t->current, &task_find(t, t->current)->registers, &all);
    memcpy(out->value, all.value, sizeof out->value);
    out->pc = all.value[TRACER_PC];
    return all;
}

static void describe(struct tracer *t, struct stretch *out)
{
    *out = (struct stretch){.event = tracee_events(t)};
    const struct tracer_registers all = registers_read(t, &out->registers);
    out->thread = stream_index_turn(&t->index, out->event);
    out->gate = t->gate.entry;
    out->flags = all.flags;
    out->thread_pointer = all.thread_pointer;
    struct iovec vectors = {out->vectors, sizeof out->vectors};
    if (ptrace(PTRACE_GETREGSET, t->current, NT_X86_XSTATE, &vectors))
        ptrace(PTRACE_GETREGSET, t->current, NT_PRFPREG, &vectors);

    /* A place that is found by time has no count. If the thread spins there, the second round is as good as any. */
    const struct interruption *record = t->search.record;
    if (record && record->event == out->event) {
        out->stop_pc = record->pc;
        out->arrivals = t->search.is_by_time ? 2 : record->arrivals ?: record->visits;
    }
}

static enum stretch_outcome move(struct tracer *t, enum gate_way way, struct drd_error *e)
{
    if (!tracee_run(t, &(struct goal){.until = TRACER_NO_EVENT, .gate = way}, e))
        return STRETCH_FAILED;
    if (t->reason == TRACER_DIVERGED) {
        char event[128];
        event_name(t->process, tracee_events(t), event, sizeof event);
        error_set(e, DRD_EXIT_CANNOT, "the replay diverged at %s; drd replay shows how", event);
        return STRETCH_FAILED;
    }
    return t->reason == TRACER_STEPPED ? STRETCH_REACHED : STRETCH_OVER;
}

enum stretch_outcome tracer_stretch_next(struct tracer *t, struct stretch *out, struct drd_error *e)
{
    const enum stretch_outcome outcome = move(t, GATE_OUT, e);
    if (outcome == STRETCH_REACHED)
        describe(t, out);
    return outcome;
}

enum stretch_outcome tracer_stretch_end(struct tracer *t, struct stretch_registers *out, struct drd_error *e)
{
    const enum stretch_outcome outcome = move(t, GATE_IN, e);
    if (outcome == STRETCH_REACHED)
        registers_read(t, out);
    return outcome;
}

/* The records of preemptions lack the number of arrivals, so a first pass counts them. */
static bool arrivals_count(struct tracer *t, uint64_t from, uint64_t until, struct drd_error *e)
{
    uint64_t last = 0;
    for (size_t i = 0; i < t->index.interruptions; i++) {
        const struct interruption *r = &t->index.interruption[i];
        const bool lacks_count = !r->arrivals && !r->visits && (r->is_exact || r->steps);
        if (lacks_count && r->event > from && r->event <= until)
            last = r->event;
    }
    if (!last)
        return true;

    const bool went_back = t->options.goes_back;
    t->options.goes_back = true;
    checkpoint_take(t, false);
    t->options.goes_back = went_back;
    return tracer_goto(t, last, e) && tracer_goto(t, from, e);
}

enum stretch_outcome tracer_stretch_first(struct tracer *t, uint64_t from, uint64_t until, struct stretch *out,
                                          struct drd_error *e)
{
    if (!t->gate.is_known || !t->gate.entry) {
        error_set(e, DRD_EXIT_CANNOT, "following values needs x86-64 and a run of format 3 or later; record it again");
        return STRETCH_FAILED;
    }
    const uint64_t before = stream_index_sure_stop(&t->index, MAX(MIN(from, t->index.end), 1) - 1);
    if (!tracer_goto(t, before, e) || !arrivals_count(t, before, until, e))
        return STRETCH_FAILED;
    if (t->here.is_event || t->is_over)
        return tracer_stretch_next(t, out, e);
    describe(t, out);
    return STRETCH_REACHED;
}

bool tracer_check_signals(struct tracer *t, struct drd_error *e)
{
    tasks_take_signal(t, 0);
    const int signo = t->signal_taken;
    return !signo || error_set(e, (enum drd_exit)(128 + signo), "interrupted by SIG%s", sigabbrev_np(signo));
}

bool tracer_load(struct tracer *t, uint64_t address, void *to, uint64_t size)
{
    const struct iovec local = {to, size}, remote = {(void *)(uintptr_t)address, size};
    if (process_vm_readv(t->current, &local, 1, &remote, 1, 0) != (ssize_t)size)
        return false;
    sites_hide(t, address, to, size);
    return true;
}
