/* The condition of a panic, an assertion or an exit. */
#include "source/syntax.h"
#include "trace/numbers.h"
#include "util/text.h"
#include "why/lines.h"

#define MESSAGE_OPS 200   /* are enough to pass a message on */
#define CONDITION_LINES 4 /* from an `if` to the statement that reports the failure */

/* The call that reports a failure is the last on its line. */
static uint32_t last_at_place(const struct graph *g, uint32_t last, const struct replay_frame *place)
{
    for (uint32_t op = last; op; op--) {
        if (g->op[op].kind == OP_CALL && op_line_at(g, op, text_base_name(place->file), place->line))
            return op;
    }
    return 0;
}

/* The compiler has added this call, for an index that is out of range or the like. */
static bool is_runtime_check(const struct graph *g, uint32_t call)
{
    return text_starts(code_function_name(g->code, g->op[call].value), "runtime.panic");
}

static bool is_test_report(const struct graph *g, uint32_t call)
{
    static const char *const reports[] = {"testing.(*common).Error", "testing.(*common).Fa", NULL};
    const char *callee = g->op[call].kind == OP_CALL ? code_function_name(g->code, g->op[call].value) : "";
    return text_starts_any(callee, reports) && !text_ends(callee, ".Failed");
}

/* `if t.Logger != nil` before `t.Logger.Panic(...)` decides only whether the failure can be reported. */
static bool guards_receiver(const char *condition, const char *call)
{
    static const char keyword[] = "if ";
    static const char test[] = " != nil {";
    if (!text_starts(condition, keyword) || !text_ends(condition, test))
        return false;
    const char *receiver = condition + strlen(keyword);
    const size_t length = strcspn(receiver, " ");
    return text_is(receiver + length, test) && !strncmp(call, receiver, length) && call[length] == '.';
}

/* The last branch that could still have avoided the failure. Later branches only word its message. */
static uint32_t condition_before(const struct why_graph *wg, const struct call_level *at)
{
    const struct graph *g = wg->graph;
    uint32_t nearest = 0;
    for (uint32_t op = at->op; op && g->op[op].kind != OP_ENTER; op = g->op[op].control) {
        if (g->op[op].kind == OP_BRANCH && text_is_select(code_text(g->code, why_line_of(wg, op))))
            break; /* Its line may be that of any case. */
        const char *text = code_text(g->code, why_line_of(wg, op));
        if (!is_runtime_check(g, at->op) && guards_receiver(text, code_text(g->code, at->line)))
            continue;
        if (g->op[op].flags & OP_IS_DOOMED && line_is_statement(g, op, why_line_of(wg, op)))
            return !is_runtime_check(g, at->op) || op_line_at(g, op, at->line->file, at->line->line) ? op : 0;
        if (!op_decides(wg, op))
            continue;
        const struct code_line *line = why_line_of(wg, op);
        if (!nearest && line && line->function == at->line->function && line->line < at->line->line)
            nearest = op;
    }
    if (!nearest || is_runtime_check(g, at->op))
        return 0;
    const struct code_line *line = why_line_of(wg, nearest);
    const bool is_close = code_distance(g->code, line, at->line->line) <= CONDITION_LINES;
    return is_close && !syntax_is_loop(code_text(g->code, line)) ? nearest : 0;
}

/* A helper of the test may report its caller's line. Returns the last call inside `call`. */
static uint32_t last_inside(const struct graph *g, uint32_t call, uint32_t last)
{
    uint32_t frame = 0, found = 0;
    const struct code_function *callee = code_function_at(g->code, g->op[call].value);
    for (uint32_t op = call + 1; callee && callee->is_followed && op <= last; op++) {
        const struct op *o = &g->op[op];
        if (o->kind == OP_ENTER && o->control == call)
            frame = op;
        else if (frame && o->frame == frame && (o->kind == OP_CALL || o->kind == OP_RETURN))
            found = o->kind == OP_CALL ? op : 0;
        if (frame && is_test_report(g, op) && g->op[o->frame].value == g->op[frame].value)
            return op;
    }
    return found;
}

static void statement_start(struct why_start *out, uint32_t op)
{
    out->statement = op;
    out->line = why_line_of(out->graph, op);
}

/* An assertion library compares in its own code. The start is then the line with its arguments. */
static bool is_assertion(const struct graph *g, uint32_t call)
{
    const char *callee = code_function_name(g->code, g->op[call].value);
    return function_is_of_test_library(callee) && !text_starts(callee, "testing.");
}

/* A macro's message may name its definition, which has no code of its own. A helper may name a call that began
 * before the graph. */
static uint32_t last_fatal_call(const struct graph *g, uint32_t last)
{
    for (uint32_t op = last; op; op--) {
        const struct code_function *f = g->op[op].kind == OP_CALL ? code_function_at(g->code, g->op[op].value) : NULL;
        if ((f && f->never_returns && last - op < MESSAGE_OPS) || is_test_report(g, op))
            return op;
    }
    return 0;
}

/* A function that always fails, such as a logger's Panicf, leaves the condition to its caller. */
static uint32_t condition_of_caller(const struct why_graph *g, uint32_t op)
{
    struct calls calls;
    calls_at(g->graph, op, &calls);
    uint32_t condition = 0;
    for (size_t i = calls.depth; i > 1 && !condition && op - calls.level[i - 1].frame < MESSAGE_OPS; i--)
        condition = condition_before(g, &calls.level[i - 2]);
    return condition;
}

/* A test's own Fatalf only prints its text, and then calls FailNow. */
static bool is_own_report(const struct why_graph *wg, uint32_t call, uint32_t last)
{
    const struct graph *g = wg->graph;
    const uint32_t report = last_inside(g, call, last);
    const struct call_level at = {report, .line = why_line_of(wg, report)};
    if (!at.line || !text_is(code_function_name(g->code, g->op[report].value), "testing.(*common).FailNow"))
        return false;
    const bool is_direct = g->op[g->op[report].frame].control == call;
    return is_direct && !syntax_is_condition(code_text(g->code, why_line_of(wg, condition_before(wg, &at))));
}

/* A deferred function may panic again. Returns the call or the fault that began the first panic; or else `call`. */
static uint32_t first_panic(const struct graph *g, uint32_t call)
{
    uint32_t first = call;
    for (uint32_t op = call; op; op = g->op[g->op[op].frame].control) {
        const uint32_t frame = g->op[op].frame;
        if (is_runtime_check(g, op) || text_is(code_function_name(g->code, g->op[op].value), "runtime.gopanic"))
            first = op;
        const bool follows_fault = g->fault && g->fault < frame && frame - g->fault < MESSAGE_OPS;
        if (follows_fault && g->op[g->op[g->fault].frame].value == g->op[frame].value)
            return g->fault;
    }
    return first;
}

static void fault_start(struct why_start *out)
{
    const struct graph *g = out->graph->graph;
    statement_start(out, g->fault);
    out->is_decision = true; /* Its other operands did no harm. */
    out->value[out->values++] = g->op[g->fault].base;
}

static bool place_start(struct why_start *out, uint32_t last, const struct replay_frame *place)
{
    const struct graph *g = out->graph->graph;
    struct call_level at = op_in_line(g, last_at_place(g, last, place), text_base_name(place->file), place->line);
    if (!at.op) {
        at.op = last_fatal_call(g, last);
        at.line = why_line_of(out->graph, at.op);
    }
    const uint32_t reported = is_test_report(g, at.op) ? at.op : first_panic(g, at.op);
    if (reported && reported == g->fault) {
        fault_start(out);
        return true;
    }
    if (reported != at.op)
        at = (struct call_level){reported, .line = why_line_of(out->graph, reported)};
    while (at.op && at.line) {
        const uint32_t condition = is_assertion(g, at.op) ? 0 : condition_before(out->graph, &at);
        statement_start(out, condition ?: at.op);
        const bool is_report = is_test_report(g, at.op) || is_own_report(out->graph, at.op, last);
        out->is_check |= is_report || is_assertion(g, at.op);
        out->is_decision = !condition && is_report;
        at.op = condition || is_report ? 0 : last_inside(g, at.op, last);
        at.line = why_line_of(out->graph, at.op);
    }
    const bool is_call = reported && g->op[out->statement].kind == OP_CALL;
    const bool lacks_condition =
        is_call && !is_assertion(g, out->statement) && !is_runtime_check(g, out->statement) && !out->is_check;
    const uint32_t condition = lacks_condition ? condition_of_caller(out->graph, reported) : 0;
    if (condition)
        statement_start(out, condition);
    return out->statement != 0;
}

static bool exit_start(struct why_start *out)
{
    const struct graph *g = out->graph->graph;
    const struct graph_call *call = g->calls ? &g->call[g->calls - 1] : NULL;
    if (!call)
        return false;
    if (call->number == SYS_exit_group && call->argument_label[0])
        out->value[out->values++] = call->argument_label[0];
    for (; call > g->call && !call->at.control && !out->values;)
        call--;
    out->statement = call->at.control;
    if (g->fault && out->statement && first_panic(g, out->statement) == g->fault) /* A deferred function ran last. */
        fault_start(out);
    return out->values || out->statement;
}

bool why_failure_start(struct why *w, uint32_t process, uint64_t event, const struct replay_frame *place,
                       struct why_start *out, struct drd_error *e)
{
    *out = (struct why_start){.graph = why_graph_at(w, process, event, e)};
    if (!out->graph)
        return false;

    const struct graph *g = out->graph->graph;
    const uint32_t last = op_last_before(g, event);
    const bool is_fault = g->fault && (place ? op_in_line(g, g->fault, text_base_name(place->file), place->line).op != 0
                                             : g->fault >= last);
    if (is_fault)
        fault_start(out);
    if (is_fault || (place ? place_start(out, last, place) : exit_start(out))) {
        if (!is_fault)
            why_wait_start(out);
        out->is_check |= out->line && code_is_of_test(out->line->file, out->line->function);
        out->is_unwanted = out->is_check;
        return true;
    }
    if (why_widen(out->graph))
        return why_failure_start(w, process, event, place, out, e);
    return error_set(e, DRD_EXIT_UNKNOWN,
                     "the failure is not in code that DRD follows; name that code with --into PATH");
}
