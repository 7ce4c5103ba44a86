/* A loop that counts its sleeps must keep its pace. So only a thread that catches up is delayed: it reads the clock
 * once more for each tick that it has missed. */
#include "simulate/ticks.h"

#include <stdbool.h>

#include "util/units.h"

#define TICK_MOST (2 * MILLISECOND)
#define DELAY_MOST (10 * MILLISECOND)
#define ROUNDS_LEAST 32u
#define REFUSALS_MOST 5 /* Each doubles ROUNDS_LEAST. */
#define MISSED_FIRST 4

void ticks_note_work(struct ticks *t)
{
    *t = (struct ticks){.refusals = t->refusals};
}

static void round_end(struct ticks *t)
{
    const bool has_caught_up = t->reads + 1 >= t->plain_reads + t->missed;
    if (t->missed && !has_caught_up) {
        t->refusals += t->refusals < REFUSALS_MOST;
        ticks_note_work(t);
    } else if (t->missed) {
        t->refusals = 0;
    } else if (t->rounds == 1 || t->reads < t->plain_reads) {
        t->plain_reads = t->reads;
    }
    t->reads = 0;
    t->rounds++;
}

uint64_t ticks_delay(struct ticks *t, uint64_t ns)
{
    if (ns > TICK_MOST) {
        ticks_note_work(t);
        return 0;
    }

    round_end(t);
    const uint64_t tick = ns > MILLISECOND ? TICK_MOST : MILLISECOND;
    if (t->missed || t->rounds > ROUNDS_LEAST << t->refusals)
        t->missed = t->missed ? t->missed + ((t->missed + 1) * tick <= DELAY_MOST) : MISSED_FIRST;
    return t->missed * tick;
}
