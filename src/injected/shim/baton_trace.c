/* The baton in a replay: the stream says whose turn it is. */
#include "shim/shim.h"

#include <linux/futex.h>

#define NO_TURNS UINT32_MAX
#define SPINS 400       /* A replay never waits for anything else, so most turns end within microseconds. */
#define NEAR_THREADS 32 /* The threads with these numbers each have a bit of baton_turn's futex, and need no bell. */

volatile uint32_t baton_turn OFTEN;
static uint32_t heir; /* The thread that an exiting one will wake at baton_turn; NO_TURNS: all. */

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

static bool has_turn(uint32_t turn)
{
    return turn == self.number || turn == NO_TURNS;
}

static void far_wait(void)
{
    for (;;) {
        const uint32_t heard = bell_listen(self.number);
        if (has_turn(__atomic_load_n(&baton_turn, __ATOMIC_SEQ_CST)) ||
            has_turn(__atomic_load_n(&heir, __ATOMIC_SEQ_CST)))
            return;
        bell_wait(self.number, heard, 0);
    }
}

void baton_wait_turn(void)
{
    static int spins;
    uint32_t now;
    if (!spins)
        spins = spins_choose();
    for (int i = 0; i < spins && baton_turn != self.number; i++)
        cpu_relax();
    if (self.number >= NEAR_THREADS)
        far_wait();
    while (!has_turn(now = __atomic_load_n(&baton_turn, __ATOMIC_SEQ_CST)))
        word_wait(&baton_turn, now, self.number < NEAR_THREADS ? 1u << self.number : FUTEX_BITSET_MATCH_ANY, 0);
    if (heir == self.number)
        heir = 0;
}

static void far_wake(uint32_t thread)
{
    if (thread == NO_TURNS)
        bells_ring();
    else if (thread >= NEAR_THREADS)
        bell_ring(thread);
}

void baton_give_turn(uint32_t thread)
{
    __atomic_store_n(&baton_turn, thread, __ATOMIC_SEQ_CST);
    if (thread < NEAR_THREADS || thread == NO_TURNS)
        word_wake(&baton_turn, thread == NO_TURNS ? FUTEX_BITSET_MATCH_ANY : 1u << thread);
    far_wake(thread);
}

void baton_bequeath_turn(uint32_t thread)
{
    __atomic_store_n(&heir, thread, __ATOMIC_SEQ_CST);
    far_wake(thread);
}

void baton_turns_end(void)
{
    baton_give_turn(NO_TURNS);
}
