#include "prove/prove.h"

#include <stdlib.h>
#include <string.h>

#include "fingerprint/fingerprint.h"
#include "proof/proof.h"
#include "simulate/question.h"
#include "util/alloc.h"

#define POINTS 6 /* of the chain; the beginning is one more */
#define RECORDED_CHANGES 12 /* of a recording, as far as it takes long to follow */

struct proving {
    struct prove_subject *subject;
    const struct prove_options *options;
    struct shrink_origin origin;
    struct prove_target target;
    struct proof *proof;
    struct again_change change;            /* of the first run of the batch at hand; the new seeds count on */
    struct prove_run run[2 * PROOF_TIMES]; /* of that batch */
    char why[400];           /* the last run that came to nothing */
    struct prove_status status;
};

static bool is_stopped(const struct proving *p)
{
    return p->options->stop && *p->options->stop;
}

static void tell(void *context)
{
    const struct proving *p = context;
    if (p->options->progress)
        p->options->progress(p->options->context, &p->status);
}

static bool run_make(void *context, size_t which, struct again_job *job)
{
    const struct proving *p = context;
    struct again_change change = p->change;
    change.fresh += which;
    *job = again_job_of(&p->origin, &change);
    return true;
}

static enum again_next run_ended(void *context, size_t which, const struct explore_outcome *o, const char *path, struct drd_error *e)
{
    struct proving *p = context;
    (void)path;
    (void)e;
    p->run[which] = prove_judge(&p->target, o);
    if (!o->done)
        memcpy(p->why, o->why, sizeof p->why);
    p->status.runs++;
    return AGAIN_GO_ON;
}

static bool runs_make(struct proving *p, struct again_change change, size_t count, struct drd_error *e)
{
    const struct again a = {.setting = again_setting_of(&p->origin), .jobs = p->options->jobs, .stop = p->options->stop,
                            .make = run_make, .ended = run_ended, .progress = tell, .context = p};
    p->change = change;
    return again_run(&a, count, e);
}

static bool is_recorded(const struct proving *p)
{
    return *p->origin.recording;
}

/* What is changed, as a plan. */
static struct plan change_plan(const struct prove_change *change, struct plan_step step[PROVE_STEPS])
{
    struct plan plan = {.step = step};
    if (!change || change->without)
        return plan;
    step[plan.count++] = change->step;
    for (size_t i = 0; i < change->mores; i++)
        step[plan.count++] = change->more[i];
    return plan;
}

/* Runs `first` up to but without `last` of those with this change (NULL: none), each by its own fresh seed from where `at` is made on, into
 * p->run[0]... */
static bool batch(struct proving *p, const struct prove_change *change, const struct prove_change *at, unsigned first, unsigned last,
                  struct drd_error *e)
{
    struct plan_step step[PROVE_STEPS];
    struct plan one = change_plan(change, step);
    const struct again_change c = {.more = &one, .without = change ? change->without : 0, .fresh = first + 1,
                                   .process = at->step.process, .event = at->step.event, .from = at->from};
    return runs_make(p, c, last - first, e);
}

/* ---- the proof ---- */

/* The runs of one change, and the same runs without it. */
struct sides {
    struct prove_run changed[PROOF_TIMES], unchanged[PROOF_TIMES];
    unsigned changed_runs, unchanged_runs;
};

/* Makes more runs, up to `runs` of each side. False: the change proves nothing, or the proof has ended. */
static bool sides_extend(struct proving *p, const struct prove_change *change, struct sides *s, unsigned runs, struct drd_error *e)
{
    const unsigned first = s->changed_runs;
    bool can_prove = true;
    if (!batch(p, change, change, first, runs, e) || is_stopped(p))
        return false;
    for (; s->changed_runs < runs; s->changed_runs++) {
        s->changed[s->changed_runs] = p->run[s->changed_runs - first];
        can_prove &= prove_is_without(&s->changed[s->changed_runs], change->decision);
    }

    if (!can_prove || !batch(p, NULL, change, first, runs, e) || is_stopped(p))
        return false;
    for (; s->unchanged_runs < runs; s->unchanged_runs++) {
        s->unchanged[s->unchanged_runs] = p->run[s->unchanged_runs - first];
        can_prove &= s->unchanged[s->unchanged_runs].end == PROVE_SAME;
    }
    return can_prove;
}

/* Most changes fail with the first seed, so the other seeds wait for its result. */
static bool trial(struct proving *p, const struct prove_change *change, struct drd_error *e)
{
    struct sides sides = {0};
    if (sides_extend(p, change, &sides, 1, e) && p->proof->times > 1)
        sides_extend(p, change, &sides, p->proof->times, e);
    if (e->exit_code || is_stopped(p))
        return !e->exit_code;

    struct proof_trial *t = &p->proof->trial[p->proof->trials++];
    memcpy(t->option, change->option, sizeof t->option);
    memcpy(t->text, change->text, sizeof t->text);
    t->decision = change->decision;
    for (unsigned i = 0; i < sides.unchanged_runs; i++) {
        prove_pair(&sides.changed[i], &sides.unchanged[i]);
        prove_count(&t->unchanged, &sides.unchanged[i]);
    }
    for (unsigned i = 0; i < sides.changed_runs; i++)
        prove_count(&t->changed, &sides.changed[i]);
    return true;
}

/* A simulated run makes each call where it did before, which may be long before the record of its result. */
static void change_locate(const struct proving *p, struct prove_change *change)
{
    for (size_t i = 0; !change->without && i <= change->mores; i++) {
        struct plan_step *step = i ? &change->more[i - 1] : &change->step;
        step->event = question_event(p->subject->run->store, step->process, step->event);
    }
}

static bool trials(struct proving *p, struct drd_error *e)
{
    struct prove_change *change = xcalloc(PROOF_TRIALS, sizeof *change);
    size_t count = prove_changes(p->subject, change);
    count = is_recorded(p) && count > RECORDED_CHANGES ? RECORDED_CHANGES : count;
    bool good = true;
    p->status.stage = PROVE_CHANGING;
    p->status.steps = count;
    for (size_t i = 0; good && !p->status.is_proved && !is_stopped(p) && i < count; i++) {
        p->status.step = i + 1;
        if (!is_recorded(p))
            change_locate(p, &change[i]);
        good = trial(p, &change[i], e);
        p->status.is_proved = p->proof->trials && prove_proves(&p->proof->trial[p->proof->trials - 1], p->proof->times);
    }
    free(change);
    return good;
}

/* ---- when was it decided ---- */

static bool point(struct proving *p, unsigned step, struct drd_error *e)
{
    const struct verdict *v = p->subject->verdict;
    struct proof_point *at = &p->proof->point[p->proof->points];
    unsigned runs = 2 * p->proof->times;
    struct prove_change from = {0};
    at->step = step;
    if (step) {
        const struct raft_witness *w = &v->cause.step[step - 1].at;
        verdict_event(v, w, at->event, sizeof at->event);
        from.from = prove_when(p->subject, w->process, w->sequence);
        if (is_recorded(p))
            from.step = (struct plan_step){.process = w->process, .event = w->sequence};
    }
    if (!batch(p, NULL, &from, 0, runs, e) || is_stopped(p))
        return !e->exit_code;
    for (unsigned i = 0; i < runs; i++)
        prove_count(&at->count, &p->run[i]);
    p->proof->points++;
    return true;
}

/* The beginning, and steps of the chain at equal distances: its first, its last. A recording cannot begin otherwise. */
static bool points(struct proving *p, struct drd_error *e)
{
    size_t steps = p->subject->verdict->cause.steps, count = steps < POINTS ? steps : POINTS;
    bool good = true;
    p->status.stage = PROVE_DECIDING;
    p->status.step = 0;
    p->status.steps = count + !is_recorded(p);
    for (size_t i = is_recorded(p) ? 1 : 0; good && !is_stopped(p) && i <= count; i++) {
        size_t step = i == 0 ? 0 : count == 1 ? 1 : 1 + (i - 1) * (steps - 1) / (count - 1);
        p->status.step++;
        good = point(p, (unsigned)step, e);
    }
    return good;
}

/* ---- what is to be proved ---- */

static void earlier_find(struct prove_target *t, const struct verdict *v)
{
    const struct raft_break *cause = v->cause.rule_break;
    for (size_t i = 0; i < v->model->breaks && t->earliers < PROVE_EARLIER; i++) {
        const struct raft_break *b = &v->model->rule_break[i];
        if (b->at.order < cause->at.order && explore_break_id(v->model, b) == t->broken)
            t->earlier[t->earliers++] = (struct prove_event){b->at.process, b->at.sequence};
    }
}

static bool target_init(struct proving *p, struct drd_error *e)
{
    const struct verdict *v = p->subject->verdict;
    struct verdict_fingerprint f;
    struct proof *proof = p->proof;
    if (!v->cause.rule_break || !fingerprint_raft(v, &f))
        return error_set(e, DRD_EXIT_NOTHING, "%s: %s", p->options->path,
                         v->finding ? "the cause is unknown, so there is nothing to prove"
                                    : "no violation in this run: there is nothing to prove");
    verdict_event(v, &v->cause.rule_break->at, proof->cause, sizeof proof->cause);
    snprintf(proof->fingerprint, sizeof proof->fingerprint, "%d:%s", f.algorithm, f.value);
    p->target = (struct prove_target){.violated = v->finding != NULL, .fingerprint = p->origin.result.fingerprint,
                                      .broken = explore_break_id(v->model, v->cause.rule_break)};
    earlier_find(&p->target, v);
    return true;
}

/* Unchanged, and by its own chance: does it fail again, and when? A recording is gone on from where the cause is. */
static bool come_again(struct proving *p, struct drd_error *e)
{
    const struct raft_witness *at = &p->subject->verdict->cause.rule_break->at;
    const struct again_change none = {.process = is_recorded(p) ? at->process : 0, .event = is_recorded(p) ? at->sequence : 0};
    if (!runs_make(p, none, 1, e))
        return false;
    if (!is_stopped(p) && p->run[0].end != PROVE_SAME && is_recorded(p))
        return error_set(e, DRD_EXIT_CANNOT, "%s: resumed from %s, it %s", p->options->path, p->proof->cause,
                         *p->why ? p->why : "does not fail in the same way");
    if (!is_stopped(p) && p->run[0].end != PROVE_SAME)
        return error_set(
            e, DRD_EXIT_CANNOT,
            "%s: the rerun does not fail in the same way; check that the program and its environment have not changed",
            p->options->path);
    p->target.moment = p->run[0].moment;
    return true;
}

/* A rule that was broken without harm may be no failure to others. */
static bool origin_read(struct proving *p, struct drd_error *e)
{
    bool good = again_origin_read(&p->origin, p->options->path, e);
    if (good || e->exit_code != DRD_EXIT_NOTHING || !p->subject->verdict->cause.rule_break)
        return good;
    *e = (struct drd_error){0};
    return true;
}

struct proof *prove(struct prove_subject *s, const struct prove_options *o, struct drd_error *e)
{
    struct proving p = {.subject = s, .options = o, .proof = xcalloc(1, sizeof *p.proof)};
    bool good = origin_read(&p, e);
    s->plan = &p.origin.plan;
    if (good)
        p.proof->times = o->times < 1 ? 1 : o->times > PROOF_TIMES ? PROOF_TIMES : o->times;
    good = good && again_origin_confirm(&p.origin, UINT64_MAX, e) && target_init(&p, e) && come_again(&p, e) && trials(&p, e) && points(&p, e);
    if (good) {
        p.proof->stopped = is_stopped(&p);
        prove_conclude(p.proof);
    }
    s->plan = NULL;
    shrink_origin_fini(&p.origin);
    if (good)
        return p.proof;
    free(p.proof);
    return NULL;
}
