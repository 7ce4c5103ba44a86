#include "explore/passing.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "explore/again.h"
#include "runner/typed.h"
#include "store/passed.h"
#include "util/map.h"
#include "util/monotonic.h"
#include "util/text.h"

#define SUFFIX ".passed"
#define TRIES 4
#define TRIES_SECONDS 2
#define WORKLOAD_SECONDS 6 /* One run of three servers takes about two. */

struct choice {
    struct shrink_origin failed;
    char path[PATH_MAX];
};

static void path_make(const char *directory, const struct plan *plan, char out[PATH_MAX])
{
    const struct plan_step *test = plan_find(plan, PLAN_TEST);
    snprintf(out, PATH_MAX, "%.4000s/%" PRIx64 SUFFIX, directory, map_text_key(test ? test->words : ""));
}

static bool has_passed(const struct explore_outcome *o)
{
    return !o->status && explore_run_outcome(o) == RUN_PASSED;
}

void passing_offer(const char *directory, const char *plan, const struct explore_outcome *o, const char *path)
{
    char aside[PATH_MAX];
    struct plan steps = {0};
    const bool is_finding = *o->result.fingerprint; /* It may become @ itself. */
    if (has_passed(o) && !is_finding && plan_read(&steps, plan ? plan : "", &(struct drd_error){0})) {
        path_make(directory, &steps, aside);
        (void)!link(path, aside); /* It fails for all but the first. */
    }
    plan_fini(&steps);
}

static bool is_disturbance(const struct plan_step *s)
{
    return plan_is_scheduling(s) || !plan_is_setting(s);
}

/* The first try is the failed run without its pauses and faults, which is its twin. Then come other seeds. */
static bool try_make(void *context, size_t job, struct again_job *out)
{
    const struct choice *c = context;
    const bool is_wanted = job ? access(c->path, F_OK) != 0 : plan_count(&c->failed.plan, is_disturbance) > 0;
    if (is_wanted)
        *out = (struct again_job){.seed = c->failed.seed + job, .plan = plan_without(&c->failed.plan, is_disturbance)};
    return is_wanted;
}

static enum again_next try_ended(void *context, size_t job, const struct explore_outcome *o, const char *path,
                                 struct drd_error *e)
{
    const struct choice *c = context;
    (void)job, (void)e;
    return has_passed(o) && !rename(path, c->path) ? AGAIN_FOUND : AGAIN_GO_ON;
}

/* With a passing run at hand, only a shrunk run is worth a twin: its few pauses are then all that differs. */
static void tries_run(struct choice *c, const char *directory)
{
    const int seconds = plan_find(&c->failed.plan, PLAN_WORKLOAD) ? WORKLOAD_SECONDS : TRIES_SECONDS;
    const struct again again = {.setting = again_setting_of(&c->failed),
                                .jobs = 1,
                                .scratch = directory,
                                .deadline = monotonic_seconds() + seconds,
                                .make = try_make,
                                .ended = try_ended,
                                .context = c};
    if (!c->failed.is_jvm && (access(c->path, F_OK) || plan_delays(&c->failed.plan)))
        again_run(&again, TRIES, &(struct drd_error){0});
}

/* The failed run's command may have been shortened for people. */
static bool command_copy(const char *to, const char *from)
{
    struct store *source = store_open(from, STORE_READ, NULL);
    struct store *target = source ? store_open(to, STORE_WRITE, NULL) : NULL;
    char *command = target ? store_fact_text(source, "command") : NULL;
    const bool is_copied = target && store_fact_set(target, "command", command, NULL);
    free(command);
    store_close(target);
    store_close(source);
    return is_copied && typed_inherit(to, from, NULL);
}

static void others_delete(const char *directory)
{
    DIR *d = opendir(directory);
    if (!d)
        return;
    for (const struct dirent *entry; (entry = readdir(d));)
        if (text_ends(entry->d_name, SUFFIX))
            unlinkat(dirfd(d), entry->d_name, 0);
    closedir(d);
}

void passing_choose(const char *directory, const char *failed, bool may_simulate)
{
    struct choice c = {0};
    char absolute[PATH_MAX];
    if (failed && realpath(directory, absolute) && again_facts_read(&c.failed, failed, &(struct drd_error){0})) {
        path_make(absolute, &c.failed.plan, c.path);
        if (may_simulate && !c.failed.is_recorded)
            tries_run(&c, absolute);
        if (!access(c.path, F_OK) && command_copy(c.path, failed) && explore_run_keep(c.path, NULL))
            passed_keep(c.path, PASSED_BY_SEARCH, (char[PATH_MAX]){0}, NULL);
    }
    shrink_origin_fini(&c.failed);
    others_delete(directory);
}
