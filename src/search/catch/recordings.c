/* Recordings of a test: one at a time on the machine, or many on one processor. */
#include "catch/job.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "catch/repetition.h"
#include "catch/target.h"
#include "native/isolation.h"
#include "runner/native.h"
#include "runner/output.h"
#include "util/map.h"
#include "util/monotonic.h"
#include "util/text.h"

#define HANG_MARGIN 20     /* seconds */
#define DELAYED_EVERY 4    /* of the recordings for a native failure */
#define WAITING ".waiting" /* the suffix of a failed recording that has not been checked yet */

/* `o` has the path, the holds and the time limit. */
static bool recording_make(const struct runner_test *test, struct recorder_options o, struct recorder_result *result,
                           struct drd_error *e)
{
    o.carries = true;
    o.command = test->command.word;
    if (!native_enter(test->directory, test->environment.word))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot enter %s", test->directory);
    return repetition_record(&o, NULL, result, e);
}

/* ---- one at a time ---- */

/* The first recording shows how the test behaves by itself, and how long it takes. A native failure has needed no
 * delay, and a delay may hide it. */
static bool has_delays(const struct catch *c, const struct catch_test *t)
{
    if (ways_lacking_runs(c, t, WAY_RECORDED))
        return t->chases % DELAYED_EVERY == DELAYED_EVERY - 1;
    return t->recordings > 0;
}

static struct recorder_options options_of(const struct catch *c, const struct catch_test *t, const char *path)
{
    struct recorder_options o = {.output = path, .timeout = 1000 * job_own_limit(t->runner)};
    const uint64_t limit = (uint64_t)(1000 * catch_real_limit(t, HANG_MARGIN));
    if (has_delays(c, t))
        o.holds = repetition_holds(search_first_seed(&c->options.search) + t->recordings);
    if (t->recorded.passes)
        o.timeout = repetition_timeout(t->slowest, HANG_MARGIN);
    else if (limit && (!o.timeout || limit < o.timeout))
        o.timeout = limit;
    return o;
}

void recording_run(const struct catch *c, const struct job *job, struct job_result *out)
{
    const struct catch_test *t = &c->test[job->test];
    char path[PATH_MAX];
    char passed[PATH_MAX];
    struct recorder_result result;
    struct drd_error e = {0};
    job_found_path(c, job, path);
    job_path(c, job->test, JOB_PASSED, passed);
    const bool is_made = recording_make(t->runner, options_of(c, t, path), &result, &e);
    out->is_left_out = is_made && runner_test_was_left_out(t->runner, path, &out->end);
    if (!is_made || (!out->is_left_out && !job_has_run_tests(c, path, &e))) {
        out->unchecked = 1;
        text_copy(e.message, out->note, sizeof out->note);
        return;
    }

    job_judge(c, path, &out->result); /* A test that was cut off looks like one that was left out. */
    if (out->is_left_out) {
        out->unchecked = 1;
        return;
    }

    explore_companion_excuse(t->runner, path, &out->result);
    explore_nodeless_excuse(&out->result);
    const enum run_outcome outcome = run_outcome_of(out->result.kind);
    out->unchecked = out->result.kind == TRIAGE_BROKEN;
    out->tally.runs = !out->unchecked;
    out->tally.passes = outcome == RUN_PASSED;
    out->has_failure = novelty_read(c, job->test, path, &out->result, out);
    out->raft_seen = out->result.raft_seen;
    if (out->unchecked)
        text_copy(out->result.note, out->note, sizeof out->note);
    if (out->tally.passes && !out->has_failure && access(passed, F_OK))
        rename(path, passed);
    else if (!out->has_failure && !out->result.has_error)
        unlink(path);
}

/* ---- under overload ---- */

struct round {
    const struct catch *catch;
    size_t test;
    double limit; /* seconds */
    char directory[PATH_MAX];
};

enum copy_end { COPY_PASSED, COPY_FAILED, COPY_NOT_RECORDED };

/* Runs in a process of its own, whose files end with it. */
static enum copy_end copy_record(const struct round *r, const char *path)
{
    const struct runner_test *test = r->catch->test[r->test].runner;
    const struct recorder_options o = {.output = path, .timeout = (uint64_t)(1000 * r->limit)};
    struct recorder_result result;
    if (!isolation_files((const char *[]){".", test->directory, NULL}, r->directory))
        return COPY_NOT_RECORDED;
    unsetenv("DRD_SPOOL_BASE"); /* That directory may be read-only now, and /dev/shm is empty. */
    if (!recording_make(test, o, &result, &(struct drd_error){0}) || !result.kept)
        return COPY_NOT_RECORDED;
    const bool has_failed = result.exit_code && !(test->companions.count && runner_test_has_passed(test, path));
    return has_failed ? COPY_FAILED : COPY_PASSED;
}

static enum copy_end copy_await(pid_t pid)
{
    int status = 0;
    while (waitpid(pid, &status, 0) < 0) {
        if (errno != EINTR)
            return COPY_NOT_RECORDED;
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : COPY_NOT_RECORDED;
}

/* One run of each check waits. A check that has a finding already is not worth the replays. */
static void failure_offer(const struct round *r, const char *path, const struct symptom *seen)
{
    const struct catch *c = r->catch;
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->test == r->test && !f->is_warning && !f->is_suspect && symptom_is_same(&f->symptom, seen))
            return;
    }
    char waiting[PATH_MAX];
    const uint64_t key = map_text_key(*seen->place ? seen->place : seen->text);
    snprintf(waiting, sizeof waiting, "%.4000s/%" PRIx64 WAITING, r->directory, key);
    (void)!link(path, waiting);
}

static bool copy_run(void *context, const volatile int *stop, struct trial *out)
{
    const struct round *r = context;
    const struct runner_test *test = r->catch->test[r->test].runner;
    const double began = monotonic_seconds();
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/copy%d.run", r->directory, (int)getpid());
    const pid_t pid = fork();
    if (!pid)
        _exit(copy_record(r, path));

    const enum copy_end end = pid < 0 ? COPY_NOT_RECORDED : copy_await(pid);
    const bool has_run = end != COPY_NOT_RECORDED && !*stop;
    *out = (struct trial){.end.ending = end == COPY_PASSED ? TEST_PASSED : TEST_FAILED};
    out->end.seconds = monotonic_seconds() - began;
    if (has_run && end == COPY_FAILED) {
        symptom_of_run(test, path, &out->symptom);
        failure_offer(r, path, &out->symptom);
    }
    unlink(path);
    return has_run;
}

/* Checks the waiting runs up to the first new failure, and counts the others. */
static void waiting_check(const struct catch *c, const struct job *job, struct job_result *out)
{
    char directory[PATH_MAX];
    char found[PATH_MAX];
    job_path(c, job->test, "", directory);
    job_found_path(c, job, found);
    DIR *d = opendir(directory);
    if (!d)
        return;
    for (const struct dirent *entry; (entry = readdir(d));) {
        if (!text_ends(entry->d_name, WAITING))
            continue;
        if (out->has_failure) {
            out->waiting++;
            continue;
        }
        if (!renameat(dirfd(d), entry->d_name, AT_FDCWD, found)) {
            job_judge(c, found, &out->result);
            out->has_failure = novelty_read(c, job->test, found, &out->result, out);
        }
    }
    closedir(d);
}

/* A test may need a server or a file outside its namespaces. So its failures wait until some copy has passed. */
void overload_run(const struct catch *c, const struct job *job, const volatile int *stop, struct job_result *out)
{
    const struct catch_test *t = &c->test[job->test];
    struct stress_options o = overload_options_of(c, job->test);
    struct round round = {.catch = c, .test = job->test, .limit = o.limit};
    job_path(c, job->test, "", round.directory);
    o.stop = stop;
    o.is_idle = &out->is_idle;
    o.run = copy_run;
    o.context = &round;
    if (!t->overload.waiting)
        stress_run(t->runner, &o, &out->stress);
    out->tally = (struct catch_tally){.runs = out->stress.runs, .passes = out->stress.passes};
    out->is_idle = false;
    if (t->overloaded.passes || out->tally.passes)
        waiting_check(c, job, out);
}
