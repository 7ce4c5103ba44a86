/* Takes the new build through the stages of a check. */
#include "verify/check.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "diagnose/weak_check.h"
#include "explore/lost_check.h"
#include "explore/search.h"
#include "runner/typed.h"
#include "util/text.h"
#include "verify/baseline.h"
#include "verify/roster.h"
#include "watch/option.h"

#define SURVIVAL_MOST UINT64_C(5000000000) /* ns: the longest delay that is tried, unless the case's own is near it */
#define SURVIVAL_VARIANTS_MOST 10
#define VISITS_NEARBY 3  /* on each side */
#define CLOCKS_NEARBY 10 /* on each side: 1 ms, 2 ms, and so on */
#define SEARCH_FACTOR 4  /* a search has this many times the usual runs */
#define BRIEF_SEARCH_FACTOR 2
#define SPARE_RUNS_LEAST 6 /* A bisection from 100 ms to 5 s takes so many. */
#define RUNS_PER_WEIGHING 12

unsigned verify_runs(const struct verify_case *c, const struct verify_options *o)
{
    if (o->runs)
        return o->runs;
    return case_is_of_jvm(c) ? VERIFY_JVM_RUNS : VERIFY_RUNS;
}

/* The case of the result still has the steps whose lines are gone. */
static bool is_jvm(const struct check *k)
{
    return case_is_of_jvm(&k->result->subject);
}

static unsigned search_runs(const struct check *k)
{
    return verify_runs(&k->result->subject, k->options);
}

/* ---- nearby plans, and a fresh search ---- */

/* One failure of these runs would refute a cure, and so must many that are unchecked. */
static void nearby_count(struct verify_result *r, const struct tally *t)
{
    r->nearby += t->runs - t->blind;
    if (!t->unjudged)
        return;
    r->unchecked += t->unjudged;
    text_copy(t->why, r->why_unchecked, sizeof r->why_unchecked);
    if (!r->doubt && !stopping_has_enough_passes(r->passes + r->nearby, r->unchecked))
        r->doubt = DOUBT_UNCHECKED;
}

static bool nearby_run(struct check *k, enum verify_stage stage, const struct variant *v, size_t count,
                       struct drd_error *e)
{
    struct tally t = {0};
    k->stage = stage;
    k->reruns.stage = "running the new build with nearby plans";
    k->reruns.see = example_see;
    k->reruns.context = k;
    const bool is_good = reruns_run(&k->reruns, v, count, RERUN_UNTIL_SAME, &t, e);
    nearby_count(k->result, &t);
    return is_good;
}

/* A change that cures nothing can still make the line run more or less often before the visit that matters. */
static bool visits_try(struct check *k, struct drd_error *e)
{
    const struct plan_step *step = plan_longest(&k->subject.plan);
    if (!step || step->kind != PLAN_SLEEP || !step->sleep.visit || step->sleep.last)
        return true;

    struct variant v[2 * VISITS_NEARBY];
    size_t count = 0;
    for (int distance = 1; distance <= VISITS_NEARBY; distance++) {
        if (step->sleep.visit <= UINT32_MAX - VISITS_NEARBY)
            v[count++] = (struct variant){.visits = distance};
        if (step->sleep.visit > (uint32_t)distance)
            v[count++] = (struct variant){.visits = -distance};
    }
    return nearby_run(k, STAGE_VISIT, v, count, e);
}

/* The same holds for the time at which the test reads the clock. */
static bool clocks_try(struct check *k, struct drd_error *e)
{
    struct variant v[2 * CLOCKS_NEARBY];
    for (size_t i = 0; i < CLOCKS_NEARBY; i++) {
        v[2 * i] = (struct variant){.clock = -(int64_t)(MILLISECOND << i)};
        v[2 * i + 1] = (struct variant){.clock = (int64_t)(MILLISECOND << i)};
    }
    if (!clock_need_find(k, e))
        return false;
    return !k->subject.needs_clock || nearby_run(k, STAGE_CLOCK, v, sizeof v / sizeof *v, e);
}

/* Other schedules keep the random numbers of the failure, and any change can shift those. */
static bool seeds_try(struct check *k, struct drd_error *e)
{
    struct verify_case *c = &k->subject;
    struct tally t = {0};
    if (c->variation != VARY_SCHEDULE)
        return true;

    const unsigned count = k->options->runs ? k->options->runs : MAX(c->runs, search_runs(k));
    k->stage = STAGE_SEED;
    k->reruns.stage = "running the new build with new seeds";
    k->reruns.see = example_see;
    k->reruns.context = k;
    c->variation = VARY_SEED;
    const bool is_good = reruns_range(&k->reruns, 1, 1 + count, 0, RERUN_UNTIL_SAME, &t, e);
    c->variation = VARY_SCHEDULE;
    nearby_count(k->result, &t);
    return is_good;
}

/* If new seeds seldom failed and no delay provokes the failure, seeds_try is too weak a check. */
static bool wants_failure_search(const struct check *k)
{
    const struct verify_case *c = &k->subject;
    if (baseline_lacks_files(k->result->baseline) || verify_doubt_hides(k->result->doubt))
        return false;
    return k->result->doubt || (c->variation == VARY_SCHEDULE && !plan_delays(&c->plan));
}

static bool lacks_situation(const struct check *k)
{
    return !k->result->doubt && (cure_doubt(k) == DOUBT_UNMET || cure_is_unrecognized(k));
}

/* If these conditions lead to the situation at all, more of the same runs are the best search for it. */
static bool situation_repeat(struct check *k, struct drd_error *e)
{
    const unsigned last = CASE_RUNS_MOST + MAX(k->result->runs, search_runs(k));
    const unsigned jobs = k->options->jobs;
    k->stage = STAGE_SEED;
    k->reruns.stage = "looking for the rule's situation";
    k->reruns.see = example_see;
    k->reruns.context = k;
    for (unsigned first = CASE_RUNS_MOST; first < last && k->result->cure.met; first += jobs) {
        struct tally t = {0};
        if (!lacks_situation(k) || check_has_failed(k))
            break;
        if (!reruns_range(&k->reruns, first, first + jobs, 0, RERUN_UNTIL_SAME, &t, e))
            return false;
        nearby_count(k->result, &t);
    }
    return true;
}

static bool search_note(void *context, const char *run, struct drd_error *e)
{
    struct check *k = context;
    (void)run;
    (void)e;
    cure_see(k, k->search->judged);
    return true;
}

static bool search_keep(void *context, const char *run, struct search_case *c, struct drd_error *e)
{
    struct check *k = context;
    const struct case_failure f = case_failure_make(c->kind, c->fingerprint, c->title);
    const bool is_failure = run_outcome_of(c->kind) == RUN_FAILED || case_is_same(&k->subject, &f);
    const bool wants_other = wants_failure_search(k) && !*k->result->other.failure.fingerprint;
    const bool is_needless = !case_is_same(&k->subject, &f) && !wants_other;
    if (!is_failure || is_needless || check_has_failed(k) || c->kind == TRIAGE_POSSIBLE)
        return true;

    /* A search does not tell the place of a failure. */
    struct triage_result result;
    struct verify_example x;
    triage_judge_watch(run, &(struct triage_watch){.known = &k->others}, &result);
    example_fill(&x, &f, &result, run);
    return example_note(k, &x, run, e);
}

static bool search_is_needless(void *context)
{
    const struct check *k = context;
    return check_has_failed(k) || (!wants_failure_search(k) && !lacks_situation(k));
}

static void search_progress(void *context)
{
    const struct check *k = context;
    k->options->progress(k->options->context, "searching afresh", k->search->done, k->search->options.runs);
}

/* The search has a directory of its own, so that it does not replace the journal of the user's `drd explore`. */
static bool search_afresh(struct check *k, struct drd_error *e)
{
    /* Faults bring most situations about. They may fail any test, but only the same broken rule counts then. */
    const bool is_for_situation = !wants_failure_search(k);
    const bool has_faults =
        plan_has_faults(&k->subject.plan) || (is_for_situation && case_failure_is_of_rule(&k->subject.failure));
    const unsigned factor = is_for_situation ? BRIEF_SEARCH_FACTOR : SEARCH_FACTOR;
    const struct search_share share = {k->options->scratch, k, search_note, search_keep, search_is_needless};
    struct search_options o = {.setting = k->reruns.setting,
                               .model = has_faults ? &model_default : NULL,
                               .runs = (uint64_t)(is_jvm(k) ? 1 : factor) * search_runs(k),
                               .until = TRIAGE_HEALTHY,
                               .share = &share,
                               .jobs = k->options->jobs,
                               .holds = "mixed",
                               .keep_all = true,
                               .stop = k->options->stop,
                               .progress = search_progress,
                               .context = k};
    struct search s;
    o.setting.faults = has_faults;
    o.setting.strikes = model_default.until;
    k->search = &s;
    k->stage = STAGE_SEARCH;
    const bool is_good = search_open(&s, &o, e) && search_run(&s, e);
    k->result->searched = (unsigned)(s.done - run_outcome_count(s.count, RUN_UNCHECKED));
    if (is_good && s.has_error) {
        k->reruns.spoiled++;
        text_copy(s.note, k->reruns.why_spoiled, sizeof k->reruns.why_spoiled);
    }
    search_close(&s);
    k->search = NULL;
    return is_good && (!*k->options->stop || error_set(e, DRD_EXIT_CANNOT, "interrupted"));
}

/* ---- another failure of the same test ---- */

/* What the verdict does not need gets a quarter of the runs that were made so far. */
static unsigned spare_runs(const struct check *k)
{
    const struct verify_result *r = k->result;
    const unsigned made = k->reruns.made + r->searched + (r->baseline ? baseline_runs_made(r->baseline) : 0);
    return MAX(made / 4, SPARE_RUNS_LEAST);
}

static void remains_progress(void *context, unsigned runs)
{
    const struct check *k = context;
    k->options->progress(k->options->context, "looking for another failure", runs, spare_runs(k));
}

/* A test in which one check lacks a wait often has a second such check. A saved case gets no search, so that its cost
 * and its result in CI depend only on its own failure. */
static bool remains_find(struct check *k, struct drd_error *e)
{
    struct verify_result *r = k->result;
    const struct plan *plan = &r->subject.plan;
    const struct plan_step *limit = plan_find(&k->subject.plan, PLAN_LIMIT);
    if (!r->baseline || baseline_lacks_files(r->baseline) || !plan_delays(plan) || is_jvm(k) || plan_has_faults(plan))
        return true;

    struct weak_check found;
    const struct weak_check_options o = {.hunt = {.setting = k->reruns.setting,
                                                  .jobs = k->options->jobs,
                                                  .sweep_runs = spare_runs(k),
                                                  .limit = limit ? (uint64_t)limit->value / SECOND : 0,
                                                  .scratch = k->options->scratch,
                                                  .stop = k->options->stop,
                                                  .progress = remains_progress,
                                                  .context = k},
                                         .test = k->subject.test,
                                         .weighings = 1 + spare_runs(k) / RUNS_PER_WEIGHING};
    if (!weak_check_find(&o, &found, e))
        return false;
    if (*k->options->stop)
        return error_set(e, DRD_EXIT_CANNOT, "interrupted");
    r->remains = (struct verify_remains){.runs = found.runs, .stalls = found.stalls, .unweighed = found.unweighed};
    if (!found.is_found)
        return true;

    const struct case_failure f = rerun_failure(&k->subject, &found.failure);
    struct verify_example x;
    example_fill(&x, &f, &found.failure, found.run);
    k->stage = STAGE_SEARCH;
    if (verify_is_old_failure(r, &f, &x.site))
        return example_note(k, &x, found.run, e);
    r->remains.pause = found.pause;
    r->remains.example = x;
    return example_keep(&r->remains.example, found.run, e);
}

/* ---- how long a delay the new build survives ---- */

/* About three of these variants failed with the old build, or one if it always failed. */
static unsigned survival_variants(const struct check *k)
{
    const struct verify_case *c = &k->subject;
    const unsigned count = c->failed && c->failed < c->runs ? 3 * c->runs / c->failed : 1;
    return MIN(MIN(count, SURVIVAL_VARIANTS_MOST), spare_runs(k));
}

static bool survival_measure(struct check *k, struct drd_error *e)
{
    struct verify_result *r = k->result;
    const uint64_t delay = plan_longest_ns(&k->subject.plan);
    const bool is_cured = r->verdict == VERIFY_CURED;
    uint64_t survives = delay;
    uint64_t fails = delay;
    uint64_t first = 2 * k->subject.survived;
    if (is_cured) {
        const bool is_sleep = delay && plan_longest(&k->subject.plan)->kind == PLAN_SLEEP;
        const uint64_t most = 4 * delay > SURVIVAL_MOST ? 4 * delay : SURVIVAL_MOST;
        first = is_sleep ? most : 4000 * MILLISECOND; /* A hold cannot be longer. */
    }
    const bool is_worthwhile = is_cured ? first > delay : r->failed && !r->doubt && first && first < delay;
    if (!delay || !is_worthwhile || is_jvm(k) || plan_has_inside(&k->subject.plan))
        return true;

    struct tally t = {0};
    const unsigned variants = survival_variants(k);
    const unsigned until = k->reruns.made + spare_runs(k);
    k->reruns.stage = "lengthening the delay";
    k->reruns.see = NULL;
    if (!reruns_range(&k->reruns, 0, variants, first, RERUN_UNTIL_FAILURE, &t, e))
        return false;
    const bool has_survived = t.runs > t.other && !tally_failed(&t) && !t.unjudged;
    if (!has_survived && !is_cured)
        return true;

    if (has_survived)
        survives = first;
    else
        fails = first;
    const bool is_good = reruns_bisect(&k->reruns, variants, until, &survives, &fails, e);
    r->survives = survives;
    return is_good;
}

/* ---- all stages ---- */

void check_settle(struct check *k)
{
    struct verify_result *r = k->result;
    if (k->is_settled)
        return;
    k->is_settled = true;
    if (k->reruns.spoiled && !r->doubt && !check_has_failed(k)) {
        r->doubt = DOUBT_UNCHECKED;
        r->unchecked = MAX(r->unchecked, k->reruns.spoiled);
        text_copy(k->reruns.why_spoiled, r->why_unchecked, sizeof r->why_unchecked);
    }
    if (!r->doubt && !check_has_failed(k))
        r->doubt = cure_doubt(k);
    if (check_has_failed(k))
        r->verdict = VERIFY_FAILS;
    else
        r->verdict = r->doubt ? VERIFY_UNKNOWN : VERIFY_CURED;
    k->options->settled(k->options->context, r);
}

/* After another failure, only the test of the stopping rule shows a cure. */
static enum verify_verdict own_verdict(const struct check *k)
{
    const struct verify_result *r = k->result;
    const struct verify_case *c = &k->subject;
    if (k->has_recurred)
        return VERIFY_FAILS;
    if (r->verdict != VERIFY_FAILS)
        return r->verdict;
    if (r->doubt || !c->failed || cure_doubt(k))
        return VERIFY_UNKNOWN;

    const struct stopping saved = {.attempt.series = SERIES_SEED, .old = {c->runs - 1, c->failed - 1}};
    struct stopping s = r->baseline ? baseline_stopping(r->baseline, false) : saved;
    s.passes = r->passes;
    s.unchecked = r->unchecked;
    return stopping_shows_cure(&s) ? VERIFY_CURED : VERIFY_UNKNOWN;
}

/* After another failure, nearby plans are of use only if they can confirm a cure. */
static bool is_open(const struct check *k)
{
    return !check_has_failed(k) || own_verdict(k) == VERIFY_CURED;
}

static bool stages_run(struct check *k, struct drd_error *e)
{
    bool (*const nearby[])(struct check *, struct drd_error *) = {visits_try, clocks_try, seeds_try, situation_repeat};
    if (!builds_compare(k, e))
        return false;
    for (size_t i = 0; i < sizeof nearby / sizeof *nearby; i++) {
        if (check_has_failed(k))
            check_settle(k);
        if (is_open(k) && !nearby[i](k, e))
            return false;
    }
    if (!check_has_failed(k) && (wants_failure_search(k) || lacks_situation(k)) && !search_afresh(k, e))
        return false;
    if (!check_has_failed(k) && !remains_find(k, e)) /* It may find the old failure. */
        return false;
    if (!lost_check_is_absent(e))
        return false;

    check_settle(k);
    k->result->own = own_verdict(k);
    return survival_measure(k, e);
}

static bool target_build(struct check *k, struct drd_error *e)
{
    struct verify_result *r = k->result;
    struct verify_case unmasked = r->subject;
    unmasked.command = (struct words){0};
    typed_restore(&unmasked.command, r->subject.command.word);
    if (r->baseline && runner_compiles(unmasked.command.word))
        baseline_keep(r->baseline);
    const bool is_built = target_open(&k->target, &unmasked, r->is_foreign, k->options->stop, e);
    words_fini(&unmasked.command);
    return is_built && (!r->baseline || baseline_restore(r->baseline, r, e));
}

/* Of two variables with one name, the later counts. The job's PATH may lead to programs in the project. */
static void variables_complete(const struct check *k, struct words *variables)
{
    const struct runner_test *test = k->target.test;
    words_add_all(variables, k->result->variables.word);
    for (size_t i = 0; k->result->is_foreign && i < test->environment.count; i++) {
        const char *variable = test->environment.word[i];
        words_insert(variables, text_starts(variable, "PATH=") ? 0 : variables->count, variable);
    }
    if (*k->subject.test && !test->runner)
        roster_variables_add(variables);
}

bool verify_check(struct verify_result *r, const struct verify_options *o, struct drd_error *e)
{
    struct check k = {.result = r, .subject = {.failure = r->subject.failure}, .options = o};
    k.subject.is_of_other_release = r->subject.is_of_other_release;
    if (!r->baseline && !r->subject.need.nodes && case_failure_is_of_raft(&r->subject.failure))
        r->subject.need = (struct raft_reach){.nodes = 1, .led = 1}; /* Version 0.2.0 saved no need. */
    text_copy(r->subject.test, k.subject.test, sizeof k.subject.test);
    text_copy(r->subject.rule_test, k.subject.rule_test, sizeof k.subject.rule_test);
    text_copy(r->subject.select, k.subject.select, sizeof k.subject.select);
    bool is_good = (!r->subject.watch || watch_enable(r->subject.watch, e)) && target_build(&k, e);
    if (is_good) {
        const struct shrink_origin *origin = r->baseline ? baseline_origin(r->baseline) : NULL;
        struct words variables = {0};
        struct words names = {0};
        if (r->baseline)
            baseline_needs_list(r->baseline, &variables, &names);
        /* A variable can choose code, as a command does. */
        const bool has_foreign_variables = variables.count && origin->is_foreign;
        variables_complete(&k, &variables);
        k.reruns = (struct reruns){.subject = &k.subject,
                                   .origin = origin,
                                   .test = k.target.test,
                                   .is_foreign = r->is_foreign,
                                   .needed = names.word,
                                   .options = o};
        k.reruns.setting = (struct explore_setting){.command = k.target.test->command.word,
                                                    .directory = k.target.test->directory,
                                                    .test = k.target.test,
                                                    .known = &k.others,
                                                    .recovery = r->subject.recovery,
                                                    .variables = variables.word,
                                                    .is_confined = r->is_foreign || has_foreign_variables};
        target_compare_environment(&r->environment);
        cure_line_compare(r);
        is_good = stages_run(&k, e);
        reruns_close(&k.reruns);
        words_fini(&variables);
        words_fini(&names);
    }
    target_close(&k.target);
    case_fini(&k.subject);
    free(k.others.word);
    free(k.reach);
    return is_good;
}

void verify_result_fini(struct verify_result *r)
{
    baseline_destroy(r->baseline);
    free(r->name);
    free(r->move);
    words_fini(&r->environment);
    words_fini(&r->variables);
    case_fini(&r->subject);
    *r = (struct verify_result){0};
}
