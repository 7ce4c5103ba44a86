/* Finds the moment of each fact in a graph, and the labels of its fields. */
#include <stdlib.h>
#include <sys/param.h>

#include "sources/probed.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "why/anchors_parts.h"

#define OPEN_CALLS 256 /* Other threads make calls while one is blocked. */

/* ---- the facts of a process ---- */

struct why_facts {
    struct fact_anchor *item;
    size_t count;
};

struct reading {
    const struct why *why;
    struct map facts; /* by process: the struct why_facts that this pass fills */
    struct steps *steps;
};

static void fact_see(void *context, const struct raft_observation *seen)
{
    const struct reading *r = context;
    const struct raft_fact *f = seen->fact;
    struct why_facts *of_process = map_get(&r->facts, f->process);
    if (!of_process || seen->node < 0)
        return;

    struct fact_anchor a = {f->kind, f->message ? f->message->type : RAFT_NONE, .node = seen->node};
    struct step_message m = {0};
    text_copy(origin_peer(f), m.peer, sizeof m.peer);
    a.peer = step_peer_node(&r->why->names, &(struct raft_step){seen->node, .sender = -1}, &m);
    a.at = (struct step_at){f->process, f->part, f->thread, f->sequence, f->time, seen->model->facts};
    a.step = steps_owner(r->steps) ? *steps_owner(r->steps) : (struct step_at){0};
    a.key = origin_key(f, a.value);
    a.source = f->message ? ANCHOR_OF_SOCKET : f->written ? ANCHOR_OF_WRITE : ANCHOR_OF_OTHER;
    if (f->protocol && text_is(f->protocol, "mark"))
        a.source = ANCHOR_OF_MARK;
    if (fact_is_probed(f)) {
        a.source = ANCHOR_OF_PROBE;
        a.self = map_text_key(f->self);
    }
    *ARRAY_ADD(of_process->item, of_process->count) = a;
}

static void process_want(struct why *w, struct reading *r, uint32_t process)
{
    if (map_get(&w->facts, process))
        return;
    struct why_facts *f = xcalloc(1, sizeof *f);
    map_put(&w->facts, process, f);
    map_put(&r->facts, process, f);
}

/* A pass reads the whole run, and a history asks for each incarnation of its node. */
static void incarnations_want(struct why *w, struct reading *r, uint32_t process)
{
    const struct raft_model *m = w->names.model;
    const struct raft_process *own = m->process, *end = m->process + m->processes;
    while (own < end && (own->number != process || own->node < 0))
        own++;
    for (const struct raft_process *p = m->process; own < end && p < end; p++) {
        if (p->node >= 0 && m->node[p->node].member == m->node[own->node].member)
            process_want(w, r, p->number);
    }
}

void anchors_facts_prepare(struct why *w, const uint32_t *process, size_t processes)
{
    struct drd_error ignored = {0};
    struct reading r = {w, .steps = steps_create(NULL, NULL)};
    const struct raft_observer observer[] = {steps_observer(r.steps), {&r, .see = fact_see}};
    const struct step_names *n = &w->names;
    const struct raft_reading all = {run_of(w->store, NULL), observer, 2, .skip_rules = true, .like = n->model};
    for (size_t i = 0; i < processes; i++) {
        process_want(w, &r, process[i]);
        incarnations_want(w, &r, process[i]);
    }
    if (n->model->nodes && r.facts.count)
        raft_model_destroy(raft_read(&all, &ignored));
    steps_destroy(r.steps);
    map_fini(&r.facts);
}

size_t anchors_facts(struct why *w, uint32_t process, const struct fact_anchor **out)
{
    if (!map_get(&w->facts, process))
        anchors_facts_prepare(w, &process, 1);
    const struct why_facts *f = map_get(&w->facts, process);
    *out = f->item;
    return f->count;
}

void why_facts_free(struct map *facts)
{
    for (size_t i = 0; i < facts->capacity; i++) {
        const struct why_facts *f = facts->slot[i].value;
        if (f)
            free(f->item);
    }
    map_free(facts);
}

/* ---- origins ---- */

/* A probed fact has the event of its origin. A library makes a message or a change before a system call shows it, and
 * handles a message after the call that read it. Equal facts pair in their order. */
static bool may_pair(const struct fact_anchor *f, const struct origin *o)
{
    if (f->source == ANCHOR_OF_PROBE || f->source == ANCHOR_OF_MARK)
        return f->at.sequence == o->event;
    return f->kind == RAFT_FACT_RECEIVED ? f->at.sequence < o->event : f->at.sequence >= o->event || !f->type;
}

/* The only node of a process may have been joined with its messages. Its facts then have the ids of the wire. */
static uint64_t probed_key(const struct anchors *a, enum raft_fact_kind kind, uint64_t key, uint64_t self)
{
    if (a->only_node < 0)
        return map_pair_key(key, self);
    return map_pair_key(kind == RAFT_FACT_VOTE ? 0 : key, kind);
}

/* Goes backwards, so that a message which was dropped on its way to the socket shifts no later pair. */
static void origins_pair(struct anchors *a)
{
    struct map latest = {0}; /* by key: 1 + the index of a fact without an origin */
    size_t *previous = xcalloc(a->count + 1, sizeof *previous);
    bool is_probed = false;
    for (size_t i = 0; i < a->count; i++) {
        const struct fact_anchor *f = &a->item[i];
        const uint64_t key = f->source == ANCHOR_OF_PROBE ? probed_key(a, f->kind, f->key, f->self) : f->key;
        is_probed |= f->source == ANCHOR_OF_PROBE;
        previous[i] = (uintptr_t)map_get(&latest, key);
        if (f->source != ANCHOR_OF_OTHER)
            map_put(&latest, key, (void *)(i + 1));
    }
    for (size_t i = a->origins.count; i-- > 0 && (is_probed || a->only_node >= 0);) {
        const struct origin *o = &a->origins.item[i];
        const uint64_t key = is_probed ? probed_key(a, o->kind, o->key, o->self) : o->key;
        size_t k = (uintptr_t)map_remove(&latest, key);
        while (k && !may_pair(&a->item[k - 1], o) && a->item[k - 1].at.sequence >= o->event)
            k = previous[k - 1];
        if (k && may_pair(&a->item[k - 1], o)) {
            a->item[k - 1].origin = o;
            k = previous[k - 1];
        } else if (!is_probed) {
            struct fact_anchor *f = ARRAY_ADD(a->item, a->count);
            *f = (struct fact_anchor){o->kind, o->type, a->only_node, -1, .source = ANCHOR_OF_PROBE, .origin = o};
            f->at = (struct step_at){a->item->at.process, .sequence = o->event};
            memcpy(f->value, o->value, sizeof f->value);
        }
        if (k)
            map_put(&latest, key, (void *)k);
    }
    map_fini(&latest);
    free(previous);
}

static void taps_set(struct anchors *a, struct graph_request *r)
{
    const struct origins *all = &a->origins;
    r->taps = all->bytes + all->count;
    r->tap = a->tap = xcalloc(r->taps + 1, sizeof *a->tap);
    for (size_t i = 0; i < all->count; i++) {
        const struct origin *o = &all->item[i];
        struct graph_tap tap = {o->visit.pc, o->visit.event, (uint32_t)o->visit.number, .reg = INSN_NO_REGISTER};
        a->tap[all->bytes + i] = tap;
        for (size_t k = o->first_byte; k < o->first_byte + o->bytes; k++) {
            tap.reg = all->byte[k].reg < RIP ? all->byte[k].reg : INSN_NO_REGISTER;
            tap.address = all->byte[k].address;
            a->tap[k] = tap;
        }
    }
    _Static_assert(ORIGIN_WORD == WATCH_SIZE, "one watch covers a word");
    for (size_t k = 0; k < all->bytes; k++) {
        if (all->byte[k].size)
            a->tap[k] = (struct graph_tap){.reg = WATCH_REGISTER, .address = all->byte[k].address};
    }
}

struct anchors *anchors_prepare(struct why *w, struct graph_request *r)
{
    const struct fact_anchor *fact;
    const size_t facts = anchors_facts(w, r->number, &fact);
    struct anchors *a = xcalloc(1, sizeof *a);
    a->only_node = facts ? fact[facts - 1].node : -1;
    for (size_t i = 0; i < facts; i++) {
        if (fact[i].node != a->only_node && fact[i].kind != RAFT_FACT_START)
            a->only_node = -1;
        if ((fact[i].at.sequence >= r->from || origin_is_lasting(fact[i].kind)) && fact[i].at.sequence <= r->until)
            *ARRAY_ADD(a->item, a->count) = fact[i];
        a->has_socket |= fact[i].source == ANCHOR_OF_SOCKET;
    }
    const struct probe_request run = {r->run->store, r->run->process, r->run->processes, .progress = r->progress,
                                      .is_implicit = r->is_implicit};
    if (a->count)
        origins_read(&a->origins, &run, r->number, r->from, r->until);
    origins_pair(a);
    taps_set(a, r);
    return a;
}

/* ---- labels ---- */

static uint32_t label_newer(uint32_t a, uint32_t b)
{
    return LABEL_OP(a) > LABEL_OP(b) ? a : b;
}

static uint32_t tapped_label(const struct why_graph *g, const struct origin *o, enum anchor_field field, uint64_t entry)
{
    uint32_t label = 0;
    for (size_t i = o->first_byte; i < o->first_byte + o->bytes; i++) {
        const struct origin_byte *b = &g->anchors->origins.byte[i];
        if (b->field == field && (!b->entry || !entry || b->entry == entry))
            label = label_newer(label, g->graph->tap[i].label);
    }
    return label;
}

static const struct graph_call *call_of(const struct graph *g, const struct fact_anchor *f)
{
    const size_t i = COUNT_BEFORE(k, g->calls, g->call[k].event < f->at.sequence);
    for (size_t k = MIN(i + 1, g->calls); k-- > 0 && k + OPEN_CALLS > i;) {
        if (g->call[k].event == f->at.sequence || g->call[k].done == f->at.sequence)
            return &g->call[k];
    }
    return NULL;
}

/* The arguments are those of drd_mark. */
static void mark_bind(struct fact_anchor *f, const struct graph_call *c)
{
    const enum anchor_field field = origin_field(f->kind);
    const uint32_t *label = c->argument_label + 1;
    if (field == ANCHOR_VOTE || field == ANCHOR_ROLE) {
        f->label[ANCHOR_TERM] = label[0];
        f->label[field] = label[1];
    } else if (field < ANCHOR_FIELDS) {
        f->label[field] = label[0];
    } else if (f->type == RAFT_CLIENT_RESULT) {
        f->label[ANCHOR_INDEX] = label[1];
    }
    if (f->kind == RAFT_FACT_APPEND || field == ANCHOR_APPLIED || field == ANCHOR_SNAPSHOT) {
        f->label[ANCHOR_ENTRY_TERM] = label[1];
        f->label[ANCHOR_DATA] = label[2];
    }
}

/* A file has checksums, so its bytes cannot be tried. A value counts only if no other number in the write equals it. */
static void write_bind(struct fact_anchor *f, const struct graph *g, const struct graph_call *c)
{
    const enum anchor_field field = origin_field(f->kind);
    uint32_t found = 0;
    if (field == ANCHOR_FIELDS || !f->value[field])
        return;
    for (size_t i = 0; i < c->bytes; i++) {
        const uint32_t label = g->written[c->first_byte + i];
        const struct op *op = graph_op(g, label);
        if (op->value != f->value[field] || op->size < sizeof(uint32_t))
            continue;
        if (found && LABEL_OP(found) != LABEL_OP(label))
            return;
        found = label;
    }
    f->label[field] = found;
}

static const struct message_bytes *message_of(const struct anchors *a, const struct fact_anchor *f)
{
    size_t i = COUNT_BEFORE(k, a->messages, a->message[k].event < f->at.sequence);
    for (; f->source == ANCHOR_OF_SOCKET && i < a->messages && a->message[i].event == f->at.sequence; i++) {
        if (a->message[i].part == f->at.part)
            return &a->message[i];
    }
    return NULL;
}

static void moment_set(struct fact_anchor *f, const struct graph *g, uint32_t label)
{
    if (graph_op(g, label)->control)
        f->moment = (struct graph_moment){LABEL_OP(label), graph_op(g, label)->control};
}

size_t anchors_sent_bytes(const struct why_graph *g, const struct fact_anchor *f, const uint32_t **label)
{
    const struct message_bytes *m = message_of(g->anchors, f);
    const struct graph_call *c = m ? call_of(g->graph, f) : NULL;
    if (!c || m->begin >= MIN(m->end, c->bytes))
        return 0;
    *label = g->graph->written + c->first_byte + m->begin;
    return MIN(m->end, c->bytes) - m->begin;
}

/* A message may wait in a buffer. It was made when its last byte got its value. */
static void sending_bind(struct fact_anchor *f, const struct why_graph *g)
{
    const uint32_t *label;
    uint32_t last = 0;
    for (size_t i = anchors_sent_bytes(g, f, &label); i--;)
        last = label_newer(last, label[i]);
    moment_set(f, g->graph, last);
}

/* One read may bring several messages. Each arrives when the program first looks at one of its bytes. */
static void receipts_bind(struct anchors *a, const struct graph *g)
{
    for (uint32_t op = (uint32_t)g->ops; a->messages && op-- > 1;) {
        const struct op *input = graph_op(g, g->op[op].input[0]);
        while (input->kind == OP_COPY)
            input = graph_op(g, input->input[0]);
        if (input->kind != OP_INPUT || g->op[op].kind == OP_COPY)
            continue;
        size_t i = COUNT_BEFORE(k, a->count, a->item[k].at.sequence < input->event);
        for (; i < a->count && a->item[i].at.sequence == input->event; i++) {
            const struct message_bytes *m = a->item[i].origin ? NULL : message_of(a, &a->item[i]);
            if (m && input->other >= m->begin && input->other < m->end)
                moment_set(&a->item[i], g, op);
        }
    }
}

static int by_event(const void *one, const void *other)
{
    const struct fact_anchor *a = one, *b = other;
    return number_order(&a->at.sequence, &b->at.sequence)
               ?: number_order(&a->at.order, &b->at.order) ?: NUMBER_ORDER(a->origin, b->origin);
}

void anchors_bind(struct anchors *a, struct why_graph *g, const struct graph_request *r)
{
    g->anchors = a;
    if (a->has_socket)
        a->message = message_bytes_list(r->run->store, r->number, r->from, r->until, &a->messages);
    if (a->count)
        qsort(a->item, a->count, sizeof *a->item, by_event);
    for (size_t i = 0; i < a->count; i++) {
        struct fact_anchor *f = &a->item[i];
        const struct graph_call *c = call_of(g->graph, f);
        if (f->origin) {
            f->moment = g->graph->tap[a->origins.bytes + (size_t)(f->origin - a->origins.item)].at;
            for (enum anchor_field field = 0; field < ANCHOR_FIELDS; field++)
                f->label[field] = tapped_label(g, f->origin, field, 0);
        }
        if (f->origin || !c || f->source == ANCHOR_OF_PROBE)
            continue;
        f->moment = c->at;
        if (f->source == ANCHOR_OF_MARK)
            mark_bind(f, c);
        else if (f->source == ANCHOR_OF_WRITE)
            write_bind(f, g->graph, c);
        else if (f->kind == RAFT_FACT_SENT)
            sending_bind(f, g);
    }
    receipts_bind(a, g->graph);
    anchors_steps_find(a, g->graph);
}

struct trial {
    const struct fact_anchor *fact;
    enum anchor_field field;
};

static bool is_flipped(const void *context, const struct raft_fact *f)
{
    const struct trial *t = context;
    const uint64_t *old = t->fact->value;
    uint64_t now[ANCHOR_FIELDS];
    origin_key(f, now);
    if (now[ANCHOR_TYPE] != old[ANCHOR_TYPE])
        return t->field == ANCHOR_TYPE;
    return now[t->field] == (old[t->field] ^ 1) &&
           (t->field == ANCHOR_SUCCESS || now[ANCHOR_SUCCESS] == old[ANCHOR_SUCCESS]);
}

uint32_t anchors_label(struct why_graph *g, const struct fact_anchor *f, enum anchor_field field, uint64_t entry)
{
    const struct graph *graph = g->graph;
    const struct message_bytes *m = message_of(g->anchors, f);
    const struct graph_call *c = call_of(graph, f);
    if (f->origin)
        return tapped_label(g, f->origin, field, entry);
    if (!m || !c || field > ANCHOR_SUCCESS)
        return f->label[field];

    const size_t at = message_byte_find(g->why->store, graph->process, m, is_flipped, &(struct trial){f, field});
    if (f->kind == RAFT_FACT_SENT)
        return at < c->bytes ? graph->written[c->first_byte + at] : 0;
    for (uint32_t op = c->at.next; op < graph->ops; op++) {
        if (graph->op[op].kind == OP_INPUT && graph->op[op].event == m->event && graph->op[op].other == at)
            return op;
    }
    return 0;
}

size_t anchors_list(const struct why_graph *g, const struct fact_anchor **out)
{
    const struct anchors *a = g->anchors;
    const size_t earlier = COUNT_BEFORE(i, a->count, a->item[i].at.sequence < g->graph->from);
    *out = earlier ? a->item + earlier : a->item;
    return a->count - earlier;
}

uint32_t anchors_last_write(const struct why_graph *g, int node, enum anchor_field field, uint32_t before)
{
    const struct anchors *a = g->anchors;
    uint64_t address = 0;
    for (size_t i = 0; i < a->count; i++) {
        const struct origin *o = a->item[i].node == node && a->item[i].moment.next <= before ? a->item[i].origin : NULL;
        if (o && o->is_sampled && origin_field(o->kind) == field)
            address = o->bytes == 1 ? a->origins.byte[o->first_byte].address : 0;
    }
    for (uint32_t op = before; address && op; op--) {
        const struct op *o = &g->graph->op[op];
        if (o->flags & OP_STORES && o->address == address && o->value != o->other)
            return op;
    }
    return 0;
}

void anchors_free(struct anchors *a)
{
    if (!a)
        return;
    origins_fini(&a->origins);
    free(a->item);
    free(a->tap);
    free(a->message);
    free(a->frame);
    free(a->span);
    free(a);
}
