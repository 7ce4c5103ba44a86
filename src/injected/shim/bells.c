/* How threads wait for the baton. A wake of a futex(2) looks at all its waiters, so many threads on one word would make
 * each hand-over slow. Only the next few wait at the baton's own word. Each other thread waits at a bell, which its
 * ticket or its number selects, until it is among those. */
#include "shim/shim.h"

#include <linux/futex.h>

#define BELLS 1024 /* Threads that share a bell only wake in vain. */

static volatile uint32_t bell[BELLS] LARGE; /* how often each has rung */
static uint32_t bells_used;

bool word_wait(volatile uint32_t *word, uint32_t value, uint32_t bits, uint64_t longest)
{
    const uint64_t end = longest ? monotonic_now() + longest : 0;
    const struct timespec time = {(time_t)(end / 1000000000u), (long)(end % 1000000000u)};
    const struct timespec *timeout = longest ? &time : NULL;
    return RAW(SYS_futex, word, FUTEX_WAIT_BITSET_PRIVATE, value, timeout, 0, OWN_CALL | bits) != -ETIMEDOUT;
}

void word_wake(volatile uint32_t *word, uint32_t bits)
{
    RAW(SYS_futex, word, FUTEX_WAKE_BITSET_PRIVATE, INT32_MAX, 0, 0, OWN_CALL | bits);
}

uint32_t bell_listen(uint32_t number)
{
    uint32_t used = __atomic_load_n(&bells_used, __ATOMIC_SEQ_CST);
    while (used <= number % BELLS && !__atomic_compare_exchange_n(&bells_used, &used, number % BELLS + 1, false,
                                                                  __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST))
        ;
    return __atomic_load_n(&bell[number % BELLS], __ATOMIC_SEQ_CST);
}

void bell_wait(uint32_t number, uint32_t heard, uint64_t longest)
{
    word_wait(&bell[number % BELLS], heard, FUTEX_BITSET_MATCH_ANY, longest);
}

void bell_ring(uint32_t number)
{
    __atomic_fetch_add(&bell[number % BELLS], 1, __ATOMIC_SEQ_CST);
    word_wake(&bell[number % BELLS], FUTEX_BITSET_MATCH_ANY);
}

void bells_ring(void)
{
    for (uint32_t i = 0; i < __atomic_load_n(&bells_used, __ATOMIC_SEQ_CST); i++)
        bell_ring(i);
}
