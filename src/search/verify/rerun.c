#include "verify/rerun.h"

#include <stdlib.h>
#include <string.h>

#include "account/holds.h"
#include "diagnose/delay_search.h"
#include "explore/again.h"
#include "explore/lost_check.h"
#include "explore/recurrence.h"
#include "explore/search_plan.h"
#include "runner/ending.h"
#include "runner/output.h"
#include "simulate/simulate.h"
#include "triage/known.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/conclusion.h"
#include "verify/baseline.h"
#include "verify/inputs.h"
#include "verify/roster.h"

#define HOPELESS 3 /* runs that cannot be judged, before any that can */

/* Replays may rename a failure. So another failure's fingerprint says nothing if the run's failure began with it too.
 */
static bool is_familiar(void *context, const char *fingerprint, bool is_overdue)
{
    const struct reruns *r = context;
    if (is_overdue)
        return false;
    if (recurrence_has_name(r->origin, fingerprint))
        return !r->origin->result.is_deadlock && text_is(fingerprint, r->subject->failure.fingerprint);

    for (size_t i = 0; i < r->subject->others; i++)
        if (text_is(fingerprint, r->subject->other[i].fingerprint))
            return true;
    return false;
}

/* A saved case does not say how its failure was named, so its runs are judged in full. */
static bool pool_open(struct reruns *r, struct drd_error *e)
{
    if (r->pool)
        return true;
    r->pooled = r->setting;
    r->pooled.question.fingerprint = r->subject->failure.fingerprint;
    if (r->test)
        r->pooled.question.test = *r->subject->test ? r->subject->test : r->subject->select;
    if (r->origin) {
        r->pooled.is_familiar = is_familiar;
        r->pooled.context = r;
    }
    if (r->subject->need.sight & (SIGHT_APPLIES | SIGHT_CLIENTS)) /* Otherwise only a failed run is probed for those. */
        r->pooled.probing = PROBING_FOR_APPLIES;
    r->pool = explore_pool_create(&r->pooled, r->options->jobs, r->options->scratch, e);
    return r->pool != NULL;
}

void reruns_close(struct reruns *r)
{
    explore_pool_destroy(r->pool);
    r->pool = NULL;
}

/* ---- the plan of a variant ---- */

static uint64_t seed_vary(uint64_t seed, unsigned number)
{
    return number ? schedule_draw(seed, number, 0) >> 24 : seed;
}

static bool step_has_seed(const struct plan_step *s, enum case_variation variation)
{
    const bool is_timing = s->kind == PLAN_SCHEDULE || s->kind == PLAN_FILES;
    const bool chooses_delays =
        s->kind == PLAN_DELAYS || s->kind == PLAN_INSIDE || (s->kind == PLAN_HOLDS && s->holds != SCHEDULE_ONLY_LISTED);
    const bool is_random = s->kind == PLAN_RANDOM || s->kind == PLAN_FRESH;
    return is_timing || (variation == VARY_SEED && (is_random || chooses_delays));
}

static void seeds_vary(struct plan *p, const struct verify_case *c, unsigned number)
{
    if (number && c->variation == VARY_SCHEDULE && !plan_find(p, PLAN_SCHEDULE))
        plan_set(p, &(struct plan_step){.kind = PLAN_SCHEDULE, .value = (int64_t)c->seed});
    for (size_t i = 0; i < p->count; i++)
        if (step_has_seed(&p->step[i], c->variation))
            p->step[i].value = (int64_t)seed_vary((uint64_t)p->step[i].value, number);
}

/* The time of day cannot start earlier, so a step back is a step forward to the same fraction of a second. */
static void clock_shift(struct plan *p, int64_t ns)
{
    const struct plan_step *start = plan_find(p, PLAN_START);
    const int64_t shifted = (start ? start->value : 0) + ns;
    plan_set(p, &(struct plan_step){.kind = PLAN_START, .value = shifted < 0 ? shifted + (int64_t)SECOND : shifted});
}

static void delay_set(struct plan *p, uint64_t ns)
{
    struct plan_step *limit = plan_find(p, PLAN_LIMIT);
    plan_delays_scale(p, ns);
    if (limit && (uint64_t)limit->value < 4 * ns)
        limit->value += (int64_t)(4 * ns);
}

static bool is_end(const struct plan_step *s)
{
    return s->kind == PLAN_END;
}

/* A plan with an end may lack a limit. */
static struct plan plan_whole(const struct plan *shortened)
{
    struct plan p = plan_without(shortened, is_end);
    if (!plan_find(&p, PLAN_LIMIT))
        plan_append(&p, &(struct plan_step){.kind = PLAN_LIMIT, .value = (int64_t)(SEARCH_LIMIT * SECOND)});
    return p;
}

static struct plan plan_make(const struct reruns *r, const struct variant *v)
{
    const struct verify_case *c = r->subject;
    struct plan p = r->ignores_end ? plan_whole(&c->plan) : plan_copy(&c->plan);
    seeds_vary(&p, c, v->number);
    if (v->delay)
        delay_set(&p, v->delay);
    if (v->visits)
        plan_longest(&p)->sleep.visit += (uint32_t)v->visits;
    if (v->number && c->varies_clock)
        clock_shift(&p, (int64_t)(schedule_draw(c->seed, v->number, 1) % SECOND));
    if (v->clock)
        clock_shift(&p, v->clock);
    if (v->is_undelayed) {
        struct plan delayed = p;
        p = plan_without(&delayed, plan_is_delay);
        plan_fini(&delayed);
        struct plan_step *limit = plan_find(&p, PLAN_LIMIT);
        if (limit && (uint64_t)limit->value < SEARCH_LIMIT * SECOND)
            limit->value = (int64_t)(SEARCH_LIMIT * SECOND);
    }
    return p;
}

/* ---- one that has ended ---- */

/* An earlier release may have saved the case, when this failure had another name. */
static const struct case_failure *renamed_find(const struct verify_case *c, const struct triage_result *result)
{
    for (size_t i = 0; i <= c->others; i++) {
        const struct case_failure *saved = i ? &c->other[i - 1] : &c->failure;
        if (known_is_alias(saved->fingerprint, result->aliases))
            return saved;
    }
    return NULL;
}

/* The old build did harm, and this run has only a possible rule of that kind. cure_doubt makes that UNKNOWN. */
static bool is_only_possible(const struct verify_case *c, const struct triage_result *result)
{
    const bool is_counted = situation_is_broken(&result->raft_seen.reach.situations, c->need.situation);
    return result->kind == TRIAGE_RULE && result->is_possible && c->failure.kind != TRIAGE_RULE && is_counted;
}

struct case_failure rerun_failure(const struct verify_case *c, const struct triage_result *result)
{
    const struct case_failure f = case_failure_make(result->kind, result->fingerprint, result->title);
    const bool is_stranger = f.kind == TRIAGE_CHECK && !case_is_same(c, &f) && !case_is_other(c, &f);
    const struct case_failure *renamed = is_stranger ? renamed_find(c, result) : NULL;
    if (renamed)
        return *renamed;

    const bool has_failed = run_outcome_of(f.kind) == RUN_FAILED && !case_is_beside(c, result);
    const bool is_failure = has_failed || (case_is_same(c, &f) && !is_only_possible(c, result));
    return is_failure ? f : (struct case_failure){.kind = TRIAGE_HEALTHY};
}

bool rerun_could_show(const struct verify_case *c, const struct triage_result *result)
{
    return !result->has_lost_source && raft_reach_covers(&result->raft_seen.reach, &c->need);
}

static const struct plan_step *unmet_hold(const struct plan *p, const char *path)
{
    if (!plan_find(p, PLAN_HOLD))
        return NULL;

    size_t count = 0;
    struct store *run = store_open(path, STORE_READ, NULL);
    struct run_hold *hold = run ? holds_read(run, &count) : NULL;
    const struct plan_step *unmet = NULL;
    for (size_t i = 0; !unmet && i < p->count; i++) {
        bool is_met = p->step[i].kind != PLAN_HOLD;
        for (size_t k = 0; !is_met && k < count; k++)
            is_met = hold[k].hold.key == p->step[i].hold.key;
        unmet = is_met ? NULL : &p->step[i];
    }
    free(hold);
    store_close(run);
    return unmet;
}

char *rerun_unmet_line(const struct plan *p, const char *path)
{
    struct store *run = store_open(path, STORE_READ, NULL);
    char *line =
        run && store_fact(run, SIMULATE_UNMET_FACT, NULL, 0) ? store_fact_text(run, SIMULATE_UNMET_FACT) : NULL;
    store_close(run);
    const struct plan_step *hold = line ? NULL : unmet_hold(p, path);
    return hold ? plan_line(hold) : line;
}

/* A fault after the plan's end is not needed for the failure. */
static bool faults_came(const struct plan *p, uint64_t length)
{
    const struct plan_step *end = plan_find(p, PLAN_END);
    const uint64_t until = end ? end->at : UINT64_MAX;
    for (size_t i = 0; i < p->count; i++)
        if (p->step[i].kind == PLAN_FAULT && p->step[i].at > length && p->step[i].at < until)
            return false;
    return true;
}

/* Only the test's runner knows the skips that ctest finds by a pattern, and those of Go if no replay is possible. It
 * may repeat the command, which needs a sandbox if a run from elsewhere has chosen it. */
static const char *why_left_out(const struct reruns *r, const struct explore_outcome *o, const char *path)
{
    const bool is_assumed = o->result.completion == COMPLETION_ASSUMED && !o->result.exit_status && !o->is_ready;
    if (!r->test || !is_assumed)
        return NULL;
    if (!r->is_foreign && runner_test_was_left_out(r->test, path, &(struct test_end){0}))
        return "the test was skipped or not found";
    if (r->origin && output_may_skip(path, r->origin->path, r->subject->test))
        return "more tests were skipped than in the failed run; give a command that selects only the failed test";
    if (*r->subject->select && r->test->runner) /* The runner has listed the test, and the command runs no other. */
        return NULL;

    const char *test = r->subject->test;
    const char *name = strrchr(test, ':') ? strrchr(test, ':') + 1 : test;
    const char *earlier = r->origin && r->origin->result.red ? r->origin->path : NULL;
    return roster_why_absent(path, test, earlier, command_names(r->test->command.word, name));
}

/* A checkout that is not built, or a machine that lacks a tool, says nothing about the change. */
static const char *why_not_started(const struct reruns *r, const struct explore_outcome *o, const char *path)
{
    static char why[300];
    struct inputs inputs;
    if (!r->needed || recurrence_is(r->origin, &o->result))
        return NULL;
    inputs_read(&inputs, path, 0, &(struct drd_error){0});
    const char *name = inputs_missed_name(&inputs, r->needed);
    inputs_fini(&inputs);
    if (name)
        snprintf(why, sizeof why, "the test did not find %.100s; build the checkout, or give its command after --",
                 name);
    return name ? why : NULL;
}

/* A possible violation repeats the case's failure if that was only possible too, or if its cause is seen. */
static bool is_possible_again(const struct verify_case *c, const struct triage_result *result)
{
    const struct case_failure f = case_failure_make(result->kind, result->fingerprint, result->title);
    const bool has_seen_cause = result->raft_seen.causes & result->raft_seen.others;
    return f.kind == TRIAGE_POSSIBLE && case_is_same(c, &f) && (c->failure.kind == TRIAGE_POSSIBLE || has_seen_cause);
}

/* NULL: the run has passed or failed; or the change has broken a source of facts, which is no error of this command. */
static const char *why_unchecked(const struct reruns *r, const struct explore_outcome *o, const char *path)
{
    if (o->done && ((r->test && o->result.has_lost_source) || is_possible_again(r->subject, &o->result)))
        return NULL;
    switch (explore_run_outcome(o)) {
    case RUN_PASSED: return why_left_out(r, o, path);
    case RUN_FAILED: return why_not_started(r, o, path);
    default: return o->done && *o->result.note ? o->result.note : o->why;
    }
}

/* The recorder's --timeout and the simulator end a hang in other words, and so with other fingerprints. */
static bool repeats_timeout(const struct reruns *r, const struct triage_result *now)
{
    const struct triage_result *old = r->origin && r->origin->is_recorded ? &r->origin->result : NULL;
    if (!old || old->kind != TRIAGE_CHECK || case_failure_is_of_raft(&r->subject->failure))
        return false;
    const bool are_hangs = old->is_cut_off && now->is_cut_off && now->kind == TRIAGE_HANG;
    return are_hangs && !now->is_deadlock && recurrence_is_at_same_place(old, now);
}

/* A source of facts may be incomplete only because the plan has ended the run. */
static bool is_spoiled(const struct verify_case *c, const struct explore_outcome *o, bool is_shortened)
{
    const bool is_cut_off = !o->done || o->stopped || o->result.completion == COMPLETION_CUT_OFF;
    const struct case_failure f = case_failure_make(o->result.kind, o->result.fingerprint, o->result.title);
    const bool may_be_own =
        f.kind == TRIAGE_POSSIBLE &&
        (case_is_same(c, &f) || situation_is_broken(&o->result.raft_seen.reach.situations, c->need.situation));
    return is_cut_off || may_be_own || (o->result.has_error && !is_shortened);
}

static bool outcome_count(struct reruns *r, const struct variant *v, const struct explore_outcome *o, const char *path,
                          struct tally *t, struct drd_error *e)
{
    r->made++;
    if (o->is_unplaced) {
        t->unplaced++;
        return true;
    }
    const struct plan_step *end = r->ignores_end ? NULL : plan_find(&r->subject->plan, PLAN_END);
    const bool is_shortened = end && o->elapsed >= end->at;
    const char *why = why_unchecked(r, o, path);
    if (why && is_spoiled(r->subject, o, is_shortened)) {
        r->spoiled++;
        text_copy(why, r->why_spoiled, sizeof r->why_spoiled);
    }
    if (why) {
        t->unjudged++;
        text_copy(why, t->why, sizeof t->why);
        const bool is_hopeless = !r->allows_unchecked && !r->has_judged && t->unjudged >= HOPELESS;
        return !is_hopeless || error_set(e, DRD_EXIT_CANNOT, "no run can be checked: %s", t->why);
    }

    const struct case_failure f =
        repeats_timeout(r, &o->result) ? r->subject->failure : rerun_failure(r->subject, &o->result);
    r->has_judged = true;
    t->runs++;
    t->reached += !o->missed && faults_came(&r->subject->plan, o->world) && !unmet_hold(&r->subject->plan, path);
    if (case_is_same(r->subject, &f))
        t->same++;
    else if (case_is_other(r->subject, &f))
        t->other++;
    else if (*f.fingerprint)
        t->unknown++;
    else
        t->blind += !rerun_could_show(r->subject, &o->result);
    return !r->see || r->see(r->context, &(struct rerun){v, o, f, path, is_shortened}, e);
}

/* ---- several ---- */

struct batch {
    struct reruns *reruns;
    const struct variant *variant;
    size_t count, ended;
    enum rerun_end end;
    struct tally *tally;
};

static bool variant_make(void *context, size_t job, struct again_job *out)
{
    const struct batch *b = context;
    const struct verify_case *c = b->reruns->subject;
    const struct variant *v = &b->variant[job];
    out->seed = c->variation == VARY_SEED ? seed_vary(c->seed, v->number) : c->seed;
    out->plan = plan_make(b->reruns, v);
    return true;
}

static enum again_next variant_ended(void *context, size_t job, const struct explore_outcome *o, const char *path,
                                     struct drd_error *e)
{
    struct batch *b = context;
    if (*b->reruns->options->stop) /* Ctrl-C reaches the runs too. */
        return AGAIN_ENOUGH;
    b->ended++;
    const bool is_good = lost_check_is_absent(e) && outcome_count(b->reruns, &b->variant[job], o, path, b->tally, e);
    if (b->reruns->count)
        b->reruns->count(b->reruns->context, b->tally);
    if (!is_good)
        return AGAIN_ERROR;
    if (b->end == RERUN_UNTIL_SAME && b->tally->same)
        return AGAIN_FOUND;
    if (b->end == RERUN_UNTIL_FAILURE && tally_failed(b->tally))
        return AGAIN_FOUND;
    return b->end == RERUN_UNTIL_UNKNOWN && b->tally->unknown ? AGAIN_ENOUGH : AGAIN_GO_ON;
}

static void batch_show(void *context)
{
    const struct batch *b = context;
    const struct verify_options *o = b->reruns->options;
    o->progress(o->context, b->reruns->stage, b->ended, b->count);
}

static bool is_loop_sleep(const struct plan_step *s)
{
    return s->kind == PLAN_SLEEP && plan_is_delay(s) && !s->sleep.visit;
}

/* A search has let a spinning loop of the failed run sleep. A run without delays needs that too, at its build's line.
 */
static bool has_busy_loop(const struct reruns *r)
{
    return r->origin && plan_count(&r->origin->plan, is_loop_sleep);
}

bool reruns_run(struct reruns *r, const struct variant *v, size_t count, enum rerun_end end, struct tally *t,
                struct drd_error *e)
{
    if (!pool_open(r, e))
        return false;

    struct batch batch = {.reruns = r, .variant = v, .count = count, .end = end, .tally = t};
    const struct again again = {.pool = r->pool,
                                .stop = r->options->stop,
                                .may_ease_loops = has_busy_loop(r),
                                .make = variant_make,
                                .ended = variant_ended,
                                .progress = batch_show,
                                .context = &batch};
    return again_run(&again, count, e) && (!*r->options->stop || error_set(e, DRD_EXIT_CANNOT, "interrupted"));
}

bool reruns_range(struct reruns *r, unsigned first, unsigned last, uint64_t delay, enum rerun_end end, struct tally *t,
                  struct drd_error *e)
{
    const size_t count = last > first ? last - first : 0;
    struct variant *v = xcalloc(count + 1, sizeof *v);
    for (unsigned i = 0; i < count; i++)
        v[i] = (struct variant){.number = first + i, .delay = delay};
    const bool is_good = reruns_run(r, v, count, end, t, e);
    free(v);
    return is_good;
}

struct bisection {
    struct reruns *reruns;
    unsigned variants, until;
    struct drd_error *e;
    bool is_good;
};

static enum delay_result delay_try(void *context, uint64_t ns)
{
    struct bisection *b = context;
    struct tally t = {0};
    if (b->reruns->made >= b->until)
        return DELAY_UNKNOWN;
    b->is_good = reruns_range(b->reruns, 0, b->variants, ns, RERUN_UNTIL_FAILURE, &t, b->e);
    if (!b->is_good || t.runs == t.blind)
        return DELAY_UNKNOWN;
    return tally_failed(&t) || t.other == t.runs ? DELAY_FAILS : DELAY_SURVIVED;
}

bool reruns_bisect(struct reruns *r, unsigned variants, unsigned until, uint64_t *survives, uint64_t *fails,
                   struct drd_error *e)
{
    struct bisection b = {r, variants, until, e, true};
    struct threshold t = {*survives, *fails};
    threshold_narrow(&t, THRESHOLD_ROUND, delay_try, &b);
    *survives = t.survives;
    *fails = t.fails;
    return b.is_good;
}
