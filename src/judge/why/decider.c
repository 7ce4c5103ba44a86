#include "why/decider.h"

#include <assert.h>
#include <sys/param.h>

#include "source/syntax.h"
#include "why/not.h"
#include "why/trail.h"

/* These bound the work. A condition with three unoptimized getters has about 60 operations. */
#define SLICE_OPS 400
#define GUARDS 64

struct search {
    struct why_graph *graph;
    const struct origin *node;
    enum anchor_field field;
    unsigned own; /* the fields that belong to the written one */
    uint32_t statement;
    struct calls calls;
    unsigned used[CALLS_DEPTH]; /* the fields that each call has used, outside the next call of the stack */
    size_t level;               /* in `calls`: the call in question */
    struct guard {
        uint32_t op;
        size_t level;
    } guard[GUARDS]; /* the nearest first */
    size_t guards;
    struct map operands; /* the sources of the values that say what to write, and where */
};

/* ---- slices ---- */

/* What a value was made of, inside the call in question. */
struct slice {
    struct slice_op {
        uint32_t op;
        bool is_indirect; /* It only chose a constant, such as a callee's `return 0`. */
    } item[SLICE_OPS];
    size_t count;
    uint32_t source[SLICE_OPS]; /* of the arguments, and of fields that are not Raft's state */
    size_t sources;
    bool reads_own, reads_field, reads_message, compares_numbers;
    unsigned others; /* fields of the state */
};

static size_t calls_in_common(const struct search *s, uint32_t op, struct calls *own)
{
    calls_at(s->graph->graph, op, own);
    return calls_shared(&s->calls, own);
}

static bool is_inside(const struct search *s, uint32_t op)
{
    struct calls own;
    return LABEL_OP(op) > s->calls.level[s->level].frame && calls_in_common(s, op, &own) > s->level;
}

static void slice_add(struct slice *out, uint32_t label, bool is_indirect)
{
    for (size_t i = 0; i < out->count; i++) {
        if (out->item[i].op == LABEL_OP(label))
            return;
    }
    if (LABEL_OP(label) && out->count < SLICE_OPS)
        out->item[out->count++] = (struct slice_op){LABEL_OP(label), is_indirect};
}

static void state_add(const struct search *s, struct slice *out, unsigned fields)
{
    if (fields & s->own) /* A pointer may lead to several fields. */
        out->reads_own = true;
    else
        out->others |= fields;
}

static unsigned fields_accessed(const struct search *s, uint32_t op)
{
    const struct op *o = &s->graph->graph->op[op], *write = &s->graph->graph->op[s->statement];
    const bool reads_target = o->flags & OP_LOADS && write->flags & OP_STORES && o->address == write->address;
    return reads_target ? s->own : state_accessed(s->graph, s->node, op);
}

static bool tests_pointer(const struct search *s, const struct op *o)
{
    return o->kind == OP_COMPARE && o->size == sizeof(uint64_t) && o->input[0] == LABEL_OP(o->input[0]) &&
           o->input[0] && namer_is_pointer(s->graph->namer, o->input[0]);
}

/* A given value is compared with a constant to find the kind of a message or an entry, or to check a size. A count of
 * votes has been computed in the call. */
static bool tests_kind(const struct search *s, uint32_t compare)
{
    const struct graph *g = s->graph->graph;
    const struct op *o = &g->op[compare];
    const bool has_constant = graph_insn(g, compare)->operand[1].place == INSN_IMMEDIATE && o->other;
    const uint32_t source = value_source(g, o->input[0], false);
    return has_constant && !(g->op[source].kind == OP_COMPUTE && is_inside(s, source));
}

static void inputs_add(const struct search *s, struct slice *out, struct slice_op at)
{
    const struct op *o = &s->graph->graph->op[at.op];
    const bool has_old_value = o->flags & OP_STORES && o->kind != OP_COMPUTE;
    slice_add(out, o->input[0], at.is_indirect);
    if (!has_old_value)
        slice_add(out, o->input[1], at.is_indirect);

    const bool was_chosen = o->kind == OP_CONSTANT || (o->kind == OP_BRANCH && at.is_indirect);
    if (was_chosen && s->graph->graph->op[o->control].kind == OP_BRANCH)
        slice_add(out, o->control, true);
    const uint32_t chooser = o->kind == OP_BRANCH ? branch_decider(s->graph, at.op) : 0;
    if (s->graph->graph->op[chooser].kind == OP_BRANCH)
        slice_add(out, chooser, true);
}

/* A decoder may have put the value together from several bytes. */
static bool is_from_input(const struct search *s, uint32_t op)
{
    struct slice slice = {0};
    slice_add(&slice, op, false);
    for (size_t i = 0; i < slice.count; i++) {
        const struct op *o = &s->graph->graph->op[slice.item[i].op];
        if (o->kind == OP_INPUT)
            return true;
        if (o->kind != OP_CONSTANT && !fields_accessed(s, slice.item[i].op))
            inputs_add(s, &slice, slice.item[i]);
    }
    return false;
}

static void slice_step(const struct search *s, struct slice *out, struct slice_op at)
{
    const struct graph *g = s->graph->graph;
    const struct op *o = &g->op[at.op];
    if (o->kind == OP_BRANCH && !op_decides(s->graph, at.op)) {
        slice_add(out, o->control, true);
        return;
    }

    const bool is_argument = !is_inside(s, at.op);
    const unsigned fields = at.op == s->statement ? 0 : fields_accessed(s, at.op);
    if (fields && (!is_argument || fields & s->own)) {
        state_add(s, out, fields);
        return;
    }
    const bool is_field =
        !is_argument && o->flags & OP_LOADS && op_accesses_field(g, at.op) && !is_inside(s, o->input[0]);
    if ((is_argument || is_field) && !at.is_indirect) {
        const uint32_t source = value_source(g, at.op, false);
        out->source[out->sources++] = source;
        out->reads_field |= is_field;
        out->reads_message |= is_field && is_from_input(s, source);
    }
    /* Optimized code computes the length of the log once for all inlined functions. */
    const bool may_be_shared = at.op > s->calls.level[s->level].frame && (o->kind == OP_MOVE || o->kind == OP_COMPUTE);
    if (is_argument && may_be_shared)
        inputs_add(s, out, (struct slice_op){at.op, true});
    if (is_argument || o->kind == OP_CALL || o->kind == OP_ENTER)
        return;

    state_add(s, out, state_read_by_library(s->graph, s->node, at.op));
    if (is_field || tests_pointer(s, o))
        return;
    if (o->kind == OP_COMPARE && !at.is_indirect)
        out->compares_numbers |= !op_tests_flag(o) && !tests_kind(s, at.op);
    inputs_add(s, out, at);
}

static void slice_read(const struct search *s, uint32_t label, struct slice *out)
{
    *out = (struct slice){0};
    slice_add(out, label, false);
    for (size_t i = 0; i < out->count; i++)
        slice_step(s, out, out->item[i]);
    assert(out->sources <= out->count);
}

/* ---- one call ---- */

/* The conditions of an inlined container are not the author's. */
static bool is_authors(const struct search *s, uint32_t branch)
{
    const struct graph *g = s->graph->graph;
    const struct code_line *line = why_line_of(s->graph, branch);
    if (!line || !op_decides(s->graph, branch))
        return false;
    return !code_is_inlined_library(g->code, graph_insn(g, branch)->pc) ||
           syntax_is_condition(code_text(g->code, line));
}

static void guards_list(struct search *s)
{
    struct calls own;
    for (uint32_t op = s->statement; op && s->guards < GUARDS; op = s->graph->graph->op[op].control) {
        const size_t shared = is_authors(s, op) ? calls_in_common(s, op, &own) : 0;
        if (shared)
            s->guard[s->guards++] = (struct guard){op, shared - 1};
    }
}

static void operands_add(struct search *s, const struct slice *from)
{
    for (size_t i = 0; i < from->sources; i++)
        map_put(&s->operands, from->source[i], s);
}

static void operands_find(struct search *s)
{
    struct slice slice;
    if (s->graph->graph->op[s->statement].kind != OP_BRANCH) {
        slice_read(s, s->statement, &slice);
        operands_add(s, &slice);
    }
    for (const struct guard *guard = s->guard; guard < s->guard + s->guards; guard++) {
        if (guard->level < s->level)
            continue;
        slice_read(s, guard->op, &slice);
        if (slice.reads_own || guard->level > s->level)
            operands_add(s, &slice);
    }
}

static bool guard_decides(const struct search *s, uint32_t branch)
{
    struct slice slice;
    slice_read(s, branch, &slice);
    if (slice.others || (slice.reads_own && slice.reads_message))
        return true;
    if (!slice.compares_numbers || op_is_loop_condition(s->graph->graph, branch))
        return false;
    for (size_t i = 0; i < slice.sources; i++) {
        if (!map_get(&s->operands, slice.source[i]))
            return true;
    }
    return false;
}

/* A vote or an entry is wrong because it is there. A commit index may also have a wrong value. */
static bool chooses_value(const struct search *s)
{
    struct slice slice;
    if (s->field != ANCHOR_COMMIT)
        return false;
    slice_read(s, s->statement, &slice);
    return slice.others || slice.reads_field;
}

static bool call_decides(struct search *s)
{
    operands_find(s);
    for (size_t i = 0; i < s->guards; i++) {
        if (s->guard[i].level == s->level && guard_decides(s, s->guard[i].op))
            return true;
    }
    return chooses_value(s);
}

/* ---- helpers ---- */

bool is_guarded_by_value(const struct graph *g, uint32_t op, uint32_t source, uint32_t since)
{
    for (uint32_t guard = g->op[op].control; guard > since; guard = g->op[guard].control) {
        for (size_t i = 0; i < 2 && g->op[guard].kind == OP_BRANCH; i++) {
            if (value_source(g, branch_operand(g, guard, i), false) == source)
                return true;
        }
    }
    return false;
}

static bool is_in_helper(const struct search *s, uint32_t op)
{
    struct calls own;
    return calls_in_common(s, op, &own) == s->level + 1 && own.depth > s->level + 1 &&
           line_is_statement(s->graph->graph, op, own.level[own.depth - 1].line);
}

/* Whether the node's state changed from the helper's call up to the test of its result. */
static bool helper_acts(const struct search *s, uint32_t in_helper, uint32_t test)
{
    struct calls own;
    calls_at(s->graph->graph, in_helper, &own);
    for (uint32_t op = own.level[s->level].op; op < test; op++) {
        const struct op *o = &s->graph->graph->op[op];
        const bool stores = o->flags & OP_STORES || (o->kind == OP_TOUCH && o->value != o->other);
        if (stores && state_accessed(s->graph, s->node, op))
            return true;
    }
    return false;
}

/* A function whose result is compared with a number is a getter, and a function that acts returns an error code. */
static uint32_t predicate_in(const struct search *s, const struct slice *slice)
{
    for (size_t i = 0; i < slice->count; i++) {
        const uint32_t op = slice->item[i].op;
        const struct op *o = &s->graph->graph->op[op];
        if ((o->kind == OP_COMPARE || o->kind == OP_CONSTANT) && is_in_helper(s, op))
            return helper_acts(s, op, slice->item->op) ? 0 : op;
        if (o->kind == OP_COMPARE && !op_tests_flag(o))
            break;
    }
    return 0;
}

/* A function such as `last_index()` only reads the node's state. */
static uint32_t commit_helper(const struct search *s)
{
    struct slice slice;
    const uint32_t value = value_source(s->graph->graph, s->statement, true);
    if (s->field != ANCHOR_COMMIT || !is_in_helper(s, value))
        return 0;
    slice_read(s, value, &slice);
    return slice.others ? 0 : value;
}

/* A function that counts the replicas of an index is no getter: its result depends on a test of that index. */
static uint32_t counter_find(const struct search *s)
{
    const struct graph *g = s->graph->graph;
    const uint32_t index = value_source(g, s->statement, false);
    for (size_t i = 0; s->field == ANCHOR_COMMIT && i < s->guards; i++) {
        for (size_t side = 0; side < 2 && s->guard[i].level == s->level; side++) {
            const uint32_t count = value_source(g, branch_operand(g, s->guard[i].op, side), false);
            const bool is_counted = g->op[count].kind == OP_COMPUTE && is_in_helper(s, count);
            if (is_counted && is_guarded_by_value(g, count, index, g->op[count].frame))
                return count;
        }
    }
    return 0;
}

/* A predicate about the premise comes first. A faulty one may not read the premise, so the nearest is next, unless
 * it is a getter such as is_leader(), or reports that a call has not failed. */
static uint32_t predicate_find(const struct search *s, enum anchor_field premise)
{
    struct slice slice;
    uint32_t nearest = 0;
    for (size_t i = 0; i < s->guards; i++) {
        if (s->guard[i].level != s->level)
            continue;
        slice_read(s, s->guard[i].op, &slice);
        const uint32_t predicate = predicate_in(s, &slice);
        const unsigned fields = slice.others | (slice.reads_own ? s->own : 0);
        if (predicate && fields & FIELD_BIT(premise))
            return predicate;
        const struct op *result = &s->graph->graph->op[predicate];
        const bool has_just_agreed = !fields && result->kind == OP_CONSTANT && result->value == 1;
        if (!nearest && !slice.reads_own && (slice.reads_field || has_just_agreed))
            nearest = predicate;
    }
    return nearest;
}

/* ---- the stack ---- */

/* An event loop does not use the state itself, though the handlers that it called earlier did. */
static void uses_find(struct search *s)
{
    const struct graph *g = s->graph->graph;
    struct calls own;
    bool is_before_input = false;
    for (uint32_t op = s->statement; op && s->statement - op < STEP_OPS; op--) {
        is_before_input |= g->op[op].kind == OP_INPUT;
        const unsigned fields = state_accessed(s->graph, s->node, op);
        const size_t shared =
            fields ? calls_in_common(s, g->op[op].kind == OP_TOUCH ? g->op[op].control : op, &own) : 0;
        if (!shared)
            continue;
        const bool is_earlier_round = shared < MIN(own.depth, s->calls.depth) &&
                                      own.level[shared].line->function == s->calls.level[shared].line->function;
        const bool is_earlier_step = shared < own.depth && is_before_input;
        if (!is_earlier_round && !is_earlier_step)
            s->used[shared - 1] |= fields;
    }
}

/* The calls further out only read and decode messages, or wait for them. */
static size_t outermost_user(const struct search *s)
{
    size_t level = 0;
    while (s->node && level + 1 < s->calls.depth && !s->used[level])
        level++;
    return level;
}

/* False: the statement has no line. */
static bool search_init(struct search *s, struct why_graph *g, const struct origin *node, enum anchor_field field,
                        uint32_t statement)
{
    assert(field < ANCHOR_FIELDS && statement < g->graph->ops);
    const unsigned of_log = FIELD_BIT(ANCHOR_LOG) | FIELD_BIT(ANCHOR_SNAPSHOT);
    *s = (struct search){g, node, field, FIELD_BIT(field) & of_log ? of_log : FIELD_BIT(field), .statement = statement};
    calls_at(g->graph, statement, &s->calls);
    uses_find(s);
    return s->calls.depth > 0;
}

static size_t innermost_user(const struct search *s)
{
    const size_t outermost = outermost_user(s);
    size_t level = s->calls.depth - 1;
    while (s->node && level > outermost && !(s->used[level] & ~s->own))
        level--;
    return level;
}

struct call_level decider_user(struct why_graph *g, const struct origin *node, enum anchor_field field,
                               uint32_t statement)
{
    struct search s;
    return search_init(&s, g, node, field, statement) ? s.calls.level[innermost_user(&s)] : (struct call_level){0};
}

struct decider decider_find(struct why_graph *g, const struct origin *node, enum anchor_field field, uint32_t statement,
                            enum anchor_field premise)
{
    struct search s;
    if (!search_init(&s, g, node, field, statement))
        return (struct decider){0};

    const size_t outermost = outermost_user(&s);
    bool has_decided = false;
    guards_list(&s);
    for (s.level = s.calls.depth; !has_decided && s.level > outermost;) {
        s.level--;
        has_decided = call_decides(&s);
    }
    map_fini(&s.operands);
    if (!has_decided)
        s.level = innermost_user(&s);
    const uint32_t helper = commit_helper(&s) ?: counter_find(&s) ?: predicate_find(&s, premise);
    struct decider found = {s.calls.level[s.level], s.calls.depth - 1 - s.level, .has_decided = has_decided};
    if (helper) {
        calls_at(g->graph, helper, &s.calls);
        assert(s.level + 1 < s.calls.depth);
        found.helper = s.calls.level[s.level + 1];
    }
    return found;
}
