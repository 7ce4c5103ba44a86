/* A check that fails because a loop gave up says only that time has passed. The loop has a *bound*, the branch that
 * ended it, and a *condition*, another exit that it never took. */
#include <assert.h>

#include "why/trail.h"

#define SLICE_OPS 64
#define ADVANCES_LEAST 3
#define ROUNDS_PER_ADVANCE 8 /* A simulated clock stands still while each node handles the messages of that moment. */
#define BRANCHES_BACK 16     /* from a check to the bound */

/* The operations that made a value since the operation `after`, and the older ones that they used. */
struct slice {
    uint32_t op[SLICE_OPS];
    size_t ops;
};

static bool slice_has(const struct slice *s, uint32_t op)
{
    for (size_t i = 0; i < s->ops; i++) {
        if (s->op[i] == op)
            return true;
    }
    return false;
}

static struct slice slice_of(const struct graph *g, uint32_t op, uint32_t after)
{
    struct slice s = {{op}, 1};
    for (size_t i = 0; i < s.ops; i++) {
        const struct op *o = &g->op[s.op[i]];
        const size_t inputs = o->flags & OP_STORES && o->kind != OP_COMPUTE ? 1 : 2;
        for (size_t k = 0; k < inputs && s.op[i] > after && s.ops < SLICE_OPS; k++) {
            if (LABEL_OP(o->input[k]) && !slice_has(&s, LABEL_OP(o->input[k])))
                s.op[s.ops++] = LABEL_OP(o->input[k]);
        }
    }
    return s;
}

/* The previous operation of the same call, or its OP_ENTER. */
static uint32_t op_before(const struct graph *g, uint32_t op)
{
    const uint32_t frame = g->op[op].frame;
    do
        op--;
    while (op > frame && (g->op[op].frame != frame || g->op[op].kind == OP_ENTER || g->op[op].kind == OP_COPY));
    return op;
}

/* The guard of the constant that is behind a flag or a status, which may have been negated since; or 0. */
static uint32_t constant_guard(const struct graph *g, uint32_t label)
{
    const struct op *o = &g->op[value_source(g, label, true)];
    if (o->kind == OP_COMPUTE && !o->input[1] && o->value <= 1)
        o = &g->op[value_source(g, o->input[0], true)];
    return o->kind == OP_CONSTANT && g->op[o->control].kind == OP_BRANCH ? o->control : 0;
}

static uint32_t decider_of(const struct why_graph *wg, uint32_t branch)
{
    const struct graph *g = wg->graph;
    const bool tests_flag = op_tests_flag(graph_op(g, g->op[branch].input[0]));
    const uint32_t guard = tests_flag ? constant_guard(g, branch_operand(g, branch, 0)) : 0;
    return branch_decider(wg, branch) ?: guard;
}

/* The comparison behind a branch, also if a flag or a result carried it there. */
static uint32_t comparison_of(const struct why_graph *g, uint32_t op)
{
    for (uint32_t decider; g->graph->op[op].kind == OP_BRANCH && (decider = decider_of(g, op));)
        op = decider;
    return g->graph->op[op].kind == OP_BRANCH ? LABEL_OP(g->graph->op[op].input[0]) : op;
}

/* The latest execution of a branch's instruction in the same call, between two operations of that call; or 0. */
static uint32_t execution_between(const struct graph *g, uint32_t branch, uint32_t after, uint32_t before)
{
    uint32_t op = op_before(g, before);
    while (op > after && g->op[op].insn != g->op[branch].insn)
        op = op_before(g, op);
    return op > after ? op : 0;
}

/* A count of tries or a simulated clock moves steadily toward its limit. */
static bool has_advanced(const struct graph *g, uint32_t comparison, uint32_t frame)
{
    const struct op *later = &g->op[comparison];
    size_t rounds = 0, rises = 0, falls = 0;
    for (const struct op *o = later - 1; o > &g->op[frame]; o--) {
        const bool is_same_call = o->frame == later->frame || g->op[o->frame].frame == g->op[later->frame].frame;
        if (o->insn != later->insn || o->kind != later->kind || !is_same_call)
            continue;
        if (o->value != later->value && o->other != later->other)
            break;
        const uint64_t change = later->value - o->value + later->other - o->other;
        const int64_t step = o->size == sizeof(int32_t) ? (int32_t)change : (int64_t)change;
        rounds++;
        rises += step > 0;
        falls += step < 0;
        later = o;
    }
    return !(rises && falls) && rises + falls >= ADVANCES_LEAST && (rises + falls) * ROUNDS_PER_ADVANCE >= rounds;
}

/* The graph lists each system call, unless it only waits or reads a clock. */
static bool has_other_effect(const struct graph *g, uint32_t call)
{
    for (size_t i = 0; i < g->calls; i++) {
        if (g->call[i].at.control == call)
            return true;
    }
    return false;
}

/* Whether the task had just read a clock, and compared a library's result with nothing that changed since `after`. */
static bool reads_clock(const struct graph *g, uint32_t comparison, uint32_t after)
{
    uint32_t call = comparison;
    while (call > after && (g->op[call].event == g->op[comparison].event || g->op[call].kind != OP_CALL ||
                            op_task(g, call) != op_task(g, comparison)))
        call--;
    if (call == after || has_other_effect(g, call))
        return false;

    const struct slice s = slice_of(g, comparison, after);
    bool has_result = false;
    for (const uint32_t *op = s.op; op < s.op + s.ops; op++) {
        const struct op *o = &g->op[*op];
        if (*op <= after || o->kind == OP_CONSTANT)
            continue;
        if (o->kind == OP_INPUT || op_changes_state(g, *op) || has_other_effect(g, *op))
            return false;
        has_result |= o->input[0] ? o->input[0] != LABEL_OP(o->input[0]) : !op_accesses_field(g, *op);
    }
    return has_result;
}

/* Whether a comparison after the loop only repeats that of the bound, as `tries < most` does. */
static bool repeats_bound(const struct why_graph *wg, uint32_t comparison, uint32_t bound)
{
    const struct graph *g = wg->graph;
    const struct slice of_bound = slice_of(g, comparison_of(wg, bound), op_previous_round(g, bound));
    const struct slice own = slice_of(g, comparison, bound);
    bool is_shared = false;
    for (size_t i = 0; i < own.ops; i++) {
        const struct op *source = &g->op[value_source(g, own.op[i], false)];
        if (own.op[i] > bound || source->kind == OP_CONSTANT)
            continue;
        const bool is_next_count = !source->input[1] && slice_has(&of_bound, source->input[0]); /* as in `tries--` */
        if (!slice_has(&of_bound, own.op[i]) && !is_next_count)
            return false;
        is_shared = true;
    }
    return is_shared || reads_clock(g, comparison, bound);
}

/* The address of the first field on which a branch depended, or 0. */
static uint64_t tested_address(const struct graph *g, uint32_t branch)
{
    uint32_t field[TESTED_MOST];
    return fields_tested(g, branch, false, field) ? g->op[*field].address : 0;
}

/* A search looks at another element in each round, and a wait looks at the same one. */
static bool asks_again(const struct graph *g, uint32_t branch, uint32_t earlier)
{
    if (!earlier || g->op[earlier].value != g->op[branch].value)
        return false;
    if (tested_address(g, branch))
        return tested_address(g, branch) == tested_address(g, earlier);
    return g->op[branch].event != g->op[earlier].event || branch_operand(g, branch, 0) == branch_operand(g, earlier, 0);
}

/* The exits of a loop guard the rest of their round, which here leads to `op`. Returns the condition's last execution
 * between `previous` and `end`, or 0. */
static uint32_t exit_before(const struct why_graph *wg, uint32_t op, uint32_t previous, uint32_t end)
{
    const struct graph *g = wg->graph;
    uint32_t found = 0;
    for (op = g->op[op_before(g, op)].control; g->op[op].kind == OP_BRANCH && !found; op = g->op[op].control) {
        const uint32_t decider = branch_decider(wg, op); /* Unoptimized C++ turns `a && b` into a flag. */
        if (g->op[decider].kind == OP_BRANCH && g->op[decider].frame == g->op[op].frame)
            op = decider;
        const uint32_t last = execution_between(g, op, previous, end);
        if (!last || !op_decides(wg, last))
            continue;
        const uint32_t inner_round = execution_between(g, last, previous, last);
        if (inner_round && g->op[inner_round].value != g->op[last].value) /* An inner loop asks each node. */
            found = exit_before(wg, last, previous, last);
        else if (asks_again(g, last, execution_between(g, last, g->op[last].frame, previous)))
            found = last;
    }
    return found;
}

/* Returns 0 if the branch is no bound, or if its loop has no condition. */
static uint32_t condition_find(const struct why_graph *wg, uint32_t bound)
{
    const struct graph *g = wg->graph;
    assert(g->op[bound].kind == OP_BRANCH);
    const uint32_t previous = op_previous_round(g, bound), comparison = comparison_of(wg, bound);
    if (!previous || !comparison || g->op[previous].value == g->op[bound].value)
        return 0;
    if (!has_advanced(g, comparison, g->op[bound].frame) && !reads_clock(g, comparison, previous))
        return 0;

    uint32_t head = bound;
    while (g->op[head].control > previous)
        head = g->op[head].control;
    return exit_before(wg, head, previous, bound) ?: exit_before(wg, bound, previous, bound);
}

/* The branch that made the check fail, if it has one. A library that tests its own arguments has none. */
static uint32_t test_of(const struct why_start *check)
{
    const struct graph *g = check->graph->graph;
    const struct op *statement = &g->op[check->statement];
    if (check->values)
        return constant_guard(g, check->value[0]);
    if (statement->kind == OP_BRANCH)
        return check->statement;
    return check->is_decision || g->op[statement->control].flags & OP_IS_DOOMED ? statement->control : 0;
}

static void start_move(struct why_start *check, uint32_t condition, uint32_t bound)
{
    *check = (struct why_start){check->graph, .statement = condition, why_line_of(check->graph, condition),
                                .bound = bound, .is_check = true};
}

void why_wait_start(struct why_start *check)
{
    const struct why_graph *wg = check->graph;
    const struct graph *g = wg->graph;
    const uint32_t test = test_of(check);
    if (g->op[test].kind != OP_BRANCH)
        return;
    for (uint32_t op = test; g->op[op].kind == OP_BRANCH; op = decider_of(wg, op)) {
        const uint32_t condition = condition_find(wg, op);
        if (condition)
            start_move(check, condition, op);
    }

    for (uint32_t op = test - 1, branches = 0; op && branches < BRANCHES_BACK && !check->bound; op--) {
        if (g->op[op].kind != OP_BRANCH || op_task(g, op) != op_task(g, test))
            continue;
        branches++;
        const uint32_t condition = condition_find(wg, op);
        if (condition && repeats_bound(wg, comparison_of(wg, test), op))
            start_move(check, condition, op);
        else if (condition && tested_address(g, test) && tested_address(g, test) == tested_address(g, condition))
            start_move(check, test, op); /* The check is the condition. */
    }
}
