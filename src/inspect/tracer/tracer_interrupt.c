/* Finds the place where the recorded thread was interrupted (TRACE_INTERRUPTED). Under a tracer the shim only sets a
 * timer for that. The tracer skips the timer, searches by the shim's rules, and then makes the shim give
 * way. So the shim's traps never mix with the tracer's, and the time that stops take does not count. */
#include <elf.h>
#include <sys/ptrace.h>
#include <sys/uio.h>
#include <xxhash.h>

#include "tracer/tracee.h"

#define STEPS_APART 8     /* A call site may trap in one run and jump in another, which changes the count. */
#define ROUNDS_MOST 5000  /* through the recorded instruction; then the registers no longer count */
#define SAME_LOOP 64      /* bytes of code */
#define SAMPLE_STEPS 200  /* in the loop, to meet the recorded registers */
#define SLEEP_LEAST 50000 /* ns */
#define GIVE_IN 20000000u /* ns beyond the recorded time */
#define STOP_LEAST 20     /* ns that the program is assumed to run between two stops */
#define FINGERPRINT_STACK 256

bool search_has_breakpoint(enum search_phase phase)
{
    return phase == SEARCH_WATCHES || phase == SEARCH_TALLIES;
}

static void phase_set(struct tracer *t, enum search_phase phase)
{
    struct search *s = &t->search;
    if (s->phase == SEARCH_DETOURS) {
        detour_lift(t);
        site_use(t, s->record->pc, SITE_SEARCH, false);
    }
    if (search_has_breakpoint(s->phase) != search_has_breakpoint(phase))
        site_use(t, s->record->pc, SITE_SEARCH, search_has_breakpoint(phase));
    s->phase = phase;
}

void search_end(struct tracer *t)
{
    phase_set(t, SEARCH_NONE);
    t->search = (struct search){0};
}

void search_expect(struct tracer *t, const struct task *task, uint64_t detour)
{
    struct interruption *record = stream_index_interruption(&t->index, tracee_events(t));
    search_end(t);
    if (!record || record->outcome == INTERRUPTION_REACHED_CALL)
        return;

    t->search = (struct search){.phase = SEARCH_EXPECTED, .record = record};
    const bool has_detour = record->is_exact && detour_attach(t, task, detour);
    t->search.is_by_time = !record->steps && !record->arrivals && !has_detour;
}

static void sleep_for(struct tracer *t, enum search_phase phase, uint64_t ns)
{
    phase_set(t, phase);
    t->search.wake = monotonic_ns() + (ns > SLEEP_LEAST ? ns : SLEEP_LEAST);
}

void search_begin(struct tracer *t)
{
    struct search *s = &t->search;
    const struct interruption *r = s->record;
    if (r->steps || r->arrivals) {
        phase_set(t, r->steps ? SEARCH_COUNTS : SEARCH_TALLIES);
        return;
    }
    s->began = tracee_processor_time(t);
    s->stops = t->stops;
    if (s->detour_at)
        phase_set(t, SEARCH_DETOURS);
    else
        sleep_for(t, SEARCH_SLEEPS, r->spins ? 0 : r->time - r->time / 8);
}

bool search_needs_steps(const struct tracer *t)
{
    const enum search_phase phase = t->search.phase;
    return phase == SEARCH_COUNTS || phase == SEARCH_WAKES || phase == SEARCH_SAMPLES;
}

uint64_t search_deadline(const struct tracer *t)
{
    const enum search_phase phase = t->search.phase;
    return phase == SEARCH_SLEEPS || phase == SEARCH_WATCHES ? t->search.wake : UINT64_MAX;
}

void search_note_call(struct tracer *t)
{
    if (t->search.phase == SEARCH_COUNTS && t->search.count)
        search_end(t);
}

/* ns that the program itself has computed in this stretch. */
static uint64_t time_used(const struct tracer *t)
{
    const uint64_t stops = t->stops - t->search.stops;
    const uint64_t total = tracee_processor_time(t) - t->search.began;
    const uint64_t overhead = stops * t->stop_cost;
    return total > overhead + stops * STOP_LEAST ? total - overhead : stops * STOP_LEAST;
}

static bool is_counted_place(struct search *s, uint64_t pc, bool has_stepped)
{
    const uint64_t goal = s->record->steps;
    s->arrivals += pc == s->record->pc;
    if (!has_stepped || ++s->count + STEPS_APART < goal)
        return false;
    if (pc != s->record->pc)
        return s->count >= goal + STEPS_APART;
    s->record->visits = s->arrivals;
    return true;
}

/* Any round of the loop will do. It may still count in memory, so the place is pinned like any other found by time. */
static bool is_spinning_place(struct tracer *t, const union cpu_registers *registers)
{
    struct search *s = &t->search;
    const struct interruption *r = s->record;
    const uint64_t pc = registers->word[CPU_PC];
    if (s->phase == SEARCH_SLEEPS && monotonic_ns() < s->wake)
        return false;
    if (s->phase != SEARCH_SAMPLES) {
        const bool is_in_loop = pc - r->pc + SAME_LOOP <= 2 * SAME_LOOP;
        s->count = is_in_loop ? 0 : SAMPLE_STEPS;
        phase_set(t, SEARCH_SAMPLES);
    }

    if (pc == r->pc && cpu_digest(registers, true) == r->digest)
        return true;
    if (++s->count <= SAMPLE_STEPS)
        return false;

    const uint64_t used = time_used(t);
    sleep_for(t, SEARCH_SLEEPS, used / 8);
    return used > 2 * r->time + GIVE_IN;
}

static bool is_computing_place(struct tracer *t, const union cpu_registers *registers)
{
    struct search *s = &t->search;
    const struct interruption *r = s->record;
    const bool is_round = s->phase == SEARCH_WATCHES && registers->word[CPU_PC] == r->pc;
    if (is_round && (cpu_digest(registers, false) == r->digest || s->count > ROUNDS_MOST))
        return true;
    const bool ends_rounds = is_round && ++s->count == ROUNDS_MOST;
    if (!ends_rounds && s->phase != SEARCH_WAKES && monotonic_ns() < s->wake)
        return false;

    const uint64_t used = time_used(t);
    const uint64_t begin = s->count < ROUNDS_MOST ? r->time - r->time / 8 : r->time;
    const uint64_t end = r->time + r->time / 2 + GIVE_IN / 4;
    if (used < begin) {
        sleep_for(t, SEARCH_SLEEPS, begin - used);
    } else if (used < end) {
        s->count += s->count == ROUNDS_MOST;
        sleep_for(t, SEARCH_WATCHES, end - used);
    }
    return used >= end;
}

static bool is_detour_place(struct tracer *t, struct task *task)
{
    struct search *s = &t->search;
    if (task->registers.word[CPU_PC] != s->record->pc || !detour_visit(t, task))
        return false;
    s->record->visits = s->count;
    return true;
}

bool search_arrive(struct tracer *t, struct task *task, bool has_stepped)
{
    struct search *s = &t->search;
    if (s->phase == SEARCH_NONE || s->phase == SEARCH_EXPECTED)
        return false;

    bool is_found;
    if (s->phase == SEARCH_COUNTS)
        is_found = is_counted_place(s, task->registers.word[CPU_PC], has_stepped);
    else if (s->phase == SEARCH_TALLIES)
        is_found = task->registers.word[CPU_PC] == s->record->pc && ++s->count >= s->record->arrivals;
    else if (s->phase == SEARCH_DETOURS)
        is_found = is_detour_place(t, task);
    else if (s->record->spins)
        is_found = is_spinning_place(t, &task->registers);
    else
        is_found = is_computing_place(t, &task->registers);
    if (is_found)
        phase_set(t, SEARCH_FOUND);
    return is_found;
}

/* Unoptimised code keeps its counters on the stack. */
static uint64_t fingerprint(struct tracer *t)
{
    struct {
        struct tracer_registers registers;
        uint8_t floats[TRACER_FLOAT_BYTES];
        uint8_t stack[2 * FINGERPRINT_STACK];
    } state = {0};
    const struct task *task = task_find(t, t->current);
    cpu_export(task->pid, &task->registers, &state.registers);
    ptrace(PTRACE_GETREGSET, task->pid, NT_PRFPREG, &(struct iovec){state.floats, sizeof state.floats});
    tracer_read(t, state.registers.value[TRACER_SP] - FINGERPRINT_STACK / 2, state.stack, sizeof state.stack);
    return XXH3_64bits(&state, sizeof state);
}

void search_settle(struct tracer *t, enum interruption_outcome outcome)
{
    struct interruption *r = t->search.record;
    const bool is_by_time = t->search.is_by_time;
    t->search.is_by_time = false;
    if (outcome == INTERRUPTION_REACHED_CALL)
        search_end(t);
    if (!is_by_time || t->is_changed)
        return;

    const uint64_t now = outcome == INTERRUPTION_GAVE_WAY ? fingerprint(t) : 0;
    if (r->outcome == INTERRUPTION_UNSEEN) {
        r->outcome = outcome;
        r->fingerprint = now;
        if (outcome == INTERRUPTION_GAVE_WAY)
            checkpoint_take(t, true);
        return;
    }

    struct checkpoint *pinned = checkpoint_pinned(t, r->event);
    if (now != r->fingerprint && (t->armeds || !pinned))
        t->inexact_event = r->event;
    if (pinned)
        checkpoint_restore(t, pinned);
}
