/* Which job is next. The test that has had the least time gets a slice, and experiments wait until every test has had
 * its runs. */
#include "catch/job.h"

#include "catch/target.h"
#include "util/rates.h"

#define SLICE_SECONDS 5
#define FEW_RUNS 3 /* that each test gets before one gets MANY_RUNS */
#define MANY_RUNS 32
#define PATIENCE_LEAST 5      /* seconds for a first run, however many tests share the time */
#define PATIENCE_RUNS 10      /* a run may take this many times as long as its test's usual one */
#define PATIENCE_MOST 900     /* without a time limit */
#define SIMULATED_FIRST 24    /* runs before the first recording */
#define RECORDED_PART 4       /* recordings get a quarter of --runs */
#define RUN_PATIENCE_LEAST 20 /* seconds */
#define BESIDE_TRIALS 10 /* A JVM for one run costs as much as many trials, so such runs get a tenth of the time. */
#define JVM_SECONDS 2    /* for a native run, at least */
#define SWEPT_SHARES 8   /* A test whose places have all been tried gets less time. */
#define TRIALS_PER_RECORDING 100
#define PROOF_RUNS                                                                                                     \
    (PROOF_RUNS_LEAST + 2 * RATES_RUNS_LEAST) /* that it takes to reduce and prove the sleeps of a batch */
#define PROOF_RUNS_LEAST 3                    /* to reduce them */
#define PROOF_SECONDS 60                      /* by which more runs than those may exceed the time limit */
#define LEAD_SHARES 3                         /* of the time, for a test that is close to a finding */
#define NATIVE_RUNS_MOST 40
#define NATIVE_OVERRUNS 3
#define NATIVE_PATIENCE 20     /* seconds */
#define NATIVE_LATE_SECONDS 20 /* for a test whose search is over */
#define CHECK_SECONDS 60
#define CHECK_HANG_SECONDS 15
#define WEIGH_RUNS 30
#define WEIGH_LEAST 10    /* seconds */
#define SHRINK_LEAST 3    /* seconds */
#define KEEP_SECONDS 2    /* to pack and explain a run, about */
#define PATCH_LEAST 15    /* seconds, for a build and some runs */
#define PATCH_REPORTED 60 /* seconds; a large project takes that long to build */
#define PATCH_MOST 90
#define SHRINK_RUNS_LEAST 10

static double least(double a, double b)
{
    return a < b ? a : b;
}

static double most(double a, double b)
{
    return a > b ? a : b;
}

bool job_is_search(const struct job *job)
{
    return job->kind < JOB_CONFIRM;
}

bool job_is_real_search(const struct job *job)
{
    return job_is_search(job) && job->kind != JOB_SIMULATE && job->kind != JOB_BATCH;
}

/* A runner starts the tests of a suite one after the other, so they may all use the same port. Overload has its
 * own ports, but it would slow a native run down. */
bool job_needs_machine(const struct job *job)
{
    return job->records || job_is_real_search(job) || job->kind == JOB_CONFIRM || job->kind == JOB_COMPARE ||
           job->kind == JOB_PATCH;
}

static double run_seconds(const struct catch_test *t)
{
    return catch_runs(t) ? (t->simulated.seconds + t->recorded.seconds) / (double)catch_runs(t) : 0;
}

/* ---- the checks that give a failure its rank ---- */

/* The time goes to the failure that CI saw, as long as there is hope for it. */
static bool is_put_off(const struct catch *c, const struct catch_failure *f)
{
    if (!target_excludes(c, f) || f->stage < CATCH_COMPARE || c->is_ending)
        return false;
    return !c->test[f->test].is_over && !catch_is_out_of_time(c) && !target_is_settled(c, f->test);
}

static const struct catch_failure *unranked_of(const struct catch *c, const struct catch_test *t)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->stage < CATCH_RANKED && &c->test[f->test] == t && !is_put_off(c, f))
            return f;
    }
    return NULL;
}

static struct job check_job(const struct catch *c, const struct catch_failure *f)
{
    const struct catch_test *t = &c->test[f->test];
    size_t waiting = 0;
    for (size_t i = 0; i < c->failures; i++)
        waiting += c->failure[i].stage < CATCH_RANKED;
    const bool yields = target_excludes(c, f) && target_failure(c, f->test);
    const double share = catch_seconds_left(c) / (double)(waiting + 1) / (yields ? 3 : 1);

    struct job job = {.kind = JOB_WEIGH, .test = f->test, .failure = (size_t)(f - c->failure)};
    double seconds = least(most(WEIGH_LEAST, WEIGH_RUNS * run_seconds(t)), CHECK_SECONDS);
    if (f->stage == CATCH_CONFIRM && share >= 1) {
        job.kind = JOB_CONFIRM;
        job.runs = t->native.runs < CATCH_NATIVE_RUNS ? CATCH_NATIVE_RUNS - t->native.runs : 1;
        seconds = f->result.kind == TRIAGE_HANG ? CHECK_HANG_SECONDS : CHECK_SECONDS;
    } else if (f->stage == CATCH_CONTROL && share >= 1) {
        job.kind = JOB_CONTROL;
        job.runs = CATCH_CONTROL_RUNS - 1;
        seconds = CHECK_SECONDS;
    } else if (f->stage == CATCH_COMPARE && (share >= 2 * CATCH_COMPARE_SECONDS || f->is_known)) {
        job.kind = JOB_COMPARE;
        job.runs = t->native.runs < CATCH_NATIVE_RUNS ? CATCH_NATIVE_RUNS - t->native.runs : 1;
        seconds = CHECK_SECONDS;
    }
    job.seconds = (uint64_t)least(seconds, share);
    return job;
}

/* ---- simulations and recordings ---- */

uint64_t catch_simulated_most(const struct catch *c, const struct catch_test *t)
{
    const uint64_t runs = c->options.runs;
    if (catch_has_faults(c))
        return runs;
    if (t->trials.are_possible)
        return runs - runs / TRIALS_PER_RECORDING;
    if (runs < RECORDED_PART)
        return runs > 1 ? runs - 1 : runs;
    return runs - runs / RECORDED_PART;
}

static bool has_simulated_all(const struct catch *c, const struct catch_test *t)
{
    return t->skips_simulator || (c->options.runs && t->searched >= catch_simulated_most(c, t));
}

static bool is_recording_due(const struct catch *c, const struct catch_test *t)
{
    if (catch_has_faults(c)) /* Only the simulator injects them. */
        return false;
    if (t->is_over || catch_is_out_of_time(c))
        return catch_chases(c, t, WAY_RECORDED);
    if (has_simulated_all(c, t))
        return true;
    if (ways_lacking_runs(c, t, WAY_RECORDED))
        return !t->chases || way_is_due(c, t, WAY_RECORDED, 0);
    if (t->overruns && !t->simulated.runs) /* The test may be too slow in the simulator. */
        return t->recorded.seconds < t->simulated.seconds;

    if (t->trials.are_possible)
        return (t->recorded.seconds + t->natives.slowest) * BESIDE_TRIALS < t->simulated.seconds && t->native.passes;

    const bool has_runs_left = !c->options.runs || t->recordings * (RECORDED_PART - 1) < t->searched;
    const bool is_behind = has_runs_left && way_is_due(c, t, WAY_RECORDED, 0);
    const bool is_early = !c->options.seconds || c->seconds < (double)c->options.seconds / 2;
    const uint64_t first = target_symptom(t) && is_early ? CATCH_SWEEP_RUNS : SIMULATED_FIRST;
    if (t->searched < first || !is_behind)
        return false;
    /* A recording really waits where the simulator skips time, so it may cost more than all runs so far. */
    const double waits = (double)t->world / 1e9 / (double)t->searched;
    return t->recordings || waits < t->simulated.seconds;
}

/* A test that has failed natively is close to a finding with a run. So is one in which a node broke a rule. */
static bool has_lead(const struct catch *c, const struct catch_test *t)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->is_warning && f->stage == CATCH_RANKED && &c->test[f->test] == t)
            return true;
    }
    return t->natives.failed.kinds && !t->overruns;
}

static double seconds_of(const struct catch *c, const struct catch_test *t)
{
    const double recorded = t->recorded.seconds + t->overloaded.processor;
    const double others = t->checking + (t->target ? t->target->stress.processor : 0);
    const double seconds = catch_has_faults(c) ? t->debt : t->simulated.seconds + recorded + others;
    if (t->trials.is_swept && t->trials.are_possible)
        return seconds * SWEPT_SHARES;
    return has_lead(c, t) ? seconds / LEAD_SHARES : seconds;
}

/* Slices start with one run and double, so that every test has run before any runs often. */
static uint64_t slice_runs(const struct catch *c, const struct catch_test *t, unsigned width)
{
    if (!t->searched)
        return 1;
    const double fitting = SLICE_SECONDS * (double)t->searched / most(t->simulated.seconds, 1e-3);
    double runs = most(least((double)t->searched, fitting * width), width);
    if (c->options.runs)
        runs = least(runs, (double)(catch_simulated_most(c, t) - t->searched));
    return (uint64_t)runs;
}

/* A first run gets its test's share of the time, so that a slow test cannot keep the others from running. If all tests
 * are slow, those that have ended or overrun show it. */
static double patience_of(const struct catch *c, const struct catch_test *t, unsigned overruns)
{
    if (!c->options.seconds)
        return PATIENCE_MOST;

    double usual = 0;
    size_t ended = 0;
    size_t overrun = 0;
    for (const struct catch_test *other = c->test; other < c->test + c->tests; other++) {
        usual += run_seconds(other);
        ended += catch_runs(other) > 0;
        overrun += other != t && other->overruns && !catch_runs(other);
    }
    const double limit = (double)c->options.seconds;
    const double share = most(limit * c->options.jobs / (double)c->tests, least(PATIENCE_LEAST, limit / 4));
    const double patience = most(share, ended ? 2 * usual / (double)ended : share * (double)overrun);
    const double first = most(patience, PATIENCE_RUNS * run_seconds(t));
    return most(1, first * (double)(1U << (overruns < 8 ? overruns : 8)));
}

/* One simulated run may take half of the time, or much longer than the test's other runs. The search then goes on with
 * the next run, or with recordings. Faults leave no such choice, and make the length of runs vary. */
static unsigned run_patience(const struct catch *c, const struct catch_test *t)
{
    if (!c->options.seconds || catch_has_faults(c))
        return 0;
    const double half = (double)c->options.seconds / 2;
    const double usual = t->simulated.runs ? t->simulated.seconds / (double)t->searched : half;
    return (unsigned)least(PATIENCE_MOST,
                           most(least(PATIENCE_RUNS * usual, half), least(RUN_PATIENCE_LEAST, 2 * half)));
}

/* ---- native runs ---- */

static bool has_failed(const struct catch *c, const struct catch_test *t)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (&c->test[f->test] == t && !f->is_known && !f->has_passed)
            return true;
    }
    return t->natives.failed.kinds > 0;
}

static uint64_t natives_wanted(const struct catch *c, const struct catch_test *t)
{
    const uint64_t runs = c->options.runs;
    if (t->is_skipped || t->is_excluded)
        return 0;
    if (catch_has_faults(c))
        return t->is_left_out;
    if (t->is_answered && !catch_has_open_rank(c))
        return 0;
    if (t->natives.failed.kinds || (t->is_over && has_failed(c, t)))
        return t->native.seconds < NATIVE_LATE_SECONDS || !t->is_over ? CATCH_NATIVE_RUNS : 0;
    if (target_symptom(t) && t->native.passes) /* Stress finds more in the same time. */
        return FEW_RUNS;
    if (!runs)
        return NATIVE_RUNS_MOST;
    return (uint64_t)most(least((double)runs, CATCH_NATIVE_RUNS), least((double)runs / 10, NATIVE_RUNS_MOST));
}

/* A test that has failed under DRD, if only after a long pause, is the most likely to fail natively. */
static double machine_seconds_of(const struct catch *c, const struct catch_test *t)
{
    const double seconds = t->native.seconds + t->recorded.seconds + t->overloaded.seconds;
    return has_failed(c, t) ? seconds / LEAD_SHARES : seconds;
}

/* Such a test leaves the processors to the others. */
static bool mostly_waits(const struct catch_test *t)
{
    return t->native.seconds > 0 ? 2 * t->native.processor < t->native.seconds : !t->skips_simulator || t->searched;
}

/* A test with such a failure cannot pass, so nobody needs to wait for a run that may hang. */
static bool has_failure_to_count(const struct catch *c, const struct catch_test *t)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (&c->test[f->test] == t && (f->stage < CATCH_RANKED ? !f->is_known : catch_counts(c, f)))
            return true;
    }
    return false;
}

static bool awaits_native_end(const struct catch *c, const struct catch_test *t)
{
    return catch_passes(t) && !t->native.runs && !has_failure_to_count(c, t);
}

/* Until a native run has passed, only the passes under DRD tell a slow one from one that hangs. It must not block the
 * machine for long. */
static double native_patience(const struct catch *c, const struct catch_test *t)
{
    const double share = patience_of(c, t, t->natives.overruns);
    if (awaits_native_end(c, t) && !c->options.seconds)
        return catch_real_limit(t, CATCH_HANG_MARGIN);
    if (awaits_native_end(c, t))
        return most(least(catch_real_limit(t, CATCH_HANG_MARGIN), share), catch_real_limit(t, CATCH_OVERDUE_MARGIN));
    const double usual = most(NATIVE_PATIENCE, PATIENCE_RUNS * run_seconds(t)) * (1U << 2 * t->natives.overruns);
    return most(least(usual, share), 3 * catch_simulated_length(t));
}

static bool is_native_due(const struct catch *c, const struct catch_test *t)
{
    /* The simulator goes first, and tells how long a run is. But it may not reach every test. */
    const bool is_late = c->options.seconds && c->seconds > SLICE_SECONDS && !t->skips_simulator;
    const bool goes_first = (is_late || t->target) && !t->trials.are_possible;
    const bool has_begun = t->searched || t->recordings || t->overruns || goes_first;
    const bool may_retry = awaits_native_end(c, t) || (!t->is_over && t->natives.overruns < NATIVE_OVERRUNS);
    const bool deserves_retry = may_retry && !unranked_of(c, t);
    const bool is_hopeless = t->natives.is_over || (t->natives.overruns && !t->native.runs && !deserves_retry);
    if (!has_begun || is_hopeless || t->native.runs >= natives_wanted(c, t))
        return false;
    if (c->options.seconds && 2 * catch_simulated_length(t) > (double)c->options.seconds - c->seconds)
        return false;
    if (t->trials.are_possible && t->simulated.runs && (t->native.runs || (!has_failed(c, t) && !t->is_over)))
        return (t->native.processor + JVM_SECONDS) * BESIDE_TRIALS < t->simulated.seconds;
    return t->is_over || !t->native.seconds || way_is_due(c, t, WAY_NATIVE, 0);
}

/* ---- the search ---- */

struct turn {
    const struct catch_test *test; /* NULL: nobody's */
    double seconds;
    struct job job;
};

static void turn_offer(struct turn *turn, const struct catch_test *t, double seconds, struct job job)
{
    if (!turn->test || seconds < turn->seconds)
        *turn = (struct turn){t, seconds, job};
}

static bool lacks_few_runs(const struct catch_test *t)
{
    return !t->is_over && !t->is_busy && !t->overruns && t->searched + t->recordings < FEW_RUNS;
}

/* False: no job on the real machine is due. */
static bool real_job_choose(const struct catch *c, size_t test, struct job *job)
{
    static const enum job_kind kind_of[CATCH_WAYS] = {
        [WAY_RECORDED] = JOB_RECORD, [WAY_OVERLOADED] = JOB_OVERLOAD, [WAY_NATIVE] = JOB_NATIVE};
    const struct catch_test *t = &c->test[test];
    const bool may_search = !catch_is_out_of_time(c);
    const bool is_due[CATCH_WAYS] = {[WAY_RECORDED] = !unranked_of(c, t) && is_recording_due(c, t),
                                     [WAY_OVERLOADED] = !unranked_of(c, t) && overload_is_due(c, test),
                                     [WAY_NATIVE] = may_search && is_native_due(c, t)};
    if (may_search && order_is_due(c, test)) {
        job->kind = JOB_ORDER;
        return true;
    }
    if (may_search && t->target && stress_is_due(c, test, is_due[WAY_NATIVE] || is_due[WAY_RECORDED])) {
        job->kind = JOB_STRESS;
        return true;
    }

    enum catch_way best = WAY_SIMULATED;
    for (enum catch_way way = WAY_NATIVE; way > WAY_SIMULATED; way--) {
        if (is_due[way] && (best == WAY_SIMULATED || way_machine_use(c, t, way) < way_machine_use(c, t, best)))
            best = way;
    }
    if (best == WAY_SIMULATED)
        return false;
    job->kind = kind_of[best];
    job->chases = ways_lacking_runs(c, t, best) > 0;
    return true;
}

static bool job_mostly_waits(const struct catch_test *t, const struct job *job)
{
    switch (job->kind) {
    case JOB_STRESS: return stress_mostly_waits(t);
    case JOB_OVERLOAD: return overload_mostly_waits(t);
    case JOB_RECORD: return t->native.runs && mostly_waits(t);
    default: return job_needs_machine(job) && mostly_waits(t);
    }
}

/* False: the test has no job that can start now. */
static bool test_job_choose(const struct catch *c, const struct job_room *room, size_t test, struct job *job)
{
    const struct catch_test *t = &c->test[test];
    const struct catch_failure *f = unranked_of(c, t);
    if (f && !t->is_busy) {
        *job = check_job(c, f);
        return room->has_machine || !job_needs_machine(job);
    }

    *job = (struct job){.kind = t->trials.are_possible ? JOB_BATCH : JOB_SIMULATE, .test = test};
    if (c->is_ending || c->stopped_by)
        return false;
    if (room->has_machine && real_job_choose(c, test, job))
        return true;
    return !catch_is_out_of_time(c) && !t->is_busy && !t->is_over && !has_simulated_all(c, t);
}

/* Offers the test's next job that needs a slot, or that can run beside the slots. */
static void jobs_offer(const struct catch *c, const struct job_room *room, size_t test, struct turn *in_slot,
                       struct turn *beside)
{
    const struct catch_test *t = &c->test[test];
    struct job job;
    if (!test_job_choose(c, room, test, &job))
        return;
    if (job_mostly_waits(t, &job))
        turn_offer(beside, t, job_is_search(&job) ? machine_seconds_of(c, t) : 0, job);
    else
        turn_offer(in_slot, t, seconds_of(c, t) + (job.kind == JOB_NATIVE ? t->native.seconds : 0), job);
}

/* With fewer tests than jobs, a test gets several. */
static unsigned width_of(const struct catch *c, const struct job_room *room, const struct job *job)
{
    size_t active = 0;
    for (size_t i = 0; i < c->tests; i++)
        active += (!c->test[i].is_over && !catch_is_out_of_time(c)) || c->test[i].is_busy || i == job->test;
    if (job->kind != JOB_SIMULATE && job->kind != JOB_SHRINK && job->kind != JOB_WEIGH)
        return 1;
    return (unsigned)least(most(1, (double)c->options.jobs / (double)active), room->slots);
}

/* A test that was offered a run beside the slots may still deserve the slot more. */
static bool has_least_time(const struct catch *c, const struct turn *turn)
{
    for (const struct catch_test *t = c->test; t < c->test + c->tests; t++) {
        const bool may_simulate = !t->is_over && !t->is_busy && !has_simulated_all(c, t);
        if (t != turn->test && may_simulate && seconds_of(c, t) < turn->seconds)
            return false;
    }
    return true;
}

static bool search_choose(const struct catch *c, const struct job_room *room, struct job *job)
{
    struct turn in_slot = {0};
    struct turn of_many = {0};
    struct turn beside = {0};
    bool is_any_behind = false;
    for (size_t i = 0; i < c->tests; i++)
        is_any_behind |= lacks_few_runs(&c->test[i]);
    for (size_t i = 0; i < c->tests; i++) {
        const bool can_wait = is_any_behind && catch_runs(&c->test[i]) >= MANY_RUNS;
        jobs_offer(c, room, i, can_wait ? &of_many : &in_slot, &beside);
    }
    if (!in_slot.test)
        in_slot = of_many;

    /* Tests that mostly wait would otherwise never leave the machine to one that computes. */
    const bool is_machine_wanted = in_slot.test && job_needs_machine(&in_slot.job) && has_least_time(c, &in_slot);
    const bool runs_beside = beside.test && !is_machine_wanted;
    if (!runs_beside && (!in_slot.test || !room->slots))
        return false;

    const struct catch_test *t = runs_beside ? beside.test : in_slot.test;
    *job = runs_beside ? beside.job : in_slot.job;
    job->width = runs_beside ? 0 : width_of(c, room, job);
    if (job->kind == JOB_NATIVE) {
        job->runs = (uint64_t)least(most(1, (double)t->native.runs), (double)(natives_wanted(c, t) - t->native.runs));
        job->seconds = (uint64_t)native_patience(c, t);
    } else if (job->kind == JOB_STRESS) {
        job->seconds = (uint64_t)(2 * stress_options_of(c, job->test).limit);
    } else if (job->kind == JOB_OVERLOAD) {
        job->seconds = (uint64_t)(2 * overload_options_of(c, job->test).limit);
    } else if (job->kind == JOB_ORDER) {
        job->seconds = order_seconds(c, job->test);
    } else if (job->kind == JOB_BATCH) {
        job->runs = c->options.runs ? catch_simulated_most(c, t) - t->searched : INT_MAX;
        job->seconds = (uint64_t)patience_of(c, t, t->overruns);
    } else if (job_is_search(job)) {
        job->runs = job->kind == JOB_SIMULATE ? slice_runs(c, t, job->width) : 1;
        job->seconds = (uint64_t)patience_of(c, t, t->overruns);
        job->patience = run_patience(c, t);
        /* A recording that hangs must not delay a failure. Until a run has passed, it has no limit of its own. */
        const bool may_wait = catch_real_limit(t, 1) > 0 && !has_failure_to_count(c, t);
        if (job->kind == JOB_RECORD && has_failed(c, t) && !may_wait)
            job->seconds = (uint64_t)least((double)job->seconds, native_patience(c, t) * (t->overruns + 1));
    }
    return true;
}

/* ---- experiments ---- */

static bool has_each_test_had(const struct catch *c, uint64_t runs)
{
    for (const struct catch_test *t = c->test; t < c->test + c->tests; t++) {
        const bool has_had_batch = t->trials.batches && t->trials.are_possible && runs <= MANY_RUNS;
        const bool has_had_them = t->is_over || catch_runs(t) >= runs || has_had_batch || catch_is_out_of_time(c);
        if (!has_had_them || unranked_of(c, t))
            return false;
    }
    return true;
}

static bool is_worth_experiments(const struct catch *c, const struct catch_failure *f)
{
    if (catch_is_frequent(c, f))
        return false;
    if (match_is_sure(f->match)) /* CI's failure may need no pause on one processor, and still lack a wait. */
        return !f->is_known && (c->test[f->test].runner->is_go || !catch_is_constant(c, f));
    const bool is_aside = target_excludes(c, f) && catch_rank(c, f) == CATCH_RANK_NOTE;
    return catch_counts(c, f) && !is_aside && !f->is_warning && !f->is_suspect && !catch_is_constant(c, f);
}

/* The top findings share the time that is left, and the others get what those do not use. */
static double seconds_to_shrink(const struct catch *c, const struct catch_failure *f)
{
    size_t waiting = 0;
    size_t rivals = 0;
    const bool is_top = catch_is_top(c, f);
    for (const struct catch_failure *other = c->failure; other < c->failure + c->failures; other++) {
        if (other->stage != CATCH_RANKED)
            continue;
        waiting++;
        const bool yields = match_is_sure(f->match) && !match_is_sure(other->match);
        rivals += !is_top || (!yields && is_worth_experiments(c, other) && catch_is_top(c, other));
    }
    const double keeping = least(KEEP_SECONDS * (double)waiting, catch_seconds_left(c) / 3);
    double seconds = (catch_seconds_left(c) - keeping) / (double)(c->options.seconds ? rivals : 1);
    if (c->options.seconds && !has_each_test_had(c, UINT64_MAX))
        seconds = least(seconds, catch_seconds_after_search(c));
    const double run = c->test[f->test].trials.alone_seconds;
    const double proof = most(PROOF_RUNS_LEAST * run, PROOF_RUNS * run <= PROOF_SECONDS ? PROOF_RUNS * run : 0);
    if (proof > 0 && is_top && !c->stopped_by) /* Without the proof, the first screen has no line. */
        return most(most(seconds, proof), SHRINK_LEAST);
    const double runs = match_is_sure(f->match) ? 1 : SHRINK_RUNS_LEAST;
    return seconds >= most(SHRINK_LEAST, runs * f->seconds / (double)f->number) ? seconds : 0;
}

/* A note waits until the end, since a native run or a shorter pause may still raise its rank. */
static bool is_ready(const struct catch *c, const struct catch_failure *f, bool has_searched)
{
    if (f->stage != CATCH_RANKED)
        return f->stage == CATCH_KEEP || f->stage == CATCH_PATCH;
    const bool is_final = catch_rank(c, f) < CATCH_RANK_NOTE && !catch_may_be_stall(c, f) && !target_excludes(c, f);
    return c->is_ending || (has_searched && is_final && catch_is_top(c, f));
}

/* The failure that CI saw gets its patch even if the time is over. 0: there is no time for one. */
static uint64_t seconds_to_patch(const struct catch *c, const struct catch_failure *f)
{
    const bool is_reported = c->test[f->test].target && (match_is_sure(f->match) || !target_failure(c, f->test));
    const double seconds = least(most(catch_seconds_left(c), is_reported ? PATCH_REPORTED : 0), PATCH_MOST);
    return c->stopped_by || seconds < PATCH_LEAST ? 0 : (uint64_t)seconds;
}

/* The simulator has not repeated it so far. */
static bool is_recording(const struct catch_failure *f)
{
    return catch_is_recorded(f) && !f->is_shrunk;
}

static bool examination_choose(const struct catch *c, const struct job_room *room, struct job *job)
{
    const struct catch_failure *best = NULL;
    const bool has_searched = c->failures && has_each_test_had(c, MANY_RUNS);
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        const bool needs_machine = f->stage == CATCH_PATCH || (f->stage == CATCH_RANKED && is_recording(f));
        const bool can_start = !c->test[f->test].is_busy && (!needs_machine || room->has_machine);
        if (can_start && is_ready(c, f, has_searched) && (!best || catch_is_before(c, f, best)))
            best = f;
    }
    if (!best)
        return false;

    const size_t index = (size_t)(best - c->failure);
    if (best->stage == CATCH_PATCH) {
        *job = (struct job){
            .kind = JOB_PATCH, .test = best->test, .failure = index, .seconds = seconds_to_patch(c, best), .width = 1};
        return true;
    }

    const bool may_shrink = best->stage == CATCH_RANKED && is_worth_experiments(c, best);
    const double seconds = may_shrink ? seconds_to_shrink(c, best) : 0;
    *job = (struct job){.kind = seconds > 0 ? JOB_SHRINK : JOB_KEEP,
                        .test = best->test,
                        .failure = index,
                        .seconds = seconds > 0 ? (uint64_t)seconds : PATIENCE_MOST,
                        .records = seconds > 0 && is_recording(best),
                        .explains = catch_seconds_left(c) > 0 || catch_is_top(c, best)};
    job->width = width_of(c, room, job);
    return true;
}

static bool screen_choose(const struct catch *c, struct job *job)
{
    for (size_t i = 0; i < c->failures; i++) {
        const struct catch_failure *f = &c->failure[i];
        if (f->stage == CATCH_SHOW && !c->test[f->test].is_busy) {
            *job = (struct job){.kind = JOB_SHOW, .test = f->test, .failure = i, .seconds = PATIENCE_MOST, .width = 1};
            return true;
        }
    }
    return false;
}

bool job_choose(const struct catch *c, const struct job_room *room, struct job *job)
{
    if (room->slots && (screen_choose(c, job) || examination_choose(c, room, job)))
        return true;
    return search_choose(c, room, job);
}
