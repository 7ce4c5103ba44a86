#include "explore/shrink_odds.h"

#include <stdlib.h>

#include "simulate/chance.h"
#include "util/alloc.h"

#define HYPOTHESES 6000

struct hypothesis {
    uint64_t needed;
    double recurs; /* the share of disturbed runs with these units that fail */
    double weight;
};

struct choice {
    const struct odds *odds;
    struct hypothesis hypothesis[HYPOTHESES];
    double weight; /* of all */
    uint64_t best;
    double gain;
};

size_t odds_first_disturbed(const struct odds *o, uint64_t kept)
{
    const uint64_t removed = o->kept & ~kept;
    const uint64_t later = removed ? kept & ~units_before((size_t)__builtin_ctzll(removed)) : 0;
    return later ? (size_t)__builtin_ctzll(later) : UNITS_MOST;
}

unsigned odds_attempts(const struct odds *o, uint64_t kept)
{
    unsigned count = 0;
    for (size_t i = 0; i < o->trials; i++)
        count += o->trial[i].kept == kept;
    return count;
}

/* A repeated trial is varied, which disturbs it too. */
static struct odds_trial trial_of(const struct odds *o, uint64_t kept)
{
    const bool is_undisturbed = odds_first_disturbed(o, kept) == UNITS_MOST && !odds_attempts(o, kept);
    return (struct odds_trial){.kept = kept, .is_prefix = kept && is_undisturbed};
}

void odds_learn(struct odds *o, uint64_t kept, bool has_failed)
{
    struct odds_trial trial = trial_of(o, kept);
    trial.has_failed = has_failed;
    *ARRAY_ADD(o->trial, o->trials) = trial;
    if (has_failed)
        o->kept = kept;
}

void odds_fini(struct odds *o)
{
    free(o->trial);
}

/* ---- hypotheses ---- */

static double failure_odds(const struct hypothesis *h, const struct odds_trial *t)
{
    if (h->needed & ~t->kept)
        return 0;
    return t->is_prefix ? (1 + h->recurs) / 2 : h->recurs;
}

static uint64_t unit_draw(const struct odds *o, uint64_t among, struct chance *c)
{
    double sum = 0;
    uint64_t chosen = 0;
    for (; among; among &= among - 1) {
        const size_t unit = (size_t)__builtin_ctzll(among);
        sum += o->suspicion[unit];
        if ((double)chance_next(c) * 0x1p-64 * sum <= o->suspicion[unit])
            chosen = unit_bit(unit);
    }
    return chosen;
}

/* Most failures need one or two faults. */
static struct hypothesis hypothesis_draw(const struct odds *o, struct chance *c)
{
    static const uint8_t sizes[] = {0, 0, 0, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2, 2, 2, 3, 3, 3, 4, 6};
    static const double rates[] = {0.9, 0.5, 0.15};
    struct hypothesis h = {.recurs = rates[chance_below(c, sizeof rates / sizeof *rates)], .weight = 1};
    for (unsigned size = sizes[chance_below(c, sizeof sizes)]; size; size--)
        h.needed |= unit_draw(o, o->kept & ~h.needed, c);
    for (const struct odds_trial *t = o->trial; t < o->trial + o->trials; t++)
        h.weight *= t->has_failed ? failure_odds(&h, t) : 1 - failure_odds(&h, t);
    return h;
}

/* ---- candidates ---- */

static void candidate_weigh(struct choice *c, uint64_t kept)
{
    const struct odds *o = c->odds;
    const struct odds_trial trial = trial_of(o, kept);
    double fails = 0;
    for (const struct hypothesis *h = c->hypothesis; h < c->hypothesis + HYPOTHESES; h++)
        fails += h->weight * failure_odds(h, &trial);
    const double gain = fails / c->weight * __builtin_popcountll(o->kept & ~kept);
    if (gain > c->gain) {
        c->gain = gain;
        c->best = kept;
    }
}

/* The unit of `kept` whose removal refutes the fewest of the hypotheses that `kept` still satisfies. */
static uint64_t least_needed(const struct choice *c, uint64_t kept)
{
    double needed[UNITS_MOST] = {0};
    for (const struct hypothesis *h = c->hypothesis; h < c->hypothesis + HYPOTHESES; h++)
        for (uint64_t rest = h->needed & ~kept ? 0 : h->needed; rest; rest &= rest - 1)
            needed[__builtin_ctzll(rest)] += h->weight * h->recurs;

    size_t least = (size_t)__builtin_ctzll(kept);
    for (size_t unit = least; unit < UNITS_MOST; unit++)
        if (kept & unit_bit(unit) && needed[unit] <= needed[least])
            least = unit;
    return unit_bit(least);
}

double odds_choose(const struct odds *o, uint64_t *kept)
{
    struct choice *c = xcalloc(1, sizeof *c);
    struct chance chance;
    chance_init(&chance, o->trials, 0);
    c->odds = o;
    for (size_t i = 0; i < HYPOTHESES; i++) {
        c->hypothesis[i] = hypothesis_draw(o, &chance);
        c->weight += c->hypothesis[i].weight;
    }

    for (uint64_t rest = o->kept; rest; rest &= rest - 1)
        candidate_weigh(c, o->kept & ~rest);
    for (uint64_t rest = o->kept; rest;) {
        rest &= ~least_needed(c, rest);
        candidate_weigh(c, rest);
    }
    const double gain = c->gain;
    *kept = c->best;
    free(c);
    return gain;
}
