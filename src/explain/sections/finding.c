/* The evidence for a violation: its events, the leaders before it, and the nodes' logs. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "raft/stall.h"
#include "sections/raft.h"
#include "util/alloc.h"
#include "util/text.h"
#include "verdict/names.h"

#define TERMS_SHOWN 8
#define ALSO_SHOWN 6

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

/* Such a node was running, whatever the clock says about the time of the violation. */
static bool is_later_witness(const struct raft_finding *f, size_t node)
{
    for (const struct raft_side *side = f->side; side < f->side + f->sides; side++) {
        for (const struct raft_witness *w = side->witness; w < side->witness + side->witnesses; w++) {
            if (w->node == node && w->order >= f->order)
                return true;
        }
    }
    return false;
}

static bool was_stopped(const struct verdict *v, size_t node)
{
    if (!v->violated || v->autopsy || is_later_witness(v->finding, node))
        return false;
    return !stall_node_process(v->model, (int)node, store_processes_begin(v->process, v->processes) + v->violated);
}

/* The grid was taken at the event that completed the violation. */
static void moment_name(struct logs_table *t, const struct verdict *v)
{
    const struct raft_finding *f = v->finding;
    for (const struct raft_side *side = f->side; side < f->side + f->sides && !v->autopsy; side++) {
        for (const struct raft_witness *w = side->witness; w < side->witness + side->witnesses; w++) {
            if (w->order != f->order)
                continue;
            verdict_short_event(v, w, t->moment, sizeof t->moment);
            verdict_step_name(v, w, t->moment, sizeof t->moment);
        }
    }
}

void finding_logs(struct logs_table *t, const struct verdict *v, size_t before, size_t after)
{
    const struct raft_finding *f = v->finding;
    *t = (struct logs_table){.marked = f->index};
    if (!f->grid)
        return;

    const size_t marked = f->index - f->grid_first, skipped = marked - MIN(marked, before);
    t->first = f->grid_first + skipped;
    t->rows = MIN(marked + 1 + after, RAFT_GRID_ROWS) - skipped;
    moment_name(t, v);
    size_t *order = logs_node_order(v->model);
    for (const size_t *node = order; node < order + v->model->nodes; node++) {
        const bool is_member = v->model->node[*node].cluster == f->cluster && verdict_member(v, *node);
        if (!is_member || *node >= f->grid_end)
            continue;
        const struct raft_cell *cell = &f->grid[(*node - f->grid_node) * RAFT_GRID_ROWS];
        struct logs_column log = {.is_stopped = was_stopped(v, *node), .is_earlier = cell[marked].is_earlier};
        if (cell[marked].is_later)
            *t->moment = '\0';
        for (size_t row = 0; row < t->rows; row++)
            log.cell[row] = logs_cell_of(&cell[skipped + row]);
        logs_table_add(t, verdict_short_name(v, v->model->node[*node].name), &log);
    }
    free(order);
}

static void logs_line_put(void *doc, enum logs_line kind, const char *line)
{
    doc_say(doc, kind == LOGS_MARKED_ROW ? DOC_GRID_MARKED : DOC_GRID, NULL, "%s", line);
}

static void logs_section(struct doc *d, const struct verdict *v)
{
    struct logs_table t;
    finding_logs(&t, v, LOGS_ROWS, LOGS_ROWS);
    if (!t.columns)
        return;

    struct logs_pen pen = {DOC_ROW, .put = logs_line_put, .context = d, .moment = t.moment};
    doc_section(d, SECTION_LOGS);
    logs_table_draw(&pen, &t);
    logs_legend_draw(&pen);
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
