/* Experiments with the old build find the conditions under which it fails most often. */
#include "verify/conditions.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "account/holds.h"
#include "diagnose/delay_search.h"
#include "diagnose/diagnose.h"
#include "explore/recurrence.h"
#include "explore/search_plan.h"
#include "runner/runner.h"
#include "simulate/plan_holds.h"
#include "simulate/simulate.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"
#include "verify/check.h"
#include "verify/stopping.h"

#define BUSY_DELAY (100 * MILLISECOND) /* A busy machine delays a thread for so long. */
#define PILOT_RUNS 6
/* Another bug may fail the old build in four runs of five. It fails so many runs in less than 1% of cases. */
#define TRIAL_RUNS STOPPING_PASSES_LEAST
#define PILOT_FIRST CASE_RUNS_MOST /* Runs that choose the delay are no sample, so they have seeds of their own. */

/* ---- the old build ---- */

bool old_build_open(struct old_build *b, const char *run, const struct verify_options *o, struct drd_error *e)
{
    b->options = o;
    b->copies = xasprintf("%s/old", o->scratch);
    if (!shrink_origin_read(&b->origin, run, e))
        return false;
    relocation_find(&b->relocation, &b->origin);

    struct store *s = b->origin.is_recorded ? NULL : store_open(run, STORE_READ, NULL);
    const bool has_diagnosis = s && diagnosis_load(s, &b->diagnosis);
    const bool needs_holds = s && store_fact(s, HOLDS_NEEDED_FACT, NULL, 0);
    b->is_reduced = has_diagnosis || needs_holds || plan_find(&b->origin.plan, PLAN_END);
    store_close(s);
    return true;
}

void old_build_keep(const struct old_build *b)
{
    if (b->origin.is_jvm)
        programs_jars_copy(b->origin.path, b->origin.directory, b->copies);
}

bool old_build_has_moved(const struct old_build *b)
{
    return b->origin.is_foreign || *b->relocation.from;
}

/* A checkout may lack the test's directory. */
static struct explore_setting setting_of(const struct old_build *b)
{
    const struct shrink_origin *o = &b->origin;
    return (struct explore_setting){.command = b->command.word,
                                    .directory = access(o->directory, X_OK) ? NULL : o->directory,
                                    .environment = *o->environment ? o->environment : NULL,
                                    .overlay = access(b->copies, F_OK) ? NULL : b->copies,
                                    .recovery = o->recovery,
                                    .is_confined = o->is_foreign};
}

/* The simulator copies a program in Go's build directory into the store, which a confined run must not change. */
static void foreign_test_rename(struct old_build *b)
{
    char *name = xasprintf(SIMULATE_FIRST "%s", text_base_name(*b->command.word));
    if (programs_link(b->copies, name, *b->command.word)) {
        free(*b->command.word);
        *b->command.word = xasprintf("%s%s", b->copies, name);
        runner_go_parallel(&b->command);
    }
    free(name);
}

bool old_build_restore(struct old_build *b, struct drd_error *e)
{
    struct shrink_origin *o = &b->origin;
    programs_read(&b->programs, o->path);
    const uint32_t test = runner_compiles(o->command) ? programs_failed_test(o->path, &b->command, o->directory) : 0;
    if (test)
        b->programs.processes = 1;
    else
        words_add_all(&b->command, o->command);
    char directory[PATH_MAX];
    text_copy(o->directory, directory, sizeof directory);
    relocation_directory(&b->relocation, o->directory);
    relocation_command(&b->relocation, o->path, b->command.word);
    programs_restore(&b->programs, &b->relocation, b->command.word, o->directory, b->copies);
    b->has_old_programs = !access(b->copies, F_OK);

    const struct old_files_request files = {o->path,      test,           directory,    b->copies,
                                            &b->programs, &b->relocation, o->is_foreign};
    if (!old_files_restore(&b->files, &files, e))
        return false;
    if (!o->is_foreign) /* Otherwise each run would copy and pack a program that go test has built. */
        runner_go_adopt(&b->command, &(struct drd_error){0});
    else if (test)
        foreign_test_rename(b);
    relocation_link(&b->relocation, b->copies);
    b->reruns = (struct reruns){
        .subject = &b->subject, .origin = o, .allows_unchecked = true, .options = b->options, .setting = setting_of(b)};
    return true;
}

void old_build_close(struct old_build *b)
{
    reruns_close(&b->reruns);
    case_fini(&b->subject);
    words_fini(&b->command);
    programs_fini(&b->programs);
    old_files_fini(&b->files);
    shrink_origin_fini(&b->origin);
    free(b->copies);
}

/* ---- the reduced run ---- */

static void shrink_stage_see(void *context, const struct shrink_stage *stage)
{
    (void)context;
    (void)stage;
}

static void shrink_trial_see(void *context, uint64_t tries, size_t steps)
{
    const struct verify_options *o = ((const struct old_build *)context)->options;
    o->progress(o->context, "shrinking the run", tries, tries + 2 * steps + 1);
}

/* The experiments know no overlay, so they are right only if the command itself names the old build. A JVM needs none.
 */
static void delays_diagnose(struct old_build *b, const char *reduced)
{
    const struct diagnose_options o = {.jobs = b->options->jobs, .stop = b->options->stop, .only_delays = true};
    const bool is_named = !b->has_old_programs || b->programs.processes == 1;
    const bool can_run = (is_named && !b->files.restored.count) || b->origin.is_jvm;
    if (can_run && plan_delays(&b->subject.plan) && diagnose(reduced, &o, &(struct drd_error){0})) {
        struct store *run = store_open(reduced, STORE_READ, NULL);
        if (run)
            diagnosis_load(run, &b->diagnosis);
        store_close(run);
    }
}

/* If the old build does not fail again, the plan stays as it is. A recording has none. */
static bool plan_reduce(struct old_build *b, struct drd_error *e)
{
    const struct shrink_options o = {.setting = setting_of(b),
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
        plan_fini(&b->subject.plan);
        b->subject.plan = plan_copy(&r.plan);
        b->subject.seed = r.seed;
        delays_diagnose(b, path);
    }
    b->shrinking_runs += (unsigned)r.tries;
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

static bool fails_again(struct old_build *b, const struct variant *v, bool *does, struct drd_error *e)
{
    struct tally t = {0};
    const bool is_good = reruns_run(&b->reruns, v, 1, RERUN_ALL, &t, e);
    *does = t.same > 0;
    return is_good;
}

struct adoption {
    struct old_build *build;
    struct drd_error *e;
};

/* The case keeps the plan if the old build fails with it. */
static enum delay_result plan_adopt(void *context, struct plan plan)
{
    const struct adoption *a = context;
    struct verify_case *c = &a->build->subject;
    struct plan before = c->plan;
    bool is_repeated;
    c->plan = plan;
    const bool is_good = fails_again(a->build, &(struct variant){0}, &is_repeated, a->e);
    c->plan = is_repeated ? plan : before;
    plan_fini(is_repeated ? &before : &plan);
    if (!is_good)
        return DELAY_UNKNOWN;
    return is_repeated ? DELAY_FAILS : DELAY_SURVIVED;
}

/* The diagnosis has found the visit of each hold. */
static bool sleeps_adopt(struct old_build *b, struct drd_error *e)
{
    const struct diagnosis *d = &b->diagnosis;
    const struct plan *holds = &b->subject.plan;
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

static bool threshold_find(struct old_build *b, uint64_t *fails, struct drd_error *e)
{
    struct verify_case *c = &b->subject;
    const struct diagnosis *d = &b->diagnosis;
    if (d->fails_ns && !strcmp(d->delay[0].place, plan_longest(&c->plan)->words)) {
        c->survived = d->survives_ns;
        *fails = d->fails_ns;
        return true;
    }
    *fails = plan_longest_ns(&c->plan);
    b->reruns.stage = "shortening the delay";
    return case_is_of_jvm(c) || reruns_bisect(&b->reruns, 1, UINT_MAX, &c->survived, fails, e);
}

/* If the first runs all fail as they should, the others could not outvote them. */
static bool delay_is_fit(struct old_build *b, bool *is_fit, struct drd_error *e)
{
    struct variant v[PILOT_RUNS] = {{0}};
    struct tally t = {0};
    const unsigned first = case_is_of_jvm(&b->subject) ? 1 : PILOT_RUNS / 2;
    for (unsigned i = 1; i < PILOT_RUNS; i++)
        v[i].number = PILOT_FIRST + i;
    if (!reruns_run(&b->reruns, v, first, RERUN_ALL, &t, e))
        return false;
    if (t.same < first && !reruns_run(&b->reruns, v + first, PILOT_RUNS - first, RERUN_ALL, &t, e))
        return false;
    *is_fit = t.same > t.other + t.unknown;
    return true;
}

/* A cure must survive the delay of a busy machine, and twice the delay that failed. It need not survive any delay: a
 * test that polls gives up some time. A delay that causes other failures is too long. */
static bool delay_choose(struct old_build *b, uint64_t fails, struct drd_error *e)
{
    struct plan *plan = &b->subject.plan;
    const uint64_t candidate[] = {MAX(2 * fails, BUSY_DELAY), MAX(2 * fails, 10 * MILLISECOND),
                                  MAX(2 * fails, MILLISECOND)};
    const uint64_t own = plan_longest_ns(plan);
    bool is_fit = false;
    b->reruns.stage = "lengthening the delay";
    for (size_t i = 0; i < sizeof candidate / sizeof *candidate && !is_fit; i++) {
        if (i && candidate[i] == candidate[i - 1])
            continue;
        plan_delays_scale(plan, candidate[i]);
        if (!delay_is_fit(b, &is_fit, e))
            return false;
    }
    if (!is_fit)
        plan_delays_scale(plan, own);
    return true;
}

/* ---- the plans ---- */

static void plan_begin(struct old_build *b, struct plan plan)
{
    struct verify_case *c = &b->subject;
    plan_fini(&c->plan);
    c->plan = plan;
    c->seed = b->origin.seed;
    c->variation = VARY_SEED;
    c->varies_clock = false;
    c->anchors = 0;
}

static void lines_anchor(struct old_build *b)
{
    processes_forget(&b->subject.plan, &b->programs);
    programs_anchor(&b->programs, &b->diagnosis, &b->subject);
}

/* Of several delays that were never reduced, a cured test need not survive all at once. */
bool conditions_own(struct old_build *b)
{
    const struct plan *own = &b->origin.plan;
    const size_t delays = plan_delays(own);
    if (!delays || (delays > 1 && !b->is_reduced) || plan_count(own, plan_draws_delays))
        return false;

    const uint64_t longest = b->options->delay ? b->options->delay : MAX(2 * b->diagnosis.fails_ns, BUSY_DELAY);
    plan_begin(b, plan_copy(own));
    if (plan_longest_ns(own) > longest)
        plan_delays_scale(&b->subject.plan, longest);
    plan_widen(&b->subject, b->origin.world);
    lines_anchor(b);
    return true;
}

static bool is_at_line(const struct plan_step *s)
{
    return plan_is_scheduling(s) || s->kind == PLAN_SLEEP;
}

/* A recording has no plan, so it gets that of a search's first run. */
static struct plan recording_plan(const struct shrink_origin *o)
{
    const struct search_plan wanted = {.limit = MAX(SEARCH_LIMIT, 4 * o->world / SECOND)};
    struct plan plan = {0};
    char *text = search_plan_text(&wanted, 1);
    plan_read(&plan, text, NULL);
    free(text);
    return plan;
}

/* Faults inside a process are delays too. A JVM's sleeps are few, and each run without them would take seconds. */
bool conditions_plain(struct old_build *b)
{
    const struct shrink_origin *o = &b->origin;
    const bool needs_delays = b->is_reduced && plan_delays(&o->plan);
    const bool keeps_delays = needs_delays || plan_has_inside(&o->plan) || plan_is_few_java_sleeps(&o->plan);
    if (keeps_delays || runner_compiles(b->command.word))
        return false;

    if (o->is_recorded) {
        plan_begin(b, recording_plan(o));
        b->subject.seed = 1;
    } else {
        plan_begin(b, b->is_reduced ? plan_copy(&o->plan) : plan_without(&o->plan, is_at_line));
    }
    plan_widen(&b->subject, o->world);
    b->subject.varies_clock = plan_find(&b->subject.plan, PLAN_START) != NULL;
    return true;
}

/* ns from the start of the failed run to the event that names its failure; 0: there is no such event. A test program
 * that runs alone does not repeat the time that its runner took. */
static uint64_t failure_time(const struct old_build *b)
{
    const struct triage_result *r = &b->origin.result;
    const char *event = *r->rule_event || r->kind != TRIAGE_VIOLATION ? r->rule_event : r->event;
    struct store *run = *event ? store_open(b->origin.path, STORE_READ, NULL) : NULL;
    const struct store_process *process = NULL;
    size_t count = 0;
    uint32_t number;
    uint64_t sequence;
    uint64_t time = 0;
    uint64_t begin = UINT64_MAX;
    const bool has_time =
        run && event_find(run, event, &number, &sequence, NULL) && stream_time(run, number, sequence, &time, NULL);
    if (has_time && store_processes(run, &process, &count, NULL)) {
        const struct store_process *own = store_process_find(process, count, number);
        begin = own && b->programs.processes == 1 ? own->start : store_processes_begin(process, count);
    }
    store_close(run);
    return time > begin ? time - begin : 0;
}

/* A test's own check needs a test that passed, but Raft's rules can be checked in any part of a run. With other seeds
 * the failure may come an election or two later. A wrong length costs only time, since the old build gets it too. */
bool conditions_short(struct old_build *b)
{
    const bool has_end = plan_find(&b->origin.plan, PLAN_END);
    const uint64_t failed = !has_end && case_failure_is_of_raft(&b->subject.failure) ? failure_time(b) : 0;
    const uint64_t length = (2 * failed + SECOND / 2) / MILLISECOND * MILLISECOND;
    const bool saves_half = 2 * length <= b->origin.world;
    if (!failed || !saves_half || !conditions_plain(b))
        return false;
    plan_append(&b->subject.plan, &(struct plan_step){.kind = PLAN_END, .at = length});
    return true;
}

static void repetition_begin(struct old_build *b)
{
    const struct shrink_origin *o = &b->origin;
    plan_begin(b, o->is_recorded ? recording_plan(o) : plan_copy(&o->plan));
    plan_widen(&b->subject, o->world);
    lines_anchor(b);
    b->reruns.stage = "running the old build";
}

struct trial {
    const struct shrink_origin *origin;
    bool has_run; /* A run has shown that the test works here. */
    struct verify_example failure;
};

/* A broken rule needs a cluster that runs. A hang may get another name in the simulator. */
static bool trial_see(void *context, const struct rerun *run, struct drd_error *e)
{
    struct trial *t = context;
    const struct triage_result *old = &t->origin->result;
    const struct triage_result *now = &run->outcome->result;
    const bool is_alike = text_is(old->title, now->title) || text_is(old->fingerprint, run->failure.fingerprint) ||
                          (old->kind == TRIAGE_HANG && now->kind == TRIAGE_HANG);
    (void)e;
    t->has_run = !*run->failure.fingerprint || case_failure_is_of_raft(&run->failure) || is_alike ||
                 recurrence_is(t->origin, now);
    example_fill(&t->failure, &run->failure, now, run->path);
    return true;
}

/* If the test lacks something of the job's machine, both builds fail. That is neither the old failure nor a new one. */
bool old_build_try(struct old_build *b, struct drd_error *e)
{
    struct trial trial = {.origin = &b->origin};
    struct tally t = {0};
    bool is_good = true;
    repetition_begin(b);
    b->reruns.see = trial_see;
    b->reruns.context = &trial;
    for (unsigned i = 0; is_good && !trial.has_run && i < TRIAL_RUNS; i++)
        is_good = reruns_range(&b->reruns, i, i + 1, 0, RERUN_ALL, &t, e);
    b->reruns.see = NULL;
    reruns_close(&b->reruns);
    if (!is_good || trial.has_run || t.unplaced)
        return is_good;
    return error_set(e, DRD_EXIT_CANNOT, "the old build does not run in %.200s as it did in the failed run: %s",
                     b->origin.directory, t.runs ? trial.failure.shown : t.why);
}

/* A recording has no seed that is known to fail. */
bool conditions_repeat(struct old_build *b, bool *is_repeated, struct drd_error *e)
{
    const struct shrink_origin *o = &b->origin;
    struct tally t = {0};
    repetition_begin(b);
    const bool is_good = reruns_range(&b->reruns, 0, o->is_recorded ? PILOT_RUNS : 1, 0, RERUN_UNTIL_SAME, &t, e);
    *is_repeated = t.same > 0;
    return is_good;
}

bool conditions_pilot(struct old_build *b, unsigned *failed, struct drd_error *e)
{
    struct variant v[PILOT_RUNS] = {{0}};
    struct tally t = {0};
    for (unsigned i = 1; i < PILOT_RUNS; i++)
        v[i].number = PILOT_FIRST + i;
    repetition_begin(b);
    bool is_good = reruns_run(&b->reruns, v, 1, RERUN_ALL, &t, e);
    if (is_good && t.same)
        is_good = reruns_run(&b->reruns, v + 1, PILOT_RUNS - 1, RERUN_ALL, &t, e);
    reruns_close(&b->reruns);
    *failed = t.same;
    return is_good;
}

bool conditions_shrink(struct old_build *b, bool *is_repeated, struct drd_error *e)
{
    struct verify_case *c = &b->subject;
    uint64_t fails = 0;
    plan_begin(b, plan_copy(&b->origin.plan));
    if (!b->is_reduced && !plan_reduce(b, e))
        return false;

    plan_widen(c, b->origin.world);
    b->reruns.stage = "running the old build";
    if (!sleeps_adopt(b, e))
        return false;
    lines_anchor(b);
    if (!fails_again(b, &(struct variant){0}, is_repeated, e))
        return false;
    if (!plan_delays(&c->plan))
        return true;

    if (*is_repeated && !threshold_find(b, &fails, e))
        return false;
    if (*is_repeated && !b->options->delay)
        return delay_choose(b, fails, e);
    plan_delays_scale(&c->plan, b->options->delay ? b->options->delay : 2 * plan_longest_ns(&c->plan));
    return true;
}
