/* Finds the random bytes that a failure depends on. */
#include "diagnose/session.h"

#include <stdlib.h>
#include <string.h>

#include "store/descriptors.h"
#include "trace/numbers.h"
#include "util/alloc.h"

#define ATTEMPTS 3 /* New bytes can be as unlucky as the old ones. */
#define USES_MOST 20000

struct draws {
    uint64_t *event;
    size_t count;
};

static bool is_draw(const struct descriptors *descriptors, const struct trace_event *event)
{
    if (event->code != SYS_read)
        return event->code == SYS_getrandom;
    const struct open_file *file = descriptors_get(descriptors, descriptors_user(event), event->argument[0]);
    return file && (!strcmp(file->path, "/dev/urandom") || !strcmp(file->path, "/dev/random"));
}

static void draws_read(struct draws *d, const struct session *s)
{
    struct trace_event event;
    struct descriptors *descriptors = descriptors_create(NULL);
    struct store *store = store_open(s->base_path, STORE_READ, NULL);
    struct stream *stream = store ? stream_open(store, s->test.process, NULL) : NULL;
    while (stream && stream_next(stream, &event, NULL) > 0 && event.sequence < s->test.event) {
        descriptors_see(descriptors, &event);
        if (event.result > 0 && is_draw(descriptors, &event))
            *ARRAY_ADD(d->event, d->count) = event.sequence;
    }
    descriptors_destroy(descriptors);
    stream_close(stream);
    store_close(store);
}

/* New seeds change the schedule too, but that alone did not make the test pass. */
static bool passes_from(struct session *s, uint64_t event)
{
    for (int i = 0; i < ATTEMPTS; i++) {
        const struct plan_step step = {.kind = PLAN_FRESH, .process = s->test.process, .event = event, .value = 1 + i};
        if (rerun_with(s, step, KEPT_NONE) == RERUN_PASSED)
            return true;
    }
    return false;
}

/* The last call from which on new bytes make the test pass; NULL if there is none. */
static const uint64_t *draw_find(struct session *s, const struct draws *d)
{
    if (!d->count || !passes_from(s, d->event[0]))
        return NULL;
    size_t passes = 0;
    for (size_t fails = d->count; fails - passes > 1 && !session_is_over(s);) {
        const size_t middle = passes + (fails - passes) / 2;
        *(passes_from(s, d->event[middle]) ? &passes : &fails) = middle;
    }
    return session_is_over(s) ? NULL : &d->event[passes];
}

/* ---- Go's own generator ---- */

/* The likeliest cause first. */
static const struct use {
    const char *function;
    enum diagnosis_input_kind kind;
} uses[] = {
    {"math/rand.(*runtimeSource).Int63", INPUT_MATH_RAND},
    {"math/rand.(*runtimeSource).Uint64", INPUT_MATH_RAND},
    {"math/rand/v2.(*runtimeSource).Uint64", INPUT_MATH_RAND},
    {"math/rand.(*fastSource).Int63", INPUT_MATH_RAND},
    {"runtime.mapIterStart", INPUT_MAP_ORDER},
    {"runtime.mapiterinit", INPUT_MAP_ORDER},
    {"runtime.selectgo", INPUT_SELECT},
};
#define USES (sizeof uses / sizeof *uses)

/* Keeps the latest sites. */
static void site_add(struct diagnosis_input *input, const struct diagnosis_stack *stack)
{
    size_t at = 0;
    while (at < input->sites && !diagnosis_is_same_line(input->site[at].frame, stack->frame))
        at++;
    input->sites += at == input->sites && at < DIAGNOSIS_SITES;
    at -= at == DIAGNOSIS_SITES;
    memmove(&input->site[1], &input->site[0], at * sizeof *stack);
    input->site[0] = *stack;
}

/* The library's own maps and selects are of no interest. */
static bool is_called_directly(struct inspector *in, const struct stack_trace *trace)
{
    const struct stack_frame *frame;
    return trace->depth > 1 && inspector_frames_at(in, trace->pc[1], &frame) && stack_frame_is_own(frame);
}

static void uses_find(struct session *s, struct review *review)
{
    struct diagnosis_input *found = xcalloc(INPUT_KINDS, sizeof *found);
    for (size_t i = 0; i < USES; i++)
        inspector_point(review->in,
                        (struct tracer_point){.address = inspector_go_function(review->in, uses[i].function)}, i);

    const uint64_t first = s->test.steps ? s->test.step[0].event : 0;
    const bool is_before = inspector_goto(review->in, first ? first - 1 : 0);
    for (int hits = 0; is_before && hits < USES_MOST && inspector_next_hit(review->in, s->test.event); hits++) {
        const enum diagnosis_input_kind kind = uses[inspector_hit_tag(review->in, 0)].kind;
        struct stack_trace trace;
        struct diagnosis_stack stack;
        inspector_trace(review->in, false, &trace);
        if ((kind == INPUT_MATH_RAND || is_called_directly(review->in, &trace)) &&
            review_name(review, &trace, inspector_task(review->in), &stack))
            site_add(&found[kind], &stack);
    }

    for (enum diagnosis_input_kind kind = INPUT_SELECT; kind >= INPUT_MATH_RAND; kind--) {
        found[kind].kind = kind;
        found[kind].rates = s->result.input.rates;
        if (found[kind].sites && !session_is_over(s)) /* Otherwise they are not the last uses. */
            s->result.input = found[kind];
    }
    free(found);
}

void random_find(struct session *s)
{
    struct diagnosis_input *input = &s->result.input;
    struct draws draws = {0};
    struct review review;
    s->random_matters = input_prove(s, INPUT_RANDOM_SEED, s->passing_random);
    if (!s->random_matters)
        return;

    draws_read(&draws, s);
    const uint64_t *draw = draw_find(s, &draws);
    if (!session_is_over(s) && review_open(&review, &s->subject, s->base_path, s->test.process)) {
        if (draw && review_stack_at(&review, *draw, &input->site[0]))
            *input = (struct diagnosis_input){INPUT_RANDOM_BYTES, {input->site[0]}, 1, input->rates};
        else if (review.in->go)
            uses_find(s, &review);
        review_close(&review);
    }
    free(draws.event);
}
