/* Source lines, with the values of their variables. */
#include "report/html.h"
#include "util/text.h"

void report_source_line(const struct excerpt_line *line, bool is_marked, FILE *out)
{
    fprintf(out, "<span class=\"line%s\"><span class=\"line-number\">%u</span><code>", is_marked ? " marked" : "",
            line->number);
    html_put(out, line->text);
    fputs("</code>", out);
    if (line->values) {
        char values[EXCERPT_VALUES_TEXT];
        fputs("<code class=\"values\">", out);
        html_put(out, excerpt_values_text(line, values));
        fputs("</code>", out);
    }
    fputs("</span>", out);
}

static void put_lines(const struct excerpt *x, FILE *out)
{
    if (!x->lines)
        return;

    fputs("<div class=\"source\">", out);
    for (const struct excerpt_line *line = x->line; line < x->line + x->lines; line++)
        report_source_line(line, x->lines > 1 && line->number == x->place.line, out);
    fputs("</div>", out);
}

void report_source(const struct excerpt *x, FILE *out)
{
    if (!x || !x->lines)
        return;

    put_lines(x, out);
    if (x->is_from_checkout)
        fputs("<p class=\"hint\">This source is from a checkout, and may be another version.</p>", out);
    if (x->called_by) {
        html_printf(out, "called by %s %s:%u", verdict_function_name(&x->caller).text, text_base_name(x->caller.file),
                    x->caller.line);
        put_lines(x->called_by, out);
    }
    putc('\n', out);
}
