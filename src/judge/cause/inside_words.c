/* Faults inside a process, as steps of the chain and as JSON. */
#include <string.h>

#include "cause/cause.h"
#include "cause/inside.h"
#include "probe/probe.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define IN_CHAIN_MOST 4

/* ---- nodes ---- */

/* Numbers are used again in a long run, so the latest node before the fault is meant. */
static const char *id_of(const struct inside_run *r, const struct inside_event *f, uint32_t number)
{
    const char *id = "";
    for (const struct inside_node *n = r->node; n < r->node + r->nodes; n++)
        if (n->process == f->step.process && n->number == number && n->event < f->event)
            id = n->id;
    return id;
}

/* A server may be in several clusters. That of the cause comes first. Returns -1 if the model lacks the node. */
static int model_node(const struct verdict *v, const struct inside_event *f, uint32_t number)
{
    const struct raft_model *m = v->model;
    const char *whole = id_of(v->inside, f, number);
    char id[RAFT_NODE_NAME];
    probe_id_name(whole, strlen(whole), id);

    int found = -1;
    for (int n = 0; *id && (size_t)n < m->nodes; n++) {
        const bool is_of_cause = v->cause.rule_break && m->node[n].cluster == v->cause.rule_break->cluster;
        if (!strcmp(m->node[n].id, id) && (found < 0 || is_of_cause))
            found = n;
    }
    return found;
}

static struct sentence say_nodes(const struct verdict *v, const struct inside_event *f, uint32_t set)
{
    const char *name[INSIDE_NODES];
    size_t names = 0;
    struct sentence out = {0};
    for (uint32_t number = 1; number < INSIDE_NODES; number++) {
        const int n = set >> number & 1 ? model_node(v, f, number) : -1;
        if (n >= 0)
            name[names++] = v->model->node[n].name;
        else if (set >> number & 1 && *id_of(v->inside, f, number))
            name[names++] = id_of(v->inside, f, number);
    }
    sentence_list(&out, name, names);
    return out;
}

/* ---- one fault ---- */

static struct sentence say_stall(const struct verdict *v, const struct inside_event *f, const char *length)
{
    struct sentence out = {0};
    const struct sentence owner = say_nodes(v, f, f->node && f->node < INSIDE_NODES ? 1u << f->node : 0);
    if (sentence_is_empty(&owner))
        sentence_say(&out, "DRD stalls a goroutine for {} at {}", say_text(length), say_text(f->place));
    else
        sentence_say(&out, "DRD stalls a goroutine of {} for {} at {}", say_sentence(&owner), say_text(length),
                     say_text(f->place));
    return out;
}

struct sentence inside_sentence(const struct verdict *v, const struct inside_event *f)
{
    static const char *const forms[INSIDE_KINDS] = {
        [INSIDE_PAUSE] = "DRD pauses {}{} for {}",
        [INSIDE_CUT] = "DRD cuts the connections from {} to {}, and back, for {}",
        [INSIDE_HOLD] = "DRD holds back the data from {} to {} for {}",
        [INSIDE_DROP] = "DRD drops the messages from {} to {}, and back, for {}",
        [INSIDE_MUTE] = "DRD drops the messages from {} to {} for {}",
        [INSIDE_LOSE] = "DRD drops half of the messages from {} to {}, and back, for {}",
    };
    const struct inside_fault *fault = &f->step.fault;
    char length[TEXT_MAX];
    text_duration(f->step.ns, length, sizeof length);
    if (fault->kind == INSIDE_STALL)
        return say_stall(v, f, length);

    struct sentence out = {0};
    const struct sentence from = say_nodes(v, f, fault->from);
    const struct sentence to = say_nodes(v, f, fault->to);
    sentence_say(&out, forms[fault->kind], say_sentence(&from), say_sentence(&to), say_text(length));
    return out;
}

/* ---- the chain ---- */

static bool is_before(const struct inside_event *f, const struct raft_witness *w)
{
    return f->step.process == w->process && f->event <= w->sequence;
}

static void fault_insert(struct verdict *v, const struct inside_event *f)
{
    const uint32_t set = f->step.fault.from;
    const int node = model_node(v, f, set ? (uint32_t)__builtin_ctz(set) : f->node);
    const struct sentence says = inside_sentence(v, f);
    chain_insert(&v->cause, f->step.process, f->event, node, &says);
}

/* The faults before the cause matter most. Later ones may have turned it into a violation. */
static void chain_extend(struct verdict *v)
{
    struct inside_run *r = v->inside;
    struct cause *c = &v->cause;
    size_t before_cause = 0;
    size_t before_end = 0;
    for (size_t i = 0; i < r->faults; i++) {
        if (is_before(&r->fault[i], &c->step[c->steps - 1].at))
            before_end = i + 1;
        if (is_before(&r->fault[i], &c->rule_break->at))
            before_cause = i + 1;
    }

    const size_t first = before_cause > IN_CHAIN_MOST ? before_cause - IN_CHAIN_MOST : 0;
    const size_t end = before_end < first + IN_CHAIN_MOST ? before_end : first + IN_CHAIN_MOST;
    for (size_t i = first; i < end; i++)
        fault_insert(v, &r->fault[i]);
    r->are_in_chain = true;
}

void inside_conclude(struct conclusion *c, const struct run *run)
{
    struct verdict *v = &c->verdict;
    v->inside = inside_read(run->store);
    if (!v->inside)
        return;
    if (v->cause.steps && v->cause.rule_break && (v->finding || c->kind == CONCLUSION_RULE))
        chain_extend(v);
}

/* ---- the section ---- */

void inside_event_name(const struct verdict *v, const struct inside_event *f, char *out, size_t size)
{
    const struct store_process *p = store_process_find(v->process, v->processes, f->step.process);
    *out = 0;
    if (p)
        event_name(p, f->event, out, size);
}

void inside_json(const struct verdict *v, struct json_writer *j)
{
    if (!v->inside)
        return;
    jw_put_array(j, "inside_faults");
    for (const struct inside_event *f = v->inside->fault; f < v->inside->fault + v->inside->faults; f++) {
        const struct sentence says = inside_sentence(v, f);
        char text[SENTENCE_MAX];
        char event[RAFT_NODE_NAME + 32];
        inside_event_name(v, f, event, sizeof event);
        jw_object(j);
        jw_put_string(j, "kind", inside_kind_name(f->step.fault.kind));
        jw_put_string(j, "place", f->place);
        jw_put_uint(j, "ns", f->step.ns);
        jw_put_string(j, "event", event);
        jw_put_string(j, "text", sentence_text(&says, text, sizeof text));
        jw_end(j);
    }
    jw_end(j);
}
