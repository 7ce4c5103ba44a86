/* A document as CommonMark: a heading and a list for each section. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "doc/draw.h"
#include "doc/escape.h"
#include "util/text.h"

#define BLOCK_INDENT 4 /* No text can end an indented block of code. */
#define ITEM_INDENT 2
#define SEPARATORS " (),;"

struct writer {
    FILE *out;
    int margin;    /* the column at which the text of the open item begins; 0: no list is open */
    bool in_block; /* The last line was code. */
};

static void code_line_begin(struct writer *w)
{
    if (!w->in_block && w->margin)
        fputc('\n', w->out);
    fprintf(w->out, "%*s", w->margin + BLOCK_INDENT, "");
    w->in_block = true;
}

static void excerpt_write(struct writer *w, const struct excerpt *x)
{
    for (size_t i = 0; x && i < x->lines; i++) {
        char values[EXCERPT_VALUES_TEXT];
        code_line_begin(w);
        fprintf(w->out, "%5u | ", x->line[i].number);
        text_plain(x->line[i].text, w->out);
        if (x->line[i].values) {
            fputs("   [", w->out);
            text_plain(excerpt_values_text(&x->line[i], values), w->out);
            fputc(']', w->out);
        }
        fputc('\n', w->out);
    }
}

static void piece_write(const char *text, size_t length, void (*escape)(const char *, FILE *), FILE *out)
{
    char *visible = text_visible(text, length, 0);
    escape(visible, out);
    free(visible);
}

static void span_write(const char *text, FILE *out)
{
    text += strspn(text, " ");
    size_t length = strlen(text);
    while (length && text[length - 1] == ' ')
        length--;
    piece_write(text, length, escape_code, out);
}

void markdown_prose(const char *text, FILE *out)
{
    /* At the start of an item, "- a", "1. a" and "---" would begin a list or draw a rule. */
    text += strspn(text, " ");
    const size_t digits = strspn(text, "0123456789");
    const bool is_number = digits && text[digits] == '.' && !isalnum((unsigned char)text[digits + 1]);
    const bool is_bullet = *text == '-' || *text == '+';
    if (is_number || is_bullet) {
        fprintf(out, "%.*s\\%c", (int)digits, text, text[digits]);
        text += digits + 1;
    }

    /* GitHub would take an event for an address or a mention, unless it is code. */
    while (*text) {
        const size_t word = strcspn(text, SEPARATORS);
        const size_t gap = strspn(text + word, SEPARATORS);
        piece_write(text, word, memchr(text, '@', word) ? escape_code : escape_markdown, out);
        piece_write(text + word, gap, escape_markdown, out);
        text += word + gap;
    }
}

static void item_write(struct writer *w, const struct doc_row *row)
{
    const int indent = row->indent && w->margin ? ITEM_INDENT : 0;
    fprintf(w->out, "%s%*s- ", w->in_block ? "\n" : "", indent, "");
    w->margin = indent + ITEM_INDENT;
    w->in_block = false;

    if (row->lead) {
        span_write(row->lead, w->out);
        fputc(' ', w->out);
    }
    if (row->writer)
        span_write(row->text, w->out);
    else
        markdown_prose(row->text, w->out);
    if (*row->event) {
        fputc(' ', w->out);
        span_write(row->event, w->out);
    }
    fputc('\n', w->out);
}

void doc_markdown(const struct doc *d, FILE *out)
{
    struct writer w = {.out = out};
    for (size_t i = 0; i < d->rows; i++) {
        const struct doc_row *row = &d->row[i];
        if (row->section) {
            fprintf(out, "\n### %s\n\n", section_title(row->section));
            w = (struct writer){.out = out};
        }
        if (doc_row_is_literal(row)) {
            code_line_begin(&w);
            text_plain(row->text, out);
            fputc('\n', out);
        } else if (*row->text) {
            item_write(&w, row);
        }
        excerpt_write(&w, row->excerpt);
    }
}
