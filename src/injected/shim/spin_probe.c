/* A probe single-steps a thread that computes. If its states repeat, the thread waits. It then stops at a point of the
 * cycle that does not depend on when the signal came, so the same seed still gives the same run. This file finds short
 * cycles, and spin_path.c finds longer ones. */
#include "shim/spin_probe.h"

#include "shim/door.h"
#include "shim/emulate.h"
#include "shim/preempt.h"
#include "shim/spin_path.h"

#define STEPS_MOST 4096
#define STEPS_LEAST 16
#define REPEATS 4
#define STACK_WORDS 16

static uintptr_t counting_loop; /* where a loop that counts its iterations was stopped last */

static struct {
    enum spin_rule rule;
    uint32_t steps, traps;
    uint32_t most; /* steps in which it looks for a short cycle; 0: no longer */
    bool follows_path;
    uint64_t result;  /* that the flags come from, as far as it is known */
    uint32_t stop_at; /* the step at which the thread waits; 0: not decided yet */
    uint32_t period;  /* of a short cycle */
    bool is_exact;    /* Its registers repeat. */
    bool follows_wait;
    bool is_stopping; /* spin_stop.c gets the steps. */
} probe;

static uint64_t exact[STEPS_MOST] LARGE;  /* all registers, and the top of the stack */
static uint64_t branch[STEPS_MOST] LARGE; /* the instruction, and the flags if it is a conditional branch */
static uint64_t place[STEPS_MOST] LARGE;
static uint64_t kept[STEPS_MOST] LARGE; /* the registers that a replay compares */

#ifdef __x86_64__
static uint64_t words_mix(uint64_t mixed, const void *from, size_t count)
{
    uint64_t word[32] = {0};
    shim_copy(word, from, count * sizeof *word);
    for (size_t i = 0; i < count; i++)
        mixed = (mixed ^ word[i]) * 0x9e3779b97f4a7c15u + (mixed >> 32);
    return mixed;
}

/* False: the instruction must not run with the trap flag set (syscall, pushf). */
static bool instruction_look(const ucontext_t *frame, bool *is_branch)
{
    uint8_t code[2] = {0};
    shim_copy(code, (void *)frame_pc(frame), sizeof code);
    *is_branch = (code[0] & 0xf0) == 0x70 || (code[0] == 0x0f && (code[1] & 0xf0) == 0x80);
    return !(code[0] == 0x0f && code[1] == 0x05) && code[0] != 0x9c;
}

static void state_note(const ucontext_t *frame, uint32_t step, bool is_branch)
{
    const uint64_t pc = frame_pc(frame);
    const uint64_t flags = frame_flags(frame);
    place[step] = pc;
    kept[step] = frame_kept(frame);
    branch[step] = pc << 16 | (is_branch ? flags : 0);

    uint64_t mixed = frame_registers(frame) ^ pc << 16 ^ flags;
    mixed = words_mix(mixed, frame->uc_mcontext.fpregs->_xmm, 32);
    exact[step] = words_mix(mixed, (void *)(frame_stack(frame) - STACK_WORDS * 8), (size_t)2 * STACK_WORDS);
}

static uint64_t floats_hash(const ucontext_t *frame)
{
    const struct _libc_fpstate *floats = frame->uc_mcontext.fpregs;
    return words_mix(words_mix(0, floats->_xmm, 32), floats->_st, 16);
}
#else
static bool instruction_look(const ucontext_t *frame, bool *is_branch)
{
    (void)frame;
    *is_branch = false;
    return false;
}

static void state_note(const ucontext_t *frame, uint32_t step, bool is_branch)
{
    (void)frame;
    (void)step;
    (void)is_branch;
}

static uint64_t floats_hash(const ucontext_t *frame)
{
    (void)frame;
    return 0;
}
#endif

static uint32_t period_of(const uint64_t *state, uint32_t count)
{
    for (uint32_t period = 1; period * REPEATS <= count; period++)
        if (!memcmp(state, state + period, (count - period) * sizeof *state))
            return period;
    return 0;
}

/* The cycle begins at its lowest address. Later waits stop elsewhere in it: the thread may hold a lock there. */
static uint32_t cycle_begin(uint32_t period)
{
    uint32_t lowest = 0;
    for (uint32_t i = 1; i < period; i++)
        if (place[i] < place[lowest] || (place[i] == place[lowest] && exact[i] < exact[lowest]))
            lowest = i;
    return lowest;
}

/* The stop should have the same registers at each arrival. That excludes a function that the cycle calls with different
 * registers, such as an unlock. */
static bool can_be_replayed(uint32_t step, uint32_t period)
{
    for (uint32_t i = 0; i < period; i++)
        if (place[i] == place[step] && kept[i] != kept[step])
            return false;
    return true;
}

/* A loop whose registers change also waits if no branch depends on them. That is less certain, so the thread must have
 * computed for long, or have waited there before. */
static void probe_decide(void)
{
    uint32_t period = period_of(exact, probe.steps);
    probe.is_exact = period;
    if (!period && probe.rule == SPIN_SHORT && probe.steps >= 4 * STEPS_LEAST)
        period = period_of(branch, probe.steps);
    if (!period)
        return;
    const uint32_t begin = cycle_begin(period);
    if (!probe.is_exact && !simulated->spin_is_long && place[begin] != counting_loop)
        return;

    if (!probe.is_exact)
        counting_loop = place[begin];
    uint32_t stop = (begin + (uint32_t)(spin_luck() % period)) % period;
    for (uint32_t tried = 0; probe.is_exact && tried < period && !can_be_replayed(stop, period); tried++)
        stop = (stop + 1) % period;
    probe.period = period;
    probe.stop_at = (probe.steps / period + 1) * period + stop;
}

bool probe_is_under_way(void)
{
    return probe.most || probe.follows_path || probe.is_stopping;
}

void probe_end(ucontext_t *frame)
{
    probe.most = 0;
    probe.follows_path = false;
    probe.is_stopping = false;
    frame_step(frame, false);
}

void spin_give_up(ucontext_t *frame)
{
    if (probe_is_under_way())
        probe_end(frame);
}

void probe_begin(ucontext_t *frame, enum spin_rule rule, uint32_t steps, bool has_worked)
{
    bool is_branch;
    if (!instruction_look(frame, &is_branch))
        return;

    state_note(frame, 0, is_branch);
    probe.rule = rule;
    probe.steps = probe.traps = probe.stop_at = 0;
    probe.is_exact = probe.follows_wait = false;
    probe.most = steps < STEPS_MOST ? steps : STEPS_MOST - 1;
    probe.follows_path = path_begin(rule, has_worked, spin_luck());
    if (probe.follows_path)
        path_step(0, 0, frame_pc(frame), 0);
    frame_step(frame, probe_is_under_way());
}

void probe_resume(ucontext_t *frame, enum spin_rule rule, uint32_t steps)
{
    probe_begin(frame, rule, steps, true);
    probe.follows_wait = true;
}

uint32_t probe_place(uint32_t step)
{
    return probe.stop_at ? (uint32_t)place[step % probe.period] : path_place(step);
}

static void probe_stop(ucontext_t *frame)
{
    const bool is_short = probe.stop_at;
    const struct found_loop found = {.rule = probe.rule,
                                     .period = is_short ? probe.period : path_period(),
                                     .cycle_steps = probe.stop_at,
                                     .is_exact = probe.is_exact,
                                     .may_end = !is_short && path_may_end(),
                                     .follows_wait = probe.follows_wait};
    probe.is_stopping = true;
    stop_begin(frame, probe.steps, &found);
}

static void cycle_step(const ucontext_t *frame, bool is_branch)
{
    if (probe.steps > probe.most) {
        probe.most = 0;
        return;
    }
    state_note(frame, probe.steps, is_branch);
    if (probe.steps >= STEPS_LEAST && !(probe.steps & (probe.steps - 1)))
        probe_decide();
}

/* The thread has executed one more instruction. */
static void probe_step(ucontext_t *frame)
{
    bool is_branch;
    probe.steps++;
    if (loader_has(frame_pc(frame)) || !instruction_look(frame, &is_branch)) {
        probe_end(frame);
        return;
    }
    if (probe.is_stopping) {
        stop_step(frame, probe.steps);
        return;
    }
    if (probe.stop_at) {
        if ((uint32_t)frame_pc(frame) != probe_place(probe.steps))
            probe_end(frame);
        else if (probe.steps == probe.stop_at)
            probe_stop(frame);
        return;
    }

    cycle_step(frame, is_branch);
    const uint64_t tested = is_branch ? digest_add(probe.result, frame_flags(frame)) : 0;
    const enum path_state state =
        probe.follows_path ? path_step(probe.steps, probe.traps, frame_pc(frame), tested) : PATH_IS_NO_WAIT;
    probe.follows_path = state == PATH_GOES_ON;
    if (state == PATH_STOPS && !probe.stop_at)
        probe_stop(frame);
    else if (!probe_is_under_way())
        probe_end(frame);
}

static bool step_emulate(ucontext_t *frame)
{
    uint8_t first;
    if (probe.rule == SPIN_SHORT)
        return false;
    return !shim_copy(&first, (void *)frame_pc(frame), 1) && emulate_with_result(frame, first, &probe.result);
}

bool spin_stepped(ucontext_t *frame)
{
    if (!probe_is_under_way())
        return false;

    probe.traps++;
    if (probe.follows_path) /* The instruction may have compared floating-point numbers. */
        probe.result = floats_hash(frame);
    do
        probe_step(frame);
    while (probe_is_under_way() && step_emulate(frame));
    return true;
}
