/* Collects the program's own frames of the stack that was printed with a failure. */
#include "failure/internal.h"

#include <string.h>

#include "failure/frames.h"
#include "program/helper.h"
#include "program/owner.h"
#include "program/test_names.h"
#include "util/text.h"

static struct failure_place place_of(const struct match *m)
{
    struct failure_place place = {.line = m->line};
    found_text(place.file, sizeof place.file, m->file.at, m->file.length);
    found_text(place.function, sizeof place.function, m->function.at ? m->function.at : "", m->function.length);
    return place;
}

/* Go prints "kv.(*Store).Get(0xc000012345, {0x0, 0x0}, 0x3?)". A value with '?' may be stale, and an inlined function
 * has "(...)". */
static bool has_no_nil_argument(const char *call)
{
    const char *list = strrchr(call, '(');
    if (!list || !text_ends(list, ")") || text_starts(list, "(..."))
        return false;
    const bool is_receiver_stale = memchr(list, '?', strcspn(list, ","));
    return !is_receiver_stale && !strstr(list, "0x0");
}

void stack_add_caller(struct voice *v, const struct match *m)
{
    struct failure_stack *stack = &v->open->item.stack;
    if (v->open->has_whole_stack)
        return;

    const struct failure_place place = place_of(m);
    const bool has_test = stack->frames && function_is_test(stack->test.function, v->open->item.test);
    if (!has_test && name_is_of_tests(place.file, place.function))
        stack->test = place;
    if (stack->frames == FAILURE_FRAMES)
        return;
    stack->frame[stack->frames] = place;
    stack->frame[stack->frames++].has_no_nil_argument = has_no_nil_argument(v->previous);
}

void stack_add_library(struct voice *v, const struct match *m)
{
    struct failure_stack *stack = &v->open->item.stack;
    if (v->open->has_whole_stack || stack->frames)
        return;

    /* The package testing recovers a panic and raises it again. The frames below "panic" raised it first. */
    const struct failure_place place = place_of(m);
    if (!strcmp(place.function, "panic"))
        *stack = (struct failure_stack){0};
    stack->is_raised_by_test_library |= function_is_of_test_library(place.function);
    const bool is_dependency = program_owner(NULL, place.file, place.function) == CODE_DEPENDENCY;
    if (is_dependency && !stack->dependency.line && helper_kind(place.file, place.function) == HELPER_NONE)
        stack->dependency = place;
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
    if (stack->frames == 1)
        stack->test.line = 0;
    if (!stack->test.line && name_is_of_tests(stack->frame->file, stack->frame->function))
        stack->test = stack->frame[0];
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
    /* An old testify begins with its own line. Fingerprints hold that one, so the caller's line stands beside it. */
    if (g->action & DO_GO_ERROR && m->line && v->open)
        v->open->item.stack.test = place_of(m);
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
