/* The baton: threads of one process run one at a time, so that the order in which they touch memory is the order of the
 * stream. Live, it is a ticket lock: first come, first served (a plain lock starves whoever waits for a poll loop). In
 * the trace world the stream says whose turn it is. futex(2).
 *
 * A turn ends where its thread would wait, and otherwise by time: whoever is next in line asks for the baton after a while, and
 * who has it gives way at his next call or look at the clock. One who makes none is interrupted, see interrupt.c.
 * A thread that stalls in a file call loses the baton, see file_wait.c. */
#include "shim/shim.h"

#include <linux/futex.h>

#include "shim/door.h"

#define TURN 1000000         /* ns until a turn is asked to end, and from then on between two interruptions */
#define TURN_OF_SPINNER 50000 /* of a thread that was last found waiting for memory to change: it lets nobody wait for long */

volatile uint32_t baton_threads = 1;
volatile uint32_t baton_serving OFTEN;
volatile uint32_t baton_turn OFTEN;
static uint32_t baton_next = 1;
static volatile bool baton_is_open OFTEN;
static uint32_t futex_starvers; /* threads with `starves_at` */

/* Who has the baton. Its memory may be gone when somebody else looks: shim_copy. */
static struct thread *volatile holder OFTEN;
static volatile uint32_t holder_ticket OFTEN;
static volatile long turn_length = TURN;

/* A waiter listens to one of 32 bits, chosen by its ticket or its number, so that a hand-over wakes one thread. */
static uint32_t bit_of(uint32_t number)
{
    return 1u << number % 32;
}

/* Returns false after `longest` ns; 0 means no limit. */
static bool word_wait(volatile uint32_t *word, uint32_t value, uint32_t bits, uint64_t longest)
{
    const uint64_t end = longest ? monotonic_now() + longest : 0;
    const struct timespec time = {(time_t)(end / 1000000000u), (long)(end % 1000000000u)};
    return RAW(SYS_futex, word, FUTEX_WAIT_BITSET_PRIVATE, value, longest ? &time : NULL, 0, OWN_CALL | bits) != -ETIMEDOUT;
}

static void word_wake(volatile uint32_t *word, uint32_t bits)
{
    RAW(SYS_futex, word, FUTEX_WAKE_BITSET_PRIVATE, INT32_MAX, 0, 0, OWN_CALL | bits);
}

static HOT void holder_set(void)
{
    if (!self.kernel_tid)
        self.kernel_tid = (uint32_t)RAW(SYS_gettid);
    turn_length = self.spins ? TURN_OF_SPINNER : TURN;
    holder = &self;
    holder_ticket = baton_serving;
    long_way_clear(LONG_WAY_TURN_ENDS);
}

void baton_init(void)
{
    baton_threads = 1;
    baton_serving = 0;
    baton_next = 1;
    futex_starvers = 0;
    baton_turn = self.number;
    self.kernel_tid = 0; /* a forked child has another one than its parent */
    interrupt_forked();
    file_wait_forked();
    holder_set();
}

/* In a call the thread comes to its end by itself, and some calls begin anew at each signal: fork(2) of a large process would
 * never end. */
static void holder_interrupt(void)
{
    struct thread at;
    if (!shim_copy(&at, holder, sizeof at) && !at.depth)
        interrupt_send(at.kernel_tid, SPOOL_TURN);
}

/* A waiter does not spin: the processor that it would use is the one that the holder, or another node, needs. Nobody wakes it
 * when it moves up in the queue, so every waiter watches the holder's time, and those further back look less often. */
#define PLACES_WATCHED 16

static void turn_await(uint32_t ticket)
{
    uint32_t now;
    while ((now = __atomic_load_n(&baton_serving, __ATOMIC_SEQ_CST)) != ticket && !baton_is_open) {
        const uint32_t place = ticket - now < PLACES_WATCHED ? ticket - now : PLACES_WATCHED;
        if (word_wait(&baton_serving, now, bit_of(ticket), place * (uint64_t)turn_length))
            continue;
        if (baton_serving != now) /* the turn that has lasted is over */
            continue;
        if (companions && companion_had(now)) {
            __atomic_compare_exchange_n(&baton_serving, &now, now + 1, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
            word_wake(&baton_serving, FUTEX_BITSET_MATCH_ANY);
            continue;
        }
        if (holder_ticket != now) /* it is still waking up */
            continue;
        if (file_wait_take()) {
            baton_release();
            continue;
        }
        if (baton_is_asked() || turn_length != TURN)
            holder_interrupt();
        long_way_set(LONG_WAY_TURN_ENDS);
    }
}

HOT void baton_acquire(void)
{
    if (baton_is_open || simulated || self.keeps_turn)
        return;
    uint32_t ticket = __atomic_fetch_add(&baton_next, 1, __ATOMIC_SEQ_CST);
    self.ticket = ticket;
    if (__atomic_load_n(&baton_serving, __ATOMIC_ACQUIRE) != ticket)
        turn_await(ticket);
    holder_set();
    if (stream.thread != self.number && shim_world == WORLD_LIVE) {
        stream.thread = self.number;
        stream_put(TRACE_SWITCH, 1, (int64_t)self.number);
    }
}

bool baton_wanted(void)
{
    return __atomic_load_n(&baton_next, __ATOMIC_SEQ_CST) != baton_serving + 1;
}

HOT void baton_release(void)
{
    if (baton_is_open || simulated || self.keeps_turn)
        return;
    uint32_t now = __atomic_add_fetch(&baton_serving, 1, __ATOMIC_SEQ_CST);
    if (__atomic_load_n(&baton_next, __ATOMIC_SEQ_CST) != now)
        word_wake(&baton_serving, bit_of(now));
}

/* Not a child of vfork: until it executes a program, the handlers of its parent's signals are changed. */
bool baton_may_yield(void)
{
    return !baton_is_open && !simulated && !self.keeps_turn && !process_vfork_child && baton_wanted();
}

void baton_yield(void)
{
    if (!baton_may_yield())
        return;
    preempt_release();
    baton_release();
    baton_acquire();
}

/* A thread that holds a lock during all its calls would starve the threads that need the lock, if it gave way only at calls.
 * So it sometimes gives way a random number of calls and instructions later. */
#define POINTS_ASKED 8
#define POINTS 32
#define STEPS_CALLS 8
#define STEPS_LOG (CAN_STEP ? 12 : 8) /* a step takes 1.5 us, and up to 30 us in a virtual machine or by a breakpoint */

/* Steps are slow, so they are rationed. A thread that is seen to starve earns many. Time earns a few, for starvation that no
 * call shows. */
#define STEP_EARNED_EVERY 20000000 /* ns */
#define STEPS_BY_TIME_MOST 128
#define STARVES_AFTER 3 /* wake-ups in vain */
#define STEPS_FOR_STARVING 64
#define STEPS_SAVED_MOST 8192

static uint64_t steps_saved;
static uint64_t steps_earned_at;
static bool has_seen_starving;

void baton_note_starving(void)
{
    has_seen_starving = true;
}

bool baton_has_seen_starving(void)
{
    const bool has_seen = has_seen_starving;
    has_seen_starving = false;
    return has_seen;
}

/* A thread that again and again does nothing between two equal waits has probably found a lock taken each time. One that
 * reads the clock in between, as Go's sysmon does, is only watching. */
HOT void baton_release_to_wait(const struct call *call)
{
    const uint64_t records_of_a_wait = 2; /* a time stamp, and the call */
    const bool is_same_wait = self.woken.nr == call->nr && self.woken.argument == call->arg[0];
    const bool did_nothing = stream.events - self.woken.at <= records_of_a_wait && stream.clock == self.woken.clock;
    self.woken.in_vain = is_same_wait && did_nothing ? self.woken.in_vain + 1 : 0;
    if (self.woken.in_vain >= STARVES_AFTER) {
        baton_note_starving();
        steps_saved += steps_saved < STEPS_SAVED_MOST ? STEPS_FOR_STARVING : 0;
        self.woken.contended = call->nr == SYS_futex ? call->arg[0] : self.woken.contended;
    }
    if (call->nr == SYS_futex && call->arg[0] && call->arg[0] == self.woken.contended) {
        self.starves_at = call->arg[0];
        futex_starvers++;
    }
    baton_release();
}

HOT void baton_acquire_after_wait(const struct call *call, long result)
{
    baton_acquire();
    futex_starvers -= self.starves_at != 0;
    self.starves_at = 0;
    const bool has_changed_meanwhile = call->nr == SYS_futex && result == -EAGAIN;
    self.woken.nr = result == 0 || has_changed_meanwhile ? call->nr : -1;
    self.woken.argument = call->arg[0];
    self.woken.at = stream.events;
    self.woken.clock = stream.clock;
}

/* A thread that takes a lock again right after releasing it would never be interrupted in between. So if a thread has starved
 * at a futex, whoever wakes that futex lets it run first. A replay sees the switch before the record of the wake-up, as it
 * does for any call that waits. */
#define ARRIVES_WITHIN 20000000u /* ns that a woken thread may take to ask for the baton on a busy machine */

static const struct thread *starver_of(long futex)
{
    for (const struct thread *t = loader_thread_after(NULL); t; t = loader_thread_after(t))
        if (t->starves_at == futex)
            return t;
    return NULL;
}

static bool is_in_line(const struct thread *t)
{
    return (int32_t)(__atomic_load_n(&t->ticket, __ATOMIC_SEQ_CST) - baton_serving) > 0;
}

long baton_wake(const struct call *call)
{
    const long *a = call->arg;
    const uint32_t next = __atomic_load_n(&baton_next, __ATOMIC_SEQ_CST);
    const long result = PROGRAM(call->nr, a[0], a[1], a[2], a[3], a[4], a[5]);
    const struct thread *starver = futex_starvers && result >= 0 ? starver_of(a[0]) : NULL;
    if (!starver || baton_is_open)
        return result;

    /* The kernel may have woken another waiter in its place. */
    const struct timespec pause = {0, 20000};
    const uint64_t end = monotonic_now() + ARRIVES_WITHIN;
    while (!is_in_line(starver) && __atomic_load_n(&baton_next, __ATOMIC_SEQ_CST) == next && monotonic_now() < end)
        RAW(SYS_nanosleep, &pause, 0);
    baton_yield();
    common_go_on();
    return result;
}

static bool steps_spend(uint32_t steps)
{
    const uint64_t earned = (monotonic_now() - steps_earned_at) / STEP_EARNED_EVERY;
    steps_earned_at += earned * STEP_EARNED_EVERY;
    if (steps_saved < STEPS_BY_TIME_MOST)
        steps_saved = steps_saved + earned < STEPS_BY_TIME_MOST ? steps_saved + earned : STEPS_BY_TIME_MOST;
    if (steps > steps_saved)
        return false;
    steps_saved -= steps;
    return true;
}

static bool should_delay_switch(void)
{
    if (simulated || self.keeps_turn || process_vfork_child || !baton_wanted())
        return false;

    self.turn_points++;
    return self.turn_points % (baton_is_asked() ? POINTS_ASKED : POINTS) == 0;
}

void baton_turn_point(void)
{
    static uint64_t luck = 1;
    luck = luck * 6364136223846793005u + 1442695040888963407u;
    const uint32_t steps = 1 + (uint32_t)(luck >> 32) % (1u << (1 + (luck >> 20) % STEPS_LOG));
    if (!should_delay_switch() || !steps_spend(steps)) {
        baton_yield();
        return;
    }
    self.step_count = 0;
    self.step_calls = (luck >> 60) % STEPS_CALLS;
    self.step_goal = steps;
    self.long_way |= LONG_WAY_STEPS;
    long_way_clear(LONG_WAY_TURN_ENDS);
}

void baton_open(void)
{
    preempt_release();
    baton_is_open = true;
    word_wake(&baton_serving, FUTEX_BITSET_MATCH_ANY);
}

HOT bool baton_is_free(void)
{
    return baton_is_open;
}

#define NO_TURNS UINT32_MAX
#define SPINS 400 /* a replay never waits for anything else, so most turns end within microseconds */

/* On one processor, spinning only delays the thread that has the turn. */
static int spins_choose(void)
{
    uint64_t mask[16] = {0};
    int processors = 0;
    RAW(SYS_sched_getaffinity, 0, sizeof mask, mask);
    for (size_t i = 0; i < sizeof mask / sizeof *mask; i++)
        processors += (mask[i] != 0) + ((mask[i] & (mask[i] - 1)) != 0);
    return processors == 1 ? 1 : SPINS;
}

void baton_wait_turn(void)
{
    static int spins;
    uint32_t now;
    if (!spins)
        spins = spins_choose();
    for (int i = 0; i < spins && baton_turn != self.number; i++)
        cpu_relax();
    while ((now = __atomic_load_n(&baton_turn, __ATOMIC_SEQ_CST)) != self.number && now != NO_TURNS)
        word_wait(&baton_turn, now, bit_of(self.number), 0);
}

void baton_give_turn(uint32_t thread)
{
    __atomic_store_n(&baton_turn, thread, __ATOMIC_SEQ_CST);
    word_wake(&baton_turn, thread == NO_TURNS ? FUTEX_BITSET_MATCH_ANY : bit_of(thread));
}

void baton_turns_end(void)
{
    baton_give_turn(NO_TURNS);
}
