/* The top of the page: the first screen of `drd explain`, below its title. */
#include <stdlib.h>

#include "doc/draw.h"
#include "page/html.h"
#include "screen/diagnostic.h"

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

static void put_notes(const struct diagnostic *d, FILE *out)
{
    if (!d->notes)
        return;

    fputs("<ul class=\"outcome\">\n", out);
    for (const struct diagnostic_note *note = d->note; note < d->note + d->notes; note++) {
        const char *prefix = diagnostic_prefix(d, note->kind);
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
        for (size_t column = 0; column < NODE_COLUMNS; column++) {
            fputs("<td>", out);
            html_put(out, d->fact[row].cell[column]);
            fputs("</td>", out);
        }
        fputs("</tr>\n", out);
    }
    fputs("</table></li>\n", out);
}

static void put_facts(const struct diagnostic *d, FILE *out)
{
    if (!d->facts)
        return;

    char *heading = diagnostic_facts_heading(d);
    fputs("<ul class=\"outcome\">\n<li><strong>", out);
    html_put(out, heading);
    fputs("</strong></li>\n", out);
    free(heading);

    const size_t nodes = diagnostic_fact_count(d, FACT_STATE);
    if (nodes)
        put_nodes(d, nodes, out);
    for (const struct diagnostic_fact *f = d->fact + nodes; f < d->fact + d->facts; f++) {
        char *suffix = diagnostic_fact_suffix(f);
        fputs("<li><code>", out);
        html_put(out, f->name);
        fputs(f->kind == FACT_LINE ? "</code> printed: " : "</code> ", out);
        html_put(out, f->text);
        fputs("<strong>", out);
        html_put(out, suffix);
        fputs("</strong></li>\n", out);
        free(suffix);
    }
    fputs("</ul>\n", out);
}

void report_command(const char *label, const char *command, size_t number, FILE *out)
{
    fprintf(out, "<div class=\"reproduce\"><span class=\"label\">%s</span><code id=\"command%zu\">", label, number);
    html_put(out, command);
    fprintf(out, "</code><button type=\"button\" class=\"copy\" data-copy=\"command%zu\" hidden>Copy</button></div>\n",
            number);
}

/* The page has a larger table of the logs than the diagnostic. */
void report_diagnostic(size_t run, const struct diagnostic *d, FILE *out)
{
    for (size_t i = 0; i < d->places; i++)
        put_place(&d->place[i], out);
    put_notes(d, out);
    put_facts(d, out);
    for (size_t i = 0; i < d->commands; i++)
        report_command(d->command[i].label, d->command[i].text, run * DIAGNOSTIC_COMMANDS + i, out);
}
