/* The first answer of `drd why`. */
#include "page/fields_parts.h"
#include "page/html.h"
#include "util/text.h"
#include "why/answer.h"

static void put_values(const struct report *r, size_t run, size_t index, FILE *out)
{
    const struct why_row *row = &r->run[run].why->row[index];
    const struct page_fields *f = &r->run[run].fields;
    for (size_t i = 0; i < row->values.count; i++) {
        char text[WHY_TEXT];
        const struct page_value v = f->why ? f->why[index * NAMED_VALUES + i] : (struct page_value){0};
        why_values_text(&(struct named_values){{row->values.value[i]}, 1}, text);
        fputs(i ? ", " : "", out);
        report_value(r, run, &v, text, out);
    }
    html_printf(out, "%s%s", row->values.count && *row->remark ? "; " : "", row->remark);
}

static void put_row(const struct report *r, size_t run, size_t index, FILE *out)
{
    const struct why_row *row = &r->run[run].why->row[index];
    char function[WHY_TEXT], relation[WHY_TEXT];
    fputs("<li class=\"place", out);
    if (*row->step) {
        fputs("\" data-at=\"", out);
        html_put(out, row->step);
    }
    fputs("\"><code>", out);
    html_printf(out, "%s:%u", text_base_name(row->place.file), row->place.line);
    fputs("</code>", out);
    html_printf(out, ", in %s%s ", why_function_text(row->place.function, function),
                why_relation_text(row, index + 1, relation));
    if (*row->step)
        report_event_link(r, run, row->step, out);
    fputs("<div class=\"source\"><span class=\"line\"><code>", out);
    html_put(out, row->text);
    if (row->values.count || *row->remark) {
        fputs("</code><code class=\"values\">", out);
        put_values(r, run, index, out);
    }
    fputs("</code></span></div></li>\n", out);
}

void report_why(const struct report *r, size_t run, FILE *out)
{
    const struct why_answer *a = r->run[run].why;
    char title[WHY_TITLE];
    if (!a || !a->rows)
        return;

    html_put_between(out, "<p>", why_title_text(a, title), "</p>\n<ol>\n");
    for (size_t i = 0; i < a->rows; i++)
        put_row(r, run, i, out);
    fputs("</ol>\n", out);
    const struct page_value subject = {.history = r->run[run].fields.subject_history};
    if (subject.history) {
        fputs("<p>The history of ", out);
        report_value(r, run, &subject, a->history.field, out);
        fputs("</p>\n", out);
    }
    for (size_t i = 0; i < a->notes; i++)
        report_hint(a->note[i], out);
    report_why_omissions(r, run, out);
}
