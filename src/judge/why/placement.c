#include "why/placement.h"

#include "source/syntax.h"
#include "util/text.h"

bool placement_names(struct why_graph *g, uint32_t op, const struct code_line *line)
{
    struct named_values values = {0};
    const char *text = code_text(g->graph->code, line);
    namer_add(g->namer, op, line, &values);
    for (size_t i = 0; i < values.count; i++) {
        if (*values.value[i].name && strstr(text, values.value[i].name))
            return true;
    }
    return !*text;
}

enum way { WAY_LOCAL, WAY_RETURNED, WAY_SAME_LINE };

static enum way way_find(const struct graph *g, uint32_t op, uint32_t use)
{
    struct calls from, to;
    calls_at(g, op, &from);
    calls_at(g, use, &to);
    if (!from.depth || calls_shared(&from, &to) < from.depth)
        return WAY_RETURNED;
    return lines_are_equal(from.level[from.depth - 1].line, to.level[from.depth - 1].line) ? WAY_SAME_LINE : WAY_LOCAL;
}

static bool is_test(const char *text)
{
    return (syntax_is_condition(text) || text_is_case(text) || syntax_is_loop(text)) && !strstr(text, ":=");
}

static bool move_holds(struct why_graph *g, uint32_t op, const struct code_line *line, enum way way)
{
    const char *text = code_text(g->graph->code, line);
    const unsigned flags = g->graph->op[op].flags;
    const bool reads_state = (flags & (OP_LOADS | OP_ON_STACK)) == OP_LOADS;
    if (text_starts(text, "return"))
        return way == WAY_RETURNED;
    if (is_test(text))
        return false;
    if (flags & OP_STORES && text_ends(text, ",")) /* a field of a literal */
        return true;
    return (way == WAY_RETURNED || strpbrk(text, "=:")) && (reads_state || placement_names(g, op, line));
}

static bool constant_holds(struct why_graph *g, uint32_t op, const struct code_line *line, enum way way)
{
    const char *text = code_text(g->graph->code, line);
    const bool is_plain_call = (text_ends(text, ")") || text_ends(text, ");")) && !strchr(text, '=');
    if (text_starts(text, "return") || text_ends(text, ","))
        return true;
    if (is_test(text) || (is_plain_call && !(g->graph->op[op].flags & OP_STORES)))
        return false;
    /* Go gives the first value of a variable the line before its loop. */
    return way == WAY_RETURNED || !code_program(g->graph->code)->go || placement_names(g, op, line);
}

bool placement_holds(struct why_graph *g, enum why_role role, uint32_t op, const struct code_line *line, uint32_t use)
{
    const char *text = code_text(g->graph->code, line);
    const struct op *o = &g->graph->op[op];
    const bool is_of_callee = !lines_are_equal(why_line_of(g, op) ?: line, line);
    if ((role != WHY_PASSED && role != WHY_COMPUTED) || o->kind == OP_CALL || is_of_callee)
        return true;
    /* Without the source, a move counts only if it reads state or fills a struct of the use's caller. */
    if (!*text)
        return role == WHY_COMPUTED || !use || (o->flags & (OP_LOADS | OP_ON_STACK)) == OP_LOADS ||
               (o->flags & OP_STORES && g->graph->op[use].frame != o->frame);

    const enum way way = way_find(g->graph, op, use);
    if (way == WAY_SAME_LINE && !text_is_case(text) && (role == WHY_COMPUTED || g->graph->op[use].kind != OP_MOVE))
        return true;
    if (role == WHY_PASSED)
        return move_holds(g, op, line, way);
    if (o->kind == OP_CONSTANT)
        return constant_holds(g, op, line, way);
    return is_test(text) ? placement_names(g, op, line)
                         : o->kind != OP_COMPUTE || strpbrk(text, "+-*/%&|^!<>([") || strstr(text, "==");
}
