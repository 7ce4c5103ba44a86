/* The logs of nodes side by side, by index, around where they differ. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "diff/diff.h"
#include "steps/logs_table.h"
#include "util/text.h"

#define RUN_COLUMNS 3         /* More would leave no room for the commands. */
#define NODES_MOST 16         /* of a run */
#define INDEXES_MOST 10000000 /* of a log; an index comes from a file, and may be any number */

static const struct diff_event *cell(const struct diff_column *c, uint64_t index)
{
    return diff_run_entry(c->run, c->node, index);
}

bool diff_text_is_cut(const struct diff_run *r, const struct diff_event *entry)
{
    return entry->content && text_ends(diff_run_text(r, entry), "...");
}

bool diff_entries_are_equal(const struct diff_run *a_run, const struct diff_event *a, const struct diff_run *b_run,
                            const struct diff_event *b)
{
    if (!a || !b)
        return a == b;
    if (a->type == 'm' || b->type == 'm') /* '?' is also a membership change whose result is not known */
        return a->term == b->term && (a->type == b->type || a->type == '?' || b->type == '?');
    if (a->term != b->term || a->content == b->content)
        return a->term == b->term;

    /* Two runs give one command different ids, which a whole text leaves out. */
    const bool differs_beyond_text = diff_text_is_cut(a_run, a) && b->content;
    return text_is(diff_run_text(a_run, a), diff_run_text(b_run, b)) && !differs_beyond_text;
}

static bool row_differs(const struct diff_column *column, size_t columns, uint64_t index)
{
    const struct diff_event *first = cell(&column[0], index);
    for (size_t i = 1; i < columns; i++) {
        const struct diff_event *other = cell(&column[i], index);
        bool compacted =
            column[i].run->node[column[i].node].base >= index || column[0].run->node[column[0].node].base >= index;
        if (!compacted && !diff_entries_are_equal(column[0].run, first, column[i].run, other))
            return true;
    }
    return false;
}

static struct logs_cell cell_make(const struct diff_column *c, uint64_t index)
{
    const struct diff_event *event = cell(c, index);
    const struct diff_node *n = &c->run->node[c->node];
    if (!event)
        return (struct logs_cell){.signs = n->base >= index ? LOGS_COMPACTED : 0};

    struct logs_cell out = {event->term, .type = (char)event->type, .digest = event->content};
    text_copy(diff_run_text(c->run, event), out.text, sizeof out.text);
    if (n->applied >= index || n->commit >= index)
        out.signs = n->applied >= index ? LOGS_APPLIED : LOGS_COMMITTED;
    if (diff_run_infers_entry(c->run, c->node, index))
        out.signs |= LOGS_INFERRED;
    return out;
}

/* Two runs often have different commands in one term. That is marked only if just two logs are compared. */
static unsigned contest_signs(const struct diff_column *column, size_t columns, size_t at, uint64_t index)
{
    unsigned signs = 0;
    const struct diff_event *own = cell(&column[at], index);
    for (const struct diff_column *c = column; own && own->text && c < column + columns; c++) {
        const struct diff_event *other = columns == 2 || c->side == column[at].side ? cell(c, index) : NULL;
        const bool has_same_term = other && other->text && other->term == own->term;
        if (!has_same_term || diff_entries_are_equal(column[at].run, own, c->run, other))
            continue;
        signs |= LOGS_CONTESTED;
        if (text_is(diff_run_text(column[at].run, own), diff_run_text(c->run, other)))
            signs |= LOGS_DIGEST;
    }
    return signs;
}

static void row_draw(struct logs_pen *pen, const struct diff_column *column, uint64_t index, bool differs)
{
    struct logs_cell row[LOGS_COLUMNS];
    for (size_t i = 0; i < pen->columns; i++) {
        row[i] = cell_make(&column[i], index);
        row[i].signs |= contest_signs(column, pen->columns, i, index);
    }
    logs_row_draw(pen, index, differs, row);
}

static uint64_t highest(const struct diff_column *column, size_t columns)
{
    uint64_t last = 0;
    for (size_t i = 0; i < columns; i++) {
        const struct diff_node *n = &column[i].run->node[column[i].node];
        last = n->last > last ? n->last : last;
    }
    return last < INDEXES_MOST ? last : INDEXES_MOST;
}

static bool begins_empty_block(const struct diff_column *column, size_t columns, uint64_t index)
{
    bool is_empty = index % DIFF_BLOCK == 0;
    for (size_t i = 0; i < columns && is_empty; i++)
        is_empty = !pages_find(&column[i].run->node[column[i].node].log, index / DIFF_BLOCK);
    return is_empty;
}

/* The first index after `index` at which the logs differ, or 0. */
static uint64_t difference_after(const struct diff_column *column, size_t columns, uint64_t index)
{
    const uint64_t last = highest(column, columns);
    while (++index <= last) {
        for (size_t i = 0; i < columns && index % DIFF_ITEMS == 0; i++)
            diff_run_drop(column[i].run);
        if (begins_empty_block(column, columns, index))
            index += DIFF_BLOCK - 1;
        else if (row_differs(column, columns, index))
            return index;
    }
    return 0;
}

/* `head` has the columns' names. Returns the number of indexes at which the logs differ. */
static uint64_t differences_print(struct logs_table *head, const struct diff_column *column, size_t rows,
                                  size_t context, const struct diff_style *style, FILE *out)
{
    const uint64_t last = highest(column, head->columns);
    uint64_t index = difference_after(column, head->columns, 0), differ = 0, drawn = 0;
    if (!index)
        return 0;

    struct logs_pen pen = {LOGS_WIDTH, out, style->bad, style->plain, .heading = "LOGS"};
    head->first = last;
    logs_table_draw(&pen, head);
    for (size_t shown = 0; index; index = difference_after(column, head->columns, index)) {
        const uint64_t from = index > drawn + context ? index - context : drawn + 1;
        const bool skips = drawn && from > drawn + 1;
        differ++;
        if (skips && shown < rows) {
            fputs("     ...\n", out);
            shown++;
        }
        for (uint64_t i = from; i <= MIN(index + context, last) && shown < rows; i++, shown++) {
            row_draw(&pen, column, i, row_differs(column, head->columns, i));
            drawn = i;
        }
    }
    logs_legend_draw(&pen);
    fprintf(out, "   At the end, %" PRIu64 " of %" PRIu64 " indexes differ.\n", differ, last);
    return differ;
}

static void name_add(struct logs_column *out, const struct diff_column *c)
{
    out->run = c->side ? 'B' : 'A';
    logs_column_add_name(out, diff_run_name(c->run, c->node));
}

uint64_t diff_logs(const struct diff_column pair[2], size_t rows, size_t context, const struct diff_style *style,
                   FILE *out)
{
    struct logs_table head = {.columns = 2};
    name_add(&head.column[0], &pair[0]);
    name_add(&head.column[1], &pair[1]);
    return differences_print(&head, pair, rows, context, style, out);
}

uint64_t diff_logs_unseen(const struct diff_column pair[2])
{
    const uint64_t last = highest(pair, 2);
    uint64_t count = 0;
    for (uint64_t index = 1; index <= last; index++) {
        bool is_known = false;
        for (const struct diff_column *c = pair; c < pair + 2; c++) {
            if (index % DIFF_ITEMS == 0)
                diff_run_drop(c->run);
            is_known |= index <= c->run->node[c->node].base || cell(c, index);
        }
        count += !is_known;
    }
    return count;
}

/* ---- the logs of all nodes ---- */

static int by_name(const void *a, const void *b)
{
    const struct diff_column *x = a, *y = b;
    return strverscmp(diff_run_name(x->run, x->node), diff_run_name(y->run, y->node));
}

static bool logs_are_equal(const struct diff_column *a, const struct diff_column *b)
{
    const struct diff_node *x = &a->run->node[a->node], *y = &b->run->node[b->node];
    const bool has_same_marks = x->commit == y->commit && x->applied == y->applied && x->base == y->base;
    if (diff_run_infers_entry(a->run, a->node, x->last) != diff_run_infers_entry(b->run, b->node, y->last))
        return false;
    return has_same_marks && x->last == y->last && !difference_after((struct diff_column[]){*a, *b}, 2, 0);
}

/* `out` gets one node for each column of `head`. */
static void columns_add(const struct diff *d, int side, struct logs_table *head, struct diff_column *out)
{
    struct diff_run *r = d->run[side];
    struct diff_column node[NODES_MOST];
    size_t nodes = 0;
    const int known = d->first.event[1] != NULL;
    const uint32_t group = d->run[known]->node[d->first.event[known]->node].group;
    for (size_t i = 0; i < r->nodes; i++) {
        if (!r->node[i].raft || !r->node[i].last || (group && r->node[i].group != group))
            continue;
        if (nodes < NODES_MOST)
            node[nodes++] = (struct diff_column){r, i, side};
        else
            head->omitted++;
    }
    qsort(node, nodes, sizeof *node, by_name);

    const size_t first = head->columns;
    for (size_t i = 0; i < nodes; i++) {
        size_t at = first;
        while (at < head->columns && !logs_are_equal(&out[at], &node[i]))
            at++;
        if (at == first + RUN_COLUMNS) {
            head->omitted++;
            continue;
        }
        if (at == head->columns)
            out[head->columns++] = node[i];
        name_add(&head->column[at], &node[i]);
    }
}

bool diff_has_unseen_log(const struct diff *d)
{
    for (int side = 0; side < 2; side++) {
        for (size_t i = 0; i < d->run[side]->nodes; i++) {
            if (d->run[side]->node[i].last && diff_run_infers_log(d->run[side], i))
                return true;
        }
    }
    return false;
}

void diff_all_logs(const struct diff *d, size_t rows, const struct diff_style *style, FILE *out)
{
    struct diff_column column[2 * RUN_COLUMNS];
    struct logs_table head = {0};
    for (int side = 0; side < 2; side++)
        columns_add(d, side, &head, column);
    differences_print(&head, column, rows, 1, style, out);
}
