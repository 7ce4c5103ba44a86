/* The logs of two runs as ranges of indexes with one term each. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "diff/align.h"
#include "util/text.h"
#include "views/diff_screen.h"

#define NODES_MOST 16
#define RANGES_BEFORE 2
#define NAMES_COLUMNS 9 /* for the nodes of one row */
#define NAME_COLUMNS_MOST 16
#define INDEXES_MOST 10000000 /* An index comes from a file, and may be any number. */
#define MORE "..."

/* These are no terms. */
#define CELL_END 0
#define CELL_UNKNOWN UINT64_MAX /* It is in a snapshot, or was not seen. */

struct pair {
    size_t node[2]; /* ALIGN_NONE: that run does not have it */
    const char *name[2];
    char terms[2][TERM_TABLE_TEXT];
};

struct logs {
    const struct diff *d;
    struct pair pair[NODES_MOST];
    size_t pairs, omitted;
    uint64_t last[2];
    bool has_unknown, has_inferred;
};

static uint64_t log_end(const struct logs *l, int side, size_t node)
{
    return node == ALIGN_NONE ? 0 : MIN(l->d->run[side]->node[node].last, INDEXES_MOST);
}

static uint64_t cell(const struct logs *l, int side, const struct pair *p, uint64_t index)
{
    if (index % DIFF_STRIDE == 0)
        diff_drop(l->d);
    if (index > log_end(l, side, p->node[side]))
        return CELL_END;
    const struct diff_event *entry = diff_run_entry(l->d->run[side], p->node[side], index);
    return entry && entry->term ? entry->term : CELL_UNKNOWN;
}

/* ---- the nodes ---- */

static void pair_add(struct logs *l, size_t a, size_t b)
{
    if (!log_end(l, 0, a) && !log_end(l, 1, b))
        return;
    if (l->pairs == NODES_MOST) {
        l->omitted++;
        return;
    }

    struct pair *p = &l->pair[l->pairs++];
    *p = (struct pair){.node = {a, b}};
    for (int side = 0; side < 2; side++) {
        p->name[side] = p->node[side] == ALIGN_NONE ? "-" : diff_run_name(l->d->run[side], p->node[side]);
        l->last[side] = MAX(l->last[side], log_end(l, side, p->node[side]));
    }
}

static int by_name(const void *a, const void *b)
{
    return strverscmp(((const struct pair *)a)->name[0], ((const struct pair *)b)->name[0]);
}

static void pairs_find(struct logs *l, bool *const is_shown[2])
{
    const struct diff *d = l->d;
    for (size_t i = 0; i < d->run[0]->nodes; i++) {
        if (is_shown[0][i])
            pair_add(l, i, d->pair[i]);
    }
    for (size_t i = 0; i < d->run[1]->nodes; i++) {
        if (d->back[i] == ALIGN_NONE && is_shown[1][i])
            pair_add(l, ALIGN_NONE, i);
    }
    qsort(l->pair, l->pairs, sizeof *l->pair, by_name);
}

/* ---- the indexes ---- */

static bool terms_differ(const struct logs *l, uint64_t index)
{
    uint64_t first = CELL_UNKNOWN;
    for (const struct pair *p = l->pair; p < l->pair + l->pairs; p++) {
        for (int side = 0; side < 2; side++) {
            const uint64_t term = cell(l, side, p, index);
            if (term == CELL_UNKNOWN || p->node[side] == ALIGN_NONE)
                continue;
            if (first != CELL_UNKNOWN && term != first)
                return true;
            first = term;
        }
    }
    return false;
}

static uint64_t first_difference(const struct logs *l)
{
    const uint64_t last = MAX(l->last[0], l->last[1]);
    uint64_t index = 1;
    while (index < last && !terms_differ(l, index))
        index++;
    return index;
}

static bool begins_range(const struct logs *l, int side, uint64_t index)
{
    for (const struct pair *p = l->pair; index > 1 && p < l->pair + l->pairs; p++) {
        if (cell(l, side, p, index) != cell(l, side, p, index - 1))
            return true;
    }
    return index == 1;
}

/* Both sides begin at one index, a few ranges before the one that matters. */
static uint64_t window_begin(const struct logs *l, uint64_t focus)
{
    uint64_t index = focus;
    for (int ranges = 0; index > 1 && ranges < RANGES_BEFORE;) {
        index--;
        ranges += begins_range(l, 0, index) || begins_range(l, 1, index);
    }
    return index;
}

/* ---- text ---- */

static void cell_text(uint64_t term, bool is_inferred, char out[TEXT_MAX])
{
    if (term == CELL_END || term == CELL_UNKNOWN)
        text_copy(term == CELL_END ? "." : "?", out, TEXT_MAX);
    else
        snprintf(out, TEXT_MAX, "%s%" PRIu64, is_inferred ? "~" : "", term);
}

static void text_add(char line[TERM_TABLE_TEXT], size_t column, const char *text)
{
    const size_t used = strlen(line);
    snprintf(line + used, TERM_TABLE_TEXT - used, "%*s%s", (int)(column - used), "", text);
}

/* Adds a column at `*column`, and advances that. False: it would end after `limit`. */
static bool range_add(struct logs *l, int side, const uint64_t range[2], char *head, size_t *column, size_t limit)
{
    char title[2 * TEXT_MAX], text[NODES_MOST][TEXT_MAX];
    if (range[0] == range[1])
        snprintf(title, sizeof title, "%" PRIu64, range[0]);
    else
        snprintf(title, sizeof title, "%" PRIu64 "-%" PRIu64, range[0], range[1]);
    size_t width = strlen(title);
    for (size_t i = 0; i < l->pairs; i++) {
        const bool is_inferred = diff_run_infers_entry(l->d->run[side], l->pair[i].node[side], range[0]);
        cell_text(cell(l, side, &l->pair[i], range[0]), is_inferred, text[i]);
        width = MAX(width, strlen(text[i]));
    }
    if (*column + width > limit)
        return false;

    text_add(head, *column, title);
    for (size_t i = 0; i < l->pairs; i++) {
        text_add(l->pair[i].terms[side], *column, text[i]);
        l->has_unknown |= *text[i] == '?';
        l->has_inferred |= *text[i] == '~';
    }
    *column += width + DIFF_SCREEN_GAP;
    return true;
}

static void side_write(struct logs *l, int side, uint64_t first, uint64_t split, size_t columns, char *head)
{
    size_t column = 0;
    if (first > l->last[side])
        snprintf(head, TERM_TABLE_TEXT, "none from %" PRIu64 " on", first);
    for (uint64_t range[2] = {first, first}; range[0] <= l->last[side]; range[0] = ++range[1]) {
        while (range[1] < l->last[side] && range[1] + 1 != split && !begins_range(l, side, range[1] + 1))
            range[1]++;
        const size_t reserved = range[1] < l->last[side] ? DIFF_SCREEN_GAP + strlen(MORE) : 0;
        if (!range_add(l, side, range, head, &column, columns - reserved)) {
            text_add(head, column, MORE);
            return;
        }
    }
}

static bool fits_row(const struct term_row *row, const struct pair *p, int side)
{
    const size_t columns = strlen(row->nodes[side]) + 1 + strlen(p->name[side]);
    return text_is(row->terms[side], p->terms[side]) && columns <= NAMES_COLUMNS;
}

static void row_add(struct term_table *t, const struct pair *p)
{
    size_t i = 1;
    while (i < t->rows && !(fits_row(&t->row[i], p, 0) && fits_row(&t->row[i], p, 1)))
        i++;
    if (i > TERM_TABLE_ROWS) {
        t->omitted_nodes++;
        return;
    }

    struct term_row *row = &t->row[i];
    t->rows = MAX(t->rows, i + 1);
    memcpy(row->terms, p->terms, sizeof row->terms);
    for (int side = 0; side < 2; side++) {
        const size_t used = strlen(row->nodes[side]);
        snprintf(row->nodes[side] + used, RAFT_NODE_NAME - used, "%s%s", used ? " " : "", p->name[side]);
    }
}

void term_table_make(struct term_table *t, const struct diff *d, bool *const is_shown[2], uint64_t index,
                     size_t columns)
{
    struct logs l = {.d = d};
    *t = (struct term_table){.row[0].nodes = {"log index", "log index"}, .name_columns = NAMES_COLUMNS};
    pairs_find(&l, is_shown);
    if (!l.pairs)
        return;

    for (const struct pair *p = l.pair; p < l.pair + l.pairs; p++) {
        const size_t wanted = MAX(text_columns(p->name[0]), text_columns(p->name[1]));
        t->name_columns = MAX(t->name_columns, MIN(wanted, NAME_COLUMNS_MOST));
    }
    columns -= t->name_columns + DIFF_SCREEN_GAP;
    const uint64_t focus = index && index <= MAX(l.last[0], l.last[1]) ? index : first_difference(&l);
    const uint64_t first = window_begin(&l, focus);
    for (int side = 0; side < 2; side++)
        side_write(&l, side, first, terms_differ(&l, focus) || index ? focus : 0, MIN(columns, TERM_TABLE_TEXT - 1),
                   t->row[0].terms[side]);
    t->rows = 1;
    t->omitted_nodes = l.omitted;
    t->has_unknown = l.has_unknown;
    t->has_inferred = l.has_inferred;
    for (const struct pair *p = l.pair; p < l.pair + l.pairs; p++)
        row_add(t, p);
}
