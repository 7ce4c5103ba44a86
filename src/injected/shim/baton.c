/* The baton: threads of one process run one at a time, so that the order in which they touch memory is the order of the
 * stream. Live, it is a ticket lock: first come, first served (a plain lock starves whoever waits for a poll loop). A
 * replay has baton_trace.c. futex(2).
 *
 * A turn ends where its thread would wait, and otherwise by time: whoever is next in line asks for the baton after a
 * while, and who has it gives way at his next call or look at the clock. One who makes none is interrupted, see
 * interrupt.c. A thread that stalls in a file call loses the baton, see file_wait.c. */
#include "shim/shim.h"

#include <linux/futex.h>

#include "shim/door.h"

#define TURN 1000000 /* ns until a turn is asked to end, and from then on between two interruptions */
#define TURN_OF_SPINNER                                                                                                \
    50000 /* of a thread that was last found waiting for memory to change: it lets nobody wait for long */

volatile uint32_t baton_threads = 1;
volatile uint32_t baton_serving OFTEN;
uint32_t baton_next = 1;
static volatile bool baton_is_open OFTEN;

/* Who has the baton. Its memory may be gone when somebody else looks: shim_copy. */
static struct thread *volatile holder OFTEN;
static volatile uint32_t holder_ticket OFTEN;
static volatile long turn_length = TURN;

#define NEAR_PLACES 32 /* Waiters further back in the queue wait at a bell. */

/* A near waiter listens to the bit of its ticket, so that a hand-over wakes one thread. */
static uint32_t bit_of(uint32_t ticket)
{
    return 1u << ticket % NEAR_PLACES;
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
    starving_forked();
    baton_turn = self.number;
    self.kernel_tid = 0; /* a forked child has another one than its parent */
    interrupt_forked();
    file_wait_forked();
    holder_set();
}

/* A thread inside a call gets no signal, because its turn ends after the call. Some calls restart at each signal, so
 * fork(2) of a large process would never finish. */
static void holder_interrupt(void)
{
    struct thread at;
    if (!shim_copy(&at, holder, sizeof at) && !at.depth)
        interrupt_send(at.kernel_tid, SPOOL_TURN);
}

/* A waiter does not spin: the processor that it would use is the one that the holder, or another node, needs. Nobody
 * wakes it when it moves up in the queue, so every waiter watches the holder's time, and those further back look less
 * often. */
#define PLACES_WATCHED 16

/* The time limit covers a turn that ends without baton_call_up, as that of a killed companion does. */
static void near_place_await(uint32_t ticket)
{
    while (ticket - __atomic_load_n(&baton_serving, __ATOMIC_SEQ_CST) > NEAR_PLACES) {
        const uint32_t heard = bell_listen(ticket);
        const uint32_t place = ticket - __atomic_load_n(&baton_serving, __ATOMIC_SEQ_CST);
        if (place <= NEAR_PLACES || baton_is_open)
            return;
        bell_wait(ticket, heard, place * (uint64_t)TURN);
    }
}

void baton_call_up(void)
{
    const uint32_t ticket = __atomic_load_n(&baton_serving, __ATOMIC_SEQ_CST) + PLACES_WATCHED;
    if ((int32_t)(__atomic_load_n(&baton_next, __ATOMIC_SEQ_CST) - ticket) > 0)
        bell_ring(ticket);
}

static void turn_await(uint32_t ticket)
{
    uint32_t now;
    near_place_await(ticket);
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
    if (RARELY(baton_threads > NEAR_PLACES))
        baton_call_up();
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

void baton_open(void)
{
    preempt_release();
    __atomic_store_n(&baton_is_open, true, __ATOMIC_SEQ_CST);
    word_wake(&baton_serving, FUTEX_BITSET_MATCH_ANY);
    bells_ring();
}

HOT bool baton_is_free(void)
{
    return baton_is_open;
}
