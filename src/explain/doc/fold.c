/* Wraps an explanation between words, for a terminal. A wrapped line continues under its text, not under its label. */
#include "doc/fold.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/buffer.h"
#include "util/term.h"
#include "util/text.h"

#define WIDTH_LEAST 50 /* A narrower terminal breaks lines itself. */
#define CELL_LEAST 28  /* columns that a wrapped cell needs */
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

/* Returns the column at which the last cell of a table row begins. Two blanks separate cells. It is before
 * `limit`, and `cell` if the row has none. A program's output follows "| ", and its blanks do not count. */
static size_t last_cell(const char *line, const char *end, size_t cell, size_t limit)
{
    size_t column = 0;
    size_t blanks = 0;
    for (const char *p = line; column < limit && (p = skip_escapes(p, end)) < end; p++) {
        if (*p == '|' && blanks > 1)
            return column + 2;
        if (*p != ' ' && blanks > 1)
            cell = column;
        blanks = *p == ' ' ? blanks + 1 : 0;
        column += takes_column(*p);
    }
    return cell;
}

/* Returns the indent for the rest of a wrapped line, or 0 if the line must stay whole: a patch, or a command to copy.
 */
static size_t hanging_indent(const char *heading, const char *line, const char *end)
{
    bool has_command = memmem(line, (size_t)(end - line), "drd replay ", strlen("drd replay ")) != NULL;
    const bool applies_patch = text_starts(heading, "PATCH") && *line == ' ';
    if (applies_patch || ((text_starts(heading, "REPRODUCE") || text_starts(heading, "OTHER ")) && has_command))
        return 0;
    if (text_starts(heading, "FAILED"))
        return DOC_HEADING;
    return last_cell(line, end, DOC_HEADING, TABLE_WIDTH);
}

static bool ends_with(const char *line, const char *end, const char *suffix)
{
    return text_bytes_end(line, (size_t)(end - line), suffix);
}

/* Whether the blank joins a number to its unit or its noun, as in "1.5 s" and "term 4", or is in a hint. */
static bool is_tie(const char *line, const char *blank)
{
    static const char *const units[] = {"s", "ms", "us", "ns"};
    const char *hint = memmem(line, (size_t)(blank - line), "next:", strlen("next:"));
    if (ends_with(line, blank, "<--") || (hint && text_starts(hint, "next: drd ")))
        return true;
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
    const char *columns = getenv("COLUMNS");
    const bool is_known = term_screen() || (columns && *columns);
    return is_known && term_width() >= WIDTH_LEAST ? (size_t)term_width() : 0;
}

size_t fold_summary_width(void)
{
    return verdict_width() ? verdict_width() : FOLD_LOG_WIDTH;
}

size_t fold_table_width(void)
{
    return term_screen() ? (size_t)term_width() : fold_summary_width();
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

void fold_printf(FILE *out, size_t width, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *text = xvasprintf(format, arguments);
    va_end(arguments);
    fold_sentence(text, width, out);
    free(text);
}

static void line_fold(const char *line, const char *end, size_t width, size_t indent, FILE *out)
{
    const char *piece = (size_t)(end - line) > width ? piece_end(line, end, 0, width, indent) : end;
    fwrite(line, 1, (size_t)(piece - line), out);
    while ((piece += strspn(piece, " ")) < end) {
        const char *next = piece_end(piece, end, indent, width, indent);
        const size_t length = (size_t)(next - piece);
        const bool is_long_word = indent + length > width && next == piece_end(piece, end, indent, 0, indent);
        const size_t margin = is_long_word ? width - MIN(length, width) : indent; /* A path stays whole. */
        fprintf(out, "\n%*s%.*s", (int)margin, "", (int)length, piece);
        piece = next;
    }
    fputc('\n', out);
}

void verdict_fold(const char *text, size_t width, FILE *out)
{
    const char *heading = "";
    for (const char *line = text, *end; *line; line = end + (*end != '\0')) {
        end = strchrnul(line, '\n');
        if (*skip_escapes(line, end) != ' ')
            heading = skip_escapes(line, end);

        const size_t indent = hanging_indent(heading, line, end);
        line_fold(line, end, indent ? width : SIZE_MAX, indent, out);
    }
}

void fold_lines(const char *text, size_t width, bool has_cells, FILE *out)
{
    for (const char *line = text, *end; *line; line = end + (*end != '\0')) {
        end = strchrnul(line, '\n');
        line_fold(line, end, width, has_cells ? last_cell(line, end, DOC_HEADING, TABLE_WIDTH) : DOC_HEADING, out);
    }
}

struct folder {
    FILE *out;
    size_t width;
    struct buffer line;
};

static void folder_print(struct folder *f)
{
    buffer_add(&f->line, "", 1);
    const char *line = (const char *)f->line.data;
    const char *end = line + f->line.length - 1;
    line_fold(line, end, strstr(line, "  drd ") ? SIZE_MAX : f->width, last_cell(line, end, 2, f->width - CELL_LEAST),
              f->out);
    f->line.length = 0;
}

static ssize_t folder_write(void *cookie, const char *data, size_t size)
{
    struct folder *f = cookie;
    const char *end = data + size;
    for (const char *newline; (newline = memchr(data, '\n', (size_t)(end - data))); data = newline + 1) {
        buffer_add(&f->line, data, (size_t)(newline - data));
        folder_print(f);
    }
    buffer_add(&f->line, data, (size_t)(end - data));
    return fflush(f->out) ? 0 : (ssize_t)size;
}

static int folder_close(void *cookie)
{
    struct folder *f = cookie;
    free(f->line.data);
    free(f);
    return 0;
}

FILE *fold_open(FILE *out, size_t width)
{
    struct folder *f = xmemdup(&(struct folder){.out = out, .width = width}, sizeof *f);
    FILE *stream = fopencookie(f, "w", (cookie_io_functions_t){.write = folder_write, .close = folder_close});
    if (!stream)
        out_of_memory(sizeof *f);
    return stream;
}
