/* Whose operation is it? A call belongs to a node if all evidence in it and in its callees names that node: the node's
 * facts, and accesses to its struct. The facts of a step mark its calls in the same way. */
#include <stdcountof.h>
#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "util/map_index.h"
#include "util/search.h"
#include "why/anchors_parts.h"

#define SEVERAL UINT64_MAX
#define HANDLER_EVENTS 64 /* A caller that lasts longer is a loop that waits, and no part of one step. */

struct frame_owner {
    uint32_t enter, last; /* operations, with those of its callees */
    uint64_t node, step;  /* 1 + the node, and the step's order; 0: there is no evidence */
};

struct step_span {
    struct why_span span;
    const struct fact_anchor *fact; /* its first */
};

static uint32_t frame_of(const struct graph *g, uint32_t op)
{
    return g->op[op].kind == OP_ENTER ? op : g->op[op].frame;
}

static struct frame_owner *owner_of(const struct anchors *a, uint32_t frame)
{
    return &a->frame[COUNT_BEFORE(i, a->frames, a->frame[i].enter <= frame) - 1];
}

static void evidence_add(uint64_t *known, uint64_t more)
{
    if (more)
        *known = !*known || *known == more ? more : SEVERAL;
}

static uint32_t common_frame(const struct graph *g, uint32_t one, uint32_t other)
{
    while (one != other) {
        uint32_t *later = one > other ? &one : &other;
        *later = g->op[*later].frame;
    }
    return one;
}

/* ---- nodes ---- */

/* A sample shows a change late, perhaps at another node's hit. So the write is its place, if that is new. */
static void places_find(struct anchors *a, const struct graph *g)
{
    struct map seen = {0}; /* by node: the operation of its latest message */
    for (size_t i = 0; i < a->count; i++) {
        const struct fact_anchor *f = &a->item[i];
        struct why_span at = {frame_of(g, f->moment.control), f->moment.next, f->moment.next};
        if (f->origin && f->origin->is_sampled) {
            const uint32_t write = LABEL_OP(anchors_change(g, f));
            const bool is_new = g->op[write].flags & OP_STORES && write >= (uintptr_t)map_get(&seen, (uint64_t)f->node);
            at = (struct why_span){is_new ? g->op[write].frame : 0, write, write};
        } else if (f->origin && f->kind == RAFT_FACT_RECEIVED && at.first) {
            map_put(&seen, (uint64_t)f->node, (void *)(uintptr_t)at.first);
        }
        if (at.frame && at.first < g->ops && f->step.order)
            *ARRAY_ADD(a->span, a->spans) = (struct step_span){at, f};
    }
    map_fini(&seen);
}

/* Memory is a node's until the node stops, or a fact shows that it has moved. */
struct home {
    uint64_t address, size;
    uint32_t first, last;
    int node;
    bool has_message; /* Rust makes a node on the stack, and moves it before it runs. */
};

static struct home *homes_find(const struct anchors *a, const struct graph *g, size_t *count)
{
    [[gnu::cleanup(map_fini)]] struct map at_address = {}, of_node = {}; /* Only the latest home can still be open. */
    struct home *home = NULL;
    for (size_t i = 0; a->only_node < 0 && i < a->count; i++) {
        const struct fact_anchor *f = &a->item[i];
        bool is_known = false, is_new = f->kind == RAFT_FACT_START;
        if (!f->origin || (!f->moment.next && f->at.sequence >= g->from))
            continue;
        const size_t latest[] = {map_get_index(&at_address, f->origin->node_address),
                                 map_get_index(&of_node, (uint64_t)f->node)};
        for (size_t k = 0; k < countof(latest); k++) {
            if (latest[k] >= *count || home[latest[k]].last != UINT32_MAX)
                continue;
            struct home *h = &home[latest[k]];
            const bool is_same = h->address == f->origin->node_address && h->node == f->node;
            is_known |= is_same;
            h->has_message |= is_same && f->type;
            is_new = true;
            if (!is_same || f->kind == RAFT_FACT_STOP)
                h->last = f->moment.next;
        }
        if (is_known)
            continue;
        map_put_index(&at_address, f->origin->node_address, *count);
        map_put_index(&of_node, (uint64_t)f->node, *count);
        *ARRAY_ADD(home, *count) = (struct home){
            f->origin->node_address, f->origin->node_size, is_new ? f->moment.next : 0, UINT32_MAX, f->node, f->type};
    }
    return home;
}

static int by_address(const void *one, const void *other)
{
    return NUMBER_ORDER(((const struct home *)one)->address, ((const struct home *)other)->address);
}

/* Keeps the homes that last into the graph, and sorts them by address. Returns the size of the largest. */
static uint64_t homes_sort(struct home *home, size_t *count)
{
    uint64_t largest = 0;
    size_t kept = 0;
    for (size_t i = 0; i < *count; i++) {
        largest = MAX(largest, home[i].size);
        if (home[i].first < home[i].last)
            home[kept++] = home[i];
    }
    *count = kept;
    if (kept)
        qsort(home, kept, sizeof *home, by_address);
    return largest;
}

static void owners_find(struct anchors *a, const struct graph *g)
{
    size_t homes = 0;
    struct home *home = homes_find(a, g, &homes);
    const uint64_t largest = homes_sort(home, &homes);
    struct frame_owner *now = NULL;
    for (uint32_t i = 0; i < g->ops; i++) {
        const struct op *op = &g->op[i];
        if (!now || op->kind == OP_ENTER) {
            now = ARRAY_ADD(a->frame, a->frames);
            *now = (struct frame_owner){.enter = i};
        } else if (now->enter != op->frame) {
            now = owner_of(a, op->frame);
        }
        now->last = i;
        if (!(op->flags & (OP_LOADS | OP_STORES)))
            continue;
        const size_t below = COUNT_BEFORE(k, homes, home[k].address <= op->address);
        for (size_t k = below; k-- > 0 && op->address - home[k].address < largest;) {
            const bool is_inside =
                op->address - home[k].address < home[k].size && i >= home[k].first && i < home[k].last;
            if (is_inside && (home[k].has_message || !(op->flags & OP_ON_STACK)))
                evidence_add(&now->node, (uint64_t)home[k].node + 1);
        }
    }
    free(home);
    for (size_t i = 0; i < a->spans; i++) {
        now = owner_of(a, a->span[i].span.frame);
        evidence_add(&now->node, (uint64_t)a->span[i].fact->node + 1);
        evidence_add(&now->step, a->span[i].fact->step.order);
    }
    for (size_t i = a->frames; i-- > 1;) {
        struct frame_owner *caller = owner_of(a, g->op[a->frame[i].enter].frame);
        caller->last = MAX(caller->last, a->frame[i].last);
        evidence_add(&caller->node, a->frame[i].node);
        evidence_add(&caller->step, a->frame[i].step);
    }
}

int anchors_node_of(struct why_graph *g, uint32_t op)
{
    const struct anchors *a = g->anchors;
    uint32_t frame = frame_of(g->graph, LABEL_OP(op));
    for (; frame && a->only_node < 0; frame = g->graph->op[frame].frame) {
        const uint64_t node = owner_of(a, frame)->node;
        if (node)
            return node == SEVERAL ? -1 : (int)node - 1;
    }
    return a->only_node;
}

/* ---- steps ---- */

static int by_operation(const void *one, const void *other)
{
    const struct step_span *a = one, *b = other;
    return (int)(a->span.first - b->span.first) ?: (int)(a->fact - b->fact);
}

static bool is_loop(const struct anchors *a, const struct graph *g, uint32_t frame)
{
    return g->op[frame].flags & OP_IS_RESUMED ||
           g->op[owner_of(a, frame)->last].event - g->op[frame].event > HANDLER_EVENTS;
}

/* A message is handled until its call returns, or until a loop goes back for the next one. */
static uint32_t handling_end(const struct anchors *a, const struct graph *g, const struct why_span *s)
{
    const uint32_t last = owner_of(a, s->frame)->last;
    uint32_t op = s->first;
    if (op >= last || !is_loop(a, g, s->frame))
        return last;
    if (frame_of(g, op) != s->frame) /* A library read the message, and the program never looked at it. */
        return op;
    while (op < last && (g->op[op + 1].frame != s->frame || g->op[op + 1].kind == OP_ENTER ||
                         graph_insn(g, op + 1)->pc >= graph_insn(g, s->first)->pc))
        op++;
    return op;
}

/* Widens the place of a fact to the outermost call that serves only its step. Nothing before a message handles it. */
static void span_widen(const struct anchors *a, const struct graph *g, struct step_span *s)
{
    for (uint32_t frame = s->span.frame; frame; frame = g->op[frame].frame) {
        const struct frame_owner *o = owner_of(a, frame);
        if (o->step == SEVERAL || o->node == SEVERAL || is_loop(a, g, frame))
            return;
        s->span = (struct why_span){frame, frame, o->last};
        if (s->fact->kind == RAFT_FACT_RECEIVED && s->fact->origin)
            return;
    }
}

/* The facts of a step share a span while no other step of their task comes between them. */
static void spans_join(struct anchors *a, const struct graph *g)
{
    struct map open = {0}; /* by task */
    size_t kept = 0;
    for (size_t i = 0; i < a->spans; i++) {
        struct step_span now = a->span[i];
        const uint64_t task = g->op[now.span.frame].value;
        struct step_span *last = map_get(&open, task);
        const bool is_same = last && last->fact->step.order == now.fact->step.order;
        const uint32_t common = last ? common_frame(g, last->span.frame, now.span.frame) : 0;
        if (is_same && common == last->span.frame && now.span.last <= last->span.last)
            continue;

        span_widen(a, g, &now);
        const bool is_one_call = is_same && common && (!is_loop(a, g, common) || now.span.first <= last->span.last);
        if (is_one_call && owner_of(a, common)->node != SEVERAL) {
            last->span.frame = common;
            last->span.last = MAX(last->span.last, now.span.last);
            continue;
        }
        if (last && last->span.first != last->span.frame && now.span.first > last->span.first)
            last->span.last = MIN(last->span.last, now.span.first - 1);
        if (now.fact->kind == RAFT_FACT_RECEIVED)
            now.span.last = handling_end(a, g, &now.span);
        a->span[kept] = now;
        map_put(&open, task, &a->span[kept++]);
    }
    a->spans = kept;
    map_fini(&open);
}

void anchors_steps_find(struct anchors *a, const struct graph *g)
{
    places_find(a, g);
    owners_find(a, g);
    if (a->spans)
        qsort(a->span, a->spans, sizeof *a->span, by_operation);
    spans_join(a, g);
}

const char *anchors_step_name(struct why_graph *g, uint32_t op, char out[STEP_NAME_SIZE])
{
    op = LABEL_OP(op);
    const int node = anchors_node_of(g, op);
    for (size_t i = g->anchors->spans; i-- > 0;) {
        const struct step_span *s = &g->anchors->span[i];
        const bool is_its = s->fact->node == node || (op == s->span.first && op == s->span.last);
        if (is_its && op >= s->span.first && op <= s->span.last &&
            common_frame(g->graph, s->span.frame, frame_of(g->graph, op)) == s->span.frame)
            return step_name(&g->why->names, s->fact->node, &s->fact->step, out);
    }
    const struct step_at next = {g->graph->process, .sequence = g->graph->op[op].event};
    return step_name(&g->why->names, node, &next, out);
}

size_t anchors_step_spans(struct why_graph *g, const struct step_at *step, struct why_span out[WHY_SPANS])
{
    size_t count = 0;
    for (size_t i = 0; i < g->anchors->spans && count < WHY_SPANS; i++) {
        if (g->anchors->span[i].fact->step.order == step->order)
            out[count++] = g->anchors->span[i].span;
    }
    return count;
}
