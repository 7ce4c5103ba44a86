/* Wraps an explanation between words, for a terminal. A wrapped line continues under its text, not under its label. */
#include "explain/fold.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "explain/explain.h"
#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"

#define LABEL_WIDTH 11
#define WIDTH_LEAST 50 /* A narrower terminal breaks lines itself. */
#define TABLE_WIDTH 32 /* The columns of a table, such as a time and an event, end before this column. */

/* Escape sequences take no column. */
static const char *skip_escapes(const char *p, const char *end)
{
    while (p < end && *p == '\033') {
        const char *last = memchr(p, 'm', (size_t)(end - p));
        p = last ? last + 1 : end;
    }
    return p;
}

static bool takes_column(char byte)
{
    return (byte & 0xc0) != 0x80; /* not a continuation byte of UTF-8 */
}

/* Returns the column at which the last cell of a table row begins. Two blanks separate cells. */
static size_t last_cell(const char *line, const char *end)
{
    size_t cell = LABEL_WIDTH;
    size_t column = 0;
    size_t blanks = 0;
    for (const char *p = line; column < TABLE_WIDTH && (p = skip_escapes(p, end)) < end; p++) {
        if (*p != ' ' && blanks > 1)
            cell = column;
        blanks = *p == ' ' ? blanks + 1 : 0;
        column += takes_column(*p);
    }
    return cell;
}

/* Returns the indent for the rest of a wrapped line, or 0 if the line must stay whole: a grid, or a command to copy. */
static size_t hanging_indent(const char *heading, const char *line, const char *end)
{
    bool has_command = memmem(line, (size_t)(end - line), "drd replay ", strlen("drd replay ")) != NULL;
    const bool applies_patch = text_starts(heading, "PATCH") && *line == ' ';
    if (text_starts(heading, "LOGS") || applies_patch ||
        ((text_starts(heading, "REPRODUCE") || text_starts(heading, "OTHER ")) && has_command))
        return 0;
    if (text_starts(heading, "SOURCE") || text_starts(heading, "FAILED"))
        return LABEL_WIDTH;
    return last_cell(line, end);
}

static bool ends_with(const char *line, const char *end, const char *suffix)
{
    const size_t length = strlen(suffix);
    return (size_t)(end - line) >= length && !memcmp(end - length, suffix, length);
}

/* Whether the blank joins a number to its unit or its noun, as in "1.5 s" and "term 4". */
static bool is_tie(const char *line, const char *blank)
{
    static const char *const units[] = {"s", "ms", "us", "ns"};
    if (isdigit((unsigned char)blank[1]))
        return ends_with(line, blank, "term") || ends_with(line, blank, "index");

    for (size_t i = 0; i < sizeof units / sizeof *units && isdigit((unsigned char)blank[-1]); i++) {
        if (text_starts(blank + 1, units[i]) && !isalnum((unsigned char)blank[1 + strlen(units[i])]))
            return true;
    }
    return false;
}

/* Returns the end of the piece that fits: the last blank after the indent, or the end of the line. A word that is
 * longer than a whole line, such as quoted JSON, is split after a comma. */
static const char *piece_end(const char *line, const char *end, size_t column, size_t width, size_t indent)
{
    const char *blank = NULL;
    const char *comma = NULL;
    for (const char *p = line; (p = skip_escapes(p, end)) < end; p++) {
        if (*p == ' ' && column > indent && p[-1] != ' ' && !is_tie(line, p))
            blank = p;
        column += takes_column(*p);
        if (column > width && (blank || comma))
            return blank ? blank : comma;
        if (*p == ',' && column > indent)
            comma = p + 1;
    }
    return end;
}

size_t verdict_width(void)
{
    return term_screen() && term_width() >= WIDTH_LEAST ? (size_t)term_width() : 0;
}

size_t fold_row(const char *text, size_t columns)
{
    size_t length = 0;
    size_t word_end = 0;
    for (size_t used = 0; text[length];) {
        char character[5] = {text[length]};
        for (size_t i = 1; i < 4 && !takes_column(text[length + i]); i++)
            character[i] = text[length + i];
        if (length && *character == ' ' && text[length - 1] != ' ' && !is_tie(text, text + length))
            word_end = length;
        used += text_columns(character);
        if (used > columns && length)
            return word_end ? word_end : length;
        length += strlen(character);
    }
    return length;
}

void fold_sentence(const char *text, size_t width, FILE *out)
{
    do {
        char *row = xstrndup(text, width ? fold_row(text, width) : strlen(text));
        text_plain(row, out);
        fputc('\n', out);
        text += strlen(row);
        text += strspn(text, " ");
        free(row);
    } while (*text);
}

void verdict_fold(const char *text, size_t width, FILE *out)
{
    const char *heading = "";
    for (const char *line = text, *end; *line; line = end + (*end != '\0')) {
        end = strchrnul(line, '\n');
        if (*skip_escapes(line, end) != ' ')
            heading = skip_escapes(line, end);

        const size_t indent = hanging_indent(heading, line, end);
        const char *piece = indent ? piece_end(line, end, 0, width, indent) : end;
        fwrite(line, 1, (size_t)(piece - line), out);
        while ((piece += strspn(piece, " ")) < end) {
            const char *next = piece_end(piece, end, indent, width, indent);
            fprintf(out, "\n%*s%.*s", (int)indent, "", (int)(next - piece), piece);
            piece = next;
        }
        fputc('\n', out);
    }
}
