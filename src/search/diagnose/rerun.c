/* Reruns of the base plan with changes. */
#include "diagnose/session.h"

#include <stdio.h>
#include <sys/param.h>

#include "diagnose/rerecord.h"
#include "explore/recurrence.h"
#include "replay/allowance.h"
#include "util/monotonic.h"
#include "util/text.h"

#define FRESH_SEEDS 7001 /* and the following ones */

struct batch {
    struct session *session;
    struct rerun *rerun;
};

double session_deadline(const struct session *s)
{
    return s->options->seconds ? s->begun + (double)s->options->seconds : 0;
}

bool session_is_over(const struct session *s)
{
    const struct diagnose_options *o = s->options;
    const bool is_late = (o->seconds && monotonic_seconds() >= session_deadline(s)) || allowance_is_overdue();
    return s->has_failed || is_late || (o->stop && *o->stop);
}

bool session_is_about_raft(const struct session *s)
{
    return triage_is_of_raft(s->origin.result.kind);
}

bool session_begins(struct session *s, const char *experiment)
{
    s->experiment = experiment;
    return !session_is_over(s);
}

void rerun_add(struct rerun *r, struct plan_step step)
{
    const bool replaces = plan_is_setting(&step) && step.kind != PLAN_SLEEP;
    if (replaces)
        plan_set(&r->plan, &step);
    else
        plan_append(&r->plan, &step);
}

struct rerun rerun_of_base(const struct session *s)
{
    return (struct rerun){.plan = plan_copy(&s->base)};
}

static enum rerun_result result_of(const struct session *s, const struct explore_outcome *outcome)
{
    if (explore_run_outcome(outcome) == RUN_UNCHECKED)
        return RERUN_UNKNOWN;
    if (recurrence_is(&s->origin, &outcome->result) || (s->has_hung && outcome->is_overdue))
        return RERUN_SAME_FAILURE;
    return triage_kinds[outcome->result.kind].failure ? RERUN_OTHER_FAILURE : RERUN_PASSED;
}

static bool rerun_make(void *context, size_t job, struct again_job *out)
{
    const struct batch *b = context;
    const struct rerun *r = &b->rerun[job];
    *out = (struct again_job){.seed = r->seed ? r->seed : b->session->origin.seed, .plan = plan_copy(&r->plan)};
    return true;
}

static enum again_next rerun_ended(void *context, size_t job, const struct explore_outcome *outcome, const char *path,
                                   struct drd_error *e)
{
    const struct batch *b = context;
    struct session *s = b->session;
    struct rerun *r = &b->rerun[job];
    if (session_is_over(s)) /* The limit may have ended the replays of its check. */
        return AGAIN_ENOUGH;

    r->result = result_of(s, outcome);
    r->length = outcome->world;
    r->has_missed = outcome->missed;
    s->result.runs++;
    if (s->options->progress)
        s->options->progress(s->options->context, s->experiment, s->result.runs);
    if (!r->keep || r->result == RERUN_UNKNOWN || !rename(path, s->kept[r->keep]))
        return AGAIN_GO_ON;
    error_set_errno(e, DRD_EXIT_CANNOT, "cannot write %s", s->kept[r->keep]);
    return AGAIN_ERROR;
}

static void batch_run(struct session *s, struct rerun *r, size_t count)
{
    struct batch batch = {s, r};
    struct again again = {.setting = again_setting_of(&s->origin),
                          .jobs = s->options->jobs,
                          .scratch = s->origin.is_recorded ? s->directory : NULL,
                          .stop = s->options->stop,
                          .deadline = session_deadline(s),
                          .make = rerun_make,
                          .ended = rerun_ended,
                          .context = &batch};
    recurrence_prepare(&again.setting, &s->origin);
    for (size_t i = 0; i < count; i++)
        r[i].result = RERUN_UNKNOWN;
    if (!session_is_over(s))
        s->has_failed = !(s->origin.is_recorded ? rerecord_run : again_run)(&again, count, s->e);
}

/* Each rerun that hangs runs up to the limit. One that passes shows how long is enough. */
static void limit_lower(struct session *s, const struct rerun *r)
{
    struct plan_step *limit = plan_find(&s->base, PLAN_LIMIT);
    if (s->has_hung && limit && r->result == RERUN_PASSED && !r->seed)
        limit->value = MIN(limit->value, shrink_limit(r->length).value);
}

void rerun_several(struct session *s, struct rerun *r, size_t count)
{
    batch_run(s, r, count);
    for (size_t i = 0; i < count; i++) {
        limit_lower(s, &r[i]);
        plan_fini(&r[i].plan);
    }
}

enum rerun_result rerun_run(struct session *s, struct rerun *r)
{
    rerun_several(s, r, 1);
    return r->result;
}

enum rerun_result rerun_with(struct session *s, struct plan_step step, enum kept_run keep)
{
    struct rerun r = rerun_of_base(s);
    r.keep = keep;
    rerun_add(&r, step);
    return rerun_run(s, &r);
}

void kept_move(struct session *s, enum kept_run from, enum kept_run to)
{
    if (rename(s->kept[from], s->kept[to]) && !s->has_failed)
        s->has_failed = !error_set_errno(s->e, DRD_EXIT_CANNOT, "cannot write %s", s->kept[to]);
}

bool rerun_adopt(struct session *s, struct rerun *r)
{
    r->keep = KEPT_TRIAL;
    batch_run(s, r, 1);
    if (r->result != RERUN_SAME_FAILURE) {
        plan_fini(&r->plan);
        return false;
    }

    plan_fini(&s->base);
    s->base = r->plan;
    r->plan = (struct plan){0};
    kept_move(s, KEPT_TRIAL, KEPT_BASE);
    text_copy(s->kept[KEPT_BASE], s->base_path, sizeof s->base_path);
    return true;
}

struct diagnosis_count rerun_tally(const struct rerun *r, size_t count)
{
    struct diagnosis_count sum = {0};
    for (size_t i = 0; i < count; i++) {
        sum.runs += r[i].result != RERUN_UNKNOWN;
        sum.passed += r[i].result == RERUN_PASSED;
    }
    return sum;
}

struct diagnosis_count rerun_confirm(struct session *s, const struct plan_step *step, uint64_t from)
{
    struct rerun r[CONFIRMATIONS];
    for (int i = 0; i < CONFIRMATIONS; i++) {
        r[i] = rerun_of_base(s);
        rerun_add(&r[i], (struct plan_step){.kind = PLAN_FRESH, .at = from + 1, .value = FRESH_SEEDS + i});
        if (step)
            rerun_add(&r[i], *step);
    }
    rerun_several(s, r, CONFIRMATIONS);
    return rerun_tally(r, CONFIRMATIONS);
}
