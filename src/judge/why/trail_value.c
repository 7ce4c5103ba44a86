/* Follows a value back by one hop: from a store or a use to the store before it, or to its origin. */
#include <stdlib.h>

#include "store/workload_index.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "why/messages.h"
#include "why/obstacles.h"
#include "why/trail.h"

#define HOP_OPS 128
#define RESULT_OPS 400
#define SETUP_SHARE 8 /* The first eighth of a run sets its nodes up. */
/* A trail enters a further process by itself only while that is cheap: all graphs together cover fewer events. */
#define CROSSING_EVENTS_MOST 20000
#define CROSSING_OPS_MOST 3000000

/* On its way, a value goes up by returns and down by calls. The function at the top chose where it goes. */
struct hop {
    uint32_t op[HOP_OPS]; /* from the latest on */
    size_t ops;
    uint32_t next; /* the label before them */
    size_t top;    /* the depth of that function; 0: the hop has only copies of structs */
};

/* The main operand of a computation is the one that is closer to the result. */
static size_t main_input(const struct graph *g, const struct op *o)
{
    if (o->kind != OP_COMPUTE || !o->input[1])
        return 0;
    const uint64_t first = number_distance(graph_op(g, o->input[0])->value, o->value);
    return !o->input[0] || number_distance(graph_op(g, o->input[1])->value, o->value) < first;
}

static bool carries_value(const struct op *o)
{
    return o->kind == OP_MOVE || o->kind == OP_COMPUTE || o->kind == OP_SELECT || o->kind == OP_COPY ||
           o->kind == OP_RETURN;
}

/* It moves a whole struct or buffer, and its line does not name the value. */
static bool is_bulk(const struct graph *g, uint32_t op)
{
    const struct insn *i = graph_insn(g, op);
    const bool is_wide = i->operand[0].size > sizeof(uint64_t) && i->operand[1].size > sizeof(uint64_t);
    return g->op[op].kind == OP_COPY || (g->op[op].kind == OP_MOVE && (is_wide || i->kind == INSN_OTHER));
}

/* A constant of the program stands for what selected it: the text of a string, or a small number in an interface. */
static bool is_looked_up(const struct graph *g, const struct op *o)
{
    const bool is_load = o->kind == OP_MOVE && o->flags & OP_LOADS;
    return is_load && code_is_constant(g->code, o->address);
}

/* A library has changed the value since an earlier call made it, as each push changes the length of a vector. That
 * call's line only made a former value, so the first screen must not present it as a cause. */
static bool is_outdated(const struct why_graph *wg, uint32_t label, uint32_t use)
{
    const bool is_derived = label != LABEL_OP(label) && graph_op(wg->graph, label)->kind != OP_INPUT;
    return wg->why->is_brief && is_derived && LABEL_OP(label) < wg->graph->op[use].frame;
}

static void hop_find(const struct why_graph *wg, uint32_t label, struct hop *h)
{
    const struct graph *g = wg->graph;
    struct calls first, here;
    bool follows_bulk = false;
    *h = (struct hop){.next = label};
    first.depth = 0;
    for (uint32_t op; (op = LABEL_OP(h->next)) && h->ops < HOP_OPS;) {
        const struct op *o = &g->op[op];
        const bool is_cleared =
            h->ops && o->kind == OP_CALL && op_accesses_field(g, h->op[h->ops - 1]) && !g->op[h->op[h->ops - 1]].value;
        if (h->ops && is_outdated(wg, h->next, h->op[h->ops - 1]))
            return;
        if (o->kind == OP_INPUT || is_cleared || (h->ops && op_changes_state(g, op)))
            return;
        if (!is_bulk(g, op)) {
            calls_at(g, op, &here);
            if (!first.depth) {
                first = here;
                h->top = here.depth;
            }
            const size_t shared = calls_shared(&first, &here);
            if (shared < h->top && (follows_bulk || !shared))
                return;
            h->top = shared < h->top ? shared : h->top;
        }
        follows_bulk = is_bulk(g, op);
        h->op[h->ops++] = op;
        h->next = carries_value(o) ? o->input[main_input(g, o)] : 0;
        h->next = message_zero_store(wg, op) ?: h->next;
        if (!h->next && is_looked_up(g, o))
            h->next = o->index ?: o->base;
        /* An allocator computes its result from earlier allocations, which explain nothing. */
        if (h->next != LABEL_OP(h->next) && graph_op(g, h->next)->frame != o->frame && namer_is_pointer(wg->namer, op))
            h->next = 0;
    }
}

/* ---- origins ---- */

static bool may_cross(struct trail *t, const struct strand *s, const struct byte_origin *origin)
{
    uint64_t events = origin->event, ops = 0;
    if (t->stays_in_process)
        return false;
    for (const struct why_graph *g = s->graph->why->graphs; g; g = g->next) {
        if (g->graph->process == origin->process && g->graph->from <= origin->event && origin->event <= g->graph->until)
            return true;
        events += g->graph->until - g->graph->from;
        ops += g->graph->ops;
    }
    const bool is_asked = t->must_cross && !s->asides;
    t->must_cross &= !is_asked;
    return is_asked || (events < CROSSING_EVENTS_MOST && ops < CROSSING_OPS_MOST);
}

/* The rows above this one depended on its value, but did not receive it. */
static bool has_other_value(const struct trail *t, const struct lead *row)
{
    if (row->role != WHY_STORED || row->is_folded)
        return row->role == WHY_GUARDED || row->role == WHY_TURNED_AWAY;
    return !row->is_minor || load_is_of_state(row->at.graph->graph, strand_use(t, &row->at));
}

/* Gives the remark to the nearest row above the strand, if that row has this very value. */
static void remark_set(const struct trail *t, const struct strand *s, char *remark)
{
    struct lead *l = t->lead[s->parent];
    while (l != t->lead[0] && (l->kind != LEAD_ROW || l->is_minor || l->is_folded || (l->is_done && !l->is_shown)))
        l = t->lead[l->kind == LEAD_ROW && has_other_value(t, l) ? 0 : l->at.parent];
    if (l->role == WHY_TURNED_AWAY) /* It keeps the line that it skipped. */
        l = t->lead[0];
    free(l->remark);
    l->remark = remark;
    text_copy(remark, l->row.remark, sizeof l->row.remark);
}

static void input_describe(const struct trail *t, const struct strand *s, uint32_t input)
{
    struct byte_origin origin;
    char name[STEP_NAME_SIZE];
    if (t->stays_in_process || !why_input_origin(s->graph, input, &origin))
        return;
    const struct step_at at = {origin.process, .sequence = origin.event};
    if (origin.path)
        remark_set(t, s, xasprintf("read from %s", text_base_name(origin.path)));
    else if (origin.process)
        remark_set(t, s, xasprintf("received from %s", step_name(&s->graph->why->names, -1, &at, name)));
}

static void input_follow(struct trail *t, struct strand s, uint32_t input)
{
    struct byte_origin origin;
    struct drd_error e = {0};
    if (t->stays_in_process || !why_input_origin(s.graph, input, &origin) || !origin.process)
        return;
    const struct step_names *names = &s.graph->why->names;
    if (workload_is_own_process(store_process_find(names->process, names->processes, origin.process)))
        return; /* The lines of DRD's own client explain nothing. */
    if (!may_cross(t, &s, &origin)) {
        why_note(t->answer, "Ask about a row to follow its value into the process that wrote it.");
        return;
    }
    s.graph = why_graph_at(s.graph->why, origin.process, origin.event, &e);
    s.is_history = s.has_copy = false;
    s.test = 0;
    s.period = (struct wait_period){0};
    s.crossed = origin.path ? WHY_SAVED : WHY_SENT;
    if (s.graph)
        trail_lead_add(t, LEAD_VALUE, s, links_written_label(s.graph->graph, &origin));
}

static void unlabelled_describe(const struct trail *t, const struct strand *s, uint32_t op)
{
    const struct graph *g = s->graph->graph;
    const struct step_at from = {g->process, .sequence = g->from};
    char name[STEP_NAME_SIZE];
    if (g->op[op].flags & OP_DIFFERS || (g->gaps && g->gap[0].next <= op))
        why_note(t->answer, "A trail ends where DRD could not confirm its copy of the execution.");
    else if (g->from && s->graph == t->lead[0]->at.graph && t->answer->view != WHY_NOT)
        why_note(t->answer, "DRD followed values back to %s; --events N goes further.",
                 step_name(&s->graph->why->names, -1, &from, name));
}

/* Whether a branch chose this assignment or this `return`, and did not also lead to the value's use. */
static bool is_chosen(const struct graph *g, uint32_t op, uint32_t use)
{
    const uint32_t guard = g->op[op].control;
    while (use > guard)
        use = g->op[use].control;
    return use != guard;
}

/* Optimized code sets a result first, and then branches to the return. */
static uint32_t constant_guard(const struct why_graph *wg, uint32_t constant)
{
    const struct graph *g = wg->graph;
    uint32_t guard = g->op[constant].control;
    for (uint32_t op = constant; op < g->ops && op < constant + RESULT_OPS && !code_program(g->code)->go; op++) {
        if (g->op[op].frame != g->op[constant].frame)
            continue;
        if (g->op[op].kind == OP_RETURN)
            return value_source(g, op, true) == constant ? guard : g->op[constant].control;
        guard = op_decides(wg, op) ? op : guard;
    }
    return g->op[constant].control;
}

/* A library searches or counts by calling the program's closure, so the closure's results decided. */
static void callbacks_follow(struct trail *t, struct strand s, uint32_t call)
{
    const struct graph *g = s.graph->graph;
    unsigned count = 0;
    for (uint32_t op = call + 1; op < g->ops && op < call + STEP_OPS && count < POLLED_NODES; op++) {
        const struct op *o = &g->op[op];
        const bool has_returned = o->frame == g->op[call].frame && o->kind != OP_ENTER && o->kind != OP_COPY;
        if (has_returned)
            return;
        if (o->kind == OP_RETURN && g->op[o->frame].control == call && graph_op(g, o->input[0])->size == 1) {
            trail_lead_add(t, LEAD_VALUE, s, o->input[0]);
            count++;
        }
    }
}

/* The hop's last operation made the value. */
static void origin_follow(struct trail *t, struct strand s, uint32_t op)
{
    const struct op *o = graph_op(s.graph->graph, op);
    const struct code_line *line = why_line_of(s.graph, op);
    if (o->kind == OP_COMPARE) {
        s.test = op;
        trail_lead_add(t, LEAD_VALUE, s, o->input[0]);
        trail_lead_add(t, LEAD_VALUE, s, o->input[1]);
    } else if (o->kind == OP_CONSTANT) {
        /* A flag or an error code stands for its guard. */
        trail_lead_add(t, LEAD_GUARDS, strand_aside(s, s.is_history), constant_guard(s.graph, op));
    } else if (o->kind == OP_CALL && line) {
        trail_line_follow(t, strand_aside(s, 1), op, line);
        trail_lead_add(t, LEAD_GUARDS, strand_aside(strand_plain(s), 1 + s.is_history), o->control);
    } else if (!o->input[0]) {
        unlabelled_describe(t, &s, op);
    }
}

/* ---- the rows of a hop ---- */

static bool changes_value(const struct why_graph *g, uint32_t op)
{
    const struct op *o = &g->graph->op[op];
    const struct op *from = graph_op(g->graph, o->input[main_input(g->graph, o)]);
    const bool is_new = o->kind == OP_COMPUTE && o->value != from->value;
    return (is_new || o->kind == OP_SELECT) && !namer_is_pointer(g->namer, op);
}

static enum why_role role_of(const struct why_graph *g, uint32_t op)
{
    const struct op *o = &g->graph->op[op];
    if (op_changes_state(g->graph, op))
        return WHY_STORED;
    if (o->kind == OP_COMPARE)
        return WHY_TESTED;
    return !carries_value(o) || changes_value(g, op) ? WHY_COMPUTED : WHY_PASSED;
}

/* Whether a pointer was taken out of an array or a queue. Then it matters who put it there. */
static bool is_element(const struct graph *g, uint32_t pointer)
{
    const struct op *o = graph_op(g, pointer);
    while (o->kind == OP_MOVE && (o->flags & (OP_LOADS | OP_ON_STACK)) != OP_LOADS)
        o = graph_op(g, o->input[0]);
    return o->kind == OP_MOVE && (o->index || graph_op(g, o->input[0])->kind == OP_COPY);
}

static void asides_add(struct trail *t, struct strand s, uint32_t op)
{
    const struct graph *g = s.graph->graph;
    const struct op *o = &g->op[op];
    const unsigned steps = 1 + s.is_history;
    /* A condition that left the value as it was may be the one that should have changed it. */
    const struct op *second = &g->op[value_source(g, o->input[!main_input(g, o)], true)];
    const bool adds_flag = o->kind == OP_COMPUTE && (second->size == 1 || second->kind == OP_COMPARE);
    const bool has_counted = adds_flag && changes_value(s.graph, op);
    const bool is_idle = s.is_unwanted && (o->kind == OP_SELECT || (adds_flag && !changes_value(s.graph, op)));
    if (is_idle || changes_value(s.graph, op))
        trail_lead_add(t, LEAD_VALUE, strand_aside(has_counted ? strand_plain(s) : s, is_idle ? 0 : steps),
                       o->input[!main_input(g, o)]);
    if (op_changes_state(g, op) && !is_bulk(g, op)) {
        const struct op *source = &g->op[value_source(g, op, true)];
        const bool is_flag = source->kind == OP_CONSTANT && source->frame == o->frame;
        trail_lead_add(t, LEAD_GUARDS, strand_aside(is_flag ? s : strand_plain(s), steps), o->control);
    }
    s = strand_plain(s);
    if (o->flags & OP_LOADS && !(o->flags & OP_ON_STACK)) {
        const bool is_of_node = value_source(g, o->base, true) < o->frame && load_is_of_state(g, op);
        trail_lead_add(t, LEAD_VALUE, strand_aside(s, steps + 1), o->index);
        trail_lead_add(t, LEAD_VALUE, strand_aside(s, is_element(g, o->base) && !is_of_node ? 1 : steps + 3), o->base);
    }
}

/* Such as `return ErrCompacted`. */
static bool is_named_constant(const struct why_graph *g, uint32_t op, const struct code_line *line)
{
    const struct insn *i = graph_insn(g->graph, op);
    const bool reads_global = g->graph->op[op].flags & OP_LOADS && i->base == INSN_NO_REGISTER;
    return reads_global && text_starts(code_text(g->graph->code, line), "return") && namer_is_pointer(g->namer, op);
}

struct walk {
    struct trail *trail;
    struct strand strand;
    struct hop hop;
    const struct code_line *previous, *previous_top;
    uint32_t argument; /* not 0: `previous_top` passed the value down to this operation, and has no row yet */
    bool is_in_setter; /* The function of the latest store has not been left. */
};

/* A row is major if it made or stored the value. Older stores only kept a copy. */
static bool is_major(const struct walk *w, uint32_t op, enum why_role role, const struct code_line *line)
{
    const struct strand *s = &w->strand;
    const bool is_named = !is_bulk(s->graph->graph, op);
    const bool is_watched = w->trail->is_close_up && !s->asides && !s->is_history;
    if (role == WHY_STORED)
        return !s->is_history && (is_named || !s->has_copy);
    if (role != WHY_PASSED)
        return is_named;
    return is_named && w->previous && w->previous->function != line->function && (is_watched || w->is_in_setter);
}

/* A call with a wrong argument may be one that should not have been made. */
static void argument_row_add(struct walk *w)
{
    const struct graph *g = w->strand.graph->graph;
    const uint32_t call = op_in_line(g, w->argument, w->previous_top->file, w->previous_top->line).op;
    trail_row_add(w->trail, &w->strand, WHY_PASSED, w->argument, w->previous_top, false);
    if (!w->strand.asides && op_decides(w->strand.graph, g->op[call].control))
        trail_lead_add(w->trail, LEAD_GUARDS, strand_aside(strand_plain(w->strand), 1), g->op[call].control);
}

/* Adds the lines of the top function that only called others. Returns whether the operation begins a line there. */
static bool top_rows_add(struct walk *w, uint32_t op, const struct calls *calls)
{
    if (!w->hop.top || w->hop.top > calls->depth)
        return false;

    const struct code_line *top = calls->level[w->hop.top - 1].line;
    const bool is_at_top = w->hop.top == calls->depth;
    const bool is_new = !w->previous_top || !lines_are_equal(top, w->previous_top);
    const bool begins_line = is_at_top && (is_new || w->argument);
    if (w->argument && (is_new || is_at_top))
        argument_row_add(w);
    if (is_new || is_at_top)
        w->argument = !is_at_top && !w->previous_top ? op : 0;
    if (is_new && !is_at_top && w->previous_top)
        trail_row_add(w->trail, &w->strand, WHY_COMPUTED, op, top, w->trail->has_obstacle);
    w->previous_top = top;
    return begins_line;
}

static void rows_add(struct walk *w, uint32_t op, enum why_role role, const struct calls *calls)
{
    struct strand *s = &w->strand;
    const struct code_line *line = calls->level[calls->depth - 1].line;
    const bool is_named = !is_bulk(s->graph->graph, op);
    const bool is_top = is_named && top_rows_add(w, op, calls);

    /* The first row is the statement that made the value, and not a later copy. */
    if (is_top || is_major(w, op, role, line))
        trail_row_add(w->trail, s, role, op, line, !is_named && !s->turn);
    else if (role == WHY_STORED || (is_named && (!w->previous || !lines_are_equal(line, w->previous))))
        trail_row_add(w->trail, s, role, op, line, true);
    if (!trail_is_in_codec(w->trail, s, op))
        asides_add(w->trail, *s, op);

    s->has_copy |= role == WHY_STORED;
    if (role == WHY_STORED || (w->previous && w->previous->function != line->function))
        w->is_in_setter = role == WHY_STORED && !s->is_history;
    if (line_is_statement(s->graph->graph, op, line))
        w->previous = line;
}

/* The leads for a field that the graph alone does not explain. */
static void field_leads_add(struct trail *t, struct strand s, uint32_t op)
{
    const struct graph *g = s.graph->graph;
    const struct op *o = &g->op[op];
    if (!t->memory || o->kind != OP_MOVE || !(o->flags & OP_LOADS) || !op_accesses_field(g, op))
        return;
    const uint32_t string = namer_string_of(s.graph->namer, op);
    if ((string && string != op) || is_looked_up(g, o))
        return;

    /* A library keeps the size of a map, and no operation shows its changes. */
    const bool is_unexplained = (!o->input[0] && g->from) || namer_is_map_size(s.graph->namer, op);
    const bool is_link = !string && namer_is_pointer(s.graph->namer, op);
    if (is_unexplained && !is_link && !(o->flags & OP_ON_STACK)) {
        struct strand earlier = strand_plain(s);
        if (!s.is_unwanted && trail_end_has_changed(t, &s, op)) /* Nothing else leads out of the window. */
            earlier.turn = earlier.asides = 0;
        trail_lead_add(t, LEAD_EARLIER, earlier, op);
    }
    t->is_open |= s.is_unwanted && !is_link && !o->input[0] && g->from;
    if (s.is_unwanted && !is_link && (!t->has_obstacle || s.period.until || load_is_of_state(g, op)))
        trail_lead_add(t, LEAD_OBSTACLES, s, op);
}

/* The load of the map in which a library looked this value up; or 0. */
static uint32_t searched_map(const struct why_graph *wg, uint32_t op)
{
    const struct graph *g = wg->graph;
    const uint32_t input = g->op[op].input[0];
    if (input == LABEL_OP(input) && g->op[input].kind != OP_CALL)
        return 0;

    uint32_t call = op;
    while (call > g->op[op].frame && op - call < LINE_OPS && g->op[call].kind != OP_CALL)
        call--;
    const struct code_line *line = g->op[call].kind == OP_CALL ? why_line_of(wg, call) : NULL;
    uint32_t ops[LINE_OPS];
    for (size_t i = line ? line_ops(g, call, line, ops) : 0; i--;) {
        uint64_t address;
        const struct type *type = op_accesses_field(g, ops[i]) ? namer_field(wg->namer, ops[i], &address) : NULL;
        if (type && type->kind == TYPE_MAP)
            return ops[i];
    }
    return 0;
}

/* A call that takes a value apart into the bytes of a buffer, or puts it together, is part of a codec. */
static void codecs_mark(struct walk *w)
{
    const struct graph *g = w->strand.graph->graph;
    for (size_t i = 0; i < w->hop.ops; i++) {
        const struct op *o = &g->op[w->hop.op[i]];
        const bool is_on_wire = w->strand.crossed ? o->flags & OP_STORES : graph_op(g, o->input[0])->kind == OP_INPUT;
        const bool is_byte = graph_insn(g, w->hop.op[i])->operand[!(o->flags & OP_STORES)].size == 1;
        if (is_on_wire && is_byte && o->index)
            map_put(&w->trail->codecs, map_pair_key((uintptr_t)w->strand.graph, o->frame), w->trail);
    }
}

/* False: the strand ends in the hop. */
static bool hop_walk(struct walk *w)
{
    struct strand *s = &w->strand;
    struct calls calls;
    for (size_t i = 0; i < w->hop.ops; i++) {
        const uint32_t op = w->hop.op[i];
        const uint32_t guard = s->graph->graph->op[op].control;
        if (!trail_claim(w->trail, s, LEAD_VALUE, op))
            return false;
        calls_at(s->graph->graph, op, &calls);
        if (!calls.depth)
            continue;

        const bool is_constant = is_named_constant(s->graph, op, calls.level[calls.depth - 1].line);
        const enum why_role role = is_constant ? WHY_COMPUTED : role_of(s->graph, op);
        const uint32_t use = strand_use(w->trail, s);
        rows_add(w, op, role, &calls);
        field_leads_add(w->trail, *s, op);
        const uint32_t map = s->is_unwanted && !s->graph->graph->op[op].value ? searched_map(s->graph, op) : 0;
        if (map) { /* The map lacked the key, and the key itself is hardly wrong. */
            s->test = 0;
            trail_lead_add(w->trail, LEAD_OBSTACLES, *s, map);
            *s = strand_aside(strand_plain(*s), 2);
        }
        if (is_constant) {
            trail_lead_add(w->trail, LEAD_GUARDS, *s, guard);
            return false;
        }
        const struct lead *row = w->trail->lead[s->parent];
        const bool has_row = row->label == op && !row->is_done && !trail_is_in_codec(w->trail, s, op) &&
                             row->line == calls.level[calls.depth - 1].line;
        const bool is_current = !s->is_history && !is_bulk(s->graph->graph, op);
        if (has_row && is_current && op_decides(s->graph, guard) && is_chosen(s->graph->graph, op, use))
            trail_lead_add(w->trail, LEAD_GUARDS,
                           strand_aside(role == WHY_STORED ? strand_plain(*s) : *s, role == WHY_PASSED ? 2 : 1), guard);
    }
    if (w->argument)
        argument_row_add(w);
    return true;
}

static void local_obstacles_add(struct trail *t, struct strand s, const struct hop *h)
{
    const struct graph *g = s.graph->graph;
    const uint32_t constant = h->op[h->ops - 1];
    struct obstacles found;
    uint32_t use = s.test;
    for (size_t i = 0; g->op[use].frame != g->op[constant].frame; i++)
        use = h->op[i];
    obstacles_of_local(&found, s.graph, constant, use);
    trail_obstacles_add(t, s, &found);
}

/* The field got its only value near the start of the run, as an id does. */
static bool is_setting(const struct graph *g, uint32_t store, uint32_t load)
{
    const struct op *o = &g->op[store];
    const bool is_first = o->kind != OP_COMPUTE && !op_changes_state(g, o->input[1]);
    return !g->from && store && store < load / SETUP_SHARE &&
           (o->kind == OP_CALL || (op_changes_state(g, store) && is_first));
}

void trail_value_follow(struct trail *t, struct strand s, uint32_t label)
{
    const struct graph *g = s.graph->graph;
    const struct strand start = s;
    struct walk w = {t, .strand = s};
    if (graph_op(g, label)->kind == OP_INPUT) {
        input_follow(t, s, label);
        return;
    }
    const uint32_t use = strand_use(t, &s);
    if (is_outdated(s.graph, label, use))
        return;
    hop_find(s.graph, label, &w.hop);
    codecs_mark(&w);
    if (!hop_walk(&w))
        return;

    s = w.strand;
    uint32_t copied = w.hop.next;
    while (graph_op(g, copied)->kind == OP_COPY)
        copied = graph_op(g, copied)->input[0];
    if (graph_op(g, copied)->kind == OP_INPUT)
        input_describe(t, &s, copied);
    const uint32_t origin = w.hop.op[w.hop.ops - 1];
    const bool is_initial = g->op[origin].kind == OP_CONSTANT && use && !is_chosen(g, origin, use);
    const bool is_allocated = g->op[origin].kind == OP_CALL && namer_is_pointer(s.graph->namer, w.hop.op[0]);
    if (s.is_unwanted && g->op[origin].kind == OP_CONSTANT)
        local_obstacles_add(t, start, &w.hop);
    if (g->op[origin].kind == OP_CALL)
        callbacks_follow(t, s, origin);
    if (is_initial || is_allocated)
        s = strand_plain(s);
    if (!LABEL_OP(w.hop.next))
        origin_follow(t, strand_aside(s, is_allocated || is_initial ? 2 : 0), origin);
    if (is_setting(g, LABEL_OP(w.hop.next), origin) && !t->is_close_up) {
        s = strand_aside(strand_plain(s), 2);
    } else if (op_changes_state(g, label) && !is_bulk(g, LABEL_OP(label)) && !s.is_history && !s.is_unwanted) {
        s = strand_aside(s, 1);
        s.is_history = true;
    } else if (s.is_unwanted && load_is_of_state(g, origin) && w.hop.next == g->op[origin].input[0]) {
        s.turn++;
        s.asides++;
        s.is_unwanted = false;
    }
    if (!is_outdated(s.graph, w.hop.next, origin))
        trail_lead_add(t, LEAD_VALUE, s, w.hop.next);
}
