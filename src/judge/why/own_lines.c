#include "why/own_lines.h"

#include <stdlib.h>

#include "program/owner.h"
#include "util/alloc.h"
#include "why/messages.h"
#include "why/not.h"

#define WRITE_LENGTH 2      /* among the arguments of write and pwrite */
#define TASK_OPS_MOST 50000 /* between a library's system call and its next call of the project */

static bool is_own(const struct graph *g, const struct code_line *line)
{
    return line && line->line && program_owner(code_program(g->code)->go, line->file, line->function) == CODE_PROJECT;
}

/* The innermost of the project's lines that are open at the operation. */
static struct call_level own_level(const struct graph *g, uint32_t op)
{
    struct calls calls;
    for (calls_at(g, op, &calls); calls.depth; calls.depth--) {
        if (is_own(g, calls.level[calls.depth - 1].line))
            return calls.level[calls.depth - 1];
    }
    return (struct call_level){0};
}

/* Loads and spills are on any line, so only a call or a decision shows that a line ran. */
static struct call_level own_statement(const struct why_graph *wg, uint32_t op)
{
    const struct graph *g = wg->graph;
    const bool acts = g->op[op].kind == OP_CALL || op_decides(wg, op);
    const struct call_level at = acts ? own_level(g, op) : (struct call_level){0};
    return at.op == op && line_is_statement(g, op, at.line) ? at : (struct call_level){0};
}

static const struct graph_call *call_find(const struct graph *g, uint64_t event)
{
    for (const struct graph_call *c = g->call; c < g->call + g->calls; c++) {
        if (c->event == event || c->done == event)
            return c;
    }
    return NULL;
}

/* The nearest line of the project in the task of a call: after it with step 1, and before it with -1. */
static struct call_level task_statement(const struct why_graph *wg, const struct graph_call *c, int step)
{
    const struct graph *g = wg->graph;
    struct call_level at = {0};
    uint32_t op = c->at.next - (step < 0);
    for (unsigned n = 0; c->at.control && !at.op && op && op < g->ops && n < TASK_OPS_MOST; n++, op += (uint32_t)step) {
        if (op_task(g, op) != op_task(g, c->at.control))
            continue;
        at = step < 0 ? own_level(g, op) : own_statement(wg, op); /* A function may do nothing but return. */
    }
    return at;
}

/* ---- answers ---- */

/* The latest label among the call's bytes that the project gave them after the request had come, or else `latest`. */
static uint32_t own_byte_find(const struct graph *g, const struct graph_call *c, uint64_t since, uint32_t latest)
{
    for (size_t i = 0; c && i < c->bytes; i++) {
        const uint32_t label = g->written[c->first_byte + i];
        const struct op *o = graph_op(g, label);
        if (LABEL_OP(label) > LABEL_OP(latest) && o->kind != OP_INPUT && o->event > since && own_level(g, label).op)
            latest = label;
    }
    return latest;
}

/* Prefers the statement that chose the value to a later one that only copied it. */
static struct call_level maker_level(struct why_graph *g, uint32_t label, uint64_t since)
{
    const struct call_level made = own_level(g->graph, why_maker(g, label));
    const struct op *maker = &g->graph->op[made.op];
    return made.op && maker->kind != OP_BRANCH && maker->event > since ? made : own_level(g->graph, label);
}

/* The first operation of the project that used a byte of the request, or what was computed from one; or 0. */
static uint32_t first_use_find(const struct graph *g, uint64_t asked, uint32_t until)
{
    bool *is_of_request = xcalloc(g->ops, sizeof *is_of_request);
    uint32_t found = 0;
    for (uint32_t op = 1; op < until && !found; op++) {
        const struct op *o = &g->op[op];
        if (o->kind == OP_INPUT) {
            is_of_request[op] = o->event == asked;
            continue;
        }
        const bool has_old_value = o->flags & OP_STORES && o->kind != OP_COMPUTE;
        is_of_request[op] =
            is_of_request[LABEL_OP(o->input[0])] || (!has_old_value && is_of_request[LABEL_OP(o->input[1])]);
        found = is_of_request[op] ? own_level(g, op).op : 0;
    }
    free(is_of_request);
    return found;
}

/* The outermost call around the operation that began after the request had come. */
static uint32_t handler_of(const struct graph *g, uint32_t op, uint64_t since)
{
    uint32_t frame = g->op[op].frame;
    while (g->op[frame].frame && g->op[g->op[frame].frame].event > since)
        frame = g->op[frame].frame;
    return frame;
}

struct call_level own_answer_line(struct why_graph *wg, struct answer_events answer, uint32_t *label)
{
    const struct graph *g = wg->graph;
    const struct graph_call *sending = call_find(g, answer.first);
    *label = own_byte_find(g, call_find(g, answer.last), answer.asked, own_byte_find(g, sending, answer.asked, 0));
    if (*label)
        return maker_level(wg, *label, answer.asked);
    if (!sending)
        return (struct call_level){0};

    struct call_level at = own_level(g, sending->at.control);
    const uint32_t use = at.op ? 0 : first_use_find(g, answer.asked, sending->at.next);
    const uint32_t handler = use ? handler_of(g, use, answer.asked) : 0;
    for (uint32_t op = sending->at.next - 1; handler && op > handler && !at.op; op--) {
        if (g->op[op].frame == handler)
            at = own_statement(wg, op);
    }
    return at;
}

uint32_t own_map_load(const struct why_graph *wg, uint64_t since, uint32_t until)
{
    const struct graph *g = wg->graph;
    for (uint32_t op = until; op && (g->op[op].event > since || g->op[op].kind == OP_INPUT); op--) {
        uint64_t address;
        const bool is_candidate = g->op[op].flags & OP_LOADS && op_accesses_field(g, op) &&
                                  op_task(g, op) == op_task(g, until) && is_own(g, why_line_of(wg, op));
        const struct type *type = is_candidate ? namer_field(wg->namer, op, &address) : NULL;
        if (type && type->kind == TYPE_MAP && load_is_of_state(g, op))
            return op;
    }
    return 0;
}

/* ---- files ---- */

struct call_level own_reader_line(const struct why_graph *wg, uint32_t input, uint64_t since)
{
    const struct graph *g = wg->graph;
    const struct graph_call *c = call_find(g, g->op[input].event);
    if (!c)
        return (struct call_level){0};

    const struct call_level open = own_level(g, c->at.control);
    if (open.op && g->op[open.frame].event > since)
        return open;
    const struct call_level next = task_statement(wg, c, 1);
    return next.op && g->op[next.frame].event > since ? next : open;
}

/* The earliest line of the project through which the value was passed. */
static struct call_level first_holder(const struct graph *g, uint32_t label)
{
    struct call_level first = {0};
    for (uint32_t op = LABEL_OP(label); op;) {
        const struct op *o = &g->op[op];
        const struct call_level at = own_level(g, op);
        first = at.op && line_is_statement(g, at.op, at.line) ? at : first;
        op = o->kind == OP_COPY || o->kind == OP_MOVE || o->kind == OP_RETURN ? LABEL_OP(o->input[0]) : 0;
    }
    return first;
}

struct call_level own_writer_line(const struct why_graph *wg, const struct byte_origin *written)
{
    const struct graph *g = wg->graph;
    const struct graph_call *c = call_find(g, written->event);
    if (!c)
        return (struct call_level){0};

    struct call_level at = first_holder(g, links_written_label(g, written));
    if (!at.op && c->bytes) /* The text of a library's constant has no label, but its length has. */
        at = first_holder(g, c->argument_label[WRITE_LENGTH]);
    return at.op ? at : task_statement(wg, c, -1);
}
