/* What the result of a job changes in its test, and which stage of a failure follows from it. */
#include "catch/job.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "catch/accepting.h"
#include "catch/overload.h"
#include "catch/target.h"
#include "explore/passing.h"
#include "store/passed.h"
#include "store/tags.h"
#include "util/alloc.h"
#include "util/text.h"

#define SUSPECT_LEAST 3 /* simulated runs that must fail before the simulator is blamed */
#define WEIGH_TURNS 3
#define FURTHER_RUNS 96 /* after a failure */
#define FURTHER_RUNS_SWEPT 32
#define HARM_RUNS 16
#define FURTHER_SECONDS 10
#define STALL_TIMES 4  /* as many, after a match that needs a long pause */
#define ROUND_CHASES 4 /* A round of overload counts as this many recordings. */
#define HOPELESS 3     /* recordings that cannot be checked */

/* ---- runs of a test ---- */

static void note_take(struct catch_test *t, char *note)
{
    if (t->is_skipped) { /* A job that began earlier must not replace the reason. */
        free(note);
        return;
    }
    free(t->note);
    t->note = note;
}

static void note_set(struct catch_test *t, const char *note)
{
    note_take(t, xstrdup(note));
}

static void error_take(struct catch_test *t, const char *error)
{
    if (!t->error && *error)
        t->error = xstrdup(error);
}

static void tally_add(struct catch_tally *to, const struct catch_tally *more)
{
    to->runs += more->runs;
    to->passes += more->passes;
    to->seconds += more->seconds;
    to->processor += more->processor;
}

/* A native run will tell whether DRD is the reason. */
static void left_out_take(struct catch_test *t, const struct test_end *end)
{
    t->is_left_out = true;
    t->skips_simulator |= !t->simulated.runs;
    if (!t->is_excluded)
        note_take(t, xasprintf("it %s under DRD%s%s", end->ending == TEST_SKIPPED ? "skips itself" : "was not found",
                               *end->text ? ": " : "", end->text));
}

static void simulations_take(struct catch_test *t, const struct job_result *r)
{
    tally_add(&t->simulated, &r->tally);
    t->searched += r->tally.runs + r->unchecked;
    t->world += r->world;
    t->is_swept = r->is_swept;
    if (r->is_done)
        text_copy(r->unconfirmed, t->unconfirmed, sizeof t->unconfirmed);
    t->debt += inside_debt(r->tally.seconds, (double)r->new_states / (double)(r->tally.runs ? r->tally.runs : 1));
    if (r->project_lines > t->project_lines)
        t->project_lines = r->project_lines;
    t->lacks_cluster = r->lacks_cluster;
    if (r->lacks_cluster)
        note_set(t, "it got no faults: DRD found no cluster that it can strike");
    if (r->is_left_out) {
        left_out_take(t, &r->end);
    } else if (r->unchecked) {
        t->skips_simulator |= t->searched > 2 * t->simulated.runs;
        note_set(t, r->note);
    }
}

static void recording_take(struct catch_test *t, const struct job_result *r)
{
    tally_add(&t->recorded, &r->tally);
    t->recordings += r->tally.runs + r->unchecked;
    if (r->tally.passes && r->tally.seconds > t->slowest)
        t->slowest = r->tally.seconds;
    if (r->is_left_out)
        left_out_take(t, &r->end);
    else if (r->unchecked)
        note_set(t, r->note);
}

static void overload_take(struct catch_test *t, const struct job_result *r)
{
    tally_add(&t->overloaded, &r->tally);
    t->overload.rounds += r->tally.runs > 0;
    t->overload.waiting = r->waiting;
    t->overload.is_over = !t->overloaded.passes && (!r->tally.runs || t->overload.rounds > 1);
}

static void natives_take(struct catch_test *t, const struct job_result *r)
{
    tally_add(&t->native, &r->tally);
    natives_add(t, &r->natives);
    t->natives.is_over |= r->unchecked > 0;
    const bool has_run = t->native.runs || (catch_runs(t) && r->end.ending != TEST_SKIPPED);
    if (!r->is_left_out || has_run)
        return;

    if (r->end.ending == TEST_SKIPPED)
        note_set(t, *r->end.text ? r->end.text : "it gave no reason");
    else
        note_take(t, xasprintf("it was not found%s%s", *r->end.text ? ": " : "", r->end.text));
    t->is_skipped = r->end.ending == TEST_SKIPPED;
    t->is_excluded = !t->is_skipped;
}

static bool has_had_enough(const struct catch *c, const struct catch_test *t)
{
    const uint64_t tried = t->recordings + (t->skips_simulator ? t->simulated.passes : t->searched);
    const bool is_hopeless = t->skips_simulator && !t->recorded.runs && t->recordings >= HOPELESS;
    const bool is_unfit = t->lacks_cluster || (t->skips_simulator && catch_has_faults(c));
    const bool never_ends = !c->options.seconds && t->overruns > 1;
    return (c->options.runs && tried >= c->options.runs) || is_hopeless || never_ends || is_unfit;
}

/* A test with one weak check often has two, and one message can have two causes. So the search goes on for a while,
 * unless no run has come past the failure. A violation is no weak check, and its run shows its cause. */
static bool has_looked_past(const struct catch *c, const struct catch_failure *f)
{
    if (f->result.kind == TRIAGE_VIOLATION)
        return true;

    const struct catch_test *t = &c->test[f->test];
    const unsigned times = catch_may_be_stall(c, f) ? STALL_TIMES : 1;
    const uint64_t runs = catch_runs(t) > f->number ? catch_runs(t) - f->number : 0;
    const double seconds = t->simulated.seconds + t->recorded.seconds - f->seconds;
    const uint64_t enough = t->is_swept ? FURTHER_RUNS_SWEPT : FURTHER_RUNS;
    if (t->trials.are_possible && t->trials.batches > f->batches)
        return times == 1 || seconds >= times * FURTHER_SECONDS;
    const bool hides_all = !t->simulated.passes && !t->recorded.passes && !t->skips_simulator && !t->target;
    return hides_all || runs >= times * enough || seconds >= times * (FURTHER_SECONDS + f->seconds);
}

static bool has_done_harm(const struct catch_failure *f)
{
    return f->result.kind == TRIAGE_VIOLATION || f->result.is_loss;
}

/* With a report, only the failure of that report is an answer. */
static bool is_answer(const struct catch *c, const struct catch_failure *f)
{
    const struct catch_test *t = &c->test[f->test];
    if (!c->options.stops_at_first || f->stage < CATCH_RANKED || !catch_counts(c, f))
        return false;
    if (catch_is_constant(c, f) || catch_reason(c, f) == REASON_ONLY_UNDER_DRD)
        return false;
    if (target_symptom(t))
        return match_is_sure(f->match);
    return !t->target || !f->has_passed;
}

/* A known failure must not hide a new one. Nor must a note, a bug that the test does not notice, or a failure that CI
 * did not see. */
static bool ends_search(const struct catch *c, const struct catch_failure *f)
{
    if (f->stage < CATCH_RANKED || f->stage == CATCH_DROPPED)
        return false;
    if (c->options.logged)
        return match_is_sure(f->match);
    if (catch_is_of_service(c)) /* Another failure may hide a loss, or lead to one in a later run. */
        return !f->is_known && !f->is_warning && (has_done_harm(f) || catch_runs(c->test) >= f->number + HARM_RUNS);
    if (catch_is_constant(c, f))
        return true;
    if (target_symptom(&c->test[f->test]))
        return f == target_failure(c, f->test) && has_looked_past(c, f);
    if (c->options.seconds && ways_lacking_runs(c, &c->test[f->test], WAY_RECORDED))
        return false;
    const bool may_hide = f->is_known || f->has_passed || catch_has_faults(c) || catch_rank(c, f) == CATCH_RANK_NOTE;
    return !may_hide && has_looked_past(c, f);
}

static bool is_of_raft(const struct catch_failure *f)
{
    return f->is_warning || f->result.kind == TRIAGE_VIOLATION;
}

/* A failure that CI did not see waits for the one that it saw. */
static bool needs_no_experiment(const struct catch *c, const struct catch_failure *f)
{
    return !f->is_known && !f->is_warning && catch_is_frequent(c, f) && !target_excludes(c, f);
}

/* The search may have kept several runs of one check, in the hope of a shorter pause. */
static bool has_screen_like(const struct catch *c, const struct catch_failure *f)
{
    for (const struct catch_failure *other = c->failure; other < c->failure + c->failures; other++) {
        const bool is_shown = other->test == f->test && other->stage >= CATCH_SHOW && !other->is_native;
        if (is_shown && *f->symptom.place && symptom_is_same(&other->symptom, &f->symptom))
            return true;
    }
    return false;
}

static void test_settle(struct catch *c, size_t test)
{
    struct catch_test *t = &c->test[test];
    const bool is_explained =
        (t->is_repeat_red && !target_symptom(t)) || (t->target && order_is_found(&t->target->order));
    for (struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->test == test && t->natives.passes_in_order && f->stage <= CATCH_RANKED && !is_of_raft(f))
            f->stage = CATCH_DROPPED;
        const bool is_waiting = f->stage >= CATCH_COMPARE && f->stage <= CATCH_RANKED && !f->is_in_job;
        if (f->test == test && is_waiting && needs_no_experiment(c, f))
            f->stage = has_screen_like(c, f) ? CATCH_DROPPED : CATCH_SHOW;
        t->is_answered |= f->test == test && is_answer(c, f);
    }
    t->is_excluded |= t->natives.passes_in_order > 0;
    t->is_over = t->is_skipped || t->is_excluded || t->is_answered || is_explained || has_had_enough(c, t);
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++)
        t->is_over |= f->test == test && ends_search(c, f);
}

/* ---- the stages of a failure ---- */

/* A few native runs cost less than the weighing that they may save. A native hang would take long. */
static bool is_worth_comparing(const struct catch *c, const struct catch_failure *f)
{
    const struct catch_test *t = &c->test[f->test];
    const bool may_run = !catch_has_faults(c) && !t->natives.is_over && !t->natives.overruns && !t->runner->is_jvm;
    const bool is_quick = 2 * catch_real_seconds(t) < CATCH_COMPARE_SECONDS && f->result.kind != TRIAGE_HANG;
    const bool has_rate =
        t->native.runs >= CATCH_NATIVE_RUNS || catch_rate_is_high(catch_native_runs(c, f), t->native.runs);
    if (f->is_known)
        return may_run && accepting_has_rate(c, f) && t->native.runs < CATCH_NATIVE_RUNS;
    return may_run && is_quick && !has_rate;
}

/* Moves the failure to the first stage from `from` on that can tell something. */
static void failure_advance(struct catch *c, struct catch_failure *f, enum catch_stage from)
{
    struct catch_test *t = &c->test[f->test];
    const bool passes_outside = t->native.passes || t->recorded.passes;
    const bool fails_only_simulated = !catch_is_recorded(f) && f->result.red && passes_outside && !t->simulated.passes;
    const bool is_violation = f->result.kind == TRIAGE_VIOLATION;
    const bool blames_simulator = fails_only_simulated && !is_violation && !catch_fails_natively(c, f);
    if (catch_is_possible(f) && f->is_known)
        f->stage = CATCH_KEEP;
    else if (f->is_warning)
        f->stage = f->is_known ? CATCH_DROPPED : CATCH_RANKED;
    else if (catch_is_of_service(c)) /* It has no native runs, and takes a minute to shrink. */
        f->stage = f->is_known ? CATCH_KEEP : CATCH_SHOW;
    else if (is_violation && !f->is_known)
        f->stage = CATCH_SHOW;
    else if (from <= CATCH_CONFIRM && f->result.red && !passes_outside && !t->simulated.passes)
        f->stage = CATCH_CONFIRM;
    else if (from <= CATCH_CONTROL && blames_simulator)
        f->stage = CATCH_CONTROL;
    else if (from <= CATCH_COMPARE && is_worth_comparing(c, f))
        f->stage = CATCH_COMPARE;
    else if (f->is_known)
        f->stage = CATCH_KEEP;
    else
        f->stage = from <= CATCH_WEIGH && !catch_has_faults(c) ? CATCH_WEIGH : CATCH_RANKED;

    if (from == CATCH_COMPARE && blames_simulator && t->simulated.runs >= SUSPECT_LEAST)
        f->is_suspect = t->skips_simulator = true;
}

/* The simulator charges a busy program more time than it needs, so that it may miss a deadline without any pause. */
static void weight_take(struct catch *c, struct catch_failure *f, const struct job_result *r)
{
    f->defect = r->defect;
    f->pause = r->pause;
    f->is_weighed = true;
    f->is_shrunk |= r->is_shrunk;
    /* A reduction that ran out of time goes on in the test's next turn. */
    const bool goes_on = r->is_shrunk && f->pause.kind == PAUSE_UNKNOWN && !catch_fails_natively(c, f);
    f->stage = goes_on && ++f->weighings < WEIGH_TURNS ? CATCH_WEIGH : CATCH_RANKED;
    const bool is_too_slow = f->result.is_overcharged && !f->result.is_deadlock && f->defect.kind == DEFECT_NONE;
    if (is_too_slow && f->pause.kind != PAUSE_LONG && !catch_fails_natively(c, f))
        f->is_suspect = c->test[f->test].skips_simulator = true;
    else if (f->defect.is_lost_wakeup)
        f->is_suspect = false;
}

/* A recording shows that the simulator is not to blame. But a long pause can fail any check that has a deadline. */
static void suspect_clear(struct catch *c, struct catch_failure *recorded)
{
    const bool is_hang = recorded->result.kind == TRIAGE_HANG || recorded->pause.has_hung;
    if (!is_hang && catch_rank(c, recorded) == CATCH_RANK_NOTE)
        return;
    for (struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        const bool is_same = f->test == recorded->test && text_is(f->result.fingerprint, recorded->result.fingerprint);
        if (is_same && f->is_suspect && !f->result.is_overcharged && f->stage == CATCH_RANKED) {
            f->is_suspect = false;
            recorded->stage = CATCH_DROPPED;
        }
    }
}

static bool is_known(const struct catch *c, const struct triage_result *result)
{
    return known_covers(c->options.search.known, result->fingerprint, result->aliases);
}

static enum catch_way way_of(const struct job *job)
{
    if (job->kind == JOB_OVERLOAD)
        return WAY_OVERLOADED;
    return job->kind == JOB_RECORD ? WAY_RECORDED : WAY_SIMULATED;
}

static bool is_first_with_fingerprint(const struct catch *c, const struct catch_failure *f)
{
    for (const struct catch_failure *earlier = c->failure; earlier < f; earlier++) {
        if (text_is(earlier->result.fingerprint, f->result.fingerprint))
            return false;
    }
    return true;
}

static bool failure_add(struct catch *c, const struct job *job, const struct job_result *r, struct drd_error *e)
{
    const struct triage_result *result = &r->result;
    const struct catch_test *t = &c->test[job->test];
    const bool is_warning = !triage_kinds[result->kind].failure;
    const bool is_unnoticed = result->kind == TRIAGE_VIOLATION && !result->red && !catch_has_faults(c);
    for (struct catch_failure *w = c->failure; w < c->failure + c->failures; w++) {
        if (w->is_warning && w->stage == CATCH_RANKED && text_is(w->result.fingerprint, result->fingerprint))
            w->stage = CATCH_DROPPED;
    }

    struct catch_failure *f = ARRAY_ADD(c->failure, c->failures);
    *f = (struct catch_failure){.test = job->test,
                                .result = *result,
                                .symptom = r->symptom,
                                .match = r->match,
                                .pause.longest = r->longest,
                                .number = catch_runs(t) + (job->kind == JOB_OVERLOAD),
                                .seconds = t->simulated.seconds + t->recorded.seconds,
                                .way = way_of(job),
                                .batches = t->trials.batches,
                                .is_reduced = r->trials.is_reduced,
                                .is_warning = is_warning,
                                .has_passed = is_warning || is_unnoticed,
                                .is_known = is_known(c, result)};
    failure_advance(c, f, CATCH_CONFIRM);
    if (is_first_with_fingerprint(c, f))
        known_warn(c->options.search.known, result);

    char found[PATH_MAX];
    job_found_path(c, job, found);
    if (!refs_new(&f->run, e))
        return false;
    return !rename(found, f->run.path) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", f->run.path);
}

static void failure_report(struct catch *c, struct catch_failure *f)
{
    f->stage = f->stage == CATCH_SHOW ? CATCH_KEEP : CATCH_DONE;
    if (c->options.found && !f->is_reported)
        c->options.found(c->options.context, f);
    f->is_reported = true;
}

static void tag_set(const struct catch_failure *f)
{
    char tag[TAGS_NAME];
    const char *value = strchr(f->result.fingerprint, ':');
    snprintf(tag, sizeof tag, "catch-%s", value ? value + 1 : f->run.id);
    if (!f->is_known)
        tags_set(tag, f->run.path, true, NULL);
}

static void diagnostic_take(const struct catch *c, struct catch_failure *f, const struct job_result *r)
{
    tag_set(f);
    f->diagnostic = xmemdup(&r->diagnostic, sizeof r->diagnostic);
    f->has_screen = *r->diagnostic.title && catch_is_top(c, f);
}

static void result_take(const struct catch *c, struct catch_failure *f, const struct job_result *r)
{
    text_copy(f->result.fingerprint, f->found_as, sizeof f->found_as);
    if (r->is_done && (triage_kinds[r->result.kind].failure || f->is_warning))
        f->result = r->result;
    f->is_known |= is_known(c, &f->result);
    text_copy(r->other_lines, f->other_lines, sizeof f->other_lines);
}

static void shown_take(struct catch *c, struct catch_failure *f, const struct job_result *r)
{
    result_take(c, f, r);
    f->defect = r->defect;
    f->pause = r->pause;
    diagnostic_take(c, f, r);
    failure_report(c, f);
}

static void kept_take(struct catch *c, struct catch_failure *f, const struct job_result *r)
{
    struct stat st;
    if (!f->is_reported)
        result_take(c, f, r);
    f->bytes = stat(f->run.path, &st) ? 0 : (uint64_t)st.st_size;
    if (!f->is_reported)
        diagnostic_take(c, f, r);
    if (r->is_done) /* The order must not change between the choice of a top finding and its screen. */
        f->pause = r->pause;
    if (f->has_screen && r->may_patch && !target_excludes(c, f))
        f->stage = CATCH_PATCH;
    else
        failure_report(c, f);
}

static void failure_take(struct catch *c, const struct job *job, const struct job_result *r)
{
    struct catch_failure *f = &c->failure[job->failure];
    struct catch_test *t = &c->test[job->test];
    f->is_in_job = false;
    if (job->kind == JOB_CONFIRM) {
        natives_take(t, r);
        t->checking += r->tally.seconds;
        failure_advance(c, f, CATCH_CONTROL);
    } else if (job->kind == JOB_CONTROL) {
        simulations_take(t, r);
        failure_advance(c, f, CATCH_COMPARE);
    } else if (job->kind == JOB_COMPARE) {
        natives_take(t, r);
        t->checking += r->tally.seconds;
        f->stage = f->is_known ? CATCH_KEEP : CATCH_WEIGH;
    } else if (job->kind == JOB_WEIGH) {
        t->checking += r->tally.seconds;
        weight_take(c, f, r);
        if (catch_is_recorded(f) && f->stage == CATCH_RANKED)
            suspect_clear(c, f);
    } else if (job->kind == JOB_SHRINK) {
        f->is_shrunk |= r->is_shrunk;
        f->stage = CATCH_KEEP;
    } else if (job->kind == JOB_SHOW) {
        shown_take(c, f, r);
    } else if (job->kind == JOB_PATCH) {
        f->patch = r->patch;
        failure_report(c, f);
    } else if (f->is_native) {
        f->diagnostic = xcalloc(1, sizeof *f->diagnostic);
        failure_report(c, f);
    } else {
        kept_take(c, f, r);
    }
}

/* Only a service that never worked is given up, and that is an error. */
static bool service_take(const struct catch *c, struct catch_test *t, const struct job_result *r, struct drd_error *e)
{
    deeds_add(&t->deeds, &r->deeds);
    t->polls_briefly |= r->polls_briefly;
    t->skips_simulator = false;
    if (r->unchecked)
        note_set(t, r->note);
    if ((t->searched < HOPELESS && !has_had_enough(c, t) && !catch_is_out_of_time(c)) || r->has_failure || c->failures)
        return true;
    if (t->simulated.runs && c->options.search.lacks_requests && !t->raft_seen.reach.nodes)
        return error_set(e, DRD_EXIT_CANNOT, "%s: " SEARCH_NOTHING_CHECKED, t->runner->name);
    if (!t->simulated.runs && t->note)
        return error_set(e, DRD_EXIT_CANNOT, "%s: %s", t->runner->name, t->error ?: t->note);
    return true;
}

static bool runs_take(struct catch *c, const struct job *job, struct job_result *r, struct drd_error *e)
{
    struct catch_test *t = &c->test[job->test];
    raft_seen_add(&t->raft_seen, &r->raft_seen);
    for (size_t i = 0; i < r->known_outputs.count; i++)
        known_outputs_add(&t->known_outputs, r->known_outputs.item[i].run, r->known_outputs.item[i].output);
    if (*r->busy_loop)
        text_copy(r->busy_loop, t->busy_loop, sizeof t->busy_loop);
    t->chases += job->chases * (job->kind == JOB_OVERLOAD ? ROUND_CHASES : 1);
    if (job->kind == JOB_RECORD)
        recording_take(t, r);
    else if (job->kind == JOB_OVERLOAD)
        overload_take(t, r);
    else
        simulations_take(t, r);
    if (catch_is_of_service(c) && !service_take(c, t, r, e))
        return false;
    if (job->kind == JOB_BATCH)
        batch_job_take(t, r);
    const bool has_overrun = !r->tally.runs && !r->unchecked && !r->trials.is_unsuited;
    if (has_overrun && job->kind != JOB_OVERLOAD && !job_is_needless(c, job)) {
        t->overruns++;
        const double seconds = r->tally.seconds / (job->width ? job->width : 1);
        /* A run that began shortly before the end of the search says nothing about its test. */
        const bool had_its_time = seconds >= (double)job->seconds || 2 * seconds >= c->seconds;
        if (had_its_time && !c->stopped_by && !catch_runs(t))
            note_take(t, xasprintf("no run ended within %.0f s%s%s; raise --for, or select fewer tests", seconds,
                                   *r->unfinished ? ": " : "", r->unfinished));
    }
    /* Another test may have found the same bug of the library meanwhile. */
    const bool is_new = r->has_failure && novelty_check(c, job->test, &r->result, r);
    t->repeats = t->repeats ? t->repeats : r->repeats;
    t->is_repeat_red |= r->is_repeat_red;
    return !is_new || failure_add(c, job, r, e);
}

static struct catch_failure *native_add(struct catch *c, size_t test, const struct symptom *symptom,
                                        enum symptom_match match)
{
    struct catch_failure *f = ARRAY_ADD(c->failure, c->failures);
    *f = (struct catch_failure){.test = test,
                                .stage = CATCH_KEEP,
                                .is_native = true,
                                .is_known = catch_lists_native(c, symptom),
                                .result.kind = symptom->is_timeout ? TRIAGE_HANG : TRIAGE_CHECK,
                                .symptom = *symptom,
                                .match = match};
    text_copy(symptom->fingerprint, f->result.fingerprint, sizeof f->result.fingerprint);
    text_copy(symptom->aliases, f->result.aliases, sizeof f->result.aliases);
    snprintf(f->result.title, sizeof f->result.title, "%.100s, without DRD: %.130s", c->test[test].runner->name,
             symptom->text);
    return f;
}

/* Each way in which the test has failed natively needs a finding, or a known one could hide the others. */
static void native_findings_add(struct catch *c, size_t test)
{
    struct catch_test *t = &c->test[test];
    const struct tally *failed = &t->natives.failed;
    const struct tally_kind *reported = target_native(t);
    if (t->natives.passes_in_order)
        return;
    if (reported && !target_failure(c, test))
        native_add(c, test, &reported->symptom, reported->match);
    for (const struct tally_kind *k = failed->kind; k < failed->kind + failed->kinds; k++) {
        if (k != reported && !t->is_repeat_red && !catch_has_run_like(c, test, k))
            native_add(c, test, &k->symptom, k->match);
    }
    if (failed->has_more && c->options.search.known)
        error_take(t, "its native runs failed in more ways than DRD can compare with the known failures");
}

static void order_take(struct catch *c, size_t test, const struct order *order)
{
    struct catch_test *t = &c->test[test];
    t->target->order = *order;
    t->target->has_tried_order = true;
    if (order_is_found(order) || order->kind == ORDER_UNCONFIRMED)
        native_add(c, test, &order->symptom, target_match(t, &order->symptom))->needs_others = true;
    if (order->kind != ORDER_ALONE || !t->native.passes)
        return;

    t->native.runs += order->alone.runs;
    t->native.passes += order->alone.runs - order->alone.failures;
    for (unsigned i = 0; i < order->alone.failures; i++)
        tally_count(&t->natives.failed, &order->symptom, target_symptom(t));
}

/* Experiments may take minutes, and the user should not wait for them to learn that the test fails. */
static void first_failure_announce(struct catch *c, size_t test)
{
    struct catch_test *t = &c->test[test];
    if (t->is_announced || !c->options.seen)
        return;
    const struct catch_failure *f = c->failure;
    while (f < c->failure + c->failures && (f->test != test || f->is_warning || f->is_known))
        f++;

    const bool has_run = f < c->failure + c->failures;
    t->is_announced = has_run || (t->natives.failed.kinds && !c->options.search.known);
    if (!t->is_announced || (has_run && f->stage == CATCH_SHOW))
        return;
    const struct catch_seen seen = has_run ? catch_seen_of(f) : catch_seen_of_symptom(&t->natives.failed.kind->symptom);
    c->options.seen(c->options.context, test, &seen);
}

bool results_take(struct catch *c, const struct job *job, struct job_result *r, struct drd_error *e)
{
    bool is_taken = true;
    if (job->kind == JOB_RECORD && r->result.has_error) {
        char path[PATH_MAX];
        job_found_path(c, job, path);
        job_error_keep(&c->test[job->test], r->result.note, path, r);
    }
    error_take(&c->test[job->test], r->error);
    if (job->kind == JOB_NATIVE)
        natives_take(&c->test[job->test], r);
    else if (job->kind == JOB_STRESS)
        stress_take(c->test[job->test].target, &r->stress, r->tally.seconds);
    else if (job->kind == JOB_ORDER)
        order_take(c, job->test, &r->order);
    else if (job_is_search(job))
        is_taken = runs_take(c, job, r, e);
    else
        failure_take(c, job, r);
    if (c->is_ending) /* A failure may have turned out to be known. */
        native_findings_add(c, job->test);
    test_settle(c, job->test);
    first_failure_announce(c, job->test);
    return is_taken;
}

/* ---- the end of the search ---- */

/* Whether a better finding of its test is of the same check. A long pause can fail most checks of a test, so `any_note`
 * lets one note stand for another too. */
static bool adds_nothing(const struct catch *c, const struct catch_failure *f, bool any_note)
{
    if (f->stage != CATCH_RANKED || f->is_warning)
        return false;
    if (match_is_sure(f->match))
        return f != target_failure(c, f->test);

    const bool is_note = catch_rank(c, f) == CATCH_RANK_NOTE;
    for (const struct catch_failure *other = c->failure; other < c->failure + c->failures; other++) {
        const bool is_rival = other != f && other->test == f->test && other->match == f->match;
        if (!is_rival || other->is_warning || other->stage == CATCH_DROPPED || !catch_is_before(c, other, f))
            continue;
        const bool has_place = text_is(other->symptom.place, f->symptom.place);
        const bool has_fingerprint = text_is(other->result.fingerprint, f->result.fingerprint);
        const bool is_alike = any_note && !other->is_known && catch_rank(c, other) == CATCH_RANK_NOTE;
        if ((has_place && has_fingerprint) || (is_note && (is_alike || (has_place && *f->symptom.place))))
            return true;
    }
    return false;
}

/* The search ended before a native run did, so DRD cannot tell a hang from a slow run. */
static void unended_note(const struct catch *c, struct catch_test *t)
{
    if (!catch_lacks_native_end(t) || c->stopped_by)
        return;
    const struct tally_kind hang = {.symptom = t->natives.overrun.symptom};
    const bool is_explained =
        catch_has_run_like(c, (size_t)(t - c->test), &hang) || catch_lists_native(c, &hang.symptom);
    char *why = xasprintf("no native run ended, and one was stopped after %.0f s: it hangs or is slow; raise --for",
                          t->natives.waited);
    if (t->natives.is_overdue && !is_explained)
        error_take(t, why);
    note_take(t, why);
}

/* No later run has confirmed the violation, so the test has neither passed nor failed. */
static void possible_note(struct catch *c, size_t test)
{
    struct catch_test *t = &c->test[test];
    for (size_t i = 0; i < c->failures; i++) {
        const struct catch_failure *f = &c->failure[i];
        const bool is_of_test = f->test == test || t->repeats == i + 1;
        if (is_of_test && catch_is_possible(f) && catch_is_finding(c, f))
            error_take(t, f->result.note);
    }
}

static bool has_missed_overload(const struct catch *c)
{
    bool is_wanted = false;
    for (const struct catch_test *t = c->test; t < c->test + c->tests; t++) {
        if (t->overloaded.runs)
            return false;
        is_wanted |= t->overload.is_over || (c->options.seconds && catch_passes(t) && !t->runner->is_jvm);
    }
    return is_wanted && !catch_has_faults(c);
}

void results_close(struct catch *c)
{
    c->is_ending = true;
    c->lacks_overload = has_missed_overload(c) && overload_is_forbidden();
    /* Notes of one check come first, so that no note gives way to one that goes itself. */
    for (struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (adds_nothing(c, f, false))
            f->stage = CATCH_DROPPED;
    }
    for (struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (adds_nothing(c, f, true))
            f->stage = CATCH_DROPPED;
    }
    for (size_t i = 0; i < c->tests; i++) {
        struct catch_test *t = &c->test[i];
        possible_note(c, i);
        if (t->natives.passes_in_order) {
            note_take(t, xasprintf("it fails alone, but passed %u of %u native runs after the tests before it",
                                   t->natives.passes_in_order, t->natives.passes_in_order));
            continue;
        }
        if (explore_watch_is_in_vain(&t->raft_seen))
            note_set(t, t->raft_seen.problem);
        unended_note(c, t);
        native_findings_add(c, i);
        if (catch_runs(t) && catch_outcome(c, i) == CATCH_NOT_RUN)
            note_set(t, catch_has_faults(c) ? "no run passed under faults"
                                            : "no run passed, and DRD could not repeat a failure; raise --for");
    }
}

/* A recording is best compared with a recording. */
static void top_passing_keep(const struct catch *c, const struct catch_failure *top)
{
    char directory[PATH_MAX];
    const bool has_recording = catch_is_recorded(top) && passed_renew(top->run.path);
    /* Only a shrunk run needs a twin. Any run needs some passing run. */
    const bool has_passing = catch_is_frequent(c, top) && c->test[top->test].simulated.passes;
    const bool may_simulate = !c->stopped_by && !catch_is_constant(c, top) && !has_passing;
    job_path(c, top->test, "", directory);
    if (!c->test[top->test].is_left_out && (!has_recording || top->is_shrunk))
        passing_choose(directory, top->run.path, may_simulate);
}

void results_tidy_store(struct catch *c)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->stage == CATCH_DROPPED && !f->is_native)
            unlink(f->run.path);
    }

    const struct catch_failure **all = catch_findings(c);
    size_t first = 0;
    while (all[first] && all[first]->is_native)
        first++;
    struct catch_failure *top = all[first] ? &c->failure[all[first] - c->failure] : NULL;
    if (top && (c->failures > 1 || catch_has_error(c)) && refs_renew(&top->run, NULL))
        tag_set(top);
    if (top)
        top_passing_keep(c, top);
    free(all);
}
