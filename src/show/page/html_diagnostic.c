/* The first screen of `drd explain`, below its title. */
#include <stdlib.h>

#include "doc/draw.h"
#include "page/html.h"
#include "screen/diagnostic.h"
#include "util/alloc.h"
#include "util/text.h"

static void put_place(const struct diagnostic_place *p, FILE *out)
{
    fputs("<div class=\"place\"><code>", out);
    html_printf(out, "%s:%u", p->name, p->frame.line);
    fputs("</code>", out);
    if (*p->function)
        html_printf(out, ", in %s", p->function);
    if (*p->label)
        html_printf(out, ": %s", p->label);
    html_source_lines(p->line, p->lines, p->frame.line, out);
    fputs("</div>\n", out);
}

const struct diagnostic_note *report_harm(const struct report *r, size_t run)
{
    const struct diagnostic *d = &r->run[run].screen;
    return r->runs == 1 && d->notes && d->note->kind == NOTE_HARM ? d->note : NULL;
}

static void put_notes(const struct report *r, size_t run, FILE *out)
{
    const struct diagnostic *d = &r->run[run].screen;
    if (!d->notes)
        return;

    fputs("<ul class=\"outcome\">\n", out);
    for (const struct diagnostic_note *note = d->note; note < d->note + d->notes; note++) {
        const char *prefix = diagnostic_prefix(d, note->kind);
        if (note == report_harm(r, run))
            continue;
        fputs("<li>", out);
        if (*prefix)
            fprintf(out, "<strong>%s:</strong> ", prefix);
        html_prose(note->text, out);
        fputs("</li>\n", out);
    }
    fputs("</ul>\n", out);
}

static void put_nodes(const struct diagnostic *d, size_t nodes, FILE *out)
{
    fputs("<li class=\"wide\"><table class=\"last-seen\"><tr>", out);
    for (size_t column = 0; column < NODE_COLUMNS; column++)
        fprintf(out, "<th scope=\"col\">%s</th>", node_column_names[column]);
    fputs("</tr>\n", out);
    for (size_t row = 0; row < nodes; row++) {
        fputs("<tr>", out);
        for (size_t column = 0; column < NODE_COLUMNS; column++)
            html_put_between(out, "<td>", d->fact[row].cell[column], "</td>");
        fputs("</tr>\n", out);
    }
    fputs("</table></li>\n", out);
}

static void put_facts(const struct report *r, size_t run, FILE *out)
{
    const struct diagnostic *d = &r->run[run].screen;
    if (!d->facts)
        return;

    fputs("<ul class=\"outcome\">\n", out);
    for (const struct diagnostic_fact *f = d->fact; f < d->fact + d->facts; f++) {
        char *heading = diagnostic_fact_heading(d, f);
        if (heading)
            html_put_between(out, "<li><strong>", heading, "</strong></li>\n");
        free(heading);
        if (f == d->fact && f->kind == FACT_STATE)
            put_nodes(d, diagnostic_fact_count(d, FACT_STATE), out);
        if (f->kind == FACT_STATE)
            continue;

        char *suffix = diagnostic_fact_suffix(f);
        fputs("<li><code>", out);
        if (f->kind == FACT_STEP)
            report_event_link(r, run, f->name, out);
        else
            html_put(out, f->name);
        fputs(f->kind == FACT_LINE ? "</code> printed: " : "</code> ", out);
        html_put(out, f->text);
        fputs("<strong>", out);
        html_put(out, suffix);
        fputs(*f->place ? "</strong> <code>" : "</strong>", out);
        html_put(out, f->place);
        fputs(*f->place ? "</code></li>\n" : "</li>\n", out);
        free(suffix);
    }
    fputs("</ul>\n", out);
}

static void put_command(const char *label, const char *command, FILE *out)
{
    fprintf(out, "<div class=\"command\"><span class=\"label\">%s</span><code>", label);
    html_put(out, command);
    fputs("</code></div>\n", out);
}

static void put_replay(const struct report_run *run, FILE *out)
{
    char name[PATH_MAX];
    char *command = xasprintf("drd replay %s", text_shell_word(run->name, name, sizeof name));
    put_command("replay", command, out);
    free(command);
}

/* What was checked. Without a first screen, the first row is the page's title. */
static void put_outcome(const struct report_run *run, FILE *out)
{
    const struct outcome *o = &run->outcome;
    const size_t first = run->has_screen ? 0 : 1;
    if (o->rows <= first)
        return;

    fputs("<ul class=\"outcome checked\">\n", out);
    for (const struct outcome_row *row = o->row + first; row < o->row + o->rows; row++) {
        fprintf(out, "<li><strong>%s:</strong> ", row->label);
        html_prose(row->text, out);
        fputs("</li>\n", out);
    }
    fputs("</ul>\n", out);
}

/* The page has a larger table of the logs than the diagnostic. */
void report_evidence(const struct report *r, size_t run, FILE *out)
{
    const struct report_run *one = &r->run[run];
    const struct diagnostic *d = &one->screen;
    if (one->has_screen) {
        for (size_t i = 0; i < d->places; i++)
            put_place(&d->place[i], out);
        put_notes(r, run, out);
        for (size_t i = 0; i < d->commands; i++)
            put_command(d->command[i].label, d->command[i].text, out);
        put_facts(r, run, out);
    }
    put_outcome(one, out);
    if (!one->has_screen && one->replays)
        put_replay(one, out);
    report_badges(r, run, out);
}
