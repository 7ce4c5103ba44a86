#include "why/lines.h"

#include "source/syntax.h"
#include "util/text.h"

#define INTERLEAVED_MOST 24 /* operations of other lines that a compiler puts between two of one line */
#define CALLEES_MOST 200000 /* operations */

uint64_t line_key(const struct code_line *line)
{
    return map_pair_key((uintptr_t)line->file, line->line);
}

uint64_t op_task(const struct graph *g, uint32_t label)
{
    const struct op *o = graph_op(g, label);
    return o->kind == OP_ENTER ? o->value : g->op[o->frame].value;
}

static size_t own_lines(const struct graph *g, uint32_t op, const struct code_line **lines)
{
    return graph_op(g, op)->insn ? code_lines_at(g->code, graph_insn(g, op)->pc, lines) : 0;
}

/* Go gives some branches the line of an earlier statement. A comparison from an inlined function is not the condition
 * itself. */
size_t op_lines(const struct graph *g, uint32_t op, const struct code_line **lines)
{
    const struct op *o = graph_op(g, op);
    const struct op *test = graph_op(g, o->input[0]);
    const size_t count = own_lines(g, op, lines);
    if (o->kind != OP_BRANCH || test->kind != OP_COMPARE || test->frame != o->frame)
        return count;

    const struct code_line *tested = NULL;
    const size_t tested_count = own_lines(g, o->input[0], &tested);
    if (!tested_count || !tested->line)
        return count;
    if (count && (*lines)->line && (tested->function != (*lines)->function || tested->line < (*lines)->line))
        return count;
    *lines = tested;
    return tested_count;
}

void calls_at(const struct graph *g, uint32_t op, struct calls *out)
{
    size_t free = CALLS_DEPTH;
    for (op = LABEL_OP(op); op && free;) {
        const uint32_t frame = g->op[op].kind == OP_ENTER ? op : g->op[op].frame;
        const struct code_line *line = NULL;
        const size_t lines = op_lines(g, op, &line);
        for (size_t i = 0; i < lines && free; i++)
            out->level[--free] = (struct call_level){op, frame, &line[i]};
        op = g->op[frame].control;
    }
    out->depth = CALLS_DEPTH - free;
    memmove(out->level, out->level + free, out->depth * sizeof *out->level);
}

size_t calls_shared(const struct calls *a, const struct calls *b)
{
    size_t shared = 0;
    for (; shared < a->depth && shared < b->depth; shared++) {
        const struct call_level *x = &a->level[shared], *y = &b->level[shared];
        const bool has_same_caller = !shared || lines_are_equal(x[-1].line, y[-1].line);
        if (x->frame != y->frame || x->line->function != y->line->function || !has_same_caller)
            break;
    }
    return shared;
}

const struct code_line *op_line_at(const struct graph *g, uint32_t op, const char *file, unsigned number)
{
    const struct code_line *line = NULL;
    for (size_t i = 0, lines = op_lines(g, op, &line); i < lines; i++) {
        if (line[i].line == number && (text_ends_path(line[i].file, file) || text_ends_path(file, line[i].file)))
            return &line[i];
    }
    return NULL;
}

struct call_level op_in_line(const struct graph *g, uint32_t op, const char *file, unsigned number)
{
    for (; op; op = g->op[g->op[op].frame].control) {
        const struct code_line *line = op_line_at(g, op, file, number);
        if (line)
            return (struct call_level){op, g->op[op].frame, line};
    }
    return (struct call_level){0};
}

bool op_is_other_round(const struct graph *g, const struct op *o, const uint32_t *known, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct op *k = &g->op[known[i]];
        if (k->insn == o->insn && (k->visit != o->visit || k->event != o->event))
            return true;
    }
    return false;
}

size_t line_ops(const struct graph *g, uint32_t op, const struct code_line *line, uint32_t out[LINE_OPS])
{
    const uint32_t frame = g->op[op].frame;
    size_t count = 0, others = 0;
    for (uint32_t n = op; n > frame && op - n < CALLEES_MOST && others < INTERLEAVED_MOST && count < LINE_OPS; n--) {
        const struct op *o = &g->op[n];
        if (o->frame != frame || o->kind == OP_ENTER || (o->kind == OP_COPY && n != op))
            continue;
        const bool is_of_line = op_line_at(g, n, line->file, line->line) != NULL;
        const bool is_repeated = g->op[op].kind != OP_COPY && op_is_other_round(g, o, out, count);
        if (is_repeated || (!is_of_line && o->kind == OP_BRANCH && o->value < graph_insn(g, n)->pc))
            break;
        others = is_of_line ? 0 : others + 1;
        if (is_of_line)
            out[count++] = n;
    }
    for (size_t i = 0; i < count / 2; i++) {
        const uint32_t later = out[i];
        out[i] = out[count - 1 - i];
        out[count - 1 - i] = later;
    }
    return count;
}

bool line_is_statement(const struct graph *g, uint32_t op, const struct code_line *line)
{
    if (!line || !line->line)
        return false;
    const char *text = code_text(g->code, line);
    if (!text[strspn(text, "{}(); ,")] && code_has_source(g->code, line))
        return false;

    const uint32_t frame = graph_op(g, op)->frame;
    const struct code_line *head = NULL;
    const size_t heads = g->op[frame].flags & OP_IS_RESUMED ? 0 : own_lines(g, frame, &head);
    const bool is_head = heads && lines_are_equal(&head[heads - 1], line) && !syntax_is_condition(text);
    return !is_head || (!text_ends(text, "{") && !text_ends(text, "(")) || syntax_is_loop(text);
}

bool text_is_select(const char *text)
{
    return text_starts(text, "select {") || (text_starts(text, "case ") && strstr(text, "<-"));
}

bool text_is_guarded_case(const char *text)
{
    static const char *const comparisons[] = {"==", "!=", " < ", "<=", " > ", ">=", NULL};
    return text_starts(text, "case ") && text_ends(text, ":") && text_mentions_any(text, comparisons);
}

bool text_is_case(const char *text)
{
    const bool is_case = (text_starts(text, "case ") || text_starts(text, "default")) && text_ends(text, ":");
    return is_case && !text_is_guarded_case(text);
}

/* A program may keep its whole node on the stack of `main`. Results and arguments are in the nearest frames. */
bool op_changes_state(const struct graph *g, uint32_t op)
{
    const struct op *o = graph_op(g, op);
    if (!(o->flags & OP_ON_STACK))
        return o->flags & OP_STORES || o->kind == OP_COPY;
    const uint32_t caller = g->op[o->frame].frame;
    return o->flags & OP_STORES && o->base && caller && o->address > g->op[caller].address;
}

bool op_decides(const struct why_graph *g, uint32_t op)
{
    const struct op *o = graph_op(g->graph, op);
    const bool has_passed = (o->flags & (OP_IS_CHECK | OP_IS_DOOMED)) == OP_IS_CHECK;
    return o->kind == OP_BRANCH && !has_passed && !namer_is_bookkeeping(g->namer, op);
}

bool op_tests_flag(const struct op *o)
{
    return o->kind == OP_COMPARE && o->value <= 1 && !o->other && (!o->input[1] || o->input[1] == o->input[0]);
}

bool op_is_loop_condition(const struct graph *g, uint32_t op)
{
    const struct code_line *line;
    for (size_t i = op_lines(g, op, &line); i--;)
        if (syntax_is_loop(code_text(g->code, &line[i])))
            return true;
    return false;
}

uint32_t op_last_before(const struct graph *g, uint64_t event)
{
    uint32_t op = g->ops ? (uint32_t)g->ops - 1 : 0;
    while (op && (g->op[op].event > event || g->op[op].kind == OP_INPUT || g->op[op].kind == OP_TOUCH))
        op--;
    return op;
}
