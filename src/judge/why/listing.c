#include "why/listing.h"

#include "util/alloc.h"
#include "util/text.h"

#define SCREEN_ROWS 24
#define FOCUS_ROWS 80 /* The way to a fact may take more than a screen. */
#define ALL_ROWS 5000
#define ENTRY_OPS 32

/* A line, below the line that called its function. All rounds of a loop share it. */
struct entry {
    struct entry *parent, *first, *sibling;
    const struct code_line *line;
    uint32_t op[ENTRY_OPS];    /* of its last round */
    uint32_t shown[ENTRY_OPS]; /* of its last round up to the focus */
    size_t showns;
    size_t ops;
    uint32_t inner; /* an operation of a function that is inlined here */
    uint64_t rounds;
    unsigned children, descendants;
    bool is_open, is_focus, changes_state;
};

struct listing {
    struct why_graph *graph;
    struct entry root;
    uint32_t focus;     /* Rounds that begin after this operation do not replace the values. */
    struct map entries; /* by parent and line */
    struct map callers; /* by frame: the entry of its call */
};

static struct entry *entry_get(struct listing *l, struct entry *parent, const struct code_line *line)
{
    const uint64_t key = map_pair_key((uintptr_t)parent, line_key(line));
    struct entry *e = map_get(&l->entries, key);
    if (e)
        return e;

    e = xmalloc(sizeof *e);
    *e = (struct entry){parent, .line = line, .rounds = 1};
    map_put(&l->entries, key, e);
    /* A compiler reorders the statements of a function, so they are put in the order of the source. */
    struct entry **link = &parent->first;
    while (*link && (*link)->line->function != line->function)
        link = &(*link)->sibling;
    while (*link && (*link)->line->function == line->function && (*link)->line->line < line->line)
        link = &(*link)->sibling;
    e->sibling = *link;
    *link = e;
    parent->children++;
    for (; parent; parent = parent->parent)
        parent->descendants++;
    return e;
}

/* The entry of `line`, or with NULL of the operation's innermost line. NULL: its function is not listed. */
static struct entry *entry_of(struct listing *l, uint32_t op, const struct code_line *until)
{
    const struct graph *g = l->graph->graph;
    const struct code_line *line = NULL;
    struct entry *e = map_get(&l->callers, g->op[op].frame);
    for (size_t i = e ? op_lines(g, op, &line) : 0; i--;) {
        if (!line[i].line)
            continue;
        e = entry_get(l, e, &line[i]);
        e->inner = op;
        if (until && lines_are_equal(until, &line[i]))
            break;
    }
    return e;
}

/* A compiler moves loads and constants out of their branches, so they do not prove that a line ran. */
static bool is_listed(const struct why_graph *g, uint32_t op)
{
    const struct op *o = &g->graph->op[op];
    const struct code_line *line = NULL;
    const bool acts = o->kind == OP_CALL || o->kind == OP_RETURN || o->kind == OP_SELECT || o->kind == OP_COMPARE;
    const bool is_tested = o->kind == OP_COMPARE && op + 1 < g->graph->ops && o[1].kind == OP_BRANCH;
    if (is_tested && namer_is_bookkeeping(g->namer, op + 1))
        return false;
    if (!acts && !(o->flags & OP_STORES) && !op_decides(g, op))
        return false;
    return op_lines(g->graph, op, &line) && line_is_statement(g->graph, op, line);
}

static void op_take(struct listing *l, uint32_t op)
{
    const struct graph *g = l->graph->graph;
    struct entry *e = entry_of(l, op, NULL);
    if (op_is_other_round(g, &g->op[op], e->op, e->ops)) {
        e->rounds++;
        e->ops = 0;
    }
    if (e->ops < ENTRY_OPS)
        e->op[e->ops++] = op;
    if (e->rounds == 1 || e->op[0] <= l->focus) {
        memcpy(e->shown, e->op, sizeof e->op);
        e->showns = e->ops;
    }
    for (; e && !e->changes_state && op_changes_state(g, op); e = e->parent)
        e->changes_state = true;
}

static void span_take(struct listing *l, const struct why_span *span)
{
    const struct graph *g = l->graph->graph;
    map_put(&l->callers, span->frame, &l->root);
    /* The span may begin inside callees. */
    for (uint32_t f = g->op[span->first].frame; f > span->frame; f = g->op[f].frame)
        map_put(&l->callers, f, &l->root);
    for (uint32_t op = span->first; op <= span->last && op < g->ops; op++) {
        const struct op *o = &g->op[op];
        if (o->kind == OP_COPY || !o->insn || !map_get(&l->callers, o->frame))
            continue;
        if (o->kind == OP_ENTER && o->control)
            map_put(&l->callers, op, entry_of(l, o->control, NULL) ?: &l->root);
        else if (is_listed(l->graph, op))
            op_take(l, op);
    }
}

/* ---- folding ---- */

enum pass { PASS_FOCUS, PASS_CHANGES, PASS_ANY };

/* Opens the entries at one depth below `e`. Returns whether there are any. */
static bool level_open(struct entry *e, unsigned depth, enum pass pass, unsigned most, unsigned *rows)
{
    bool exists = !depth;
    const bool is_wanted = e->is_focus || pass == PASS_ANY || (pass == PASS_CHANGES && e->changes_state);
    if (!depth && !e->is_open && is_wanted && *rows + e->children <= most) {
        e->is_open = true;
        *rows += e->children;
    }
    for (struct entry *child = e->first; depth && e->is_open && child; child = child->sibling)
        exists |= level_open(child, depth - 1, pass, most, rows);
    return exists;
}

/* A switch tests its cases in any order. */
static bool is_skipped_case(const struct listing *l, const struct entry *e)
{
    struct code *code = l->graph->graph->code;
    struct code_line line = *e->line;
    if (e->children || !text_is_case(code_text(code, &line)))
        return false;
    if (!e->sibling || e->sibling->line->function != line.function)
        return true;
    const char *next = code_text_next(code, &line);
    return e->sibling->line->line != line.line || text_is_case(next);
}

static void row_add(const struct listing *l, const struct entry *e, unsigned depth, struct why_answer *a)
{
    struct why_row *row = why_row_add(a, l->graph, WHY_RAN, e->showns ? e->shown[e->showns - 1] : e->inner, e->line);
    row->values.count = 0;
    for (size_t i = 0; i < e->showns; i++)
        why_row_extend(row, l->graph, e->shown[i], e->line);
    if (!row->values.count && is_skipped_case(l, e)) {
        a->rows--;
        return;
    }
    row->depth = depth;
    row->times = e->rounds;
    row->folded = e->is_open ? 0 : e->descendants;
    a->is_cut |= row->folded > 0;
    if (e->rounds > 1)
        why_note(a, "A line that ran several times shows the values of one round.");
    for (const struct entry *child = e->first; e->is_open && child; child = child->sibling)
        row_add(l, child, depth + 1, a);
}

static void listing_finish(struct listing *l, struct entry *top, struct why_answer *a)
{
    unsigned rows = top->children;
    top->is_open = true;
    for (enum pass pass = PASS_FOCUS; pass <= PASS_ANY; pass++) {
        const unsigned fitting = pass == PASS_FOCUS ? FOCUS_ROWS : SCREEN_ROWS;
        for (unsigned depth = 1; level_open(top, depth, pass, l->graph->why->shows_all ? ALL_ROWS : fitting, &rows);)
            depth++;
    }
    a->view = WHY_LISTING;
    for (const struct entry *e = top->first; e; e = e->sibling)
        row_add(l, e, 0, a);
    map_free(&l->entries);
    map_fini(&l->callers);
}

static void gaps_note(const struct graph *g, const struct why_span *span, struct why_answer *a)
{
    for (size_t i = 0; i < g->gaps; i++) {
        if (span->first < g->gap[i].next && g->gap[i].next <= span->last)
            why_note(a, "Lines may be missing: DRD could not confirm a part of the execution.");
    }
}

static void focus_set(struct listing *l, uint32_t op)
{
    const struct op *o = graph_op(l->graph->graph, op);
    struct entry *e = op ? map_get(&l->callers, o->kind == OP_ENTER ? LABEL_OP(op) : o->frame) : NULL;
    for (e = e ? e->parent : NULL; e; e = e->parent)
        e->is_focus = true;
}

void listing_of_step(struct why_graph *g, const struct step_at *step, struct why_answer *a)
{
    struct listing l = {.graph = g};
    struct why_span span[WHY_SPANS];
    const struct fact_anchor *anchor;
    const size_t anchors = anchors_list(g, &anchor);
    for (size_t i = 0; i < anchors; i++) {
        if (anchor[i].step.order == step->order && anchor[i].moment.next > l.focus)
            l.focus = anchor[i].moment.next;
    }
    for (size_t i = 0, spans = anchors_step_spans(g, step, span); i < spans; i++) {
        span_take(&l, &span[i]);
        gaps_note(g->graph, &span[i], a);
    }
    for (size_t i = 0; i < anchors; i++) {
        if (anchor[i].step.order == step->order)
            focus_set(&l, anchor[i].moment.control);
    }
    listing_finish(&l, &l.root, a);
}

/* A function may loop for ever, so the span ends before the operation is repeated. */
static struct why_span round_of(const struct graph *g, uint32_t op)
{
    const struct op *o = &g->op[op];
    struct why_span span = {o->frame, o->frame + 1, (uint32_t)g->ops - 1};
    for (uint32_t n = span.first; n <= span.last; n++) {
        const struct op *other = &g->op[n];
        if (other->frame != o->frame || other->kind == OP_COPY)
            continue;
        const bool is_repeat = other->insn == o->insn && (other->visit != o->visit || other->event != o->event);
        if (is_repeat && n > op)
            span.last = n - 1;
        else if (other->kind == OP_RETURN)
            span.last = n;
    }
    return span;
}

void listing_of_call(struct why_graph *g, const struct call_level *at, bool is_inside, struct why_answer *a)
{
    const struct op *o = graph_op(g->graph, at->op);
    const uint32_t op = o->kind == OP_COPY ? o->control : at->op;
    const struct why_span span = round_of(g->graph, op);
    struct listing l = {.graph = g, .focus = span.last};
    span_take(&l, &span);
    gaps_note(g->graph, &span, a);
    struct entry *e = entry_of(&l, op, at->line);
    e->is_focus = true;
    listing_finish(&l, is_inside || !e->parent ? e : e->parent, a);
}
