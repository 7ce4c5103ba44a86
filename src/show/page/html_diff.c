/* How two runs differ, in words. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "page/html.h"
#include "raft/lookalike.h"
#include "report/diff_logs.h"
#include "util/alloc.h"
#include "util/text.h"

/* Frees the text, and accepts NULL. */
static void put_sentence(char *text, FILE *out)
{
    if (!text)
        return;
    html_put_between(out, "<p>", text, "</p>\n");
    free(text);
}

static void put_step(const struct report *r, int side, FILE *out)
{
    const struct raft_step *step = &r->comparison->twins.step[side];
    const struct raft_witness at = {step->at.sequence, step->at.order, step->at.process, (uint16_t)step->node,
                                    .part = step->at.part};
    char text[STEP_TEXT_SIZE];
    fprintf(out, "<p>%c: ", 'A' + side);
    if (at.process) {
        report_link(r, (size_t)side, &at, out);
        html_printf(out, " %s", step_story_text(&r->comparison->side[side].names, step, text));
    }
    fputs(at.process ? "</p>\n" : "the node takes no further step</p>\n", out);
    if (comparison_steps_read_alike(r->comparison))
        put_sentence(comparison_event_text(r->comparison, side), out);
    put_sentence(comparison_sequel_text(r->comparison, side), out);
}

static void put_race(const struct comparison *c, FILE *out)
{
    if (!c->race.number)
        return;
    put_sentence(election_race_title(&c->race), out);
    fputs("<table aria-label=\"Timers\">", out);
    for (size_t row = 0; row < election_race_rows(&c->race); row++) {
        fputs("<tr>", out);
        for (int side = 0; side < 2; side++) {
            char *cell = election_race_cell(c, side, row);
            html_put_between(out, row ? "<td>" : "<th scope=\"col\">", cell, row ? "</td>" : "</th>");
            free(cell);
        }
        fputs("</tr>\n", out);
    }
    fputs("</table>\n", out);
}

static const char *title_of(const struct comparison *c)
{
    if (c->ends_differ)
        return "The runs ended differently";
    if (!c->has_raft && c->inputs)
        return comparison_differs(c) ? "The inputs of the runs differ" : "No Raft in these runs, and no input differs";
    if (c->problem)
        return "These runs cannot be compared";
    return comparison_differs(c) ? "The runs diverged" : "No difference that matters was found between the runs";
}

struct entry_list {
    const struct report *report;
    FILE *out;
    size_t count;
};

static void put_entry(void *context, const struct diverged_entry *e)
{
    struct entry_list *list = context;
    char words[LOOKALIKE_WORDS];
    html_printf(list->out, "%s%c has %s (term %" PRIu64 ") from ", list->count++ ? "; " : " ", 'A' + e->side,
                lookalike_words(e->variant, words, sizeof words), e->variant->term);
    report_event_link(list->report, (size_t)e->side, e->step_name, list->out);
}

/* The table with which `drd diff` begins, as one sentence. */
static void put_diverged(const struct report *r, FILE *out)
{
    char *text = diverged_text(r->comparison);
    assert(text && text_ends(text, ":")); /* No table follows here. */
    fputs("<p>", out);
    html_printf(out, "%.*s.", (int)strlen(text) - 1, text);
    diverged_each(r->comparison, put_entry, &(struct entry_list){r, .out = out});
    fputs("</p>\n", out);
    free(text);
}

/* Whether the top of the page has something more telling than the set-up of the runs. */
static bool has_point(const struct comparison *c)
{
    return diverged_in_any_run(c) || comparison_has_step(c);
}

void report_apart(const struct report *r, FILE *out)
{
    const struct comparison *c = r->comparison;
    if (!c)
        return;
    fprintf(out, "<h1>%s</h1>\n", title_of(c));
    if (diverged_in_any_run(c))
        put_diverged(r, out);
    for (int side = 0; side < 2 && comparison_has_step(c); side++)
        put_step(r, side, out);
    if (!has_point(c))
        put_sentence(comparison_setup_text(c), out);
}

static void put_table_line(void *out, enum logs_line kind, const char *line)
{
    (void)kind;
    html_put(out, line);
    fputc('\n', out);
}

static void put_logs(const struct comparison *c, FILE *out)
{
    char *table = NULL;
    size_t size;
    struct logs_pen pen = {LOGS_WIDTH, .put = put_table_line, .context = xopen_memstream(&table, &size)};
    diverged_draw(c, &pen);
    fclose(pen.context);

    put_sentence(diverged_text(c), out);
    if (size)
        fprintf(out, "<pre>%s</pre>\n", table);
    free(table);
}

void report_differences(const struct report *r, FILE *out)
{
    const struct comparison *c = r->comparison;
    if (!c)
        return;
    for (int side = 0; side < 2; side++)
        put_sentence(comparison_end_text(c, side), out);
    put_logs(c, out);
    if (has_point(c))
        put_sentence(comparison_setup_text(c), out);
    put_sentence(comparison_commit_text(c), out);
    for (int side = 0; side < 2; side++)
        put_sentence(comparison_plan_text(c, side), out);
    for (size_t i = 0; i < comparison_inputs_shown(c); i++)
        put_sentence(comparison_input_text(c, i), out);
    put_sentence(comparison_raft_text(c), out);
    put_sentence(logs_part_text(c), out);
    put_sentence(comparison_timing_text(c), out);
    put_sentence(comparison_unread_text(c), out);
    put_sentence(comparison_inferred_text(c), out);
    put_race(c, out);
}
