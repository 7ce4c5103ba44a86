/* Questions in Raft's words: a field of the node, or a message. The facts that did happen show where the program keeps
 * that field, and where it makes that message. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "meaning/names.h"
#include "util/alloc.h"
#include "util/text.h"
#include "why/not.h"

#define HOPS_MOST 2
#define HEADER_BYTES 16 /* of a message, among which its type is */
#define QUEUE_EVENTS 64 /* An older value is state, and no command. */
#define GUARDS_MOST 60  /* that are searched for a value from a queue */

static bool is_in_time(const struct omission *o, const struct fact_anchor *f)
{
    if (f->node != o->subject->node)
        return false;
    if (o->subject->step.order && f->step.order)
        return f->step.order <= o->subject->step.order;
    return f->at.sequence <= o->subject->event && (!o->subject->point.process || f->moment.next <= o->until);
}

static const char *fact_step(const struct omission *o, const struct fact_anchor *f, char out[STEP_NAME_SIZE])
{
    return step_name(&o->why->why->names, f->node, f->step.order ? &f->step : &f->at, out);
}

/* The statement at which a fact was seen. A probe at the start of a function stands for the call. */
static uint32_t moment_op(const struct graph *g, const struct fact_anchor *f)
{
    const struct op *control = &g->op[f->moment.control];
    if (control->kind == OP_CALL)
        return f->moment.control;
    if (control->kind == OP_ENTER && control->control && f->origin)
        return control->control;
    return f->moment.next < g->ops ? f->moment.next : 0;
}

static void goal_add(struct omission *o, struct why_graph *g, uint32_t op, unsigned hops)
{
    const struct code_line *own, *theirs;
    const uint64_t pc = graph_insn(g->graph, op)->pc;
    if (op && code_lines_at(o->graph->code, pc, &own) && code_lines_at(g->graph->code, pc, &theirs) &&
        own->line == theirs->line && text_is(own->function, theirs->function))
        omission_goal_add(o, pc, own, hops);
}

/* ---- fields ---- */

static const struct raft_field {
    const char *name, *words, *verb;
    enum anchor_field field;
    enum meaning meaning;
} raft_fields[] = {
    {"term", "term", "raise it", ANCHOR_TERM, MEANS_TERM},
    {"vote", "vote", "change it", ANCHOR_VOTE, MEANS_VOTE},
    {"role", "role", "change it", ANCHOR_ROLE, MEANS_ROLE},
    {"commit", "commit index", "raise it", ANCHOR_COMMIT, MEANS_COMMIT},
    {"applied", "applied index", "raise it", ANCHOR_APPLIED, MEANINGS},
    {"snapshot", "snapshot index", "raise it", ANCHOR_SNAPSHOT, MEANS_BASE},
    {"log", "last index", "change it", ANCHOR_LOG, MEANS_LAST},
};

/* The node's latest access to the memory from which probes read the field.  */
static uint32_t sampled_access(const struct omission *o, enum anchor_field field)
{
    const struct graph *g = o->graph;
    const struct fact_anchor *fact;
    uint64_t address = 0;
    for (size_t i = 0, count = anchors_list(o->why, &fact); i < count; i++)
        if (fact[i].origin && is_in_time(o, &fact[i]))
            address = fact[i].origin->field_address[field] ?: address;

    uint32_t op = address ? o->until : 0;
    while (op && !(g->op[op].address == address && op_accesses_field(g, op) &&
                   graph_insn(g, op)->operand[0].size <= sizeof address))
        op--;
    return op;
}

static bool names_field(void *context, const char *name)
{
    const struct raft_field *field = context;
    if (field->meaning == MEANINGS)
        return strcasestr(field_member(name), field->name) != NULL;
    if (!strcasecmp(field_member(name), "type"))
        return false; /* Every message has one. */
    return name_suggests(field_member(name), field->meaning);
}

/* The name is only a hint, so the title will have the program's name and value. */
static uint32_t named_access(const struct omission *o, const struct raft_field *field)
{
    return not_field_find(o, names_field, (void *)field, NULL);
}

/* A file shows a change only later. */
static bool is_of_memory(const struct fact_anchor *f)
{
    return f->origin || f->source == ANCHOR_OF_PROBE || f->source == ANCHOR_OF_MARK;
}

static const struct fact_anchor *last_change(const struct omission *o, enum anchor_field field)
{
    const struct fact_anchor *fact, *last = NULL;
    for (size_t i = 0, count = anchors_list(o->why, &fact); i < count; i++) {
        const bool is_new = !last || field == ANCHOR_VOTE || last->value[field] != fact[i].value[field];
        if (origin_field(fact[i].kind) == field && is_in_time(o, &fact[i]) && is_new && is_of_memory(&fact[i]))
            last = &fact[i];
    }
    return last;
}

static void fact_title(struct omission *o, const struct raft_field *r, const struct fact_anchor *f)
{
    char step[STEP_NAME_SIZE];
    const char *since = f ? fact_step(o, f, step) : omission_start(o, step);
    if (o->change)
        since = anchors_step_name(o->why, o->change, step);
    if (!f || r->field == ANCHOR_VOTE || (r->field == ANCHOR_ROLE && f->value[r->field] > RAFT_VIEW_IS_LEADER))
        omission_title(o, "%s's %s has not changed since %s.", o->who, r->words, since);
    else if (r->field == ANCHOR_ROLE)
        omission_title(o, "%s has been a %s since %s.", o->who, step_role_names[f->value[r->field]], since);
    else
        omission_title(o, "%s's %s has been %" PRIu64 " since %s.", o->who, r->words, f->value[r->field], since);
}

/* A store or a state machine has no such field. The goals are the places at which its changes were seen. */
static bool changes_ask(struct omission *o, const struct raft_field *r, const struct fact_anchor *last)
{
    const struct fact_anchor *fact;
    for (size_t i = anchors_list(o->why, &fact); i--;)
        if (origin_field(fact[i].kind) == r->field && is_of_memory(&fact[i]) &&
            !(fact[i].origin && fact[i].origin->is_sampled))
            goal_add(o, o->why, moment_op(o->graph, &fact[i]), 0);
    o->since = last ? last->moment.next : 0;
    fact_title(o, r, last);
    return o->goals > 0;
}

bool not_raft_field(struct omission *o, const char *name, const char *value)
{
    const struct raft_field *r = raft_fields, *end = r + sizeof raft_fields / sizeof *r;
    while (r < end && !text_is(r->name, name))
        r++;
    if (r == end || o->subject->node < 0)
        return false;

    const struct fact_anchor *last = last_change(o, r->field);
    const uint32_t sampled = sampled_access(o, r->field);
    const bool is_in_store = !sampled && !value && r->field > ANCHOR_COMMIT && changes_ask(o, r, last);
    /* Many locals are named after a log, and a single row has no title that would show the guess. */
    const bool may_guess = !is_in_store && !(o->why->why->is_brief && r->field > ANCHOR_COMMIT);
    const uint32_t access = sampled || !may_guess ? sampled : named_access(o, r);
    if (access)
        not_field_at(o, access, value, r->words);
    else if (!is_in_store && (value || !changes_ask(o, r, last)))
        return false;

    /* Facts may lack a change, so the title has their words only if the field agrees. */
    if (access && last) {
        const struct op *seen = graph_op(o->graph, last->label[r->field]);
        const bool is_role = r->field == ANCHOR_ROLE;
        if (o->graph->op[access].value == (is_role ? seen->value : last->value[r->field]) &&
            (!is_role || (sampled && seen->insn)))
            fact_title(o, r, last);
    }
    /* A leader commits in another way than it did as a follower. */
    const struct fact_anchor *role = r->field == ANCHOR_COMMIT ? last_change(o, ANCHOR_ROLE) : NULL;
    o->from = MAX(o->from, role ? role->moment.next : 0);
    o->verb = r->verb;
    return true;
}

/* ---- messages ---- */

struct message_question {
    enum raft_type type;
    bool needs_entries;
    int peer;                /* -1: any */
    struct map shared_calls; /* by pc */
};

static struct message_question message_parse(const char *word)
{
    for (enum raft_type type = RAFT_REQUEST_VOTE; type < RAFT_OTHER; type++)
        if (text_is(word, raft_type_name(type)))
            return (struct message_question){.type = type};
    return (struct message_question){text_is(word, "entries") ? RAFT_APPEND_ENTRIES : RAFT_NONE, .needs_entries = true};
}

bool not_is_message(const char *word)
{
    return !message_parse(word).needs_entries;
}

static bool is_such_message(const struct message_question *q, const struct fact_anchor *f)
{
    return f->kind == RAFT_FACT_SENT && f->type == q->type && (!q->needs_entries || f->value[ANCHOR_LOG]);
}

static uint32_t caller_of(const struct graph *g, uint32_t op)
{
    return g->op[g->op[op].frame].control;
}

/* The constant that a line stored for this byte of a message on a socket; or 0. */
static uint32_t header_constant(const struct why_graph *g, const struct fact_anchor *f, size_t byte)
{
    const uint32_t *label;
    const uint32_t source =
        !f->origin && byte < anchors_sent_bytes(g, f, &label) ? value_source(g->graph, label[byte], false) : 0;
    return g->graph->op[source].kind == OP_CONSTANT && g->graph->op[source].value ? source : 0;
}

/* Notes the calls through which messages of other types were sent, and the constants in them. */
static void shared_calls_add(struct message_question *q, const struct why_graph *g)
{
    const struct fact_anchor *fact;
    for (size_t i = anchors_list(g, &fact); i--;) {
        const bool is_other = fact[i].kind == RAFT_FACT_SENT && fact[i].type != q->type;
        for (uint32_t op = is_other ? moment_op(g->graph, &fact[i]) : 0; op; op = caller_of(g->graph, op))
            map_put(&q->shared_calls, graph_insn(g->graph, op)->pc, q);
        for (size_t k = 0; is_other && k < HEADER_BYTES; k++)
            map_put(&q->shared_calls, graph_insn(g->graph, header_constant(g, &fact[i], k))->pc, q);
    }
}

/* A message is made where its type is chosen; else at the innermost call that sends no other type. 0: not known. */
static uint32_t maker_of(struct why_graph *g, const struct message_question *q, const struct fact_anchor *f)
{
    const uint32_t source = value_source(g->graph, f->label[ANCHOR_TYPE], false);
    if (g->graph->op[source].insn && anchors_node_of(g, source) == f->node)
        return source;

    for (size_t i = 0; i < HEADER_BYTES; i++) {
        const uint32_t constant = header_constant(g, f, i);
        if (constant && !map_get(&q->shared_calls, graph_insn(g->graph, constant)->pc))
            return constant;
    }

    uint32_t op = moment_op(g->graph, f);
    while (op && map_get(&q->shared_calls, graph_insn(g->graph, op)->pc))
        op = caller_of(g->graph, op);
    return op;
}

/* A library took the value in and gave it out at another place, as a channel does, and did not just copy a struct. */
static bool is_queued(const struct graph *g, const struct op *copy, const struct op *use)
{
    if (copy->kind != OP_COPY || (use->flags & OP_LOADS && use->address - copy->address < copy->size))
        return false;
    const char *callee = code_function_name(g->code, g->op[copy->control].value);
    return *callee && !strstr(callee, "memcpy") && !strstr(callee, "memmove");
}

/* The statement that put a tested value into a queue a short time before, or 0. Rust decodes some tags with a cmov. */
static uint32_t enqueuer_of(const struct graph *g, uint32_t branch)
{
    bool was_queued = false;
    const struct op *use = &g->op[branch];
    for (uint32_t n = LABEL_OP(branch_operand(g, branch, 0)); n && g->op[n].event + QUEUE_EVENTS >= g->op[branch].event;
         n = LABEL_OP(use->input[use->kind == OP_SELECT])) {
        const uint32_t frame = g->op[branch].frame;
        const bool is_own_call = n > frame && g->op[g->op[n].frame].value == g->op[frame].value;
        if (was_queued && g->op[n].kind != OP_COPY && !is_own_call)
            return n;
        was_queued |= is_queued(g, &g->op[n], use);
        use = &g->op[n];
    }
    return 0;
}

/* Who gave the command because of which an operation ran? A task that resumes jumps to the state that it had stored. */
static uint32_t command_of(struct why_graph *wg, uint32_t op)
{
    const struct graph *g = wg->graph;
    const int node = anchors_node_of(wg, op);
    for (size_t i = 0; i < GUARDS_MOST && (op = g->op[op].control) != 0; i++) {
        if (g->op[op].kind != OP_BRANCH)
            continue;
        const uint32_t command = enqueuer_of(g, op);
        if (command)
            return anchors_node_of(wg, command) == node ? command : 0;
        const uint32_t state = value_source(g, branch_operand(g, op, 0), false);
        if (graph_insn(g, op)->kind == INSN_JUMP && state && state < g->op[op].frame &&
            g->op[g->op[state].frame].insn == g->op[g->op[op].frame].insn)
            op = state;
    }
    return 0;
}

/* If a task made the message because it got a command, whoever gave that command is a goal too. */
static void examples_learn(struct omission *o, struct why_graph *g, struct message_question *q)
{
    const struct fact_anchor *fact;
    shared_calls_add(q, g);
    for (size_t i = anchors_list(g, &fact); i--;) {
        uint32_t op = is_such_message(q, &fact[i]) ? maker_of(g, q, &fact[i]) : 0;
        for (unsigned hops = 0; op && hops <= HOPS_MOST; op = command_of(g, op))
            goal_add(o, g, op, hops++);
    }
}

/* An earlier time, or another process of the same program, may have sent what this graph lacks. */
static void far_examples_learn(struct omission *o, struct message_question *q)
{
    struct why *w = o->why->why;
    const struct raft_model *model = w->names.model;
    for (size_t n = 0; n < model->nodes; n++) {
        const struct fact_anchor *fact;
        const uint32_t process = model->node[(n + (size_t)o->subject->node) % model->nodes].process;
        for (size_t i = 0, count = anchors_facts(w, process, &fact); i < count; i++) {
            if (!is_such_message(q, &fact[i]))
                continue;
            struct why_graph *g = why_graph_at(w, process, fact[i].at.sequence, &(struct drd_error){0});
            if (g)
                examples_learn(o, g, q);
            return;
        }
    }
}

/* Marks the instructions with which the node has accessed more than one address. */
static bool *varying_find(const struct omission *o)
{
    const struct graph *g = o->graph;
    uint64_t *first = xcalloc(g->insns + 1, sizeof *first);
    bool *varies = xcalloc(g->insns + 1, sizeof *varies);
    for (uint32_t n = 1; n <= o->until; n++) {
        const struct op *op = &g->op[n];
        if (varies[op->insn] || op->address == first[op->insn] || !op_accesses_field(g, n) || !omission_owns(o, n))
            continue;
        varies[op->insn] = first[op->insn] != 0;
        first[op->insn] = op->address;
    }
    free(first);
    return varies;
}

/* The objects that the nearest guards of a message tested stand for its peer, unless they are the same for all. */
static void objects_add(struct map *objects, const struct graph *g, const bool *varies, uint32_t maker)
{
    bool has_any = false;
    for (uint32_t op = maker; op && !has_any; op = caller_of(g, op)) {
        uint32_t field[TESTED_MOST];
        for (size_t i = fields_tested(g, op, true, field); i--;) {
            has_any |= varies[g->op[field[i]].insn];
            if (varies[g->op[field[i]].insn])
                map_put(objects, op_object(g, field[i]), objects);
        }
    }
}

/* Each execution of a maker is futile until a message pairs with it. */
static void sendings_read(struct omission *o, const struct message_question *q)
{
    const struct graph *g = o->graph;
    const struct fact_anchor *fact;
    struct map own = {0}, paired = {0};
    bool *varies = varying_find(o);
    omission_runs_list(o);
    for (size_t i = 0, count = anchors_list(o->why, &fact); i < count; i++) {
        const struct fact_anchor *f = &fact[i];
        if (f->kind != RAFT_FACT_SENT || f->node != o->subject->node || !f->moment.next || f->type != q->type)
            continue;
        const uint32_t maker = maker_of(o->why, q, f);
        const bool is_to_peer = q->peer < 0 || f->peer == q->peer;
        if (f->peer >= 0)
            objects_add(is_to_peer ? &own : &o->others, g, varies, maker);
        if (!is_to_peer || is_such_message(q, f))
            map_put(&paired, map_pair_key(g->op[maker].frame, g->op[maker].visit), o);
        if (is_to_peer && is_such_message(q, f) && is_in_time(o, f))
            o->since = MAX(o->since, maker ?: f->moment.next);
    }
    for (size_t i = 0; i < own.capacity; i++)
        if (own.slot[i].value)
            map_remove(&o->others, own.slot[i].key);
    for (size_t i = 0; i < o->futiles; i++)
        if (map_get(&paired, map_pair_key(g->op[o->futile[i]].frame, g->op[o->futile[i]].visit)))
            o->futile[i] = 0;
    map_fini(&own);
    map_fini(&paired);
    free(varies);
}

static void message_title(struct omission *o, const struct message_question *q, const char *word)
{
    struct why *w = o->why->why;
    char step[STEP_NAME_SIZE] = "its start";
    const struct fact_anchor *fact;
    for (size_t i = anchors_facts(w, o->graph->process, &fact); i--;) {
        if (is_such_message(q, &fact[i]) && is_in_time(o, &fact[i]) && (q->peer < 0 || fact[i].peer == q->peer)) {
            fact_step(o, &fact[i], step);
            break;
        }
    }
    omission_title(o, "%s has sent no %s%s%s since %s.", o->who, word, q->peer < 0 ? "" : " to ",
                   q->peer < 0 ? "" : step_node_name(&w->names, q->peer), step);
}

int why_node_named(const struct why *w, size_t cluster, const char *name)
{
    int elsewhere = -1;
    for (int i = 0; name && i < (int)w->names.model->nodes; i++) {
        const struct raft_node *node = &w->names.model->node[i];
        if (!text_is(name, node->name) && !text_is(name, step_node_name(&w->names, i)))
            continue;
        if (node->cluster == cluster)
            return i;
        elsewhere = i; /* It may never have joined. */
    }
    return elsewhere;
}

bool not_message(struct omission *o, const char *word, const char *peer, struct drd_error *e)
{
    struct message_question q = message_parse(word);
    if (!q.type || o->subject->node < 0)
        return error_set(e, DRD_EXIT_USAGE, "expected a node and a message, as in drd why not n1 AppendEntries to n3");
    const struct why *w = o->why->why;
    q.peer = why_node_named(w, w->names.model->node[o->subject->node].cluster, peer);
    if (peer && q.peer < 0)
        return error_set(e, DRD_EXIT_NOTHING, "the run has no node %s", peer);

    examples_learn(o, o->why, &q);
    if (!o->goals && q.needs_entries) {
        q.needs_entries = false;
        examples_learn(o, o->why, &q);
        q.needs_entries = true;
    }
    if (!o->goals)
        far_examples_learn(o, &q);
    sendings_read(o, &q);
    map_fini(&q.shared_calls);
    if (!o->goals)
        return error_set(e, DRD_EXIT_NOTHING, "DRD did not see where a node makes %s; name its function or FILE:LINE",
                         word);

    message_title(o, &q, word);
    o->verb = q.needs_entries ? "send them" : "send it";
    o->futility = "DRD saw no such message leave";
    return true;
}

void not_arrivals_note(const struct omission *o)
{
    const struct fact_anchor *fact;
    uint64_t received[RAFT_OTHER] = {0}, sent[RAFT_OTHER] = {0};
    char text[WHY_TEXT] = "";
    bool has_messages = false;
    for (size_t i = anchors_list(o->why, &fact); i--;) {
        const struct fact_anchor *f = &fact[i];
        if (!f->type || f->type >= RAFT_OTHER || !f->at.order || f->at.sequence < o->graph->from)
            continue;
        has_messages = true;
        if (is_in_time(o, f) &&
            (f->moment.next ? f->moment.next > o->since : f->at.sequence >= o->graph->op[o->since].event))
            (f->kind == RAFT_FACT_SENT ? sent : received)[f->type]++;
    }
    for (enum raft_type type = RAFT_REQUEST_VOTE; type < RAFT_OTHER; type++) {
        char count[TEXT_MAX] = "no";
        const bool is_awaited = type % 2 == 0 && sent[type - 1]; /* Each result follows its request. */
        if (received[type])
            text_count(received[type], count, sizeof count);
        if (received[type] || is_awaited)
            text_appendf(text, sizeof text, "%s%s %s", *text ? ", " : "", count, raft_type_name(type));
    }
    if (has_messages && o->subject->node >= 0)
        why_note(o->answer, "Meanwhile DRD saw %s receive %s.", o->who, *text ? text : "no Raft message");
}
