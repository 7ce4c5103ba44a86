#include "launch/service_hosts.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "explore/search_plan.h"
#include "replay/confine.h"
#include "simulate/host_trial.h"
#include "simulate/hosts.h"
#include "simulate/interfaces.h"
#include "simulate/simulate.h"
#include "util/alloc.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/workers.h"

#define TRIAL_SEED 1      /* The choice must be the same for all seeds. */
#define TRIAL_SECONDS 300 /* of real time; the plan's limit of simulated time usually comes first */
#define LOOK_MS 1000

enum layout { SEPARATE, SHARED, LAYOUTS }; /* Each is the place of its worker. */

struct start {
    char *const *command;
    const char *directory;
    bool is_foreign;
    char scratch[PATH_MAX];
};

static void shared_export(void)
{
    setenv(HOSTS_VARIABLE, HOSTS_SHARED, 1);
    setenv("HOSTNAME", SIMULATED_HOST_NAME, 0);
}

/* An error leaves the trial unready, and the real run then reports that error. */
static void start_simulate(void *context, int layout, void *trial)
{
    const struct start *start = context;
    const int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        dup2(nothing, fd);
    if (layout == SHARED)
        shared_export();

    struct drd_error e = {0};
    if (*start->directory && chdir(start->directory))
        return;
    if (start->is_foreign && !confine_command(start->scratch, start->scratch))
        return;

    struct plan plan = {0};
    char *steps = search_plan_text(&(struct search_plan){.polls_briefly = true, .has_workload = true}, TRIAL_SEED);
    char *run = xasprintf("%s/start.drd", start->scratch);
    struct recorder_options recorder = {.output = run, .command = start->command};
    const struct simulate_options simulator = {.seed = TRIAL_SEED, .plan = &plan, .host_trial = trial};
    if (plan_read(&plan, steps, &e))
        simulate_run(&recorder, &simulator, &(struct recorder_result){0}, &e);
    plan_fini(&plan);
    free(run);
    free(steps);
}

static const struct host_trial *layout_try(struct workers *w, enum layout layout, struct start *start,
                                           struct drd_error *e)
{
    char prefix[PATH_MAX];
    snprintf(prefix, sizeof prefix, "%s/drd-hosts", temporary_directory());
    if (!temporary_tree_create(prefix, start->scratch, e))
        return NULL;

    const bool has_started = workers_start(w, layout, TRIAL_SECONDS, start_simulate, start, e);
    while (workers_running(w))
        workers_wait(w, LOOK_MS, &(struct worker_end){0});
    temporary_tree_remove(start->scratch);
    return has_started ? workers_result(w, layout) : NULL;
}

static bool layout_choose(struct workers *w, struct start *start, struct drd_error *e)
{
    const struct host_trial *separate = layout_try(w, SEPARATE, start, e);
    if (!separate || !host_trial_has_doubt(separate))
        return separate != NULL;

    const struct host_trial *shared = layout_try(w, SHARED, start, e);
    if (shared && host_trial_prefers_shared(separate, shared)) {
        fputs("drd: the nodes share one host, because their addresses fit only one machine\n", stderr);
        shared_export();
    }
    return shared != NULL;
}

bool service_hosts_export(char *const *command, const char *directory, size_t lines, bool is_foreign,
                          struct drd_error *e)
{
    const char *given = getenv(HOSTS_VARIABLE);
    if (given && *given) {
        if (text_is(given, HOSTS_SHARED))
            shared_export();
        else if (!text_is(given, HOSTS_SEPARATE))
            return error_set(e, DRD_EXIT_USAGE, HOSTS_VARIABLE ": expected " HOSTS_SEPARATE " or " HOSTS_SHARED);
        return true;
    }
    if (lines < 2) /* A single node has no peer to reach. */
        return true;

    struct workers *w = workers_create(LAYOUTS, sizeof(struct host_trial), e);
    const bool is_chosen = w && layout_choose(w, &(struct start){command, directory, is_foreign, ""}, e);
    workers_destroy(w);
    return is_chosen;
}
