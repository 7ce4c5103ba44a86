/* Several tries at a time, each bound to one core: the processes of a world run one at a time anyway. */
#include "explore/explore.h"

#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "explore/lost_check.h"
#include "guess/series.h"
#include "trace/slow.h"
#include "util/alloc.h"
#include "util/memo.h"
#include "util/processor_claim.h"
#include "util/text.h"
#include "util/workers.h"

#define SECONDS 900 /* for one try, of this machine's time */
#define ORPHAN_SECONDS 20
#define GRACE_MS 100 /* for a check that is cancelled */

struct explore_pool {
    const struct explore_setting *setting;
    struct workers *workers;
    const struct explore_try *next; /* of the worker that is about to start */
    char (*path)[PATH_MAX];         /* by place: of the run file */
};

struct explore_pool *explore_pool_create(const struct explore_setting *s, unsigned jobs, const char *scratch,
                                         struct drd_error *e)
{
    struct workers *w = workers_create(jobs, sizeof(struct explore_outcome), e);
    if (!w)
        return NULL;
    struct explore_pool *p = xcalloc(1, sizeof *p);
    if (!slow_is_chosen(getenv(SLOW_VARIABLE), "memo"))
        memo_begin();
    p->setting = s;
    p->workers = w;
    p->path = xcalloc(workers_jobs(w), sizeof *p->path);
    char absolute[PATH_MAX]; /* The tries may run in another directory. */
    if (realpath(scratch, absolute))
        scratch = absolute;
    guess_series_begin(scratch);
    for (unsigned i = 0; i < workers_jobs(w); i++)
        snprintf(p->path[i], PATH_MAX, "%.4000s/%d-%u.drd", scratch, (int)getpid(), i);
    return p;
}

/* If all processors are claimed, by other searches or by the caller, the tries of this pool at least avoid each other. */
static void core_take(unsigned place, unsigned jobs)
{
    cpu_set_t all, one;
    if (processors_claim(PROCESSORS_DIRECTORY, 1) || jobs == 1)
        return;
    if (sched_getaffinity(0, sizeof all, &all) || CPU_COUNT(&all) < 2)
        return;
    unsigned skip = place % (unsigned)CPU_COUNT(&all);
    for (int cpu = 0; cpu < CPU_SETSIZE; cpu++) {
        if (!CPU_ISSET(cpu, &all) || skip--)
            continue;
        CPU_ZERO(&one);
        CPU_SET(cpu, &one);
        sched_setaffinity(0, sizeof one, &one);
        return;
    }
}

static volatile sig_atomic_t worker_parent;
static volatile struct explore_outcome *worker_outcome;

static void kill_own_group(int signal)
{
    (void)signal;
    kill(0, SIGKILL);
}

/* The signal ends the command, which must not be judged as its failure. The parent sends SIGTERM to the worker's whole
 * process group. When the parent dies, only the worker gets it, and must keep the time limit itself. */
static void stop_note(int signal)
{
    const bool has_had_time = worker_outcome->stopped;
    worker_outcome->stopped = true;
    if (!worker_parent || getppid() == worker_parent)
        return;
    worker_parent = 0;
    alarm(has_had_time ? 1 : ORPHAN_SECONDS);
    kill(0, signal);
}

/* Runs in the worker. SIGTERM ends the simulation, and the worker stays to clean up. */
static void work(void *context, int place, void *result)
{
    const struct explore_pool *p = context;
    struct sigaction act = {.sa_handler = stop_note};
    worker_parent = getppid();
    worker_outcome = result;
    signal(SIGALRM, kill_own_group);
    sigaction(SIGTERM, &act, NULL);
    core_take((unsigned)place, workers_jobs(p->workers));
    explore_try(p->setting, p->next, p->path[place], result);
}

int explore_pool_free(const struct explore_pool *p)
{
    return workers_place(p->workers);
}

bool explore_pool_start(struct explore_pool *p, int place, const struct explore_try *t, struct drd_error *e)
{
    unsigned seconds = p->setting->patience ? p->setting->patience : SECONDS;
    if (t->patience && t->patience < seconds)
        seconds = t->patience;
    p->next = t;
    return workers_start(p->workers, place, seconds, work, p, e);
}

int explore_pool_wait(struct explore_pool *p, int ms)
{
    struct worker_end end;
    int place = workers_wait(p->workers, ms, &end);
    if (place < 0)
        return -1;
    lost_check_see(p->path[place], &end);
    struct explore_outcome *o = workers_result(p->workers, place);
    o->stopped = end.is_stopped;
    o->has_died = end.status && !end.is_stopped;
    if (o->has_died) {
        o->done = false;
        triage_result_died(&o->result, &end);
        text_copy(o->result.note, o->why, sizeof o->why);
    } else if (!o->done && !*o->why) {
        text_copy("it was stopped before DRD had checked it", o->why, sizeof o->why);
    }
    if (!o->done && !o->status)
        o->status = DRD_EXIT_CANNOT;
    return place;
}

void explore_pool_cancel(struct explore_pool *p, int place)
{
    explore_pool_outcome(p, place)->stopped = true; /* Nobody will read its verdict. */
    workers_stop(p->workers, place);
}

struct explore_outcome *explore_pool_outcome(struct explore_pool *p, int place)
{
    return workers_result(p->workers, place);
}

const char *explore_pool_path(const struct explore_pool *p, int place)
{
    return p->path[place];
}

unsigned explore_pool_running(const struct explore_pool *p)
{
    return workers_running(p->workers);
}

/* A simulation ends soon by itself, and must remove its spool. The check of a long run may take many seconds, and
 * leaves only the stage of a replay, which a later replay removes. */
static void workers_end(struct explore_pool *p)
{
    while (workers_running(p->workers)) {
        if (workers_wait(p->workers, GRACE_MS, &(struct worker_end){0}) >= 0)
            continue;
        for (int place = 0; place < (int)workers_jobs(p->workers); place++)
            if (explore_pool_outcome(p, place)->is_simulated)
                workers_kill(p->workers, place);
    }
}

const char *explore_pool_end(struct explore_pool *p)
{
    const int jobs = (int)workers_jobs(p->workers);
    for (int place = 0; place < jobs; place++)
        explore_pool_cancel(p, place);
    workers_end(p);

    for (int place = 0; place < jobs; place++)
        if (explore_pool_outcome(p, place)->has_spun)
            return explore_pool_outcome(p, place)->why;
    return "";
}

void explore_pool_destroy(struct explore_pool *p)
{
    if (!p)
        return;
    unsigned jobs = workers_jobs(p->workers);
    explore_pool_end(p);
    workers_destroy(p->workers);
    for (unsigned i = 0; i < jobs; i++)
        unlink(p->path[i]);
    guess_series_end();
    memo_end();
    free(p->path);
    free(p);
}
