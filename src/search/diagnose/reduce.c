/* Looks for a simpler run with the same failure, for shrink() to reduce: a simulated run in place of a recording, and
 * one long sleep in place of many short holds. */
#include "diagnose/diagnose.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "diagnose/hunt.h"
#include "diagnose/rerecord.h"
#include "diagnose/visits.h"
#include "explore/again.h"
#include "explore/recurrence.h"
#include "explore/search_plan.h"
#include "failure/failure.h"
#include "runner/runner.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/search.h"
#include "util/text.h"
#include "util/units.h"

#define SLEEP_LEAST (SECOND / 50)
#define LATEST_HOLDS 12
#define LONGEST_HOLDS 4
#define EARLY_SEEDS 24 /* that are tried before the sweep */
#define NEW_SEEDS 100
#define SWEEP_RUNS 100

struct search {
    const struct shrink_origin *from;
    const struct shrink_options *o;
    char path[PATH_MAX]; /* of the run that repeats the failure */
    struct again_job *attempt;
    size_t attempts;
    size_t found; /* the first attempt that succeeded, if `is_found` */
    bool is_found;
    double deadline; /* 0: none */
    uint64_t runs, events;
    uint64_t sum; /* of many delays, which one sleep is to replace; 0: they are few */
    bool is_timeout;
};

/* ---- what to try ---- */

static struct plan *attempt_add(struct search *x, uint64_t seed, const char *holds)
{
    const uint64_t limit = MAX(SEARCH_LIMIT, 4 * x->from->world / SECOND);
    struct again_job *a = ARRAY_ADD(x->attempt, x->attempts);
    const struct search_plan wanted = {.holds = holds, .limit = limit, .has_paths = plan_has_paths(&x->from->plan)};
    char *text = search_plan_text(&wanted, seed);
    *a = (struct again_job){.seed = seed};
    plan_read(&a->plan, text, NULL);
    free(text);
    return &a->plan;
}

/* A plan without delays. A simulated origin keeps its seed and its settings. */
static struct plan *plain_attempt_add(struct search *x)
{
    if (x->from->is_recorded)
        return attempt_add(x, 1, "none");

    struct again_job *a = ARRAY_ADD(x->attempt, x->attempts);
    *a = (struct again_job){.seed = x->from->seed, .plan = plan_without(&x->from->plan, plan_is_scheduling)};
    return &a->plan;
}

/* The latest holds and sleeps of a recording, all together. Its processes have other numbers in the simulator. */
static void listed_holds_add(struct search *x, const struct run_hold *hold, size_t count)
{
    struct plan *plan = plain_attempt_add(x);
    size_t sleeps = 0;
    plan_append(plan, &(struct plan_step){.kind = PLAN_HOLDS, .holds = SCHEDULE_ONLY_LISTED, .value = 1});
    for (const struct run_hold *h = hold + count - MIN(count, SCHEDULE_LISTED); h < hold + count; h++) {
        const bool is_sleep = h->kind == HOLD_SLEEP;
        const struct plan_step step =
            is_sleep ? plan_sleep(h->place, h->hold.visit, h->ns) : plan_hold(h->place, &h->hold);
        if (!is_sleep || sleeps++ < SCHEDULE_SLEEPS)
            plan_append(plan, &step);
    }
}

static int by_length(const void *left, const void *right)
{
    const struct run_hold *a = left;
    const struct run_hold *b = right;
    return NUMBER_ORDER(b->ns, a->ns);
}

/* Rounds are periods of time, and time runs differently in the simulator. But a line's visits are counted alike. */
static void sleeps_add(struct search *x, struct review *review, const struct run_hold *hold, size_t count)
{
    struct visits visits;
    struct visit visit;
    uint32_t *number = xcalloc(count, sizeof *number);
    uint64_t last = 0;
    visits_init(&visits, review);
    for (size_t i = 0; i < count; i++) {
        if (hold[i].kind == HOLD_SLEEP) /* It has its number, however often the line ran. */
            continue;
        visits_add(&visits, hold[i].hold.key);
        last = MAX(last, hold[i].event);
    }
    while (visits_next(&visits, last, &visit))
        for (size_t i = 0; i < count; i++)
            if (hold[i].hold.key == visit.line->key && review->in->stop->event <= hold[i].event)
                number[i] = visit.number;

    const size_t lengths = x->sum ? 2 : 1;
    for (size_t k = 0; k < lengths * count; k++) {
        const size_t i = k % count;
        const uint64_t ns = k < count ? 2 * hold[i].ns : x->sum + x->sum / 4;
        const uint32_t process = x->from->is_recorded ? 0 : review->in->number;
        const uint32_t counted = visits_are_exact(&visits, hold[i].hold.key) ? number[i] : 0;
        const uint32_t exact = hold[i].kind == HOLD_SLEEP ? hold[i].hold.visit : counted;
        const struct plan_step step = plan_sleep_in(process, hold[i].place, exact, MAX(ns, SLEEP_LEAST));
        if (exact)
            plan_append(plain_attempt_add(x), &step);
    }
    visits_fini(&visits);
    free(number);
}

/* These have the numbers of their visits, so they need no replay. */
static void java_sleeps_add(struct search *x, const struct run_hold *hold, size_t count)
{
    for (const struct run_hold *h = hold; h < hold + count; h++) {
        const struct plan_step step = plan_sleep(h->place, h->hold.visit, MAX(2 * h->ns, SLEEP_LEAST));
        if (h->kind == HOLD_SLEEP)
            plan_append(plain_attempt_add(x), &step);
    }
}

/* Tries the latest and the longest holds of the failing process, each alone and longer. */
static void single_holds_add(struct search *x, const struct run_hold *all, size_t count, uint32_t process)
{
    struct run_hold *hold = xmemdup(all, count * sizeof *all);
    struct run_hold chosen[LATEST_HOLDS + LONGEST_HOLDS];
    size_t own = 0;
    size_t picked = 0;
    for (size_t i = 0; i < count; i++)
        if (hold[i].hold.process == process && strchr(hold[i].place, ':'))
            hold[own++] = hold[i];
    while (own && picked < LATEST_HOLDS)
        chosen[picked++] = hold[--own];
    qsort(hold, own, sizeof *hold, by_length);
    for (size_t i = 0; i < own && i < LONGEST_HOLDS; i++)
        chosen[picked++] = hold[i];
    free(hold);

    struct subject subject = {0};
    struct review review;
    if (x->from->is_jvm)
        java_sleeps_add(x, chosen, picked);
    else if (picked && review_open(&review, &subject, x->from->path, process)) {
        sleeps_add(x, &review, chosen, picked);
        review_close(&review);
    }
    lines_fini(&subject.lines);
}

static void holds_add(struct search *x, struct store *s)
{
    const struct run *run = run_of(s, NULL);
    struct failure failure;
    struct failure_item item = {0};
    uint64_t failed = UINT64_MAX;
    if (run && failure_read(&failure, run, NULL)) {
        if (failure.items)
            item = failure.item[0];
        x->is_timeout = holds_is_timeout(item.message) || failure.command.end == FAILURE_END_TIMEOUT;
        failure_fini(&failure);
    }
    if (item.process)
        stream_time(s, item.process, item.event, &failed, NULL);

    size_t count;
    struct run_hold *hold = holds_read(s, &count);
    while (count && hold[count - 1].time > failed)
        count--;
    if (count)
        single_holds_add(x, hold, count, item.process ? item.process : hold[count - 1].hold.process);
    if (count && x->from->is_recorded)
        listed_holds_add(x, hold, count);
    free(hold);
}

static void seeds_add(struct search *x, uint64_t first, uint64_t last)
{
    for (uint64_t seed = first; seed <= last; seed++)
        attempt_add(x, seed, "mixed");
}

static void attempts_list(struct search *x)
{
    struct store *s = store_open(x->from->path, STORE_READ, NULL);
    if (x->from->is_recorded)
        plain_attempt_add(x);
    if (s)
        holds_add(x, s);
    store_close(s);
    if (x->from->is_recorded)
        seeds_add(x, 2, EARLY_SEEDS);
}

/* ---- trying ---- */

static bool attempt_make(void *context, size_t which, struct again_job *job)
{
    const struct search *x = context;
    const struct again_job *a = &x->attempt[which];
    *job = (struct again_job){.seed = a->seed, .plan = plan_copy(&a->plan), .command = x->from->command};
    return true;
}

/* The first attempt that succeeds is taken, so the result does not depend on the number of jobs. */
static enum again_next attempt_ended(void *context, size_t which, const struct explore_outcome *out, const char *path,
                                     struct drd_error *e)
{
    struct search *x = context;
    x->runs += !out->stopped;
    if (x->o->trial)
        x->o->trial(x->o->context, x->runs, x->attempts - which);
    const bool is_plain = !which && x->from->is_recorded && x->attempt[0].seed == 1;
    if (!out->done && !out->stopped && is_plain) {
        error_set(e, DRD_EXIT_CANNOT, "the simulator cannot run the recorded command: %s", out->why);
        return AGAIN_ERROR;
    }
    const bool is_later = x->is_found && which > x->found;
    if (!out->done || out->stopped || is_later || !shrink_is_same(x->from, &out->result))
        return AGAIN_GO_ON;

    x->is_found = true;
    x->found = which;
    x->events = out->result.events;
    if (!rename(path, x->path))
        return AGAIN_ENOUGH;
    error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", x->path);
    return AGAIN_ERROR;
}

/* Runs the attempts, and empties their list. */
static bool attempts_run(struct search *x, struct drd_error *e)
{
    struct again again = {.setting = x->o->setting,
                          .jobs = x->o->jobs,
                          .scratch = x->o->scratch,
                          .stop = x->o->stop,
                          .deadline = x->deadline,
                          .make = attempt_make,
                          .ended = attempt_ended,
                          .context = x};
    again.setting.is_confined = x->from->is_foreign;
    const bool has_run = again_run(&again, x->attempts, e);
    for (size_t i = 0; i < x->attempts; i++)
        plan_fini(&x->attempt[i].plan);
    free(x->attempt);
    x->attempt = NULL;
    x->attempts = 0;
    return has_run;
}

/* False on an error. x->is_found tells the result. */
static bool search_run(struct search *x, struct drd_error *e)
{
    snprintf(x->path, sizeof x->path, "%.4000s/repeated.drd", x->o->scratch);
    const bool has_own_limit = x->from->is_recorded && x->o->repeat_seconds;
    const uint64_t seconds = has_own_limit ? x->o->repeat_seconds : x->o->seconds;
    x->deadline = seconds ? monotonic_seconds() + (double)seconds : 0;
    attempts_list(x);
    return attempts_run(x, e);
}

/* ---- holds ---- */

struct delays {
    size_t count, holds;
    uint64_t sum;
};

static struct delays delays_count(const struct plan *plan)
{
    struct delays all = {0};
    for (const struct plan_step *step = plan->step; step < plan->step + plan->count; step++) {
        if (!plan_is_delay(step))
            continue;
        all.count++;
        all.holds += step->kind == PLAN_HOLD;
        all.sum += plan_delay_ns(step);
    }
    return all;
}

static bool fact_set(const char *path, const char *fact, struct drd_error *e)
{
    struct store *s = store_open(path, STORE_WRITE, e);
    const bool is_set = s && store_fact_set(s, fact, "yes", e);
    store_close(s);
    return is_set;
}

/* Short delays often only add up to the delay that one sleep gives. */
static bool holds_replace(const struct shrink_options *o, const char *path, struct shrink_result *r,
                          struct drd_error *e)
{
    const double begun = monotonic_seconds();
    struct shrink_origin reduced = {0};
    const struct delays delays = delays_count(&r->plan);
    struct search x = {.from = &reduced, .o = o, .sum = delays.count > DIAGNOSIS_DELAYS ? delays.sum : 0};
    bool is_done = shrink_origin_read(&reduced, path, e) && search_run(&x, e);
    shrink_origin_fini(&reduced);
    r->tries += x.runs;
    r->seconds += monotonic_seconds() - begun;
    if (!is_done || !x.is_found)
        return is_done;

    const struct shrink_stage stage = {"sleeps", "", delays.count, 1, r->after.events, x.events, x.runs};
    o->stage(o->context, &stage);
    is_done = !rename(x.path, path) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", path);
    is_done = is_done && fact_set(path, HOLDS_NEEDED_FACT, e) && shrink_origin_read(&reduced, path, e);
    if (is_done) {
        const struct plan holds = r->plan;
        r->plan = reduced.plan;
        r->after.events = x.events;
        reduced.plan = holds;
    }
    shrink_origin_fini(&reduced);
    return is_done;
}

/* The options for a later stage, which gets the time that is left. */
static struct shrink_options options_after(const struct shrink_options *o, double seconds)
{
    struct shrink_options rest = *o;
    if (o->seconds)
        rest.seconds = (uint64_t)MAX(1, (double)o->seconds - seconds);
    return rest;
}

static bool simulated_reduce(const struct shrink_origin *from, const struct shrink_options *o, const char *path,
                             struct shrink_result *r, struct drd_error *e)
{
    if (!shrink(from, o, path, r, e))
        return false;
    if (r->stopped || r->is_final || plan_has_faults(&r->plan) || o->only_delays || from->is_jvm)
        return true;

    const struct delays delays = delays_count(&r->plan);
    const bool may_add_up = delays.holds > 1 || delays.count > DIAGNOSIS_DELAYS;
    const struct shrink_options rest = options_after(o, r->seconds);
    return !may_add_up || holds_replace(&rest, path, r, e);
}

/* ---- recordings ---- */

static bool swept_see(void *context, const char *run, const struct triage_result *failure)
{
    struct search *x = context;
    x->is_found = shrink_is_same(x->from, failure) && !rename(run, x->path);
    x->events = failure->events;
    return x->is_found;
}

static void swept_show(void *context, unsigned runs)
{
    const struct search *x = context;
    if (x->o->trial)
        x->o->trial(x->o->context, x->runs + runs, SWEEP_RUNS - MIN(runs, SWEEP_RUNS));
}

/* The machine may have made the delay, or the visit that matters may have another number in the simulator. */
static bool check_sweep(struct search *x, struct drd_error *e)
{
    const struct triage_result *r = &x->from->result;
    const char *check = text_base_name(r->is_cut_off ? r->waits_at : r->place);
    struct hunt hunt = {.setting = x->o->setting,
                        .jobs = x->o->jobs,
                        .sweep_runs = SWEEP_RUNS,
                        .check = strstr(check, ".go:") ? check : NULL,
                        .scratch = x->o->scratch,
                        .deadline = x->deadline,
                        .stop = x->o->stop,
                        .see = swept_see,
                        .progress = swept_show,
                        .context = x};
    unsigned runs = 0;
    hunt.setting.is_confined = x->from->is_foreign;
    const bool is_good = hunt_run(&hunt, &runs, e);
    x->runs += runs;
    return is_good;
}

static bool failure_repeat(struct search *x, struct drd_error *e)
{
    if (!search_run(x, e) || (!x->is_found && !check_sweep(x, e)))
        return false;
    if (!x->is_found)
        seeds_add(x, EARLY_SEEDS + 1, NEW_SEEDS);
    if (!attempts_run(x, e))
        return false;
    if (x->is_found)
        return true;
    return error_set(e, DRD_EXIT_CANNOT, "the recorded failure did not recur in %llu simulated runs; %s",
                     (unsigned long long)x->runs,
                     x->is_timeout ? "it is a timeout, so a busy machine or the cost of recording probably caused it"
                                   : "drd explore searches longer, and drd replay repeats the recording itself");
}

/* The simulator cannot run a compiler. So a command such as `go test` is replaced by the program of its failed test. */
static bool test_build(const struct shrink_origin *from, const volatile int *stop, struct words *command,
                       char directory[PATH_MAX], struct drd_error *e)
{
    if (from->is_foreign)
        return error_set(
            e, DRD_EXIT_CANNOT,
            "the run was recorded elsewhere, and its command builds the tests; use drd catch to repeat it");

    struct failed_tests failed = {0};
    struct runner_tests tests = {0};
    failed_add(&failed, "", from->result.test);
    const struct runner_request request = {.command = from->command,
                                           .directory = from->directory,
                                           .is_whole = !*from->result.test,
                                           .failed = *from->result.test ? &failed : NULL,
                                           .stop = stop};
    const bool is_built = runner_build(&request, &tests, e);
    if (is_built) {
        if (tests.test->environment.count)
            words_add(command, "env");
        words_add_all(command, tests.test->environment.word);
        words_add_all(command, tests.test->command.word);
        text_copy(tests.test->directory, directory, PATH_MAX);
    }
    runner_tests_fini(&tests);
    failed_fini(&failed);
    return is_built;
}

static bool recording_reduce(const struct shrink_origin *from, const struct shrink_options *o, const char *path,
                             struct shrink_result *r, struct drd_error *e)
{
    const double begun = monotonic_seconds();
    struct search x = {.from = from, .o = o};
    struct shrink_origin simulated = {0};
    char repeated[PATH_MAX];
    snprintf(repeated, sizeof repeated, "%.4000s/simulated.drd", o->scratch);
    bool is_done = failure_repeat(&x, e) &&
                   (!rename(x.path, repeated) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", repeated)) &&
                   shrink_origin_read(&simulated, repeated, e);
    if (is_done) {
        const struct shrink_stage stage = {"simulate", " run", 1, 1, from->result.events, x.events, x.runs};
        o->stage(o->context, &stage);
        const struct shrink_options rest = options_after(o, monotonic_seconds() - begun);
        is_done = simulated_reduce(&simulated, &rest, path, r, e) && fact_set(path, DIAGNOSE_RECORDING_FACT, e);
        r->tries += x.runs;
        r->seconds = monotonic_seconds() - begun;
    }
    shrink_origin_fini(&simulated);
    unlink(repeated);
    return is_done;
}

bool diagnose_reduce(const struct shrink_origin *from, const struct shrink_options *o, const char *path,
                     struct shrink_result *r, struct drd_error *e)
{
    *r = (struct shrink_result){0};
    if (!from->is_recorded)
        return simulated_reduce(from, o, path, r, e);
    if (access(from->directory, X_OK))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot run the recorded command again in %.300s", from->directory);
    if (!runner_compiles(from->command))
        return recording_reduce(from, o, path, r, e);

    struct shrink_origin test = *from;
    struct shrink_options options = *o;
    struct words command = {0};
    bool is_done = test_build(from, o->stop, &command, test.directory, e);
    options.setting.command = test.command = command.word;
    options.setting.directory = test.directory;
    is_done = is_done && recording_reduce(&test, &options, path, r, e);
    words_fini(&command);
    return is_done;
}

bool diagnose_rerecord(const struct shrink_origin *from, const struct shrink_options *o, const char *path,
                       struct shrink_result *r, struct drd_error *e)
{
    struct search x = {.from = from, .o = o};
    struct plan sleeps = {0};
    *r = (struct shrink_result){0};
    if (!from->is_recorded || from->is_foreign)
        return error_set(e, DRD_EXIT_CANNOT, "only a run that was recorded on this machine can be recorded again");

    attempts_list(&x);
    for (struct again_job *a = x.attempt; a < x.attempt + x.attempts; a++) {
        const struct plan_step *sleep = plan_find(&a->plan, PLAN_SLEEP);
        if (sleep && plan_delays(&a->plan) == 1)
            plan_append(&sleeps, sleep);
        plan_fini(&a->plan);
    }
    free(x.attempt);
    const bool is_done = rerecord_reduce(from, o, &sleeps, path, r, e) && fact_set(path, HOLDS_NEEDED_FACT, e);
    plan_fini(&sleeps);
    return is_done;
}
