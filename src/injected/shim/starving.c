/* Notices a thread that never finds a lock free, and moves the ends of turns so that it can. */
#include "shim/shim.h"

#include "shim/door.h"

/* A thread that holds a lock during all its calls would starve the threads that need the lock, if it gave way only at
 * calls. So it sometimes gives way a random number of calls and instructions later. */
#define POINTS_ASKED 8
#define POINTS 32
#define STEPS_CALLS 8
#define STEPS_LOG                                                                                                      \
    (CAN_STEP ? 12 : 8) /* a step takes 1.5 us, and up to 30 us in a virtual machine or by a breakpoint                \
                         */

/* Steps are slow, so they are rationed. A thread that is seen to starve earns many. Time earns a few, for starvation
 * that no call shows. */
#define STEP_EARNED_EVERY 20000000 /* ns */
#define STEPS_BY_TIME_MOST 128
#define STARVES_AFTER 3 /* wake-ups in vain */
#define STEPS_FOR_STARVING 64
#define STEPS_SAVED_MOST 8192

static uint64_t steps_saved;
static uint64_t steps_earned_at;
static bool has_seen_starving;
static uint32_t futex_starvers;          /* threads with `starves_at` */
static const struct thread *last_waiter; /* the latest thread that gave the baton away for a wait */
static uint32_t steps_for_rival;         /* 0: no thread has made way, see rival_let_pass */

void starving_forked(void)
{
    futex_starvers = steps_for_rival = 0;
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

static uint64_t luck_next(void)
{
    static uint64_t luck = 1;
    return luck = luck * 6364136223846793005u + 1442695040888963407u;
}

static uint32_t steps_of(uint64_t luck)
{
    return 1 + (uint32_t)(luck >> 32) % (1u << (1 + (luck >> 20) % STEPS_LOG));
}

static void steps_begin(uint32_t calls, uint32_t steps)
{
    self.step_count = 0;
    self.step_calls = calls;
    self.step_goal = steps;
    self.long_way |= LONG_WAY_STEPS;
}

static void pause_briefly(void)
{
    RAW(SYS_nanosleep, &((struct timespec){0, 20000}), 0);
}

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

/* A thread that again and again does nothing between two equal waits has probably found a lock taken each time. One
 * that reads the clock in between, as Go's sysmon does, is only watching. */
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
    last_waiter = &self;
    baton_release();
}

/* An idle thread that only sleeps looks like a starving one. So the Nth try comes after N * N wake-ups in vain. */
static bool is_try_due(uint32_t in_vain)
{
    uint32_t root = 2;
    while (root < UINT16_MAX && root * root < in_vain)
        root++;
    return root * root == in_vain;
}

/* A rival that waits with the lock, however briefly, never has its turn ended: the starving thread always gets the
 * baton in that wait. So this thread queues up again behind the rival, which then gives way at a random instruction. */
#define RETURNS_WITHIN 1000000 /* ns */

static OUT_OF_LINE void rival_let_pass(void)
{
    const uint32_t steps = steps_of(luck_next());
    if (last_waiter == &self || !is_try_due(self.woken.in_vain) || !steps_spend(steps))
        return;

    const uint64_t end = monotonic_now() + RETURNS_WITHIN;
    while (!baton_wanted() && monotonic_now() < end)
        pause_briefly();
    steps_for_rival = steps;
    baton_yield();
    steps_for_rival = 0;
}

HOT void baton_acquire_after_wait(const struct call *call, long result)
{
    baton_acquire();
    if (RARELY(steps_for_rival) && !self.keeps_turn && !process_vfork_child && !baton_is_free()) {
        steps_begin(0, steps_for_rival);
        steps_for_rival = 0;
    } else if (RARELY(self.woken.in_vain > STARVES_AFTER) && call->nr != SYS_futex && result == 0) {
        rival_let_pass();
    }
    futex_starvers -= self.starves_at != 0;
    self.starves_at = 0;
    const bool has_changed_meanwhile = call->nr == SYS_futex && result == -EAGAIN;
    self.woken.nr = result == 0 || has_changed_meanwhile ? call->nr : -1;
    self.woken.argument = call->arg[0];
    self.woken.at = stream.events;
    self.woken.clock = stream.clock;
}

/* A thread that takes a lock again right after releasing it would never be interrupted in between. So if a thread has
 * starved at a futex, whoever wakes that futex lets it run first. A replay sees the switch before the record of the
 * wake-up, as it does for any call that waits. */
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
    if (!starver || baton_is_free())
        return result;

    /* The kernel may have woken another waiter in its place. */
    const uint64_t end = monotonic_now() + ARRIVES_WITHIN;
    while (!is_in_line(starver) && __atomic_load_n(&baton_next, __ATOMIC_SEQ_CST) == next && monotonic_now() < end)
        pause_briefly();
    baton_yield();
    common_go_on();
    return result;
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
    const uint64_t luck = luck_next();
    if (!should_delay_switch() || !steps_spend(steps_of(luck))) {
        baton_yield();
        return;
    }
    steps_begin((luck >> 60) % STEPS_CALLS, steps_of(luck));
    long_way_clear(LONG_WAY_TURN_ENDS);
}
