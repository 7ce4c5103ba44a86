/* Code that waits for a message cannot run until someone sends it. A message that was never sent has left no value in
 * the graph, so only a name in the source links the two ends. */
#include <ctype.h>

#include "source/syntax.h"
#include "syntax/scan.h"
#include "util/text.h"
#include "values/expr.h"
#include "why/not.h"

#define CASE_LINES 200 /* from a case to a statement in it */
#define ARGUMENT_OPS 16

typedef bool line_test(const char *text, const char *name);

static bool makes(const char *text, const char *kind)
{
    static const char *const other_uses[] = {"case ", "func ", "fn ", "pub fn ", "var ", NULL};
    const char *at = word_next(text, text, kind);
    if (!at || text_starts_any(text, other_uses) || strstr(at, "=>"))
        return false;
    const bool is_test = syntax_is_condition(text) || strstr(text, "==") || strstr(text, "!=");
    return !is_test && (!syntax_is_quoted(SYNTAX_COMMON, text, at) || (at[-1] == '"' && at[strlen(kind)] == '"'));
}

static bool goals_add(struct omission *o, line_test *fits, const char *name, unsigned distance)
{
    struct code *code = o->graph->code;
    const size_t before = o->goals;
    for (const struct routine *r = o->routines->routine; r < o->routines->routine + o->routines->count; r++) {
        for (const struct insn *i = r->insn; i < r->insn + r->insns; i++) {
            const struct code_line *line;
            const struct code_function *callee = i->kind == INSN_CALL ? code_function_at(code, i->target) : NULL;
            const bool is_call = i->kind == INSN_CALL && !(callee && callee->never_returns);
            for (size_t k = is_call || insn_stores(i) ? code_lines_at(code, i->pc, &line) : 0; k--;) {
                const char *text = code_text(code, &line[k]);
                const bool acts = is_call || fits == makes || text_is_select(text); /* A case only prepares the call. */
                if (acts && fits(text, name))
                    omission_goal_add(o, i->pc, &line[k], 1);
            }
        }
    }
    for (size_t i = before; i < o->goals; i++)
        o->goal[i].distance = distance;
    return o->goals > before;
}

/* The same for the names of all fields that have held this address. */
static bool holders_add(struct omission *o, line_test *fits, uint64_t address, unsigned distance)
{
    struct map names = {0};
    bool has_added = false;
    if (!address)
        return false;

    o->why->searched += o->until;
    for (uint32_t op = o->until; op; op--) {
        char name[FIELD_NAME];
        const bool is_new = o->graph->op[op].value == address && !map_get(&names, o->graph->op[op].insn);
        if (!is_new || !op_accesses_field(o->graph, op))
            continue;
        map_put(&names, o->graph->op[op].insn, o);
        if (!namer_location(o->why->namer, op, name, sizeof name) || map_get(&names, map_text_key(field_member(name))))
            continue;
        map_put(&names, map_text_key(field_member(name)), o);
        has_added |= goals_add(o, fits, field_member(name), distance);
    }
    map_fini(&names);
    return has_added;
}

/* ---- channels ---- */

static bool channel_of_case(struct code *code, struct code_line line, char out[FIELD_NAME])
{
    for (; line.line && !text_starts(code_text(code, &line), "func "); line.line--) {
        const char *text = code_text(code, &line);
        const char *arrow = text_starts(text, "case ") ? strstr(text, "<-") : NULL;
        if (arrow)
            return snprintf(out, FIELD_NAME, "%.*s", (int)strcspn(arrow + 2, ":"), arrow + 2) > 0;
    }
    return false;
}

/* A channel that is the only argument of a call is passed to a helper that sends. */
static bool sends_on(const char *text, const char *channel)
{
    const char *at = word_next(text, text, channel);
    const char *rest = at ? at + strlen(channel) : "";
    return text_starts(rest, " <-") || (text_is(rest, ")") && !strpbrk(text, ",=<") && !text_starts(text, "close("));
}

bool not_senders_add(struct omission *o, const struct code_line *skipped, unsigned distance)
{
    char channel[FIELD_NAME] = "a channel";
    const bool is_named = channel_of_case(o->graph->code, *skipped, channel);
    why_note(o->answer, "%s:%u waits for %s.", text_base_name(skipped->file), skipped->line, channel);
    return is_named && goals_add(o, sends_on, field_member(channel), distance);
}

/* The first argument of the latest such call; or 0. */
static uint64_t channel_address(const struct omission *o, uint64_t call_pc)
{
    const struct graph *g = o->graph;
    uint32_t call = o->until;
    while (call && (g->op[call].kind != OP_CALL || graph_insn(g, call)->pc != call_pc))
        call--;
    for (uint32_t op = call; op && op + ARGUMENT_OPS > call; op--) {
        const struct insn_operand *to = graph_insn(g, op)->operand;
        if (to->place == INSN_REGISTER && to->is_written && to->reg == RAX)
            return g->op[op].value;
    }
    return 0;
}

bool not_wakers_add(struct omission *o, const struct routine *r, uint64_t site)
{
    struct code *code = o->graph->code;
    const struct code_line *own;
    const size_t lines = code_lines_at(code, site, &own);
    bool has_added = lines && code_program(code)->go && not_senders_add(o, &own[lines - 1], 0);
    for (const struct insn *i = r->insn; i < r->insn + r->insns; i++) {
        const struct code_line *line;
        const bool receives =
            i->kind == INSN_CALL && text_starts(code_function_name(code, i->target), "runtime.chanrecv");
        if (!receives || !code_lines_at(code, i->pc, &line))
            continue;

        char channel[FIELD_NAME];
        const char *text = code_text(code, line);
        const char *start = strstr(text, "<-") ?: strstr(text, "range ");
        if (!start)
            continue;
        start += text_starts(start, "range ") ? strlen("range ") : strspn(start, "<-");
        snprintf(channel, sizeof channel, "%.*s", (int)strcspn(start, " ;:)["), start);
        has_added |=
            goals_add(o, sends_on, field_member(channel), 0) || holders_add(o, sends_on, channel_address(o, i->pc), 0);
    }
    return has_added;
}

/* ---- kinds of messages, and calls ---- */

bool case_name_find(struct code *code, struct code_line line, char out[FIELD_NAME])
{
    for (unsigned i = 0; i < CASE_LINES && line.line; line.line--) {
        const char *text = code_text(code, &line);
        i += *text != '\0';
        if (text_is_guarded_case(text) || (!expr_word(&text, "case") && !strstr(text, "=>")))
            continue;

        text += strspn(text, " *&\"");
        while (text[expr_name_length(text)] == '.' || text_starts(text + expr_name_length(text), "::"))
            text += expr_name_length(text) + strspn(text + expr_name_length(text), ".:");
        return snprintf(out, FIELD_NAME, "%.*s", (int)expr_name_length(text), text) > 1;
    }
    return false;
}

/* The name of a remote call ends its string, and a line of a log has blanks. */
static bool calls(const char *text, const char *function)
{
    const char *at = word_next(text, text, function);
    if (!at || at == text || isspace((unsigned char)at[-1]))
        return false;
    return at[strlen(function)] == (syntax_is_quoted(SYNTAX_COMMON, text, at) ? '"' : '(');
}

bool not_makers_add(struct omission *o, const char *name)
{
    return goals_add(o, makes, name, 0);
}

bool not_callers_add(struct omission *o, const struct routine *r, char name[FIELD_NAME])
{
    char function[WHY_TEXT];
    const char *own = field_member(why_function_text(code_function_name(o->graph->code, r->function->from), function));
    own = strrchr(own, ':') ? strrchr(own, ':') + 1 : own;
    const uint64_t pointer = code_program(o->graph->code)->go ? 0 : r->function->from; /* Go stores a closure. */
    if (!holders_add(o, calls, pointer, 0) && !goals_add(o, calls, own, 0))
        return false;
    text_copy(own, name, FIELD_NAME);
    return true;
}
