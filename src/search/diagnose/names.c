/* The names in a diagnosis: of the variables that its races are about, and of files that share a base name. */
#include "diagnose/session.h"

#include <string.h>

#include "source/syntax.h"
#include "util/text.h"

static const char *line_text(struct session *s, enum excerpt_role role, const struct diagnosis_stack *stack)
{
    const struct replay_frame place = diagnosis_place(&stack->frame[diagnosis_users_frame(stack)]);
    const struct excerpt_visit visit = {.task = stack->task};
    return excerpt_text(excerpts_want(&s->subject.excerpts, role, &place, &visit));
}

void variable_name(struct session *s, struct diagnosis_race *race)
{
    const bool is_stale = race->kind == RACE_STALE_READ;
    const char *early = line_text(s, is_stale ? EXCERPT_STALE : EXCERPT_EARLY, &race->early);
    const char *late = line_text(s, is_stale ? EXCERPT_CHANGE : EXCERPT_LATE, &race->late);
    const bool is_early_write = race->kind == RACE_LATE_READ;
    const struct line_pair pair = {.writer = is_early_write ? early : late,
                                   .other = is_early_write ? late : early,
                                   .is_direct =
                                       !diagnosis_users_frame(&race->early) && !diagnosis_users_frame(&race->late)};
    struct line_operand variable;
    if (syntax_shared_variable(&pair, &variable))
        text_copy(variable.text, race->variable, sizeof race->variable);
}

static void frame_name(const struct lines *lines, struct diagnosis_frame *f)
{
    const char *name = f->line ? lines_file_name(lines, f->path) : "";
    if (strchr(name, '/'))
        text_copy(name, f->short_path, sizeof f->short_path);
}

static void stack_name(const struct lines *lines, struct diagnosis_stack *stack)
{
    for (size_t i = 0; i < stack->frames; i++)
        frame_name(lines, &stack->frame[i]);
    frame_name(lines, &stack->test);
}

void files_name(struct session *s)
{
    struct diagnosis *d = &s->result;
    const struct lines *lines = &s->subject.lines;
    struct diagnosis_stack *const stack[] = {&d->overtaker,   &d->wait.stack, &d->race.early, &d->race.late,
                                             &d->stale.early, &d->stale.late, &d->timer.stack};
    for (size_t i = 0; i < sizeof stack / sizeof(struct diagnosis_stack *); i++)
        stack_name(lines, stack[i]);
    for (size_t i = 0; i < d->input.sites; i++)
        stack_name(lines, &d->input.site[i]);
    for (size_t i = 0; i < d->delays; i++) {
        stack_name(lines, &d->delay[i].stack);
        frame_name(lines, &d->delay[i].test_from);
        frame_name(lines, &d->delay[i].test_to);
    }
    frame_name(lines, &d->never.frame);
}
