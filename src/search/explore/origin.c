/* What a simulated run followed from, as it stands in the run. */
#include "explore/again.h"
#include "fingerprint/fingerprint.h"
#include "verdict/conclusion.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "replay/confine.h"
#include "simulate/environment.h"
#include "simulate/simulate.h"
#include "store/lowered.h"
#include "store/machine.h"
#include "store/mask.h"
#include "store/origin.h"
#include "store/own_probes.h"
#include "store/store.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"
#include "waits/java_dump.h"

#define FOLLOW_MARGIN 60    /* seconds of simulated time for a run that follows a recording, plus ten times its length */
#define FOLLOW_PATIENCE 120 /* seconds of real time for such a run */

static bool command_read(struct shrink_origin *o, const char *text, struct drd_error *e)
{
    json_t *list = json_loads(text, 0, NULL);
    size_t count = json_array_size(list);
    bool good = count > 0;
    o->command = xcalloc(count + 1, sizeof *o->command);
    for (size_t i = 0; good && i < count; i++) {
        const char *word = json_string_value(json_array_get(list, i));
        good = word != NULL;
        if (good)
            o->command[i] = xstrdup(word);
    }
    json_decref(list);
    return good || error_set(e, DRD_EXIT_CANNOT, "its command was not recorded");
}

static bool facts_read(struct shrink_origin *o, struct store *s, struct drd_error *e)
{
    char seed[32] = "", recovery[32] = "";
    o->is_recorded = !store_fact(s, "seed", seed, sizeof seed);
    o->seed = strtoull(seed, NULL, 10);
    store_fact(s, SIMULATE_RECOVERY_FACT, recovery, sizeof recovery);
    o->recovery = strtoull(recovery, NULL, 10);
    char end[16] = "";
    store_fact(s, "world_end", end, sizeof end);
    o->is_overdue = !strcmp(end, simulate_end_names[SIMULATE_LIMIT]);
    char ns[32];
    if (text_is(end, simulate_end_names[SIMULATE_FAILS]) && store_fact(s, "world_end_ns", ns, sizeof ns))
        o->limit = strtoull(ns, NULL, 10) % SECOND ? 0 : strtoull(ns, NULL, 10) / SECOND; /* Limits are whole seconds. */
    store_fact(s, "directory", o->directory, sizeof o->directory);
    if (o->is_recorded)
        return (o->command = environment_command(s, e)) != NULL;

    char *plan = store_fact_text(s, "plan"), *argv = store_fact_text(s, "argv"), *model = store_fact_text(s, "model");
    bool good = command_read(o, argv, e) && plan_read(&o->plan, plan, e);
    o->is_of_other_release = o->plan.is_of_earlier_release || store_is_of_other_release(s);
    if (good && *model) {
        o->model = model;
        model = NULL;
    }
    free(plan);
    free(argv);
    free(model);
    return good;
}

/* What re-execution needs of the environment stays in the run: another `drd simulate` reads it there. */
static void environment_find(struct shrink_origin *o, const char *path)
{
    struct drd_error e = {0};
    char **environment = environment_of(path, &e);
    if (!realpath(path, o->path))
        snprintf(o->path, sizeof o->path, "%s", path);
    if (environment)
        memcpy(o->environment, o->path, sizeof o->environment);
    words_free(environment);
}

bool shrink_origin_counts(const struct shrink_origin *o, const char *name)
{
    struct drd_error e = {0};
    char **environment = *o->environment ? environment_of(o->environment, &e) : NULL;
    size_t length = strlen(name);
    bool found = false;
    for (char **word = environment; word && *word && !found; word++)
        if (!strncmp(*word, name, length) && (*word)[length] == '=') {
            const char *digits = *word + length + 1;
            found = *digits && !digits[strspn(digits, "0123456789")];
        }
    words_free(environment);
    return found;
}

/* What a recording must have to be gone on from: the bytes of its streams. */
static bool recording_read(struct shrink_origin *o, struct store *s, const char *path, struct drd_error *e)
{
    if (store_fact(s, "redacted", NULL, 0))
        return error_set(e, DRD_EXIT_CANNOT, "redacted: it does not contain the events of its processes");
    return realpath(path, o->recording) || error_set_errno(e, DRD_EXIT_CANNOT, "it cannot be found");
}

static bool is_of_jvm(struct store *s)
{
    const struct store_process *process = NULL;
    size_t count = 0;
    const struct store_process *busiest = NULL;
    store_processes(s, &process, &count, NULL);
    for (size_t i = 0; i < count; i++)
        if (!busiest || process[i].events > busiest->events)
            busiest = &process[i];
    return busiest && busiest->exe && java_is_program(busiest->exe);
}

static bool origin_open(struct shrink_origin *o, const char *path, bool recorded, struct drd_error *e)
{
    *o = (struct shrink_origin){0};
    struct store *s = store_open(path, STORE_READ, e);
    if (s) /* The command is going to run again. */
        mask_reveal(s, true);
    if (s)
        own_probes_inherit(s);
    o->is_foreign = s && !origin_is_local(s);
    o->is_jvm = s && is_of_jvm(s);
    o->has_lowered = s && store_fact(s, LOWERED_FACT, NULL, 0);
    recorded = recorded && s && !store_fact(s, "seed", NULL, 0);
    bool good = s && machine_runs(s, e);
    good = s && ((good && (recorded ? recording_read(o, s, path, e) : facts_read(o, s, e))) || error_wrap(e, "%.200s", path));
    store_close(s);
    if (good && o->is_foreign)
        confine_warn_if_lacking();
    if (good && !recorded)
        environment_find(o, path);
    return good;
}

bool again_facts_read(struct shrink_origin *o, const char *path, struct drd_error *e)
{
    return origin_open(o, path, false, e);
}

static bool origin_read(struct shrink_origin *o, const char *path, bool recorded, struct drd_error *e)
{
    bool good = origin_open(o, path, recorded, e);
    const struct triage_watch watch = {.length = &o->world};
    if (good)
        triage_judge_watch(path, &watch, &o->result);
    if (good && o->result.has_error)
        good = error_set(e, DRD_EXIT_CANNOT, "%.200s: %s", path, o->result.note);
    if (good && !*o->result.fingerprint)
        good = error_set(e, DRD_EXIT_NOTHING, "%.200s: %s: there is no failure to shrink", path,
                         o->result.kind == TRIAGE_BROKEN ? o->result.note : "nothing went wrong in this run");
    return good;
}

/* A test fails at its end: by its words a run could not get shorter. Where a node broke a rule meanwhile, the smallest run is looked for
 * in which that rule is broken. */
static void name_by_rule(struct triage_result *r)
{
    const char *class = strrchr(r->before, '-');
    if ((r->kind != TRIAGE_CHECK && r->kind != TRIAGE_HANG) || r->is_promise || !class)
        return;
    for (size_t i = 0; i < RAFT_CLASS_COUNT; i++) {
        if (!raft_classes[i].id || strcmp(raft_classes[i].id, class + 1) != 0)
            continue;
        snprintf(r->fingerprint, sizeof r->fingerprint, "%d%s", FINGERPRINT_ALGORITHM, strchr(r->before, ':'));
        snprintf(r->title, sizeof r->title, "%s", raft_classes[i].title);
        return;
    }
}

bool shrink_origin_read(struct shrink_origin *o, const char *path, struct drd_error *e)
{
    bool good = origin_read(o, path, false, e);
    if (good)
        name_by_rule(&o->result);
    return good;
}

bool again_origin_read(struct shrink_origin *o, const char *path, struct drd_error *e)
{
    return origin_read(o, path, true, e);
}

struct explore_setting again_setting_of(const struct shrink_origin *o)
{
    return (struct explore_setting){.command = o->command,
                                    .directory = *o->directory ? o->directory : NULL,
                                    .environment = *o->environment ? o->environment : NULL,
                                    .recovery = o->recovery,
                                    .is_confined = o->is_foreign,
                                    .follow = *o->recording ? o->recording : NULL,
                                    .patience = *o->recording ? FOLLOW_PATIENCE : 0,
                                    .limit = *o->recording ? FOLLOW_MARGIN + 10 * o->world / 1000000000u : 0};
}

struct again_job again_job_of(const struct shrink_origin *o, const struct again_change *c)
{
    const struct plan *plan = c->plan ? c->plan : &o->plan;
    const struct plan_step fresh = {
        .kind = PLAN_FRESH, .at = c->from, .process = c->process, .event = c->event, .value = (int64_t)c->fresh};
    struct again_job job = {.seed = *o->recording ? c->fresh : o->seed, .process = c->process, .event = c->event};
    for (size_t i = 0; i < plan->count; i++)
        if (i + 1 != c->without)
            plan_append(&job.plan, &plan->step[i]);
    for (size_t i = 0; c->more && i < c->more->count; i++)
        plan_append(&job.plan, &c->more->step[i]);
    if (c->fresh && !*o->recording)
        plan_append(&job.plan, &fresh);
    return job;
}

void shrink_origin_fini(struct shrink_origin *o)
{
    for (size_t i = 0; o->command && o->command[i]; i++)
        free(o->command[i]);
    free(o->command);
    free(o->model);
    plan_fini(&o->plan);
    *o = (struct shrink_origin){0};
}
