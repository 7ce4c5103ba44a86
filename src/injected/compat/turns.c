/* Threads run one at a time: in a replay the stream says whose turn it is. In the simulated world the simulator does,
 * and nobody waits here. futex(2). */
#include "compat/shim.h"

#include <linux/futex.h>

#define NOBODY UINT32_MAX

volatile uint32_t turn_now;

/* Whoever has the turn gives it up soon, as a rule: look for some microseconds before going to sleep, which takes two
 * switches of the processor and often ten times as long. */
#define SPINS 400

void turns_init(void)
{
    turn_now = self.number;
}

void turn_wait(void)
{
    uint32_t now;
    for (int i = 0; i < SPINS && __atomic_load_n(&turn_now, __ATOMIC_ACQUIRE) != self.number; i++)
        cpu_relax();
    while ((now = __atomic_load_n(&turn_now, __ATOMIC_SEQ_CST)) != self.number && now != NOBODY)
        RAW(SYS_futex, &turn_now, FUTEX_WAIT_PRIVATE, now, 0, 0, 0);
}

void turn_give(uint32_t thread)
{
    __atomic_store_n(&turn_now, thread, __ATOMIC_SEQ_CST);
    RAW(SYS_futex, &turn_now, FUTEX_WAKE_PRIVATE, INT32_MAX, 0, 0, 0);
}

void turns_end(void)
{
    turn_give(NOBODY);
}
