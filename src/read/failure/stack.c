/* Collects the program's own frames of the stack that was printed with a failure. */
#include "failure/internal.h"

#include <string.h>

#include "failure/frames.h"
#include "util/text.h"

static struct failure_place place_of(const struct match *m)
{
    struct failure_place place = {.line = m->line};
    found_text(place.file, sizeof place.file, m->file.at, m->file.length);
    found_text(place.function, sizeof place.function, m->function.at ? m->function.at : "", m->function.length);
    return place;
}

void stack_add_caller(struct voice *v, const struct match *m)
{
    struct failure_stack *stack = &v->open->item.stack;
    if (!v->open->has_whole_stack && stack->frames < FAILURE_FRAMES)
        stack->frame[stack->frames++] = place_of(m);
}

void stack_add_callee(struct voice *v, const struct match *m)
{
    struct failure_stack *stack = &v->outer;
    if (!m->file.at || frame_is_library(v->owners, m->file, (struct match_text){0}))
        return;

    stack->frames += stack->frames < FAILURE_FRAMES;
    memmove(stack->frame + 1, stack->frame, (stack->frames - 1) * sizeof *stack->frame);
    stack->frame[0] = place_of(m);
    if (!m->function.at)
        text_copy(v->defined, stack->frame[0].function, sizeof stack->frame->function);
}

static bool is_pytest(enum grammar_state state)
{
    return state == IN_PYTEST || state == IN_PYTEST_ERROR;
}

/* pytest prints a frame as the source of its function, and then the place without the function's name. */
static void definition_see(struct voice *v, const char *text)
{
    if (text_starts(text, "async "))
        text += strlen("async ");
    if (!*v->defined && text_starts(text, "def "))
        found_text(v->defined, sizeof v->defined, text + strlen("def "), strcspn(text + strlen("def "), "("));
}

void stack_see_line(struct voice *v, int output, const char *line)
{
    const char *text = line + strspn(line, " \t");
    if (is_pytest(v->state[output]))
        definition_see(v, text);
    if (v->open && v->open->has_frames && (!*text || text_starts(text, "created by ")))
        v->open->has_whole_stack = true;
}

void stack_see_row(struct voice *v, const struct grammar_row *g, const struct match *m)
{
    if (!is_pytest(g->next))
        return;

    if (g->action & (DO_RUN | DO_CHAIN))
        v->outer.frames = 0;
    if (g->action & (DO_NEAR | DO_REPLACE))
        stack_add_callee(v, m);
    if (g->action & (DO_RUN | DO_CHAIN | DO_NEAR | DO_REPLACE))
        *v->defined = '\0';
    if (g->action & (DO_FIND | DO_REPLACE) && v->open)
        v->open->item.stack = v->outer;
}
