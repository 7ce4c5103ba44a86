/* Where did this value come from? This file grows the tree and makes the rows. */
#include "why/trail.h"

#include <stdlib.h>

#include "program/owner.h"
#include "source/syntax.h"
#include "util/alloc.h"
#include "util/text.h"
#include "why/anchors.h"
#include "why/placement.h"
#include "why/request.h"

#define SCREEN_LINES 31 /* With the title, the notes and the next commands, an answer has 40. */
#define BRIEF_LINES 12
#define ALL_LINES 400
#define ASIDES_MOST 8
#define ASIDES_SHOWN 4 /* A row that is further from the question is noise, even if the screen has room. */
#define DETAIL_TURNS 2 /* The decisions of a chain come so much before the values between them, */
#define PLAIN_TURNS 4  /* and before what only happened on the way. */
#define FOLDED_TURNS 100
#define START_MARGIN 1000 /* operations of the step that sends the first message */

struct strand strand_aside(struct strand s, unsigned steps)
{
    s.crossed = WHY_RAN;
    if (s.is_unwanted) {
        s.turn += steps;
        return s;
    }
    s.asides = s.asides + steps < ASIDES_MOST ? s.asides + steps : ASIDES_MOST;
    s.turn += steps ? 1u << (s.asides - 1) : 0;
    return s;
}

struct strand strand_plain(struct strand s)
{
    s.turn += s.is_unwanted ? PLAIN_TURNS : 0;
    s.is_unwanted = false;
    return s;
}

static struct lead *lead_make(struct trail *t, enum lead_kind kind, struct strand s, uint32_t label)
{
    struct lead *l = xmalloc(sizeof *l);
    *l = (struct lead){kind, s, .label = label, .number = t->leads, .rank = s.asides};
    size_t *link = t->leads ? &t->lead[s.parent]->first_child : &l->sibling;
    while (*link)
        link = &t->lead[*link]->sibling;
    *link = l->number;
    *ARRAY_ADD(t->lead, t->leads) = l;
    return l;
}

void trail_lead_add(struct trail *t, enum lead_kind kind, struct strand s, uint32_t label)
{
    const bool is_setting =
        s.graph == t->lead[0]->at.graph && LABEL_OP(label) < t->first_message && (s.asides || s.has_copy);
    if (is_setting)
        s = strand_aside(s, 2);
    if (kind == LEAD_VALUE && s.graph == t->lead[0]->at.graph && request_has_sent(s.graph, label, &t->request))
        s = strand_aside(s, ASIDES_SHOWN);
    if (LABEL_OP(label) && t->leads < TRAIL_LEADS)
        lead_make(t, kind, s, label);
}

static const struct lead *row_above(const struct trail *t, const struct strand *s)
{
    const struct lead *l = t->lead[s->parent];
    while (l->number && l->kind != LEAD_ROW)
        l = t->lead[l->at.parent];
    return l;
}

uint32_t strand_use(const struct trail *t, const struct strand *s)
{
    const struct lead *l = row_above(t, s);
    return l->at.graph == s->graph ? LABEL_OP(l->label) : 0;
}

bool trail_is_in_codec(const struct trail *t, const struct strand *s, uint32_t op)
{
    return !t->is_close_up && map_get(&t->codecs, map_pair_key((uintptr_t)s->graph, s->graph->graph->op[op].frame));
}

bool trail_is_bound(const struct trail *t, const struct strand *s, uint32_t branch)
{
    const struct op *op = s->graph->graph->op;
    return t->bound && s->graph == t->lead[0]->at.graph && op[branch].insn == op[t->bound].insn;
}

bool trail_is_of_test(const struct trail *t, const struct code_line *line)
{
    return line->file == t->test_file || code_is_of_test(line->file, line->function);
}

/* A test's helpers and a message's encoders only pass on what the nodes decided. */
static bool is_folded(const struct trail *t, const struct strand *s, uint32_t op, const struct code_line *line)
{
    if (!line || !s->parent || t->is_close_up)
        return false;
    return (t->folds_tests && trail_is_of_test(t, line)) || trail_is_in_codec(t, s, op);
}

/* Go gives a comparison the line of an earlier statement that loaded the same field. Its branch has the right line. */
static const struct code_line *row_line(const struct trail *t, const struct strand *s, uint32_t op,
                                        const struct code_line *line)
{
    const struct op *o = &s->graph->graph->op[op];
    const struct op *use = &s->graph->graph->op[strand_use(t, s)];
    const bool is_its_test =
        use->kind == OP_BRANCH ? use->input[0] == op : use->kind == OP_COMPARE && use->insn == o->insn;
    const struct code_line *tested = is_its_test ? row_above(t, s)->line : NULL;
    line = line ?: why_line_of(s->graph, op);
    return line && tested && tested->function == line->function ? tested : line;
}

/* Whether the operation sets or tests a truth value. */
static bool is_flag(const struct graph *g, const struct op *o)
{
    if (o->kind == OP_BRANCH)
        return graph_op(g, o->input[0])->size == 1;
    return o->kind == OP_CONSTANT && o->size == 1;
}

struct lead *trail_row_add(struct trail *t, struct strand *s, enum why_role role, uint32_t op,
                           const struct code_line *line, bool is_minor)
{
    struct lead *l = lead_make(t, LEAD_ROW, *s, op);
    const struct op *o = &s->graph->graph->op[op];
    const bool is_load = role == WHY_PASSED && (o->flags & (OP_LOADS | OP_ON_STACK)) == OP_LOADS;
    is_minor |= t->has_obstacle && !s->crossed &&
                (role == WHY_PASSED || o->kind == OP_COPY || (role == WHY_STORED && o->flags & OP_ON_STACK));
    const bool is_far = !t->is_close_up && (s->asides || s->is_history || s->is_unwanted);
    is_minor |= is_far && role == WHY_PASSED && !is_load;
    l->at = is_minor ? strand_aside(strand_plain(*s), MINOR_ASIDES) : *s;
    l->line = row_line(t, s, op, line);
    l->is_folded = is_folded(t, s, op, l->line);
    l->at.turn += l->is_folded ? FOLDED_TURNS : 0;
    l->role = s->crossed && !is_minor && !l->is_folded ? s->crossed : role;
    l->is_minor = is_minor;
    l->is_done = !line_is_statement(s->graph->graph, op, l->line) ||
                 !placement_holds(s->graph, role, op, l->line, strand_use(t, s));
    l->rank = role == WHY_GUARDED ? ASIDES_MOST : l->rank;
    s->parent = t->leads - 1;
    const bool is_detail =
        s->is_unwanted && t->has_obstacle && (role == WHY_STORED || role == WHY_COMPUTED) && o->kind != OP_CONSTANT;
    l->at.turn += is_detail ? DETAIL_TURNS : 0;
    if (l->is_done || is_minor || l->is_folded || is_detail)
        return l;

    /* No line is shown twice, so a repeated line takes no turn. The rest of the strand will repeat others too. */
    const struct lead *known = map_get(&t->firsts, line_key(l->line));
    if (!known || known->at.turn > s->turn) {
        map_put(&t->firsts, line_key(l->line), l);
        /* A load says little without the store before it, and so does a flag without its guard. Both share a turn. */
        s->turn += is_load || is_flag(s->graph->graph, o) ? 0 : 1u << s->asides;
    } else if (role == WHY_STORED && graph_op(known->at.graph->graph, known->label)->visit != o->visit) {
        *s = strand_aside(*s, 1);
    } else if (role == WHY_GUARDED && !s->is_unwanted &&
               graph_op(known->at.graph->graph, known->label)->frame != o->frame) {
        *s = strand_aside(*s, 2); /* The row has the values of another call. */
    }
    s->crossed = WHY_RAN;
    return l;
}

bool trail_claim(struct trail *t, const struct strand *s, enum lead_kind kind, uint64_t what)
{
    const uint64_t key = map_pair_key((uintptr_t)s->graph + kind, what);
    if (map_get(&t->followed, key))
        return false;
    map_put(&t->followed, key, t);
    return true;
}

static bool is_operand(const struct graph *g, uint32_t op)
{
    const struct op *o = &g->op[op];
    const struct insn *i = graph_insn(g, op);
    const bool is_replaced = i->operand[0].is_written && i->operand[1].is_written && !(o->flags & OP_STORES);
    return (o->kind == OP_MOVE || o->kind == OP_COMPUTE || o->kind == OP_SELECT) && o->input[0] && !is_replaced;
}

/* If a line computes with numbers, its pointers only lead to them. */
void trail_line_follow(struct trail *t, struct strand s, uint32_t op, const struct code_line *line)
{
    const struct graph *g = s.graph->graph;
    uint32_t ops[LINE_OPS], pointer[LINE_OPS];
    const size_t count = line_ops(g, op, line, ops), known = t->leads;
    size_t pointers = 0;
    for (size_t i = 0; i < count; i++) {
        const struct op *o = &g->op[ops[i]];
        if (g->op[op].kind == OP_BRANCH) { /* Its tests lead to all operands that mattered. */
            const bool is_test = op_decides(s.graph, ops[i]) && !trail_is_bound(t, &s, ops[i]);
            if (ops[i] == op || (is_test && !branch_is_outvoted(s.graph, ops[i], op)))
                trail_lead_add(t, LEAD_VALUE, s, o->input[0]);
            continue;
        }
        bool is_base = false;
        for (size_t later = i + 1; later < count; later++)
            is_base |= g->op[ops[later]].base == ops[i];
        if (op_decides(s.graph, ops[i]))
            trail_lead_add(t, LEAD_VALUE, s, o->input[0]);
        if (!is_operand(g, ops[i]) || is_base)
            continue;

        /* A line also has the spills of other variables. */
        const bool is_doubtful = o->flags & OP_ON_STACK && !placement_names(s.graph, ops[i], line);
        if (is_doubtful && (g->op[op].kind != OP_CALL || o->flags & OP_STORES))
            continue;
        if (namer_is_pointer(s.graph->namer, ops[i]))
            pointer[pointers++] = ops[i];
        else
            trail_lead_add(t, LEAD_VALUE, strand_aside(s, is_doubtful), ops[i]);
    }
    const unsigned steps = t->leads > known && g->op[op].kind != OP_CALL ? ASIDES_SHOWN + 1 : 1;
    for (size_t i = 0; i < pointers; i++)
        trail_lead_add(t, LEAD_VALUE, strand_aside(strand_plain(s), steps), pointer[i]);
}

/* ---- rows ---- */

static struct lead *lead_next(const struct trail *t)
{
    struct lead *next = NULL;
    for (size_t i = 0; i < t->leads; i++) {
        if (!t->lead[i]->is_done && (!next || t->lead[i]->at.turn < next->at.turn))
            next = t->lead[i];
    }
    return next;
}

static struct lead *row_of_line(const struct trail *t, const struct code_line *line)
{
    for (size_t i = 0; i < t->leads; i++) {
        if (t->lead[i]->is_shown && lines_are_equal(t->lead[i]->line, line))
            return t->lead[i];
    }
    return NULL;
}

static bool is_same_execution(const struct lead *a, const struct lead *b)
{
    if (a->at.graph != b->at.graph) /* A label has no meaning in another graph. */
        return false;

    uint32_t ops[LINE_OPS];
    const uint32_t earlier = a->label < b->label ? a->label : b->label;
    const uint32_t later = a->label < b->label ? b->label : a->label;
    for (size_t i = line_ops(a->at.graph->graph, later, a->line, ops); i--;) {
        if (ops[i] == earlier)
            return true;
    }
    return a->label == b->label;
}

static void row_make(struct lead *l)
{
    struct why_graph *g = l->at.graph;
    struct why_answer one = {0};
    uint32_t ops[LINE_OPS];
    l->row = *why_row_add(&one, g, l->role, l->label, l->line);
    why_answer_fini(&one);
    l->row.times = l->times;
    text_copy(l->remark ?: "", l->row.remark, sizeof l->row.remark);
    const uint32_t own = op_in_line(g->graph, l->label, l->line->file, l->line->line).op;
    for (size_t i = line_ops(g->graph, own, l->line, ops); i--;) {
        if (l->role == WHY_TURNED_AWAY && (!op_decides(g, ops[i]) || branch_is_outvoted(g, ops[i], own)))
            continue;
        /* A store before this one may only have cleared the struct. */
        if (g->graph->op[ops[i]].kind == OP_BRANCH ? op_decides(g, ops[i]) : !op_changes_state(g->graph, ops[i]))
            why_row_extend(&l->row, g, ops[i], l->line);
    }
}

/* Returns the lines that are left, which are negative if the row did not fit. */
static int row_show(const struct trail *t, struct lead *l, int room)
{
    struct lead *shown = row_of_line(t, l->line);
    l->earlier_row = t->answer->view == WHY_NOT ? (unsigned)why_row_number(t->answer, l->line) : 0;
    if (l->earlier_row)
        return room;
    if (!shown) {
        row_make(l);
        room -= why_row_height(&l->row);
        l->is_shown = room >= 0;
    } else if (is_same_execution(shown, l)) {
        struct why_row merged = shown->row;
        why_row_extend(&merged, l->at.graph, l->label, l->line);
        if (l->remark && !*merged.remark)
            text_copy(l->remark, merged.remark, sizeof merged.remark);
        room -= why_row_height(&merged) - why_row_height(&shown->row);
        if (room >= 0)
            shown->row = merged;
    }
    return room;
}

/* Depth first, so that the history of one value stays together. `above` is the nearest row that depends on it. */
static void rows_append(const struct trail *t, size_t lead, unsigned above)
{
    struct why_answer *a = t->answer;
    above = t->lead[lead]->earlier_row ?: above;
    if (t->lead[lead]->is_shown) {
        t->lead[lead]->row.parent = above;
        *ARRAY_ADD(a->row, a->rows) = t->lead[lead]->row;
        above = (unsigned)a->rows;
    }
    for (unsigned rank = 0; rank <= ASIDES_MOST; rank++) {
        for (size_t i = t->lead[lead]->first_child; i; i = t->lead[i]->sibling) {
            if (t->lead[i]->rank == rank)
                rows_append(t, i, above);
        }
    }
}

/* Before its first message, a node reads its id and its settings. */
static uint32_t first_message_find(const struct why_graph *g)
{
    const struct fact_anchor *anchor;
    for (size_t i = 0, count = g->graph->from ? 0 : anchors_list(g, &anchor); i < count; i++) {
        if (anchor[i].type)
            return anchor[i].moment.next > START_MARGIN ? anchor[i].moment.next - START_MARGIN : 0;
    }
    return 0;
}

static void start_add(struct trail *t, const struct why_start *start)
{
    struct strand s = {.graph = start->graph, .is_unwanted = start->is_unwanted && t->memory};
    uint32_t statement = LABEL_OP(start->statement);
    const bool has_polled = start->is_check && check_has_polled(s.graph->graph, statement);
    s.period.from = has_polled ? s.graph->graph->op[statement].frame : 0;
    t->first_message = first_message_find(s.graph);
    t->request = start->request;
    t->bound = start->bound;
    if (!start->obstacles && (start->values ? LABEL_OP(start->value[0]) : statement) < t->first_message)
        t->first_message = 0;
    lead_make(t, LEAD_VALUE, s, 0)->is_done = true;
    if (start->obstacles)
        trail_obstacles_add(t, s, start->obstacles);
    const struct strand of_question = s;
    if (start->line)
        trail_row_add(t, &s, WHY_RAN, statement, start->line, false)->is_done = false;
    for (size_t i = 0; i < start->values; i++)
        trail_lead_add(t, LEAD_VALUE, strand_aside(s, i > 1), start->value[i]);
    const bool has_values = start->values || (start->line && s.graph->graph->op[statement].kind == OP_BRANCH);
    if (start->line) {
        if (!start->is_decision)
            trail_line_follow(t, s, statement, start->line);
        statement = s.graph->graph->op[statement].control;
    }
    s.turn += has_values; /* A value that has the same guards shows them as its own. */
    if (has_values && !has_polled)
        s = strand_plain(s);
    trail_lead_add(t, LEAD_GUARDS, strand_aside(s, has_values && !has_polled), statement);
    trail_lead_add(t, LEAD_VALUE, strand_aside(strand_plain(of_question), 2), start->request.delivered);
    trail_lead_add(t, LEAD_VALUE, strand_aside(strand_plain(of_question), ASIDES_SHOWN),
                   s.graph->graph->op[start->bound].input[0]);
}

/* It would come before the statement that made the value, which must be the first row. */
static bool is_later_copy(const struct lead *l)
{
    return l->is_minor && l->at.turn == strand_aside((struct strand){0}, MINOR_ASIDES).turn;
}

/* False: rows were left out. */
static bool trail_grow(struct trail *t, int room)
{
    bool has_row = false;
    const struct why_graph *previous = NULL;
    for (struct lead *l; room >= 0 && (l = lead_next(t)); previous = l->at.graph) {
        if (previous && previous != l->at.graph) /* A lead may search all of its graph. */
            graph_rest(previous->graph);
        l->is_done = true;
        struct strand below = l->at;
        below.parent = l->number;
        const bool needs_no_test = t->has_obstacle || (t->has_waited && l->at.asides);
        const bool is_left_out = l->at.asides > ASIDES_SHOWN || (l->is_folded && needs_no_test);
        if (is_left_out && !l->at.graph->why->shows_all) {
            t->answer->is_cut = true;
            continue;
        }
        if (l->kind == LEAD_VALUE)
            trail_value_follow(t, below, l->label);
        else if (l->kind == LEAD_GUARDS)
            trail_guards_follow(t, l->at, l->label);
        else if (l->kind == LEAD_OBSTACLES)
            trail_obstacles_follow(t, below, l->label);
        else if (l->kind == LEAD_EARLIER)
            trail_earlier_follow(t, below, l->label);
        else if (!has_row || !is_later_copy(l))
            room = row_show(t, l, room);
        has_row |= l->is_shown;
    }
    return room >= 0 && t->leads < TRAIL_LEADS;
}

static void trail_fini(struct trail *t)
{
    for (size_t i = 0; i < t->leads; i++) {
        free(t->lead[i]->remark);
        free(t->lead[i]);
    }
    free(t->lead);
    map_fini(&t->followed);
    map_fini(&t->firsts);
    map_fini(&t->codecs);
}

/* Replaces an earlier attempt. */
static void trail_make(struct trail *t, const struct why_start *start, struct trail_memory *memory)
{
    struct why_answer *a = t->answer;
    a->notes = t->first_note;
    trail_fini(t);

    const struct why *w = start->graph->why;
    *t = (struct trail){
        .answer = a, .first_note = a->notes, .memory = w->is_brief ? NULL : memory, .stays_in_process = w->is_brief};
    t->is_close_up = t->must_cross = start->is_asked;
    const struct code_line *first = start->line ?: why_line_of(start->graph, start->statement);
    t->folds_tests = start->is_check || start->obstacles || (first && !code_is_of_test(first->file, first->function));
    if (start->is_check && start->line && code_program(start->graph->graph->code)->go)
        t->test_file = start->line->file;

    int room = w->is_brief ? BRIEF_LINES : SCREEN_LINES - 2 * (int)a->notes;
    for (size_t i = 0; i < a->rows; i++)
        room -= why_row_height(&a->row[i]);
    start_add(t, start);
    t->has_ended = trail_grow(t, w->shows_all ? ALL_LINES : room);
    a->is_cut |= !t->has_ended;
}

/* False: there is no wider graph, or it lacks the statement. */
static bool start_widen(struct why_start *start)
{
    const struct why_point point = why_point_of(start->graph->graph, start->statement);
    if (!start->is_check || start->values || !why_widen(start->graph))
        return false;

    struct why_graph *wide = why_graph_at(start->graph->why, point.process, point.event, &(struct drd_error){0});
    const uint32_t statement = wide ? why_point_find(wide->graph, &point) : 0;
    if (statement) {
        const struct why_point bound = why_point_of(start->graph->graph, start->bound);
        start->bound = start->bound ? why_point_find(wide->graph, &bound) : 0;
        start->graph = wide;
        start->statement = statement;
    }
    return statement != 0;
}

void why_trail(const struct why_start *start, struct why_answer *a)
{
    struct trail t = {.answer = a, .first_note = a->notes};
    struct trail_memory memory = {0};
    struct why_start own = *start;
    trail_make(&t, &own, &memory);
    if (t.is_open && start_widen(&own)) {
        map_free(&memory.obstacles);
        trail_make(&t, &own, &memory);
    }
    if (own.is_unwanted && !t.has_obstacle &&
        !t.has_waited) { /* Nothing was held up, so what did happen matters most. */
        own.is_unwanted = false;
        trail_make(&t, &own, &memory);
    }
    if (trail_ends_replay(&t))
        trail_make(&t, &own, &memory);

    rows_append(&t, 0, 0);
    if (t.memory && t.has_ended && !*a->history.field)
        trail_end_note(&t);
    trail_fini(&t);
    map_free(&memory.obstacles);
}

uint32_t why_maker(struct why_graph *g, uint32_t label)
{
    struct why_answer a = {0};
    struct trail t = {.answer = &a, .stays_in_process = true};
    const struct lead *first = NULL;
    start_add(&t, &(struct why_start){g, {label}, .values = 1});
    trail_grow(&t, BRIEF_LINES);
    for (size_t i = 0; i < t.leads && !first; i++)
        first = t.lead[i]->is_shown ? t.lead[i] : NULL;
    const uint32_t op = first ? op_in_line(g->graph, first->label, first->line->file, first->line->line).op : 0;
    trail_fini(&t);
    why_answer_fini(&a);
    return op;
}
