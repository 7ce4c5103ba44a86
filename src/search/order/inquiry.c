#include "order/inquiry.h"

#include <signal.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/text.h"

#define GRACE_SECONDS 0.5
#define QUICK_SECONDS 0.1

void set_add(struct set *s, size_t test)
{
    *ARRAY_ADD(s->test, s->count) = test;
}

struct set set_copy(struct set s)
{
    struct set copy = {0};
    for (size_t i = 0; i < s.count; i++)
        set_add(&copy, s.test[i]);
    return copy;
}

double inquiry_seconds_left(const struct inquiry *q)
{
    return *q->options->stop ? 0 : larger(0, q->deadline - monotonic_seconds());
}

/* A subject that has run this long counts as hung. */
static double patience(const struct inquiry *q)
{
    return larger(0.5, 3 * q->alone_seconds);
}

bool inquiry_has_cheap_runs(const struct inquiry *q)
{
    return 50 * (q->failing_seconds + q->alone_seconds + (q->is_hang ? patience(q) : 0)) < inquiry_seconds_left(q);
}

bool inquiry_has_quick_runs(const struct inquiry *q)
{
    return q->failing_seconds < QUICK_SECONDS && inquiry_has_cheap_runs(q);
}

/* Each run that hangs takes all its time, so that limit is tight. */
static double limit_of(const struct inquiry *q, const struct attempt *a)
{
    const double usual = q->is_hang ? 1.5 * (q->failing_seconds + patience(q)) : 4 * q->failing_seconds + 3;
    return smaller(a->seconds > 0 ? a->seconds : usual, inquiry_seconds_left(q));
}

static bool is_wanted(const struct inquiry *q, const struct symptom *seen)
{
    if (q->options->target)
        return symptom_match(q->options->target, seen) != MATCH_NONE;
    return !q->failures || symptom_is_same(&q->out->symptom, seen);
}

static enum answer answer_read(const struct inquiry *q, struct symptom *symptom)
{
    const struct group_result *r = &q->last;
    const bool is_hung = r->ending == TEST_STOPPED && q->alone_seconds > 0 && r->last_seconds >= patience(q);
    if (r->ending == TEST_PASSED)
        return ANSWER_PASSED;
    if (r->ending == TEST_SKIPPED)
        return ANSWER_OTHER;
    if (r->ending != TEST_FAILED && !is_hung)
        return ANSWER_BLOCKED;

    if (is_hung)
        symptom_read_hang(q->test, r->output, symptom);
    else
        symptom_read(q->test, 1, r->output, symptom);
    return is_wanted(q, symptom) ? ANSWER_FAILED : ANSWER_OTHER;
}

static void failure_note(struct inquiry *q, struct set others, const struct symptom *symptom)
{
    struct set related = {0};
    q->has_overlap = false;
    for (size_t i = 0; i < others.count; i++) {
        const enum group_relation relation = q->last.test[others.test[i]].relation;
        if (relation != GROUP_UNRELATED || q->plan.only_imports)
            set_add(&related, others.test[i]);
        q->has_overlap = q->has_overlap || relation == GROUP_BESIDE;
    }
    free(q->failing.test); /* `others` may be a part of it. */
    q->failing = related;
    q->is_hang = q->last.ending == TEST_STOPPED;
    q->failing_seconds = q->last_seconds - (q->is_hang ? q->last.last_seconds : 0);
    q->failures++;
    q->out->symptom = *symptom;
}

static bool process_run(struct inquiry *q, const struct attempt *a, const struct group_plan *plan,
                        struct native_result *r)
{
    struct group_command command;
    bool has_run = group_command_make(q->test, plan, q->scratch, &command);
    words_add_all(&command.word, a->arguments);
    words_take(&command.environment, xasprintf("TMPDIR=%s", q->sandbox.temporary));
    words_add_all(&command.environment, a->environment);
    const struct native_command native = {.word = command.word.word,
                                          .directory = a->directory ? a->directory : q->sandbox.directory,
                                          .environment = command.environment.word,
                                          .seconds = limit_of(q, a),
                                          .grace = GRACE_SECONDS,
                                          .signal = q->test->is_go ? SIGQUIT : SIGKILL, /* Go prints its goroutines. */
                                          .is_merged = true,
                                          .stop = q->options->stop};
    if (!a->keeps_files)
        sandbox_undo_all(&q->sandbox);
    sandbox_enter(&q->sandbox);
    has_run = has_run && native.seconds > 0 && (a->run ? a->run(a->context, &native, r) : native_run(&native, r, NULL));
    sandbox_leave(&q->sandbox);
    group_command_fini(&command);
    return has_run;
}

enum answer inquiry_attempt(struct inquiry *q, const struct attempt *a)
{
    struct group_plan plan = q->plan;
    plan.other = a->others.test;
    plan.others = a->others.count;
    plan.subject = a->lacks_subject ? GROUP_NONE : plan.subject;

    struct native_result r = {0};
    struct symptom symptom;
    group_result_fini(&q->last);
    q->last = (struct group_result){.ending = TEST_NOT_FOUND, .blocker = GROUP_NONE};
    q->last_seconds = 0;
    if (!process_run(q, a, &plan, &r))
        return ANSWER_BLOCKED;

    group_result_read(q->test, &plan, q->scratch, &r, &q->last);
    q->last_seconds = r.seconds;
    q->is_last_stopped = r.is_stopped;
    const enum answer answer = *q->options->stop ? ANSWER_BLOCKED : answer_read(q, &symptom);
    native_result_fini(&r);
    const bool is_news = answer == ANSWER_OTHER && q->last.ending != TEST_SKIPPED && q->passes_alone;
    if (is_news && !q->out->other_failures++)
        text_copy(symptom.place, q->out->other_place, sizeof q->out->other_place);
    if (answer == ANSWER_FAILED && !a->is_experiment)
        failure_note(q, a->others, &symptom);
    return answer;
}

enum answer inquiry_run(struct inquiry *q, struct set others)
{
    return inquiry_attempt(q, &(struct attempt){.others = others});
}
