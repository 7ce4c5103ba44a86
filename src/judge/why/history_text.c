/* The history of a field for a terminal of 80 columns. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"
#include "why/answer.h"

#define WIDTH 80
#define INDENT 8
#define ALIGNED_CHANGE_MOST 20

struct sheet {
    FILE *out;
    bool color;
    int column;
    int step_width, change_width;
};

/* Frees the text. */
static void piece_print(struct sheet *s, char *text, bool is_strong)
{
    char *visible = text_visible(text, strlen(text), 0);
    const int columns = (int)text_columns(visible);
    if (s->column + 1 + columns > WIDTH && s->column > INDENT) {
        fprintf(s->out, "\n%*s", INDENT - 1, "");
        s->column = INDENT - 1;
    }
    const bool color = s->color && is_strong;
    fprintf(s->out, " %s%s%s", term_code(color, TERM_STRONG), visible, term_code(color, TERM_PLAIN));
    s->column += 1 + columns;
    free(visible);
    free(text);
}

static void access_print(struct sheet *s, const struct why_access *r, size_t number)
{
    char function[WHY_TEXT];
    s->column = fprintf(s->out, "h%-2zu", number);
    piece_print(s, xasprintf("%-*s ", s->step_width, r->step), false);
    if (*r->change)
        piece_print(s, xasprintf("%-*s ", s->change_width, r->change), true);
    if (!*r->place->file)
        piece_print(s, xstrdup(r->visit.number ? "in a library" : "when DRD first saw it"), false);
    for (const struct replay_frame *f = r->place; f <= r->place + WHY_CALLERS && *f->file; f++) {
        const char *name = why_function_text(f->function, function);
        if (*name == '(' && strstr(name, ")."))
            name = strstr(name, ").") + strlen(").");
        if (f == r->place)
            piece_print(s, xasprintf("%s:%u %s", text_base_name(f->file), f->line, name), false);
        else
            piece_print(s, xasprintf("< %s (%s:%u)", name, text_base_name(f->file), f->line), false);
    }
    if (r->times > 1 && *r->change)
        piece_print(s, xasprintf("[%" PRIu64 " changes from %s on]", r->times, r->first_step), false);
    else if (r->times > 1)
        piece_print(s, xasprintf("[%" PRIu64 " times]", r->times), false);
    fputc('\n', s->out);
}

static void line_print(const char *before, const char *text, const char *after, FILE *out)
{
    fputs(before, out);
    text_plain(text, out);
    fprintf(out, "%s\n", after);
}

void why_history_print(const struct why_history *h, FILE *out, bool color)
{
    struct sheet s = {out, .color = color};
    for (const struct why_access *r = h->row; r && r < h->row + h->rows; r++) {
        s.step_width = MAX(s.step_width, (int)strlen(r->step));
        if (strlen(r->change) <= ALIGNED_CHANGE_MOST)
            s.change_width = MAX(s.change_width, (int)strlen(r->change));
    }

    size_t i = 0;
    line_print("The history of ", h->field, ":", out);
    for (; i < h->rows && *h->row[i].change; i++) {
        const struct why_access *r = &h->row[i];
        if (*r->heading)
            line_print("    ", r->heading, "", out);
        if (r->skipped)
            fprintf(out, "    ... %" PRIu64 " more change%s\n", r->skipped, text_plural(r->skipped));
        access_print(&s, r, i + 1);
    }
    if (*h->value)
        line_print("Its last value was ", h->value, ".", out);

    if (i == h->rows && h->has_readers)
        fputs("No code that DRD follows has read that value.\n", out);
    else if (i < h->rows)
        line_print(*h->reads_end ? "These lines read that value, up to " : "These lines read that value", h->reads_end,
                   ":", out);
    for (; i < h->rows; i++)
        access_print(&s, &h->row[i], i + 1);
    fputc('\n', out);
}
