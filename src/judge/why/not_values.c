/* What the branches of a graph tested. */
#include "util/text.h"
#include "why/not.h"

#define OPERANDS_MOST 64   /* operations that are searched for the fields of one test */
#define LOOP_OPS_MOST 2000 /* A loop reads its collection before its first round. */
#define GUARDS_MOST 12

bool op_accesses_field(const struct graph *g, uint32_t op)
{
    const struct op *o = graph_op(g, op);
    if (!(o->flags & (OP_LOADS | OP_STORES)) || o->kind == OP_COPY)
        return false;
    const uint32_t caller = g->op[o->frame].frame;
    return !(o->flags & OP_ON_STACK) ||
           (o->base && caller && o->address > g->op[o->frame].address && !insn_uses_frame(graph_insn(g, op)));
}

uint64_t op_object(const struct graph *g, uint32_t op)
{
    return graph_op(g, op)->address - (uint64_t)graph_insn(g, op)->displacement;
}

/* Unoptimized code masks a flag before it tests it. */
static bool is_copy(const struct graph *g, const struct op *o)
{
    if (o->kind == OP_COMPUTE)
        return !o->input[1] && o->size == 1 && graph_op(g, o->input[0])->kind != OP_COMPARE;
    return o->kind == OP_MOVE || o->kind == OP_COPY || o->kind == OP_RETURN;
}

uint32_t value_source(const struct graph *g, uint32_t label, bool ends_at_field)
{
    uint32_t op = LABEL_OP(label);
    while (is_copy(g, &g->op[op]) && LABEL_OP(g->op[op].input[0])) {
        const struct op *from = graph_op(g, g->op[op].input[0]);
        const bool is_result = g->op[op].flags & OP_ON_STACK && from->frame >= g->op[op].frame;
        if (ends_at_field && g->op[op].flags & OP_LOADS && op_accesses_field(g, op) && !is_result)
            break;
        op = LABEL_OP(g->op[op].input[0]);
    }
    return op;
}

uint32_t branch_operand(const struct graph *g, uint32_t branch, size_t which)
{
    const struct op *test = graph_op(g, g->op[branch].input[0]);
    if (test->kind == OP_COMPARE)
        return test->input[which];
    if (which || graph_insn(g, branch)->kind == INSN_BRANCH)
        return which ? 0 : g->op[branch].input[0];
    if (test->kind == OP_COMPUTE) /* An entry of a jump table is added to the table's address. */
        test = graph_op(g, value_source(g, test->input[graph_op(g, test->input[1])->index != 0], true));
    return test->index ?: g->op[branch].index;
}

uint32_t branch_decider(const struct why_graph *wg, uint32_t branch)
{
    const struct graph *g = wg->graph;
    const uint32_t tested = branch_operand(g, branch, 0), other = branch_operand(g, branch, 1);
    const uint32_t source = value_source(g, tested, true);
    const struct op *made = &g->op[source];
    if (source < g->op[branch].frame || (other && other != tested))
        return 0;
    if (made->kind == OP_COMPUTE && graph_op(g, made->input[0])->kind == OP_COMPARE)
        return LABEL_OP(made->input[0]);
    if (made->kind != OP_CONSTANT)
        return 0;

    /* Optimized code sets the result first, and then branches to the return. */
    uint32_t decider = made->control;
    for (uint32_t op = source; made->frame != g->op[branch].frame && g->op[op].frame == made->frame; op++)
        decider = op_decides(wg, op) && op - source < GUARDS_MOST && !code_program(g->code)->go ? op : decider;
    return decider != g->op[branch].control && op_decides(wg, decider) ? decider : 0;
}

static size_t operand_fields(const struct graph *g, uint32_t op, uint32_t out[TESTED_MOST], size_t count)
{
    uint32_t todo[OPERANDS_MOST] = {op};
    for (size_t at = 0, todos = 1; at < todos && count < TESTED_MOST; at++) {
        const uint32_t source = value_source(g, todo[at], true);
        const struct op *o = &g->op[source];
        if (!source || todos + 2 > OPERANDS_MOST)
            continue;
        if (o->kind == OP_BRANCH) {
            todo[todos++] = branch_operand(g, source, 0);
            todo[todos++] = branch_operand(g, source, 1);
        } else if (o->flags & OP_LOADS && op_accesses_field(g, source)) {
            out[count++] = source;
        } else if (o->kind == OP_CONSTANT && o->frame > g->op[op].frame) {
            todo[todos++] = o->control;
        } else if (o->kind == OP_COMPARE || o->kind == OP_COMPUTE || o->kind == OP_SELECT) {
            todo[todos++] = o->input[0];
            todo[todos++] = o->input[1];
        }
    }
    return count;
}

size_t fields_tested(const struct graph *g, uint32_t op, bool with_guards, uint32_t out[TESTED_MOST])
{
    size_t count = operand_fields(g, op, out, 0);
    for (size_t i = 0; with_guards && i < GUARDS_MOST; i++) {
        const uint32_t guard = g->op[op].control;
        const bool is_earlier_round = g->op[guard].value < graph_insn(g, guard)->pc;
        if (g->op[guard].kind != OP_BRANCH || (is_earlier_round && count))
            break;
        op = guard;
        count = operand_fields(g, op, out, count);
    }
    return count;
}

uint32_t line_field_find(const struct why_graph *wg, uint32_t op, const struct code_line *line, const char *member)
{
    const struct graph *g = wg->graph;
    const uint32_t last = op_in_line(g, op, line->file, line->line).op;
    for (op = last; op > g->op[last].frame && last - op < LOOP_OPS_MOST; op--) {
        char name[FIELD_NAME];
        const bool is_on_line = g->op[op].frame == g->op[last].frame && op_line_at(g, op, line->file, line->line);
        if (!is_on_line || !op_accesses_field(g, op) || !namer_location(wg->namer, op, name, sizeof name))
            continue;

        const uint32_t string = namer_string_of(wg->namer, op);
        const bool is_inside = namer_is_map_size(wg->namer, op) || (string && string != op);
        const char *own = field_member(name);
        name[own - name + strcspn(own, "[")] = '\0';
        const char *text = code_text(g->code, line);
        if (!is_inside && (member ? text_is(own, member) : own > name && word_next(text, text, own)))
            return op;
    }
    return 0;
}
