/* From operations to the rows of an answer, and back. */
#include "syntax/scan.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "why/anchors.h"
#include "why/lines.h"

#define JOINED_MOST 48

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

/* This never decreases. An input has the event of the call that read it, which may be long ago. */
static uint32_t event_reached(const struct graph *g, size_t op)
{
    while (op && g->op[op].kind == OP_INPUT)
        op--;
    return g->op[op].event;
}

/* It searches only from the point's event, so that most of a resting graph stays out of memory. */
uint32_t why_point_find(const struct graph *g, const struct why_point *p)
{
    const size_t first = COUNT_BEFORE(k, g->ops, !k || event_reached(g, k) < p->event);
    if (g->process != p->process || first == g->ops || event_reached(g, first) != p->event)
        return 0;

    uint32_t found = 0, parts = 0;
    for (uint32_t n = (uint32_t)first; n < g->ops && parts <= p->part; n++) {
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

static bool statement_goes_on(const char *text, const char *next)
{
    int open = 0;
    if (!*text || !*next || text_ends(text, "{") || text_ends(text, ";"))
        return false;
    for (const char *c = text; *c; c += syntax_token_at(SYNTAX_COMMON, c).length)
        open += (*c == '(') - (*c == ')');
    return open > 0 || strchr("&|=", text[strlen(text) - 1]) || *next == '.' || text_starts(next, "&&") ||
           text_starts(next, "||");
}

/* A formatter may leave only `if self` on the first line of a statement. */
static void statement_text(struct code *code, struct code_line line, char out[EXCERPT_TEXT])
{
    text_copy(code_text(code, &line), out, EXCERPT_TEXT);
    for (size_t used; (used = strlen(out)) < JOINED_MOST;) {
        const char *next = code_text_next(code, &line);
        if (!statement_goes_on(out, next))
            break;
        const bool is_attached = *next == '.' || *next == ')' || out[used - 1] == '(';
        snprintf(out + used, EXCERPT_TEXT - used, "%s%s", is_attached ? "" : " ", next);
    }
}

static void values_add(struct why_graph *g, uint32_t op, const struct code_line *line, struct named_values *values)
{
    const struct op *o = graph_op(g->graph, op);
    const struct code_line *own = why_line_of(g, op);
    /* The line of a setter's caller has the argument, and not the field. */
    const bool is_of_setter = own && !lines_are_equal(own, line) && op_changes_state(g->graph, op);
    if (!is_of_setter && o->insn)
        namer_add(g->namer, LABEL_OP(op), line, values);
}

void why_row_extend(struct why_row *row, struct why_graph *g, uint32_t op, const struct code_line *line)
{
    struct named_values *all = &row->values;
    size_t kept = all->count;
    const bool is_effect = op_changes_state(g->graph, op) || graph_op(g->graph, op)->kind == OP_BRANCH;
    const bool clears =
        graph_op(g->graph, op)->kind == OP_CONSTANT && graph_insn(g->graph, op)->operand[0].size > sizeof(uint64_t);
    if (!clears)
        values_add(g, op, line, all);
    for (size_t i = kept; i < all->count; i++) {
        const struct named_value *v = &all->value[i];
        const bool is_named = *v->name && (!*row->text || strstr(row->text, v->name));
        if (is_effect || (is_named && !namer_is_pointer(g->namer, v->op)))
            all->value[kept++] = all->value[i];
    }
    all->count = kept;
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
    statement_text(g->graph->code, *line, row->text);
    values_add(g, op, line, &row->values);
    return row;
}

size_t why_row_number(const struct why_answer *a, const struct code_line *line)
{
    size_t number = a->rows;
    while (number &&
           (a->row[number - 1].place.line != line->line || !text_is(a->row[number - 1].place.file, line->file)))
        number--;
    return number;
}
