/* The timer or sleep that ended too soon: the test passes if it lasts longer. */
#include "diagnose/session.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "diagnose/timers.h"
#include "diagnose/visits.h"
#include "simulate/question.h"
#include "util/search.h"

#define SITES_MOST 4
#define LEAST_EXTRA (100 * MILLISECOND)
#define THRESHOLD_LEAST (5 * MILLISECOND) /* Many things take less time than this. */
#define NEAR_WAIT (20 * MILLISECOND)
#define CHECK_LINES 4
#define POLL_LINES 3
#define PATIENT (5 * SECOND)

struct candidate {
    struct timer timer;
    struct diagnosis_stack stack;
    struct plan_step step; /* without its length */
    bool has_step;
    uint64_t distance;
};

struct search {
    struct session *session;
    struct candidate candidate[SITES_MOST + 1]; /* the nearest first */
    size_t count;
    struct candidate last_of_test; /* the test's latest wait before the failure */
    size_t rounds;                 /* how often that wait expired */
};

static bool is_same_site(const struct diagnosis_stack *a, const struct diagnosis_stack *b)
{
    return diagnosis_is_same_line(a->frame, b->frame);
}

/* With the shortest delay that fails, the guilty timer ends about when the delay does. A timer that is shorter than a
 * harmless delay comes last. */
static uint64_t distance_of(const struct session *s, const struct timer *t)
{
    const uint64_t expected = s->result.fails_ns ? s->begins[0] + s->result.fails_ns : s->test.time;
    const uint64_t distance = number_distance(t->ends, expected);
    return t->ns < s->result.survives_ns / 2 ? distance + s->result.fails_ns : distance;
}

static bool sets_threshold(const struct session *s, const struct candidate *c)
{
    return s->result.survives_ns >= THRESHOLD_LEAST && c->distance <= s->result.fails_ns / 6;
}

static void candidate_add(struct search *x, const struct candidate *c)
{
    size_t at = 0;
    while (at < x->count && !is_same_site(&x->candidate[at].stack, &c->stack))
        at++;
    if (at < x->count && x->candidate[at].distance <= c->distance)
        return;

    x->count += at == x->count && x->count < SITES_MOST;
    for (; at && x->candidate[at - 1].distance > c->distance; at--)
        x->candidate[at] = x->candidate[at - 1];
    x->candidate[at] = *c;
}

/* A Go timer is named by its line, from the first one that the delay can affect on. A sleep of the test is lengthened
 * only once, since it may be in a loop. */
static bool step_make(struct review *review, struct candidate *c, uint64_t first_event)
{
    const struct diagnosis_frame *at = &c->stack.frame[0];
    char place[SCHEDULE_PLACE];
    if (!review->in->go) {
        c->step = (struct plan_step){.kind = PLAN_TIMER,
                                     .process = review->in->number,
                                     .event = question_event(review->run->store, review->in->number, c->timer.event)};
        return true;
    }

    struct visits visits;
    struct visit visit;
    uint32_t first = 0;
    lines_place(review->lines, at->path, at->line, place);
    if (!inspector_goto(review->in, 0))
        return false;
    visits_init(&visits, review);
    visits_add(&visits, schedule_key(place));
    while (visits_next(&visits, first_event, &visit))
        first = visit.task == c->timer.task ? visit.number : first;
    const bool is_known = first && visits_are_exact(&visits, schedule_key(place));
    visits_fini(&visits);

    c->step = plan_sleep(place, first, 0);
    c->step.sleep.process = review->in->number;
    if (!c->timer.is_sleep) {
        c->step.sleep.is_timer = true;
        c->step.sleep.last = UINT32_MAX;
    }
    return is_known;
}

static bool steps_make(struct review *review, const struct timers *all, struct candidate *c)
{
    for (const struct timer *t = all->timer; !c->timer.is_sleep && review->in->go && t < all->timer + all->count; t++) {
        struct diagnosis_stack stack;
        if (t->event >= c->timer.event)
            break;
        if (review_name(review, &t->trace, t->task, &stack) && is_same_site(&stack, &c->stack)) {
            struct candidate first = {.timer = *t, .stack = stack};
            const bool is_made = step_make(review, &first, t->event);
            c->step = first.step;
            return is_made;
        }
    }
    return step_make(review, c, c->timer.event);
}

static void own_lines_add(struct visits *visits, struct review *review, const struct stack_trace *trace)
{
    for (size_t i = 0; i < trace->depth; i++) {
        const struct line *line;
        const size_t lines = review_function_lines(review, trace->pc[i], &line);
        for (size_t k = 0; k < lines; k++)
            visits_add(visits, line[k].key);
    }
}

/* A line that only has an inlined call, such as `case <-time.After(time.Second):`, may begin after its timer is set.
 * Then the goroutine's previous line takes its place: the timer is the next to read the clock. */
static void step_borrow(struct review *review, struct candidate *c)
{
    if (c->has_step || !c->stack.frames || !inspector_goto(review->in, 0))
        return;

    struct visits visits;
    struct visit visit;
    struct visit last = {0};
    visits_init(&visits, review);
    own_lines_add(&visits, review, &c->timer.trace);
    while (visits_next(&visits, c->timer.event - 1, &visit))
        if (visit.task == c->timer.task)
            last = visit;
    c->has_step = last.line && visits_are_exact(&visits, last.line->key);
    visits_fini(&visits);
    if (!c->has_step)
        return;

    char place[SCHEDULE_PLACE];
    line_place(last.line, place);
    c->step = plan_sleep(place, last.number, 0);
    c->step.sleep.process = review->in->number;
    c->step.sleep.is_timer = !c->timer.is_sleep;
}

/* How often the test's timer of these lines expired. */
static size_t rounds_count(struct review *review, const struct timers *all, const struct diagnosis_stack *site)
{
    size_t rounds = 0;
    for (const struct timer *t = all->timer; t < all->timer + all->count; t++) {
        struct diagnosis_stack stack;
        rounds += review_name(review, &t->trace, t->task, &stack) && is_same_site(&stack, site) &&
                  diagnosis_is_same_line(&stack.frame[stack.frames - 1], &site->test);
    }
    return rounds;
}

static void candidates_list(struct search *x)
{
    struct session *s = x->session;
    struct review review;
    struct timers all;
    if (!review_open(&review, &s->subject, s->base_path, s->test.process))
        return;

    timers_read(&all, review.in, s->delay_begins, s->test.event);
    for (const struct timer *t = all.timer; t < all.timer + all.count; t++) {
        struct candidate c = {.timer = *t, .distance = distance_of(s, t)};
        if (!review_name(&review, &t->trace, t->task, &c.stack))
            continue;
        const bool is_test = c.stack.test.line != 0;
        if (is_test && s->has_product_failed)
            continue;
        if (is_test && t->ends >= x->last_of_test.timer.ends)
            x->last_of_test = c;

        /* A timer cannot be the cause if the test also failed with a delay that was over before it. Once a wait is
         * known to help, only the test's own timers near that wait say more. An earlier one changes the whole run. */
        const bool ends_in_time = t->ends + MILLISECOND >= s->begins[0] + s->result.survives_ns;
        const bool is_near_wait = s->wait && is_test && t->ends + NEAR_WAIT >= s->wait->time;
        if (ends_in_time && (is_near_wait || !s->wait))
            candidate_add(x, &c);
    }

    x->rounds = rounds_count(&review, &all, &x->last_of_test.stack);
    for (size_t i = 0; i < x->count; i++)
        x->candidate[i].has_step = steps_make(&review, &all, &x->candidate[i]);
    if (x->last_of_test.stack.frames)
        x->last_of_test.has_step = step_make(&review, &x->last_of_test, x->last_of_test.timer.event);
    for (size_t i = 0; i < x->count; i++)
        step_borrow(&review, &x->candidate[i]);
    step_borrow(&review, &x->last_of_test);
    timers_fini(&all);
    review_close(&review);
}

static struct plan_step step_longer(const struct candidate *c, uint64_t extra)
{
    struct plan_step step = c->step;
    if (step.kind == PLAN_TIMER)
        step.value = (int64_t)extra;
    else
        step.sleep.ns = extra;
    return step;
}

static void candidate_take(struct session *s, const struct candidate *c, uint64_t longer_ns)
{
    struct diagnosis_timer *t = &s->result.timer;
    *t = (struct diagnosis_timer){
        .stack = c->stack, .is_sleep = c->timer.is_sleep, .ns = c->timer.ns, .longer_ns = longer_ns};
    memcpy(t->runs, c->timer.callback, sizeof t->runs);
}

static void candidate_try(struct session *s, const struct candidate *c, uint64_t extra)
{
    const struct plan_step step = step_longer(c, extra);
    if (!c->has_step || rerun_with(s, step, KEPT_NONE) != RERUN_PASSED)
        return;

    /* New seeds would change the event that a `timer` step names, if they began before it. */
    const uint64_t from = MAX(s->delay_begins, c->timer.ends - c->timer.ns) + MICROSECOND;
    if (rerun_confirm(s, &step, from).passed < CONFIRMATIONS)
        return;

    const struct rates rates = compare_with_step(s, &step);
    if (rates.with.runs && !rates.with.failed && !sets_threshold(s, c)) /* New seeds alone help too. */
        return;
    candidate_take(s, c, c->timer.ns + extra);
    s->result.timer.rates = rates;
}

/* A test that waits for something stops waiting when it comes: its timeout does not expire, or it polls less often. A
 * test that sleeps and then checks that nothing happened does not. */
static bool ends_earlier_in_passing_run(const struct search *x)
{
    struct session *s = x->session;
    const bool is_undelayed = s->result.delays && s->result.delay[0].without.passed;
    struct review review;
    struct timers all;
    if (!is_undelayed && !s->wait)
        return false;
    if (!review_open(&review, &s->subject, s->kept[is_undelayed ? KEPT_UNDELAYED : KEPT_PASSING], s->test.process))
        return false;

    timers_read(&all, review.in, s->delay_begins, review.in->events - 1);
    const bool is_whole = !all.is_cut && !inspector_is_lost(review.in);
    const bool is_earlier = is_whole && rounds_count(&review, &all, &x->last_of_test.stack) < x->rounds;
    timers_fini(&all);
    review_close(&review);
    return is_earlier;
}

/* A loop that polls until a deadline does not look again after its last sleep, however long that is. So the wait is
 * also tried before the other lines of its last round. */
static bool last_round_fails(const struct search *x, const struct test_step *sleep)
{
    struct session *s = x->session;
    const struct test_step *first = sleep;
    while (x->rounds > 1 && first > s->test.step && sleep - first < POLL_LINES && first[-1].address != sleep->address)
        first--;
    for (const struct test_step *step = first; step < sleep; step++)
        if (rerun_with(s, test_step_sleep(&s->test, step, PATIENT), KEPT_NONE) != RERUN_SAME_FAILURE)
            return false;
    return true;
}

/* The test outwaited the delay, and then gave up. */
static void never_check(struct search *x)
{
    struct session *s = x->session;
    const struct candidate *c = &x->last_of_test;
    const struct test_step *step = test_step_at(&s->test, c->timer.ends - 1);
    const bool is_last_wait = s->test.time <= c->timer.ends + 10 * MILLISECOND;
    if (!c->has_step || !step || c->timer.ends <= s->delay_ends || !is_last_wait)
        return;

    struct diagnosis_stack stack;
    const enum rerun_result result = rerun_with(s, step_longer(c, PATIENT), KEPT_NONE);
    test_step_stack(&s->test, step, &stack);

    /* A sleep is a wait for something only if the check is beside it. Otherwise it just paces the test. */
    const bool is_pacing = c->timer.is_sleep && abs((int)stack.test.line - (int)s->test.stack.test.line) > CHECK_LINES;
    if (result == RERUN_SAME_FAILURE && !is_pacing && last_round_fails(x, step))
        s->result.never = (struct diagnosis_never){stack.test, PATIENT, ends_earlier_in_passing_run(x)};
    else if (result == RERUN_PASSED)
        candidate_try(s, c, PATIENT);
}

/* 1, 2 or 5 times a power of ten, so that the result is a value that one would write. */
static uint64_t round_up(uint64_t ns)
{
    for (uint64_t power = 1;; power *= 10)
        for (uint64_t digit = 1; digit <= 5; digit = digit * 5 / 2)
            if (digit * power >= ns)
                return digit * power;
}

void timer_find(struct session *s)
{
    struct search x = {.session = s};
    if (!s->test.stack.frames || s->has_hung)
        return;
    candidates_list(&x);
    never_check(&x);
    if (s->wait && s->result.never.ns) /* A longer sleep before that line would be the same wait again. */
        return;

    const uint64_t least = MAX(s->delay_ends - s->delay_begins, LEAST_EXTRA);
    for (size_t i = 0; i < x.count && !s->result.timer.stack.frames && !session_is_over(s); i++) {
        const struct candidate *c = &x.candidate[i];
        const bool is_refuted = s->result.never.ns && is_same_site(&c->stack, &x.last_of_test.stack);
        if (!is_refuted)
            candidate_try(s, c, round_up(c->timer.ns + MAX(least, c->timer.ns)) - c->timer.ns);
    }

    /* A longer timer may fail the test in another way, if the test waits for it later. */
    const bool is_unexplained = !s->wait && !s->result.timer.stack.frames && !session_is_over(s);
    if (is_unexplained && x.count && sets_threshold(s, x.candidate))
        candidate_take(s, x.candidate, 0);
}
