/* The logs of nodes side by side, by index, around where they differ. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "diff/diff.h"
#include "util/text.h"

#define WIDTH_MOST 22
#define WIDTH_LEAST 12
#define LINE_WIDTH 80
#define INDEX_WIDTH 8
#define COLUMNS_MOST ((LINE_WIDTH - INDEX_WIDTH) / WIDTH_LEAST)
#define NODES_MOST 16 /* of a run */
#define GAP 2
#define INDEXES_MOST 10000000 /* of a log; an index comes from a file, and may be any number */

static const struct diff_event *cell(const struct diff_column *c, uint64_t index)
{
    return diff_run_entry(c->run, c->node, index);
}

static bool same_entry(const struct diff_event *a, const struct diff_event *b, const char *x, const char *y)
{
    if (!a || !b)
        return a == b;
    if (a->type == 'm' || b->type == 'm') /* '?' is also a membership change whose result is not known */
        return a->term == b->term && (a->type == b->type || a->type == '?' || b->type == '?');
    return a->term == b->term && (a->content == b->content || !strcmp(x, y));
}

static bool row_differs(const struct diff_column *column, size_t columns, uint64_t index)
{
    const struct diff_event *first = cell(&column[0], index);
    for (size_t i = 1; i < columns; i++) {
        const struct diff_event *other = cell(&column[i], index);
        bool compacted = column[i].run->node[column[i].node].base >= index ||
            column[0].run->node[column[0].node].base >= index;
        if (!compacted && !same_entry(first, other, first ? diff_run_text(column[0].run, first) : "",
                                      other ? diff_run_text(column[i].run, other) : ""))
            return true;
    }
    return false;
}

static void cell_words(const struct diff_column *c, uint64_t index, char *out, size_t size)
{
    const struct diff_event *event = cell(c, index);
    const struct diff_node *n = &c->run->node[c->node];
    char text[64];
    if (!event) {
        snprintf(out, size, "%s", n->base >= index ? "(snapshot)" : ".");
        return;
    }
    const char *words = diff_run_text(c->run, event);
    const char *what = event->type == 'm' ? "members" : event->type == 'n' ? "no-op"
                       : text_quote(words, strlen(words), text, sizeof text);
    char mark[4] = "";
    if (n->applied >= index || n->commit >= index)
        snprintf(mark, sizeof mark, " %c", n->applied >= index ? 'a' : 'c');
    const char *sign = diff_run_infers_entry(c->run, c->node, index) ? "~" : "";
    const int room = (int)(size - GAP - strlen(mark)) - snprintf(NULL, 0, "%s%" PRIu64 " ", sign, event->term);
    snprintf(out, size - GAP + 1, "%s%" PRIu64 " %.*s%s", sign, event->term, room > 0 ? room : 0, what, mark);
}

static size_t column_width(size_t columns)
{
    size_t width = (LINE_WIDTH - INDEX_WIDTH) / (columns ? columns : 1);
    return width > WIDTH_MOST ? WIDTH_MOST : width;
}

static void print_row(const struct diff_column *column, size_t columns, uint64_t index, bool differs,
                      const struct diff_style *s, FILE *out)
{
    char words[WIDTH_MOST + 8];
    size_t width = column_width(columns);
    fprintf(out, "%s%c %6" PRIu64, differs ? s->bad : "", differs ? '>' : ' ', index);
    for (size_t i = 0; i < columns; i++) {
        cell_words(&column[i], index, words, width);
        fprintf(out, "  %-*s", i + 1 < columns ? (int)width - GAP : 0, words);
    }
    fprintf(out, "%s\n", differs ? s->plain : "");
}

static void print_titles(const struct diff_column *column, size_t columns, const struct diff_style *s, FILE *out)
{
    size_t width = column_width(columns);
    fprintf(out, "%sLOGS%s  ", s->strong, s->plain);
    fprintf(out, "  ");
    for (size_t i = 0; i < columns; i++) {
        /* Long names differ at their ends, as addresses do. */
        const char *title = column[i].title;
        const int room = (int)width - GAP;
        const int kept = room - (int)strlen("A ...");
        if ((int)strlen(title) > room)
            fprintf(out, "  %c ...%s", *title, title + strlen(title) - kept);
        else
            fprintf(out, "  %-*s", i + 1 < columns ? room : 0, title);
    }
    fputc('\n', out);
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

uint64_t diff_logs(const struct diff_column *column, size_t columns, size_t rows, size_t context,
                   const struct diff_style *style, FILE *out)
{
    uint64_t last = highest(column, columns), differ = 0, until = 0, shown = 0;
    bool titled = false;
    for (uint64_t index = 1; index <= last; index++) {
        if (index > until && begins_empty_block(column, columns, index)) {
            index += DIFF_BLOCK - 1;
            continue;
        }
        for (size_t i = 0; i < columns && index % DIFF_ITEMS == 0; i++)
            diff_run_drop(column[i].run);
        if (!row_differs(column, columns, index)) {
            if (index <= until && shown < rows && out)
                print_row(column, columns, index, false, style, out), shown++;
            continue;
        }
        differ++;
        if (!out || shown >= rows)
            continue;
        if (!titled)
            print_titles(column, columns, style, out);
        uint64_t from = index > context + until ? index - context : until + 1;
        if (titled && from > until + 1)
            fputs("     ...\n", out), shown++;
        titled = true;
        for (uint64_t i = from; until < index && i < index && shown < rows; i++)
            print_row(column, columns, i, false, style, out), shown++;
        print_row(column, columns, index, true, style, out);
        shown++;
        until = index + context;
    }
    bool has_inferred = false;
    for (size_t i = 0; i < columns; i++)
        has_inferred |= diff_run_infers_log(column[i].run, column[i].node);
    if (titled)
        fprintf(out, "  %" PRIu64 " of %" PRIu64 " indexes differ. Cells show term and entry.\n"
                     "  a: applied, c: committed, .: missing or not seen%s\n",
                differ, last, has_inferred ? ", ~: inferred" : "");
    return differ;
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
    return has_same_marks && x->last == y->last && !diff_logs((struct diff_column[]){*a, *b}, 2, 0, 0, NULL, NULL);
}

/* Returns the number of columns, and counts the nodes that share another's column or found no room. */
static size_t columns_make(const struct diff *d, int side, struct diff_column *out, size_t *shared, size_t *omitted)
{
    struct diff_run *r = d->run[side];
    struct diff_column node[NODES_MOST];
    size_t nodes = 0, columns = 0, others[COLUMNS_MOST / 2] = {0};
    const int known = d->first.event[1] != NULL;
    const uint32_t group = d->run[known]->node[d->first.event[known]->node].group;
    for (size_t i = 0; i < r->nodes; i++) {
        if (!r->node[i].raft || !r->node[i].last || (group && r->node[i].group != group))
            continue;
        if (nodes < NODES_MOST)
            node[nodes++] = (struct diff_column){r, i, ""};
        else
            ++*omitted;
    }
    qsort(node, nodes, sizeof *node, by_name);

    for (size_t i = 0; i < nodes; i++) {
        size_t equal = 0;
        while (equal < columns && !logs_are_equal(&out[equal], &node[i]))
            equal++;
        if (equal < columns)
            others[equal]++;
        else if (columns < COLUMNS_MOST / 2)
            out[columns++] = node[i];
        else
            ++*omitted;
    }
    for (size_t i = 0; i < columns; i++) {
        const int length = snprintf(out[i].title, sizeof out[i].title, "%c %s", 'A' + side, diff_run_name(r, out[i].node));
        *shared += others[i];
        if (others[i])
            snprintf(out[i].title + length, sizeof out[i].title - (size_t)length, " +%zu", others[i]);
    }
    return columns;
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
    struct diff_column column[COLUMNS_MOST];
    size_t columns = 0, omitted = 0, shared = 0;
    for (int side = 0; side < 2; side++)
        columns += columns_make(d, side, column + columns, &shared, &omitted);
    if (!columns || !diff_logs(column, columns, rows, 1, style, out))
        return;

    if (shared)
        fprintf(out, "  +N: N more nodes have the same log%s\n", diff_has_unseen_log(d) ? " (inferred)" : "");
    if (omitted)
        fprintf(out, "  %zu more log%s not shown: compare RUN:NODE RUN:NODE\n", omitted, omitted == 1 ? " is" : "s are");
}
