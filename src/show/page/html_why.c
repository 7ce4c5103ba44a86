/* The first answer of `drd why`. */
#include "page/html.h"
#include "util/text.h"
#include "why/answer.h"

static void put_row(const struct why_row *r, size_t number, FILE *out)
{
    char function[WHY_TEXT], relation[WHY_TEXT], values[WHY_TEXT];
    fputs("<li class=\"place\"><code>", out);
    html_printf(out, "%s:%u", text_base_name(r->place.file), r->place.line);
    fputs("</code>", out);
    html_printf(out, ", in %s%s ", why_function_text(r->place.function, function),
                why_relation_text(r, number, relation));
    fputs("<code>", out);
    html_put(out, r->step);
    fputs("</code><div class=\"source\"><span class=\"line\"><code>", out);
    html_put(out, r->text);
    if (*why_values_text(&r->values, values) || *r->remark) {
        fputs("</code><code class=\"values\">", out);
        html_printf(out, "%s%s%s", values, *values && *r->remark ? "; " : "", r->remark);
    }
    fputs("</code></span></div></li>\n", out);
}

void report_why(const struct report *r, size_t run, FILE *out)
{
    const struct why_answer *a = r->run[run].why;
    char title[WHY_TITLE];
    if (!a || !a->rows)
        return;

    fputs("<div><p>", out);
    html_put(out, why_title_text(a, title));
    fputs("</p>\n<ol>\n", out);
    for (size_t i = 0; i < a->rows; i++)
        put_row(&a->row[i], i + 1, out);
    fputs("</ol>\n", out);
    for (size_t i = 0; i < a->notes; i++) {
        fputs("<p class=\"hint\">", out);
        html_put(out, a->note[i]);
        fputs("</p>\n", out);
    }
    fputs("</div>\n", out);
}
