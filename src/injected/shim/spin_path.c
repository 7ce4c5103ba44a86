/* Loops with long rounds, such as an interpreter's, and loops that count. Their registers need not repeat, so DRD
 * compares their paths (trace/spin.h).
 *
 * The path must repeat through a whole long probe. A shorter one would find an inner loop or the outer loop, depending
 * on when its signal came, and the thread would stop now with a lock and now without it. A loop that was found is
 * recognized again after one round. */
#include "shim/spin_path.h"

#include "shim/holds.h"
#include "trace/splitmix.h"

#define TRAPS_MOST 32768 /* take about 0.1 s. The other steps are emulated, which is 30 times as fast. */
#define ROUNDS_LEAST 3
#define STEPS_UNSURE 64 /* The first branch of a probe tests a result that the probe has not seen. */
#define LOOPS 8

static struct loop {
    uint64_t signature; /* does not depend on where the round begins */
    uint32_t period;    /* in steps; 0: the entry is free */
    bool may_end;       /* A branch depends on a value that changes. */
} known[LOOPS];
static unsigned loops;

static struct {
    enum spin_rule rule;
    bool has_worked;
    uint32_t most;
    uint64_t signature; /* of the steps before this one */
    uint64_t luck;
    const struct loop *loop; /* NULL: none was found yet */
    uint32_t stop_at;
} path;

static uint64_t place_hash(uint32_t place, uint64_t seed)
{
    uint64_t state = seed ^ place;
    return splitmix_next(&state);
}

/* A loop that may end may be doing work, and a test must not time out because of that. So it computes for as long as it
 * waits, as it would on a real machine. */
static bool may_wait(const struct loop *l)
{
    return l->period && (!l->may_end || path.has_worked);
}

bool path_begin(enum spin_rule rule, bool has_worked, uint64_t luck)
{
    path = (typeof(path)){.rule = rule, .has_worked = has_worked, .luck = luck};
    if (rule >= SPIN_STEADY)
        path.most = SPIN_PATH_STEPS - 1;
    for (const struct loop *l = known; l < known + LOOPS && rule >= SPIN_KNOWN; l++)
        if (may_wait(l) && l->period > path.most)
            path.most = l->period;
    return path.most != 0;
}

/* If a shift matches for n steps and then fails, no shift up to n can match (theorem of Fine and Wilf). */
static uint32_t period_find(const uint32_t *place, uint32_t count)
{
    for (uint32_t period = 1; period * ROUNDS_LEAST <= count;) {
        uint32_t matched = 0;
        while (period + matched < count && place[matched] == place[period + matched])
            matched++;
        if (period + matched == count)
            return period;
        period = 1 + (matched > period ? matched : period);
    }
    return 0;
}

static const struct loop *loop_learn(uint32_t count)
{
    const struct spin_path *p = &simulated->spin_path;
    struct loop found = {.period = period_find(p->place, count)};
    if (!found.period)
        return NULL;

    /* The tested values of a loop that allocates may need several rounds to repeat. A count never does. */
    found.may_end = !period_find(p->tested + STEPS_UNSURE, count - STEPS_UNSURE);
    if (found.may_end && path.rule != SPIN_REGULAR)
        return NULL;

    for (uint32_t i = 0; i < found.period; i++)
        found.signature += place_hash(p->place[i], 0);
    struct loop *l = &known[loops++ % LOOPS];
    *l = found;
    return l;
}

static const struct loop *loop_recognize(uint32_t step)
{
    for (const struct loop *l = known; l < known + LOOPS; l++)
        if (l->period == step && l->signature == path.signature && may_wait(l))
            return l;
    return NULL;
}

static uint8_t *visits_of(uint32_t place)
{
    return &simulated->spin_path.visits[place_hash(place, 0) % SPIN_PATH_SLOTS];
}

/* The stop must not depend on where the probe began, so its address should occur once in a round. Each wait draws
 * another such address, since the thread may hold a lock at most of them. Returns the first such step after `step`. */
static uint32_t stop_choose(uint32_t period, uint32_t step)
{
    const uint32_t *place = simulated->spin_path.place;
    for (uint32_t i = 0; i < period; i++)
        *visits_of(place[i]) = 0;
    for (uint32_t i = 0; i < period; i++)
        *visits_of(place[i]) += *visits_of(place[i]) < UINT8_MAX;

    uint32_t best = 0;
    uint64_t best_rank = UINT64_MAX;
    for (uint32_t i = step + 1; i <= step + period; i++) {
        const uint32_t at = place[i % period];
        const uint64_t rank = (uint64_t)*visits_of(at) << 32 | (uint32_t)place_hash(at, path.luck);
        if (rank < best_rank) {
            best = i;
            best_rank = rank;
        }
    }
    return best;
}

uint32_t path_period(void)
{
    return path.loop->period;
}

bool path_may_end(void)
{
    return path.loop->may_end;
}

uint32_t path_place(uint32_t step)
{
    return simulated->spin_path.place[step % path.loop->period];
}

enum path_state path_step(uint32_t step, uint32_t traps, uintptr_t pc, uint64_t tested)
{
    struct spin_path *p = &simulated->spin_path;
    if (path.loop && (uint32_t)pc != path_place(step))
        return PATH_IS_NO_WAIT;
    if (path.loop)
        return step == path.stop_at ? PATH_STOPS : PATH_GOES_ON;

    p->place[step] = (uint32_t)pc;
    p->tested[step] = (uint32_t)(tested >> 32);
    const bool is_last = step == path.most || traps == TRAPS_MOST;
    if (p->place[step] == p->place[0])
        path.loop = loop_recognize(step);
    if (!path.loop && is_last && path.rule >= SPIN_STEADY)
        path.loop = loop_learn(step + 1);
    path.signature += place_hash(p->place[step], 0);

    if (path.loop)
        path.stop_at = stop_choose(path.loop->period, step);
    return path.loop || !is_last ? PATH_GOES_ON : PATH_IS_NO_WAIT;
}
