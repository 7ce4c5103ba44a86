#include "verify/baseline.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "explore/recurrence.h"
#include "runner/typed.h"
#include "simulate/environment.h"
#include "store/watch_setting.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"
#include "verify/conditions.h"
#include "verify/event_lines.h"
#include "verify/old_count.h"

#define RARE_FACTOR 10 /* a rare failure gets up to this many times the usual runs */
#define RARE_JVM_FACTOR 4
#define OTHERS_MOST 8

struct baseline {
    struct old_build build;
    struct old_count count;
    unsigned attempts;   /* that have begun */
    unsigned whole_runs; /* of baseline_seek_whole, in this attempt */
    struct attempt attempt;
    bool has_shortened; /* An attempt with SERIES_SHORT has begun. It is not one of `attempts`. */
    bool is_lost;       /* The old build did not fail again. */
    bool is_tried;      /* It has been run without the files that cannot be restored. */
    bool lacks_files;   /* It did not fail then. */
    bool is_exhausted;  /* All attempts were given up. */
    bool has_news;      /* that the stored count lacks */
};

/* ---- the failed run ---- */

bool command_names(char *const *command, const char *test)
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
static void command_fill(struct verify_case *c, const struct shrink_origin *o, const struct relocation *relocation)
{
    struct typed_command typed = {0};
    struct store *run = store_open(o->path, STORE_READ, NULL);
    if (run && watch_setting_is_carried(run)) /* A stranger's setting is code, which must not run unseen. */
        c->watch = o->is_foreign ? xstrdup(WATCH_GUESS) : watch_setting_load(run);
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
    relocation_directory(relocation, c->directory);
    relocation_command(relocation, o->path, c->command.word);
    if (access(c->directory, X_OK))
        *c->directory = 0;
    typed_fini(&typed);
    store_close(run);
}

/* The directory selects the code that a command builds, and a run from elsewhere can name any directory. */
static bool is_in_checkout(const struct relocation *relocation, const char *directory)
{
    char real[PATH_MAX];
    return *relocation->from && realpath(directory, real) &&
           (text_is(real, relocation->to) || text_is_below(real, relocation->to));
}

static void failure_fill(struct verify_case *c, const struct shrink_origin *o)
{
    text_copy(o->result.test, c->test, sizeof c->test);
    c->failure = case_failure_make(o->result.kind, o->result.fingerprint, o->result.title);
    c->need = case_need_of(&o->result);
    text_copy(o->result.raft_seen.test, c->rule_test, sizeof c->rule_test);
    c->recovery = o->recovery;
}

bool verify_baseline(struct verify_result *r, const char *run, const struct verify_options *o, struct drd_error *e)
{
    struct baseline *b = r->baseline = xcalloc(1, sizeof *b);
    const struct shrink_origin *origin = &b->build.origin;
    if (!old_build_open(&b->build, run, o, e)) {
        if (e->exit_code == DRD_EXIT_NOTHING && run_outcome_of(origin->result.kind) == RUN_PASSED)
            error_set(e, DRD_EXIT_NOTHING, "%.300s did not fail; give the run that failed before the change", r->name);
        return false;
    }

    failure_fill(&b->build.subject, origin);
    failure_fill(&r->subject, origin);
    command_fill(&r->subject, origin, &b->build.relocation);
    r->has_moved = is_in_checkout(&b->build.relocation, r->subject.directory);
    r->is_foreign = origin->is_foreign;
    r->site = verify_site_of(&origin->result);

    /* On another machine, nearly all variables are different. */
    char **environment = old_build_has_moved(&b->build) ? NULL : environment_of(run, &(struct drd_error){0});
    words_add_all(&r->environment, environment);
    words_free(environment);
    return true;
}

void baseline_keep(const struct baseline *b)
{
    old_build_keep(&b->build);
}

/* Another failed run shows that less is enough to see the failure. A test that also fails without the broken rule does
 * not depend on that rule. */
static void need_lower(struct verify_case *c, const struct raft_reach *need)
{
    const bool is_of_other_cause = c->need.situation.kind && c->need.situation.kind != need->situation.kind;
    raft_reach_lower(&c->need, need);
    if (is_of_other_cause && !case_failure_is_of_raft(&c->failure))
        c->need = (struct raft_reach){0};
}

/* A run from elsewhere could claim any count. A stored count is that of a plan that names no event. */
bool baseline_restore(struct baseline *b, struct verify_result *r, struct drd_error *e)
{
    if (!old_build_restore(&b->build, e) || (old_build_has_moved(&b->build) && !old_build_try(&b->build, e)))
        return false;
    programs_anchor_line(&b->build.programs, r->site.place, &r->site_anchor);
    if (!event_lines_replace(&b->build, e))
        return false;
    if (!b->build.origin.is_foreign && !plan_count(&b->build.origin.plan, plan_names_event))
        old_count_load(&b->count, b->build.origin.path, b->build.options->delay);
    case_others_set(&b->build.subject, &b->count.base);
    if (*b->count.base.failure.fingerprint)
        need_lower(&b->build.subject, &b->count.base.need);
    return true;
}

void baseline_needs_list(const struct baseline *b, struct words *variables, struct words *names)
{
    const struct old_build *old = &b->build;
    if (!old_build_has_moved(old))
        return;
    relocation_variables(&old->relocation, old->origin.path, variables);
    for (size_t i = 0; i < old->programs.count; i++)
        words_add(names, text_base_name(old->programs.file[i].path));
    for (char **word = old->command.word; *word; word++)
        words_add(names, text_base_name(*word));
}

static bool has_failed_again(const struct baseline *b)
{
    const struct old_series *plain = &b->count.series[SERIES_PLAIN];
    const struct old_series *shortened = &b->count.series[SERIES_SHORT];
    return b->count.is_shrunk || old_series_rate(plain, 0, CASE_RUNS_MOST, true).failed ||
           old_series_rate(shortened, 0, CASE_RUNS_MOST, true).failed;
}

/* An old build that stopped failing may have lost a script or a variable, which the user can bring back. */
static void count_store(struct baseline *b)
{
    const struct old_build *old = &b->build;
    if (plan_count(&old->origin.plan, plan_names_event))
        return;
    if (!b->has_news || b->is_lost || b->is_exhausted || old->origin.is_foreign || !has_failed_again(b))
        return;
    b->count.base.failure = old->subject.failure;
    b->count.base.need = old->subject.need;
    case_others_set(&b->count.base, &old->subject);
    old_count_store(&b->count, old->origin.path, old->options->delay);
}

void baseline_destroy(struct baseline *b)
{
    if (!b)
        return;
    count_store(b);
    case_fini(&b->count.base);
    old_build_close(&b->build);
    free(b);
}

const struct verify_case *baseline_case(const struct baseline *b)
{
    return &b->build.subject;
}

const struct shrink_origin *baseline_origin(const struct baseline *b)
{
    return &b->build.origin;
}

unsigned baseline_runs_made(const struct baseline *b)
{
    return b->build.shrinking_runs + b->build.reruns.made;
}

bool baseline_is_lost(const struct baseline *b)
{
    return b->is_lost;
}

bool baseline_lacks_files(const struct baseline *b)
{
    return b && b->lacks_files;
}

const struct old_files *baseline_files(const struct baseline *b)
{
    return &b->build.files;
}

/* ---- how often the old build fails ---- */

static struct old_series *series_of(struct baseline *b)
{
    return &b->count.series[b->attempt.series];
}

static void figures_set(struct baseline *b, unsigned variants)
{
    struct verify_case *c = &b->build.subject;
    const struct rate rate = old_series_rate(series_of(b), 0, variants, true);
    c->runs = rate.runs;
    c->failed = rate.failed;
    c->right = old_series_count(series_of(b), variants, OLD_RIGHT);
    c->needs_clock = series_of(b)->clock == OLD_CLOCK_NEEDED;
}

static enum old_outcome outcome_of(const struct baseline *b, const struct case_failure *f,
                                   const struct triage_result *result)
{
    const struct situations *all = &result->raft_seen.reach.situations;
    const struct situation wanted = b->build.subject.need.situation;
    const bool is_wrong = situation_is_broken(all, wanted) || situation_is_harmless(all, wanted);
    if (situation_is_met(all, wanted) && !is_wrong && !case_is_same(&b->build.subject, f))
        return OLD_RIGHT;
    if (!*f->fingerprint)
        return OLD_PASSED;
    if (!case_is_same(&b->build.subject, f))
        return OLD_OTHER;
    const bool is_at_check = case_failure_is_of_raft(f) || recurrence_is_at_same_place(&b->build.origin.result, result);
    return is_at_check ? OLD_FAILED : OLD_ALIKE;
}

/* Within one build, a broken rule keeps its fingerprint. If it is also of another situation, it is another bug. */
static void other_add(struct verify_case *c, const struct case_failure *f, struct situation situation)
{
    const bool is_apart = situation.kind && c->need.situation.kind && situation.kind != c->need.situation.kind;
    const bool is_other_rule =
        is_apart && case_failure_is_of_rule(f) && !text_is(f->fingerprint, c->failure.fingerprint);
    const bool is_new = case_is_same(c, f) ? is_other_rule : !case_is_other(c, f);
    if (*f->fingerprint && is_new && c->others < OTHERS_MOST)
        *ARRAY_ADD(c->other, c->others) = *f;
}

/* A bug that the case's failure hides in the old build comes first in the new one. */
static void others_note(struct verify_case *c, const struct rerun *run)
{
    const struct triage_answer *all = &run->outcome->answer;
    other_add(c, &run->failure, run->outcome->result.raft_seen.need.situation);
    for (const struct triage_name *name = all->failure; name < all->failure + all->failures; name++) {
        const struct case_failure f = case_failure_make(name->kind, name->fingerprint, name->title);
        const bool is_first = text_is(f.fingerprint, run->outcome->result.fingerprint); /* It may be renamed. */
        if (*run->failure.fingerprint && !is_first)
            other_add(c, &f, name->situation);
    }
}

static bool outcome_note(void *context, const struct rerun *run, struct drd_error *e)
{
    struct baseline *b = context;
    struct verify_case *c = &b->build.subject;
    const enum old_outcome outcome = outcome_of(b, &run->failure, &run->outcome->result);
    struct old_series *series = series_of(b);
    (void)e;
    series->outcome[run->variant->number] = (char)outcome;
    if (outcome == OLD_FAILED && (!series->failed_ns || run->outcome->world < series->failed_ns))
        series->failed_ns = run->outcome->world;
    if (outcome == OLD_FAILED)
        need_lower(c, &run->outcome->result.raft_seen.need);
    others_note(c, run);
    figures_set(b, CASE_RUNS_MOST);
    return true;
}

static bool variants_run(struct baseline *b, unsigned first, unsigned last, enum rerun_end end, struct tally *t,
                         struct drd_error *e)
{
    struct reruns *reruns = &b->build.reruns;
    reruns->stage = "running the old build";
    reruns->see = outcome_note;
    reruns->context = b;
    const bool is_good = reruns_range(reruns, first, last, 0, end, t, e);
    reruns->see = NULL;
    b->has_news = true;
    return is_good;
}

/* Runs the new seeds below `last` that have not been run. The outcomes of an interrupted batch are dropped. */
static bool series_extend(struct baseline *b, unsigned last, enum rerun_end end, struct drd_error *e)
{
    struct old_series *series = series_of(b);
    const unsigned length = old_series_length(series);
    const unsigned first = MAX(length, 1);
    struct tally t = {0};
    last = MIN(last, CASE_RUNS_MOST);
    if (last <= first)
        return true;

    memset(series->outcome + length, OLD_UNJUDGED, last - length);
    const bool is_good = variants_run(b, first, last, end, &t, e);
    const unsigned made = is_good ? tally_ended(&t) : 0;
    memset(series->outcome + first + made, 0, last - first - made);
    figures_set(b, CASE_RUNS_MOST);
    return is_good;
}

/* The failure's own seed is no sample, so it is run only for a whole count, or to look for another failure. */
static bool own_seed_run(struct baseline *b, struct drd_error *e)
{
    char *outcome = series_of(b)->outcome;
    if (*outcome && *outcome != OLD_UNJUDGED)
        return true;
    *outcome = OLD_UNJUDGED;
    const bool is_good = variants_run(b, 0, 1, RERUN_ALL, &(struct tally){0}, e);
    figures_set(b, CASE_RUNS_MOST);
    return is_good;
}

/* A run that could not be judged counts as one that passed. So it weakens the test, and the series still ends. */
struct stopping baseline_stopping(const struct baseline *b, bool counts_alike)
{
    const struct old_series *series = &b->count.series[b->attempt.series];
    const bool is_jvm = case_is_of_jvm(&b->build.subject);
    const struct rate old = {MAX(old_series_length(series), 1) - 1,
                             old_series_rate(series, 1, CASE_RUNS_MOST, counts_alike).failed};
    return (struct stopping){.attempt = b->attempt,
                             .old_most = is_jvm ? RARE_JVM_FACTOR * VERIFY_JVM_RUNS : RARE_FACTOR * VERIFY_RUNS,
                             .old = old};
}

uint64_t baseline_failed_ns(const struct baseline *b)
{
    const uint64_t ns = b->count.series[b->attempt.series].failed_ns;
    return ns ? ns : UINT64_MAX;
}

bool baseline_run(struct baseline *b, unsigned runs, struct drd_error *e)
{
    return series_extend(b, MAX(old_series_length(series_of(b)), 1) + runs, RERUN_ALL, e);
}

bool baseline_seek(struct baseline *b, const struct case_failure *f, unsigned variants, struct drd_error *e)
{
    const struct verify_case *c = &b->build.subject;
    variants = MIN(variants, CASE_RUNS_MOST);
    if (b->is_lost || case_is_other(c, f))
        return true;
    if (!own_seed_run(b, e))
        return false;
    while (!case_is_other(c, f) && old_series_length(series_of(b)) < variants)
        if (!series_extend(b, variants, RERUN_UNTIL_UNKNOWN, e))
            return false;
    return true;
}

static bool whole_note(void *context, const struct rerun *run, struct drd_error *e)
{
    struct baseline *b = context;
    (void)e;
    others_note(&b->build.subject, run);
    return true;
}

bool baseline_seek_whole(struct baseline *b, const struct case_failure *f, unsigned variants, struct drd_error *e)
{
    struct reruns *reruns = &b->build.reruns;
    bool is_good = true;
    reruns->stage = "running the old build";
    reruns->see = whole_note;
    reruns->context = b;
    reruns->ignores_end = true;
    while (is_good && !case_is_other(&b->build.subject, f) && b->whole_runs < variants) {
        struct tally t = {0};
        const unsigned last = MIN(variants, b->whole_runs + b->build.options->jobs);
        is_good = reruns_range(reruns, b->whole_runs, last, 0, RERUN_ALL, &t, e);
        b->whole_runs = last;
        b->has_news = true;
    }
    reruns->ignores_end = false;
    reruns->see = NULL;
    return is_good;
}

static bool is_last_attempt(const struct baseline *b)
{
    const struct plan *plan = &b->build.subject.plan;
    return !stopping_attempt(b->attempts, plan_delays(plan) || plan_has_faults(plan));
}

/* Counts until the stopping rule has enough failures or gives up, but only the first `variants`. */
static bool failures_count(struct baseline *b, unsigned variants, bool *is_given_up, struct drd_error *e)
{
    for (;;) {
        const struct stopping s = baseline_stopping(b, true);
        const unsigned runs = stopping_old_runs(&s);
        *is_given_up = !runs && s.old.failed < STOPPING_FAILURES;
        if (!runs || old_series_length(series_of(b)) >= variants)
            return true;
        if (!series_extend(b, MIN(1 + s.old.runs + runs, variants), RERUN_ALL, e))
            return false;
    }
}

/* A saved case gets as many runs as the old build had, so that many must pass the test of the stopping rule. */
static bool is_enough_to_save(const struct baseline *b)
{
    struct stopping s = baseline_stopping(b, true);
    s.passes = MAX(s.old.runs, STOPPING_PASSES_LEAST);
    return case_is_reliable(&b->build.subject) && stopping_shows_cure(&s);
}

bool baseline_count_all(struct baseline *b, bool *is_final, struct drd_error *e)
{
    const struct verify_options *o = b->build.options;
    const unsigned batch = verify_runs(&b->build.subject, o);
    const unsigned most = o->runs ? o->runs : baseline_stopping(b, true).old_most;
    bool is_given_up;
    if (!own_seed_run(b, e) || !failures_count(b, most, &is_given_up, e))
        return false;
    *is_final = is_last_attempt(b);
    if (is_given_up && !*is_final)
        return true;

    for (unsigned until = batch; until <= most; until += batch) {
        if (!series_extend(b, until, RERUN_ALL, e))
            return false;
        if (is_given_up || is_enough_to_save(b))
            break;
    }
    figures_set(b, most);
    *is_final = *is_final || case_is_reliable(&b->build.subject);
    return true;
}

/* The clock matters if the old build passes at another fraction of a second in runs that should have two failures. */
bool baseline_clock_try(struct baseline *b, struct drd_error *e)
{
    struct verify_case *c = &b->build.subject;
    struct old_series *series = series_of(b);
    if (series->clock != OLD_CLOCK_UNTRIED || !c->failed || !plan_find(&c->plan, PLAN_START) || case_is_of_jvm(c))
        return true;
    if (c->varies_clock && !b->build.options->is_saving) /* A saved case has one time of day. */
        return true;

    struct variant v[VERIFY_RUNS];
    struct tally t = {0};
    const unsigned count = MIN(2 * c->runs / c->failed, VERIFY_RUNS);
    for (unsigned i = 0; i < count; i++)
        v[i] = (struct variant){.number = i, .clock = -(int64_t)SECOND / 2};
    b->build.reruns.stage = "running the old build";
    if (!reruns_run(&b->build.reruns, v, count, RERUN_UNTIL_SAME, &t, e))
        return false;
    series->clock = t.same ? OLD_CLOCK_NEEDLESS : OLD_CLOCK_NEEDED;
    c->needs_clock = !t.same;
    b->has_news = true;
    return true;
}

void baseline_pause(struct baseline *b)
{
    reruns_close(&b->build.reruns);
}

/* ---- the attempts ---- */

bool baseline_own_plan(struct baseline *b)
{
    return !b->count.is_shrunk && conditions_own(&b->build);
}

static bool is_same_plan(const struct verify_case *a, const struct verify_case *b)
{
    char *first = plan_text(&a->plan);
    char *second = plan_text(&b->plan);
    const bool is_same = a->seed == b->seed && a->varies_clock == b->varies_clock && text_is(first, second);
    free(first);
    free(second);
    return is_same;
}

/* An old build that lacks the run's failure is probably the new one, so its other failures excuse nothing. */
static bool shrunk_plan_make(struct baseline *b, struct drd_error *e)
{
    struct verify_case *c = &b->build.subject;
    struct verify_case plain = {0};
    bool is_repeated = false;
    case_conditions_set(&plain, c);
    const bool is_good = conditions_shrink(&b->build, &is_repeated, e);
    if (is_good && is_repeated) {
        b->count.is_shrunk = b->has_news = true;
        case_conditions_set(&b->count.base, c);
        if (is_same_plan(&plain, c))
            b->count.series[SERIES_SEED] = b->count.series[SERIES_PLAIN];
    } else if (is_good) {
        b->is_lost = true;
        c->others = 0;
    }
    case_fini(&plain);
    return is_good;
}

/* With --runs or --save, the number of runs is given, so whole runs could not be added. */
static bool short_attempt_begin(struct baseline *b)
{
    const struct verify_options *o = b->build.options;
    if (b->attempts || b->has_shortened || o->runs || o->is_saving || !conditions_short(&b->build))
        return false;
    b->has_shortened = true;
    b->attempt = (struct attempt){.series = SERIES_SHORT};
    figures_set(b, CASE_RUNS_MOST);
    return true;
}

/* A file that cannot be restored may have nothing to do with the failure. A stored count needs no old build at all. */
static bool lost_files_try(struct baseline *b, struct drd_error *e)
{
    bool is_repeated;
    if (b->is_tried || !b->build.files.lost.count || has_failed_again(b))
        return true;
    b->is_tried = true;
    if (!conditions_repeat(&b->build, &is_repeated, e))
        return false;
    b->is_lost = b->lacks_files = !is_repeated;
    return true;
}

bool baseline_next(struct baseline *b, bool *has_next, struct drd_error *e)
{
    struct verify_case *c = &b->build.subject;
    if (!lost_files_try(b, e))
        return false;
    *has_next = true;
    if (b->lacks_files)
        return true;

    b->whole_runs = 0;
    *has_next = short_attempt_begin(b);
    if (*has_next)
        return true;

    if (!b->attempts && !conditions_plain(&b->build))
        b->attempts++;
    if (b->attempts == 1 && b->count.is_shrunk)
        case_conditions_set(c, &b->count.base);
    else if (b->attempts == 1 && !shrunk_plan_make(b, e))
        return false;

    const struct attempt *next = stopping_attempt(b->attempts, plan_delays(&c->plan) || plan_has_faults(&c->plan));
    *has_next = next != NULL;
    b->is_exhausted = !next;
    if (!next)
        return true;

    b->attempts++;
    b->attempt = *next;
    b->attempt.follows_short = b->has_shortened;
    c->variation = next->series == SERIES_SCHEDULE ? VARY_SCHEDULE : VARY_SEED;
    figures_set(b, CASE_RUNS_MOST);
    return true;
}
