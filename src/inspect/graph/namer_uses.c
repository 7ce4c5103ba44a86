/* Follows one value back through its copies. */
#include "graph/namer_parts.h"
#include "util/text.h"

unsigned op_access_size(const struct graph *g, uint32_t op)
{
    const struct insn *insn = graph_insn(g, op);
    for (const struct insn_operand *o = insn->operand; o < insn->operand + INSN_OPERANDS; o++)
        if (o->place == INSN_MEMORY && o->size < g->op[op].size)
            return o->size;
    return g->op[op].size;
}

uint32_t op_previous(const struct graph *g, uint32_t op)
{
    const uint32_t frame = g->op[op].frame;
    if (g->op[op].kind == OP_ENTER)
        return 0;
    for (unsigned steps = 0; op-- > frame && steps < SEARCH_MOST; steps++) {
        const struct op *o = &g->op[op];
        if (op == frame || (o->frame == frame && o->kind != OP_ENTER && o->kind < OP_COPY))
            return op;
        uint32_t callee = o->frame;
        while (callee > frame && g->op[callee].frame != frame)
            callee = g->op[callee].frame;
        if (callee > frame)
            op = callee;
    }
    return 0;
}

static bool has_result(const struct op *o)
{
    return o->size && (o->kind <= OP_SELECT || o->kind == OP_RETURN || o->kind == OP_COPY);
}

struct use use_of_result(const struct graph *g, uint32_t op)
{
    const struct op *o = &g->op[op];
    return (struct use){op, op, INSN_NO_REGISTER, has_result(o) ? o->size : 0, o->value};
}

static bool insn_writes(const struct insn *insn, unsigned reg)
{
    for (const struct insn_operand *o = insn->operand; o < insn->operand + INSN_OPERANDS; o++)
        if (o->place == INSN_REGISTER && o->is_written && o->reg == reg)
            return true;
    return false;
}

/* The register from which a computation read an input. Its operands and its inputs need not have the same order. */
static uint8_t input_register(const struct graph *g, uint32_t op, uint32_t label)
{
    const struct insn *insn = graph_insn(g, op);
    uint8_t reg[INSN_OPERANDS] = {insn->base, insn->index, INSN_NO_REGISTER};
    for (size_t i = 0; i < INSN_OPERANDS && insn->kind != INSN_ADDRESS; i++)
        reg[i] = insn->operand[i].place == INSN_REGISTER && insn->operand[i].is_read ? insn->operand[i].reg
                                                                                     : INSN_NO_REGISTER;
    const bool is_own_load = graph_op(g, label)->insn == g->op[op].insn && graph_op(g, label)->flags & OP_LOADS;
    for (size_t i = 0; i < INSN_OPERANDS && !is_own_load; i++)
        if (reg[i] < RIP &&
            (graph_op(g, label)->kind == OP_RETURN ? reg[i] == RAX : insn_writes(graph_insn(g, label), reg[i])))
            return reg[i];
    return INSN_NO_REGISTER;
}

struct use use_of_input(const struct graph *g, uint32_t op, unsigned input)
{
    const struct op *o = &g->op[op];
    const struct insn *insn = graph_insn(g, op);
    const struct insn_operand *from = &insn->operand[o->kind == OP_COMPARE ? input : insn->kind != INSN_PUSH];
    struct use u = {op, o->input[input], INSN_NO_REGISTER, o->size, input ? o->other : o->value};
    if (o->kind == OP_RETURN) {
        u.reg = RAX;
    } else if (o->kind == OP_COMPUTE) {
        const struct use made = use_of_result(g, u.label == LABEL_OP(u.label) ? u.label : 0);
        u = (struct use){op, u.label, input_register(g, op, u.label), made.size, made.value};
    } else if (o->kind == OP_SELECT) {
        from = &insn->operand[o->other != 0];
        u.reg = from->place == INSN_REGISTER ? from->reg : INSN_NO_REGISTER;
    } else if (o->kind != OP_COPY) {
        const bool is_whole = o->kind == OP_COMPARE || (!(o->flags & OP_LOADS) && o->size >= from->size);
        const bool is_swap = from->is_written && !(o->flags & OP_STORES);
        if (from->place == INSN_REGISTER && from->reg < RIP && is_whole)
            u.reg = is_swap ? input_register(g, op, u.label) : from->reg;
        if (from->place != INSN_IMMEDIATE && from->size && from->size < u.size)
            u.size = from->size;
    }
    return u;
}

uint32_t use_maker(const struct graph *g, const struct use *u)
{
    const struct op *o = graph_op(g, u->label);
    const bool is_exact = u->label == LABEL_OP(u->label) && has_result(o);
    return is_exact && !low_bytes(o->value ^ u->value, o->size < u->size ? o->size : u->size) ? u->label : 0;
}

/* Unoptimized Rust masks a bool whenever it moves one. */
static bool masks_bool(const struct graph *g, uint32_t op)
{
    enum { AND_AL = 0x24, GROUP = 0x80, AND_REGISTER = 0xe0 };
    const struct insn *insn = graph_insn(g, op);
    uint8_t end[3];
    if (g->op[op].size != 1 || insn->immediate != 1 ||
        code_read(g->code, insn->pc + insn->length - sizeof end, end, sizeof end) != sizeof end)
        return false;
    const bool is_and = insn->length == 2 ? end[1] == AND_AL : end[0] == GROUP && (end[1] & ~7) == AND_REGISTER;
    return is_and && (uint8_t)graph_op(g, g->op[op].input[0])->value == g->op[op].value;
}

bool use_back(const struct graph *g, struct use *u)
{
    const uint32_t maker = use_maker(g, u);
    if (!maker || g->op[maker].kind == OP_CONSTANT || (g->op[maker].kind == OP_COMPUTE && !masks_bool(g, maker)))
        return false;
    *u = use_of_input(g, maker, 0);
    return true;
}

/* These helpers of Go keep the registers of their callers. */
static bool keeps_registers(const struct graph *g, uint32_t call)
{
    static const char *const helpers[] = {"runtime.gcWriteBarrier", "gcWriteBarrier", "runtime.duff",
                                          "runtime.morestack", NULL};
    return text_starts_any(code_function_name(g->code, g->op[call].value), helpers);
}

uint32_t use_boundary(const struct graph *g, const struct use *u)
{
    uint32_t op = u->op;
    for (unsigned steps = 0; u->reg != INSN_NO_REGISTER && steps < COPIES_MOST && (op = op_previous(g, op)); steps++) {
        const struct op *o = &g->op[op];
        if (o->kind == OP_ENTER)
            return o->flags & OP_IS_RESUMED ? 0 : op;
        if (o->kind == OP_CALL && !keeps_registers(g, op))
            return op;
        if (op == LABEL_OP(u->label) || (o->insn != g->op[u->op].insn && insn_writes(graph_insn(g, op), u->reg)))
            break;
    }
    return 0;
}
