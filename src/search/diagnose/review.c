#include "diagnose/review.h"

#include <stdlib.h>
#include <string.h>

#include "program/helper.h"
#include "replay/allowance.h"
#include "simulate/plan.h"
#include "util/text.h"

#define FUNCTION_LINES_MOST 4000

/* ---- opening and closing ---- */

static void holds_select(struct review *r)
{
    size_t all;
    r->hold = holds_read(r->run->store, &all);
    for (size_t i = 0; i < all; i++) {
        if (r->hold[i].hold.process != r->in->number || r->hold[i].event >= r->in->events)
            continue;
        r->hold[r->holds] = r->hold[i];
        r->hold[r->holds++].time = r->in->time[r->hold[i].event];
    }
}

static bool run_has_paths(struct store *s)
{
    struct plan plan = {0};
    char *text = store_fact_text(s, "plan");
    const bool has_paths = text && plan_read(&plan, text, NULL) && plan_has_paths(&plan);
    plan_fini(&plan);
    free(text);
    return has_paths;
}

bool review_open(struct review *r, struct subject *subject, const char *path, uint32_t process)
{
    /* The user has chosen to execute this command, so the replay is not implicit. */
    struct drd_error ignored = {0};
    *r = (struct review){.subject = subject, .lines = &subject->lines, .run = run_open(path, &ignored)};
    if (r->run && !allowance_is_overdue()) {
        const struct allowance allowance = allowance_begin("a rerun", r->run->process, r->run->processes);
        const struct tracer_options options = {.process = process, .goes_back = true, .allowance = allowance};
        r->in = inspector_open(r->run, &options, &ignored);
    }
    if (r->in)
        inspector_read_times(r->in);
    if (!r->in || !r->in->events || !inspector_knows_tasks(r->in)) {
        review_close(r);
        return false;
    }

    holds_select(r);
    const bool has_paths = run_has_paths(r->run->store);
    if (subject->lines.process != process || subject->lines.has_paths != has_paths) {
        lines_fini(&subject->lines);
        lines_init(&subject->lines, r->in->tracer, process, has_paths);
    }
    return true;
}

void review_close(struct review *r)
{
    inspector_close(r->in);
    run_close(&r->run);
    free(r->hold);
    *r = (struct review){0};
}

/* ---- names ---- */

void review_frame(const struct review *r, const struct stack_frame *from, struct diagnosis_frame *out)
{
    const struct replay_frame *f = &from->frame;
    const bool is_tested = *r->subject->tested && text_starts(f->file, r->subject->tested);
    *out = (struct diagnosis_frame){.line = f->line,
                                    .is_dependency = from->owner == CODE_DEPENDENCY && !is_tested,
                                    .is_helper = helper_kind(f->file, f->function) != HELPER_NONE};
    text_copy(f->function, out->function, sizeof out->function);
    text_copy(text_base_name(f->file), out->file, sizeof out->file);
    text_copy(f->file, out->path, sizeof out->path);
}

bool review_name(struct review *r, const struct stack_trace *trace, uint64_t task, struct diagnosis_stack *out)
{
    const struct stack_frame *frame;
    const size_t frames = inspector_name(r->in, trace, &frame);
    const struct stack_frame *last = NULL;
    *out = (struct diagnosis_stack){.task = task};
    for (const struct stack_frame *f = frame; f < frame + frames; f++) {
        if (!stack_frame_is_own(f) || !f->frame.line || path_is_rust_harness(f->frame.file) ||
            (last && inspector_is_harness(&f->frame, &last->frame)))
            continue;

        /* A library or a helper gets two frames, its first and its last, so that the user's code has room. */
        struct diagnosis_frame named;
        review_frame(r, f, &named);
        const bool is_inside = out->frames > 1 && !diagnosis_is_users(&named) &&
                               !diagnosis_is_users(&out->frame[out->frames - 1]) &&
                               named.is_dependency == out->frame[out->frames - 1].is_dependency;
        out->frames += !is_inside && out->frames < DIAGNOSIS_FRAMES;
        out->frame[out->frames - 1] = named;
        last = f;
    }
    if (last && task && task == r->subject->test_task && r->in->number == r->subject->test_process)
        out->test = out->frame[out->frames - 1];
    return last != NULL;
}

bool review_stack_at(struct review *r, uint64_t event, struct diagnosis_stack *out)
{
    struct stack_trace trace;
    if (!inspector_goto(r->in, event))
        return false;
    inspector_trace(r->in, false, &trace);
    return review_name(r, &trace, inspector_task(r->in), out);
}

static bool is_in_function(struct inspector *in, uint64_t address, const char *name)
{
    const struct stack_frame *frame;
    const size_t frames = inspector_frames_at(in, address, &frame);
    return frames && !strcmp(frame[frames - 1].frame.function, name);
}

size_t review_function_lines(struct review *r, uint64_t address, const struct line **first)
{
    const struct stack_frame *frame;
    const size_t frames = inspector_frames_at(r->in, address, &frame);
    const struct line *all = r->lines->line;
    const struct line *at = lines_at(r->lines, address);
    char name[sizeof frame->frame.function];
    if (!frames || !at)
        return 0;

    text_copy(frame[frames - 1].frame.function, name, sizeof name);
    const struct line *end = at + 1;
    for (*first = end; *first > all && end - *first < FUNCTION_LINES_MOST; --*first)
        if (!is_in_function(r->in, (*first - 1)->address, name))
            break;
    while (end < all + r->lines->count && end - at < FUNCTION_LINES_MOST && is_in_function(r->in, end->address, name))
        end++;
    return (size_t)(end - *first);
}

/* The explanation knows the excerpt by its role, place and task, since the process and event are those of a rerun. */
void review_values(struct review *r, enum excerpt_role role, const struct diagnosis_stack *stack,
                   struct excerpt_visit visit)
{
    const struct replay_frame place = diagnosis_place(&stack->frame[diagnosis_users_frame(stack)]);
    const struct excerpt_visit known = {.task = stack->task};
    struct excerpt *x = excerpts_want(&r->subject->excerpts, role, &place, &known);
    if (!x)
        return;

    visit.process = r->in->number;
    *x = (struct excerpt){role, place, visit, .is_wanted = true};
    excerpts_complete_with(&r->subject->excerpts, r->in);
    x->visit = known;
}

/* ---- holds ---- */

const struct run_hold *review_hold_of(const struct review *r, const struct plan_step *step)
{
    for (const struct run_hold *h = r->hold; h < r->hold + r->holds; h++) {
        const bool is_sleep = h->kind == HOLD_SLEEP;
        if (strcmp(h->place, step->words) != 0 || is_sleep != (step->kind == PLAN_SLEEP))
            continue;
        if (is_sleep ? h->hold.visit >= step->sleep.visit
                     : h->hold.round == step->hold.round && h->hold.visit == step->hold.visit)
            return h;
    }
    return NULL;
}
