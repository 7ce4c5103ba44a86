/* From a field of a fact to the start of a trail. */
#include <inttypes.h>
#include <strings.h>

#include "why/not.h"
#include "why/state_words.h"

#define STEP_EVENTS 1000   /* A step that waits for its disk lasts many events. */
#define MARK_DISTANCE 2000 /* operations; a mark follows its change closely */

static const struct field_name {
    const char *name;
    enum anchor_field field;
    enum raft_type type; /* RAFT_NONE: a field of the node */
} names[] = {
    {"term", ANCHOR_TERM, RAFT_NONE},
    {"vote", ANCHOR_VOTE, RAFT_NONE},
    {"role", ANCHOR_ROLE, RAFT_NONE},
    {"commit", ANCHOR_COMMIT, RAFT_NONE},
    {"applied", ANCHOR_APPLIED, RAFT_NONE},
    {"snapshot", ANCHOR_SNAPSHOT, RAFT_NONE},
    {"log", ANCHOR_LOG, RAFT_NONE},
    {"prevLogIndex", ANCHOR_INDEX, RAFT_APPEND_ENTRIES},
    {"prevLogTerm", ANCHOR_LOG_TERM, RAFT_APPEND_ENTRIES},
    {"leaderCommit", ANCHOR_COMMIT, RAFT_APPEND_ENTRIES},
    {"entries", ANCHOR_LOG, RAFT_APPEND_ENTRIES},
    {"lastLogIndex", ANCHOR_INDEX, RAFT_REQUEST_VOTE},
    {"lastLogTerm", ANCHOR_LOG_TERM, RAFT_REQUEST_VOTE},
    {"voteGranted", ANCHOR_SUCCESS, RAFT_REQUEST_VOTE_RESULT},
    {"success", ANCHOR_SUCCESS, RAFT_APPEND_ENTRIES_RESULT},
    {"hint", ANCHOR_INDEX, RAFT_APPEND_ENTRIES_RESULT},
};

static uint32_t overwritten(const struct op *op)
{
    return op->flags & OP_STORES ? op->input[op->kind != OP_COMPUTE] : 0;
}

uint32_t anchors_change(const struct graph *g, const struct fact_anchor *f)
{
    const enum anchor_field field = origin_field(f->kind);
    const uint32_t last = field < ANCHOR_FIELDS ? f->label[field] : 0;
    for (uint32_t label = last; f->origin && f->origin->is_sampled && f->kind != RAFT_FACT_APPEND;) {
        const struct op *op = graph_op(g, label);
        const bool is_cut = f->kind == RAFT_FACT_TRUNCATE;
        if (!(op->flags & OP_STORES) || op->address != graph_op(g, last)->address)
            break;
        if (is_cut && op->frame < graph_op(g, graph_op(g, last)->frame)->frame) /* an earlier handler */
            break;
        if (is_cut ? op->value < op->other : op->value != op->other)
            return label;
        label = overwritten(op);
    }
    return last;
}

const struct fact_anchor *anchors_find(struct why *w, const struct step_at *at, struct why_graph **g,
                                       struct drd_error *e)
{
    const struct fact_anchor *all;
    uint64_t end = at->sequence;
    for (size_t i = 0, count = anchors_facts(w, at->process, &all); i < count; i++) {
        if (all[i].step.order == at->order && all[i].at.sequence < at->sequence + STEP_EVENTS)
            end = all[i].at.sequence;
    }
    *g = why_graph_at(w, at->process, end, e);
    for (size_t i = *g ? anchors_list(*g, &all) : 0; i-- > 0;) {
        if (all[i].at.order == at->order)
            return &all[i];
    }
    return NULL;
}

/* The operation at a fact's moment. After a return, or at the head of a function, that is the call. */
static uint32_t statement_of(const struct graph *g, const struct fact_anchor *f)
{
    const uint32_t control = f->moment.control;
    const uint32_t frame = g->op[control].kind == OP_ENTER ? control : g->op[control].frame;
    uint32_t op = f->moment.next;
    if (!control || g->op[control].kind == OP_CALL)
        return control;
    if (f->origin && f->origin->is_entry && f->kind != RAFT_FACT_RECEIVED && g->op[frame].control)
        return g->op[frame].control;
    if (op < g->ops && g->op[op].frame == frame && !(f->origin && f->origin->is_return))
        return op;
    while (--op > control && (g->op[op].frame != frame || g->op[op].kind == OP_ENTER))
        continue;
    return op;
}

/* A mark gets a copy of the value that the node has just stored, perhaps from a register. Returns that store, or 0. */
static uint32_t marked_write(const struct graph *g, uint32_t label, uint32_t statement)
{
    const uint32_t source = value_source(g, label, true);
    const uint32_t oldest = statement > MARK_DISTANCE ? statement - MARK_DISTANCE : 1;
    for (uint32_t op = source > oldest ? source : oldest; source && op < statement; op++) {
        if (op_changes_state(g, op) && g->op[op].kind != OP_COPY && value_source(g, op, true) == source)
            return op;
    }
    const uint32_t writer = g->op[source].kind == OP_MOVE ? LABEL_OP(g->op[source].input[0]) : 0;
    return writer >= oldest && op_changes_state(g, writer) ? writer : 0;
}

/* A handler may grant a vote without changing the node's field. */
static uint32_t vote_write(const struct graph *g, const struct fact_anchor *f, uint32_t call)
{
    const uint32_t label[] = {f->label[ANCHOR_VOTE], f->label[ANCHOR_SUCCESS]};
    for (size_t i = 0; i < 2; i++) {
        const struct op *op = graph_op(g, label[i]);
        if (op->flags & OP_STORES && (LABEL_OP(label[i]) > call || !f->origin->is_return))
            return label[i];
    }
    return 0;
}

static uint32_t change_write(const struct why_graph *wg, const struct fact_anchor *f, uint32_t statement)
{
    const struct graph *g = wg->graph;
    if (!f->origin)
        return marked_write(g, anchors_change(g, f), statement);
    if (f->origin->is_sampled)
        return f->origin->words ? state_change(wg, f) : anchors_change(g, f);
    return f->kind == RAFT_FACT_VOTE ? vote_write(g, f, statement) : 0;
}

static void value_add(struct why_start *start, uint32_t label)
{
    if (label)
        start->value[start->values++] = label;
}

/* The history of a vote, a role or the length of a log says little. Their guards matter. */
static bool has_history(enum anchor_field field)
{
    return field != ANCHOR_VOTE && field != ANCHOR_ROLE && field != ANCHOR_LOG && field != ANCHOR_SNAPSHOT &&
           field != ANCHOR_MEMBERS;
}

uint32_t anchors_write_start(struct why_start *start, uint32_t write, enum anchor_field field)
{
    start->statement = LABEL_OP(write);
    start->line = why_line_of(start->graph, write);
    start->is_decision = !has_history(field);
    if (has_history(field))
        value_add(start, write);
    return start->statement;
}

uint32_t anchors_start(struct why_start *start, const struct fact_anchor *f, enum anchor_field field, uint64_t entry,
                       bool *is_made)
{
    struct why_graph *g = start->graph;
    const bool is_change = field < ANCHOR_FIELDS && field == origin_field(f->kind);
    const uint32_t shown = statement_of(g->graph, f);
    const uint32_t write = is_change ? change_write(g, f, shown) : 0;
    *is_made = true;
    if (write)
        return anchors_write_start(start, write, field);

    uint32_t label = field < ANCHOR_FIELDS ? anchors_label(g, f, field, entry) : 0;
    if (field == ANCHOR_DATA && label && f->type) { /* The data were overwritten, or the entry got other data. */
        const uint32_t pointer = anchors_label(g, f, ANCHOR_POINTER, entry);
        const bool is_overwritten = LABEL_OP(label) > LABEL_OP(pointer) && graph_op(g->graph, label)->kind != OP_INPUT;
        anchors_write_start(start, is_overwritten ? label : pointer, field);
        value_add(start, is_overwritten ? pointer : label);
        return start->statement;
    }
    if (!label && field < ANCHOR_FIELDS && f->type && !f->origin)
        label = anchors_label(g, f, ANCHOR_TYPE, 0);

    const uint32_t maker = !is_change && label ? why_maker(g, label) : 0;
    value_add(start, is_change && !has_history(field) ? 0 : label);
    start->statement = shown;
    start->line = maker ? NULL : why_line_of(g, shown);
    *is_made =
        f->kind != RAFT_FACT_RECEIVED && (maker || (f->origin ? !f->origin->is_sampled : f->source == ANCHOR_OF_MARK));
    start->is_decision = !start->values && *is_made;
    return maker && *is_made ? maker : shown;
}

/* 0: the fact does not show the field. Otherwise the latest fact of the highest rank is meant. */
static int fact_rank(const struct fact_anchor *f, const struct why_subject *s, const struct field_name *n)
{
    const bool is_in_step = s->step.order && f->step.order == s->step.order;
    const bool is_earlier = s->step.order ? f->at.order <= s->step.order : f->at.sequence <= s->event;
    if ((s->node >= 0 && f->node != s->node) || (!is_in_step && !is_earlier) || !f->step.order)
        return 0;
    if (n->type)
        return f->type == n->type ? 1 + is_in_step : 0;
    if (origin_field(f->kind) == n->field)
        return 2 + is_in_step;
    const bool is_carried = n->field == ANCHOR_TERM || n->field == ANCHOR_COMMIT;
    return is_carried && f->kind == RAFT_FACT_SENT && f->value[n->field];
}

static bool last_write_start(struct why *w, const struct why_subject *s, const struct field_name *n,
                             struct why_start *out, char title[WHY_TEXT], struct drd_error *e)
{
    struct why_graph *g = out->graph = why_graph_at(w, s->process, s->event, e);
    if (!g)
        return false;

    char step[STEP_NAME_SIZE];
    struct why_span span[WHY_SPANS];
    const size_t spans = s->step.order ? anchors_step_spans(g, &s->step, span) : 0;
    const uint32_t end = spans ? span[spans - 1].last : s->step.order ? 0 : op_last_before(g->graph, s->event);
    const uint32_t write = anchors_last_write(g, s->node, n->field, end);
    if (write)
        snprintf(title, WHY_TEXT, "%s last changed its %s at %s", step_node_name(&w->names, s->node), n->name,
                 anchors_step_name(g, write, step));
    return write && anchors_write_start(out, write, n->field);
}

bool anchors_field_start(struct why *w, const struct why_subject *subject, const char *name, struct why_start *out,
                         char title[WHY_TEXT], struct drd_error *e)
{
    const struct field_name *n = names, *end = names + sizeof names / sizeof *names;
    while (n < end && strcasecmp(n->name, name) != 0)
        n++;
    const struct fact_anchor *all, *f = NULL;
    const size_t count = n < end ? anchors_facts(w, subject->process, &all) : 0;
    for (size_t i = 0; i < count; i++) {
        if (fact_rank(&all[i], subject, n) >= (f ? fact_rank(f, subject, n) : 1))
            f = &all[i];
    }
    *out = (struct why_start){0};
    if (count && !n->type && n->field <= ANCHOR_COMMIT && last_write_start(w, subject, n, out, title, e))
        return true;
    if (!f || !(f = anchors_find(w, &f->at, &out->graph, e)))
        return false;

    char step[STEP_NAME_SIZE], value[RAFT_NODE_NAME];
    snprintf(value, sizeof value, "%" PRIu64, f->value[n->field]);
    const char *text = value;
    if (n->field == ANCHOR_ROLE && f->value[ANCHOR_ROLE] <= RAFT_VIEW_IS_LEADER)
        text = step_role_names[f->value[ANCHOR_ROLE]];
    if (n->field == ANCHOR_VOTE && f->peer >= 0)
        text = step_node_name(&w->names, f->peer);
    snprintf(title, WHY_TEXT, "%s %s %s = %s at %s", step_node_name(&w->names, f->node),
             f->kind == RAFT_FACT_SENT ? "sent"
             : f->type                 ? "received"
                                       : "had",
             n->name, text, step_name(&w->names, f->node, &f->step, step));
    bool is_made;
    return anchors_start(out, f, n->field, 0, &is_made) || out->values;
}
