/* The branches that a compiler adds. */
#include "graph/namer_text.h"
#include "util/bytes.h"

enum { CALL = 0xe8, CALL_SIZE = 5, CALL_REACH = 96, GO_STACK_GUARD = 16, CANARY = 0x28 };

/* The first function that the code from here on calls, if it does so on this line; else "". */
static const char *first_callee(struct code *c, uint64_t pc, const struct code_line *line)
{
    uint8_t byte[CALL_REACH];
    const size_t size = code_read(c, pc, byte, sizeof byte);
    for (size_t at = 1; at + CALL_SIZE - 1 <= size; at++) {
        const bool is_indirect = at > 1 && byte[at - 2] == 0xff && byte[at - 1] == 0x15;
        uint64_t target = pc + at + 4 + (uint64_t)(int64_t)(int32_t)le32(byte + at);
        if (is_indirect)
            code_read(c, target, &target, sizeof target);
        const struct code_function *f = is_indirect || byte[at - 1] == CALL ? code_function_at(c, target) : NULL;
        const struct code_line *own;
        if (f && f->from == target)
            return !line || (code_lines_at(c, pc + at, &own) && own->line == line->line) ? f->symbol : "";
    }
    return "";
}

static bool may_call(struct code *c, const struct insn *branch, const struct code_line *line, const char *name)
{
    return strstr(first_callee(c, branch->pc + branch->length, line), name) ||
           strstr(first_callee(c, branch->target, line), name);
}

bool namer_is_bookkeeping(struct namer *n, uint32_t branch)
{
    struct code *c = n->g->code;
    const struct insn *jump = graph_insn(n->g, branch), *test = graph_insn(n->g, n->g->op[branch].input[0]);
    const bool has_memory = test->operand[0].place == INSN_MEMORY || test->operand[1].place == INSN_MEMORY;
    const bool is_absolute = has_memory && test->base == INSN_NO_REGISTER && test->index == INSN_NO_REGISTER;
    const struct code_line *line;
    if (jump->kind != INSN_BRANCH)
        return false;
    if (!code_lines_at(c, jump->pc, &line))
        line = NULL;
    if (!n->program->go) {
        const bool is_flag = has_memory && test->base == RSP && test->kind == INSN_TEST && test->immediate == 1;
        const char *text = is_flag && line ? code_text(c, line) : "";
        const bool is_condition = strstr(text, "if ") || strstr(text, "while ");
        if (is_flag && !is_condition)
            return may_call(c, jump, line, "drop_in_place") || may_call(c, jump, line, "drop_glue");
        return is_absolute && test->displacement == CANARY;
    }
    if (has_memory && test->base == R14 && test->displacement == GO_STACK_GUARD)
        return true;
    if (is_absolute && test->operand[0].size == 4 && !test->immediate)
        return may_call(c, jump, line, "gcWriteBarrier") || may_call(c, jump, line, "runtime.wb") ||
               may_call(c, jump, line, "runtime.typedmem");
    return line && may_call(c, jump, line, "runtime.growslice");
}
