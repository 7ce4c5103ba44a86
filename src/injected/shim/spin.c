/* Threads that wait without a system call. In the simulator one thread runs at a time, so such a loop would never end.
 *
 * A loop that reads the clock, or makes calls that the shim answers alone, yields after a fixed number of them. For
 * other loops the simulator sends a signal, and the thread is single-stepped. If its states repeat, it waits. It then
 * stops at a point of the cycle that does not depend on when the signal came, so the same seed still gives the same
 * run. spin_path.c does the same for longer cycles. */
#include "shim/holds.h"

#include <sys/param.h>

#include "shim/door.h"
#include "shim/emulate.h"
#include "shim/preempt.h"
#include "shim/spin_path.h"

#define READS_AT_FIRST 500000 /* A program that merely measures 50 ms in a loop is left alone. */
#define READS_LATER 1000
#define READS_POLLING 256          /* with the plan's `loops timed`, */
#define POLLS_LEAST 16             /* after so many waits in a row */
#define READS_BRIEF 8              /* in place of READS_POLLING, with `polls brief` */
#define READS_WORKING 16           /* the least that `work.reads` becomes */
#define WORK_PER_BYTE 4            /* ns between two collections on a slow machine, for each byte of Go's heap */
#define WORK_ENDS 4                /* after so many of these periods without a collection */
#define WAIT_BRIEF 2000000u        /* ns */
#define COUNTER_WEIGHT 16          /* in clock reads, once a thread polls: each read of the counter is a fault */
#define COLLECTIONS_APART 2000000u /* ns that it takes at least to fill Go's smallest heap */
#define COLLECTION_MOST (8 * COLLECTIONS_APART)
#define SLOW_READS_FROM 16     /* reads in a row. Most programs make a call before that. */
#define SLOW_READS_APART 7     /* A round of a loop has two, three or four reads, and each of them gets its turn. */
#define CALLS_AT_FIRST 1000000 /* A test may fill a buffer with rand(). */
#define CALLS_LATER 10000      /* in a millisecond, so that a call takes as long as a clock read */
#define LOOP_FUTEXES 8         /* between two waits in a loop */
#define STEPS_MOST 4096
#define STEPS_LEAST 16
#define REPEATS 4
#define ARRIVALS_EXACT 8 /* with equal registers, after which a replay takes the loop for the one that waits */
#define ARRIVALS_LOOSE 256
#define WAIT_MOST 1000000u /* ns */
#define WAITS_SHORT 100
#define STACK_WORDS 16

static uint32_t reads;
static uint64_t reads_in_row; /* since the last system call, whether or not a lease answered it */
static uint32_t waits;        /* since the last system call */
static uint64_t all_waits;
static uintptr_t counting_loop; /* where a loop that counts its iterations was stopped last */

/* The shim answers some calls without the simulator: rand(), marks, and calls about memory and signal masks. */
static struct {
    uint32_t count;  /* since the last wait, or the last call that went to the simulator */
    uint32_t probed; /* `count` at the latest probe */
    bool have_waited;
    bool are_overdue;
} calls;

/* A process that polls makes a system call now and then, but is never idle. */
static struct {
    uint32_t waits;
    uint64_t last; /* when the latest ended */
} polling;

/* A loop that serves requests reads the clock as a polling loop does, but computes a hundred times as much in between.
 * Its garbage shows that. So it gets fewer reads in a millisecond, until Go collects no more often than on a real
 * machine. A course's key-value store needed 5 s of the processor for each simulated second without this. */
static struct {
    uint64_t period;    /* ns that a real machine needs from one collection to the next */
    uint64_t collected; /* when Go last began one */
    uint32_t reads;     /* in place of READS_POLLING; 0: Go has not collected yet */
} work;

static struct {
    enum spin_rule rule;
    uint32_t steps, traps;
    uint32_t most; /* steps in which it looks for a short cycle; 0: no longer */
    bool follows_path;
    uint64_t result;  /* that the flags come from, as far as it is known */
    uint32_t stop_at; /* the step at which the thread waits; 0: not decided yet */
    bool is_exact;
} probe;
static uint64_t exact[STEPS_MOST] LARGE;  /* all registers, and the top of the stack */
static uint64_t branch[STEPS_MOST] LARGE; /* the instruction, and the flags if it is a conditional branch */
static uint64_t place[STEPS_MOST] LARGE;
static uint64_t kept[STEPS_MOST] LARGE; /* the registers that a replay compares */

static void calls_forget(void)
{
    calls.count = calls.probed = 0;
    calls.are_overdue = false;
}

/* A loop that reads the clock may be doing work, so its waits stay short. */
static uint64_t wait_length(bool reads_clock)
{
    const uint64_t usual = reads_clock && simulated->polls_briefly ? WAIT_BRIEF : WAIT_MOST;
    const uint64_t longest = !reads_clock && waits > WAITS_SHORT ? 16 * WAIT_MOST : usual;
    return waits < 8 ? (uint64_t)SCHEDULE_SHORTEST << waits : longest;
}

/* Returns whether to look at the loop again at once. */
static bool thread_wait(ucontext_t *frame, bool is_exact)
{
    const uint64_t ns = wait_length(!frame);
    struct hold h = {.kind = HOLD_SPIN, .ns = ns, .place = "", .frame = frame};
    h.arrivals = is_exact ? ARRIVALS_EXACT : ARRIVALS_LOOSE;
    h.registers = is_exact ? frame_kept(frame) : 0;
    all_waits++;
    calls_forget();
    simulated->charged += frame ? 0 : ns;
    if (frame)
        simulated_registers_note(frame);
    const uint32_t before = waits;
    const bool is_over = hold_make(&h);
    waits = before + 1;
    return !is_over;
}

void spin_asked(void)
{
    reads = waits = 0;
    self.loop_futexes = 0;
}

/* Threads that poll around one lock keep waking each other. That is no news, so their waits must still grow. */
void spin_futex_asked(void)
{
    if (self.loop_futexes)
        self.loop_futexes--;
    else
        spin_asked();
}

static bool is_working(void)
{
    return work.reads && work.reads < READS_POLLING && simulated->now - work.collected < WORK_ENDS * work.period;
}

/* Each sync interrupts a node's loop. Recognizing the loop from the start again made 9 of 10 events in such a run. */
static bool may_resume_polls(void)
{
    return polling.waits >= POLLS_LEAST - 1 && simulated->now - polling.last < simulated->polls_gap;
}

static uint32_t reads_until_wait(void)
{
    if (!schedule || !schedule->has_timed_loops)
        return all_waits || holds_are_made() ? READS_LATER : READS_AT_FIRST;
    const bool has_paused = simulated->now - polling.last > (simulated->polls_briefly ? 2 * WAIT_BRIEF : WAIT_MOST);
    if (has_paused && !is_working())
        polling.waits = may_resume_polls() ? POLLS_LEAST - 1 : 0;
    if (polling.waits < POLLS_LEAST)
        return READS_LATER;
    if (simulated->polls_briefly)
        return READS_BRIEF;
    return is_working() ? work.reads : READS_POLLING;
}

static void read_count(uint32_t weight)
{
    const uint32_t most = reads_until_wait();
    reads += most == READS_POLLING ? weight : 1;
    if (reads < most || process_vfork_child)
        return;

    reads = 0;
    if (most <= READS_POLLING)
        waits = WAITS_SHORT;
    polling.waits++;
    thread_wait(NULL, false);
    polling.last = simulated->now;
}

void spin_called(void)
{
    reads_in_row = 0;
    calls_forget();
}

void spin_gate_entered(void)
{
    if (!simulated->counts_calls || process_vfork_child)
        return;
    if (++calls.count < (calls.have_waited ? CALLS_LATER : CALLS_AT_FIRST) && !calls.are_overdue)
        return;
    calls.have_waited = true;
    thread_wait(NULL, false);
}

/* Lets a loop end that measures its own speed: simulate/calibration.h. */
static void read_delay(void)
{
    simulated->clock_reads++;
    if (++reads_in_row >= SLOW_READS_FROM && reads_in_row % SLOW_READS_APART == 0)
        simulated->now += simulated->slow_read;
    if (!simulated->computed || process_vfork_child)
        return;

    const uint64_t ns = __atomic_exchange_n(&simulated->computed, 0, __ATOMIC_RELAXED);
    hold_make(&(struct hold){.kind = HOLD_SPIN, .ns = ns, .place = ""});
}

void spin_clock_read(void)
{
    read_delay();
    read_count(1);
}

/* Go's select reads the counter if the block profile is on. */
void spin_counter_read(void)
{
    read_delay();
    if (simulated->times_counter)
        read_count(COUNTER_WEIGHT);
}

void spin_heap_grows(uint64_t size)
{
    work.period += size * WORK_PER_BYTE;
}

/* Several threads may wait at once, so the pace follows from its effect. One collection changes it by a factor of two
 * at most, because a test may ask for collections. */
static void work_pace(void)
{
    if (!simulated->paces_work || !work.period)
        return;

    const uint64_t before = is_working() ? work.reads : READS_POLLING;
    uint64_t fitting = before * (simulated->now - work.collected) / work.period;
    fitting = MIN(MAX(fitting, before / 2), 2 * before);
    work.reads = (uint32_t)MIN(MAX(fitting, READS_WORKING), READS_POLLING);
    work.collected = simulated->now;
}

/* Computing takes no simulated time, so a loop that allocates would run for hundreds of collections before Go's monitor
 * thread preempts it. Each collection that directly follows another begins with a longer hold. */
bool spin_collects(struct hold *h)
{
    static uint64_t last;
    static uint64_t ns;
    static bool has_waited;
    const bool follows = last && simulated->now - last < COLLECTIONS_APART;
    if (!has_waited)
        work_pace();
    if (has_waited || !follows) {
        ns = has_waited ? ns : 0;
        has_waited = false;
        last = simulated->now;
        return false;
    }

    ns += ns < COLLECTION_MOST ? COLLECTIONS_APART : 0;
    h->kind = HOLD_CONTINUED;
    h->ns = ns;
    simulated->charged += ns;
    hold_make(h);
    has_waited = true;
    return true;
}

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

/* A replay waits for several arrivals in a row with equal registers. They never come in a function that the cycle calls
 * with different registers, such as an unlock. */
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
    uint32_t stop = (begin + (uint32_t)(schedule_draw(0, all_waits, 0) % period)) % period;
    for (uint32_t tried = 0; probe.is_exact && tried < period && !can_be_replayed(stop, period); tried++)
        stop = (stop + 1) % period;
    probe.stop_at = (probe.steps / period + 1) * period + stop;
}

static bool is_probing(void)
{
    return probe.most || probe.follows_path;
}

static void probe_end(ucontext_t *frame)
{
    probe.most = 0;
    probe.follows_path = false;
    frame_step(frame, false);
}

void spin_give_up(ucontext_t *frame)
{
    if (is_probing())
        probe_end(frame);
}

/* A Go program's runtime has many short loops that wait, and its own loops get a sleep in a search. */
static enum spin_rule rule_asked(void)
{
    return loader_has_go ? SPIN_SHORT : simulated->spin_rule;
}

static void probe_begin(ucontext_t *frame, enum spin_rule rule, uint32_t steps, uint64_t computes)
{
    bool is_branch;
    if (!instruction_look(frame, &is_branch))
        return;

    state_note(frame, 0, is_branch);
    probe.rule = rule;
    probe.steps = probe.traps = probe.stop_at = 0;
    probe.most = steps < STEPS_MOST ? steps : STEPS_MOST - 1;
    probe.follows_path = path_begin(rule, computes >= wait_length(false), schedule_draw(0, all_waits, 0));
    if (probe.follows_path)
        path_step(0, 0, frame_pc(frame), 0);
    frame_step(frame, is_probing());
}

void spin_suspected(ucontext_t *frame)
{
    const bool is_busy = self.depth || self.passes || is_probing() || process_vfork_child;
    if (!simulated || shim_world != WORLD_LIVE || is_busy || loader_has(frame_pc(frame)))
        return;
    simulated_registers_note(frame);
    if (simulated->spin_rule == SPIN_SAMPLE)
        return;

    /* A replay counts a thread's arrivals from its last record. So a loop that makes records must stop at a call. */
    const bool makes_calls = calls.count != calls.probed;
    calls.probed = calls.count;
    if (!simulated->spin_is_overdue) {
        probe_begin(frame, rule_asked(), simulated->spin_steps, simulated->spin_computes);
    } else if (makes_calls) {
        calls.are_overdue = true;
    } else {
        self.loop_futexes = rule_asked() == SPIN_SHORT ? 0 : LOOP_FUTEXES;
        thread_wait(frame, false);
    }
}

/* `steps`: as many as it took to find a short cycle. */
static void probe_stop(ucontext_t *frame, bool is_exact, uint32_t steps)
{
    probe_end(frame);
    const enum spin_rule next = probe.rule == SPIN_SHORT ? SPIN_SHORT : SPIN_KNOWN;
    self.loop_futexes = next == SPIN_SHORT ? 0 : LOOP_FUTEXES;
    if (thread_wait(frame, is_exact))
        probe_begin(frame, next, steps, 0);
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
    if (probe.stop_at) {
        if (probe.steps == probe.stop_at)
            probe_stop(frame, probe.is_exact, probe.steps);
        return;
    }
    if (loader_has(frame_pc(frame)) || !instruction_look(frame, &is_branch)) {
        probe_end(frame);
        return;
    }

    cycle_step(frame, is_branch);
    const uint64_t tested = is_branch ? digest_add(probe.result, frame_flags(frame)) : 0;
    const enum path_state state =
        probe.follows_path ? path_step(probe.steps, probe.traps, frame_pc(frame), tested) : PATH_IS_NO_WAIT;
    probe.follows_path = state == PATH_GOES_ON;
    if (state == PATH_STOPS)
        probe_stop(frame, false, 0);
    else if (!is_probing())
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
    if (!is_probing())
        return false;

    probe.traps++;
    if (probe.follows_path) /* The instruction may have compared floating-point numbers. */
        probe.result = floats_hash(frame);
    do
        probe_step(frame);
    while (is_probing() && step_emulate(frame));
    return true;
}
