/* Finds the point of an exact preemption. The shim builds a stub that examines each visit to the recorded instruction
 * (shim/preempt_replay.c), and the tracer decides how the thread gets there.
 *
 * While the thread runs freely, a jump leads to the stub. At every stop the jump is removed, and a pc in the stub's
 * copies becomes that of the original. So the rest of the tracer sees only the program. If the thread is stepped, or a
 * breakpoint lies under the jump, the tracer makes each visit itself. */
#include <string.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

#include "tracer/tracee.h"

#define FLAG_RESUME 0x10000 /* A fault sets it. */

#define FIELD(t, name) ((t)->search.detour_at + offsetof(struct detour, name))

static bool is_active(const struct tracer *t)
{
    return t->search.detour_at && t->search.phase != SEARCH_NONE;
}

static bool is_searching(const struct tracer *t, const struct task *task)
{
    return t->search.phase == SEARCH_DETOURS && task->thread == t->search.thread;
}

static uint64_t field_read(const struct tracer *t, uint64_t address)
{
    uint64_t value = 0;
    tracee_peek(t, address, &value, sizeof value);
    return value;
}

static void pc_set(struct task *task, uint64_t pc)
{
    task->registers.word[CPU_PC] = pc;
    task_set(task->pid, &task->registers);
}

bool detour_attach(struct tracer *t, const struct task *task, uint64_t address)
{
    struct search *s = &t->search;
    const struct detour *d = &s->detour;
    if (!address || !tracee_peek(t, address, &s->detour, sizeof s->detour))
        return false;
    if (d->site != s->record->pc || d->code.length < DETOUR_JUMP || d->code.length > sizeof d->code.byte)
        return false;
    s->detour_at = address;
    s->thread = task->thread;
    return true;
}

bool detour_has_code(const struct tracer *t, uint64_t pc)
{
    return is_active(t) && pc >= t->search.detour.from && pc < t->search.detour.to;
}

uint64_t detour_visits(const struct tracer *t)
{
    return field_read(t, FIELD(t, base)) - field_read(t, FIELD(t, left));
}

void detour_pause_at(const struct tracer *t, uint64_t visit)
{
    const uint64_t no = 0;
    tracee_poke(t, FIELD(t, pause), &visit, sizeof visit);
    tracee_poke(t, FIELD(t, is_quiet), &no, sizeof no);
}

/* ---- the jump ---- */

/* The program may have written new code there. */
static bool site_replace(const struct tracer *t, const uint8_t *old, const uint8_t *new)
{
    uint8_t now[DETOUR_JUMP];
    const uint64_t site = t->search.detour.site;
    return tracee_peek(t, site, now, sizeof now) && !memcmp(now, old, sizeof now) &&
           tracee_poke(t, site, new, sizeof now);
}

void detour_lift(struct tracer *t)
{
    const struct detour *d = &t->search.detour;
    if (t->has_jump)
        site_replace(t, d->jump, d->code.byte);
    t->has_jump = false;
}

static bool covers_breakpoint(const struct tracer *t)
{
    const struct detour *d = &t->search.detour;
    for (uint64_t at = d->site; at < d->site + d->code.length; at++) {
        const struct site *site = site_find(t, at);
        if (site && site->uses != SITE_SEARCH)
            return true;
    }
    return false;
}

void detour_prepare(struct tracer *t, struct task *task, bool steps)
{
    const struct detour *d = &t->search.detour;
    if (!is_searching(t, task))
        return;

    if (steps || covers_breakpoint(t)) {
        detour_lift(t);
    } else if (!t->has_jump) {
        site_use(t, d->site, SITE_SEARCH, false);
        t->has_jump = site_replace(t, d->code.byte, d->jump);
    }
    if (!t->has_jump) {
        if (!steps)
            site_use(t, d->site, SITE_SEARCH, true);
        return;
    }

    /* At the site itself, an arrival has made its visit already. */
    const uint64_t offset = task->registers.word[CPU_PC] - d->site;
    const bool is_under_jump = offset < DETOUR_JUMP && d->copy[offset] && (offset || task->has_arrived);
    if (task->place == TASK_IN_PROGRAM && !task->signal && is_under_jump) {
        pc_set(task, d->copy[offset]);
        task->has_arrived = false;
    }
}

/* 0: `pc` is in no copy. */
static uint64_t original_of(const struct detour *d, uint64_t pc)
{
    for (size_t i = 0; i < DETOUR_JUMP; i++) {
        if (d->copy[i] && pc == d->copy[i])
            return d->site + i;
    }
    return pc == d->back ? d->site + d->code.length : 0;
}

/* ---- stops ---- */

static void trap_leave(struct tracer *t, struct task *task)
{
#ifdef __x86_64__
    task->registers.named.eflags &= ~(uint64_t)FLAG_RESUME;
#endif
    pc_set(task, t->search.detour.site);
}

/* The program's handler gets the address of the original instruction. */
static void fault_translate(const struct task *task, uint64_t copy, uint64_t original)
{
    siginfo_t info;
    if (ptrace(PTRACE_GETSIGINFO, task->pid, 0, &info) || (uintptr_t)info.si_addr != copy)
        return;
    info.si_addr = (void *)(uintptr_t)original;
    ptrace(PTRACE_SETSIGINFO, task->pid, 0, &info);
}

enum detour_stop detour_stopped(struct tracer *t, struct task *task, int signo)
{
    const struct detour *d = &t->search.detour;
    if (!is_searching(t, task) || !t->has_jump)
        return DETOUR_UNRELATED;

    task_get(task->pid, &task->registers);
    const uint64_t pc = task->registers.word[CPU_PC];
    const uint64_t offset = pc - d->site;
    if (signo == SIGSEGV && offset && offset < DETOUR_JUMP && d->copy[offset]) { /* a branch into the jump */
        pc_set(task, d->copy[offset]);
        return DETOUR_GOES_ON;
    }

    detour_lift(t);
    if (signo == SIGSEGV && pc == d->trap) {
        trap_leave(t, task);
        t->search.has_visited = true;
        return DETOUR_TRAPPED;
    }
    const uint64_t original = original_of(d, pc);
    if (original) {
        pc_set(task, original);
        fault_translate(task, pc, original);
    }
    return DETOUR_UNRELATED;
}

bool detour_catch(struct tracer *t, struct task *task)
{
    const uint64_t pc = task->registers.word[CPU_PC];
    if (!is_searching(t, task))
        return true;
    if (pc == t->search.detour.site) /* A step from here would miss the visit. */
        return false;

    const uint64_t original = original_of(&t->search.detour, pc);
    if (original == t->search.detour.site + t->search.detour.code.length || (!original && detour_has_code(t, pc)))
        return false;
    if (original)
        pc_set(task, original);
    task->has_arrived = original == t->search.detour.site;
    return true;
}

/* The stub reads memory that a watchpoint may cover. It makes no system call. */
static bool stub_run(struct tracer *t, struct task *task)
{
    int status;
    do {
        if (ptrace(PTRACE_CONT, task->pid, 0, 0) || !task_await(task->pid, &status))
            return false;
    } while (status >> 8 != SIGSEGV);
    if (t->watches)
        cpu_take_watchpoints(task->pid);

    union cpu_registers now;
    task_get(task->pid, &now);
    return now.word[CPU_PC] == t->search.detour.trap;
}

bool detour_visit(struct tracer *t, struct task *task)
{
    if (!t->search.has_visited) {
        union cpu_registers in_stub = task->registers;
        in_stub.word[CPU_PC] = t->search.detour.entry;
        task_set(task->pid, &in_stub);
        detour_pause_at(t, detour_visits(t) + 1);
        t->is_dead |= !stub_run(t, task);
        task_set(task->pid, &task->registers);
        detour_pause_at(t, t->search.pause);
    }
    t->search.has_visited = false;
    t->search.count = detour_visits(t);
    return field_read(t, FIELD(t, is_found));
}
