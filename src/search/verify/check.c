/* Runs a case on the new build. */
#include "verify/verify.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "diagnose/weak_check.h"
#include "explore/search.h"
#include "explore/shrink.h"
#include "protocol/protocol.h"
#include "runner/typed.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verify/rerun.h"
#include "verify/target.h"

#define SURVIVAL_MOST UINT64_C(5000000000) /* ns: the longest delay that is tried, unless the case's own is near it */
#define SURVIVAL_VARIANTS_MOST 10
#define VISITS_NEARBY 3  /* on each side */
#define CLOCKS_NEARBY 10 /* on each side: 1 ms, 2 ms, and so on */
#define SEARCH_FACTOR 4  /* a search has this many times the runs of a repetition */
#define SWEEP_FACTOR 2   /* the same for the sweep that looks for another failure */
#define WEIGHINGS 6

struct check {
    struct verify_result *result;
    struct verify_case subject; /* with the lines of the new build */
    const struct verify_options *options;
    struct reruns reruns;
    const struct search *search;
};

/* ---- the runs that are kept ---- */

struct verify_site verify_site_of(const struct triage_result *failure)
{
    struct verify_site site;
    text_copy(text_base_name(failure->place), site.place, sizeof site.place);
    text_copy(failure->message, site.message, sizeof site.message);
    return site;
}

/* Two checks may share a fingerprint. The failure is another one only if the old check is known to be at another line.
 */
bool verify_is_old_failure(const struct verify_result *r, const struct case_failure *f, const struct verify_site *site)
{
    return case_is_same(&r->subject, f) && (!*r->site_now || !*site->place || text_ends_path(r->site_now, site->place));
}

/* A story begins with the command, which the user has just typed, and which is often long. */
static void story_copy(struct verify_example *x, const char *story, const char *path)
{
    char command[161] = ""; /* Triage cuts it there. */
    struct store *run = store_open(path, STORE_READ, NULL);
    if (run)
        store_fact(run, "command", command, sizeof command);
    store_close(run);

    const size_t length = strlen(command);
    if (length && !strncmp(story, command, length))
        snprintf(x->story, sizeof x->story, "the command%.500s", story + length);
    else
        text_copy(story, x->story, sizeof x->story);
}

static bool example_keep(struct verify_example *x, const struct case_failure *f, const char *story, const char *path,
                         bool keeps_run, struct drd_error *e)
{
    struct refs_entry entry;
    if (*x->failure.fingerprint)
        return true;
    x->failure = *f;
    story_copy(x, story, path);
    text_copy(x->story, x->shown, sizeof x->shown);
    struct triage_result result;
    triage_judge_watch(path, &(struct triage_watch){0}, &result);
    if (text_is(result.fingerprint, f->fingerprint))
        x->site = verify_site_of(&result);
    if (text_is(result.story, x->story))
        text_copy(result.shown.story, x->shown, sizeof x->shown);
    if (!keeps_run)
        return true;

    if (!refs_new(&entry, e))
        return false;
    if (rename(path, entry.path))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot keep a run as %s", entry.path);
    protocol_index_kept(entry.path);
    memcpy(x->run, entry.id, sizeof x->run);
    return true;
}

/* A repetition has the old conditions, so any new failure counts. Other runs may fail for reasons of their own. */
static bool failure_note(struct check *k, const struct case_failure *f, const char *story, const char *path,
                         struct drd_error *e)
{
    struct verify_result *r = k->result;
    const bool is_known = case_is_other(&k->subject, f);
    if (!*f->fingerprint)
        return true;
    if (case_is_same(&k->subject, f) || (r->stage == STAGE_REPEAT && !is_known))
        return example_keep(&r->failure, f, story, path, true, e);
    return example_keep(&r->other, f, story, path, !is_known, e);
}

static bool run_see(void *context, const struct explore_outcome *o, const char *path, struct drd_error *e)
{
    struct check *k = context;
    const struct case_failure f = rerun_failure(&k->subject, &o->result);
    return failure_note(k, &f, o->result.story, path, e);
}

static bool has_failed(const struct check *k)
{
    return *k->result->failure.failure.fingerprint;
}

/* ---- the delayed lines ---- */

static bool build_see(void *context, const struct explore_outcome *o, const char *path, struct drd_error *e)
{
    struct check *k = context;
    struct programs programs;
    struct plan_step *limit = plan_find(&k->subject.plan, PLAN_LIMIT);
    (void)e;
    if (limit && !o->result.red && !o->is_overdue && limit->value < shrink_limit(o->world).value)
        *limit = shrink_limit(o->world); /* A cure may make the test slower. */

    programs_read(&programs, path);
    k->result->move = programs_relocate(&programs, &k->subject, &k->result->moves);
    struct anchor site;
    if (programs_find_anchor(&programs, &k->result->site_anchor, &site))
        text_copy(site.place, k->result->site_now, sizeof k->result->site_now);
    programs_fini(&programs);
    return true;
}

static bool has_gone_line(const struct verify_result *r)
{
    for (size_t i = 0; i < r->moves; i++)
        if (!*r->move[i].to)
            return true;
    return false;
}

/* Only a run shows which programs the command starts, and how long they take. */
static bool lines_find(struct check *k, struct drd_error *e)
{
    struct tally t = {0};
    const bool has_lines = plan_delays(&k->subject.plan) || *k->result->site_anchor.place;
    if (!has_lines && k->subject.failure.kind != TRIAGE_HANG)
        return true;

    k->reruns.stage = "finding the delayed lines";
    k->reruns.see = build_see;
    if (!reruns_run(&k->reruns, &(struct variant){.is_undelayed = true}, 1, RERUN_ALL, &t, e))
        return false;
    return t.runs || error_set(e, DRD_EXIT_CANNOT, "the command cannot be simulated: %s", t.why);
}

/* ---- the stages ---- */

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

static unsigned runs_wanted(const struct check *k)
{
    const bool follows_old_build = k->subject.runs && !k->options->runs && !k->result->is_brief;
    return follows_old_build ? k->subject.runs : verify_runs(&k->result->subject, k->options);
}

static enum verify_doubt doubt_of(const struct check *k, const struct tally *t)
{
    const struct verify_case *c = &k->subject;
    if (has_gone_line(k->result) || t->unplaced)
        return DOUBT_GONE;
    if (2 * t->other >= t->runs)
        return DOUBT_OTHER;

    /* The old build may have missed the delay in some runs too, but not in those that failed. */
    const bool is_reached = c->runs ? 2ull * t->reached * c->runs >= (uint64_t)c->failed * t->runs : t->reached > 0;
    if (!is_reached)
        return DOUBT_UNREACHED;
    if (!c->runs)
        return DOUBT_NO_OLD_BUILD;

    struct verify_case expected = *c; /* --runs may ask for fewer runs than the old build had. */
    expected.runs = t->runs;
    expected.failed = t->runs < c->runs ? c->failed * t->runs / c->runs : c->failed;
    return case_is_reliable(t->runs < c->runs ? &expected : c) ? DOUBT_NONE : DOUBT_RARE;
}

static bool repeat(struct check *k, struct drd_error *e)
{
    struct verify_result *r = k->result;
    struct tally t = {0};
    k->reruns.stage = "running the new build";
    k->reruns.see = run_see;
    if (!reruns_range(&k->reruns, 0, runs_wanted(k), 0, RERUN_ALL, &t, e))
        return false;
    if (t.unjudged > t.runs)
        return error_set(e, DRD_EXIT_CANNOT, "%u runs cannot be checked: %s", t.unjudged, t.why);

    r->runs = t.runs;
    r->failed = tally_failed(&t);
    r->others = t.other;
    r->reached = t.reached;
    r->doubt = doubt_of(k, &t);
    return true;
}

static bool nearby_run(struct check *k, enum verify_stage stage, const struct variant *v, size_t count,
                       struct drd_error *e)
{
    struct tally t = {0};
    k->result->stage = stage;
    k->reruns.stage = "running the new build with nearby plans";
    const bool is_good = reruns_run(&k->reruns, v, count, RERUN_UNTIL_SAME, &t, e);
    k->result->nearby += t.runs;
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
    return !k->subject.needs_clock || nearby_run(k, STAGE_CLOCK, v, sizeof v / sizeof *v, e);
}

/* Other schedules keep the random numbers of the failure, and any change can shift those. */
static bool seeds_try(struct check *k, struct drd_error *e)
{
    struct verify_case *c = &k->subject;
    struct tally t = {0};
    if (c->variation != VARY_SCHEDULE)
        return true;

    k->result->stage = STAGE_SEED;
    k->reruns.stage = "running the new build with new seeds";
    c->variation = VARY_SEED;
    const bool is_good = reruns_range(&k->reruns, 1, 1 + runs_wanted(k), 0, RERUN_UNTIL_SAME, &t, e);
    c->variation = VARY_SCHEDULE;
    k->result->nearby += t.runs;
    return is_good;
}

static unsigned search_runs(const struct check *k)
{
    return verify_runs(&k->result->subject, k->options);
}

static bool search_note(void *context, const char *run, struct drd_error *e)
{
    (void)context;
    (void)run;
    (void)e;
    return true;
}

static bool search_keep(void *context, const char *run, struct search_case *c, struct drd_error *e)
{
    struct check *k = context;
    const struct case_failure f = case_failure_make(c->kind, c->fingerprint, c->title);
    const bool is_failure = triage_kinds[c->kind].failure || case_is_same(&k->subject, &f);
    return !is_failure || failure_note(k, &f, c->story, run, e);
}

static bool search_is_needless(void *context)
{
    return has_failed(context);
}

static void search_progress(void *context)
{
    const struct check *k = context;
    k->options->progress(k->options->context, "searching afresh", k->search->done, k->search->options.runs);
}

/* The search has a directory of its own, so that it does not replace the journal of the user's `drd explore`. */
static bool search_afresh(struct check *k, struct drd_error *e)
{
    const bool has_faults = plan_has_faults(&k->subject.plan);
    const struct search_share share = {k->options->scratch, k, search_note, search_keep, search_is_needless};
    struct search_options o = {.setting = k->reruns.setting,
                               .model = has_faults ? &model_default : NULL,
                               .runs = (uint64_t)(is_jvm(k) ? 1 : SEARCH_FACTOR) * search_runs(k),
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
    k->result->stage = STAGE_SEARCH;
    const bool is_good = search_open(&s, &o, e) && search_run(&s, e);
    k->result->searched = (unsigned)s.done;
    search_close(&s);
    k->search = NULL;
    return is_good && (!*k->options->stop || error_set(e, DRD_EXIT_CANNOT, "interrupted"));
}

/* If new seeds seldom failed and no delay provokes the failure, seeds_try is too weak a check. */
static bool wants_search(const struct check *k)
{
    const struct verify_case *c = &k->subject;
    return k->result->doubt || (c->variation == VARY_SCHEDULE && !plan_delays(&c->plan));
}

/* ---- another failure of the same test ---- */

static void remains_progress(void *context, unsigned runs)
{
    const struct check *k = context;
    k->options->progress(k->options->context, "looking for another failure", runs, (SWEEP_FACTOR + 1) * search_runs(k));
}

/* A saved case gets no such search, so that its cost and its result in CI depend only on its own failure. */
static bool remains_find(struct check *k, struct drd_error *e)
{
    struct verify_result *r = k->result;
    const struct plan_step *limit = plan_find(&k->subject.plan, PLAN_LIMIT);
    if (!r->is_from_run || is_jvm(k) || plan_has_faults(&k->subject.plan) || plan_has_inside(&k->subject.plan))
        return true;

    struct weak_check found;
    const struct weak_check_options o = {.hunt = {.setting = k->reruns.setting,
                                                  .jobs = k->options->jobs,
                                                  .sweep_runs = (uint64_t)SWEEP_FACTOR * search_runs(k),
                                                  .random_runs = search_runs(k),
                                                  .limit = limit ? (uint64_t)limit->value / SECOND : 0,
                                                  .scratch = k->options->scratch,
                                                  .stop = k->options->stop,
                                                  .progress = remains_progress,
                                                  .context = k},
                                         .test = k->subject.test,
                                         .weighings = WEIGHINGS};
    if (!weak_check_find(&o, &found, e))
        return false;
    if (*k->options->stop)
        return error_set(e, DRD_EXIT_CANNOT, "interrupted");
    r->remains = (struct verify_remains){.runs = found.runs, .stalls = found.stalls, .unweighed = found.unweighed};
    if (!found.is_found)
        return true;

    const struct case_failure f = rerun_failure(&k->subject, &found.failure);
    const struct verify_site site = verify_site_of(&found.failure);
    if (verify_is_old_failure(r, &f, &site)) {
        r->stage = STAGE_SEARCH;
        return example_keep(&r->failure, &f, found.failure.story, found.run, true, e);
    }
    r->remains.pause = found.pause;
    return example_keep(&r->remains.example, &f, found.failure.story, found.run, true, e);
}

/* ---- how long a delay the new build survives ---- */

/* About three of these variants failed with the old build. */
static unsigned survival_variants(const struct check *k)
{
    const struct verify_case *c = &k->subject;
    unsigned count = c->failed ? 3 * c->runs / c->failed : 3;
    count = count < SURVIVAL_VARIANTS_MOST ? count : SURVIVAL_VARIANTS_MOST;
    return count < runs_wanted(k) ? count : runs_wanted(k);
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
    k->reruns.stage = "lengthening the delay";
    k->reruns.see = NULL;
    if (!reruns_range(&k->reruns, 0, survival_variants(k), first, RERUN_UNTIL_FAILURE, &t, e))
        return false;
    const bool has_survived = t.runs > t.other && !tally_failed(&t);
    if (!has_survived && !is_cured)
        return true;

    if (has_survived)
        survives = first;
    else
        fails = first;
    const bool is_good = reruns_bisect(&k->reruns, survival_variants(k), &survives, &fails, e);
    r->survives = survives;
    return is_good;
}

/* ---- all stages ---- */

static bool stages_run(struct check *k, struct drd_error *e)
{
    struct verify_result *r = k->result;
    if (!lines_find(k, e) || !repeat(k, e))
        return false;
    if (!has_failed(k) && !visits_try(k, e))
        return false;
    if (!has_failed(k) && !clocks_try(k, e))
        return false;
    if (!has_failed(k) && !seeds_try(k, e))
        return false;
    if (!has_failed(k) && wants_search(k) && !search_afresh(k, e))
        return false;
    if (!has_failed(k) && !remains_find(k, e))
        return false;

    if (has_failed(k))
        r->verdict = VERIFY_FAILS;
    else
        r->verdict = r->doubt ? VERIFY_UNKNOWN : VERIFY_CURED;
    return survival_measure(k, e);
}

bool verify_check(struct verify_result *r, const struct verify_options *o, struct drd_error *e)
{
    struct target target;
    struct check k = {.result = r, .subject = r->subject, .options = o};
    k.subject.plan = plan_copy(&r->subject.plan);
    k.subject.anchor = xmemdup(r->subject.anchor, r->subject.anchors * sizeof *r->subject.anchor);

    struct known others = {.word = xcalloc(r->subject.others + 1, sizeof *others.word), .words = r->subject.others};
    for (size_t i = 0; i < others.words; i++)
        others.word[i] = r->subject.other[i].fingerprint;

    struct verify_case unmasked = r->subject;
    unmasked.command = (struct words){0};
    typed_restore(&unmasked.command, r->subject.command.word);
    bool is_good = target_open(&target, &unmasked, o->stop, e);
    if (is_good) {
        k.reruns = (struct reruns){.subject = &k.subject, .options = o, .context = &k};
        k.reruns.setting = (struct explore_setting){.command = target.test->command.word,
                                                    .directory = target.test->directory,
                                                    .known = &others,
                                                    .is_confined = r->is_foreign};
        target_compare_environment(&r->environment);
        is_good = reruns_open(&k.reruns, e) && stages_run(&k, e);
        reruns_close(&k.reruns);
    }
    target_close(&target);
    words_fini(&unmasked.command);
    free(others.word);

    /* A case that has lost a line must keep it, for a build in which the line is back. */
    if (!has_gone_line(r)) {
        const struct verify_case old = r->subject;
        r->subject = k.subject;
        k.subject = old;
    }
    plan_fini(&k.subject.plan);
    free(k.subject.anchor);
    return is_good;
}

void verify_result_fini(struct verify_result *r)
{
    free(r->name);
    free(r->move);
    words_fini(&r->environment);
    case_fini(&r->subject);
    *r = (struct verify_result){0};
}
