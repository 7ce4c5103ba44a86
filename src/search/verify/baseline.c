/* From a failed run to a case. Experiments with the old build find the conditions under which it fails most often. */
#include "verify/verify.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "account/holds.h"
#include "diagnose/delay_search.h"
#include "diagnose/diagnose.h"
#include "explore/search_plan.h"
#include "runner/typed.h"
#include "simulate/environment.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"
#include "verify/rerun.h"

#define PILOT_RUNS 6
#define RARE_FACTOR 10 /* a rare failure gets up to this many times the usual runs */
#define RARE_JVM_FACTOR 4
#define OTHERS_MOST 8

struct baseline {
    struct verify_case *subject;
    const struct verify_options *options;
    struct shrink_origin origin;
    struct programs programs;
    struct diagnosis diagnosis; /* all zeros if there is none */
    struct words command;       /* that starts the old build */
    struct reruns reruns;
    char *copies; /* directory of the old build's programs */
    bool is_brief;
};

static unsigned pilot_runs(const struct baseline *b)
{
    return case_is_of_jvm(b->subject) ? MIN(PILOT_RUNS, verify_runs(b->subject, b->options)) : PILOT_RUNS;
}

/* ---- the reduced run ---- */

static bool is_reduced(struct baseline *b, const char *path)
{
    struct store *run = b->origin.is_recorded ? NULL : store_open(path, STORE_READ, NULL);
    const bool has_diagnosis = run && diagnosis_load(run, &b->diagnosis);
    const bool is_done = has_diagnosis || (run && store_fact(run, HOLDS_NEEDED_FACT, NULL, 0));
    store_close(run);
    return is_done || plan_find(&b->origin.plan, PLAN_END);
}

static void shrink_stage_see(void *context, const struct shrink_stage *stage)
{
    (void)context;
    (void)stage;
}

static void shrink_trial_see(void *context, uint64_t tries, size_t steps)
{
    const struct verify_options *o = ((const struct baseline *)context)->options;
    o->progress(o->context, "shrinking the run", tries, tries + 2 * steps + 1);
}

/* The experiments know no overlay, so they are right only if the command itself names the old build. A JVM needs none.
 */
static void delays_diagnose(struct baseline *b, const char *reduced)
{
    const struct diagnose_options o = {.jobs = b->options->jobs, .stop = b->options->stop, .only_delays = true};
    const bool can_run = !b->reruns.setting.overlay || b->programs.processes == 1 || b->origin.is_jvm;
    if (can_run && plan_delays(&b->subject->plan) && diagnose(reduced, &o, &(struct drd_error){0})) {
        struct store *run = store_open(reduced, STORE_READ, NULL);
        if (run)
            diagnosis_load(run, &b->diagnosis);
        store_close(run);
    }
}

/* If the old build does not fail again, the plan stays as it is. A recording has none. */
static bool plan_reduce(struct baseline *b, struct drd_error *e)
{
    const struct shrink_options o = {.setting = b->reruns.setting,
                                     .jobs = b->options->jobs,
                                     .scratch = b->options->scratch,
                                     .stop = b->options->stop,
                                     .stage = shrink_stage_see,
                                     .trial = shrink_trial_see,
                                     .context = b};
    struct shrink_origin from = b->origin;
    struct shrink_result r = {0};
    char *path = xasprintf("%s/reduced.drd", b->options->scratch);
    from.command = b->command.word;
    if (diagnose_reduce(&from, &o, path, &r, &(struct drd_error){0})) {
        plan_fini(&b->subject->plan);
        b->subject->plan = plan_copy(&r.plan);
        b->subject->seed = r.seed;
        delays_diagnose(b, path);
    }
    shrink_result_fini(&r);
    free(path);
    return !*b->options->stop || error_set(e, DRD_EXIT_CANNOT, "interrupted");
}

/* With other seeds the failure may come later, and a cured test may take longer. A hang keeps its short limit, since
 * each run of the old build reaches it. */
static void plan_widen(struct verify_case *c, uint64_t length)
{
    struct plan_step *end = plan_find(&c->plan, PLAN_END);
    const struct plan_step *limit = plan_find(&c->plan, PLAN_LIMIT);
    const bool has_hung = limit && length + SECOND >= (uint64_t)limit->value;
    const uint64_t wanted = MAX(4 * length, SEARCH_LIMIT * SECOND);
    if (end)
        end->at += end->at / 4 + SECOND / 2;
    else if (!has_hung && (!limit || (uint64_t)limit->value < wanted))
        plan_set(&c->plan, &(struct plan_step){.kind = PLAN_LIMIT, .value = (int64_t)wanted});
}

/* A wrapper such as `timeout` changes the numbers of processes, so a number is kept only if it chooses between some. */
static void processes_forget(struct plan *p, const struct programs *programs)
{
    for (size_t i = 0; programs->processes == 1 && i < p->count; i++)
        if (p->step[i].kind == PLAN_SLEEP)
            p->step[i].sleep.process = 0;
}

/* ---- the delay ---- */

static bool fails_again(struct baseline *b, const struct variant *v, bool *does, struct drd_error *e)
{
    struct tally t = {0};
    const bool is_good = reruns_run(&b->reruns, v, 1, RERUN_ALL, &t, e);
    *does = t.same > 0;
    return is_good;
}

struct adoption {
    struct baseline *baseline;
    struct drd_error *e;
};

/* The case keeps the plan if the old build fails with it. */
static enum delay_result plan_adopt(void *context, struct plan plan)
{
    const struct adoption *a = context;
    struct verify_case *c = a->baseline->subject;
    struct plan before = c->plan;
    bool is_repeated;
    c->plan = plan;
    const bool is_good = fails_again(a->baseline, &(struct variant){0}, &is_repeated, a->e);
    c->plan = is_repeated ? plan : before;
    plan_fini(is_repeated ? &before : &plan);
    if (!is_good)
        return DELAY_UNKNOWN;
    return is_repeated ? DELAY_FAILS : DELAY_SURVIVED;
}

/* The diagnosis has found the visit of each hold. */
static bool sleeps_adopt(struct baseline *b, struct drd_error *e)
{
    const struct diagnosis *d = &b->diagnosis;
    const struct plan *holds = &b->subject->plan;
    struct plan sleeps = plan_without(holds, plan_is_delay);
    bool has_sleeps = plan_find(holds, PLAN_HOLD) && d->delays == plan_delays(holds);
    for (const struct diagnosis_delay *delay = d->delay; delay < d->delay + d->delays; delay++) {
        const struct plan_step sleep = plan_sleep_in(delay->process, delay->place, delay->visit, delay->ns);
        plan_append(&sleeps, &sleep);
        has_sleeps = has_sleeps && delay->visit;
    }

    const bool is_good = !has_sleeps || sleeps_try(&sleeps, 0, plan_adopt, &(struct adoption){b, e}) != DELAY_UNKNOWN;
    plan_fini(&sleeps);
    return is_good;
}

static bool threshold_find(struct baseline *b, uint64_t *fails, struct drd_error *e)
{
    struct verify_case *c = b->subject;
    const struct diagnosis *d = &b->diagnosis;
    if (d->fails_ns && !strcmp(d->delay[0].place, plan_longest(&c->plan)->words)) {
        c->survived = d->survives_ns;
        *fails = d->fails_ns;
        return true;
    }
    *fails = plan_longest_ns(&c->plan);
    b->reruns.stage = "shortening the delay";
    return case_is_of_jvm(c) || reruns_bisect(&b->reruns, 1, &c->survived, fails, e);
}

/* A busy machine delays a thread by 100 ms, so a cure must survive that, and twice the delay that failed. It need not
 * survive any delay: a test that polls gives up some time. A delay that causes other failures is too long. */
static bool delay_choose(struct baseline *b, uint64_t fails, struct tally *pilot, struct drd_error *e)
{
    struct plan *plan = &b->subject->plan;
    const uint64_t candidate[] = {b->options->delay ? b->options->delay : MAX(2 * fails, 100 * MILLISECOND),
                                  MAX(2 * fails, 10 * MILLISECOND), MAX(2 * fails, MILLISECOND), plan_longest_ns(plan)};
    const size_t last = b->options->delay ? 0 : sizeof candidate / sizeof *candidate - 1;
    b->reruns.stage = "lengthening the delay";
    for (size_t i = 0; i <= last; i++) {
        if (i && i < last && candidate[i] == candidate[i - 1])
            continue;

        *pilot = (struct tally){0};
        plan_delays_scale(plan, candidate[i]);
        if (!reruns_range(&b->reruns, 0, pilot_runs(b), 0, RERUN_ALL, pilot, e))
            return false;
        if (pilot->same > pilot->unknown)
            break;
    }
    return true;
}

/* ---- how often the old build fails ---- */

static bool other_note(void *context, const struct explore_outcome *o, const char *path, struct drd_error *e)
{
    struct verify_case *c = ((struct baseline *)context)->subject;
    const struct case_failure f = rerun_failure(c, &o->result);
    (void)path;
    (void)e;
    if (*f.fingerprint && !case_is_same(c, &f) && !case_is_other(c, &f) && c->others < OTHERS_MOST)
        *ARRAY_ADD(c->other, c->others) = f;
    return true;
}

/* Continues a tally of the first `done` variants. */
static bool failures_count(struct baseline *b, struct tally *t, unsigned done, struct drd_error *e)
{
    struct verify_case *c = b->subject;
    const unsigned batch = verify_runs(c, b->options);
    const unsigned most = b->options->runs ? batch : (case_is_of_jvm(c) ? RARE_JVM_FACTOR : RARE_FACTOR) * batch;
    b->reruns.stage = "running the old build";
    b->reruns.see = other_note;
    const bool may_stop = !b->options->runs && !b->options->is_thorough && batch > PILOT_RUNS;
    for (unsigned until = may_stop ? PILOT_RUNS : batch; until <= most; until += batch - until % batch) {
        if (!reruns_range(&b->reruns, done, until, 0, RERUN_ALL, t, e))
            return false;
        done = until;
        c->runs = t->runs;
        c->failed = t->same;

        /* The failure's own seed is not a sample. */
        const bool is_hopeless = until >= 4 * batch && t->same <= 1;
        b->is_brief = until < batch && t->same == until;
        if (b->is_brief || is_hopeless || (until >= batch && case_is_reliable(c)))
            break;
    }
    return true;
}

/* New seeds are the better test, since they do not depend on the random numbers that the build draws. */
static bool variation_choose(struct baseline *b, struct tally *seeds, struct drd_error *e)
{
    struct verify_case *c = b->subject;
    struct tally schedules = {0};
    if (2 * seeds->same > seeds->runs)
        return true;

    c->variation = VARY_SCHEDULE;
    if (!reruns_range(&b->reruns, 0, pilot_runs(b), 0, RERUN_ALL, &schedules, e))
        return false;
    if (schedules.same > seeds->same + 1)
        *seeds = schedules;
    else
        c->variation = VARY_SEED;
    return true;
}

/* The pilot runs count, unless they have failures to be noted or are too many. */
static bool provoked_count(struct baseline *b, struct drd_error *e)
{
    struct tally t = {0};
    uint64_t fails = 0;
    bool is_good;
    if (plan_delays(&b->subject->plan))
        is_good = threshold_find(b, &fails, e) && delay_choose(b, fails, &t, e);
    else
        is_good = reruns_range(&b->reruns, 0, pilot_runs(b), 0, RERUN_ALL, &t, e);
    if (!is_good || !variation_choose(b, &t, e))
        return false;

    const bool are_too_many = b->options->runs && b->options->runs < pilot_runs(b);
    if (t.unknown || are_too_many)
        return failures_count(b, &(struct tally){0}, 0, e);
    return failures_count(b, &t, pilot_runs(b), e);
}

/* Without delays and faults, the seed or the clock made the run fail. */
static bool unprovoked_count(struct baseline *b, struct drd_error *e)
{
    if (!failures_count(b, &(struct tally){0}, 0, e))
        return false;
    if (case_is_reliable(b->subject))
        return true;
    b->subject->variation = VARY_SCHEDULE;
    return failures_count(b, &(struct tally){0}, 0, e);
}

static bool old_build_measure(struct baseline *b, struct drd_error *e)
{
    struct verify_case *c = b->subject;
    bool is_repeated;
    bool ignores_clock = true;
    if (!fails_again(b, &(struct variant){0}, &is_repeated, e))
        return false;
    if (!is_repeated)
        return true;

    if (plan_find(&c->plan, PLAN_START) && !case_is_of_jvm(c) &&
        !fails_again(b, &(struct variant){.clock = -(int64_t)SECOND / 2}, &ignores_clock, e))
        return false;
    c->needs_clock = !ignores_clock;
    return plan_delays(&c->plan) || plan_has_faults(&c->plan) ? provoked_count(b, e) : unprovoked_count(b, e);
}

/* ---- all of it ---- */

static bool command_names(char *const *command, const char *test)
{
    char *top = xstrndup(test, strcspn(test, "/"));
    bool is_named = false;
    for (char *const *word = command + 1; *word && *top; word++) {
        const char *at = strstr(*word, top);
        is_named |= at && !strchr(*word, '|') && (!at[strlen(top)] || at[strlen(top)] == '$');
    }
    free(top);
    return is_named;
}

/* The program of a run may be the product of a test runner, which has to build it again. */
static void command_fill(struct verify_case *c, const struct shrink_origin *o)
{
    struct typed_command typed = {0};
    struct store *run = store_open(o->path, STORE_READ, NULL);
    if (run && typed_read(&typed, run)) {
        words_add_all(&c->command, typed.command.word);
        text_copy(typed.directory, c->directory, sizeof c->directory);
        text_copy(typed.test, c->select, sizeof c->select);
        text_copy(typed.suite, c->suite, sizeof c->suite);
    } else {
        words_add_all(&c->command, o->command);
        text_copy(o->directory, c->directory, sizeof c->directory);
    }
    if (!*c->select && !runner_compiles(o->command) && command_names(o->command, c->test))
        text_copy(c->test, c->select, sizeof c->select);
    if (access(c->directory, X_OK))
        *c->directory = 0;
    typed_fini(&typed);
    store_close(run);
}

static void case_fill(struct verify_case *c, const struct shrink_origin *o)
{
    text_copy(o->result.test, c->test, sizeof c->test);
    command_fill(c, o);
    c->failure = case_failure_make(o->result.kind, o->result.fingerprint, o->result.title);
    c->seed = o->seed;
    c->recovery = o->recovery;
    c->plan = plan_copy(&o->plan);
}

/* A run from another machine may name a directory that is not here. */
static void setting_make(struct baseline *b)
{
    struct shrink_origin *o = &b->origin;
    b->copies = xasprintf("%s/old", b->options->scratch);
    if (runner_compiles(o->command) && programs_failed_test(o->path, &b->command, o->directory))
        b->programs.processes = 1;
    else
        words_add_all(&b->command, o->command);
    programs_restore(&b->programs, b->command.word, o->directory, b->copies);
    b->reruns = (struct reruns){.subject = b->subject, .options = b->options, .context = b};
    b->reruns.setting = (struct explore_setting){.command = b->command.word,
                                                 .directory = access(o->directory, X_OK) ? NULL : o->directory,
                                                 .environment = *o->environment ? o->environment : NULL,
                                                 .overlay = access(b->copies, F_OK) ? NULL : b->copies,
                                                 .recovery = o->recovery,
                                                 .is_confined = o->is_foreign};
}

static bool baseline_make(struct baseline *b, const char *run, struct drd_error *e)
{
    struct verify_case *c = b->subject;
    case_fill(c, &b->origin);
    programs_read(&b->programs, run);
    setting_make(b);
    if (!is_reduced(b, run) && !plan_reduce(b, e))
        return false;

    plan_widen(c, b->origin.world);
    b->reruns.stage = "running the old build";
    if (!reruns_open(&b->reruns, e) || !sleeps_adopt(b, e))
        return false;

    processes_forget(&c->plan, &b->programs);
    programs_anchor(&b->programs, &b->diagnosis, c);
    if (!old_build_measure(b, e))
        return false;
    if (!c->runs && plan_delays(&c->plan))
        plan_delays_scale(&c->plan, b->options->delay ? b->options->delay : 2 * plan_longest_ns(&c->plan));
    return true;
}

bool verify_baseline(struct verify_result *r, const char *run, const struct verify_options *o, struct drd_error *e)
{
    struct baseline *b = xcalloc(1, sizeof *b);
    b->subject = &r->subject;
    b->options = o;
    const bool is_good = shrink_origin_read(&b->origin, run, e) && baseline_make(b, run, e);
    if (!is_good && e->exit_code == DRD_EXIT_NOTHING && b->origin.result.kind == TRIAGE_HEALTHY)
        error_set(e, DRD_EXIT_NOTHING, "%.300s did not fail; give the run that failed before the change", r->name);
    r->is_foreign = b->origin.is_foreign;
    r->is_from_run = true;
    r->is_brief = b->is_brief;
    r->site = verify_site_of(&b->origin.result);
    programs_anchor_line(&b->programs, r->site.place, &r->site_anchor);

    /* On another machine, nearly all variables are different. */
    char **environment = is_good && !r->is_foreign ? environment_of(run, &(struct drd_error){0}) : NULL;
    words_add_all(&r->environment, environment);
    words_free(environment);

    reruns_close(&b->reruns);
    words_fini(&b->command);
    programs_fini(&b->programs);
    shrink_origin_fini(&b->origin);
    free(b->copies);
    free(b);
    return is_good;
}
