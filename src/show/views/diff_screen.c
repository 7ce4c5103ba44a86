#include "views/diff_screen.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "code/code.h"
#include "diff/align.h"
#include "doc/fold.h"
#include "report/diff_logs.h"
#include "program/soname.h"
#include "util/alloc.h"
#include "util/text.h"
#include "views/diff_changes.h"
#include "views/step_fields.h"
#include "views/step_moment.h"

#define SCREEN_ROWS 23       /* and the prompt */
#define SENTENCE_COLUMNS 230 /* three rows */
#define COMMAND_COLUMN 18
#define STEP_INDENT 3

/* Prints text from column `used` on. Further rows begin at `indent`. */
static void wrapped_print(const char *text, size_t used, size_t indent, FILE *out)
{
    char *visible = text_visible(text, strlen(text), SENTENCE_COLUMNS);
    const char *row = visible;
    do {
        const size_t length = fold_row(row, DIFF_SCREEN_COLUMNS - MIN(used, DIFF_SCREEN_COLUMNS / 2));
        fprintf(out, "%*s%.*s\n", row == visible ? 0 : (int)indent, "", (int)length, row);
        row += length + strspn(row + length, " ");
        used = indent;
    } while (*row);
    free(visible);
}

/* Frees the text, and accepts NULL. */
static void sentence_print(const struct diff_screen *s, const char *color, char *text, FILE *out)
{
    if (!text)
        return;
    fputs(color, out);
    wrapped_print(text, 0, DIFF_SCREEN_GAP, out);
    fputs(*color ? s->view->style.plain : "", out);
    free(text);
}

void diff_screen_print_ends(const struct diff_screen *s, FILE *out)
{
    for (int side = 0; side < 2; side++)
        sentence_print(s, s->view->style.strong, comparison_end_text(s->comparison, side), out);
}

static void rules_print(const struct diff_screen *s, FILE *out)
{
    for (int side = 0; side < 2; side++)
        sentence_print(s, "", comparison_rule_text(s->comparison, side), out);
}

static void head_print(const struct diff_screen *s, FILE *out)
{
    const struct comparison *c = s->comparison;
    diff_screen_print_ends(s, out);
    sentence_print(s, "", diverged_text(c), out);
    diverged_draw(c, &(struct logs_pen){DIFF_SCREEN_COLUMNS, out, s->view->style.bad, .plain = s->view->style.plain});
    rules_print(s, out);
    for (int side = 0; side < 2; side++)
        sentence_print(s, "", comparison_behind_text(c, side), out);
    sentence_print(s, "", comparison_setup_text(c), out);
    sentence_print(s, "", comparison_commit_text(c), out);
    sentence_print(s, "", comparison_plan_text(c, 0), out);
    sentence_print(s, "", comparison_plan_text(c, 1), out);
    if (c->has_raft)
        sentence_print(s, "", comparison_input_text(c, 0), out);
    else
        diff_print_inputs(s->view, out);
    if (s->changes)
        changes_print(s->changes, s->is_verbose, out);
}

/* ---- the first step ---- */

static void state_print(const char *label, const struct step_state *state, FILE *out)
{
    char text[STEP_TEXT_SIZE];
    fprintf(out, "%*s%-7s %s\n", STEP_INDENT, "", label, step_state_text(state, text));
}

/* The words of a step leave out some fields of its messages, such as leaderCommit. */
static void fields_print(const struct step_message *own, const struct step_message *other, const char *label, FILE *out)
{
    const struct step_fields a = step_fields_of(own), b = step_fields_of(other);
    for (size_t i = 0; i < MIN(a.count, b.count); i++) {
        if (a.item[i].value != b.item[i].value)
            fprintf(out, "%*s%-7s %s %" PRIu64 "\n", STEP_INDENT, "", label, a.item[i].name, a.item[i].value);
    }
}

static void unsaid_fields_print(const struct comparison *c, int side, FILE *out)
{
    const struct raft_step *own = &c->twins.step[side], *other = &c->twins.step[!side];
    if (!comparison_steps_read_alike(c))
        return;

    char *event = comparison_event_text(c, side);
    if (event) {
        const size_t used = (size_t)fprintf(out, "%*s%-7s ", STEP_INDENT, "", "detail");
        wrapped_print(event, used, used, out);
    }
    free(event);
    fields_print(&own->received, &other->received, "in", out);
    for (size_t i = 0; i < MIN(own->sents, other->sents); i++)
        fields_print(&own->sent[i], &other->sent[i], "out", out);
}

static void step_print(const struct diff_screen *s, int side, bool with_states, FILE *out)
{
    const struct compared_run *r = &s->comparison->side[side];
    const struct twins *t = &s->comparison->twins;
    const struct raft_step *step = &t->step[side];
    fprintf(out, "%s%c%s  ", s->view->style.strong, 'A' + side, s->view->style.plain);
    if (!step->at.process) {
        fputs("the node takes no further step\n", out);
        state_print("state", &t->state, out);
        return;
    }

    char name[STEP_NAME_SIZE], text[STEP_TEXT_SIZE];
    const uint64_t ms = compared_run_since(r, step->at.time) / 1000000;
    char *row = xasprintf("%s%s  %" PRIu64 ".%03" PRIu64 " s  %s",
                          side == t->side || t->is_paired ? "" : "no such step; the nearest is ",
                          step_name(&r->names, step->node, &step->at, name), ms / 1000, ms % 1000,
                          step_story_text(&r->names, step, text));
    wrapped_print(row, STEP_INDENT, STEP_INDENT + DIFF_SCREEN_GAP, out);
    free(row);
    unsaid_fields_print(s->comparison, side, out);
    char *sequel = comparison_sequel_text(s->comparison, side);
    if (sequel) {
        const size_t used = (size_t)fprintf(out, "%*s", STEP_INDENT, "");
        wrapped_print(sequel, used, used + DIFF_SCREEN_GAP, out);
        free(sequel);
        return; /* The state after the step alone would contradict this row. */
    }
    if (!with_states || step->kind == STEP_START) /* The words of a start are its state. */
        return;

    char after[STEP_TEXT_SIZE];
    const bool has_change = !text_is(step_state_text(&step->before, text), step_state_text(&step->after, after));
    state_print(has_change ? "before" : "state", &step->before, out);
    if (has_change)
        state_print("after", &step->after, out);
}

/* Both steps as `drd show` prints them. */
static void first_section_print(const struct diff_screen *s, FILE *out)
{
    for (int side = 0; side < 2 && comparison_has_step(s->comparison); side++) {
        const struct step_at *at = &s->comparison->twins.step[side].at;
        const struct step_at named = {at->process, at->part, .sequence = at->sequence};
        struct step_moment m = {0};
        const bool differs = side == s->comparison->twins.side || s->comparison->twins.is_paired;
        if (differs && step_moment_read(&m, &s->steps[side], &named, NULL) && m.has_step) {
            fprintf(out, "%sFIRST%s  %c ", s->view->style.strong, s->view->style.plain, 'A' + side);
            show_step_print(&m, &s->steps[side], s->color, out);
            fputc('\n', out);
        }
        step_moment_fini(&m);
    }
}

/* ---- commands ---- */

/* A command is never wrapped, since it is copied. */
static void command_print(const struct diff_screen *s, const char *label, const char *command, FILE *out)
{
    const int used = fprintf(out, "%s: ", label);
    fprintf(out, "%*s%s%s%s\n", MAX(COMMAND_COLUMN - used, 0), "", s->view->style.strong, command,
            s->view->style.plain);
}

static void drd_command_print(const struct diff_screen *s, const char *label, const char *verb, const char *subject,
                              FILE *out)
{
    char word[2 * PATH_MAX];
    char *command = xasprintf("drd %s %s", verb, text_shell_word(subject, word, sizeof word));
    command_print(s, label, command, out);
    free(command);
}

static bool can_ask_why(const struct comparison *c, int side)
{
    const struct run *run = &c->side[side].run;
    return code_can_follow(run, c->twins.step[side].at.process);
}

static void step_command_print(const struct diff_screen *s, int side, const char *label, const char *verb, FILE *out)
{
    const struct raft_step *step = &s->comparison->twins.step[side];
    char name[STEP_NAME_SIZE];
    step_name(&s->comparison->side[side].names, step->node, &step->at, name);
    char *subject = xasprintf("%s@%s", s->view->name[side].run, name);
    drd_command_print(s, label, verb, subject, out);
    free(subject);
}

/* If both twins have the step, the one that failed is asked first. */
static void why_print(const struct diff_screen *s, FILE *out)
{
    const struct comparison *c = s->comparison;
    const int side = c->twins.is_paired ? comparison_worse_side(c) != 0 : c->twins.side;
    const bool asks_first = can_ask_why(c, side), asks_other = c->twins.is_paired && can_ask_why(c, !side);
    if (!asks_first && !asks_other)
        step_command_print(s, side, "see this step", "show", out);
    else
        step_command_print(s, asks_first ? side : !side, "why this step", "why", out);
    if (asks_first && asks_other)
        step_command_print(s, !side, side ? "  and in A" : "  and in B", "why", out);
}

/* Two builds whose runs differ by chance can be compared after all. */
static void twin_offer_print(const struct diff_screen *s, int side, FILE *out)
{
    const struct diff_setup *setup = &s->comparison->setup;
    const char *program = setup->program[!side];
    if (setup->are_twins || !setup->is_simulated[side] || !program || text_is(program, setup->program[side] ?: ""))
        return;

    const struct run_view *other = s->steps[!side].run;
    char soname[NAME_MAX + 1];
    bool is_started = false; /* --with cannot replace a script or a class. */
    for (size_t i = 0; i < other->count; i++)
        is_started |= text_is(other->process[i].exe ?: "", program);
    char word[PATH_MAX];
    char *verb = xasprintf("diff --with %s", text_shell_word(program, word, sizeof word));
    if ((is_started && access(program, X_OK) == 0) || soname_read(program, soname))
        drd_command_print(s, "make a twin", verb, s->view->name[side].run, out);
    free(verb);
}

struct bisection diff_screen_bisection(const struct diff_screen *s)
{
    const struct comparison *c = s->comparison;
    const bool has_change = c->ends_differ || comparison_has_step(c);
    if (!c->setup.are_twins || c->setup.builds != DIFF_BUILDS_DIFFER || !has_change)
        return (struct bisection){0};
    return bisection_make((const struct run_view *const[]){s->steps[0].run, s->steps[1].run},
                          (const struct run_end *const[]){&c->side[0].end, &c->side[1].end}, &c->setup);
}

static void bounds_print(const struct diff_screen *s, FILE *out)
{
    if (s->view->diff->has_long_gap)
        fprintf(out, "Over %d events in a row differ, so DRD may have missed equal ones among them.\n", ALIGN_WINDOW);
    if (inputs_are_cut(s->comparison->inputs))
        fprintf(out, "DRD compared only the first %d inputs of each kind.\n", INPUTS_MOST);
}

static void foot_print(const struct diff_screen *s, FILE *out)
{
    const struct comparison *c = s->comparison;
    const int worse = comparison_worse_side(c);
    struct bisection b = diff_screen_bisection(s);
    sentence_print(s, "", comparison_environment_text(c), out);
    sentence_print(s, "", comparison_timing_text(c), out);
    sentence_print(s, "", comparison_unread_text(c), out);
    sentence_print(s, "", comparison_inferred_text(c), out);
    bounds_print(s, out);
    if (comparison_has_step(c) || worse >= 0 || b.command)
        fputc('\n', out);
    if (b.note)
        wrapped_print(b.note, 0, DIFF_SCREEN_GAP, out);
    if (comparison_has_step(c))
        why_print(s, out);
    else if (worse >= 0)
        drd_command_print(s, worse ? "explain B" : "explain A", "explain", s->view->name[worse].run, out);
    if (worse >= 0)
        twin_offer_print(s, worse, out);
    if (b.command)
        command_print(s, b.label, b.command, out);
    bisection_fini(&b);
}

/* ---- the screen ---- */

static size_t rows_count(const char *text)
{
    size_t count = 0;
    for (; *text; text++)
        count += *text == '\n';
    return count;
}

static char *twins_text(const struct diff_screen *s, const char *logs, bool with_states)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fputc('\n', out);
    sentence_print(s, s->view->style.warn, comparison_raft_text(s->comparison), out);
    step_print(s, 0, with_states, out);
    step_print(s, 1, with_states, out);
    if (logs)
        wrapped_print(logs, 0, DIFF_SCREEN_GAP, out);
    fclose(out);
    return text;
}

/* A full screen leaves the node's states to the section FIRST. */
static void twins_print(const struct diff_screen *s, size_t rows, FILE *out)
{
    char *logs = logs_part_text(s->comparison), *text = twins_text(s, logs, true);
    if (rows_count(text) > rows && !comparison_steps_read_alike(s->comparison)) {
        free(text);
        text = twins_text(s, logs, false);
    }
    fputs(text, out);
    free(text);
    free(logs);
}

static void body_print(const struct diff_screen *s, size_t rows, FILE *out)
{
    const struct comparison *c = s->comparison;
    if (comparison_has_step(c)) {
        twins_print(s, rows, out);
    } else if (!c->has_raft && c->inputs && !comparison_differs(c)) {
        fputs("SAME   no Raft in these runs, and no input differs\n", out);
    } else {
        sentence_print(s, "", comparison_raft_text(c), out);
        if (!c->problem && c->differ_by_chance)
            diff_story_print(s, rows, out);
    }
}

static size_t screen_print(const struct diff_screen *s)
{
    char *text = NULL, *foot = NULL;
    size_t size;
    FILE *out = xopen_memstream(&foot, &size);
    foot_print(s, out);
    fclose(out);

    out = xopen_memstream(&text, &size);
    head_print(s, out);
    fflush(out);
    body_print(s, SCREEN_ROWS - MIN(rows_count(text) + rows_count(foot), SCREEN_ROWS), out);
    fputs(foot, out);
    fclose(out);

    const size_t rows = rows_count(text);
    fputs(text, stdout);
    free(text);
    free(foot);
    return rows;
}

void diff_screen_print(const struct diff_screen *s)
{
    struct diff_view rest = *s->view;
    /* The first screen has the conflict, and the logs at the end may have lost it. */
    rest.omits_logs = rest.lines && diverged_in_any_run(s->comparison);
    char *text = NULL;
    size_t size, used = screen_print(s);
    const bool has_lanes = rest.lines ? rest.diff->first.any : rest.diff->lanes > 0;
    if (!has_lanes && !comparison_has_step(s->comparison))
        return;

    /* Without a limit, the lanes may be longer than memory. */
    const size_t width = verdict_width();
    FILE *out = rest.lines || width ? xopen_memstream(&text, &size) : stdout;
    fputc('\n', out);
    first_section_print(s, out);
    diff_race_print(s, out);
    if (rest.lines) {
        fflush(out);
        used += rows_count(text);
        rest.lines -= MIN(used, rest.lines - 1);
    }
    if (has_lanes)
        diff_print(&rest, out);
    if (out == stdout)
        return;

    fclose(out);
    if (width)
        verdict_fold(text, width, stdout);
    else
        fputs(text, stdout);
    free(text);
}
