#include "diff/run.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "diff/gather.h"
#include "protocol/mark.h"
#include "sources/probed.h"
#include "steps/step_index.h"
#include "store/own_probes.h"
#include "raft/lives.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define STRANGERS_MOST 1024 /* Ids come from messages, which may be damaged. */
#define RANDOM_PORTS 32768  /* Linux chooses ports from here on. */
#define TICK 100000         /* ns */

const char *const diff_kind_names[DIFF_KINDS] = {
    "start",   "exit",    "fault",    "write-failed", "recovered", "term",     "candidate", "vote",
    "refusal", "leader",  "follower", "append",       "truncate",  "snapshot", "members",   "commit",
    "apply",   "request", "result",   "ack",          "send",      "message"};

/* ---- nodes ---- */

bool diff_run_has_raft(const struct diff_run *r)
{
    for (size_t i = 0; i < r->outside; i++) {
        if (r->node[i].raft)
            return true;
    }
    return false;
}

size_t diff_run_node(const struct diff_run *r, const char *name)
{
    for (size_t i = r->nodes; i-- > 0;) {
        if (!strncmp(r->node[i].name, name, RAFT_NODE_NAME - 1))
            return i;
    }
    return r->nodes;
}

size_t diff_run_peer(const struct diff_run *r, size_t node, const char *id)
{
    const struct raft_cluster *c = &r->model->cluster[r->model->node[node].cluster];
    const int peer = raft_cluster_peer_node(c, id);
    if (peer >= 0)
        return (size_t)peer;
    for (size_t i = 0; !c->named_group && i < r->outside;
         i++) { /* A node that nobody reached is a cluster of its own. */
        if (text_is(r->model->node[i].id, id))
            return i;
    }
    return diff_run_node(r, id);
}

bool diff_node_is(const struct diff_node *n, const char *name)
{
    return text_is(n->name, name) || text_is_below(n->name, name);
}

static const char *short_name_or(const struct diff_run *r, size_t node, const char *otherwise)
{
    if (node >= r->outside || r->has_long_names)
        return otherwise;
    const char *name = short_names_of(&r->model->short_names, r->model->node[node].name);
    return name == r->model->node[node].name ? otherwise : name;
}

const char *diff_run_name(const struct diff_run *r, size_t node)
{
    return node < r->nodes ? short_name_or(r, node, r->node[node].name) : "";
}

static void life_reset(struct diff_life *life)
{
    pages_fini(&life->latest);
    *life = (struct diff_life){.next = {.trigger = UINT64_MAX, .peer = DIFF_NO_PEER, .trigger_peer = DIFF_NO_PEER}};
    pages_init(&life->latest, sizeof(uint64_t));
}

static struct diff_node *node_add(struct diff_run *r, const char *name)
{
    struct diff_node *n = &r->node[r->nodes++];
    *n = (struct diff_node){.program = "", .self = "", .member = -1};
    text_copy(name, n->name, sizeof n->name);
    pages_init(&n->log, sizeof(size_t));
    life_reset(&n->life);
    return n;
}

static bool is_random(const char *id)
{
    const char *port = strrchr(id, ':');
    const size_t digits = strspn(id, "0123456789abcdef");
    return (digits >= DIFF_RANDOM_ID && !id[digits]) || (port && strtoul(port + 1, NULL, 10) >= RANDOM_PORTS);
}

/* "n1", "test#1/a", or "test#1/#2" for the second node with a random id. Later groups add "/g2", and so on. */
static void node_name(const struct diff_run *r, struct diff_node *n, const struct raft_process *p, const char *process)
{
    char inner[32] = "", group[16] = "";
    size_t neighbours = 0, place = 0;
    for (const struct raft_process *o = r->model->process; o < r->model->process + r->model->processes; o++) {
        neighbours += *o->self && o->number == p->number && o->named_group == p->named_group;
        place = o == p ? neighbours : place;
    }

    if (neighbours > 1 && is_random(p->self))
        snprintf(inner, sizeof inner, "/#%zu", place);
    else if (neighbours > 1 && *p->self)
        snprintf(inner, sizeof inner, "/%.24s", p->self);
    if (p->named_group > 1)
        snprintf(group, sizeof group, "/g%" PRIu32, p->named_group);
    if (*p->self || *group)
        snprintf(n->name, sizeof n->name, "%.30s%.25s%.8s", process, inner, group);
}

static void members_add(struct diff_run *r, const struct raft_model *m)
{
    for (const struct raft_node *member = m->node; member < m->node + m->nodes; member++) {
        node_add(r, member->name)->has_loose_messages = m->cluster[member->cluster].stated_dialect.unchecked_messages;
        r->shows_logs |= member->own_log;
        r->reports_commits |= member->stated_commit[0] != 0;
    }
    /* A node's first process here is the one that showed Raft, and not a shell that started it. */
    for (const struct raft_process *p = m->process; p < m->process + m->processes; p++) {
        const struct store_process *whole = store_process_find(r->process, r->processes, p->number);
        if (!whole || p->node < 0 || r->node[p->node].member >= 0)
            continue;
        struct diff_node *n = &r->node[p->node];
        n->member = p->node;
        n->program = text_base_name(whole->exe);
        n->self = p->self;
        n->group = p->named_group;
        node_name(r, n, p, whole->node ? whole->node : "");
    }
}

uint16_t gather_peer(const struct gather *at, const char *id)
{
    struct diff_run *r = at->run;
    const size_t peer = *id ? diff_run_peer(r, (size_t)(at->node - r->node), id) : DIFF_NO_PEER;
    if (peer >= MIN(r->outside + STRANGERS_MOST, DIFF_NO_PEER))
        return DIFF_NO_PEER;
    if (peer == r->nodes)
        node_add(r, id);
    return (uint16_t)peer;
}

/* ---- events ---- */

struct diff_event *gather_emit(const struct gather *at, enum diff_kind kind, uint64_t term, uint64_t index)
{
    struct diff_run *r = at->run;
    if (r->events >= UINT32_MAX - 1)
        out_of_memory(r->events * sizeof *r->event);
    spill_reserve(&r->all, (r->events + 1) * sizeof *r->event);
    r->event = r->all.base;
    r->kinds |= 1u << kind;
    if (r->events % (DIFF_STRIDE / 2) == 0)
        diff_run_drop(r);

    struct diff_event *event = &r->event[r->events++];
    *event = at->node->life.next;
    event->node = (uint16_t)(at->node - r->node);
    event->kind = (uint8_t)kind;
    event->term = term;
    event->index = index;
    event->process = at->fact->process;
    event->sequence = at->fact->sequence;
    event->order = r->facts;
    event->skipped = r->skipped;
    event->step = kind != DIFF_EXIT && steps_owner(r->steps) ? steps_owner(r->steps)->order : 0;
    event->is_at_start = steps_owner_is_start(r->steps);
    if (kind == DIFF_SNAPSHOT)
        at->node->life.snapshot_step = event->step;
    if (at->fact->kind == RAFT_FACT_REWRITTEN && at->fact->index == at->node->base) /* It completes that step. */
        event->step = at->node->life.snapshot_step;
    event->time = (uint32_t)MIN((MAX(at->fact->time, r->begin) - r->begin) / TICK, UINT32_MAX);
    return event;
}

bool gather_update(const struct gather *at, enum gather_topic topic, uint16_t peer, uint64_t value)
{
    uint64_t *latest = pages_make(&at->node->life.latest, (uint64_t)peer * PAGE_CELLS + topic);
    const bool is_new = *latest != value;
    *latest = value;
    return is_new;
}

const char *diff_run_text(const struct diff_run *r, const struct diff_event *event)
{
    return event->text ? (const char *)r->texts.base + event->text : "";
}

void gather_text(const struct gather *at, struct diff_event *event, const char *text)
{
    struct diff_run *r = at->run;
    if (!text || text_is(text, diff_run_text(r, event)))
        return;
    event->text = (uint32_t)r->text_size;
    r->text_size += strlen(text) + 1;
    if (r->text_size >= UINT32_MAX)
        out_of_memory(r->text_size);
    spill_reserve(&r->texts, r->text_size);
    memcpy((char *)r->texts.base + event->text, text, r->text_size - event->text);
}

static void step_name_write(const struct diff_run *r, size_t node, const struct step_at *at, char *out, size_t size)
{
    const struct step_names names = {r->model, r->process, r->processes};
    char name[STEP_NAME_SIZE];
    text_copy(step_name(&names, r->node[node].member, at, name), out, size);
}

bool diff_run_step_name(const struct diff_run *r, const struct diff_event *event, char *out, size_t size)
{
    const struct raft_witness fact = {event->sequence, event->order + event->skipped, .process = event->process};
    struct step_at step;
    if (event->kind == DIFF_EXIT || !step_index_find(r->step_index, &fact, &step))
        return false;
    step_name_write(r, event->node, &step, out, size);
    return true;
}

void diff_run_event_name(const struct diff_run *r, const struct diff_event *of, uint64_t sequence, char *out,
                         size_t size)
{
    const bool names_steps = r->step_index && !r->has_long_names;
    if (names_steps && sequence == of->sequence && diff_run_step_name(r, of, out, size))
        return;
    if (names_steps && sequence == of->trigger) { /* A message that arrives begins a step. */
        step_name_write(r, of->node, &(struct step_at){of->process, of->trigger_part, .sequence = sequence}, out, size);
        return;
    }

    const struct store_process *p = store_process_find(r->process, r->processes, of->process);
    if (p && p->node && short_name_or(r, of->node, NULL))
        short_names_event(&r->model->short_names, r->model->node[of->node].name, p, sequence, out, size);
    else if (p && p->node)
        event_name(p, sequence, out, size);
    else
        snprintf(out, size, "%" PRIu32 "@%" PRIu64, of->process, sequence);
}

static struct diff_entry *block_entry(const struct diff_run *r, size_t block, uint64_t index)
{
    return (struct diff_entry *)r->logs.base + (block - 1) * DIFF_BLOCK + index % DIFF_BLOCK;
}

struct diff_entry *gather_entry(const struct gather *at, uint64_t index)
{
    size_t *block = pages_make(&at->node->log, index / DIFF_BLOCK);
    if (!*block)
        *block = ++at->run->blocks;
    spill_reserve(&at->run->logs, *block * DIFF_BLOCK * sizeof(struct diff_entry));
    return block_entry(at->run, *block, index);
}

const struct diff_event *diff_run_entry(struct diff_run *r, size_t node, uint64_t index)
{
    const size_t *block = index <= r->node[node].last ? pages_find(&r->node[node].log, index / DIFF_BLOCK) : NULL;
    const uint32_t event = block && *block ? block_entry(r, *block, index)->event : 0;
    return event ? &r->event[event - 1] : NULL;
}

bool diff_run_infers_log(const struct diff_run *r, size_t node)
{
    return node < r->outside && !r->model->node[node].own_log;
}

bool diff_run_infers_entry(const struct diff_run *r, size_t node, uint64_t index)
{
    if (!diff_run_infers_log(r, node))
        return false;
    const struct raft_slot *slot = raft_node_slot(&r->model->node[node], index);
    return !slot || !raft_slot_is_seen(&r->model->node[node], slot);
}

void diff_run_drop(const struct diff_run *r)
{
    spill_drop(&r->all);
    spill_drop(&r->texts);
    spill_drop(&r->logs);
}

/* ---- processes ---- */

/* A process with several nodes counts as the test. One that showed no Raft goes by its name. NULL: it is no node. */
static struct diff_node *process_node(const struct diff_run *r, const struct store_process *whole)
{
    for (const struct store_process *p = r->process; p < r->process + r->processes; p++) {
        if (p->same_pid && p->parent == whole->number) /* A shell that executes the node is no life of it. */
            return NULL;
    }
    size_t node = r->nodes;
    for (const struct raft_process *p = r->model->process; p < r->model->process + r->model->processes; p++) {
        const bool is_first_group = node == r->nodes || r->node[node].group == p->named_group;
        if (p->number == whole->number && p->node >= 0 && is_first_group)
            node = node == r->nodes ? (size_t)p->node : r->outside;
    }
    if (node == r->nodes && whole->node)
        node = diff_run_node(r, whole->node);
    return node <= r->outside ? &r->node[node] : NULL;
}

/* The process of the same node that forked this one, or NULL. */
static const struct store_process *forked_by(const struct diff_run *r, const struct store_process *p)
{
    const bool has_parent = p->forked && p->parent < p->number;
    const struct store_process *parent = has_parent ? store_process_find(r->process, r->processes, p->parent) : NULL;
    return parent && process_node(r, parent) == process_node(r, p) ? parent : NULL;
}

/* A server that detaches lives on in its child. */
static bool ends_life(const struct diff_run *r, const struct store_process *p)
{
    for (const struct store_process *child = r->process; child < r->process + r->processes; child++) {
        if (raft_life_detaches(p, child) && forked_by(r, child))
            return false;
    }
    const struct store_process *parent = forked_by(r, p);
    return !p->forked || (parent && raft_life_detaches(parent, p));
}

static void exits_emit(struct diff_run *r, uint64_t until)
{
    for (; r->ended < r->processes && r->by_end[r->ended].end <= until; r->ended++) {
        const struct store_process *p = &r->by_end[r->ended];
        const struct raft_fact end = {.process = p->number, .sequence = MAX(p->events, 1) - 1, .time = p->end};
        const struct gather at = {r, p->end ? process_node(r, p) : NULL, .fact = &end};
        if (at.node && ends_life(r, p))
            gather_emit(&at, DIFF_EXIT, 0, (uint64_t)(int64_t)p->status);
    }
}

static void start_emit(const struct gather *at)
{
    struct diff_node *n = at->node;
    const bool is_repeat = *at->fact->self && n->life.has_process_start;
    life_reset(&n->life);
    n->life.has_process_start = !*at->fact->self;
    n->commit = n->applied = n->base;
    if (!is_repeat)
        gather_emit(at, DIFF_START, 0, ++n->starts);
}

/* Every connection reports the cut that it meets. */
static void fault_emit(const struct gather *at)
{
    const uint16_t peer = gather_peer(at, at->fact->peer);
    if (!gather_update(at, TOPIC_CUT, peer, 1 + (at->fact->fault == FAULT_CUT)))
        return;
    struct diff_event *event = gather_emit(at, DIFF_FAULT, 0, 0);
    event->peer = peer;
    gather_text(at, event, at->fact->text);
}

/* Starts and faults may precede a node's first sign of Raft, so only the finished model knows whose they are. */
static void incident_see(struct diff_run *r, const struct raft_fact *f)
{
    const struct store_process *p = store_process_find(r->process, r->processes, f->process);
    if (!p)
        return;

    const int member = *f->self ? raft_model_node(r->model, f) : -1;
    struct gather at = {r, member < 0 ? process_node(r, p) : &r->node[member], .fact = f};
    const bool is_of_node = at.node && at.node->member >= 0;
    if (f->kind == RAFT_FACT_FAULT && text_is(text_base_name(p->exe), "drd")) {
        char words[128];
        snprintf(words, sizeof words, "%.40s %.80s", f->text ? f->text : "", f->peer);
        at.node = &r->node[r->outside];
        gather_text(&at, gather_emit(&at, DIFF_FAULT, 0, 0), words);
    } else if (is_of_node && f->kind == RAFT_FACT_START) {
        if (*f->self || !forked_by(r, p))
            start_emit(&at);
    } else if (is_of_node && f->fault != FAULT_REFUSE) {
        fault_emit(&at);
    }
}

/* ---- reading ---- */

void diff_run_see(void *run, const struct raft_observation *seen)
{
    struct diff_run *r = run;
    const struct raft_fact *f = seen->fact;
    struct gather at = {r, .fact = f, .before = steps_state(r->steps, seen->node)};
    steps_observer(r->steps).see(r->steps, seen);
    r->facts = seen->model->facts;
    r->messages += f->message != NULL;
    exits_emit(r, f->time);

    const int node = seen->node < 0 ? -1 : raft_model_node(r->model, f); /* This pass may lack facts, and so nodes. */
    if (f->kind == RAFT_FACT_START || f->kind == RAFT_FACT_FAULT) {
        incident_see(r, f);
    } else if (node >= 0) {
        at.node = &r->node[node];
        at.member = &seen->model->node[seen->node];
        at.after = steps_state(r->steps, seen->node);
        gather_fact(&at);
        for (int i = 0; i < 2; i++)
            index_watch_see(&r->watch[i], seen, node, r->facts + r->skipped);
    }
}

static int by_end(const void *a, const void *b)
{
    const struct store_process *x = a, *y = b;
    return NUMBER_ORDER(x->end, y->end);
}

void diff_run_init(struct diff_run *r, const struct store_process *process, size_t processes,
                   const struct raft_model *model)
{
    *r = (struct diff_run){model, process, processes, .outside = model->nodes, .text_size = 1};
    r->all = r->texts = r->logs = (struct spill)SPILL_INIT;
    r->steps = steps_create(NULL, NULL);
    r->begin = store_processes_begin(process, processes);
    r->by_end = xmemdup(process, processes * sizeof *process);
    qsort(r->by_end, processes, sizeof *process, by_end);
    r->node = xcalloc(model->nodes + STRANGERS_MOST, sizeof *r->node);
    members_add(r, model);
    node_add(r, "the test")->raft = true;
}

void diff_run_finish(struct diff_run *r)
{
    exits_emit(r, UINT64_MAX);
    for (int i = 0; i < 2; i++)
        index_watch_finish(&r->watch[i]);
}

void diff_run_fini(struct diff_run *r)
{
    for (size_t i = 0; i < r->nodes; i++) {
        pages_fini(&r->node[i].log);
        pages_fini(&r->node[i].life.latest);
    }
    for (int i = 0; i < 2; i++)
        index_watch_fini(&r->watch[i]);
    free(r->node);
    free(r->by_end);
    steps_destroy(r->steps);
    spill_fini(&r->all);
    spill_fini(&r->texts);
    spill_fini(&r->logs);
    *r = (struct diff_run){0};
}

struct filter {
    bool is_probed;
    uint32_t *skipped;
};

/* If adapters read the nodes, only a run that failed gets applies and reads from probes. That is no difference. */
static bool is_compared(void *context, const struct raft_fact *f)
{
    const struct filter *filter = context;
    const bool may_be_added = f->kind == RAFT_FACT_APPLY || f->kind == RAFT_FACT_SNAPSHOT || f->message;
    const bool is_added = filter->is_probed && may_be_added && text_is(f->protocol, "mark");
    const bool is_skipped = is_added || fact_is_marked_message(f);
    *filter->skipped += is_skipped;
    return !is_skipped;
}

static bool pass_read(const struct diff_run *r, struct store *s, struct raft_observer observer, struct filter filter,
                      struct drd_error *e)
{
    filter.is_probed = store_fact(s, PROBED_FACT, NULL, 0);
    struct raft_reading reading = {run_of(s, NULL), &observer, 1, .skip_rules = true, .like = r->model};
    reading.accepts = r->has_all_facts ? NULL : is_compared;
    reading.accepts_context = &filter;
    struct raft_model *again = raft_read(&reading, e);
    const bool is_read = again != NULL;
    raft_model_destroy(again);
    return is_read;
}

bool diff_run_pass(const struct diff_run *r, struct store *s, struct raft_observer observer, struct drd_error *e)
{
    uint32_t skipped = 0;
    return pass_read(r, s, observer, (struct filter){.skipped = &skipped}, e);
}

/* One fact may commit an entry, and so many later ones that the model would forget it at once. */
static void watched_keep(void *run, struct raft_model *model)
{
    const struct diff_run *r = run;
    for (const struct index_watch *w = r->watch; w < r->watch + 2; w++) {
        if (w->index && model->keeps < RAFT_KEEPS)
            model->keep[model->keeps++] = (struct raft_keep){w->index, w->index};
    }
}

bool diff_run_read(struct diff_run *r, struct store *s, struct drd_error *e)
{
    if (!pass_read(r, s, (struct raft_observer){r, watched_keep, diff_run_see}, (struct filter){.skipped = &r->skipped},
                   e))
        return false;
    diff_run_finish(r);

    char *probes = store_fact_text(s, OWN_PROBES_FACT);
    r->probes = map_text_key(probes ? probes : "");
    free(probes);
    return true;
}
