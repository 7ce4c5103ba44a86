/* Where did the answer come from that no order explains? */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "clients/checked.h"
#include "program/owner.h"
#include "question/first_question.h"
#include "util/alloc.h"
#include "util/text.h"
#include "why/anchors.h"
#include "why/lines.h"
#include "why/not.h"
#include "why/own_lines.h"
#include "why/request.h"

#define EVENTS_BEFORE 1500 /* the request, for what the nodes did just before it */
#define EVENTS_MOST 15000
#define EVENTS_AFTER 64 /* between the clock's reading and the entry in the history */
#define FIRST_OP 1

/* ---- the answer's bytes ---- */

static bool stores_to(const struct op *o, uint64_t address)
{
    const bool is_store = o->flags & OP_STORES || o->kind == OP_COPY;
    return is_store && o->address <= address && address < o->address + o->size;
}

/* An interface points to a copy that nothing changes, so the last store made it. Returns 0 if the graph has none. */
static uint32_t last_store(const struct graph *g, uint64_t address, uint64_t first_event, uint64_t last_event)
{
    for (uint32_t op = op_last_before(g, last_event); op && g->op[op].event >= first_event; op--) {
        if (stores_to(&g->op[op], address))
            return op;
    }
    return 0;
}

/* Go needs no copy of an empty string or a small number: the interface points into a table. That pointer comes from the
 * value, and is used in the call that puts the input into its interface. */
static uint32_t constant_box(const struct graph *g, const struct unexplained *u)
{
    uint32_t input = op_last_before(g, u->answered + EVENTS_AFTER);
    while (input && (g->op[input].value != u->input || g->op[input].kind != OP_MOVE))
        input--;
    const uint32_t frame = g->op[input].frame;
    uint32_t found = 0;
    for (uint32_t op = frame; input && op < g->ops && g->op[op].event <= u->answered + EVENTS_AFTER; op++) {
        const struct op *o = &g->op[op];
        if (o->frame == frame && o->value == u->output && o->event + EVENTS_AFTER >= u->answered)
            found = found ?: op;
    }
    return found;
}

static void values_find(struct why_start *start, const struct unexplained *u)
{
    const struct graph *g = start->graph->graph;
    for (size_t i = 0; i < UNEXPLAINED_MEMBERS && u->member[i]; i++) {
        const uint32_t store = last_store(g, u->member[i], u->asked, u->answered + EVENTS_AFTER);
        if (store)
            start->value[start->values++] = store;
    }
    const uint32_t box = start->values ? 0 : constant_box(g, u);
    if (box)
        start->value[start->values++] = box;
}

/* ---- the line that served it ---- */

/* An operation has the number of the next event, so those with the number of the clock's reading came before it. */
static uint32_t request_begin(const struct graph *g, const struct unexplained *u)
{
    if (!u->asked)
        return 0;
    if (u->asked < g->from)
        return FIRST_OP;
    return u->asked_store ? last_store(g, u->asked_store, u->asked, u->asked) : op_last_before(g, u->asked) + 1;
}

/* A reply passes the value on, and so do its encoders. The answer was made where the request read a value that had been
 * there before it, or where a constant was chosen. Returns 0 if the value's way is not known that far. */
static uint32_t serving_op(struct why_graph *wg, const struct why_request *r)
{
    const struct graph *g = wg->graph;
    const uint32_t op = g->gaps ? 0 : request_source(wg, r->delivered, r);
    if (!op || g->op[op].kind == OP_CALL)
        return 0;
    /* The client may only have read a reply that was on its way when the graph began. */
    if (r->begin == FIRST_OP && g->op[op].kind != OP_CONSTANT && anchors_node_of(wg, op) < 0)
        return 0;

    const struct code_line *line = why_line_of(wg, op);
    const bool is_of_service = line && !code_is_of_test(line->file, line->function);
    return is_of_service && line_is_statement(g, op, line) ? op : 0;
}

/* ---- the node that served it ---- */

struct standing {
    uint64_t term, applied;
    bool is_leader, has_applies;
};

static void standing_update(struct standing *all, const struct fact_anchor *f)
{
    struct standing *s = &all[f->node];
    if (f->kind == RAFT_FACT_START || f->kind == RAFT_FACT_STOP) {
        *s = (struct standing){0};
    } else if (f->kind == RAFT_FACT_ROLE || f->kind == RAFT_FACT_TERM) {
        const bool is_same_term = s->term == f->value[ANCHOR_TERM];
        s->is_leader =
            f->kind == RAFT_FACT_ROLE ? f->value[ANCHOR_ROLE] == RAFT_VIEW_IS_LEADER : s->is_leader && is_same_term;
        s->term = f->value[ANCHOR_TERM];
    } else if (f->kind == RAFT_FACT_APPLY || (f->kind == RAFT_FACT_SNAPSHOT && s->has_applies)) {
        s->applied = MAX(s->applied, f->value[f->kind == RAFT_FACT_APPLY ? ANCHOR_APPLIED : ANCHOR_SNAPSHOT]);
        s->has_applies = true;
    }
}

/* The result has one element for each node, and is to be freed. */
static struct standing *standings_at(struct why_graph *g, uint32_t op)
{
    struct standing *all = xcalloc(g->why->names.model->nodes + 1, sizeof *all);
    const uint64_t event = g->graph->op[op].event;
    const struct fact_anchor *f;
    for (size_t i = 0, count = anchors_facts(g->why, g->graph->process, &f); i < count; i++) {
        if (f[i].at.sequence < event)
            standing_update(all, &f[i]);
    }
    for (size_t i = 0, count = anchors_list(g, &f); i < count; i++) {
        if (f[i].at.sequence == event && f[i].moment.next && f[i].moment.next <= op)
            standing_update(all, &f[i]);
    }
    return all;
}

static void standing_write(const struct step_names *names, int node, const struct standing *s, FILE *out)
{
    fprintf(out, "%s was %s term %" PRIu64, step_node_name(names, node), s->is_leader ? "the leader of" : "in",
            s->term);
    if (s->has_applies)
        fprintf(out, " and had applied %" PRIu64, s->applied);
}

static bool is_ahead(const struct standing *a, const struct standing *b)
{
    return a->is_leader && (a->term > b->term || (b->has_applies && a->applied > b->applied));
}

/* Says how far the node was, and a leader that was further. The first screen shows this first note. */
static void standings_note(struct why_graph *g, uint32_t op, struct why_answer *a)
{
    const struct step_names *names = &g->why->names;
    const int node = anchors_node_of(g, op);
    if (node < 0)
        return;

    struct standing *all = standings_at(g, op);
    int ahead = node;
    for (int i = 0; (size_t)i < names->model->nodes; i++) {
        if (names->model->node[i].cluster == names->model->node[node].cluster && is_ahead(&all[i], &all[ahead]))
            ahead = i;
    }
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    standing_write(names, node, &all[node], out);
    if (ahead != node) {
        fputs(", but ", out);
        standing_write(names, ahead, &all[ahead], out);
    }
    fclose(out);
    if (all[node].term)
        why_note(a, "When it answered, %s.", text);
    else
        why_note(a, "When it answered, DRD had seen no term of %s.", step_node_name(names, node));
    free(text);
    free(all);
}

/* ---- the question ---- */

/* The graph should cover the whole request, unless the user has chosen its size. */
static struct why_graph *graph_of_request(struct why *w, const struct unexplained *u, struct drd_error *e)
{
    const uint64_t chosen = w->events;
    if (u->asked && !chosen)
        w->events = MIN(u->answered - u->asked + EVENTS_BEFORE, EVENTS_MOST);
    struct why_graph *g = why_graph_at(w, u->process, u->answered, e);
    w->events = chosen;
    return g;
}

/* The harm may be far older than the graph. A map's history takes several replays, so the user asks for it. */
static void history_offer(struct why_graph *g, uint32_t map, struct why_answer *a)
{
    char name[FIELD_NAME];
    const size_t row = why_row_number(a, why_line_of(g, map));
    if (row && !g->why->is_brief && namer_location(g->namer, map, name, sizeof name))
        why_note(a, "The request read %s; 'drd why %zu %s' shows its history.", name, row, field_member(name));
}

bool first_question_operation(struct why *w, const struct verdict *v, struct why_answer *a, struct drd_error *e)
{
    const struct unexplained *u = v->checked ? v->checked->subject : NULL;
    struct why_start start = {.graph = u && u->answered ? graph_of_request(w, u, e) : NULL};
    if (!start.graph)
        return false;
    values_find(&start, u);
    if (!start.values)
        return false;

    const struct operation *op = &v->checked->history.item[u->operation];
    char *answer = text_visible(*u->got ? u->got : op->answer, strlen(*u->got ? u->got : op->answer), WHY_TEXT / 4);
    snprintf(a->title, sizeof a->title, "%s got the answer %s, which no order explains", op->client, answer);
    free(answer);

    const struct why_request request = {request_begin(start.graph->graph, u), start.value[0]};
    const uint32_t serving = serving_op(start.graph, &request);
    if (serving) {
        start = (struct why_start){.graph = start.graph,
                                   .value = {serving},
                                   .values = start.graph->graph->op[serving].kind != OP_CONSTANT,
                                   .statement = serving,
                                   .line = why_line_of(start.graph, serving),
                                   .request = request};
        start.is_decision = !start.values;
        standings_note(start.graph, serving, a);
    }
    const uint32_t map = serving ? own_map_load(start.graph, u->asked, serving) : 0;
    if (map)
        start.value[start.values++] = map;
    why_trail(&start, a);
    if (map)
        history_offer(start.graph, map, a);
    return a->rows > 0;
}
