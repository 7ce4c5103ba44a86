/* Reduces the faults of a workload's run. A run of a real server takes seconds, so there are only a few dozen trials.
 * They run one at a time, because each is chosen from the results of all earlier ones. */
#include "explore/shrinker.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "account/needed.h"
#include "explore/recurrence.h"
#include "explore/shrink_odds.h"
#include "explore/shrink_suspects.h"
#include "explore/shrink_vary.h"
#include "promise/promise.h"
#include "store/disk_effects.h"
#include "util/alloc.h"
#include "util/rates.h"
#include "verdict/conclusion.h"

/* Costs are counted in events, so that the result does not depend on the machine. The budget is 40 to 52 s. */
#define BUDGET 6000000
#define START_EVENTS 40000 /* cost as much as starting and checking a run */
#define TRIALS_LEAST 8
#define COSTLY_TRIALS 50 /* If the budget pays for fewer, other stages and experiments are skipped. */
#define GAIN_LEAST 0.2   /* units that a trial must be expected to remove */
#define RERUNS 3         /* without each remaining fault */
#define RERUNS_MOST 20
#define COINCIDENCE_MOST 0.1
#define MARGIN 3 /* s by which a trial may fail later, besides a quarter of the time */

struct attempt {
    uint64_t kept;
    struct landmarks landmarks;
    bool shows_need; /* It was checked and did not fail, with the faults of the best run on the same nodes. */
};

struct reduction {
    struct shrinker *s;
    struct suspects suspects;
    struct units units;
    struct odds odds;
    struct plan seeds;          /* `fresh` steps that the best run has gained */
    struct landmarks landmarks; /* of the best run */
    uint64_t failed;            /* when it did */
    uint64_t linked;            /* the units that hit copies of the lost value */
    uint64_t last_fault, last_repair;
    struct attempt *attempt;
    size_t attempts;
    unsigned damage_tries[UNITS_MOST];  /* that kept the kill and left out only the damage */
    unsigned damage_reruns[UNITS_MOST]; /* those of them that show a need */
    bool has_missed_damage;
    uint64_t spent;
};

/* ---- runs ---- */

struct report {
    bool has_lines, is_unchecked;
    uint64_t broken; /* ns since the run began; 0: no promise is broken */
    size_t damages;
};

static size_t damages_count(struct store *s)
{
    struct disk_effects all = {0};
    size_t count = 0;
    disk_effects_load(&all, s);
    for (size_t i = 0; i < all.count; i++)
        count += all.item[i].kind == DISK_FLIPPED || all.item[i].kind == DISK_TRUNCATED;
    disk_effects_fini(&all);
    return count;
}

static bool is_damage(const struct plan_step *step)
{
    return step_is_fault(step) && step->fault.kind == FAULT_DAMAGE;
}

/* `landmarks` and `out` may be NULL together. */
static struct report report_read(const char *path, const struct explore_outcome *out, struct landmarks *landmarks)
{
    struct report r = {0};
    struct workload_log log = {0};
    RUN_SCOPED *run = run_open(path, NULL);
    if (run && workload_log_read(&log, run, NULL)) {
        const uint64_t begin = store_processes_begin(run->process, run->processes);
        r = (struct report){log.ready || log.broken, workload_is_unchecked(&log),
                            log.broken ? log.broken->time - begin : 0, damages_count(run->store)};
        if (landmarks)
            landmarks_init(landmarks, &log, begin, out);
        workload_log_fini(&log);
    }
    return r;
}

/* Other failures than broken promises are probed and replayed, which about doubles the cost. */
static uint64_t cost_of(const struct shrink_origin *from, const struct triage_result *r)
{
    return (START_EVENTS + r->events) * (from->result.is_promise ? 1 : 2);
}

bool shrink_is_costly(const struct shrink_origin *from)
{
    return cost_of(from, &from->result) > BUDGET / COSTLY_TRIALS;
}

bool shrink_has_workload(const struct shrink_origin *from)
{
    return !plan_has_inside(&from->plan) && report_read(from->path, NULL, NULL).has_lines;
}

/* Replays never change the fingerprint of a broken promise, and trials with other failures are of no use. */
static bool needs_no_replay(void *context, const char *fingerprint, bool is_overdue)
{
    const struct shrink_origin *from = context;
    (void)is_overdue;
    return from->result.is_promise || (from->result.kind != TRIAGE_HANG && !recurrence_has_name(from, fingerprint));
}

void shrink_workload_prepare(struct shrinker *s)
{
    const struct triage_result *wanted = &s->from->result;
    if (wanted->is_promise && !wanted->is_named_by_cause)
        s->setting.probing = PROBING_NEVER;
    else if (!wanted->needs_probes)
        s->setting.probing = PROBING_IF_FAILED;
    s->setting.is_familiar = needs_no_replay;
    s->setting.context = (void *)(uintptr_t)s->from;
}

/* With --for, the user has set the budget. */
static bool has_budget(const struct reduction *r)
{
    return !shrinker_over(r->s) && (r->s->o->seconds || r->spent < BUDGET || r->s->tries < TRIALS_LEAST);
}

/* Takes the plan. `shift` is how much later its faults come than those of the best run. True: it is the best now. */
static bool plan_try(struct reduction *r, struct plan plan, int64_t shift, struct attempt *a)
{
    struct shrinker *s = r->s;
    struct trial trial = {.plan = plan};
    for (size_t i = 0; i < r->seeds.count; i++)
        plan_append(&trial.plan, &r->seeds.step[i]);
    if (s->from->result.kind != TRIAGE_HANG)
        s->setting.limit = (r->failed + r->failed / 4 + (uint64_t)MAX(shift, 0)) / SECOND_NS + MARGIN;

    const size_t damages = plan_count(&trial.plan, is_damage);
    s->last = NULL;
    const bool has_failed = trials_run(s, &trial, 1) == 0 && !s->failed;
    const struct explore_outcome *out = has_failed ? &s->outcome : s->last;
    r->spent += out && out->done ? cost_of(s->from, &out->result) : cost_of(s->from, &s->from->result);
    if (!out || !out->done) {
        a->shows_need = false;
        return false;
    }

    const struct report report = report_read(has_failed ? s->path : s->last_path, out, &a->landmarks);
    const bool is_other_failure = report.broken || out->result.kind < TRIAGE_HANG;
    const bool has_missed = !has_failed && !is_other_failure && report.damages < damages;
    r->has_missed_damage |= has_missed;
    a->shows_need &= !has_failed && !report.is_unchecked && !is_other_failure && !has_missed;
    if (!has_failed)
        return false;

    landmarks_fini(&r->landmarks);
    r->landmarks = a->landmarks;
    a->landmarks = (struct landmarks){0};
    r->failed = report.broken ? report.broken : out->failed ? out->failed : out->world;
    for (struct attempt *earlier = r->attempt; earlier < r->attempt + r->attempts; earlier++)
        earlier->shows_need &= !earlier->kept;
    memset(r->damage_reruns, 0, sizeof r->damage_reruns);
    return true;
}

/* ---- one trial ---- */

/* Of the earlier trials, the one that is the same as this trial for longest. The first trial had no faults. */
static const struct landmarks *reference_find(const struct reduction *r, uint64_t kept, size_t disturbed)
{
    const struct attempt *best = r->attempt;
    int longest = 0;
    for (const struct attempt *a = r->attempt; a < r->attempt + r->attempts; a++) {
        const uint64_t differences = a->kept ^ (kept & units_before(disturbed));
        const int same = differences ? __builtin_ctzll(differences) : UNITS_MOST;
        if (a->landmarks.count && same > longest) {
            best = a;
            longest = same;
        }
    }
    return best ? &best->landmarks : NULL;
}

static struct moved faults_vary(const struct reduction *r, uint64_t kept, size_t disturbed, struct plan *steps)
{
    const struct units *u = &r->units;
    size_t chief = disturbed;
    for (size_t i = disturbed; i < u->count; i++)
        if (kept & unit_bit(i) && r->odds.suspicion[i] >= r->odds.suspicion[chief])
            chief = i;

    char victim[FAULT_NAME] = "";
    const char *names = u->plan.step[u->unit[chief].fault].fault.names;
    fault_next_name(&names, victim, sizeof victim);
    const struct variation v = {.then = &r->landmarks,
                                .now = reference_find(r, kept, disturbed),
                                .aimed = unit_from(u, chief),
                                .victim = victim,
                                .from = unit_from(u, disturbed),
                                .first = r->suspects.ready,
                                .last_fault = r->last_fault,
                                .last_repair = r->last_repair,
                                .node = r->suspects.node,
                                .nodes = r->suspects.nodes,
                                .are_files_renamed = r->has_missed_damage,
                                .attempt = odds_attempts(&r->odds, kept)};
    return variation_apply(&v, u, kept, steps);
}

/* A trial that only drops the last faults has none to vary. If it is repeated, it gets other random numbers. */
static void seed_add(struct reduction *r, uint64_t from, unsigned attempt)
{
    const struct plan_step fresh = {.kind = PLAN_FRESH, .at = MAX(from, r->suspects.ready + 1), .value = attempt};
    if (attempt)
        plan_append(&r->seeds, &fresh);
}

static void units_try(struct reduction *r, uint64_t kept)
{
    struct units *u = &r->units;
    const size_t disturbed = odds_first_disturbed(&r->odds, kept);
    const size_t seeds = r->seeds.count;
    struct plan steps = plan_copy(&u->plan);
    struct moved moved = {0};
    if (disturbed < UNITS_MOST)
        moved = faults_vary(r, kept, disturbed, &steps);
    else
        seed_add(r, kept ? unit_from(u, (size_t)__builtin_ctzll(r->odds.kept & ~kept)) : 0,
                 odds_attempts(&r->odds, kept));

    struct attempt a = {.kept = kept, .shows_need = !moved.has_other_victim};
    const bool has_failed = plan_try(r, units_select(u, &steps, kept), moved.shift, &a);
    *ARRAY_ADD(r->attempt, r->attempts) = a;
    odds_learn(&r->odds, kept, has_failed);
    if (has_failed)
        memcpy(u->plan.step, steps.step, steps.count * sizeof *steps.step);
    else
        r->seeds.count = seeds;
    plan_fini(&steps);
}

static bool has_damage(const struct units *u, size_t unit)
{
    return u->unit[unit].fault != u->unit[unit].begins;
}

/* The damage is needed only if the kill and the restart alone do no harm. */
static void damage_try(struct reduction *r, size_t unit)
{
    struct units *u = &r->units;
    struct units plain = *u;
    const size_t seeds = r->seeds.count;
    struct attempt a = {.shows_need = true};
    plain.owners = xmemdup(u->owners, (u->plan.count + 1) * sizeof *u->owners);
    units_damage_drop(&plain, unit);
    seed_add(r, unit_from(u, unit), r->damage_tries[unit]++);
    if (plan_try(r, units_select(&plain, &u->plan, r->odds.kept), 0, &a)) {
        units_damage_drop(u, unit);
    } else {
        r->seeds.count = seeds;
        r->damage_reruns[unit] += a.shows_need;
    }
    landmarks_fini(&a.landmarks);
    free(plain.owners);
}

/* ---- the order of trials ---- */

static unsigned reruns_without(const struct reduction *r, size_t unit)
{
    unsigned count = 0;
    for (const struct attempt *a = r->attempt; a < r->attempt + r->attempts; a++)
        count += a->shows_need && a->kept == (r->odds.kept & ~unit_bit(unit));
    return has_damage(&r->units, unit) ? r->damage_reruns[unit] : count;
}

static unsigned tries_without(const struct reduction *r, size_t unit)
{
    return has_damage(&r->units, unit) ? r->damage_tries[unit]
                                       : odds_attempts(&r->odds, r->odds.kept & ~unit_bit(unit));
}

/* The trials with all remaining faults. A trial that began like the first run does not count. */
static struct rate remaining_rate(const struct odds *o)
{
    struct rate rate = {0};
    for (const struct odds_trial *t = o->trial; t < o->trial + o->trials; t++) {
        if (t->is_prefix || (t->kept & o->kept) != o->kept)
            continue;
        rate.runs++;
        rate.failed += t->has_failed;
    }
    return rate;
}

/* How likely it is that none of so many reruns without a fault failed, if that fault made no difference. */
static double coincidence(const struct odds *o, unsigned reruns)
{
    return rates_p_value((struct rates){remaining_rate(o), {reruns, 0}});
}

/* A rare failure passes most reruns, with or without the fault. So a fault without a link to the lost value needs many.
 */
static bool is_needed(const struct reduction *r, size_t unit, unsigned reruns)
{
    return r->linked & unit_bit(unit) ? reruns > 0
                                      : reruns >= RERUNS && coincidence(&r->odds, reruns) <= COINCIDENCE_MOST;
}

/* The remaining unit that was left out least often. UNITS_MOST: each was left out often enough. */
static size_t least_tested(const struct reduction *r)
{
    size_t least = UNITS_MOST;
    for (size_t i = r->units.count; i--;) {
        const unsigned reruns = reruns_without(r, i);
        const bool is_decided = reruns >= RERUNS && is_needed(r, i, reruns);
        const bool is_open =
            !is_decided && tries_without(r, i) < (is_needed(r, i, RERUNS_MOST) ? RERUNS_MOST : 2 * RERUNS);
        const bool is_less = least == UNITS_MOST || tries_without(r, i) < tries_without(r, least);
        if (r->odds.kept & unit_bit(i) && is_open && is_less)
            least = i;
    }
    return least;
}

/* False: no trial is left. */
static bool trial_next(struct reduction *r)
{
    uint64_t kept = 0;
    if (!r->odds.kept)
        return false;
    if (!r->attempts || odds_choose(&r->odds, &kept) >= GAIN_LEAST) {
        units_try(r, kept);
        return true;
    }

    const size_t unit = least_tested(r);
    if (unit == UNITS_MOST)
        return false;
    if (has_damage(&r->units, unit))
        damage_try(r, unit);
    else
        units_try(r, r->odds.kept & ~unit_bit(unit));
    return true;
}

/* Every trial lacks the faults that come after the failure. If none has failed, the best plan still has them. */
static void late_faults_drop(struct reduction *r)
{
    struct plan plan = units_select(&r->units, &r->units.plan, r->odds.kept);
    struct trial trial = {.plan = plan};
    const bool is_smaller = plan_count(&plan, step_is_fault) < plan_count(&r->s->best, step_is_fault);
    if (is_smaller && !shrinker_over(r->s))
        trials_run(r->s, &trial, 1);
    else
        plan_fini(&plan);
}

/* ---- beginning and end ---- */

static void reduction_init(struct reduction *r, struct shrinker *s, uint64_t spent)
{
    *r = (struct reduction){.s = s, .spent = spent};
    suspects_read(&r->suspects, s->path, &s->best, &s->outcome);
    report_read(s->path, &s->outcome, &r->landmarks);
    r->failed = r->suspects.failed;
    units_init(&r->units, &r->suspects.plan, r->failed);
    r->odds.kept = units_before(r->units.count);
    for (size_t i = 0; i < r->units.count; i++) {
        r->odds.suspicion[i] = suspects_weigh(&r->suspects, &r->units, i);
        r->linked |= suspects_link(&r->suspects, &r->units, i) ? unit_bit(i) : 0;
        r->last_fault = MAX(r->last_fault, unit_from(&r->units, i));
        r->last_repair = MAX(r->last_repair, unit_until(&r->units, i));
    }
}

static void reduction_fini(struct reduction *r)
{
    for (size_t i = 0; i < r->attempts; i++)
        landmarks_fini(&r->attempt[i].landmarks);
    free(r->attempt);
    landmarks_fini(&r->landmarks);
    plan_fini(&r->seeds);
    odds_fini(&r->odds);
    units_fini(&r->units);
    suspects_fini(&r->suspects);
}

static void remaining_list(const struct reduction *r)
{
    struct shrinker *s = r->s;
    const struct units *u = &r->units;
    for (size_t i = u->has_delays; i < u->count; i++) {
        if (!(r->odds.kept & unit_bit(i)))
            continue;
        const bool is_shared = u->is_merged && i == u->has_delays;
        const unsigned reruns = is_shared ? 0 : reruns_without(r, i);
        *ARRAY_ADD(s->remaining, s->remainings) = (struct shrink_fault){
            u->plan.step[u->unit[i].fault].at, units_describe(u, i), reruns, is_needed(r, i, reruns)};
    }
}

void shrink_workload(struct shrinker *s)
{
    struct reduction *r = xmalloc(sizeof *r);
    s->goal = GOAL_FAILS;
    reduction_init(r, s, 2 * cost_of(s->from, &s->from->result)); /* The origin was checked, and run again. */
    bool is_open = true;
    while (has_budget(r) && is_open) {
        is_open = trial_next(r);
        const bool can_split = r->units.is_merged && r->odds.kept != units_before(r->units.count);
        if (can_split) {
            reduction_fini(r);
            reduction_init(r, s, r->spent);
        }
    }
    late_faults_drop(r);

    uint64_t kept;
    const bool may_gain = r->odds.kept && (least_tested(r) < UNITS_MOST || odds_choose(&r->odds, &kept) >= GAIN_LEAST);
    s->is_spent = is_open && may_gain;
    remaining_list(r);
    s->remaining_rate = remaining_rate(&r->odds);
    reduction_fini(r);
    free(r);
}

void shrink_workload_conclude(struct shrinker *s)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (const struct shrink_fault *f = s->remaining; f < s->remaining + s->remainings; f++) {
        char words[FAULT_TEXT];
        if (f->is_needed)
            fprintf(out, "%" PRIu64 " %u %s\n", f->at, f->reruns, fault_text(&f->fault, words, sizeof words));
    }
    fclose(out);

    if (*text && !s->failed) {
        struct store *run = store_open(s->path, STORE_WRITE, s->e);
        char rate[32];
        snprintf(rate, sizeof rate, "%u %u", s->remaining_rate.runs, s->remaining_rate.failed);
        s->failed = !run || !store_fact_set(run, FAULTS_NEEDED_FACT, text, s->e) ||
                    !store_fact_set(run, FAULTS_RATE_FACT, rate, s->e);
        store_close(run);
    }
    free(text);
}
