/* From operations to the rows of an answer, and back. */
#include "util/alloc.h"
#include "util/text.h"
#include "why/anchors.h"
#include "why/lines.h"

const struct code_line *why_line_of(const struct why_graph *g, uint32_t op)
{
    const struct code_line *line = NULL;
    while (LABEL_OP(op) && !op_lines(g->graph, op, &line)) {
        op = graph_op(g->graph, graph_op(g->graph, op)->frame)->control;
        line = NULL;
    }
    return line;
}

/* A library's store may come many events after its call, which names it. */
static uint32_t executed_op(const struct graph *g, uint32_t op)
{
    return g->op[op].kind == OP_COPY ? g->op[op].control : op;
}

static bool is_of_visit(const struct graph *g, uint32_t op, const struct why_point *p)
{
    const struct op *o = &g->op[executed_op(g, op)];
    return o->event == p->event && o->visit == p->visit && g->insn[o->insn].pc == p->pc;
}

struct why_point why_point_of(const struct graph *g, uint32_t op)
{
    op = LABEL_OP(op);
    const uint32_t executed = executed_op(g, op);
    if (!g->op[executed].insn)
        return (struct why_point){0};

    struct why_point p = {g->process, g->op[executed].visit, 0, g->op[executed].event, graph_insn(g, executed)->pc};
    for (uint32_t n = op - 1; n && (n >= executed || is_of_visit(g, n, &p)); n--)
        p.part += is_of_visit(g, n, &p);
    return p;
}

uint32_t why_point_find(const struct graph *g, const struct why_point *p)
{
    uint32_t found = 0, parts = 0;
    for (uint32_t n = 1; g->process == p->process && n < g->ops && parts <= p->part; n++) {
        if (g->op[n].visit == p->visit && is_of_visit(g, n, p)) {
            found = n;
            parts++;
        }
    }
    return found;
}

size_t why_frames(const struct why_graph *g, uint32_t op, struct replay_frame *out, size_t most)
{
    struct calls calls;
    size_t frames = 0;
    for (calls_at(g->graph, op, &calls); frames < calls.depth && frames < most; frames++) {
        const struct code_line *line = calls.level[calls.depth - 1 - frames].line;
        out[frames] = replay_frame_at(line->function, line->file, line->line);
    }
    return frames;
}

struct why_row *why_row_add(struct why_answer *a, struct why_graph *g, enum why_role role, uint32_t op,
                            const struct code_line *line)
{
    struct why_row *row = ARRAY_ADD(a->row, a->rows);
    *row = (struct why_row){role, .point = why_point_of(g->graph, op)};
    op = LABEL_OP(op);
    line = line ?: why_line_of(g, op);
    if (op)
        anchors_step_name(g, op, row->step);
    if (!line)
        return row;

    row->place = replay_frame_at(line->function, line->file, line->line);
    text_copy(code_text(g->graph->code, line), row->text, sizeof row->text);
    if (op)
        namer_add(g->namer, op, line, &row->values);
    return row;
}
