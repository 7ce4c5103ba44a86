/* The fact and the fields at which a broken rule starts. A rule is broken at the fact that shows it, but a message only
 * passes a vote on, and a commit may show long after the node made it. */
#include <stdlib.h>

#include "cause/decision.h"
#include "cause/rule_question.h"
#include "meaning/names.h"
#include "source/syntax.h"
#include "util/text.h"
#include "why/not.h"

#define WRITE_EVENTS 50        /* between a change and the system call that shows it */
#define NO_FIELD ANCHOR_FIELDS /* The node should not have done it at all, whatever the values. */

/* The wrong field of a break. The first row that fits counts, and a NULL shape fits all. */
static const struct wrong_field {
    enum raft_class class;
    const char *shape;
    enum anchor_field field;
    bool is_sent; /* Only the message is wrong, and not the node's state. */
} wrong_fields[] = {
    {RAFT_T03, "last-term", ANCHOR_LOG_TERM, true},
    {RAFT_T03, "overstated", ANCHOR_INDEX, true},
    {RAFT_T03, NULL, ANCHOR_TYPE, true},
    {RAFT_T05, NULL, ANCHOR_SUCCESS, true},
    {RAFT_T06, "result", ANCHOR_TERM, true},
    {RAFT_T06, "vote", ANCHOR_TERM, true},
    {RAFT_T06, "stayed", ANCHOR_TERM, false},
    {RAFT_T08, "heartbeat", ANCHOR_COMMIT, true},
    {RAFT_T11, "sent-other", ANCHOR_DATA, true},
    {RAFT_T11, "sent-moved", ANCHOR_DATA, true},
    {RAFT_T11, "sent-gap", ANCHOR_INDEX, true},
    {RAFT_T12, "heartbeat", ANCHOR_COMMIT, true},
    {RAFT_T12, "beyond", ANCHOR_INDEX, true},
    {RAFT_T13, "next", ANCHOR_INDEX, true},
    {RAFT_T14, "shorter", ANCHOR_INDEX, true},
    {RAFT_T15, "term", ANCHOR_TERM, false},
    {RAFT_T15, "volatile", ANCHOR_TERM, false},
    {RAFT_T17, "previous", ANCHOR_LOG_TERM, true},
    {RAFT_T17, "sent-other", ANCHOR_DATA, true},
    {RAFT_T17, "sent-moved", ANCHOR_DATA, true},
    {RAFT_T17, "snapshot-term", ANCHOR_LOG_TERM, true},
    {RAFT_T19, "first", ANCHOR_LOG, false},
    {RAFT_T22, "learner", ANCHOR_ROLE, false},
    {RAFT_T22, "vote", ANCHOR_TERM, false},
    {RAFT_T24, NULL, ANCHOR_DATA, true},
};

static struct wrong_field wrong_field_of(const struct raft_break *b)
{
    for (size_t i = 0; i < sizeof wrong_fields / sizeof *wrong_fields; i++) {
        const struct wrong_field *w = &wrong_fields[i];
        if (w->class == b->class && (!w->shape || text_is(w->shape, b->shape)))
            return *w;
    }
    const bool has_won = b->class == RAFT_T02 || b->class == RAFT_T16 || b->class == RAFT_T19;
    switch (b->spoils) {
    case RAFT_SPOILS_ELECTION: return (struct wrong_field){b->class, .field = has_won ? ANCHOR_ROLE : ANCHOR_VOTE};
    case RAFT_SPOILS_COMMIT: return (struct wrong_field){b->class, .field = ANCHOR_COMMIT};
    case RAFT_SPOILS_LOG: return (struct wrong_field){b->class, .field = ANCHOR_LOG};
    default: return (struct wrong_field){b->class, .field = NO_FIELD};
    }
}

enum anchor_field rule_wrong_state(const struct raft_break *b)
{
    const struct wrong_field wrong = wrong_field_of(b);
    return wrong.is_sent ? NO_FIELD : wrong.field;
}

/* Whether `f` shows the change of a field that `seen` has made known. */
static bool is_the_change(const struct fact_anchor *f, const struct fact_anchor *seen, const struct raft_break *b,
                          enum anchor_field field)
{
    const bool is_of_term = f->value[ANCHOR_TERM] == b->term;
    if (f->node != seen->node || origin_field(f->kind) != field || !f->moment.next)
        return false;
    switch (field) {
    case ANCHOR_VOTE: return is_of_term && (f->peer < 0 || seen->peer < 0 || f->peer == seen->peer);
    case ANCHOR_ROLE:
        return is_of_term && f->value[field] == (b->class == RAFT_T22 ? RAFT_VIEW_IS_CANDIDATE : RAFT_VIEW_IS_LEADER);
    case ANCHOR_TERM: return is_of_term;
    case ANCHOR_COMMIT:
        return seen->kind == RAFT_FACT_COMMIT ? f->value[field] == seen->value[field] : f->value[field] >= b->index;
    case ANCHOR_LOG: {
        const bool is_at_index = f->value[field] + (f->kind == RAFT_FACT_TRUNCATE) == b->index;
        if (f->at.order)
            return f->step.order == seen->step.order &&
                   (is_at_index || (b->class == RAFT_T10 && f->kind == RAFT_FACT_TRUNCATE));
        return is_at_index && (f > seen) == (seen->kind == RAFT_FACT_RECEIVED);
    }
    default: return false;
    }
}

static bool shows_memory(const struct fact_anchor *f)
{
    return f->origin || f->source == ANCHOR_OF_MARK;
}

/* A later fact only repeats a change. Without a change, the answer to a message stands for the decision. */
static const struct fact_anchor *fact_choose(struct why_graph *g, const struct fact_anchor *seen,
                                             const struct raft_break *b, struct wrong_field wrong)
{
    const struct fact_anchor *all, *change = NULL, *answer = NULL;
    const size_t count = anchors_list(g, &all);
    if (origin_field(seen->kind) == wrong.field && !seen->type && shows_memory(seen))
        return seen;
    for (const struct fact_anchor *f = all; f < all + count; f++) {
        if (f->kind == RAFT_FACT_START && f->node == seen->node && f < seen)
            change = NULL;
        if (!change && !wrong.is_sent && shows_memory(f) && is_the_change(f, seen, b, wrong.field))
            change = f;
        const bool passes_it_on = wrong.field == ANCHOR_COMMIT
                                      ? f > seen && f->node == seen->node && f->value[ANCHOR_COMMIT] >= b->index
                                      : f->step.order == seen->step.order;
        if (!answer && seen->kind == RAFT_FACT_RECEIVED && f->kind == RAFT_FACT_SENT && passes_it_on)
            answer = f;
    }
    return change ?: answer ?: seen;
}

/* The field of this fact that carries the wrong one. */
static enum anchor_field field_in(const struct fact_anchor *f, struct wrong_field wrong)
{
    if (!f->type)
        return wrong.field == ANCHOR_DATA ? ANCHOR_DATA : origin_field(f->kind);
    if (wrong.is_sent || wrong.field == ANCHOR_TERM || (wrong.field == ANCHOR_COMMIT && f->value[ANCHOR_COMMIT]))
        return wrong.field;
    return f->type % 2 ? ANCHOR_TYPE : ANCHOR_SUCCESS; /* Each result follows its request. */
}

/* ---- Without probes, a name suggests the node's field. A write counts only if it has the value of the break. ---- */

static bool writes_leader(struct why_graph *g, uint32_t op)
{
    struct named_values named = {0};
    const struct code_line *line = why_line_of(g, op);
    if (line)
        namer_add(g->namer, op, line, &named);
    return named.count &&
           (strcasestr(named.value->text, "leader") || strcasestr(code_text(g->graph->code, line), "leader"));
}

static bool has_wrong_value(const struct op *o, const struct raft_break *b, enum anchor_field field)
{
    switch (field) {
    case ANCHOR_TERM: return o->value == b->term;
    case ANCHOR_VOTE: return o->value && o->value == strtoull(b->peer, NULL, 10);
    case ANCHOR_ROLE: return o->value <= UINT8_MAX;
    case ANCHOR_COMMIT:
        if (text_is(b->shape, "lowered"))
            return o->value == b->index && o->other > o->value;
        return o->other < b->index && b->index <= o->value && o->value <= UINT32_MAX;
    default: return false;
    }
}

/* The write follows the read of a message, and precedes any other fact. */
static uint32_t named_write_find(struct why_graph *g, const struct fact_anchor *f, const struct raft_break *b,
                                 enum anchor_field field)
{
    static const enum meaning meanings[ANCHOR_FIELDS] = {MEANS_TERM, MEANS_VOTE, MEANS_ROLE, MEANS_COMMIT};
    char name[FIELD_NAME];
    uint32_t op = f->kind == RAFT_FACT_RECEIVED ? op_last_before(g->graph, f->at.sequence) : f->moment.next;
    for (; op && op < g->graph->ops; op = f->kind == RAFT_FACT_RECEIVED ? op + 1 : op - 1) {
        const struct op *o = &g->graph->op[op];
        if (!op_changes_state(g->graph, op) || o->value == o->other || !has_wrong_value(o, b, field))
            continue;
        const bool is_field = anchors_node_of(g, op) == f->node && namer_location(g->namer, op, name, sizeof name) &&
                              name_is_usual(field_member(name), meanings[field]);
        if (is_field && (field != ANCHOR_ROLE || writes_leader(g, op)))
            break;
    }
    const uint64_t distance =
        op < g->graph->ops ? (uint64_t)llabs((long long)(g->graph->op[op].event - f->at.sequence)) : UINT64_MAX;
    /* A commit index passes a value once. The same vote or role may be that of another term. */
    return distance <= (field == ANCHOR_COMMIT ? UINT32_MAX : WRITE_EVENTS) ? op : 0;
}

/* ---- a commit index that is handed on ---- */

/* A node may compute its commit index in one field, and later copy it to another field. If only the first write
 * depended on a test of that value, it was the decision. */
static uint32_t deciding_write(struct why_graph *wg, uint32_t write, int node)
{
    const struct graph *g = wg->graph;
    const uint32_t source = value_source(g, write, false), load = value_source(g, write, true);
    const uint32_t first = g->op[load].kind == OP_MOVE ? LABEL_OP(g->op[load].input[0]) : 0;
    if (!first || !op_changes_state(g, first) || !why_line_of(wg, first))
        return write;

    const int owner = anchors_node_of(wg, first);
    const bool is_handed_on = !is_guarded_by_value(g, write, source, first) && (owner < 0 || owner == node);
    return is_handed_on && is_guarded_by_value(g, first, source, source) ? first : write;
}

/* ---- a read ---- */

/* A client's task that waits for a future reports the result, but takes no other part in Raft. */
static bool has_only_waited(const struct why_graph *g, const struct fact_anchor *result)
{
    if (result->type != RAFT_CLIENT_RESULT || !result->origin || !result->origin->is_return || !result->moment.control)
        return false;

    const struct fact_anchor *all;
    const size_t count = anchors_list(g, &all);
    const uint64_t task = op_task(g->graph, result->moment.control);
    for (const struct fact_anchor *f = all; f < all + count; f++) {
        if (f->type != RAFT_CLIENT_RESULT && f->moment.control && op_task(g->graph, f->moment.control) == task)
            return false;
    }
    return true;
}

/* One reason of the break is the request. The node's own code took it there, and chose how to confirm it. */
static struct rule_place read_place(struct why *w, const struct raft_break *b, struct why_start *out)
{
    for (const struct raft_reason *reason = b->reason; reason < b->reason + b->reasons; reason++) {
        if (reason->at.node != b->at.node)
            continue;

        const struct step_at at = {reason->at.process, .sequence = reason->at.sequence, .order = reason->at.order};
        struct why_start start = {0};
        const struct fact_anchor *f = anchors_find(w, &at, &start.graph, &(struct drd_error){0});
        if (!f || f->type != RAFT_CLIENT_REQUEST || !f->origin)
            continue;

        bool is_made;
        const uint32_t op = anchors_start(&start, f, NO_FIELD, 0, &is_made);
        if (op)
            *out = start;
        return (struct rule_place){op, .kind = PLACE_OF_READ};
    }
    return (struct rule_place){0};
}

/* ---- the question ---- */

/* A mark, or a probe's place that reports a fact itself, is where its author saw the decision. */
static bool is_native(const struct why_graph *g, const struct fact_anchor *f)
{
    if (f->source == ANCHOR_OF_MARK || (f->origin && !f->origin->is_sampled))
        return false;
    if (f->origin)
        return f->origin->words > 0;
    const struct code_line *line = why_line_of(g, op_last_before(g->graph, f->at.sequence));
    return state_origin(g, f) || (line && syntax_is_c_file(line->file));
}

/* The store in memory that a sample or a file shows; or 0. */
static uint32_t native_change(struct why_graph *g, const struct fact_anchor *f)
{
    bool is_made = false;
    if (f->origin)
        return state_change(g, f);
    if (f->source != ANCHOR_OF_WRITE)
        return 0;
    const uint32_t op = anchors_start(&(struct why_start){.graph = g}, f, origin_field(f->kind), 0, &is_made);
    return is_made ? op : 0;
}

/* Samples cannot tell which of its two tests for a conflict a follower got wrong, so such a break has two classes. */
static bool may_have_kept_conflict(const struct raft_break *b)
{
    return b->other == RAFT_T10 || (b->class == RAFT_T10 && b->other == RAFT_T17);
}

static struct rule_place native_place(struct why_start *out, const struct fact_anchor *f, struct wrong_field wrong,
                                      const struct raft_break *b)
{
    const enum anchor_field shown = state_field(f->kind);
    const uint32_t change = native_change(out->graph, f);
    const bool is_wrong_change = change && f->origin && (shown == wrong.field || shown == ANCHOR_MEMBERS);
    if (!wrong.is_sent && (!is_wrong_change || wrong.class == RAFT_T17)) {
        const struct rule_place in_step = native_step_place(out, f, wrong.field, wrong.class);
        if (in_step.op)
            return in_step;
    }
    if (is_wrong_change && b && may_have_kept_conflict(b)) {
        const struct rule_place at_test = native_conflict_place(out, f, change);
        if (at_test.op)
            return at_test;
    }
    if (is_wrong_change && b && text_is(b->shape, "before-leader")) {
        const struct rule_place at_sender = native_sender_place(out, f, change, b->index);
        if (at_sender.op)
            return at_sender;
    }
    if (change)
        return native_write_place(out, f, shown, change, wrong.class);
    return native_message_place(out, f, field_in(f, wrong), b ? b->index : 0);
}

struct rule_place first_question_rule_start(struct why *w, const struct verdict *v, struct why_start *out,
                                            struct drd_error *e)
{
    const struct raft_break *b = v->cause.rule_break;
    const struct raft_witness *at = decision_witness(v);
    *out = (struct why_start){0};
    if (!at || (b && b->unrecorded))
        return (struct rule_place){0};

    const struct step_at place = {at->process, .sequence = at->sequence, .order = at->order};
    const struct wrong_field wrong = b ? wrong_field_of(b) : (struct wrong_field){.field = NO_FIELD};
    const struct fact_anchor *f = anchors_find(w, &place, &out->graph, e);
    if (!f)
        return (struct rule_place){0};

    if (b && b->class == RAFT_T21 && has_only_waited(out->graph, f)) {
        const struct rule_place taken = read_place(w, b, out);
        if (taken.op)
            return taken;
    }

    const struct fact_anchor *seen = f;
    f = b ? fact_choose(out->graph, f, b, wrong) : f;
    uint32_t write = 0;
    if (b && !f->origin && !wrong.is_sent)
        write = named_write_find(out->graph, f->type ? seen : f, b, wrong.field);
    else if (f->kind == RAFT_FACT_SENT && f->moment.next && wrong.field == ANCHOR_ROLE)
        write = anchors_last_write(out->graph, f->node, ANCHOR_ROLE, f->moment.next - 1);

    const uint64_t index = b ? b->index : 0;
    const bool is_c = is_native(out->graph, f);
    struct rule_place found = {0};
    if (is_c)
        found = write ? native_write_place(out, f, wrong.field, write, wrong.class) : native_place(out, f, wrong, b);
    found.is_native = is_c;
    if (found.op)
        return found;

    /* A trail may begin at a line that is no place for the first screen. */
    bool is_made = write != 0;
    if (write)
        found.op = anchors_write_start(out, write, wrong.field);
    else if (f->kind != RAFT_FACT_RECEIVED || f->origin)
        found.op = anchors_start(out, f, field_in(f, wrong), index, &is_made);
    found.kind = is_made && !is_c ? PLACE_OF_DECISION : PLACE_NEAR_DECISION;
    if (found.kind == PLACE_OF_DECISION && wrong.field == ANCHOR_COMMIT && !wrong.is_sent)
        found.op = deciding_write(out->graph, found.op, f->node);
    return found;
}

/* A leader that ignores a higher term has made nothing. */
static bool omission_answer(struct why *w, const struct raft_break *b, struct why_answer *a)
{
    struct drd_error ignored = {0};
    const struct why_subject subject = {b->at.node, b->at.process, .event = b->at.sequence + WRITE_EVENTS};
    if (why_not_since(w, &subject, b->at.sequence, (const char *[]){"term"}, 1, a, &ignored) && a->rows)
        return true;
    why_answer_fini(a);
    return false;
}

bool first_question_rule(struct why *w, const struct verdict *v, struct why_answer *a, struct drd_error *e)
{
    struct why_start start;
    if (v->cause.rule_break && text_is(v->cause.rule_break->shape, "led-on") &&
        omission_answer(w, v->cause.rule_break, a))
        return true;
    if (!first_question_rule_start(w, v, &start, e).op)
        return false;

    char *says = decision_sentence(v);
    text_copy(says, a->title, sizeof a->title);
    free(says);
    why_trail(&start, a);
    return true;
}
