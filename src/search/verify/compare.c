/* Runs the new build under the conditions of the failure, and the old build as far as the verdict needs it. */
#include "verify/check.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "explore/shrink.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verify/baseline.h"

#define FUTILE_RUNS 6 /* in which nothing got past the check */

/* A failed run whose failure the old build has not shown so far. */
struct stranger {
    struct verify_example example;
    char path[PATH_MAX];
};

/* A run of the new build that got past the failure's check. It is a pass if it reached what the failure needs. Later
 * runs of the old build may lower that need. */
struct survivor {
    struct raft_reach reach;
    bool is_void;                 /* It has lost a source of facts, or lacks a fault or delay that it must have. */
    bool is_sample, is_shortened; /* The failure's own seed is no sample. */
};

struct comparison {
    struct check *check;
    struct verify_result *result;
    struct baseline *old; /* NULL for a saved case */

    struct programs programs; /* of the new build, once it has run */
    bool has_programs;
    bool has_run_undelayed;
    uint64_t length; /* ns of that run; 0: it failed */

    struct tally tally;        /* of this attempt */
    unsigned next;             /* variant */
    unsigned hidden;           /* runs of this attempt in which another failure may have come in place of the case's */
    struct survivor *survivor; /* of this attempt */
    size_t survivors;
    bool has_void; /* The result then has its reason. */
    struct stranger *stranger;
    size_t strangers;
    unsigned earlier_runs, earlier_failed; /* of earlier attempts, if they had the result's failure */
};

/* ---- the old build's part of the case ---- */

static void others_list(struct check *k)
{
    k->others.words = 0;
    for (size_t i = 0; i < k->subject.others; i++)
        *ARRAY_ADD(k->others.word, k->others.words) = k->subject.other[i].fingerprint;
}

static void count_copy(struct verify_case *to, const struct verify_case *from)
{
    to->runs = from->runs;
    to->failed = from->failed;
    to->right = from->right;
    to->needs_clock = from->needs_clock;
    to->need = from->need;
    case_others_set(to, from);
}

/* A process has one pool at a time, so the builds take turns. */
static struct baseline *old_turn_begin(struct check *k)
{
    reruns_close(&k->reruns);
    return k->result->baseline;
}

static bool old_turn_end(struct check *k, bool is_good)
{
    struct baseline *old = k->result->baseline;
    baseline_pause(old);
    count_copy(&k->subject, baseline_case(old));
    count_copy(&k->result->subject, baseline_case(old));
    others_list(k);
    cure_count(k);
    return is_good;
}

bool clock_need_find(struct check *k, struct drd_error *e)
{
    return !k->result->baseline || old_turn_end(k, baseline_clock_try(old_turn_begin(k), e));
}

/* ---- the lines of the new build ---- */

/* Only a run shows which programs the command starts. */
static void programs_note(struct comparison *c, const char *path)
{
    struct verify_result *r = c->result;
    struct anchor site;
    if (c->has_programs)
        return;
    c->has_programs = true;
    programs_read(&c->programs, path);
    if (programs_find_anchor(&c->programs, &r->site_anchor, &site))
        text_copy(site.place, r->site_now, sizeof r->site_now);
}

static bool undelayed_see(void *context, const struct rerun *run, struct drd_error *e)
{
    struct comparison *c = context;
    (void)e;
    if (!run->outcome->result.red && !run->outcome->is_overdue)
        c->length = run->outcome->world;
    programs_note(c, run->path);
    return true;
}

static bool undelayed_run(struct comparison *c, struct drd_error *e)
{
    struct reruns *reruns = &c->check->reruns;
    struct tally t = {0};
    c->has_run_undelayed = true;
    reruns->stage = "finding the delayed lines";
    reruns->see = undelayed_see;
    reruns->context = c;
    if (!reruns_run(reruns, &(struct variant){.is_undelayed = true}, 1, RERUN_ALL, &t, e))
        return false;
    return t.runs || error_set(e, DRD_EXIT_CANNOT, "the new build cannot be checked: %s", t.why);
}

static bool has_gone_line(const struct verify_result *r)
{
    for (size_t i = 0; i < r->moves; i++)
        if (!*r->move[i].to)
            return true;
    return false;
}

/* Moves the conditions of the result's case to the new build. */
static bool conditions_move(struct comparison *c, struct drd_error *e)
{
    struct check *k = c->check;
    struct verify_result *r = c->result;
    case_conditions_set(&k->subject, &r->subject);
    if (!target_lines_enable(&k->target, &k->subject, e))
        return false;

    const bool needs_run = plan_delays(&k->subject.plan) || k->subject.failure.kind == TRIAGE_HANG;
    if (needs_run && !c->has_run_undelayed && !undelayed_run(c, e))
        return false;

    struct plan_step *limit = plan_find(&k->subject.plan, PLAN_LIMIT);
    if (limit && c->length && limit->value < shrink_limit(c->length).value)
        *limit = shrink_limit(c->length); /* A cure may make the test slower. */
    free(r->move);
    r->move = programs_relocate(&c->programs, &k->subject, &r->moves);

    /* A case that has lost a line must keep it, for a build in which the line is back. */
    if (!has_gone_line(r))
        case_conditions_set(&r->subject, &k->subject);
    return true;
}

static bool attempt_begin(struct comparison *c, struct drd_error *e)
{
    struct verify_result *r = c->result;
    if (check_has_failed(c->check)) {
        c->earlier_runs = r->runs;
        c->earlier_failed = r->failed;
    }
    c->tally = (struct tally){0};
    c->next = c->hidden = r->passes = r->shortened = r->blind = 0;
    c->survivors = c->check->reaches = 0;
    r->doubt = DOUBT_NONE;
    if (c->old)
        case_conditions_set(&r->subject, baseline_case(c->old));
    return conditions_move(c, e);
}

/* ---- runs of the new build ---- */

/* In a loop or a helper, a later line may come first. So the run must also have lasted as long as a failed one. */
static bool has_failed_later(const struct comparison *c, const struct rerun *run)
{
    char own_file[SCHEDULE_PLACE];
    char file[SCHEDULE_PLACE];
    unsigned own_line;
    unsigned line;
    const struct verify_site site = verify_site_of(&run->outcome->result);
    if (!c->old || case_failure_is_of_raft(&c->check->subject.failure))
        return false;
    if (!anchor_place_split(text_base_name(c->result->site_now), own_file, &own_line) ||
        !anchor_place_split(site.place, file, &line))
        return false;
    return text_is(file, own_file) && line > own_line && run->outcome->world >= baseline_failed_ns(c->old);
}

/* Whether a run with another failure would have shown the case's failure too. DRD checks Raft's rules for as long as a
 * run lasts. A test's own check needs a test that passed, unless the verdict is FAILS anyway. */
static bool is_past_failure(const struct comparison *c, const struct rerun *run)
{
    const struct check *k = c->check;
    if (check_has_failed(k) && has_failed_later(c, run))
        return true;
    const struct triage_answer *all = &run->outcome->answer;
    for (const struct triage_name *name = all->failure; name < all->failure + all->failures; name++) {
        const struct case_failure f = case_failure_make(name->kind, name->fingerprint, name->title);
        if (text_is(name->title, k->subject.failure.title) && case_is_same(&k->subject, &f))
            return false;
    }
    if (case_is_same(&k->subject, &run->failure))
        return false;

    /* Only a cluster's first violation is named, so one without a known cause may hide behind another. */
    const bool is_rule = case_failure_is_of_rule(&k->subject.failure);
    if (all->has_test_passed)
        return is_rule || !case_failure_is_of_raft(&k->subject.failure);
    const bool is_as_long = c->old && (run->is_shortened || run->outcome->world >= baseline_failed_ns(c->old));
    return is_rule && is_as_long && case_failure_is_of_rule(&run->failure);
}

/* With --runs or --save, the old build has had all its runs already. */
static bool is_sequential(const struct comparison *c)
{
    return c->old && !c->check->options->runs && !c->check->options->is_saving;
}

static bool is_in_series(const struct comparison *c, enum series series)
{
    return c->old && baseline_stopping(c->old, true).attempt.series == series;
}

static void passes_count(const struct comparison *c)
{
    struct verify_result *r = c->result;
    const struct raft_reach *need = &c->check->subject.need;
    r->passes = r->shortened = r->blind = 0;
    for (const struct survivor *s = c->survivor; s < c->survivor + c->survivors; s++) {
        const bool is_blind = s->is_void || !raft_reach_covers(&s->reach, need);
        r->blind += is_blind;
        r->passes += !is_blind && s->is_sample;
        r->shortened += !is_blind && s->is_sample && s->is_shortened;
        if (is_blind && !s->is_void && !c->has_void)
            raft_reach_lack_words(&s->reach, need, r->why_blind, sizeof r->why_blind);
    }
}

/* The old build's count shows that the conditions work in its own release. In another release, each pass must show it.
 */
static void survivor_add(struct comparison *c, const struct rerun *run)
{
    const struct triage_result *result = &run->outcome->result;
    const struct verify_case *subject = &c->check->subject;
    char *unmet = subject->is_of_other_release ? rerun_unmet_line(&subject->plan, run->path) : NULL;
    const bool is_void = result->has_lost_source || unmet;
    *ARRAY_ADD(c->survivor, c->survivors) = (struct survivor){.reach = result->raft_seen.reach,
                                                              .is_void = is_void,
                                                              .is_sample = run->variant->number != 0,
                                                              .is_shortened = run->is_shortened};
    c->has_void |= is_void;
    if (result->has_lost_source)
        text_copy(result->note, c->result->why_blind, sizeof c->result->why_blind);
    else if (unmet)
        snprintf(c->result->why_blind, sizeof c->result->why_blind, "the line '%s' did not take effect", unmet);
    free(unmet);
    passes_count(c);
}

/* Too few runs were passes. */
static enum verify_doubt doubt_of_the_rest(const struct comparison *c)
{
    return c->result->blind > c->hidden ? DOUBT_BLIND : DOUBT_OTHER;
}

static bool stranger_add(struct comparison *c, const struct rerun *run, struct drd_error *e)
{
    struct stranger *s = ARRAY_ADD(c->stranger, c->strangers);
    example_fill(&s->example, &run->failure, &run->outcome->result, run->path);
    snprintf(s->path, sizeof s->path, "%.4000s/stranger-%zu.drd", c->check->options->scratch, c->strangers);
    return !rename(run->path, s->path) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", s->path);
}

static bool run_see(void *context, const struct rerun *run, struct drd_error *e)
{
    struct comparison *c = context;
    struct check *k = c->check;
    const struct case_failure *f = &run->failure;
    if (*c->result->site_anchor.place)
        programs_note(c, run->path);
    c->next = MAX(c->next, run->variant->number + 1);

    const bool is_stranger = *f->fingerprint && !case_is_same(&k->subject, f) && !case_is_other(&k->subject, f);
    if (is_stranger && is_sequential(c) && !check_has_failed(k)) {
        cure_see(k, &run->outcome->result);
        return stranger_add(c, run, e);
    }
    if (!example_see(k, run, e))
        return false;

    const bool has_passed = !*f->fingerprint || is_past_failure(c, run);
    if (has_passed)
        survivor_add(c, run);
    c->hidden += !has_passed && case_is_other(&k->subject, f);
    return true;
}

/* The old build needs some shortened runs anyway, but it may have the failure only later in a run. */
static bool stranger_seek(struct comparison *c, const struct case_failure *f, unsigned variants, struct drd_error *e)
{
    struct baseline *old = old_turn_begin(c->check);
    if (c->check->reruns.ignores_end)
        return baseline_seek_whole(old, f, variants, e);
    if (is_in_series(c, SERIES_SHORT))
        return baseline_seek(old, f, 2 * STOPPING_FAILURES, e) && baseline_seek_whole(old, f, variants, e);
    return baseline_seek(old, f, variants, e);
}

/* A failure is new if the old build does not show it in as many runs as the new build has had, and at least the usual.
 */
static bool strangers_classify(struct comparison *c, struct tally *t, struct drd_error *e)
{
    struct check *k = c->check;
    const unsigned variants = MAX(c->next, verify_runs(&c->result->subject, k->options));
    for (const struct stranger *s = c->stranger; s < c->stranger + c->strangers; s++) {
        const struct case_failure *f = &s->example.failure;
        if (k->has_recurred)
            break;
        if (!old_turn_end(k, stranger_seek(c, f, variants, e)) || !example_note(k, &s->example, s->path, e))
            return false;
        if (case_is_other(&k->subject, f)) {
            t->unknown--;
            t->other++;
            c->hidden++;
        }
    }
    c->strangers = 0;
    return true;
}

static void tally_add(struct tally *sum, const struct tally *t)
{
    sum->runs += t->runs;
    sum->same += t->same;
    sum->other += t->other;
    sum->unknown += t->unknown;
    sum->reached += t->reached;
    sum->unplaced += t->unplaced;
    sum->unjudged += t->unjudged;
    if (t->unjudged)
        text_copy(t->why, sum->why, sizeof sum->why);
}

/* `batch` has the runs that are not in the attempt's tally yet. */
static void counts_update(void *context, const struct tally *batch)
{
    const struct comparison *c = context;
    struct verify_result *r = c->result;
    struct tally sum = c->tally;
    tally_add(&sum, batch);
    r->runs = c->earlier_runs + sum.runs;
    r->failed = c->earlier_failed + tally_failed(&sum);
    r->others = sum.other;
    r->reached = sum.reached;
    r->unchecked = sum.unjudged;
    text_copy(sum.why, r->why_unchecked, sizeof r->why_unchecked);
}

static void counts_set(struct comparison *c)
{
    struct verify_result *r = c->result;
    counts_update(c, &(struct tally){0});
    passes_count(c);
    if (has_gone_line(r) || c->tally.unplaced)
        r->doubt = DOUBT_GONE;
}

/* Runs the variants below `last`, but ends at a failure that may settle something. */
static bool new_build_run(struct comparison *c, unsigned last, struct drd_error *e)
{
    struct check *k = c->check;
    const unsigned first = c->next;
    const enum rerun_end end = check_has_failed(k) ? RERUN_UNTIL_SAME : RERUN_UNTIL_FAILURE;
    struct tally t = {0};
    if (k->is_settled && !c->result->passes)
        last = MIN(last, FUTILE_RUNS + 1);
    k->reruns.stage = k->reruns.ignores_end ? "making whole runs" : "running the new build";
    k->reruns.see = run_see;
    k->reruns.context = c;
    k->reruns.count = counts_update;
    const bool is_good = reruns_range(&k->reruns, first, last, 0, k->options->runs ? RERUN_ALL : end, &t, e);
    k->reruns.count = NULL;
    if (!is_good)
        return false;
    c->next = MAX(c->next, first + tally_ended(&t));
    if (!strangers_classify(c, &t, e))
        return false;

    tally_add(&c->tally, &t);
    counts_set(c);
    if (check_has_failed(k) && !k->has_recurred && !k->options->runs)
        check_settle(k); /* Further runs only show what became of the case's own failure. */
    return true;
}

/* A change that cures nothing often fails with the run's own delay, and then the run need not be shrunk. */
static bool own_see(void *context, const struct rerun *run, struct drd_error *e)
{
    struct comparison *c = context;
    const struct verify_site site = verify_site_of(&run->outcome->result);
    return !example_is_own(c->check, &run->failure, &site) || example_see(c->check, run, e);
}

static bool own_plan_try(struct comparison *c, struct drd_error *e)
{
    struct check *k = c->check;
    if (!is_sequential(c) || !baseline_own_plan(c->old))
        return true;
    if (!attempt_begin(c, e))
        return false;

    k->reruns.stage = "running the new build";
    k->reruns.see = own_see;
    k->reruns.context = c;
    if (!reruns_range(&k->reruns, 0, 1, 0, RERUN_ALL, &c->tally, e))
        return false;
    counts_set(c);
    return true;
}

/* ---- one attempt ---- */

/* The old build may have missed the delay in some runs too, but not in those that failed. */
static bool is_reached(const struct comparison *c)
{
    const struct verify_case *old = &c->check->subject;
    const struct tally *t = &c->tally;
    return old->runs ? 2ull * t->reached * old->runs >= (uint64_t)old->failed * t->runs : t->reached > 0;
}

static bool outweighs_unchecked(const struct comparison *c)
{
    const struct verify_case *old = &c->check->subject;
    return stopping_shows_cure(&(struct stopping){.attempt.series = SERIES_SEED,
                                                  .old = {old->runs, old->failed},
                                                  .passes = c->result->passes,
                                                  .unchecked = c->tally.unjudged});
}

/* A user who gives --runs accepts weaker evidence. Without a count of the old build, no number of passes shows a cure.
 */
static unsigned passes_missing(const struct comparison *c)
{
    const unsigned passes = c->result->passes;
    if (c->check->options->runs || !c->check->subject.runs || c->result->doubt)
        return 0;
    return passes < STOPPING_PASSES_LEAST ? STOPPING_PASSES_LEAST - passes : 0;
}

static enum verify_doubt fixed_doubt(const struct comparison *c)
{
    const struct verify_case *old = &c->check->subject;
    const struct tally *t = &c->tally;
    if (case_gap_of(old))
        return DOUBT_RELEASE;
    if (t->unjudged && !outweighs_unchecked(c))
        return DOUBT_UNCHECKED;
    if (2 * (c->hidden + c->result->blind) >= t->runs || (!check_has_failed(c->check) && passes_missing(c)))
        return doubt_of_the_rest(c);
    if (!is_reached(c))
        return DOUBT_UNREACHED;
    if (!old->runs)
        return DOUBT_NO_OLD_BUILD;

    struct verify_case expected = *old; /* --runs may ask for fewer runs than the old build had. */
    expected.runs = t->runs;
    expected.failed = t->runs < old->runs ? old->failed * t->runs / old->runs : old->failed;
    return case_is_reliable(t->runs < old->runs ? &expected : old) ? DOUBT_NONE : DOUBT_RARE;
}

/* A run that fails earlier in another way shows nothing, and most runs do. */
static bool is_futile(const struct comparison *c)
{
    const unsigned passes = c->result->passes;
    return (c->next > FUTILE_RUNS && !passes) || (c->next > VERIFY_RUNS && 2 * passes < c->next - 1);
}

/* A number of runs that is known in advance. The case of the result still has the steps whose lines are gone. */
static bool fixed_run(struct comparison *c, struct drd_error *e)
{
    struct check *k = c->check;
    const bool follows_old_build = k->subject.runs && !k->options->runs && !is_sequential(c);
    unsigned wanted = follows_old_build ? k->subject.runs : verify_runs(&c->result->subject, k->options);
    if (baseline_lacks_files(c->old) && !k->options->runs)
        wanted = FUTILE_RUNS; /* They can only show that the test still fails. */
    while (c->next < wanted && !k->has_recurred && !(k->is_settled && is_futile(c)))
        if (!new_build_run(c, wanted, e))
            return false;
    while (passes_missing(c) && !check_has_failed(k) && !is_futile(c))
        if (!new_build_run(c, c->next + passes_missing(c), e))
            return false;

    const bool is_cut_short = k->has_recurred && !k->options->runs;
    if (!c->result->doubt && !is_cut_short)
        c->result->doubt = fixed_doubt(c);
    return true;
}

static bool old_build_run(struct comparison *c, unsigned runs, struct drd_error *e)
{
    const bool is_good = old_turn_end(c->check, baseline_run(old_turn_begin(c->check), runs, e));
    passes_count(c);
    return is_good;
}

static bool sequence_run(struct comparison *c, struct drd_error *e)
{
    struct check *k = c->check;
    struct verify_result *r = c->result;
    while (!k->has_recurred && !r->doubt) {
        struct stopping s = baseline_stopping(c->old, !check_has_failed(k));
        s.passes = r->passes;
        s.unchecked = r->unchecked;
        const struct stopping_step step = stopping_next(&s);
        if (step.action == STOPPING_CURED) {
            r->doubt = is_reached(c) ? DOUBT_NONE : DOUBT_UNREACHED;
            return true;
        }

        bool is_good = true;
        if (step.action == STOPPING_GIVE_UP)
            r->doubt = DOUBT_RARE;
        else if (step.action == STOPPING_UNCHECKED)
            r->doubt = DOUBT_UNCHECKED;
        else if (step.action == STOPPING_RUN_OLD)
            is_good = old_build_run(c, step.runs, e);
        else if (is_futile(c) && r->blind && stopping_old_runs(&s)) /* Its failures may need less. */
            is_good = old_build_run(c, stopping_old_runs(&s), e);
        else if (is_futile(c))
            r->doubt = doubt_of_the_rest(c);
        else
            is_good = new_build_run(c, MAX(c->next, 1) + step.runs, e);
        if (!is_good)
            return false;
    }
    return true;
}

/* A change may only make the failure later, or break a later part of the test. A shrunk plan may lack the repairs of
 * its faults, so its whole runs need not pass: they only must not fail where the old build does not. */
static bool whole_runs_add(struct comparison *c, struct drd_error *e)
{
    struct check *k = c->check;
    struct verify_result *r = c->result;
    if (!r->shortened || r->doubt || k->has_recurred)
        return true;

    const unsigned wanted = stopping_whole_runs(baseline_stopping(c->old, true).old);
    const bool must_pass = is_in_series(c, SERIES_SHORT);
    const unsigned last = c->next + (must_pass ? 2 * wanted : wanted);
    bool is_good = true;
    reruns_close(&k->reruns); /* A probe file that was guessed from shortened runs may lack what comes later. */
    k->reruns.ignores_end = true;
    while (is_good && !k->has_recurred && verify_whole_passes(r) < wanted && c->next < last)
        is_good = new_build_run(c, MIN(last, c->next + wanted - verify_whole_passes(r)), e);
    k->reruns.ignores_end = false;
    if (k->has_recurred)
        return is_good;

    if (!stopping_has_enough_passes(r->passes, r->unchecked))
        r->doubt = DOUBT_UNCHECKED;
    else if (must_pass && verify_whole_passes(r) < wanted)
        r->doubt = doubt_of_the_rest(c);
    return is_good;
}

static bool has_better_attempt(const struct comparison *c)
{
    const struct check *k = c->check;
    const enum verify_doubt doubt = c->result->doubt;
    if (is_in_series(c, SERIES_SHORT))
        return doubt && !k->has_recurred;
    if (check_has_failed(k))
        return is_sequential(c) && !k->has_recurred && doubt == DOUBT_RARE;

    /* The shrunk plan may lack the faults that were not reached, or that caused other failures. */
    return doubt == DOUBT_RARE || (doubt && !verify_doubt_hides(doubt) && is_in_series(c, SERIES_PLAIN));
}

/* `is_final`: no further attempt can remove the doubt. */
static bool attempt_run(struct comparison *c, bool *is_final, struct drd_error *e)
{
    struct check *k = c->check;
    struct verify_result *r = c->result;
    *is_final = true;
    if (!attempt_begin(c, e))
        return false;
    if (baseline_is_lost(c->old)) {
        r->other = (struct verify_example){0};
        return fixed_run(c, e);
    }

    if (!is_sequential(c)) {
        if (!old_turn_end(k, baseline_count_all(old_turn_begin(k), is_final, e)))
            return false;
        if (!*is_final)
            return true;
    }
    const bool can_compare = is_sequential(c) && !has_gone_line(r);
    k->reruns.allows_unchecked = is_in_series(c, SERIES_SHORT); /* The end may be the reason. */
    const bool is_good = can_compare ? sequence_run(c, e) && whole_runs_add(c, e) : fixed_run(c, e);
    k->reruns.allows_unchecked = false;
    if (!is_good)
        return false;

    *is_final = !has_better_attempt(c);
    return true;
}

/* ---- all attempts ---- */

static bool attempts_run(struct comparison *c, struct drd_error *e)
{
    struct check *k = c->check;
    if (!own_plan_try(c, e))
        return false;

    bool is_final = k->has_recurred;
    while (!is_final) {
        bool has_next = false;
        if (!old_turn_end(k, baseline_next(old_turn_begin(k), &has_next, e)))
            return false;
        if (!has_next)
            return true;
        if (!attempt_run(c, &is_final, e))
            return false;
    }
    return true;
}

bool builds_compare(struct check *k, struct drd_error *e)
{
    struct comparison c = {.check = k, .result = k->result, .old = k->result->baseline};
    count_copy(&k->subject, &k->result->subject);
    others_list(k);
    const bool is_good = c.old ? attempts_run(&c, e) : attempt_begin(&c, e) && fixed_run(&c, e);
    k->reruns.see = NULL;
    programs_fini(&c.programs);
    free(c.stranger);
    free(c.survivor);
    if (is_good && c.tally.unjudged > c.tally.runs && !check_has_failed(k))
        return error_set(e, DRD_EXIT_CANNOT, "%u runs cannot be checked: %s", c.tally.unjudged, c.tally.why);
    return is_good;
}
