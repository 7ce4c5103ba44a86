#include "cause/native_place.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "util/alloc.h"
#include "why/messages.h"
#include "why/not.h"
#include "why/trail.h"

#define START_EVENTS 15000 /* as far as drd why looks back */
#define OF_INPUT FIELD_BIT(ANCHOR_FIELDS)
#define OF_ENTRY FIELD_BIT(ANCHOR_ENTRY_TERM)

static struct rule_place place_at(struct why_start *start, uint32_t op, const struct decider *d)
{
    struct rule_place place = {d->at.op ? op : 0, .callees = d->callees};
    start->statement = d->at.op;
    start->line = d->at.line;
    if (d->helper.op) {
        place.relation = RELATED_HELPER;
        place.related = d->helper;
    }
    return place;
}

/* The operation's own line, without a search for the call that decided. `op` may be 0. */
static struct rule_place innermost_place(struct why_start *start, uint32_t op, enum decision_place kind)
{
    struct calls calls = {0};
    if (op)
        calls_at(start->graph->graph, op, &calls);
    if (!calls.depth)
        return (struct rule_place){0};
    struct rule_place place = place_at(start, op, &(struct decider){.at = calls.level[calls.depth - 1]});
    place.kind = kind;
    return place;
}

static enum anchor_field premise_of(enum raft_class broken, enum anchor_field field)
{
    return broken == RAFT_T04 ? ANCHOR_LOG : field;
}

/* ---- a write ---- */

static bool has_returned(const struct graph *g, uint32_t call, uint32_t before)
{
    const uint32_t frame = g->op[call].frame;
    for (uint32_t op = call; op < before; op++) {
        const struct op *o = &g->op[op];
        const bool is_of_caller = o->frame && o->frame == g->op[frame].frame; /* as after a tail call */
        if (is_of_caller || (o->kind == OP_RETURN && o->frame == frame))
            return true;
    }
    return false;
}

/* A node adopts a term and its role in that term in one step. Another thread must not act between the two. */
static struct call_level unfinished_term_change(struct why_graph *g, const struct origin *node, uint32_t write)
{
    const uint32_t change = state_last_change(g, node, ANCHOR_TERM, write);
    const bool is_of_other_thread = change && op_task(g->graph, change) != op_task(g->graph, write);
    if (!is_of_other_thread || state_last_change(g, node, ANCHOR_ROLE, write) > change)
        return (struct call_level){0};
    const struct call_level at = decider_user(g, node, ANCHOR_TERM, change);
    return has_returned(g->graph, at.op, write) ? (struct call_level){0} : at;
}

/* The test before a second vote is correct if another line has cleared the first vote. */
static struct call_level vote_reset(struct why_graph *g, const struct fact_anchor *f, uint32_t write)
{
    const struct fact_anchor *first;
    const struct origin *node = state_origin(g, f);
    const uint32_t change = state_last_change(g, node, ANCHOR_VOTE, write);
    for (anchors_list(g, &first); change && first < f; first++) {
        const bool is_vote = first->kind == RAFT_FACT_VOTE && first->node == f->node && first->peer >= 0;
        const bool is_earlier = first->origin && first->moment.next && first->moment.next <= change;
        if (is_vote && is_earlier && first->value[ANCHOR_TERM] == f->value[ANCHOR_TERM])
            return decider_user(g, node, ANCHOR_VOTE, change);
    }
    return (struct call_level){0};
}

/* A container uses only its own field. A call that uses both the term and the role is the Raft itself, without debug
 * information. Its caller has decided nothing, and is often main. */
static bool is_inside_raft_library(const struct why_graph *g, const struct origin *node, uint32_t write)
{
    const struct op *all = g->graph->op;
    const uint32_t call = all[write].kind == OP_COPY ? all[write].control : write;
    const unsigned wanted = FIELD_BIT(ANCHOR_TERM) | FIELD_BIT(ANCHOR_ROLE);
    unsigned used = 0;
    for (uint32_t op = call; op < g->graph->ops && (used & wanted) != wanted; op++) {
        if (all[op].kind == OP_TOUCH && all[op].control == call)
            used |= state_accessed(g, node, op);
    }
    return (used & wanted) == wanted;
}

struct rule_place native_write_place(struct why_start *start, const struct fact_anchor *f, enum anchor_field field,
                                     uint32_t write, enum raft_class broken)
{
    struct why_graph *g = start->graph;
    const struct origin *node = state_origin(g, f);
    if (is_inside_raft_library(g, node, write))
        return (struct rule_place){0};

    const struct decider d = decider_find(g, node, field, write, premise_of(broken, field));
    if (f->source == ANCHOR_OF_WRITE && field == ANCHOR_LOG &&
        !d.has_decided) /* The write may only fill a file's buffer. */
        return (struct rule_place){0};
    anchors_write_start(start, write, field);

    struct rule_place place = place_at(start, write, &d);
    const struct call_level earlier =
        field == ANCHOR_VOTE ? vote_reset(g, f, write) : unfinished_term_change(g, node, write);
    if (earlier.op) {
        place.relation = field == ANCHOR_VOTE ? RELATED_VOTE : RELATED_THREAD;
        place.related = earlier;
    }
    return place;
}

/* ---- a restart ---- */

/* A start-up may have many more events than a step, so its graph is wide. May return NULL. */
static const struct fact_anchor *first_sample(struct why *w, uint32_t process, struct why_graph **g)
{
    const struct fact_anchor *all;
    const size_t count = anchors_facts(w, process, &all);
    size_t i = 0;
    while (i < count && (all[i].source != ANCHOR_OF_PROBE || origin_field(all[i].kind) == ANCHOR_FIELDS))
        i++;
    if (i == count)
        return NULL;

    const uint64_t events = w->events;
    w->events = START_EVENTS;
    const struct fact_anchor *first = anchors_find(w, &all[i].at, g, &(struct drd_error){0});
    w->events = events;
    return first;
}

/* A large read gives no labels, so a term or a count that goes down is evidence too. */
static bool discards_loaded(const struct graph *g, uint32_t write, enum anchor_field field)
{
    const struct op *o = &g->op[write];
    if (!(o->flags & OP_STORES) || g->op[value_source(g, write, false)].kind != OP_CONSTANT)
        return false;
    const bool goes_down = field != ANCHOR_VOTE && o->value < o->other && o->other <= INT32_MAX;
    return goes_down || g->op[value_source(g, o->input[1], false)].kind == OP_INPUT;
}

/* Either the node did not save the change, or it did not restore it. Mostly both lines are candidates. */
struct rule_place native_loss_place(struct why_start *start, const struct fact_anchor *lost, uint32_t restarted)
{
    const enum anchor_field field = origin_field(lost->kind);
    struct why_graph *later = NULL;
    const struct fact_anchor *first =
        restarted != lost->at.process ? first_sample(start->graph->why, restarted, &later) : NULL;
    const uint32_t reset = first ? state_last_change(later, first->origin, field, first->moment.next) : 0;
    if (reset && discards_loaded(later->graph, reset, field)) {
        start->graph = later;
        return (struct rule_place){reset, .kind = PLACE_OF_RESET, .is_native = true};
    }

    const uint32_t write = state_change(start->graph, lost);
    const struct decider d = decider_find(start->graph, lost->origin, field, write, field);
    struct rule_place place = place_at(start, write, &d);
    place.kind = PLACE_OF_LOST_CHANGE;
    place.is_native = true;
    const uint32_t load = first ? state_last_store(later, first->origin, field, first->moment.next) : 0;
    place.related = load ? decider_user(later, first->origin, field, load) : (struct call_level){0};
    place.relation = place.related.op ? RELATED_RESTART : RELATED_NOTHING;
    return place;
}

/* ---- an omission ---- */

/* The operations in which a node handled one message. */
struct handling {
    uint32_t read;  /* of the message */
    uint32_t first; /* after the replies to earlier messages of that read */
    uint32_t end;
};

static struct handling handling_of(const struct why_graph *g, const struct fact_anchor *f)
{
    const struct fact_anchor *all;
    struct handling h = {.end = f->moment.next};
    for (size_t i = 0, count = anchors_list(g, &all); i < count && &all[i] < f; i++) {
        const bool is_of_step = all[i].step.order == f->step.order;
        if (is_of_step && all[i].kind == RAFT_FACT_RECEIVED && !h.read)
            h.read = h.first = op_last_before(g->graph, all[i].at.sequence - 1);
        else if (!is_of_step && all[i].kind == RAFT_FACT_SENT && all[i].moment.next < h.end)
            h.first = MAX(h.first, all[i].moment.next);
    }
    return h.read && h.read < h.end ? h : (struct handling){0};
}

static unsigned sources_at(struct handling h, const unsigned *from, uint32_t label)
{
    return LABEL_OP(label) >= h.read ? from[LABEL_OP(label) - h.read] : 0;
}

/* The fields and the input on which an operation depends. `from` has the same for the earlier operations of the
 * handling. An entry's address comes from the log's words. */
static unsigned sources_of(const struct why_graph *g, const struct origin *node, struct handling h,
                           const unsigned *from, uint32_t op)
{
    const struct op *o = &g->graph->op[op];
    unsigned sources = o->kind == OP_INPUT ? OF_INPUT : state_accessed(g, node, op);
    if (sources)
        return sources;

    const bool has_old_value = o->flags & OP_STORES && o->kind != OP_COMPUTE;
    sources = sources_at(h, from, o->base) | sources_at(h, from, o->index) | state_read_by_library(g, node, op);
    if (sources & FIELD_BIT(ANCHOR_LOG) && (o->flags & (OP_LOADS | OP_ON_STACK)) == OP_LOADS)
        sources |= OF_ENTRY;
    return sources | sources_at(h, from, o->input[0]) | (has_old_value ? 0 : sources_at(h, from, o->input[1]));
}

/* The first or last branch that compared the message with a field. A follower compares leaderCommit with its log too,
 * but it has accepted the entries by then. */
static uint32_t test_find(const struct why_graph *g, const struct origin *node, struct handling h,
                          enum anchor_field field, bool wants_first)
{
    assert(h.read < h.end);
    const unsigned wanted = OF_INPUT | FIELD_BIT(field);
    unsigned *from = xcalloc(h.end - h.read, sizeof *from);
    uint32_t found = 0;
    for (uint32_t op = h.read; op < h.end && !(found && wants_first); op++) {
        const unsigned sources = from[op - h.read] = sources_of(g, node, h, from, op);
        if (found && field == ANCHOR_LOG && sources == FIELD_BIT(ANCHOR_COMMIT))
            break;
        if (op >= h.first && (sources & wanted) == wanted && op_decides(g, op))
            found = op;
    }
    free(from);
    return found;
}

struct rule_place native_step_place(struct why_start *start, const struct fact_anchor *f, enum anchor_field field,
                                    enum raft_class broken)
{
    struct why_graph *g = start->graph;
    const struct origin *node = state_origin(g, f);
    const struct handling h = handling_of(g, f);
    if (!node || !h.read || field == ANCHOR_FIELDS)
        return (struct rule_place){0};

    /* A follower checks the previous entry before it looks for conflicts, and often in another function. */
    const bool is_unchecked = broken == RAFT_T17;
    const uint32_t write = state_last_change(g, node, field, h.end);
    uint32_t test = is_unchecked ? test_find(g, node, h, ANCHOR_ENTRY_TERM, true) : 0;
    test = test ?: test_find(g, node, h, field, is_unchecked);
    const bool is_test_wrong = is_unchecked && test && test < write;
    if (write >= h.first && !is_test_wrong)
        return native_write_place(start, f, field, write, broken);

    /* If the test is missing, it belongs after the test of the term. */
    test = test ?: test_find(g, node, h, ANCHOR_TERM, false);
    const struct decider d = decider_find(g, node, field, test, premise_of(broken, field));
    struct rule_place place = place_at(start, test, &d);
    place.kind = PLACE_OF_TEST;
    return place;
}

/* ---- a conflict without messages ---- */

/* Keyed by the addresses at which samples have read the terms of the node's entries. */
static struct map entry_terms_list(const struct why_graph *g, int node)
{
    const struct fact_anchor *all;
    struct map terms = {0};
    for (size_t i = 0, count = anchors_list(g, &all); i < count; i++) {
        const bool is_entry = all[i].node == node && all[i].kind == RAFT_FACT_APPEND && all[i].origin;
        const uint64_t address = is_entry ? state_entry_term(g, all[i].origin) : 0;
        if (address)
            map_put(&terms, address, (void *)g);
    }
    return terms;
}

enum term_source { TERM_GIVEN, TERM_OF_ENTRY, TERM_OTHER };

/* The log may have moved since its sample, so this follows the copies. It ends at the node's first field: a leader's
 * entry has been a copy of that leader's term. */
static enum term_source term_source_of(const struct why_graph *g, const struct origin *node, const struct map *terms,
                                       uint32_t label)
{
    const uint32_t source = value_source(g->graph, label, false);
    for (uint32_t op = LABEL_OP(label); op; op = op == source ? 0 : LABEL_OP(g->graph->op[op].input[0])) {
        const struct op *o = &g->graph->op[op];
        if (o->flags & (OP_LOADS | OP_STORES) && map_get(terms, o->address))
            return TERM_OF_ENTRY;
        if (state_accessed(g, node, op))
            return TERM_OTHER;
    }
    return LABEL_OP(label) ? TERM_GIVEN : TERM_OTHER;
}

static bool finds_conflict(const struct why_graph *g, const struct origin *node, const struct map *terms, uint32_t op)
{
    const struct op *test = graph_op(g->graph, g->graph->op[op].input[0]);
    if (g->graph->op[op].kind != OP_BRANCH || test->kind != OP_COMPARE || test->value == test->other)
        return false;
    const enum term_source left = term_source_of(g, node, terms, test->input[0]);
    const enum term_source right = term_source_of(g, node, terms, test->input[1]);
    return left != right && left != TERM_OTHER && right != TERM_OTHER && op_decides(g, op);
}

/* The first such test counts: later ones concern the entries behind the conflict, or are the container's. Earlier steps
 * may have rejected the conflict, as they should. Between two steps the node reads its input, or another node runs. */
struct rule_place native_conflict_place(struct why_start *start, const struct fact_anchor *f, uint32_t write)
{
    struct why_graph *g = start->graph;
    const struct origin *node = state_origin(g, f);
    struct map terms = entry_terms_list(g, f->node);
    uint32_t test = 0;
    const uint32_t end = decider_user(g, node, state_field(f->kind), write).op;
    for (uint32_t op = end; op && end - op < STEP_OPS && g->graph->op[op].kind != OP_INPUT; op--) {
        const int owner = anchors_node_of(g, op);
        if (owner >= 0 && owner != f->node)
            break;
        if (finds_conflict(g, node, &terms, op))
            test = op;
    }
    map_fini(&terms);
    return innermost_place(start, test, PLACE_OF_TEST);
}

/* ---- a message that was not read ---- */

/* The node from whose struct an operation loads; or -1. */
static int node_loaded(const struct why_graph *g, const struct op *o)
{
    const struct fact_anchor *all;
    for (size_t i = 0, count = anchors_list(g, &all); o->flags & OP_LOADS && i < count; i++) {
        if (all[i].origin && o->address - all[i].origin->node_address < all[i].origin->node_size)
            return all[i].node;
    }
    return -1;
}

/* The first store of a value after another node than `receiver` computed it, or loaded it from its state; or 0. */
static uint32_t sender_store(struct why_graph *g, uint32_t label, int receiver)
{
    const uint32_t source = value_source(g->graph, label, false);
    uint32_t store = 0;
    int sender = -1;
    for (uint32_t op = LABEL_OP(label); op && sender < 0; op = op == source ? 0 : LABEL_OP(g->graph->op[op].input[0])) {
        if (g->graph->op[op].flags & OP_STORES)
            store = op;
        sender = node_loaded(g, &g->graph->op[op]);
    }
    if (store && sender < 0)
        sender = anchors_node_of(g, store);
    return sender >= 0 && sender != receiver ? store : 0;
}

/* The label of the value with which a branch compares the node's commit index, if that value is `index` or more. */
static uint32_t offered_commit(const struct why_graph *g, const struct origin *node, uint32_t op, uint64_t index)
{
    const struct op *test = graph_op(g->graph, g->graph->op[op].input[0]);
    for (size_t own = 0; own < 2 && g->graph->op[op].kind == OP_BRANCH && test->kind == OP_COMPARE; own++) {
        const unsigned fields = state_accessed(g, node, value_source(g->graph, test->input[own], true));
        if (fields == FIELD_BIT(ANCHOR_COMMIT) && (own ? test->value : test->other) >= index)
            return test->input[!own];
    }
    return 0;
}

struct rule_place native_sender_place(struct why_start *start, const struct fact_anchor *f, uint32_t write,
                                      uint64_t index)
{
    struct why_graph *g = start->graph;
    const struct origin *node = state_origin(g, f);
    uint32_t store = 0;
    for (uint32_t op = g->graph->op[write].control; op && !store; op = g->graph->op[op].control)
        store = sender_store(g, offered_commit(g, node, op, index), f->node);

    struct rule_place place = innermost_place(start, store, PLACE_OF_MESSAGE);
    if (place.op)
        anchors_write_start(start, store, ANCHOR_COMMIT);
    return place;
}

/* ---- a message ---- */

/* An encoder copies a value, or turns a flag into a constant such as "true". Returns that value or flag, or 0. */
static uint32_t passed_value(const struct graph *g, uint32_t op)
{
    const struct op *o = &g->op[op];
    const uint32_t input = LABEL_OP(o->input[0]);
    switch (o->kind) {
    case OP_MOVE: {
        const uint32_t selector = o->index ?: o->base; /* of a table or a string */
        return !input && code_is_constant(g->code, o->address) ? LABEL_OP(selector) : input;
    }
    case OP_COPY: return input;
    case OP_SELECT: return g->op[input].kind == OP_CONSTANT ? LABEL_OP(o->input[1]) : 0;
    case OP_COMPARE: return op_tests_flag(o) ? input : 0;
    case OP_CONSTANT: {
        const struct op *guard = &g->op[o->control];
        const bool is_translation = guard->kind == OP_BRANCH && op_tests_flag(graph_op(g, guard->input[0]));
        const bool is_of_caller = is_translation && value_source(g, branch_operand(g, o->control, 0), false) < o->frame;
        return is_of_caller ? LABEL_OP(guard->input[0]) : 0;
    }
    case OP_COMPUTE: {
        const enum insn_kind how = graph_insn(g, op)->kind;
        const bool is_arithmetic = how == INSN_ADD || how == INSN_SUBTRACT || how == INSN_ADDRESS;
        return is_arithmetic && g->op[input].size > 1 ? 0 : input;
    }
    default: return 0;
    }
}

struct making {
    uint32_t op;   /* that computed the value, or loaded it from the node's state */
    uint32_t user; /* the outermost store on the way from there to the message */
};

static struct making making_find(const struct why_graph *wg, const struct origin *node, uint32_t label)
{
    const struct graph *g = wg->graph;
    struct making m = {LABEL_OP(label), LABEL_OP(label)};
    while (passed_value(g, m.op) && !state_accessed(wg, node, m.op) && !load_is_of_state(g, m.op)) {
        if (g->op[m.op].flags & OP_STORES && g->op[m.op].frame <= g->op[m.user].frame)
            m.user = m.op;
        m.op = passed_value(g, m.op);
    }
    if (op_accesses_field(g, m.op) && g->op[m.op].flags & OP_STORES)
        m.user = m.op;
    return m;
}

struct rule_place native_message_place(struct why_start *start, const struct fact_anchor *f, enum anchor_field field,
                                       uint64_t entry)
{
    struct why_graph *wg = start->graph;
    const struct graph *g = wg->graph;
    const uint32_t label = f->kind == RAFT_FACT_SENT && field < ANCHOR_FIELDS ? anchors_label(wg, f, field, entry) : 0;
    const struct making m = making_find(wg, state_origin(wg, f), label);
    struct calls made, used, encoded, chosen;
    calls_at(g, m.op, &made);
    calls_at(g, m.user, &used);
    calls_at(g, label, &encoded);
    const size_t depth = calls_shared(&made, &used);
    const bool is_in_encoder = g->op[m.op].kind == OP_CALL || calls_shared(&made, &encoded) == encoded.depth;
    if (!depth || is_in_encoder)
        return (struct rule_place){0};

    struct decider d = {made.level[depth - 1],
                        .helper = depth < made.depth ? made.level[depth] : (struct call_level){0}};
    calls_at(g, d.at.op, &chosen);
    d.callees = chosen.depth - MIN(depth, chosen.depth);
    start->value[start->values++] = m.op;
    start->is_decision = true;
    struct rule_place place = place_at(start, d.at.op, &d);
    place.kind = PLACE_OF_MESSAGE;
    return place;
}
