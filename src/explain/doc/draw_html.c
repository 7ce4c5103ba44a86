/* The sections of a document as cards. page/web/page.css has their classes. */
#include <string.h>

#include "doc/draw.h"
#include "doc/escape.h"

void html_prose(const char *text, FILE *out)
{
    const char *open, *close;
    while ((open = strchr(text, '`')) && (close = strchr(open + 1, '`'))) {
        html_printf(out, "%.*s", (int)(open - text), text);
        fputs("<code>", out);
        html_printf(out, "%.*s", (int)(close - open - 1), open + 1);
        fputs("</code>", out);
        text = close + 1;
    }
    html_put(out, text);
}

static void source_line_write(const struct excerpt_line *line, bool is_marked, FILE *out)
{
    fprintf(out, "<span class=\"line%s\"><span class=\"line-number\">%u</span><code>", is_marked ? " marked" : "",
            line->number);
    html_put(out, line->text);
    fputs("</code>", out);
    if (line->values) {
        char values[EXCERPT_VALUES_TEXT];
        html_put_between(out, "<code class=\"values\">", excerpt_values_text(line, values), "</code>");
    }
    fputs("</span>", out);
}

void html_source_lines(const struct excerpt_line *lines, size_t count, unsigned marked, FILE *out)
{
    if (!count)
        return;

    fputs("<div class=\"source\">", out);
    for (const struct excerpt_line *line = lines; line < lines + count; line++)
        source_line_write(line, count > 1 && line->number == marked, out);
    fputs("</div>", out);
}

static void code_write(const char *class, const char *text, FILE *out)
{
    fprintf(out, "<code class=\"%s\">", class);
    html_put(out, text);
    fputs("</code>", out);
}

static const char *row_attributes(const struct doc_row *row)
{
    if (row->indent)
        return " class=\"bare detail\"";
    if (row->style == DOC_FAINT || row->style == DOC_EXTRA)
        return " class=\"bare hint\"";
    const bool is_prose = *row->text && !row->writer && !doc_row_is_literal(row);
    return is_prose ? "" : " class=\"bare\"";
}

static void row_write(const struct doc_row *row, FILE *out)
{
    const struct excerpt *x = row->excerpt;
    const bool has_source = x && x->lines;
    if (!*row->text && !has_source)
        return;

    fprintf(out, "<li%s>", row_attributes(row));
    if (row->lead)
        code_write("literal", row->lead, out);
    if (doc_row_is_literal(row) || row->writer)
        code_write("literal", row->text, out);
    else
        html_prose(row->text, out);
    if (*row->event) {
        fputc(' ', out);
        code_write("at-event", row->event, out);
    }
    if (has_source)
        html_source_lines(x->line, x->lines, x->place.line, out);
    fputs("</li>\n", out);
}

static const char *card_class(const struct doc_row *first)
{
    switch (first->section) {
    case SECTION_STUCK:
    case SECTION_STALL:
    case SECTION_BEHIND: return "card stall";
    default: return first->style == DOC_BAD ? "card problem" : "card";
    }
}

void doc_html(const struct doc *d, size_t first, FILE *out)
{
    const size_t end = doc_section_end(d, first);
    fprintf(out, "<div class=\"%s\"><h3>%s</h3>\n<ul>\n", card_class(&d->row[first]),
            section_title(d->row[first].section));
    for (size_t i = first; i < end; i++)
        row_write(&d->row[i], out);
    fputs("</ul></div>\n", out);
}
