/* Source lines and the values of their variables, as text. */
#include <stdlib.h>
#include <string.h>

#include "doc/draw.h"
#include "doc/fold.h"
#include "util/text.h"

#define WRAP_INDENT 4

/* Starts a row below a source line. */
static void gutter_print(size_t gutter, FILE *out)
{
    fprintf(out, "\n%*s| ", (int)gutter - 2, "");
}

/* Values that do not fit beside their line go below it, as many in a row as fit. */
static void values_print(const struct excerpt_line *line, size_t gutter, size_t column,
                         const struct verdict_style *style, FILE *out)
{
    const size_t width = style->width ? style->width : FOLD_LOG_WIDTH;
    char all[EXCERPT_VALUES_TEXT];
    const bool is_beside = column + text_columns(excerpt_values_text(line, all)) + strlen("   []") <= width;
    for (size_t i = 0; i < line->values; i++) {
        char plain[EXCERPT_VALUE_TEXT];
        excerpt_value_text(&line->value[i], plain);
        char *text = text_visible(plain, strlen(plain), style->width ? width - gutter - strlen("  []") : 0);
        const bool fits = is_beside || (i && column + text_columns(text) + strlen(", ]") <= width);
        if (fits && i) {
            fputs(", ", out);
        } else if (fits) {
            fprintf(out, "   %s[", style->faint);
        } else {
            fprintf(out, "%s%s", i ? "]" : "", i ? style->plain : "");
            gutter_print(gutter, out);
            fprintf(out, "  %s[", style->faint);
            column = gutter + 1;
        }
        fputs(text, out);
        column += text_columns(text) + 2;
        free(text);
    }
    if (line->values)
        fprintf(out, "]%s", style->plain);
}

/* A long line wraps, since the bug may be at its end. Returns the column at which it ends. */
static size_t code_print(const char *code, size_t gutter, size_t width, FILE *out)
{
    char *text = text_visible(code, strlen(code), 0);
    size_t column = gutter;
    for (char *row = text;; column = gutter + WRAP_INDENT) {
        const size_t length = width ? fold_row(row, width - column) : strlen(row);
        fwrite(row, 1, length, out);
        if (!row[length]) {
            column += text_columns(row);
            break;
        }
        row += length + strspn(row + length, " ");
        gutter_print(gutter, out);
        fprintf(out, "%*s", WRAP_INDENT, "");
    }
    free(text);
    return column;
}

void place_print_lines(const struct excerpt_line *lines, size_t count, unsigned marked, size_t gutter,
                       const struct verdict_style *style, FILE *out)
{
    for (const struct excerpt_line *line = lines; line < lines + count; line++) {
        char number[24];
        snprintf(number, sizeof number, "%s%u", line->number == marked ? "> " : "", line->number);
        fprintf(out, "%*s | ", (int)gutter - 3, number);
        values_print(line, gutter, code_print(line->text, gutter, style->width, out), style, out);
        fputc('\n', out);
    }
}

/* The first screen has the line, but perhaps with the values of another thread or visit. */
static void other_values_print(const struct excerpt *x, const struct excerpt_line *shown,
                               const struct verdict_style *style, FILE *out)
{
    for (const struct excerpt_line *line = x->line; line < x->line + x->lines; line++) {
        char values[2][EXCERPT_VALUES_TEXT];
        if (line->number != shown->number || !line->values)
            continue;
        if (!strcmp(excerpt_values_text(line, values[0]), excerpt_values_text(shown, values[1])))
            continue;
        fprintf(out, "%*s|", DOC_HEADING - 2, "");
        values_print(line, DOC_HEADING, DOC_HEADING - 1, style, out);
        fputc('\n', out);
    }
}

void place_print_excerpt(const struct doc_row *row, const struct verdict_style *style, FILE *out)
{
    const struct excerpt *x = row->excerpt;
    if (row->shown)
        other_values_print(x, row->shown, style, out);
    else if (x)
        place_print_lines(x->line, x->lines, x->lines > 1 ? x->place.line : 0, DOC_HEADING, style, out);
}
