/* The stages of drd shrink, one after another, as long as they leave less. */
#include "explore/shrinker.h"

#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "explore/parting.h"
#include "explore/recurrence.h"
#include "store/origin.h"
#include "store/pack.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define ROUNDS 3 /* of all stages: what one leaves may let another leave more out */

/* ---- stages ---- */

static bool is_timer(const struct plan_step *step)
{
    return step->kind == PLAN_TIMER || step->kind == PLAN_DRAW;
}

static bool is_delivery(const struct plan_step *step)
{
    bool other = step->kind == PLAN_REST || step->kind == PLAN_CALM || step->kind == PLAN_END || plan_is_hold(step) || plan_is_setting(step);
    return !other && !step_is_fault(step) && !is_timer(step);
}

static bool is_rest(const struct plan_step *step)
{
    return step->kind == PLAN_REST;
}

static size_t terms_now(struct shrinker *s)
{
    const struct explore_outcome *out = &s->outcome;
    size_t count = 0;
    while (count < out->terms && (!out->failed || out->term[count] < out->failed))
        count++;
    return count;
}

static size_t time_now(struct shrinker *s)
{
    uint64_t last = 0;
    for (size_t i = 0; i < s->best.count; i++)
        if (step_has_moment(&s->best.step[i]) && s->best.step[i].at > last)
            last = s->best.step[i].at;
    return last / MILLISECOND_NS;
}

static size_t faults_now(struct shrinker *s)
{
    return plan_count(&s->best, step_is_fault);
}

static size_t messages_now(struct shrinker *s)
{
    return s->outcome.messages;
}

static size_t timers_now(struct shrinker *s)
{
    return plan_count(&s->best, is_timer);
}

static size_t deliveries_now(struct shrinker *s)
{
    return plan_count(&s->best, is_delivery);
}

static size_t late_now(struct shrinker *s)
{
    return s->late;
}

static void late(struct shrinker *s)
{
    s->late = shrink_late(s);
}

static void requests(struct shrinker *s)
{
    if (s->o->count)
        shrink_count(s);
    shrink_rests(s);
    shrink_rest_times(s);
    shrink_steps(s, is_rest); /* what one of them leaves out another may have left out before */
}

static void timers(struct shrinker *s)
{
    shrink_steps(s, is_timer);
    shrink_delays(s, is_timer);
}

static void deliveries(struct shrinker *s)
{
    shrink_steps(s, is_delivery);
    shrink_delays(s, is_delivery);
}

static bool is_lowering(const struct plan_step *step)
{
    return step->kind == PLAN_SETTINGS;
}

static size_t settings_now(struct shrinker *s)
{
    return plan_count(&s->best, is_lowering);
}

static void settings(struct shrinker *s)
{
    struct trial with_defaults = {.plan = plan_without(&s->best, is_lowering)};
    s->goal = GOAL_FAILS;
    trials_run(s, &with_defaults, 1);
}

static const struct stage {
    const char *name, *unit;
    size_t (*size)(struct shrinker *s); /* of what it counts; 0: nothing to do */
    void (*run)(struct shrinker *s);
} stages[] = {
    {"holds", "", shrink_holds_count, shrink_holds},
    {"faults", "", faults_now, shrink_faults},
    {"terms", "", terms_now, shrink_terms},
    {"time", " ms", time_now, shrink_gaps},
    {"singly", "", faults_now, shrink_singly}, /* what is shorter by now is tried faster */
    {"requests", " messages", messages_now, requests},
    {"timers", "", timers_now, timers},
    {"deliveries", "", deliveries_now, deliveries},
    {"late", " of 32 parts", late_now, late},
};

/* It runs first, because time may run out. Without snapshots a run takes another course, which a failure with few
 * faults survives best, so it also runs last. */
static const struct stage settings_stage = {"settings", "", settings_now, settings};

static void tell(struct shrinker *s, const struct shrink_stage *told)
{
    if (!s->failed)
        s->o->stage(s->o->context, told);
}

static void stage_force(struct shrinker *s, const struct stage *stage)
{
    struct shrink_stage told = {
        .name = stage->name, .unit = stage->unit, .before = stage->size(s), .events_before = s->events};
    uint64_t tries = s->tries;
    stage->run(s);
    told.after = stage->size(s);
    told.events_after = s->events;
    told.tries = s->tries - tries;
    if (told.tries)
        tell(s, &told);
}

static void stage_run(struct shrinker *s, const struct stage *stage)
{
    if (!shrinker_over(s) && stage->size(s))
        stage_force(s, stage);
}

/* What comes after the failure is of no interest: from now on runs end soon after it, and only what is before it counts. */
static void tail_run(struct shrinker *s)
{
    struct shrink_stage told = {
        .name = "tail", .unit = " ms", .before = s->outcome.world / MILLISECOND_NS, .events_before = s->events};
    uint64_t tries = s->tries, size = 0;
    if (!s->outcome.failed || shrinker_over(s) || !shrink_tail(s))
        return;
    s->cut = true;
    s->best.count--; /* the end: trials have one of their own */
    s->events = shrinker_size(s, &s->outcome);
    size = s->outcome.world / MILLISECOND_NS;
    told.after = size;
    told.events_after = s->events;
    told.tries = s->tries - tries;
    tell(s, &told);
}

/* The run that is left ends where the failure is complete. The one that was found ends a while later. */
static void tail_close(struct shrinker *s)
{
    struct explore_outcome found = s->outcome;
    struct shrink_options last = *s->o;
    int go_on = 0;
    if (!s->cut || s->failed)
        return;
    last.stop = &go_on; /* of what was reached, something is left in any case */
    last.seconds = 0;
    const struct shrink_options *all = s->o;
    s->o = &last;
    if (!shrink_tail(s))
        s->outcome = found;
    s->o = all;
}

/* The other stages reduce what a cluster did. They would only disturb a failure that needs nothing but a delay,
 * or faults inside a process, which begin at lines as delays do. */
static bool is_flaky_test(const struct shrinker *s)
{
    if (plan_has_inside(&s->best) && !plan_count(&s->best, step_is_fault))
        return true;
    const bool has_delay = plan_delays(&s->best) > 0;
    return !plan_has_faults(&s->best) && !s->o->count && !s->outcome.failed && (has_delay || !s->outcome.messages);
}

/* The other stages would take too many runs, or could remove a repair and so break a promise trivially. */
static void workload_run(struct shrinker *s)
{
    if (s->o->count)
        stage_force(s, &(const struct stage){"requests", " messages", messages_now, shrink_count});
    stage_force(s, &(const struct stage){"faults", "", faults_now, shrink_workload});
    stage_run(s, &settings_stage);
    tail_close(s);
    shrink_workload_conclude(s);
    if (!plan_has_faults(&s->best) && !shrink_is_costly(s->from)) {
        stage_run(s, &stages[0]);
        shrink_holds_conclude(s);
    }
}

static void stages_run(struct shrinker *s)
{
    if (s->o->only_delays) {
        stage_run(s, &stages[0]);
        return;
    }
    if (s->is_lean) {
        stage_run(s, &stages[0]);
        shrink_holds_conclude(s);
        return;
    }
    stage_run(s, &settings_stage);
    if (!s->from->result.is_promise) /* The run ends at a broken promise anyway. */
        tail_run(s);
    if (s->has_workload) {
        workload_run(s);
        return;
    }
    for (int round = 0; round < ROUNDS && !shrinker_over(s); round++) {
        uint64_t events = s->events;
        size_t faults = faults_now(s);
        for (size_t i = 0; i < sizeof stages / sizeof *stages; i++) /* requests are the dearest */
            if (round == 0 || (stages[i].run != late && (stages[i].run != requests || s->events != events)))
                if (stages[i].run == shrink_holds || !is_flaky_test(s))
                    stage_run(s, &stages[i]);
        if (is_flaky_test(s))
            break;
        if (s->events + s->events / 4 >= events && (round == 0 || faults_now(s) >= faults))
            break;
    }
    stage_run(s, &settings_stage);
    tail_close(s);
    shrink_holds_conclude(s);
}

/* ---- beginning and end ---- */

static void refuse_origin(struct shrinker *s, const char *parting)
{
    const struct explore_outcome *out = s->last;
    if (!out->done || out->result.kind == TRIAGE_BROKEN) {
        error_set(s->e, DRD_EXIT_CANNOT, "cannot repeat the run: %s", *out->result.note ? out->result.note : out->why);
        return;
    }
    if (s->from->is_of_other_release) {
        error_set(s->e, DRD_EXIT_CANNOT, "another release of DRD made the run, and its failure did not recur in this "
                                         "release's simulator; search for the failure again");
        return;
    }
    error_set(s->e, DRD_EXIT_CANNOT, "the failure %s did not recur; the rerun's result is: %.200s%s%s",
              s->from->result.fingerprint, *out->result.fingerprint ? out->result.fingerprint : "no failure",
              *parting ? "; first difference " : "; check that the programs and input files have not changed", parting);
}

/* What is to be made smaller must come out again as it is; where only its failure does, that is said. */
static bool origin_try(struct shrinker *s, char *parting, size_t size)
{
    struct trial all = {.plan = plan_copy(&s->best)};
    s->goal = GOAL_SAME;
    bool again = !s->failed && trials_run(s, &all, 1) == 0 && !s->failed;
    if (!s->failed && !s->o->only_delays && (again || !shrinker_over(s)))
        if (parting_find(s->from->path, again ? s->path : s->last_path, parting, size, NULL) <= 0)
            *parting = 0;
    if (again)
        return true;
    if (!s->failed && !shrinker_over(s))
        refuse_origin(s, parting);
    else if (!s->failed)
        error_set(s->e, DRD_EXIT_CANNOT, "stopped before the first rerun had finished");
    s->failed = true;
    return false;
}

static bool origin_adopt(struct shrinker *s)
{
    struct store *origin = store_open(s->from->path, STORE_READ, s->e);
    struct store *copy = origin ? pack_copy(origin, s->path, s->e) : NULL;
    s->failed = !copy;
    store_close(copy);
    store_close(origin);
    if (!s->failed && !s->from->is_foreign)
        origin_set(s->path, true);
    s->outcome = (struct explore_outcome){.result = s->from->result, .world = s->from->world, .is_overdue = s->from->is_overdue};
    s->events = s->from->result.events;
    return !s->failed;
}

static bool count_is_wrong(const struct shrinker *s, struct drd_error *e)
{
    if (!s->o->count || count_is_there(s->command, s->o->count) || shrink_origin_counts(s->from, s->o->count))
        return false;
    error_set(e, DRD_EXIT_USAGE, "--count %s: neither the command nor its environment has a number after this word",
              s->o->count);
    return true;
}

static void result_fill(struct shrinker *s, struct shrink_result *r)
{
    r->plan = s->best;
    r->command = s->command;
    r->after = (struct shrink_size){s->outcome.result.events, s->outcome.messages, plan_count(&s->best, step_is_fault)};
    r->tries = s->tries;
    r->known = s->known;
    r->remaining = s->remaining;
    r->remainings = s->remainings;
    r->is_spent = s->is_spent && !shrinker_over(s);
    r->is_final = s->has_workload && (shrink_is_costly(s->from) || s->outcome.shape == CLUSTER_SEPARATE);
    r->stopped = !s->failed && (s->is_spent || shrinker_over(s));
    r->seconds = monotonic_seconds() - s->begun;
}

bool shrink(const struct shrink_origin *from, const struct shrink_options *o, const char *path, struct shrink_result *r,
            struct drd_error *e)
{
    struct shrinker *s = xcalloc(1, sizeof *s);
    *s = (struct shrinker){.from = from, .o = o, .setting = o->setting, .path = path, .begun = monotonic_seconds(), .e = e,
                           .command = command_copy(from->command), .events = UINT64_MAX, .late = SHRINK_LATE};
    s->setting.is_confined = from->is_foreign;
    s->setting.probing = from->result.needs_probes ? PROBING_FOR_READS : PROBING_IF_NEEDED;
    s->has_workload = !o->only_delays && shrink_has_workload(from);
    s->is_lean = from->is_jvm && !plan_has_faults(&from->plan) && !s->has_workload && !o->count;
    if (o->only_delays || s->is_lean)
        recurrence_prepare(&s->setting, from);
    if (s->has_workload)
        shrink_workload_prepare(s);
    /* A smaller run takes no longer. But a hang may fall silent long before its limit, and needs that to show its waits. */
    if (!from->is_overdue || !plan_find(&from->plan, PLAN_LIMIT))
        s->setting.limit = 2 * (from->world / SECOND_NS + 1);
    *r = (struct shrink_result){.seed = from->seed, .steps_before = from->plan.count};
    bool wrong = !s->command || count_is_wrong(s, e);
    s->pool = wrong ? NULL : explore_pool_create(&s->setting, o->jobs, o->scratch, e);
    s->failed = !s->pool;
    s->best = from->has_lowered ? plan_copy(&from->plan) : plan_without(&from->plan, is_lowering);
    const bool is_known = s->is_lean && o->is_fresh;
    if (!s->failed && (is_known ? origin_adopt(s) : origin_try(s, r->parting, sizeof r->parting))) {
        r->before = (struct shrink_size){s->outcome.result.events, s->outcome.messages, plan_count(&s->best, step_is_fault)};
        if (*r->parting && o->parts)
            o->parts(o->context, r->parting);
        s->patience = is_known ? 0 : 20 + (unsigned)(10 * (monotonic_seconds() - s->begun));
        stages_run(s);
    }
    explore_pool_destroy(s->pool);
    result_fill(s, r);
    bool good = !s->failed;
    if (!good && !wrong)
        unlink(path);
    map_fini(&s->failed_trials);
    free(s);
    return good;
}

void shrink_result_fini(struct shrink_result *r)
{
    plan_fini(&r->plan);
    words_free(r->command);
    free(r->remaining);
    *r = (struct shrink_result){0};
}
