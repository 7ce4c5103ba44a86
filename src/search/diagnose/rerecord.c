#include "diagnose/rerecord.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "explore/recurrence.h"
#include "record/recorder.h"
#include "simulate/environment.h"
#include "simulate/plan_holds.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/units.h"

#define LOOK_US 5000
#define RUNS_WITH 4 /* that must all fail, and so many without the sleep must pass */

/* ---- recordings with a plan ---- */

/* In a child process. Returns its exit status. */
static int recording_make(const struct explore_setting *s, const struct plan *plan, const char *path)
{
    const struct plan_step *limit = plan_find(plan, PLAN_LIMIT);
    struct drd_error e = {0};
    struct recorder_result result;
    struct recorder_options o = {.output = path,
                                 .carries = true,
                                 .command = s->command,
                                 .environment = s->environment ? environment_of(s->environment, &e) : NULL,
                                 .parent = s->environment,
                                 .timeout = limit ? (uint64_t)limit->value / MILLISECOND : 0};
    const int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (nothing < 0 || (s->directory && chdir(s->directory)))
        return DRD_EXIT_CANNOT;
    for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++)
        dup2(nothing, stream);
    plan_holds_init(&o.holds, plan);
    return recorder_run(&o, &result, &e) ? DRD_EXIT_OK : DRD_EXIT_CANNOT;
}

static bool is_over(const struct again *a)
{
    return (a->stop && *a->stop) || (a->deadline > 0 && monotonic_seconds() >= a->deadline);
}

static void job_record(const struct again *a, const struct plan *plan, const char *path, struct explore_outcome *out)
{
    int status = -1;
    fflush(NULL);
    const pid_t pid = fork();
    if (!pid)
        _exit(recording_make(&a->setting, plan, path));
    while (pid > 0 && waitpid(pid, &status, WNOHANG) == 0) {
        if (!out->stopped && is_over(a))
            out->stopped = !kill(pid, SIGTERM);
        usleep(LOOK_US);
    }

    out->done = !status && !out->stopped;
    if (out->done)
        triage_judge_watch(path, &(struct triage_watch){.length = &out->world}, &out->result);
}

bool rerecord_run(const struct again *a, size_t count, struct drd_error *e)
{
    char *path = xasprintf("%s/rerecorded.drd", a->scratch);
    struct explore_outcome *outcome = xmalloc(sizeof *outcome);
    enum again_next next = AGAIN_GO_ON;
    for (size_t i = 0; i < count && next == AGAIN_GO_ON && !is_over(a); i++) {
        struct again_job job = {0};
        if (!a->make(a->context, i, &job))
            continue;
        memset(outcome, 0, sizeof *outcome);
        job_record(a, &job.plan, path, outcome);
        plan_fini(&job.plan);
        if (!is_over(a))
            next = a->ended(a->context, i, outcome, path, e);
        unlink(path);
    }
    free(outcome);
    free(path);
    return next != AGAIN_ERROR;
}

/* ---- the one sleep that a failure needs ---- */

struct series {
    const struct shrink_origin *from;
    const struct shrink_options *o;
    const char *path;
    struct shrink_result *result;
    double deadline;
    struct plan_step limit;
    const struct plan_step *sleep; /* NULL: the runs have none, and are to pass */
    unsigned as_wanted;
};

static bool series_make(void *context, size_t job, struct again_job *out)
{
    const struct series *s = context;
    (void)job;
    plan_append(&out->plan, &s->limit);
    if (s->sleep)
        plan_append(&out->plan, s->sleep);
    return true;
}

static enum again_next series_ended(void *context, size_t job, const struct explore_outcome *outcome, const char *path,
                                    struct drd_error *e)
{
    struct series *s = context;
    const bool has_passed = outcome->done && outcome->result.kind != TRIAGE_BROKEN && !outcome->result.red;
    const bool has_recurred = outcome->done && shrink_is_same(s->from, &outcome->result);
    (void)job;
    s->result->tries++;
    if (s->o->trial)
        s->o->trial(s->o->context, s->result->tries, 1);
    if (s->sleep ? !has_recurred : !has_passed)
        return AGAIN_ENOUGH;

    s->as_wanted++;
    if (!s->sleep) {
        s->limit = shrink_limit(outcome->world); /* Each run that hangs lasts that long. */
        return AGAIN_GO_ON;
    }
    s->result->after.events = outcome->result.events;
    if (!rename(path, s->path))
        return AGAIN_GO_ON;
    error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", s->path);
    return AGAIN_ERROR;
}

/* Whether all runs fail with the sleep, or pass without one. The series ends at the first run that does not. */
static bool series_holds(struct series *s, const struct plan_step *sleep, struct drd_error *e)
{
    const struct again again = {.setting = s->o->setting,
                                .scratch = s->o->scratch,
                                .stop = s->o->stop,
                                .deadline = s->deadline,
                                .make = series_make,
                                .ended = series_ended,
                                .context = s};
    s->sleep = sleep;
    s->as_wanted = 0;
    return rerecord_run(&again, RUNS_WITH, e) && s->as_wanted == RUNS_WITH;
}

bool rerecord_reduce(const struct shrink_origin *from, const struct shrink_options *o, const struct plan *sleeps,
                     const char *path, struct shrink_result *r, struct drd_error *e)
{
    const double begun = monotonic_seconds();
    struct series s = {from, o, path, r, o->seconds ? begun + (double)o->seconds : 0, shrink_limit(from->world),
                       NULL, 0};
    *r = (struct shrink_result){.before.events = from->result.events, .steps_before = sleeps->count};
    const bool passes_alone = sleeps->count && series_holds(&s, NULL, e);
    for (size_t i = 0; passes_alone && i < sleeps->count && !r->plan.count; i++)
        if (series_holds(&s, &sleeps->step[i], e))
            plan_append(&r->plan, &sleeps->step[i]);
    r->seconds = monotonic_seconds() - begun;
    if (r->plan.count)
        return true;

    unlink(path);
    return error_set(e, DRD_EXIT_CANNOT, "no single delay repeated the failure in %llu new recordings",
                     (unsigned long long)r->tries);
}
