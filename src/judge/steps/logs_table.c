#include "steps/logs_table.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "raft/lookalike.h"
#include "util/alloc.h"
#include "util/search.h"

struct logs_cell logs_cell_of(const struct raft_cell *cell)
{
    const struct raft_variant *v = cell->variant;
    if (!v)
        return (struct logs_cell){.signs = cell->compacted ? LOGS_COMPACTED : 0};

    struct logs_cell out = {v->term, v->digest, .type = v->type, .digest = v->digest};
    lookalike_text(v, out.text);
    if (cell->applied || cell->committed)
        out.signs = cell->applied ? LOGS_APPLIED : LOGS_COMMITTED;
    if (cell->is_inferred)
        out.signs |= LOGS_INFERRED;
    if (v->shows_digest)
        out.signs |= LOGS_DIGEST;
    return out;
}

void logs_column_add_name(struct logs_column *column, const char *name)
{
    const size_t used = strlen(column->names);
    if (used + 1 + strlen(name) < sizeof column->names)
        snprintf(column->names + used, sizeof column->names - used, "%s%s", used ? " " : "", name);
    column->nodes++;
}

static bool are_contested(const struct logs_cell *a, const struct logs_cell *b)
{
    const bool are_identified = a->identity && b->identity;
    return are_identified && a->term == b->term && a->identity != b->identity;
}

static bool columns_are_equal(const struct logs_column *a, const struct logs_column *b, size_t rows)
{
    for (const struct logs_cell *x = a->cell, *y = b->cell; x < a->cell + rows; x++, y++) {
        const bool has_same_signs = (x->signs | LOGS_CONTESTED) == (y->signs | LOGS_CONTESTED);
        if (!has_same_signs || x->term != y->term || x->identity != y->identity)
            return false;
    }
    return a->run == b->run && a->is_stopped == b->is_stopped && a->is_earlier == b->is_earlier;
}

static void contested_mark(struct logs_column *a, struct logs_column *b, size_t rows)
{
    for (size_t row = 0; row < rows && a->run == b->run; row++) {
        if (are_contested(&a->cell[row], &b->cell[row])) {
            a->cell[row].signs |= LOGS_CONTESTED;
            b->cell[row].signs |= LOGS_CONTESTED;
        }
    }
}

void logs_table_add(struct logs_table *t, const char *name, const struct logs_column *log)
{
    assert(t->rows <= LOGS_ROWS);
    size_t at = 0;
    while (at < t->columns && !columns_are_equal(&t->column[at], log, t->rows))
        at++;
    if (at == LOGS_COLUMNS) {
        t->omitted++;
        return;
    }

    struct logs_column *column = &t->column[at];
    if (at == t->columns) {
        t->columns++;
        *column = *log;
        *column->names = '\0';
        column->nodes = 0;
        for (size_t i = 0; i < at; i++)
            contested_mark(&t->column[i], column, t->rows);
    }
    logs_column_add_name(column, name);
}

static bool row_has_conflict(const struct logs_table *t, size_t row)
{
    uint64_t term = 0;
    for (size_t i = 0; i < t->columns; i++) {
        const struct logs_cell *cell = &t->column[i].cell[row];
        term = term ?: cell->term;
        if (cell->term && (cell->term != term || cell->signs & LOGS_CONTESTED))
            return true;
    }
    return false;
}

bool logs_table_has_conflict(const struct logs_table *t)
{
    bool has_conflict = false;
    for (size_t row = 0; row < t->rows && t->first + row <= t->marked; row++)
        has_conflict |= row_has_conflict(t, row);
    return has_conflict;
}

static int by_name(const void *left, const void *right, void *names)
{
    const size_t a = *(const size_t *)left, b = *(const size_t *)right;
    return strverscmp(step_node_name(names, (int)a), step_node_name(names, (int)b)) ?: NUMBER_ORDER(a, b);
}

size_t *logs_node_order(const struct raft_model *model)
{
    size_t *order = xcalloc(model->nodes + 1, sizeof *order);
    for (size_t i = 0; i < model->nodes; i++)
        order[i] = i;
    qsort_r(order, model->nodes, sizeof *order, by_name, &(struct step_names){.model = model});
    return order;
}
