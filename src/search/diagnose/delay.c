/* The delays that a failure needs: where they are, and how long they must be. */
#include "diagnose/session.h"

#include <sys/param.h>

#include "diagnose/delay_search.h"
#include "diagnose/visits.h"
#include "util/text.h"

#define COMFORTABLE (20 * MILLISECOND) /* With such a delay a failure no longer depends on the exact schedule. */

static uint32_t process_of(const struct session *s, const struct plan_step *step)
{
    const uint32_t process = step->kind == PLAN_HOLD ? step->hold.process : step->sleep.process;
    return process ? process : s->test.process;
}

size_t delays_list(struct session *s)
{
    size_t *index = s->delay_step;
    size_t all = 0;
    for (size_t i = 0; i < s->base.count; i++) {
        if (!plan_is_delay(&s->base.step[i]))
            continue;
        size_t at = MIN(all, DIAGNOSIS_DELAYS);
        for (; at && plan_delay_ns(&s->base.step[index[at - 1]]) < plan_delay_ns(&s->base.step[i]); at--)
            if (at < DIAGNOSIS_DELAYS)
                index[at] = index[at - 1];
        if (at < DIAGNOSIS_DELAYS)
            index[at] = i;
        all++;
    }
    s->result.delays = MIN(all, DIAGNOSIS_DELAYS);
    s->result.more_delays = all - s->result.delays;
    return all;
}

struct diagnosis_delay *delay_begin(struct session *s, size_t index)
{
    const struct plan_step *step = &s->base.step[s->delay_step[index]];
    struct diagnosis_delay *d = &s->result.delay[index];
    *d = (struct diagnosis_delay){.process = process_of(s, step), .ns = plan_delay_ns(step)};
    d->visit = step->kind == PLAN_SLEEP ? step->sleep.visit : 0;
    text_copy(step->words, d->place, sizeof d->place);
    return d;
}

/* ---- holds become sleeps ---- */

/* A hold is named by its round, which is a period of time, so it misses its visit if the test waits earlier. */
static bool hold_convert(struct session *s, struct plan_step *step)
{
    struct review review;
    if (!strchr(step->words, ':') || !review_open(&review, &s->subject, s->base_path, step->hold.process))
        return false;
    const struct run_hold *hold = review_hold_of(&review, step);
    const uint32_t visit = hold ? visits_before(&review, step->hold.key, hold->event) : 0;
    review_close(&review);
    if (!visit)
        return false;

    *step = plan_sleep_in(step->hold.process, step->words, visit, step->hold.ns);
    return true;
}

static enum delay_result sleeps_adopt(void *session, struct plan plan)
{
    return rerun_adopt(session, &(struct rerun){.plan = plan}) ? DELAY_FAILS : DELAY_SURVIVED;
}

static void holds_convert(struct session *s)
{
    struct plan sleeps = plan_copy(&s->base);
    bool is_converted = plan_find(&s->base, PLAN_HOLD) != NULL;
    for (size_t i = 0; i < sleeps.count && is_converted; i++)
        if (sleeps.step[i].kind == PLAN_HOLD)
            is_converted = hold_convert(s, &sleeps.step[i]);
    if (is_converted)
        sleeps_try(&sleeps, COMFORTABLE, sleeps_adopt, s);
    plan_fini(&sleeps);
}

/* ---- how long ---- */

static struct rerun rerun_with_length(const struct session *s, uint64_t ns)
{
    struct rerun r = rerun_of_base(s);
    plan_delay_set(&r.plan.step[s->delay_step[0]], ns);
    return r;
}

struct lengths {
    struct session *session;
    uint64_t passed; /* the longest with which the test passed */
};

/* A shorter delay may fail another check. It is then too short for this failure, but the test has not survived it. */
static enum delay_result length_try(void *context, uint64_t ns)
{
    struct lengths *l = context;
    struct rerun r = rerun_with_length(l->session, ns);
    if (rerun_run(l->session, &r) == RERUN_UNKNOWN)
        return DELAY_UNKNOWN;
    if (r.result == RERUN_PASSED)
        l->passed = MAX(l->passed, ns);
    return r.result == RERUN_SAME_FAILURE ? DELAY_FAILS : DELAY_SURVIVED;
}

void delays_measure(struct session *s)
{
    struct lengths lengths = {.session = s};
    struct threshold t = {.fails = plan_longest_ns(&s->base)};
    if (!threshold_narrow(&t, THRESHOLD_FEW, length_try, &lengths))
        return;
    s->result.survives_ns = lengths.passed;
    s->result.fails_ns = t.fails;
}

/* A delay near the threshold would make every change look like a cure, and a very long one trips other timers. */
static void length_settle(struct session *s)
{
    const uint64_t now = plan_delay_ns(&s->base.step[s->delay_step[0]]);
    const uint64_t wanted = MAX(s->result.fails_ns + s->result.fails_ns / 2, COMFORTABLE);
    if (!s->result.fails_ns || (now >= wanted - wanted / 8 && now <= 2 * wanted))
        return;
    struct rerun r = rerun_with_length(s, wanted);
    rerun_adopt(s, &r);
}

void delays_find(struct session *s)
{
    if (delays_list(s) <= DIAGNOSIS_DELAYS)
        holds_convert(s);
    const size_t all = delays_list(s);
    if (!all || all > DIAGNOSIS_DELAYS || s->origin.is_recorded) /* Recordings are slow, so they measure last. */
        return;
    delays_measure(s);
    length_settle(s);
}

/* ---- whether ---- */

static struct plan plan_without_delay(const struct session *s, size_t index)
{
    struct plan plan = {0};
    for (size_t i = 0; i < s->base.count; i++)
        if (i != s->delay_step[index])
            plan_append(&plan, &s->base.step[i]);
    return plan;
}

static void delay_compare(struct session *s, size_t index)
{
    struct plan cured = plan_without_delay(s, index);
    s->result.delay[index].rates = compare_with(s, &cured);
    plan_fini(&cured);
}

void delays_prove(struct session *s)
{
    for (size_t i = 0; i < s->result.delays; i++) {
        if (s->result.delay[i].without.runs) /* The reduction has made this rerun. */
            continue;
        struct rerun r = {.plan = plan_without_delay(s, i), .keep = i ? KEPT_NONE : KEPT_UNDELAYED};
        rerun_run(s, &r);
        s->result.delay[i].without = rerun_tally(&r, 1);
    }
    const bool is_side_issue = s->options->is_brief && session_is_about_raft(s); /* The cause is a node's decision. */
    if (s->result.delays && !is_side_issue)
        delay_compare(s, 0);
}

void delays_prove_others(struct session *s)
{
    for (size_t i = 1; i < s->result.delays && diagnosis_delay_evidence(&s->result, 0) == CLAIM_PROVED; i++)
        delay_compare(s, i);
}

/* ---- where ---- */

static void test_line_at(const struct test *t, uint64_t time, struct diagnosis_frame *out)
{
    const struct test_step *step = test_step_at(t, time);
    struct diagnosis_stack stack;
    if (!step)
        return;
    test_step_stack(t, step, &stack);
    *out = stack.test;
}

/* A goroutine that has not yet called its function is in a wrapper, which has the line of the go statement. */
static void starting_line_take(struct review *review, struct diagnosis_stack *out)
{
    const struct stack_frame *top;
    if (!inspector_frames_at(review->in, inspector_pc(review->in), &top) || !top->frame.line)
        return;
    review_frame(review, top, &out->frame[0]);
    out->frames = 1;
}

static void overtaker_find(struct session *s, struct review *review, const struct run_hold *hold)
{
    const struct diagnosis_delay *d = &s->result.delay[0];
    char place[SCHEDULE_PLACE];
    struct visits visits;
    struct visit visit;
    text_copy(*s->other_place && s->result.delays == 1 ? s->other_place : d->place, place, sizeof place);
    if (!d->stack.frames || !strchr(place, ':') || !inspector_goto(review->in, hold->event))
        return;

    const uint64_t resumes = inspector_event_at(review->in, hold->time + d->ns);
    const uint64_t until = MIN(resumes, test_failure_event(&s->test, review));
    bool is_found = false;
    visits_init(&visits, review);
    visits_add(&visits, schedule_key(place));
    while (!is_found && visits_next(&visits, until, &visit))
        is_found = visit.task != d->stack.task && review->in->stop->event > hold->event;
    visits_fini(&visits);
    if (!is_found)
        return;

    struct stack_trace trace;
    struct diagnosis_stack *stack = &s->result.overtaker;
    const uint64_t event = review->in->stop->event;
    inspector_trace(review->in, false, &trace);
    if (review_name(review, &trace, visit.task, stack))
        review_values(review, EXCERPT_EARLY, stack, (struct excerpt_visit){.task = visit.task, .event = event});
}

static void delay_describe(struct session *s, struct review *review, size_t index)
{
    const struct plan_step *step = &s->base.step[s->delay_step[index]];
    const struct run_hold *hold = review_hold_of(review, step);
    struct diagnosis_delay *d = &s->result.delay[index];
    if (!hold)
        return;

    if (review_stack_at(review, hold->event, &d->stack)) {
        const struct stack_frame *top;
        const bool is_here = inspector_frames_at(review->in, inspector_pc(review->in), &top) &&
                             top->frame.line == d->stack.frame[diagnosis_users_frame(&d->stack)].line;
        review_values(review, EXCERPT_DELAY, &d->stack,
                      (struct excerpt_visit){.task = d->stack.task, .event = hold->event, .is_here = is_here});
    } else if (review->in->go && strchr(d->place, ':') && !inspector_is_lost(review->in)) {
        starting_line_take(review, &d->stack);
    }
    test_line_at(&s->test, hold->time, &d->test_from);
    test_line_at(&s->test, hold->time + d->ns, &d->test_to);
    s->delay_begins = s->delay_ends ? MIN(s->delay_begins, hold->time) : hold->time;
    s->delay_ends = MAX(s->delay_ends, hold->time + d->ns);
    s->begins[index] = hold->time;
    if (!index)
        overtaker_find(s, review, hold);
}

void delays_describe(struct session *s)
{
    struct review review;
    test_moment_find(s);
    if (review_open(&review, &s->subject, s->base_path, s->test.process)) {
        s->result.is_go = review.in->go != NULL;
        test_read(s, &review);
    }

    for (size_t i = 0; i < s->result.delays; i++) {
        const struct diagnosis_delay *d = delay_begin(s, i);
        if (!review.in || review.in->number != d->process) {
            review_close(&review);
            if (!review_open(&review, &s->subject, s->base_path, d->process))
                continue;
            s->result.is_go = review.in->go != NULL;
        }
        delay_describe(s, &review, i);
    }
    review_close(&review);
}
