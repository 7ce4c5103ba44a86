#include "why/request.h"

#include "util/text.h"
#include "why/lines.h"
#include "why/messages.h"

/* A map that lacks a key returns a zero that is older than any request. Other calls return new memory. */
static bool makes_zeros(const struct graph *g, uint32_t call, const struct why_request *r)
{
    const struct op *o = &g->op[call];
    return o->kind == OP_CALL && call >= r->begin &&
           !text_starts(code_function_name(g->code, o->value), "runtime.mapaccess");
}

static bool loads_older_value(const struct graph *g, uint32_t load, const struct why_request *r)
{
    const struct op *o = &g->op[load];
    const bool loads_field = (o->flags & (OP_LOADS | OP_ON_STACK)) == OP_LOADS;
    return loads_field && !(o->flags & OP_DIFFERS) && LABEL_OP(o->input[0]) < r->begin;
}

uint32_t request_source(const struct why_graph *wg, uint32_t label, const struct why_request *r)
{
    const struct graph *g = wg->graph;
    for (uint32_t op = LABEL_OP(label); op;) {
        const struct op *o = &g->op[op];
        const uint32_t omitted = message_zero_store(wg, op);
        if (!omitted && (o->kind == OP_CONSTANT || o->kind == OP_CALL))
            return op;
        if (!omitted && loads_older_value(g, op, r)) {
            const uint32_t origin = o->value ? 0 : default_origin(g, op);
            return makes_zeros(g, origin, r) ? origin : op;
        }
        op = omitted ?: LABEL_OP(o->input[0]);
    }
    return 0;
}

/* A client may also call the node's code itself. Then nothing is sent. */
bool request_has_sent(const struct why_graph *wg, uint32_t label, const struct why_request *r)
{
    const struct graph *g = wg->graph;
    const uint64_t client = op_task(g, r->delivered);
    if (!r->delivered || op_task(g, label) == client)
        return false;
    const uint32_t source = request_source(wg, label, r);
    const bool is_omitted_zero =
        makes_zeros(g, source, r) && !graph_op(g, label)->value && op_task(g, source) != op_task(g, label);
    return is_omitted_zero || (source && op_task(g, source) == client);
}
