#include "views/log_graph.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "export/words.h"
#include "sources/probed.h"
#include "steps/view_nodes.h"
#include "util/alloc.h"
#include "util/args.h"
#include "util/term.h"
#include "util/text.h"
#include "views/event_text.h"
#include "views/lanes.h"

#define WORDS_LEAST 30 /* columns that lanes leave to words */
#define LABEL_MOST 4000
#define QUOTE 48

/* The event at hand. If nodes share a process, each of them has its own rows. */
struct row {
    uint32_t part; /* of its probed message, or else of its first probed fact */
    int node; /* -1: none */
    struct lanes_row draw;
    char received[LABEL_MOST], label[LABEL_MOST]; /* what came, and what came of it */
    bool meaning, has_message;
    enum graph_want want;
};

struct graph {
    struct log_graph *g;
    struct run_nodes nodes;
    struct raft_view view;
    struct lanes lanes;
    int *lane;        /* by node; -1: none */
    unsigned *alive;  /* processes, by node */
    size_t others;    /* the lane that several nodes share, or lanes.count */
    size_t width;     /* of the screen; 0: lines are not cut */
    size_t names;     /* of the column of event names */
    struct trace_event event;
    struct row row;
    FILE *out;
    bool stop;
};

/* --- lanes --- */

struct candidate {
    size_t node;
    uint64_t events;
    const char *name;
};

static int by_events(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    return a->events > b->events ? -1 : a->events < b->events ? 1 : a->node < b->node ? -1 : a->node > b->node;
}

static int by_name(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    int order = strverscmp(a->name, b->name);
    return order ? order : a->node < b->node ? -1 : a->node > b->node;
}

static bool node_wanted(const struct graph *x, size_t node)
{
    const struct named_nodes *wanted = x->g->nodes;
    const char *host = x->nodes.name[run_node_host(&x->nodes, node)];
    for (size_t i = 0; i < wanted->count; i++)
        if (text_is(wanted->item[i].node, x->nodes.name[node]) || text_is(wanted->item[i].node, host))
            return true;
    return !wanted->count;
}

static size_t candidates(const struct graph *x, struct candidate *list)
{
    size_t count = 0;
    for (size_t node = 0; node < x->nodes.count; node++) {
        if (!node_wanted(x, node))
            continue;
        list[count] = (struct candidate){.node = node, .name = x->nodes.name[node]};
        for (size_t i = 0; i < x->nodes.processes; i++)
            list[count].events += x->nodes.node[i] == run_node_host(&x->nodes, node) ? x->nodes.process[i].events : 0;
        count++;
    }
    return count;
}

/* Where there is no room for all, those with the most events have lanes of their own: servers, as a rule. The rest share
 * one. */
static void lanes_choose(struct graph *x)
{
    size_t room = x->width ? (x->width > WORDS_LEAST ? (x->width - WORDS_LEAST) / LANES_CELL : 1) : 16;
    room = room > LANES_MAX ? LANES_MAX : room ? room : 1;
    struct candidate *list = xcalloc(x->nodes.count + 1, sizeof *list);
    size_t count = candidates(x, list), own = count <= room ? count : room - 1;
    qsort(list, count, sizeof *list, by_events);
    qsort(list, own, sizeof *list, by_name);
    for (size_t i = 0; i < x->nodes.count; i++)
        x->lane[i] = -1;
    for (size_t i = 0; i < count; i++)
        x->lane[list[i].node] = (int)(i < own ? i : own);
    x->lanes.count = own + (count > own);
    x->others = count > own ? own : x->lanes.count;
    free(list);
}

static int lane_of(const struct graph *x, int node)
{
    return node < 0 ? -1 : x->lane[node];
}

/* How the lane of a node is drawn from here on. */
static void lane_refresh(struct graph *x, size_t node)
{
    static const enum lanes_line roles[] = {
        [RAFT_VIEW_IS_FOLLOWER] = LANE_PLAIN, [RAFT_VIEW_IS_CANDIDATE] = LANE_CANDIDATE, [RAFT_VIEW_IS_LEADER] = LANE_LEADER,
    };
    int lane = x->lane[node];
    if (lane < 0)
        return;
    if ((size_t)lane == x->others)
        x->lanes.line[lane] = LANE_PLAIN;
    else
        x->lanes.line[lane] = x->alive[node] ? roles[x->view.node[node].role] : LANE_NONE;
}

/* The names, each on a line of its own, on the lanes of those before it. */
static void head(struct graph *x)
{
    for (size_t lane = 0; lane < x->lanes.count; lane++) {
        const char *name = "others";
        for (size_t node = 0; node < x->nodes.count && lane != x->others; node++)
            if (x->lane[node] == (int)lane)
                name = x->nodes.word[node];
        struct lanes some = {.count = lane, .color = x->lanes.color, .ascii = x->lanes.ascii};
        for (size_t i = 0; i < lane; i++)
            some.line[i] = LANE_PLAIN;
        lanes_put(&some, NULL, x->out);
        fputs(term_code(x->lanes.color, TERM_NAME), x->out);
        lanes_text(&x->lanes, name, x->width ? x->width - lane * LANES_CELL : 0, x->out);
        fprintf(x->out, "%s\n", term_code(x->lanes.color, TERM_PLAIN));
    }
}

/* --- rows --- */

static void words_add(char words[LABEL_MOST], const char *text)
{
    text_appendf(words, LABEL_MOST, "%s%s", *words ? "; " : "", text);
}

static void label_add(struct graph *x, const char *text)
{
    words_add(x->row.label, text);
}

static void row_put(struct graph *x, const struct lanes_row *draw, int node, const struct flow_at *at,
                    const char *label)
{
    char event[RUN_NODES_EVENT], text[sizeof x->row.label + RUN_NODES_EVENT + 64];
    uint64_t ns = run_view_since(x->g->view, at->time);
    if (x->g->grep && !strstr(label, x->g->grep))
        return;
    if (!x->g->shown++)
        head(x);
    size_t lanes = x->lanes.count * LANES_CELL, room = x->width > lanes ? x->width - lanes : 1;
    run_node_own_event(&x->nodes, node, at->process, at->sequence, event);
    if (x->row.part && draw == &x->row.draw)
        text_appendf(event, sizeof event, ".%" PRIu32, x->row.part);
    snprintf(text, sizeof text, "%-*s %5" PRIu64 ".%03" PRIu64 " s  %s", (int)x->names, event, ns / 1000000000,
             ns / 1000000 % 1000, label);
    lanes_put(&x->lanes, draw, x->out);
    lanes_text(&x->lanes, text, x->width ? room : 0, x->out);
    putc('\n', x->out);
}

static void row_finish(struct graph *x)
{
    const struct flow_at at = flow_at(&x->event);
    const int lane = lane_of(x, x->row.node);
    if (*x->row.label)
        words_add(x->row.received, x->row.label);
    if (lane >= 0 && x->row.want != GRAPH_SKIP && (x->row.meaning || x->row.want == GRAPH_SHOW)) {
        x->row.draw.at = (size_t)lane;
        row_put(x, &x->row.draw, x->row.node, &at, x->row.received);
    }
}

static bool row_has_words(const struct graph *x)
{
    return *x->row.label || *x->row.received;
}

/* Prints what the event has shown so far, and begins a row of this node. */
static void row_split(struct graph *x, int node)
{
    if (row_has_words(x))
        row_finish(x);
    x->row = (struct row){.node = node, .want = x->row.want};
}

static void on_event(void *context, const struct trace_event *event)
{
    struct graph *x = context;
    int node = run_node_of(&x->nodes, event->process);
    x->event = *event;
    x->row = (struct row){.node = node, .want = GRAPH_SKIP};
    if (x->stop)
        return;
    x->row.want = x->g->want(x->g->context, event, &x->stop);
    x->row.draw.mark = event->code == TRACE_START ? MARK_START : MARK_EVENT;
    if (node < 0 || event->code != TRACE_START)
        return;
    x->alive[node]++;
    lane_refresh(x, (size_t)node);
}

static void on_change(void *context, const struct raft_view_change *change)
{
    struct graph *x = context;
    char text[FEED_TEXT];
    lane_refresh(x, change->at);
    if (change->kind == RAFT_VIEW_SPEAKS)
        return;
    words_change(change, text, sizeof text);
    label_add(x, text);
    x->row.meaning = true;
}

/* The lanes of those that a fault names, with blanks between. */
static void fault_lanes(struct graph *x, const struct raft_fact *fact)
{
    for (size_t node = 0; node < x->nodes.count; node++) {
        if (x->lane[node] >= 0 && fault_has_name(fact->peer, x->nodes.name[node]))
            x->row.draw.join = x->row.draw.also[x->lane[node]] = true;
    }
}

static void on_fact(void *context, const struct raft_fact *fact)
{
    struct graph *x = context;
    const int node = view_node_of(&x->nodes, fact);
    const bool is_next_message = fact->message && fact_is_probed(fact) && x->row.has_message;
    if (node != x->row.node || is_next_message)
        row_split(x, node);
    if (fact_is_probed(fact) && (fact->message || !x->row.part))
        x->row.part = fact->part;
    x->row.has_message |= fact->message != NULL;
    if (run_node_is_inner(&x->nodes, node)) {
        x->row.draw.mark = fact->kind == RAFT_FACT_START ? MARK_START : x->row.draw.mark;
        x->alive[node] = 1;
        lane_refresh(x, (size_t)node);
    }

    char text[FEED_TEXT];
    if (words_incident(fact, text, sizeof text)) {
        label_add(x, text);
        /* A node that is cut off tries again and again. */
        x->row.meaning |= fact->kind != RAFT_FACT_FAULT || fact->fault != FAULT_REFUSE;
        if (fact->kind == RAFT_FACT_FAULT)
            fault_lanes(x, fact);
    }
    raft_view_fact(&x->view, fact);
}

/* A message matters if it is Raft's, or of two nodes that are both shown, as far as is known. */
static bool message_matters(const struct graph *x, const struct feed_message *m)
{
    /* The bytes between the nodes of one process would repeat what probes have read, on a single lane. */
    if (!m->text[0] && m->from == m->to && x->nodes.count > x->nodes.outer)
        return false;
    return m->text[0] || m->open || (lane_of(x, m->from_node) >= 0 && lane_of(x, m->to_node) >= 0);
}

static void message_arrow(struct graph *x, int peer, bool leaves)
{
    int other = lane_of(x, peer);
    if (other < 0 || x->row.draw.arrow)
        return;
    x->row.draw.arrow = true;
    x->row.draw.leaves = leaves;
    x->row.draw.other = (size_t)other;
}

static void on_sent(void *context, struct feed_message *m)
{
    struct graph *x = context;
    char text[FEED_TEXT], peer[FEED_TEXT], label[2 * FEED_TEXT + 16];
    snprintf(label, sizeof label, "-> %s: %s", words_peer(&x->nodes, m, false, peer), words_feed(m, text, sizeof text));
    if (m->from_node != x->row.node)
        row_split(x, m->from_node);
    label_add(x, label);
    x->row.meaning |= message_matters(x, m);
    message_arrow(x, m->to_node, true);
}

static void on_received(void *context, struct feed_message *m)
{
    struct graph *x = context;
    char text[FEED_TEXT], peer[FEED_TEXT], event[RUN_NODES_EVENT], label[2 * FEED_TEXT + 16];
    const char *from = m->sent.process ? run_node_own_event(&x->nodes, m->from_node, m->sent.process, m->sent.sequence, event)
                                       : words_peer(&x->nodes, m, true, peer);
    snprintf(label, sizeof label, "<- %s: %s", from, words_feed(m, text, sizeof text));
    if (m->to_node != x->row.node)
        row_split(x, m->to_node);
    words_add(x->row.received, label);
    x->row.meaning |= message_matters(x, m);
    message_arrow(x, m->from_node, false);
}

/* Told between two events: a row of its own. */
static void on_lost(void *context, struct feed_message *m)
{
    struct graph *x = context;
    char text[FEED_TEXT], peer[FEED_TEXT], label[2 * FEED_TEXT + 64];
    int lane = lane_of(x, m->from_node), other = lane_of(x, m->to_node);
    if (m->is_probed)
        return;
    if (x->stop || x->row.want == GRAPH_SKIP || lane < 0 || !m->to || !message_matters(x, m))
        return;
    struct lanes_row draw = {.at = (size_t)lane, .mark = other < 0 ? MARK_EVENT : MARK_LOST, .arrow = other >= 0,
                             .leaves = true,
                             .other = other < 0 ? 0 : (size_t)other};
    snprintf(label, sizeof label, "was not received by %s: %s", words_peer(&x->nodes, m, false, peer),
             words_feed(m, text, sizeof text));
    row_put(x, &draw, m->from_node, &m->sent, label);
}

static void event_label(struct graph *x)
{
    char *text = NULL;
    size_t size;
    FILE *memory = xopen_memstream(&text, &size);
    event_line(&x->event, QUOTE, memory);
    fclose(memory);
    label_add(x, text);
    free(text);
}

static void process_end(struct graph *x, size_t host)
{
    for (size_t node = 0; node < x->nodes.count; node++) {
        if (run_node_host(&x->nodes, node) == host && x->alive[node]) {
            x->alive[node]--;
            lane_refresh(x, node);
        }
    }
}

static void on_after(void *context, const struct trace_event *event)
{
    struct graph *x = context;
    const struct store_process *p = run_node_process(&x->nodes, event->process);
    int node = run_node_of(&x->nodes, event->process);
    bool last = p && event->sequence + 1 == p->events && p->end;
    char text[64];
    if (node != x->row.node)
        row_split(x, node);
    if (last) {
        text_end(p->status, text, sizeof text);
        label_add(x, text);
        x->row.meaning = true;
        x->row.draw.mark = MARK_END;
    }
    if (x->row.want == GRAPH_SHOW && !row_has_words(x))
        event_label(x);
    row_finish(x);
    if (last && node >= 0 && x->alive[node])
        process_end(x, (size_t)node);
}

/* --- */

static void names_measure(struct graph *x)
{
    for (size_t i = 0; i < x->nodes.processes; i++) {
        char name[RUN_NODES_EVENT];
        const struct store_process *p = &x->nodes.process[i];
        if (lane_of(x, run_node_of(&x->nodes, p->number)) < 0 && x->nodes.count == x->nodes.outer)
            continue;
        run_node_event(&x->nodes, p->number, p->events, name);
        x->names = strlen(name) > x->names ? strlen(name) : x->names;
    }
    if (x->nodes.count > x->nodes.outer)
        x->names += strlen(".100");
    if (x->width && x->names > 20)
        x->names = 20;
}

static void graph_init(struct graph *x)
{
    const struct run_view *v = x->g->view;
    view_nodes_init(&x->nodes, v->run);
    raft_view_init(&x->view, &x->nodes, on_change, x);
    x->lane = xcalloc(x->nodes.count + 1, sizeof *x->lane);
    x->alive = xcalloc(x->nodes.count + 1, sizeof *x->alive);
    x->lanes = (struct lanes){.color = x->g->color, .ascii = x->g->ascii};
    x->width = term_screen() || getenv("COLUMNS") ? (size_t)term_width() : 0;
    lanes_choose(x);
    names_measure(x);
}

bool log_graph(struct log_graph *g, FILE *out, struct drd_error *e)
{
    struct graph *x = xcalloc(1, sizeof *x);
    x->g = g;
    x->out = out;
    const struct feed_listener listener = {
        .context = x, .out = out, .stop = &x->stop, .event = on_event, .fact = on_fact,
        .sent = on_sent,
        .received = on_received, .lost = on_lost, .after = on_after, .wants_probed = true,
    };
    graph_init(x);
    bool good = feed_run(g->view->store, &x->nodes, &listener, e);
    free(x->lane);
    free(x->alive);
    raft_view_fini(&x->view);
    run_nodes_fini(&x->nodes);
    free(x);
    return good;
}
