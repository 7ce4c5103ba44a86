/* Why did a statement run? Follows the branches and calls that led to it. */
#include "source/syntax.h"
#include "why/trail.h"

#define CONDITION_LINES 4
#define GIVING_UP_EVENTS 4 /* A test reads the clock between the end of its loop and its report. */

/* Most calls are followed by a test that they did not fail. Such a test compares a fresh 0 with 0. */
static bool is_routine(const struct why_graph *wg, uint32_t branch)
{
    const struct graph *g = wg->graph;
    const struct op *test = graph_op(g, g->op[branch].input[0]);
    const struct code_line *line = why_line_of(wg, branch);
    if (!line || test->kind != OP_COMPARE || syntax_is_iteration(code_text(g->code, line)))
        return true;
    if (code_is_inlined_library(g->code, graph_insn(g, branch)->pc) && !syntax_is_condition(code_text(g->code, line)))
        return true;
    if (test->value || test->other || test->size == 1)
        return false;

    uint32_t origin = test->input[0];
    while (graph_op(g, origin)->kind == OP_MOVE && !op_changes_state(g, origin))
        origin = graph_op(g, origin)->input[0];
    const bool is_fresh =
        LABEL_OP(origin) > test->frame || (origin && namer_is_pointer(wg->namer, LABEL_OP(test->input[0])));
    return is_fresh && graph_op(g, origin)->kind != OP_INPUT && !op_changes_state(g, origin);
}

/* A compiler searches the cases of a switch in any order. Only the case around the guarded line means something. */
static bool is_other_case(struct why_graph *g, uint32_t branch, uint32_t guarded)
{
    const struct code_line *own = why_line_of(g, branch);
    struct calls calls;
    if (!own || !text_is_case(code_text(g->graph->code, own)))
        return false;

    calls_at(g->graph, guarded, &calls);
    while (calls.depth && calls.level[calls.depth - 1].line->function != own->function)
        calls.depth--;
    struct code_line line = calls.depth ? *calls.level[calls.depth - 1].line : (struct code_line){0};
    while (line.line > own->line && !text_is_case(code_text(g->graph->code, &line)))
        line.line--;
    return line.line != own->line;
}

static const struct code_line *line_at(const struct graph *g, uint64_t pc)
{
    const struct code_line *line;
    return code_lines_at(g->code, pc, &line) ? line : NULL;
}

/* The other way of the earlier branch leads to where the last one went. */
bool branch_is_outvoted(const struct why_graph *wg, uint32_t earlier, uint32_t last)
{
    const struct graph *g = wg->graph;
    const struct insn *i = graph_insn(g, earlier);
    const bool are_branches = i->kind == INSN_BRANCH && g->op[last].kind == OP_BRANCH;
    if (!are_branches || earlier >= last || g->op[earlier].frame != g->op[last].frame)
        return false;

    const struct code_line *own = why_line_of(wg, earlier);
    const struct code_line *next = why_line_of(wg, last);
    if (!own || !next || own->file != next->file || code_distance(g->code, own, next->line) > CONDITION_LINES)
        return false;
    if (own->line != next->line && syntax_is_condition(code_text(g->code, next)))
        return false;

    const uint64_t other_way = g->op[earlier].value == i->target ? i->pc + i->length : i->target;
    const struct code_line *missed = line_at(g, other_way);
    const struct code_line *reached = line_at(g, g->op[last].value);
    const bool have_one_line = missed && reached && lines_are_equal(missed, reached) && missed->line > next->line;
    return other_way == g->op[last].value || have_one_line;
}

uint32_t op_previous_round(const struct graph *g, uint32_t op)
{
    const struct op *o = &g->op[op];
    for (uint32_t n = op - 1; op && n > o->frame; n--) {
        if (g->op[n].insn == o->insn && g->op[n].frame == o->frame)
            return n;
    }
    return 0;
}

bool check_has_polled(const struct graph *g, uint32_t check)
{
    if (op_previous_round(g, check))
        return true;

    uint32_t guard = g->op[check].control;
    for (; g->op[guard].kind == OP_BRANCH && g->op[check].event - g->op[guard].event <= GIVING_UP_EVENTS;
         guard = g->op[guard].control) {
        const uint32_t round = op_previous_round(g, guard);
        if (round && g->op[round].value != g->op[guard].value)
            return true;
    }
    return false;
}

/* The rounds of a loop guard each other, and a test asks one node in each. */
static bool is_new_guard(struct trail *t, const struct strand *s, uint32_t op, uint32_t guarded)
{
    const struct op *o = &s->graph->graph->op[op];
    if (!op_decides(s->graph, op) || text_is_select(code_text(s->graph->graph->code, why_line_of(s->graph, op))) ||
        branch_is_outvoted(s->graph, op, guarded) || trail_is_bound(t, s, op))
        return false;

    const uint64_t key = map_pair_key(map_pair_key((uintptr_t)s->graph, o->frame), map_pair_key(o->insn, o->value));
    const uintptr_t rounds = (uintptr_t)map_get(&t->followed, key);
    map_put(&t->followed, key, (void *)(rounds + 1));
    return !s->is_unwanted || rounds < (t->has_obstacle ? 1 : POLLED_NODES);
}

void trail_guards_follow(struct trail *t, struct strand s, uint32_t from)
{
    const struct graph *g = s.graph->graph;
    const struct lead *parent = t->lead[s.parent];
    const uint32_t guarded = parent->at.graph == s.graph && parent->label ? LABEL_OP(parent->label) : from;
    uint32_t op = from;
    while (op && g->op[op].kind != OP_CALL && !is_new_guard(t, &s, op, guarded))
        op = g->op[op].control ?: LABEL_OP(g->op[op].input[0]); /* The first function of a task has its `go`. */
    if (!op || !trail_claim(t, &s, LEAD_GUARDS, op))
        return;

    /* A helper of a test gives up when no round of its loop has found what it waits for. */
    const bool is_call = g->op[op].kind == OP_CALL;
    const uint32_t round = s.is_unwanted && !is_call ? op_previous_round(g, op) : 0;
    const bool is_in_search = round != 0;
    t->has_waited |= round && g->op[round].event != g->op[op].event;
    t->is_open |= s.is_unwanted && !round && g->op[g->op[op].frame].flags & OP_IS_RESUMED && is_routine(s.graph, op);
    const bool is_further = parent->role == WHY_GUARDED && g->op[guarded].kind == OP_BRANCH && !is_in_search;
    const bool is_same_condition = is_further && !is_call && parent->line &&
                                   lines_are_equal(why_line_of(s.graph, op) ?: parent->line, parent->line);

    const bool ends_earlier_wait = round && g->op[round].value != g->op[op].value && guarded > op + STEP_OPS;
    if (is_call || ends_earlier_wait || (is_further && !is_same_condition && !parent->is_folded))
        s = strand_plain(s);
    if (guarded > op + STEP_OPS && !is_in_search)
        s = strand_aside(s, MINOR_ASIDES);
    else if (is_further && is_call)
        s = strand_aside(s, 1);
    s.is_history = s.has_copy = false;
    s.crossed = WHY_RAN;

    const bool is_hidden = !is_call && is_other_case(s.graph, op, guarded);
    const bool is_minor = is_call ? !t->is_close_up || s.asides > 1 : is_hidden || is_routine(s.graph, op);
    const bool is_cause = s.is_unwanted && !is_hidden;
    if (!is_hidden)
        trail_row_add(t, &s, WHY_GUARDED, op, NULL, is_minor);
    if (!is_call) {
        const unsigned steps = is_minor && !is_cause ? MINOR_ASIDES : is_further && !parent->is_minor;
        trail_lead_add(t, LEAD_VALUE, strand_aside(s, steps), g->op[op].input[0]);
    }
    trail_lead_add(t, LEAD_GUARDS, s, g->op[op].control);
}
