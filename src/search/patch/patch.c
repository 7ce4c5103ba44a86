/* The likeliest variant is built as it would be handed out, and mostly that is the only build. Otherwise one more build
 * tries all variants, and the best of them is built and counted again. */
#include "patch/patch.h"

#include <stdlib.h>
#include <sys/param.h>

#include "native/trial.h"
#include "patch/delay.h"
#include "patch/go_tree.h"
#include "patch/shelf.h"
#include "patch/unified.h"
#include "triage/triage.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/secret.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/units.h"

#define RUNS_MOST 10
#define RUNS_LEAST 3
#define FAILURES_LEAST 2   /* One failure may be chance. */
#define MISSES_MOST 1      /* of a variant that needs no better one */
#define COUNT_SECONDS 1.0  /* After this time, RUNS_LEAST runs with one result are enough. */
#define SEARCH_SECONDS 2.0 /* After this time, no variant gets a second chance. */
#define HANG_SECONDS 2     /* beyond several times what the unpatched test takes */
#define HANG_FACTOR 4

struct attempt {
    const struct patch_options *options;
    struct patch *out;
    struct runner_test test; /* with its own command */
    struct symptom symptom;  /* of the run */
    char waits_at[300];      /* the line at which the test hangs; "" for another failure */
    uint64_t duration;       /* of the run, in ns; 0: not known */
    struct go_recipe recipe;
    struct go_tree tree;
    struct go_sites sites;
    struct variant variant[VARIANTS_MOST];
    size_t variants;
    unsigned earlier_variants; /* that were run at another line */
    char scratch[PATH_MAX];
    char program[PATH_MAX];
    double deadline;        /* 0: none */
    double build_seconds;   /* of the last build */
    double run_seconds;     /* of the slowest unpatched run that ended by itself */
    double failure_seconds; /* of the last run that had the failure */
    struct drd_error error;
};

static bool has_time(const struct attempt *a, double seconds)
{
    const volatile int *stop = a->options->stop;
    return !(stop && *stop) && (!a->deadline || monotonic_seconds() + seconds < a->deadline);
}

/* ---- runs ---- */

/* A hang is known by the line at which the test waits, since its message has the time limit. */
static bool is_same_failure(const struct attempt *a, const struct trial *trial)
{
    const struct symptom *seen = &trial->symptom;
    if (trial->end.ending != TEST_FAILED)
        return false;
    if (*a->waits_at)
        return seen->is_timeout && text_is(a->waits_at, text_base_name(seen->place));
    return symptom_is_same(&a->symptom, seen);
}

/* The time that the test may take with any variant, unless it waits in vain. */
static unsigned seconds_to_pass(const struct attempt *a)
{
    uint32_t ms = 0;
    for (const struct variant *v = a->variant; v < a->variant + a->variants; v++)
        ms = MAX(ms, v->ms * (v->last - v->first + 1));
    return HANG_SECONDS + (unsigned)(HANG_FACTOR * a->run_seconds) + ms / 1000;
}

/* A variant that makes the test hang in another way must not use up the time. 0: no limit. */
static double seconds_for_run(const struct attempt *a)
{
    const double left = a->deadline ? MAX(a->deadline - monotonic_seconds(), 0.001) : 0;
    if (!a->run_seconds || !a->duration)
        return left;
    const double enough = seconds_to_pass(a) + 2 * (double)a->duration / SECOND + 1;
    return left ? MIN(left, enough) : enough;
}

/* `program` is NULL for the unpatched test. False: the time is over, and the run does not count. */
static bool run_once(struct attempt *a, const char *program, const struct variant *setting, struct patch_tally *tally)
{
    struct runner_test t = a->test;
    struct trial trial;
    if (!has_time(a, 0))
        return false;

    t.command = t.environment = (struct words){0};
    words_add(&t.command, program ? program : a->test.command.word[0]);
    words_add_all(&t.command, a->test.command.word + 1);
    words_add_all(&t.environment, a->test.environment.word);
    if (setting)
        words_take(&t.environment, go_edit_setting(setting));
    const bool is_started = trial_run(&t, seconds_for_run(a), a->options->stop, &trial);
    words_fini(&t.command);
    words_fini(&t.environment);
    if (!is_started || (trial.end.ending == TEST_STOPPED && !has_time(a, 0)))
        return false;

    tally->runs++;
    if (is_same_failure(a, &trial)) {
        tally->failed++;
        a->failure_seconds = trial.end.seconds;
    }
    if (!program && !trial.symptom.is_timeout)
        a->run_seconds = MAX(a->run_seconds, trial.end.seconds);
    return true;
}

/* It gives up after `misses` runs without the failure. */
static struct patch_tally runs_count(struct attempt *a, unsigned misses)
{
    struct patch_tally tally = {0};
    const double began = monotonic_seconds();
    while (tally.runs < RUNS_MOST && tally.runs - tally.failed < misses && run_once(a, a->program, NULL, &tally)) {
        if (tally.failed >= RUNS_LEAST && monotonic_seconds() - began > COUNT_SECONDS)
            break;
    }
    return tally;
}

/* With Go's usual limit, each run of a hang would take ten minutes. The user's command gets the shorter limit too. */
static void hang_limit_set(struct attempt *a)
{
    const unsigned seconds = seconds_to_pass(a);
    if (a->test.seconds > 0 && a->test.seconds <= seconds)
        return;

    struct words command = {0};
    words_add_except(&command, a->test.command.word, "", "-test.timeout --test.timeout");
    char *flag = xasprintf("-test.timeout=%us", seconds);
    words_insert(&command, 1, flag);
    free(flag);
    words_fini(&a->test.command);
    a->test.command = command;
}

/* ---- variants ---- */

static bool build(struct attempt *a, char *text)
{
    const double began = monotonic_seconds();
    a->error = (struct drd_error){0};
    const bool is_built = go_tree_build(&a->tree, text, a->program, &a->error);
    a->build_seconds = monotonic_seconds() - began;
    free(text);
    return is_built;
}

/* The operands of `go f(x)` do not always fit into variables: f may be generic, and x an untyped constant. */
static bool open_build(struct attempt *a)
{
    const unsigned plain = a->sites.kinds & ~SITE_BIT(SITE_STARTED);
    if (build(a, go_edit_open(&a->sites, a->sites.kinds)))
        return true;
    if (plain == a->sites.kinds || a->error.exit_code == DRD_EXIT_TIMEOUT)
        return false;

    size_t kept = 0;
    for (size_t i = 0; i < a->variants; i++)
        if (!(a->variant[i].kinds & ~plain))
            a->variant[kept++] = a->variant[i];
    a->variants = kept;
    return build(a, go_edit_open(&a->sites, plain));
}

static bool has_time_to_finish(const struct attempt *a)
{
    return has_time(a, a->build_seconds + (RUNS_LEAST + 1) * MAX(a->run_seconds, a->failure_seconds));
}

/* Returns how many runs in a row had the failure. */
static unsigned streak_count(struct attempt *a, const struct variant *v)
{
    struct patch_tally tally = {0};
    while (tally.failed == tally.runs && tally.runs < RUNS_LEAST && has_time_to_finish(a))
        if (!run_once(a, a->program, v, &tally))
            break;
    return tally.failed;
}

/* Returns the first variant that always fails, or else the one with the longest streak; NULL if none failed. */
static const struct variant *best_find(struct attempt *a)
{
    const double began = monotonic_seconds();
    const struct variant *best = NULL;
    unsigned most = 0;
    for (size_t i = 0; i < 2 * a->variants && most < RUNS_LEAST; i++) {
        const bool is_optional = i >= a->variants || best;
        if (is_optional && monotonic_seconds() - began > SEARCH_SECONDS + RUNS_LEAST * a->failure_seconds)
            break;
        if (!has_time_to_finish(a)) {
            a->error.exit_code = is_optional ? 0 : DRD_EXIT_TIMEOUT;
            break;
        }

        const struct variant *v = &a->variant[i % a->variants];
        const unsigned streak = streak_count(a, v);
        a->out->variants = a->earlier_variants + (unsigned)MIN(i + 1, a->variants);
        best = streak > most ? v : best;
        most = MAX(most, streak);
    }
    return best;
}

static bool is_better(struct patch_tally one, struct patch_tally other)
{
    return one.failed >= FAILURES_LEAST &&
           (other.failed < FAILURES_LEAST || one.failed * other.runs > other.failed * one.runs);
}

/* Returns the variant whose exact patch had the runs of out->with. NULL: none failed, and `error` may say why. */
static const struct variant *variant_choose(struct attempt *a)
{
    struct patch *out = a->out;
    if (build(a, go_edit_exact(&a->sites, a->variant))) {
        out->variants = a->earlier_variants + 1;
        out->with = runs_count(a, MISSES_MOST + 1);
        if (out->with.runs - out->with.failed <= MISSES_MOST || !has_time(a, 2 * a->build_seconds))
            return a->variant;
    }

    const struct variant *best = a->error.exit_code != DRD_EXIT_TIMEOUT && open_build(a) ? best_find(a) : NULL;
    const bool is_built = best && build(a, go_edit_exact(&a->sites, best));
    const struct patch_tally tally = is_built ? runs_count(a, RUNS_MOST) : (struct patch_tally){0};
    if (out->with.failed >= FAILURES_LEAST && !is_better(tally, out->with))
        return a->variant;
    out->with = tally;
    return is_built ? best : NULL;
}

/* ---- the result ---- */

static bool patch_write(struct attempt *a, const struct variant *v)
{
    struct patch *p = a->out;
    if (!shelf_path(a->options->id, p->path, &a->error))
        return false;
    FILE *out = fopen(p->path, "we");
    if (!out)
        return error_set_errno(&a->error, DRD_EXIT_CANNOT, "cannot write %.200s", p->path);

    char *command = go_tree_command(&a->tree, &a->test, p->path);
    secret_hide(command, strlen(command));
    text_copy(command, p->command, sizeof p->command);
    free(command);
    p->first_visit = v->first;
    p->last_visit = v->last;
    p->ms = v->ms;

    char *text = go_edit_exact(&a->sites, v);
    patch_print_effect(p, out);
    fprintf(out, "\nThe patch keeps the numbers of all lines. To apply it and run the test:\n\n    %s\n\n", p->command);
    unified_print(a->tree.name, a->tree.text, text, out);
    free(text);
    return !fclose(out) || error_set_errno(&a->error, DRD_EXIT_CANNOT, "cannot write %.200s", p->path);
}

static enum patch_outcome outcome_of_error(const struct attempt *a)
{
    if (a->error.exit_code == DRD_EXIT_TIMEOUT)
        return PATCH_UNFINISHED;
    text_copy(a->error.message, a->out->reason, sizeof a->out->reason);
    return a->error.exit_code ? PATCH_IMPOSSIBLE : PATCH_INEFFECTIVE;
}

/* Runs the unpatched test until it has had so many runs, or has been slow in RUNS_LEAST of them. */
static void control_run(struct attempt *a, unsigned runs)
{
    const double began = monotonic_seconds();
    struct patch_tally *tally = &a->out->without;
    while (tally->runs < runs && run_once(a, NULL, NULL, tally)) {
        if (!tally->failed && tally->runs >= RUNS_LEAST && monotonic_seconds() - began > COUNT_SECONDS)
            break;
    }
}

static enum patch_outcome experiments_run(struct attempt *a)
{
    const struct patch_tally *with = &a->out->with;
    const struct patch_tally *without = &a->out->without;
    control_run(a, 1);
    if (!without->runs)
        return PATCH_UNFINISHED;
    if (*a->waits_at)
        hang_limit_set(a);

    const struct variant *v = variant_choose(a);
    if (!v)
        return outcome_of_error(a);
    if (with->failed < FAILURES_LEAST)
        return with->runs < RUNS_MOST ? PATCH_UNFINISHED : PATCH_INEFFECTIVE;

    control_run(a, with->runs);
    if (2 * without->failed * with->runs >= with->failed * without->runs)
        return PATCH_NEEDLESS;
    return patch_write(a, v) ? PATCH_MADE : outcome_of_error(a);
}

/* If DRD has ended a hang, the output does not show where the test waited. */
static bool failure_learn(struct attempt *a)
{
    struct triage_result result;
    const bool has_failed = symptom_of_run(&a->test, a->options->run, &a->symptom);
    const bool has_dump = has_failed && a->symptom.is_timeout && *a->symptom.place;
    if (has_dump) {
        text_copy(text_base_name(a->symptom.place), a->waits_at, sizeof a->waits_at);
        return true;
    }

    triage_judge_watch(a->options->run, &(struct triage_watch){0}, &result);
    if (!result.is_cut_off)
        return has_failed || error_set(&a->error, DRD_EXIT_CANNOT, "the test's own checks do not notice this failure");
    if (!strstr(result.waits_at, ".go:"))
        return error_set(&a->error, DRD_EXIT_CANNOT,
                         "the test hangs at no fixed line, so DRD cannot compare native runs");
    text_copy(text_base_name(result.waits_at), a->waits_at, sizeof a->waits_at);
    return true;
}

static bool prepare(struct attempt *a, const struct lone_delay *delay)
{
    char base[PATH_MAX];
    if (!failure_learn(a))
        return false;

    const bool has_base = realpath(a->options->scratch, base) != NULL;
    snprintf(a->scratch, sizeof a->scratch, "%.4000s/patch-XXXXXX", has_base ? base : "");
    if (!has_base || !mkdtemp(a->scratch)) {
        *a->scratch = '\0';
        return error_set_errno(&a->error, DRD_EXIT_CANNOT, "cannot write to %.200s", a->options->scratch);
    }
    snprintf(a->program, sizeof a->program, "%.3800s/%.255s", a->scratch, text_base_name(a->test.command.word[0]));
    a->recipe = (struct go_recipe){.deadline = a->deadline, .stop = a->options->stop};
    return go_recipe_read(&a->recipe, &a->test, a->options->command, delay->test_file, &a->error);
}

static bool line_open(struct attempt *a, const struct delay_line *line)
{
    if (!*line->file)
        return error_set(&a->error, DRD_EXIT_CANNOT, "the file of %.200s is missing, or has changed", line->place);
    if (!go_tree_open(&a->tree, &a->recipe, line->file, a->scratch, &a->error))
        return false;

    struct variant_origin origin = line->origin;
    go_sites_find(&a->sites, a->tree.text, line->number);
    origin.kinds = a->sites.kinds;
    a->variants = variants_list(&origin, a->variant);
    return a->variants || error_set(&a->error, DRD_EXIT_CANNOT, "no statement can be added at %.200s", line->place);
}

static void line_try(struct attempt *a, const struct delay_line *line)
{
    a->error = (struct drd_error){0};
    a->earlier_variants = a->out->variants;
    a->out->with = (struct patch_tally){0};
    text_copy(line->place, a->out->place, sizeof a->out->place);
    a->out->outcome = line_open(a, line) ? experiments_run(a) : outcome_of_error(a);
    go_sites_fini(&a->sites);
    go_tree_fini(&a->tree);
}

bool patch_is_possible(const struct runner_test *t, const char *run)
{
    return t->is_go && lone_delay_read(run, NULL);
}

void patch_make(const struct runner_test *t, const struct patch_options *o, struct patch *out)
{
    struct lone_delay delay;
    struct attempt a = {.options = o, .out = out, .test = *t};
    a.deadline = o->seconds ? monotonic_seconds() + (double)o->seconds : 0;
    *out = (struct patch){0};
    if (!t->is_go || !lone_delay_read(o->run, &delay))
        return;

    a.duration = delay.duration;
    a.test.seen = NULL; /* The test is not skipped, so it needs no run with -test.v. */
    a.test.command = (struct words){0};
    words_add_all(&a.test.command, t->command.word);
    text_copy(delay.line->place, out->place, sizeof out->place);
    const bool is_prepared = prepare(&a, &delay);
    out->outcome = outcome_of_error(&a);
    for (size_t i = 0; is_prepared && i < delay.lines; i++)
        if (out->outcome == PATCH_INEFFECTIVE || out->outcome == PATCH_IMPOSSIBLE)
            line_try(&a, &delay.line[i]);

    go_recipe_fini(&a.recipe);
    words_fini(&a.test.command);
    if (*a.scratch)
        temporary_tree_remove(a.scratch);
}
