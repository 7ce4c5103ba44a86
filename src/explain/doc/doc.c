#include "doc/doc.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"

void doc_section(struct doc *d, enum section section)
{
    assert(section < SECTIONS);
    d->next = section;
}

void doc_section_continue(struct doc *d, enum section section)
{
    enum section last = SECTION_CONTINUED;
    for (size_t i = d->rows; i > 0 && !last; i--)
        last = d->row[i - 1].section;
    doc_section(d, last == section ? SECTION_CONTINUED : section);
}

struct doc_row *doc_say(struct doc *d, enum doc_style style, const char *event, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *text = xvasprintf(format, arguments);
    va_end(arguments);

    struct doc_row *row = ARRAY_ADD(d->row, d->rows);
    *row = (struct doc_row){d->next, style, .text = text, .event = xstrdup(event ? event : "")};
    d->next = SECTION_CONTINUED;
    return row;
}

static struct doc_row *last_row(struct doc *d)
{
    assert(d->rows > 0);
    assert(d->next == SECTION_CONTINUED); /* Otherwise that row is in the previous section. */
    return &d->row[d->rows - 1];
}

void doc_append(struct doc *d, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *more = xvasprintf(format, arguments);
    va_end(arguments);

    struct doc_row *row = last_row(d);
    char *text = xasprintf("%s%s", row->text, more);
    free(more);
    free(row->text);
    row->text = text;
}

void doc_append_word(struct doc *d, const char *word)
{
    assert(last_row(d)->style == DOC_COMMAND);
    char *quoted = NULL;
    size_t length;
    FILE *out = xopen_memstream(&quoted, &length);
    text_shell(word, out);
    fclose(out);
    doc_append(d, " %s", quoted);
    free(quoted);
}

void doc_excerpt(struct doc *d, const struct excerpt *x)
{
    if (!x)
        return;
    if (!d->rows || last_row(d)->excerpt)
        doc_line(d, "%s", "");
    last_row(d)->excerpt = x;
}

void doc_copy(struct doc *d, const struct doc *from, size_t first, size_t end)
{
    assert(d != from);
    assert(first <= end && end <= from->rows);
    d->next = SECTION_CONTINUED;
    for (size_t i = first; i < end; i++) {
        struct doc_row *row = ARRAY_ADD(d->row, d->rows);
        *row = from->row[i];
        row->lead = row->lead ? xstrdup(row->lead) : NULL;
        row->text = xstrdup(row->text);
        row->event = xstrdup(row->event);
    }
}

void doc_copy_extra(struct doc *d, const struct doc *from, size_t first, size_t end)
{
    const size_t begin = d->rows;
    doc_copy(d, from, first, end);
    for (size_t i = begin; i < d->rows; i++)
        d->row[i].style = DOC_EXTRA;
}

size_t doc_section_end(const struct doc *d, size_t row)
{
    assert(row < d->rows);
    size_t end = row + 1;
    while (end < d->rows && d->row[end].section == SECTION_CONTINUED)
        end++;
    return end;
}

bool doc_row_is_literal(const struct doc_row *row)
{
    return row->style == DOC_COMMAND || row->style == DOC_GRID || row->style == DOC_GRID_MARKED;
}

void doc_fini(struct doc *d)
{
    for (size_t i = 0; i < d->rows; i++) {
        free(d->row[i].lead);
        free(d->row[i].text);
        free(d->row[i].event);
    }
    free(d->row);
    *d = (struct doc){0};
}
