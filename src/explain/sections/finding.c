/* The evidence for a violation: its events, the leaders before it, and the nodes' logs. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sections/raft.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/names.h"

#define TERMS_SHOWN 8
#define ALSO_SHOWN 6
#define GRID_NODES 8
#define CELL 20

static void events_section(struct doc *d, const struct verdict *v)
{
    doc_section(d, SECTION_EVENTS);
    for (const struct raft_side *side = v->finding->side; side < v->finding->side + v->finding->sides; side++) {
        for (const struct raft_witness *w = side->witness; w < side->witness + side->witnesses; w++) {
            char event[RAFT_NODE_NAME + 32], entry[256] = "";
            verdict_event(v, w, event, sizeof event);
            if (side->variant)
                verdict_entry(side->variant, entry, sizeof entry);
            struct doc_row *row = doc_line(d, "%s%s%s%s", entry, side->variant ? ": " : "", verdict_how(w),
                                           raft_witness_seen(w) ? "" : " (inferred)");
            row->lead = xasprintf("%-12s ", event);
        }
    }
}

/* ---- who led which term ---- */

static void leader_say(struct doc *d, const struct verdict *v, const struct raft_term *t,
                       const struct raft_leader *leader)
{
    const struct raft_node *witness = &v->model->node[leader->witness.node];
    const bool is_recorded = !*leader->id;
    char event[RAFT_NODE_NAME + 32];
    verdict_event(v, &leader->witness, event, sizeof event);
    doc_line(d, "term %-4" PRIu64 " %-6s leads since %s%s", t->term,
             is_recorded ? verdict_short_name(v, witness->name) : leader->id, event,
             is_recorded ? "" : " (heard there, not recorded)");

    const char *separator = "   votes of ";
    for (size_t i = 0; i < t->votes; i++) {
        const struct raft_vote *vote = &t->vote[i];
        if (!raft_vote_elected(t, vote, leader, is_recorded ? witness->id : leader->id))
            continue;
        verdict_event(v, &vote->witness, event, sizeof event);
        doc_append(d, "%s%s (%s)", separator, v->model->node[vote->witness.node].name, event);
        separator = ", ";
    }
}

static bool had_leader_before(const struct raft_term *t, const struct raft_finding *f)
{
    return t->leaders && t->leader[0].witness.order <= f->order;
}

/* The last terms that had a leader before the violation was complete. */
static void leaders_section(struct doc *d, const struct verdict *v)
{
    const struct raft_cluster *c = &v->model->cluster[v->finding->cluster];
    size_t end = c->terms;
    while (end && !had_leader_before(&c->term[end - 1], v->finding))
        end--;
    size_t first = end;
    for (size_t shown = 0; first && shown < TERMS_SHOWN; first--)
        shown += c->term[first - 1].leaders > 0;

    doc_section(d, SECTION_LEADERS);
    for (size_t term = first; term < end; term++) {
        for (size_t i = 0; i < c->term[term].leaders; i++)
            leader_say(d, v, &c->term[term], &c->term[term].leader[i]);
    }
}

/* ---- the logs side by side ---- */

static void cell_text(const struct raft_cell *cell, char *out, size_t size)
{
    char text[64];
    if (!cell->variant) {
        snprintf(out, size, "%s", cell->compacted ? "(snapshot)" : ".");
        return;
    }
    const struct raft_variant *e = cell->variant;
    if (e->text[0] && e->type != 'm')
        text_quote(e->text, strnlen(e->text, 9), text, sizeof text);
    else
        snprintf(text, sizeof text, "%s", e->type == 'n' ? "no-op" : e->type == 'm' ? "members" : "");
    snprintf(out, size, "%s%" PRIu64 " %.11s%s", cell->is_inferred ? "~" : "", e->term, text,
             cell->applied     ? " a"
             : cell->committed ? " c"
                               : "");
}

static bool grid_has_row(const struct raft_finding *f, size_t row)
{
    for (size_t i = 0; i < f->grid_columns; i++) {
        const struct raft_cell *cell = &f->grid[i * RAFT_GRID_ROWS + row];
        if (cell->variant || cell->compacted)
            return true;
    }
    return false;
}

/* The nodes of the grid, by name. */
static size_t grid_order(const struct verdict *v, size_t order[GRID_NODES])
{
    const struct raft_node *node = v->model->node;
    size_t count = 0;
    for (size_t i = 0; i < v->finding->grid_columns && count < GRID_NODES; i++) {
        if (node[i].cluster != v->finding->cluster || !verdict_member(v, i))
            continue;
        size_t place = count++;
        const char *name = verdict_short_name(v, node[i].name);
        for (; place && strcmp(verdict_short_name(v, node[order[place - 1]].name), name) > 0; place--)
            order[place] = order[place - 1];
        order[place] = i;
    }
    return count;
}

/* Long names differ at their ends, as addresses do. */
static void name_text(const char *name, char out[CELL])
{
    const size_t length = strlen(name);
    if (length < CELL)
        text_copy(name, out, CELL);
    else
        snprintf(out, CELL, "...%s", name + length - (CELL - sizeof "..."));
}

static void logs_section(struct doc *d, const struct verdict *v)
{
    const struct raft_finding *f = v->finding;
    size_t order[GRID_NODES];
    const size_t columns = f->grid ? grid_order(v, order) : 0;
    if (!columns)
        return;

    char text[64];
    bool has_inferred = false;
    doc_section(d, SECTION_LOGS);
    doc_say(d, DOC_GRID, NULL, "   index  ");
    for (size_t i = 0; i < columns; i++) {
        name_text(verdict_short_name(v, v->model->node[order[i]].name), text);
        doc_append(d, "%-*s", i + 1 < columns ? CELL : 0, text);
    }
    for (size_t row = 0; row < RAFT_GRID_ROWS; row++) {
        const uint64_t index = f->grid_first + row;
        const bool is_marked = index == f->index;
        if (!grid_has_row(f, row))
            continue;
        doc_say(d, is_marked ? DOC_GRID_MARKED : DOC_GRID, NULL, "%c %6" PRIu64 "  ", is_marked ? '>' : ' ', index);
        for (size_t i = 0; i < columns; i++) {
            const struct raft_cell *cell = &f->grid[order[i] * RAFT_GRID_ROWS + row];
            has_inferred |= cell->is_inferred;
            cell_text(cell, text, sizeof text);
            doc_append(d, "%-*s", i + 1 < columns ? CELL : 0, text);
        }
    }
    doc_say(d, DOC_FAINT, NULL, "term and entry; c committed, a applied, . absent or unknown%s",
            has_inferred ? ", ~ inferred" : "");
}

/* ---- all ---- */

static void other_findings_section(struct doc *d, const struct verdict *v)
{
    size_t shown = 0;
    doc_section(d, SECTION_ALSO);
    for (size_t i = 0; i < v->model->findings; i++) {
        if (&v->model->finding[i] == v->finding)
            continue;
        if (shown++ == ALSO_SHOWN) {
            doc_line(d, "and more (drd explain --json)");
            return;
        }
        char *headline = verdict_headline_text(v, &v->model->finding[i]);
        doc_line(d, "%s", headline);
        free(headline);
    }
}

void finding_sections(struct doc *d, const struct verdict *v)
{
    assert(v->finding);
    events_section(d, v);
    leaders_section(d, v);
    logs_section(d, v);
    other_findings_section(d, v);
}
