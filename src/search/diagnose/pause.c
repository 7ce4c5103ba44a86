#include "diagnose/pause.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "account/holds.h"
#include "diagnose/diagnose.h"
#include "explore/again.h"
#include "explore/recurrence.h"
#include "failure/failure.h"
#include "simulate/plan_holds.h"
#include "util/monotonic.h"
#include "util/text.h"

#define ALONE_MOST 4 /* pauses of a reduced run that are also tried one by one */

static void pause_add(struct pause *p, const char *place, uint64_t ns)
{
    p->has_other_places |= p->count && !text_is(p->place, place);
    p->count++;
    p->ns += ns;
    p->kind = p->ns <= PAUSE_SHORT_MOST ? PAUSE_SHORT : PAUSE_UNKNOWN;
    if (ns <= p->longest)
        return;
    p->longest = ns;
    text_copy(place, p->place, sizeof p->place);
}

static struct pause pause_of_plan(const struct plan *plan)
{
    struct pause all = {.kind = PAUSE_NONE};
    for (const struct plan_step *step = plan->step; step < plan->step + plan->count; step++) {
        if (plan_is_delay(step))
            pause_add(&all, step->words, plan_delay_ns(step));
    }
    return all;
}

void pause_read(struct pause *out, const char *path)
{
    struct store *run = store_open(path, STORE_READ, NULL);
    size_t count = 0;
    struct run_hold *hold = run ? holds_read(run, &count) : NULL;
    *out = (struct pause){.kind = run ? PAUSE_NONE : PAUSE_UNKNOWN};
    for (size_t i = 0; i < count; i++)
        pause_add(out, hold[i].place, hold[i].ns);
    free(hold);
    store_close(run);
}

/* ---- a recording that the simulator does not repeat ---- */

/* Its holds cannot be reduced, so the longest stands for them. Recording takes time, which may cause a
 * timeout of the test's own. DRD's limit for a recording is far above that. */
static void recording_classify(struct pause *p, const char *path)
{
    RUN_SCOPED *run = run_open(path, NULL);
    struct failure failure;
    bool is_timeout = true;
    if (run && failure_read(&failure, run, NULL)) {
        const char *message = failure.items ? failure.item->message : "";
        p->has_hung = failure.command.end == FAILURE_END_TIMEOUT || strstr(message, DIAGNOSE_GO_TIMEOUT);
        is_timeout = failure.command.end != FAILURE_END_TIMEOUT && holds_is_timeout(message);
        failure_fini(&failure);
    }

    if (is_timeout)
        p->kind = PAUSE_UNKNOWN;
    else if (p->count && p->longest <= PAUSE_SHORT_MOST)
        p->kind = PAUSE_SHORT;
}

/* ---- the same places with short pauses ---- */

struct trials {
    const struct shrink_origin *from;
    struct plan plan[2 + ALONE_MOST];
    size_t count;
    size_t judged;
    size_t found; /* the trial that has failed, or `count` */
};

/* A short pause that is scaled down with a long one may become too short. So a few pauses also get equal shares, and
 * each is tried alone: a longer pause often makes the others unnecessary. */
static void trials_list(struct trials *t, const struct pause *p)
{
    const struct plan *all = &t->from->plan;
    struct plan *scaled = &t->plan[t->count++];
    *scaled = plan_copy(all);
    plan_delays_scale(scaled, (uint64_t)((double)PAUSE_SHORT_MOST * (double)p->longest / (double)p->ns));
    if (p->count < 2 || p->count > ALONE_MOST || t->from->is_jvm)
        return;

    struct plan equal = plan_copy(all);
    for (size_t i = all->count; i--;) {
        if (!plan_is_delay(&all->step[i]))
            continue;
        struct plan_step step = all->step[i];
        struct plan *alone = &t->plan[t->count++];
        plan_delay_set(&step, PAUSE_SHORT_MOST);
        *alone = plan_without(all, plan_is_delay);
        plan_append(alone, &step);
        plan_delay_set(&equal.step[i], PAUSE_SHORT_MOST / p->count);
    }
    t->plan[t->count++] = equal;
}

static bool trial_make(void *context, size_t job, struct again_job *out)
{
    const struct trials *t = context;
    *out = (struct again_job){.seed = t->from->seed, .plan = plan_copy(&t->plan[job])};
    return true;
}

static enum again_next trial_ended(void *context, size_t job, const struct explore_outcome *outcome, const char *path,
                                   struct drd_error *e)
{
    struct trials *t = context;
    if (explore_run_outcome(outcome) == RUN_UNCHECKED)
        return AGAIN_GO_ON;
    t->judged++;
    if (!recurrence_is(t->from, &outcome->result))
        return AGAIN_GO_ON;

    if (rename(path, t->from->path)) {
        error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", t->from->path);
        return AGAIN_ERROR;
    }
    t->found = job;
    return AGAIN_FOUND;
}

static void shorter_try(struct pause *p, const char *path, const struct pause_options *o, double deadline)
{
    struct shrink_origin from = {0};
    struct drd_error e = {0};
    if (shrink_origin_read(&from, path, &e)) {
        struct trials t = {.from = &from};
        struct again again = {.setting = again_setting_of(&from),
                              .jobs = 1,
                              .scratch = o->scratch,
                              .stop = o->stop,
                              .deadline = deadline,
                              .make = trial_make,
                              .ended = trial_ended,
                              .context = &t};
        recurrence_prepare(&again.setting, &from);
        trials_list(&t, p);
        t.found = t.count;
        again_run(&again, t.count, &e);
        if (t.found < t.count)
            *p = pause_of_plan(&t.plan[t.found]);
        else if (t.judged == t.count)
            p->kind = PAUSE_LONG;
        for (size_t i = 0; i < t.count; i++)
            plan_fini(&t.plan[i]);
    }
    shrink_origin_fini(&from);
}

/* ---- the reduction ---- */

static void stage_ignore(void *context, const struct shrink_stage *stage)
{
    (void)context, (void)stage;
}

static bool has_seeded_delays(const struct plan *plan)
{
    const struct plan_step *holds = plan_find(plan, PLAN_HOLDS);
    return plan_find(plan, PLAN_DELAYS) || (holds && holds->holds != SCHEDULE_ONLY_LISTED);
}

/* `is_whole`: the reduction had enough time, so each pause that is left is needed. */
static bool reduce(const struct shrink_origin *from, const struct pause_options *o, struct pause *out, bool *is_whole)
{
    char reduced[PATH_MAX];
    struct shrink_result r;
    struct drd_error e = {0};
    const struct shrink_options wanted = {.setting = again_setting_of(from),
                                          .jobs = o->jobs,
                                          .seconds = o->seconds,
                                          .only_delays = true,
                                          .scratch = o->scratch,
                                          .stop = o->stop,
                                          .stage = stage_ignore};
    snprintf(reduced, sizeof reduced, "%.4000s/reduced.run", o->scratch);
    const bool is_reduced =
        diagnose_reduce(from, &wanted, reduced, &r, &e) && !has_seeded_delays(&r.plan) && !rename(reduced, from->path);
    if (is_reduced)
        *out = pause_of_plan(&r.plan);
    *is_whole = !r.stopped;
    unlink(reduced);
    shrink_result_fini(&r);
    return is_reduced;
}

bool pause_find(struct pause *out, const char *path, const struct pause_options *o)
{
    const double deadline = monotonic_seconds() + 1.5 * (double)o->seconds; /* The last rerun decides. */
    struct shrink_origin from = {0};
    struct drd_error e = {0};
    bool is_whole = false;
    pause_read(out, path);
    const bool is_read = shrink_origin_read(&from, path, &e);
    const bool is_open = out->kind == PAUSE_UNKNOWN || from.is_recorded || o->reduces_short;
    const bool is_few = plan_is_few_java_sleeps(&from.plan); /* A reduction would only repeat the run. */
    const bool is_reduced =
        is_read && is_open && o->may_simulate && o->seconds && (is_few || reduce(&from, o, out, &is_whole));

    if (!is_reduced && from.is_recorded)
        recording_classify(out, path);
    if (is_reduced && out->kind == PAUSE_UNKNOWN)
        shorter_try(out, path, o, deadline);
    if (out->kind == PAUSE_LONG && !is_whole && !is_few && out->count > 1)
        out->kind = PAUSE_UNKNOWN;
    shrink_origin_fini(&from);
    return is_reduced;
}
