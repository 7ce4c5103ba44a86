#include "views/log_rows.h"

#include <inttypes.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/term.h"
#include "util/text.h"

#define SIMILAR_MAX 8     /* rows of one shape that are all printed */
#define PERIOD_MAX 500000 /* rows; bounds the memory */

struct shape {
    size_t row[SIMILAR_MAX];
    size_t rows;
};

void log_row_begin(const struct log_style *style, const char *name, uint64_t time, FILE *out)
{
    const bool color = style->color;
    fprintf(out, "%s%-*s%s %s%*" PRIu64 ".%03" PRIu64 " s%s  ", term_code(color, TERM_NAME), style->width, name,
            term_code(color, TERM_PLAIN), term_code(color, TERM_FAINT), style->is_narrow ? 3 : 8, time / 1000000000,
            time / 1000000 % 1000, term_code(color, TERM_PLAIN));
}

static void row_print(const struct log_style *style, const struct log_row *row)
{
    const bool is_strong = style->color && row->is_landmark;
    char count[TEXT_MAX];
    if (!row->name) {
        fputs(row->text, stdout);
        return;
    }
    log_row_begin(style, row->name, row->time, stdout);
    fputs(term_code(is_strong, TERM_STRONG), stdout);
    text_plain(row->text, stdout);
    fputs(term_code(is_strong, TERM_PLAIN), stdout);
    if (row->repeats && !row->is_state)
        printf("  %s[%s %s, last at %" PRIu64 ".%03" PRIu64 " s]%s", term_code(style->color, TERM_FAINT),
               text_count(row->repeats + 1, count, sizeof count), row->stands_for_others ? "like this" : "times",
               row->until / 1000000000, row->until / 1000000 % 1000, term_code(style->color, TERM_PLAIN));
    putchar('\n');
}

static void row_fini(struct log_row *row)
{
    free(row->name);
    free(row->text);
    row->name = row->text = NULL;
}

static void period_print(struct log_rows *all)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->row[i].text)
            row_print(&all->style, &all->row[i]);
        all->printed += all->row[i].text != NULL;
        row_fini(&all->row[i]);
    }
    all->count = 0;
    map_free(&all->shapes);
}

static void row_absorb(struct log_row *into, struct log_row *row)
{
    const uint64_t until = row->repeats ? row->until : row->time;
    into->repeats += 1 + row->repeats;
    into->until = until > into->until ? until : into->until;
    row_fini(row);
}

/* True: an earlier row now stands for this one. */
static bool row_fold(struct log_rows *all, struct log_row *row)
{
    struct shape *s = map_get(&all->shapes, row->shape);
    if (!s)
        map_put(&all->shapes, row->shape, s = xcalloc(1, sizeof *s));
    for (size_t i = s->rows; i-- > 0;) {
        struct log_row *earlier = &all->row[s->row[i]];
        if (text_is(earlier->text + earlier->preface, row->text + row->preface)) {
            row_absorb(earlier, row);
            return true;
        }
    }

    struct log_row *first = s->rows ? &all->row[s->row[0]] : NULL;
    if (first && (s->rows == SIMILAR_MAX || first->stands_for_others)) {
        first->stands_for_others = true;
        while (s->rows > 1)
            row_absorb(first, &all->row[s->row[--s->rows]]);
    }
    s->row[s->rows++] = all->count;
    return false;
}

/* One event may show two steps, such as a change that a probe sampled and the message that the node read next. True:
 * the previous row has taken this one. */
static bool row_join(struct log_rows *all, struct log_row *row)
{
    struct log_row *last = all->count ? &all->row[all->count - 1] : NULL;
    const bool are_steps = last && last->is_step && row->is_step;
    if (!are_steps || last->repeats || last->stands_for_others || !text_is(last->name, row->name))
        return false;

    char *text = xasprintf("%s; %s", last->text, row->text);
    free(last->text);
    last->text = text;
    last->is_landmark |= row->is_landmark;
    if (!row->shape) /* It must not fold away with the previous row. */
        map_free(&all->shapes);
    row_fini(row);
    return true;
}

void log_rows_add(struct log_rows *all, struct log_row row)
{
    if (row_join(all, &row))
        return;
    if (row.is_landmark || !all->shapes.count || all->count == PERIOD_MAX)
        period_print(all);
    if (row.shape && row_fold(all, &row))
        return;
    ARRAY_GROW(all->row, all->count + 1, all->capacity);
    all->row[all->count++] = row;
}

void log_rows_finish(struct log_rows *all)
{
    period_print(all);
    free(all->row);
}
