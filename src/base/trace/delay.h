/* The policy of a plan's `delays` step: which threads sleep, where, and for how long. shim/hold_sleep.c applies it.
 *
 * Most flaky tests go on before a background goroutine has done its part, or are slower than a timer. A seed looks for
 * one of the two, in one of three styles. Delays go to lines that run rarely, and to their first visits after the test
 * has taken a step: that is work which the test has just caused. */
#ifndef DRD_TRACE_DELAY_H
#define DRD_TRACE_DELAY_H

#include "trace/schedule.h"

#define DELAY_MS UINT64_C(1000000)
#define DELAY_LEAST (20 * DELAY_MS) /* of a long delay */
#define DELAY_MOST (400 * DELAY_MS)
#define DELAY_FIRST_SLICE (DELAY_MS / 4)
/* Tests allow a second or more for a step. Some thread sleeps for at most this time, plus a share of the run's. */
#define DELAY_ALLOWANCE (450 * DELAY_MS)
#define DELAY_ONE_IN 5

enum delay_style {
    /* Many short sleeps. One grows into a long delay for as long as the test goes on without the sleeper. A sleep that
     * the test waits for proves nothing, and so stays short. */
    DELAY_GROWING,
    DELAY_LONG, /* a few long delays, often at the same time */
    DELAY_TEST, /* the test itself is slow at one of its lines */
};

struct delay_policy {
    uint64_t seed;
    uint64_t fresh; /* of the plan's latest `fresh` step. It changes which visits sleep, but not which are watched. */
    enum delay_style style;
    unsigned line_share;  /* One line in 2^line_share is watched, */
    uint32_t visits_most; /* for so many visits. */
    unsigned threads;     /* One thread in so many is slow. Delays of all threads would cancel each other. */
    unsigned slices;      /* A growing sleep begins with so many slices, or one less. */
    bool prefers_new;     /* Lines that have run before get fewer delays. */
    bool is_exclusive;    /* One goroutine sleeps at a time, so that the test can overtake it. */
    bool spares_test;     /* Only other goroutines than the test's sleep. */
    bool has_focus;       /* Delays begin at a chosen line of the test. The setup would use up the allowance. */
};

static inline unsigned delay_log2(uint32_t number)
{
    return number ? 31 - (unsigned)__builtin_clz(number) : 0;
}

/* `lines` is the size of the program. One test runs about half of 50 lines, but a twentieth of 300,000. */
static inline struct delay_policy delay_policy(uint64_t seed, uint32_t lines, bool is_test)
{
    static const enum delay_style styles[] = {DELAY_GROWING, DELAY_LONG, DELAY_GROWING, DELAY_TEST, DELAY_GROWING};
    uint64_t luck = schedule_draw(seed, 0, 6);
    struct delay_policy p = {.seed = seed, .style = is_test ? styles[seed % 5] : DELAY_LONG};

    const unsigned executed = delay_log2(lines) * 4 / 5;
    const unsigned watched = (p.style == DELAY_GROWING ? 7 : 3) + (unsigned)(splitmix_next(&luck) % 4);
    const unsigned least = 1 + (unsigned)(splitmix_next(&luck) % 2);
    const bool is_small = executed < 7; /* It has few threads, and no setup that could use up the allowance. */
    p.line_share = executed > watched + least ? executed - watched : least;
    if (is_small && p.style == DELAY_GROWING)
        p.line_share--;
    if (1u << p.line_share > SCHEDULE_BUCKETS)
        p.line_share = delay_log2(SCHEDULE_BUCKETS);

    p.visits_most = 16u << splitmix_next(&luck) % 4;
    p.is_exclusive = p.style == DELAY_GROWING && splitmix_next(&luck) % 5 < 2;
    p.threads = 1 + (unsigned)(splitmix_next(&luck) % (p.style == DELAY_GROWING ? 4 : 2));
    if (is_small && p.style == DELAY_GROWING)
        p.threads = p.is_exclusive ? 1 : 2 + p.threads % 3;
    p.slices = 2 + (unsigned)(splitmix_next(&luck) % 2) + is_small;
    p.prefers_new = !is_small && splitmix_next(&luck) % 2;
    p.spares_test = p.style == DELAY_GROWING || splitmix_next(&luck) % 2;
    const bool needs_focus = !is_small || p.style == DELAY_LONG;
    p.has_focus = is_test && (p.style == DELAY_TEST || (needs_focus && splitmix_next(&luck) % (is_small ? 2 : 4)));
    return p;
}

static inline bool delay_watches(const struct delay_policy *p, uint32_t bucket)
{
    return p->style != DELAY_TEST && schedule_draw(p->seed, 7, bucket) % (1u << p->line_share) == 0;
}

/* `recent` counts the visits since the test's last step, and `visit` all of them. Both include this one.
 * Threads are numbered in the order in which they come. */
static inline bool delay_strikes(const struct delay_policy *p, uint32_t key, uint32_t visit, uint32_t recent,
                                 uint64_t thread)
{
    const bool is_slow = (schedule_draw(p->seed ^ p->fresh, 8, 0) + thread) % p->threads == 0;
    const uint32_t odds = 3 + recent + (p->prefers_new ? visit - recent : 0);
    return is_slow && schedule_draw(p->seed ^ p->fresh, (uint64_t)1 << 32 | key, visit) % odds < 2;
}

/* Delaying the test at every other line after the focus also reaches the second round of a loop. */
static inline bool delay_strikes_test(const struct delay_policy *p, uint32_t key, uint32_t visit)
{
    return schedule_draw(p->seed ^ p->fresh, (uint64_t)4 << 32 | key, visit) % 2;
}

/* Most long delays are near the limit, since a delay that is too long still shows most failures. */
static inline uint64_t delay_length(const struct delay_policy *p, uint32_t key, uint32_t visit)
{
    const uint64_t luck = schedule_draw(p->seed ^ p->fresh, (uint64_t)2 << 32 | key, visit);
    const unsigned halvings = luck % 8 < 5 ? 0 : (unsigned)(luck % 8) - 4;
    const uint64_t most = DELAY_MOST >> halvings;
    const uint64_t least = halvings ? most * 2 / 5 : most * 5 / 8;
    return (least + (luck >> 3) % (most - least)) / DELAY_MS * DELAY_MS;
}

/* A goroutine sleeps in slices, which end after 0.25 ms, 1 ms, 4 ms and so on. A plan's `sleep` has the same slices as
 * the growing sleep that it stands for, so both give the same run. */
static inline uint64_t delay_slice_end(uint64_t slept)
{
    uint64_t end = DELAY_FIRST_SLICE;
    while (end <= slept && end <= DELAY_MOST)
        end *= 4;
    return end > slept ? end : UINT64_MAX;
}

static inline uint64_t delay_first_length(const struct delay_policy *p, uint32_t key, uint32_t visit)
{
    const uint64_t slices = p->slices - schedule_draw(p->seed ^ p->fresh, (uint64_t)3 << 32 | key, visit) % 2;
    return DELAY_FIRST_SLICE << 2 * (slices - 1);
}

/* Takes `ns` from the allowance, or what is left of it. Takes nothing if that is less than `least`. Sleeps that overlap
 * count once. */
static inline uint64_t delay_take(struct schedule_budget *b, uint64_t now, uint64_t ns, uint64_t least)
{
    const struct schedule_limit limit = {DELAY_ALLOWANCE, DELAY_ONE_IN};
    const uint64_t most = schedule_left(b, limit, now) + schedule_overlap(b, now);
    ns = ns < most ? ns : most;
    if (ns < least)
        return 0;
    schedule_spend(b, now, ns);
    return ns;
}

#endif
