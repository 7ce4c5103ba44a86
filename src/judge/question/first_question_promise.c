/* After a broken promise: the line that acknowledged a write too early, or else the line that answered the read which
 * missed it, and the lines that saved and restored the key. */
#include <string.h>

#include "copies/similar.h"
#include "promise/lost_entry.h"
#include "promise/promise.h"
#include "promise/requests.h"
#include "question/first_question.h"
#include "util/text.h"
#include "why/history.h"
#include "why/own_lines.h"

#define RESTORE_EVENTS 600 /* A node that is offered a snapshot first receives, saves and checks it. */
#define SNAPSHOT_HOPS 3    /* from the node's file to its socket, to the leader's file, and to that file's writer */

/* A line of the service, and what it did. */
struct service_line {
    struct why_graph *graph;
    struct call_level at;
    uint32_t label; /* of a value that it made; may be 0 */
    const char *deed;
};

static void row_add(const struct service_line *l, enum why_role role, struct why_answer *a)
{
    if (!l->at.op)
        return;
    const unsigned parent = (unsigned)a->rows;
    struct why_row *row = why_row_add(a, l->graph, role, l->at.op, l->at.line);
    row->parent = parent;
    text_copy(l->deed, row->remark, sizeof row->remark);
}

static void trail_add(const struct service_line *l, enum why_role role, struct why_answer *a)
{
    const size_t first = a->rows;
    if (!l->at.op || l->graph->why->is_brief) {
        row_add(l, role, a);
        return;
    }
    why_trail(&(struct why_start){l->graph, {l->label}, l->label != 0, l->at.op, .line = l->at.line}, a);
    if (a->rows == first)
        return;
    a->row[first].role = role;
    a->row[first].parent = (unsigned)first;
    text_copy(l->deed, a->row[first].remark, sizeof a->row->remark);
}

/* ---- requests ---- */

static struct service_line answer_line(struct why *w, const struct served *x, const char *deed, struct drd_error *e)
{
    struct service_line l = {.deed = deed};
    const struct exchange *at = &x->exchange;
    l.graph = x->node ? why_graph_at(w, at->last.process, at->last.sequence, e) : NULL;
    if (l.graph)
        l.at = own_answer_line(
            l.graph, (struct answer_events){at->asked.sequence, at->answered.sequence, at->last.sequence}, &l.label);
    return l;
}

/* The map from which the read was served has the key's history. */
static void history_add(const struct service_line *read, const struct promise_request *r, struct why_answer *a)
{
    const uint32_t map = own_map_load(read->graph, r->served.exchange.asked.sequence, read->at.op);
    if (map)
        history_of_key(read->graph, map, r->op->key, r->served.exchange.answered.sequence, a);
}

/* ---- restores ---- */

static bool is_in_same_directory(const char *a, const char *b)
{
    const size_t length = (size_t)(text_base_name(a) - a);
    return !strncmp(a, b, length) && text_base_name(b) == b + length;
}

/* The first byte of the node's last read from the snapshot; or 0. A library may keep metadata in a file beside it, and
 * read that of older snapshots first. */
static uint32_t snapshot_input_find(const struct why_graph *wg, const struct lost_seat *seat, struct byte_origin *out)
{
    const struct graph *g = wg->graph;
    const char *loaded = NULL;
    uint32_t found = 0;
    uint64_t next_event = seat->restored.sequence;
    for (uint32_t op = 1; op < g->ops; op++) {
        struct byte_origin origin;
        if (g->op[op].kind != OP_INPUT || g->op[op].event < next_event)
            continue;
        if (seat->resumed && g->op[op].event > seat->resumed)
            break;
        next_event = g->op[op].event + 1;
        if (!why_input_origin(wg, op, &origin) || !origin.path)
            continue;

        if (!loaded || similar_path_key(loaded, "") == similar_path_key(origin.path, ""))
            loaded = origin.path;
        const bool is_received = origin.process == g->process && origin.event > seat->restored.sequence;
        if (seat->is_installed ? is_received : is_in_same_directory(loaded, origin.path)) {
            found = op;
            *out = origin;
        }
    }
    return found;
}

static struct service_line snapshot_line(struct why *w, struct byte_origin origin)
{
    struct service_line l = {.deed = "it made a snapshot that should hold the write"};
    for (unsigned hops = 0; origin.process && hops < SNAPSHOT_HOPS; hops++) {
        l.graph = why_graph_at(w, origin.process, origin.event, &(struct drd_error){0});
        if (!l.graph)
            break;
        uint32_t source = links_written_label(l.graph->graph, &origin);
        while (graph_op(l.graph->graph, source)->kind == OP_COPY)
            source = graph_op(l.graph->graph, source)->input[0];
        struct byte_origin earlier;
        const bool is_passed_on = source == LABEL_OP(source) && graph_op(l.graph->graph, source)->kind == OP_INPUT;
        if (!is_passed_on || !why_input_origin(l.graph, source, &earlier) || !earlier.process) {
            l.at = own_writer_line(l.graph, &origin);
            break;
        }
        origin = earlier;
    }
    return l;
}

/* If the snapshot had the value, the restore lost it. Otherwise the trail goes on to the snapshot. */
static void restore_add(struct why *w, const struct verdict *v, struct why_answer *a)
{
    const struct lost_entry *x = v->promise->entry;
    const struct lost_seat *seat = &x->seat[x->restorer];
    const bool was_saved = lost_entry_snapshot_copy(x, v->model, x->restorer) != NULL;
    struct service_line restore = {.deed = was_saved ? "it restored a snapshot that had the value"
                                                     : "it restored a snapshot in which DRD did not see the value"};
    struct service_line snapshot = {0};
    struct byte_origin origin;
    restore.graph =
        why_graph_at(w, seat->restored.process, seat->restored.sequence + RESTORE_EVENTS, &(struct drd_error){0});
    const uint32_t input = restore.graph ? snapshot_input_find(restore.graph, seat, &origin) : 0;
    if (!input)
        return;

    restore.at = own_reader_line(restore.graph, input, seat->restored.sequence);
    if (!was_saved)
        snapshot = snapshot_line(w, origin);
    if (!was_saved && !snapshot.at.op) /* An empty snapshot has no byte to follow. */
        snapshot = snapshot_line(w, (struct byte_origin){.process = x->saved.process, .event = x->saved.sequence});
    if (!snapshot.at.op || !w->is_brief)
        row_add(&restore, WHY_STORED, a);
    trail_add(&snapshot, WHY_SAVED, a);
}

bool first_question_promise(struct why *w, const struct verdict *v, struct why_answer *a, struct drd_error *e)
{
    const struct promise_requests *r = v->promise->requests;
    const struct lost_entry *x = v->promise->entry;
    const bool is_restored = x && x->kind == LOST_BY_RESTORE;
    if (r && lost_entry_is_early(x)) {
        const struct service_line write = answer_line(w, &r->write.served, "the acknowledgement followed", e);
        snprintf(a->title, sizeof a->title, "%s acknowledged \"%s\" before it was committed", r->write.op->node,
                 r->write.op->value);
        trail_add(&write, WHY_RAN, a);
        return a->rows > 0;
    }

    text_copy(v->promise->headline, a->title, sizeof a->title);
    if (is_restored && w->is_brief)
        restore_add(w, v, a);
    if (a->rows)
        return true;

    struct service_line read = {0};
    if (r && r->read.op) {
        read = answer_line(w, &r->read.served, "the answer to the read followed", e);
        snprintf(a->title, sizeof a->title, "%s answered a read of \"%s\" without \"%s\"", r->read.op->node,
                 r->read.op->key, r->write.op->value);
    }
    if (read.at.op && !w->is_brief)
        history_add(&read, &r->read, a);
    if (is_restored && !w->is_brief) {
        row_add(&read, WHY_RAN, a);
        restore_add(w, v, a);
    } else {
        trail_add(&read, WHY_RAN, a);
    }
    return a->rows > 0;
}
