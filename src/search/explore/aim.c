#include "explore/aim.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/search.h"

#define ALIKE_MOST 12 /* targets with the same traits */
#define EARLY_ROUNDS 5
#define CALM_EVERY 40     /* runs; a new seed brings other timers and another leader */
#define CENSUS_EVERY 25   /* runs; a census replays every node */
#define CENSUS_TIMEOUTS 6 /* that it covers */
#define SHORT_SAMPLE 4    /* Timers are random within a factor of two or three. */
#define STALL_EVERY 3
#define WHOLE_STALL_EVERY 4 /* The other stalls end early, so only DRD checks them. */
#define SCHEDULES 6         /* per round, for a tactic that depends on the workload's schedule */

enum { CALM_TURN = 4, FIRST_TACTIC_TURN = 7, SECOND_TACTIC_TURN = 10 }; /* in AIM_ROUND */

/* What piles up during a long fault depends on when the workload transfers leadership. A program draws those times
 * from the random numbers that it got at its start, so only another seed changes them. */
static bool needs_new_seed(const struct aim *a, const struct tactic *t)
{
    return a->has_transfers && tactic_piles_up(t);
}

static void seed_spend(struct aim *a, const struct tactic *t, uint64_t seed)
{
    for (size_t i = 0; i < a->targets && needs_new_seed(a, t); i++)
        a->target[i].is_spent |= a->target[i].seed == seed;
}

static void add_target(struct aim *a, const struct opening *opening, uint64_t seed, const char *plan, uint64_t ready)
{
    size_t alike = 0, oldest = 0;
    for (size_t i = 0; i < a->targets; i++)
        if (a->target[i].opening.traits == opening->traits && !alike++)
            oldest = i;

    if (alike < ALIKE_MOST) {
        a->target = xrealloc(a->target, ++a->targets * sizeof *a->target);
    } else {
        free(a->target[oldest].plan);
        memmove(&a->target[oldest], &a->target[oldest + 1], (a->targets - oldest - 1) * sizeof *a->target);
    }
    a->target[a->targets - 1] = (struct aim_target){*opening, seed, xstrdup(plan), ready, false};
}

static void calm_targets_forget(struct aim *a)
{
    size_t count = 0;
    for (size_t i = 0; i < a->targets; i++) {
        if (a->target[i].opening.traits & OPENING_CALM)
            free(a->target[i].plan);
        else
            a->target[count++] = a->target[i];
    }
    a->targets = count;
}

void aim_learn(struct aim *a, const struct model *model, const char *tactic, uint64_t seed, const char *plan,
               uint64_t ready, const struct opening *opening, size_t openings)
{
    if (!model || !plan)
        return;
    if (ready && openings && !strcmp(tactic, AIM_CALM))
        calm_targets_forget(a);
    for (size_t i = 0; i < TACTICS; i++) {
        if (strcmp(tactics[i].name, tactic) != 0 || ++a->ended[i] <= a->started[i])
            continue;
        a->started[i] = a->ended[i]; /* Another shard, or the search before --resume, started it. */
        seed_spend(a, &tactics[i], seed);
    }
    for (size_t i = 0; i < openings; i++)
        if (opening[i].time < ready + model->until)
            add_target(a, &opening[i], seed, plan, ready);
}

void aim_note_calm(struct aim *a, uint64_t number)
{
    a->next_calm = number + CALM_EVERY;
}

void aim_learn_timeout(struct aim *a, uint64_t timeout)
{
    if (timeout)
        a->timeout[a->timeouts++ % AIM_TIMEOUTS] = timeout;
}

/* The median, because faults distort single samples. Much shorter ones are left out: a partition that ends before
 * any election tests nothing. Until there is a sample, the model's partitions are the only hint. */
static uint64_t election_timeout(const struct aim *a, const struct model *model)
{
    const size_t count = a->timeouts < AIM_TIMEOUTS ? a->timeouts : AIM_TIMEOUTS;
    if (!count)
        return model->kind[MODEL_CUT].lasts / 4;

    uint64_t sorted[AIM_TIMEOUTS];
    memcpy(sorted, a->timeout, sizeof sorted);
    qsort(sorted, count, sizeof *sorted, number_order);

    size_t first = 0;
    while (sorted[first] < sorted[count / 2] / SHORT_SAMPLE)
        first++;
    return sorted[first + (count - first - 1) / 2];
}

static struct model model_at(const struct model *model, const struct aim_target *target)
{
    struct model shifted = *model;
    shifted.from += target->ready;
    shifted.until += target->ready;
    return shifted;
}

/* A tactic's first target is the earliest, which leaves the most time for other tactics to follow. */
static const struct aim_target *draw_target(const struct aim *a, const struct tactic *t, unsigned traits,
                                            const struct model *model, struct chance *chance)
{
    const uint64_t timeout = election_timeout(a, model);
    const bool wants_new_seed = needs_new_seed(a, t);
    const bool is_first = !a->started[t - tactics] || wants_new_seed;
    const struct aim_target *drawn = NULL;
    size_t count = 0;
    for (size_t i = 0; i < a->targets; i++) {
        const struct opening *o = &a->target[i].opening;
        if ((o->traits & traits) != traits)
            continue;
        const struct model shifted = model_at(model, &a->target[i]);
        if (!tactic_fits(t, o, &shifted, timeout))
            continue;
        if (wants_new_seed && (a->target[i].is_spent || !(o->traits & OPENING_CALM)))
            continue;
        if (is_first ? !drawn || o->time < drawn->opening.time : !chance_below(chance, ++count))
            drawn = &a->target[i];
    }
    return drawn;
}

/* A power failure loses an unsynced write only one time in three. So a tactic that cuts the power of a node which has
 * just answered is played three times in each round after the first. */
static uint64_t rounds_played(const struct aim *a, size_t tactic)
{
    const uint64_t plays = a->started[tactic];
    if (needs_new_seed(a, &tactics[tactic]))
        return plays / SCHEDULES;
    return plays && tactic_loses_answer(&tactics[tactic]) ? 1 + (plays - 1) / 3 : plays;
}

/* Chooses the tactic that was played in the fewest rounds. Once all have been played, one time in four its opening only
 * has to be of the right kind. That chains tactics in ways that the table does not foresee. */
static const struct aim_target *choose(const struct aim *a, const struct model *model, struct chance *chance,
                                       size_t *tactic)
{
    const struct aim_target *best = NULL;
    const bool is_loose = !chance_below(chance, 4);
    for (size_t i = 0; i < TACTICS; i++) {
        if (best && rounds_played(a, i) >= rounds_played(a, *tactic))
            continue;
        const unsigned traits = is_loose && a->started[i] ? tactics[i].traits & OPENING_KINDS : tactics[i].traits;
        const struct aim_target *target = draw_target(a, &tactics[i], traits, model, chance);
        if (target) {
            best = target;
            *tactic = i;
        }
    }
    return best;
}

/* Half of all runs are aimed. A tactic finds most in its first plays, so those get more runs. */
static bool is_aimed(uint64_t number, uint64_t rounds)
{
    if (!rounds)
        return number % 8 != 1;
    return rounds < EARLY_ROUNDS ? number % 4 != 1 : number % 2 == 0;
}

/* A search that makes no calm run aims no run, and so has no use for a census. */
uint64_t aim_start_census(struct aim *a, const struct model *model, uint64_t number, const char *tactic)
{
    const bool is_due = a->may_stall && a->next_calm && number >= a->next_census;
    const bool is_unsuitable = tactic && (!strcmp(tactic, AIM_CALM) || !strcmp(tactic, AIM_STALL));
    if (!is_due || is_unsuitable || !model->kind[MODEL_CUT].weight)
        return 0;

    a->next_census = number + CENSUS_EVERY;
    return CENSUS_TIMEOUTS * election_timeout(a, model);
}

void aim_learn_census(struct aim *a, const struct call_census *census, uint64_t seed, const char *plan)
{
    if (census->is_postponed)
        a->next_census = 0;
    stall_targets_add(&a->stalls, census, seed, plan);
}

static bool stall_next(struct aim *a, const struct model *model, struct chance *chance, struct aim_run *run)
{
    const uint64_t timeout = election_timeout(a, model);
    struct stall_target target;
    if (!stall_targets_take(&a->stalls, model, timeout, chance, &target))
        return false;

    const bool is_brief = chance_below(chance, WHOLE_STALL_EVERY) != 0;
    char *plan = tactic_stall_plan(&target.call, target.plan, timeout, is_brief);
    free(target.plan);
    *run = (struct aim_run){AIM_STALL, target.seed, plan, .after = UINT64_MAX};
    return plan != NULL;
}

static bool calm_next(struct aim *a, const struct model *model, uint64_t number, struct chance *chance,
                      struct aim_run *run)
{
    aim_note_calm(a, number);
    *run = (struct aim_run){AIM_CALM, chance_next(chance) >> 40, tactic_calm_plan(model), .after = model->from};
    return true;
}

static bool tactic_next(struct aim *a, const struct model *model, uint64_t number, size_t tactic,
                        const struct aim_target *target, struct chance *chance, struct aim_run *run)
{
    const struct opening *o = &target->opening;
    const struct model shifted = model_at(model, target);
    char *plan = tactic_plan(&tactics[tactic], o, target->plan, &shifted, election_timeout(a, model), chance);
    *run = (struct aim_run){tactics[tactic].name, target->seed, plan, .after = o->time};
    a->started[tactic]++;
    seed_spend(a, &tactics[tactic], target->seed);
    if (needs_new_seed(a, &tactics[tactic]) && a->started[tactic] % SCHEDULES)
        a->next_calm = number;
    return plan != NULL;
}

bool aim_next(struct aim *a, const struct model *model, uint64_t number, struct chance *chance, struct aim_run *run)
{
    if (number % 2 == 0 && number >= a->next_calm)
        return calm_next(a, model, number, chance, run);
    if (number % STALL_EVERY == 0 && stall_next(a, model, chance, run))
        return true;

    size_t tactic = 0;
    const struct aim_target *target = choose(a, model, chance, &tactic);
    return target && is_aimed(number, rounds_played(a, tactic)) &&
           tactic_next(a, model, number, tactic, target, chance, run);
}

/* No tactic damages a file, so a search for the effects of damage has no use for them. */
bool aim_next_of_workload(struct aim *a, const struct model *model, uint64_t number, struct chance *chance,
                          struct aim_run *run)
{
    const uint64_t turn = number % AIM_ROUND;
    if (model->kind[MODEL_FLIP].weight || model->kind[MODEL_TRUNCATE].weight)
        return false;
    if (turn == CALM_TURN)
        return calm_next(a, model, number, chance, run);
    if (turn != FIRST_TACTIC_TURN && turn != SECOND_TACTIC_TURN)
        return false;
    if (turn == SECOND_TACTIC_TURN && stall_next(a, model, chance, run))
        return true;

    size_t tactic = 0;
    const struct aim_target *target = choose(a, model, chance, &tactic);
    return target && tactic_next(a, model, number, tactic, target, chance, run);
}

void aim_forget_targets(struct aim *a)
{
    for (size_t i = 0; i < a->targets; i++)
        free(a->target[i].plan);
    a->targets = 0;
    stall_targets_fini(&a->stalls);
    a->stalls = (struct stall_targets){0};
}

void aim_fini(struct aim *a)
{
    aim_forget_targets(a);
    free(a->target);
    *a = (struct aim){0};
}
