/* Threads that wait without a system call. In the simulator one thread runs at a time, so such a loop would never end.
 *
 * A loop that reads the clock, or makes calls that the shim answers alone, yields after a fixed number of them. For
 * other loops the simulator sends a signal, which begins a probe (spin_probe.c). */
#include "shim/holds.h"

#include <sys/param.h>

#include "shim/door.h"
#include "shim/preempt.h"
#include "shim/spin_probe.h"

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
#define WAIT_MOST 1000000u     /* ns */
#define WAITS_SHORT 100

static uint32_t reads;
static uint64_t reads_in_row; /* since the last system call, whether or not a lease answered it */
static uint32_t waits;        /* since the last system call */
static uint64_t all_waits;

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
static bool thread_wait(struct hold h)
{
    h.kind = HOLD_SPIN;
    h.ns = wait_length(!h.frame);
    h.place = "";
    all_waits++;
    calls_forget();
    simulated->charged += h.frame ? 0 : h.ns;
    if (h.frame)
        simulated_registers_note(h.frame);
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
    thread_wait((struct hold){0});
    polling.last = simulated->now;
}

void spin_called(void)
{
    reads_in_row = 0;
    calls_forget();
}

void spin_gate_entered(void)
{
    if (process_vfork_child)
        return;
    if (++calls.count < (calls.have_waited ? CALLS_LATER : CALLS_AT_FIRST) && !calls.are_overdue)
        return;
    calls.have_waited = true;
    thread_wait((struct hold){0});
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
    if (!work.period)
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

bool spin_wait(struct hold h, enum spin_rule rule)
{
    self.loop_futexes = rule == SPIN_SHORT ? 0 : LOOP_FUTEXES;
    const bool goes_on = thread_wait(h);
    self.preemption.looked_at = processor_time();
    return goes_on;
}

uint64_t spin_luck(void)
{
    return schedule_draw(0, all_waits, 0);
}

void spin_suspected(ucontext_t *frame)
{
    if (preempt_is_asked()) { /* The search for an anchor has a timer, which may have rung inside the gate. */
        interrupt_rings(frame);
        return;
    }

    const bool has_worked = simulated && simulated->spin_computes >= wait_length(false);
    if (simulated && self.preemption.has_detour) { /* It counts the rounds of a loop that works. */
        if (has_worked && !self.depth)
            preempt_ask(0, NULL);
        return;
    }

    const bool is_busy = self.depth || self.passes || probe_is_under_way() || process_vfork_child;
    if (!simulated || shim_world != WORLD_LIVE || is_busy || loader_has(frame_pc(frame)))
        return;
    simulated_registers_note(frame);
    if (simulated->spin_rule == SPIN_SAMPLE)
        return;
    preempt_observe();

    /* A replay counts a thread's arrivals from its last record. So a loop that makes records must stop at a call. */
    const bool makes_calls = calls.count != calls.probed;
    calls.probed = calls.count;

    /* Go's runtime has many short loops that wait, and the program's own loops get a sleep in a search. */
    const enum spin_rule rule = loader_has_go ? SPIN_SHORT : simulated->spin_rule;
    if (!simulated->spin_is_overdue)
        probe_begin(frame, rule, simulated->spin_steps, has_worked);
    else if (makes_calls)
        calls.are_overdue = true;
    else
        stop_force(frame, rule);
}
