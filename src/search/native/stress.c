#include "native/stress.h"

#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "native/isolation.h"
#include "util/monotonic.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/workers.h"

#define LOADS 4        /* processes that only compute, beside a single copy */
#define GO_THREADS "4" /* On one processor Go would use one thread, which the kernel cannot overtake. */
#define WAIT_MS 20

struct copy_result {
    struct stress stress;
    double slowest; /* seconds, of the runs that ended */
    bool is_isolated;
};

struct crowd {
    const struct runner_test *test;
    const struct stress_options *options;
    unsigned copies;
    bool is_shared;
    double until;
    char scratch[PATH_MAX];
};

static volatile int copy_stop;

/* ---- a copy ---- */

static void stop_now(int signal)
{
    (void)signal;
    copy_stop = 1;
}

/* False: no further run is to follow. */
static bool copy_run_once(const struct crowd *c, struct copy_result *out)
{
    const struct stress_options *o = c->options;
    struct trial trial;
    const bool has_run =
        o->run ? o->run(o->context, &copy_stop, &trial) : trial_run(c->test, o->limit, &copy_stop, &trial);
    if (!has_run || copy_stop)
        return false;
    if (trial.end.ending == TEST_SKIPPED || trial.end.ending == TEST_NOT_FOUND)
        return false;

    trial.symptom.is_stopped = false; /* The limit is far above any run that is merely slow. */
    out->slowest = MAX(out->slowest, trial.end.seconds);
    out->stress.runs++;
    if (trial.end.ending == TEST_PASSED)
        out->stress.passes++;
    else
        tally_count(&out->stress.failed, &trial.symptom, o->reported);
    return true;
}

static void copy_run(void *context, int place, void *result)
{
    const struct crowd *c = context;
    struct copy_result *out = result;
    char directory[PATH_MAX];
    sigaction(SIGTERM, &(struct sigaction){.sa_handler = stop_now}, NULL);
    out->is_isolated = !c->is_shared && isolation_network();
    if (!c->is_shared && !out->is_isolated)
        return;

    snprintf(directory, sizeof directory, "%.4000s/%d", c->scratch, place);
    if (!mkdir(directory, 0700))
        setenv("TMPDIR", directory, 1);
    setenv("GOMAXPROCS", GO_THREADS, 0);
    const uint64_t runs = c->options->runs ? c->options->runs / c->copies : UINT64_MAX;
    while (copy_run_once(c, out) && out->stress.runs < runs && monotonic_seconds() < c->until)
        ;
}

static void load_run(void *context, int place, void *result)
{
    (void)context, (void)place, (void)result;
    while (!copy_stop) /* SIGTERM ends the process. */
        ;
}

/* ---- all copies ---- */

/* A run that takes longer than all others probably waits for a deadline, and is the most likely to fail. */
static bool has_only_stragglers(const struct crowd *c, struct workers *w)
{
    double slowest = 0;
    for (unsigned i = 0; i < c->copies; i++)
        slowest = MAX(slowest, ((const struct copy_result *)workers_result(w, (int)i))->slowest);
    return slowest > 0 && monotonic_seconds() > c->until + slowest;
}

/* False: no copy got a network of its own. */
static bool crowd_run(const struct crowd *c, struct stress *out)
{
    unsigned loads = c->is_shared ? LOADS : 0;
    const unsigned seconds = (unsigned)(c->options->seconds + 2 * c->options->limit) + 1;
    struct workers *w = workers_create(c->copies + loads, sizeof(struct copy_result), NULL);
    if (!w)
        return true;
    for (unsigned i = 0; i < c->copies + loads; i++)
        workers_start(w, (int)i, seconds, i < c->copies ? copy_run : load_run, (void *)c, NULL);

    struct worker_end end;
    while (workers_running(w) > loads && !*c->options->stop) {
        workers_wait(w, WAIT_MS, &end);
        if (!has_only_stragglers(c, w))
            continue;
        *c->options->is_idle = true;
        for (unsigned i = c->copies; i < c->copies + loads; i++)
            workers_stop(w, (int)i);
        loads = 0;
    }
    for (unsigned i = 0; i < c->copies + loads; i++)
        workers_stop(w, (int)i);
    while (workers_running(w))
        workers_wait(w, WAIT_MS, &end);

    bool is_isolated = false;
    for (unsigned i = 0; i < c->copies; i++) {
        const struct copy_result *r = workers_result(w, (int)i);
        stress_join(out, &r->stress);
        is_isolated |= r->is_isolated;
    }
    workers_destroy(w);
    return is_isolated || *c->options->stop;
}

/* The number after `key` in a file; UINT64_MAX if there is none. */
static uint64_t number_read(const char *path, const char *key)
{
    char line[256];
    uint64_t number = UINT64_MAX;
    FILE *in = fopen(path, "re");
    while (in && number == UINT64_MAX && fgets(line, sizeof line, in)) {
        const uint64_t found = text_starts(line, key) ? strtoull(line + strlen(key), NULL, 10) : 0;
        number = found ? found : number;
    }
    if (in)
        fclose(in);
    return number;
}

/* The copies may take half of the memory that the machine has free, or that the container may use. */
static unsigned copies_that_fit(const struct stress_options *o)
{
    const uint64_t free_kib = number_read("/proc/meminfo", "MemAvailable:");
    const uint64_t kib = MIN(free_kib, number_read("/sys/fs/cgroup/memory.max", "") / 1024);
    const uint64_t copies = MIN(o->copies, kib / 2 / (o->memory / 1024 + 1));
    return (unsigned)MAX(1, o->runs ? MIN(copies, o->runs) : copies);
}

static void processor_keep(void)
{
    cpu_set_t one;
    const int cpu = sched_getcpu();
    if (cpu < 0)
        return;
    CPU_ZERO(&one);
    CPU_SET(cpu, &one);
    sched_setaffinity(0, sizeof one, &one);
}

void stress_run(const struct runner_test *t, const struct stress_options *o, struct stress *out)
{
    char prefix[PATH_MAX];
    struct crowd c = {.test = t, .options = o, .copies = copies_that_fit(o), .until = monotonic_seconds() + o->seconds};
    *out = (struct stress){0};
    /* The path is short, because tests put Unix sockets there. */
    snprintf(prefix, sizeof prefix, "%.4000s/drd", temporary_directory());
    if (!temporary_tree_create(prefix, c.scratch, NULL))
        return;

    processor_keep();
    const double before = trial_usage().seconds;
    const bool is_isolated = !o->is_shared && crowd_run(&c, out);
    if (!is_isolated && !o->run) {
        c.copies = 1;
        c.is_shared = true;
        crowd_run(&c, out);
    }
    out->is_shared = c.is_shared;
    out->processor = trial_usage().seconds - before;
    temporary_tree_remove(c.scratch);
}

void stress_join(struct stress *to, const struct stress *more)
{
    to->runs += more->runs;
    to->passes += more->passes;
    to->processor += more->processor;
    to->is_shared |= more->is_shared;
    tally_join(&to->failed, &more->failed);
}
