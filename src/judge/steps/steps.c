#include "steps/steps.h"

#include <stdlib.h>
#include <string.h>

#include "protocol/transit.h"
#include "sources/probed.h"
#include "steps/step_cause.h"
#include "steps/step_state.h"
#include "steps/step_timer.h"
#include "util/alloc.h"
#include "util/text.h"

/* A node may read many messages before it answers the first. An answer that comes later is a step of its own. */
#define OPEN_STEPS 512
#define LOOK_BACK 32 /* steps of one node */

struct open_step {
    uint64_t previous; /* the number of its node's previous step; 0: none */
    uint64_t request;  /* a hash that pairs a client's request with its result */
    bool is_answered;
    struct raft_step step;
};

struct stepper {
    struct step_life life;
    uint32_t incarnation;
    bool has_sample;  /* It has shown its term, or what probes read after the term. */
    uint64_t latest;  /* the number of its latest step; 0: none */
    uint64_t in_hand; /* the step that got its latest fact */
    struct known_members {
        uint64_t latest;   /* as in step_life, but it outlasts a restart */
        uint64_t reported; /* its first members, if a step has reported them */
    } members;
};

struct sending {
    int node;
    struct step_at at, step;
};

struct steps {
    step_fn fn;
    void *context;
    struct stepper *node;
    size_t nodes;
    struct open_step *open;   /* a ring */
    uint64_t begun, finished; /* Steps are numbered from 1. */
    struct transit flying;    /* to struct sending */
    struct step_at owner;
    bool is_owner_start;
    bool counts_entries; /* A probe or a mark has reported a message with entries. */
    struct step_timers timers;
};

/* The fact at hand. */
struct arrival {
    const struct raft_fact *fact;
    int node;
    struct raft_node *model_node;
    struct step_at at;
    struct step_state before;
    unsigned changes;
    bool reads_messages;
    bool is_uncounted; /* as step_message has it */
    const struct raft_model *model;
};

static struct open_step *open_find(const struct steps *s, uint64_t number)
{
    return number > s->finished ? &s->open[number % OPEN_STEPS] : NULL;
}

/* ---- the end of a step ---- */

static enum step_kind kind_infer(const struct raft_step *step)
{
    const struct step_message *m = step->sents ? step->sent : NULL;
    const bool was_leader = step->before.role == RAFT_VIEW_IS_LEADER;
    if (step->changes & STEP_CHANGE(RAFT_VIEW_CANDIDATE) || (m && m->type == RAFT_REQUEST_VOTE))
        return STEP_TIMER;
    if (was_leader && step->first_appended)
        return STEP_REQUEST;
    return m && m->type == RAFT_APPEND_ENTRIES && !m->entries ? STEP_TIMER : STEP_OTHER;
}

static void oldest_finish(struct steps *s)
{
    struct raft_step *step = &s->open[++s->finished % OPEN_STEPS].step;
    /* A candidate shows its new term before its vote, and looks like a follower in between. */
    if (step->after.role != RAFT_VIEW_IS_FOLLOWER)
        step->changes &= ~STEP_CHANGE(RAFT_VIEW_FOLLOWER);
    else
        step->changes &= ~STEP_CHANGE(RAFT_VIEW_CANDIDATE);
    step_timer_finish(&s->timers, step);
    if (s->fn)
        s->fn(s->context, step);
}

void steps_finish(struct steps *s)
{
    while (s->finished < s->begun)
        oldest_finish(s);
}

/* ---- the step of a fact ---- */

static uint64_t step_begin(struct steps *s, const struct arrival *a, enum step_kind kind)
{
    if (!s->open)
        s->open = xmalloc(OPEN_STEPS * sizeof *s->open);
    if (s->begun - s->finished == OPEN_STEPS)
        oldest_finish(s);

    struct open_step *o = open_find(s, ++s->begun);
    memset(o, 0, offsetof(struct open_step, step.sent)); /* Most of a step is room for messages. */
    o->previous = s->node[a->node].latest;
    o->step.sents = 0;
    o->step.node = a->node;
    o->step.kind = kind;
    o->step.at = a->at;
    o->step.sender = -1;
    o->step.before = o->step.after = a->before;
    return s->node[a->node].latest = s->begun;
}

static bool acknowledges_exactly(const struct raft_message *m, const struct step_message *request)
{
    const uint64_t carried = request->type == RAFT_APPEND_ENTRIES ? request->entries : 0;
    return m->success && !step_is_heartbeat(request) && m->match == request->prev_index + carried;
}

/* Messages that one read brought are answered in their order. Otherwise the latest is, since a node may ignore one. */
static bool is_better_request(const struct raft_fact *f, const struct step_message *older,
                              const struct step_message *newer)
{
    const bool fits = acknowledges_exactly(f->message, older);
    if (fits != acknowledges_exactly(f->message, newer))
        return fits;
    if (older->commit_only != newer->commit_only)
        return newer->commit_only && f->message->success;
    return older->at.sequence == newer->at.sequence && older->at.sequence != f->sequence;
}

/* The step that received the request which this message answers, or 0. */
static uint64_t request_find(const struct steps *s, const struct arrival *a)
{
    const struct raft_message *m = a->fact->message;
    const uint64_t client = m->type == RAFT_CLIENT_RESULT ? map_text_key(m->client.request) : 0;
    uint64_t best = 0, number = s->node[a->node].latest;
    if (m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_REQUEST_VOTE)
        return 0;
    if (client) { /* An answer after other steps belongs to what it waited for. */
        const struct open_step *o = open_find(s, number);
        return o && o->request == client && o->step.sents < STEP_SENT_MAX ? number : 0;
    }

    const struct open_step *o;
    for (int i = 0; i < LOOK_BACK && (o = open_find(s, number)); i++, number = o->previous) {
        const struct step_message *request = &o->step.received;
        if (!step_is_answer(request, m->type, m->term, m->to) || o->step.sents == STEP_SENT_MAX)
            continue;
        if (o->is_answered && step_is_heartbeat(request) == (m->type == RAFT_OTHER))
            break;
        if (!o->is_answered && (!best || is_better_request(a->fact, request, &open_find(s, best)->step.received)))
            best = number;
    }
    return best;
}

/* The step that received the entry which a follower appends, or 0. */
static uint64_t carrier_find(const struct steps *s, const struct arrival *a)
{
    const struct raft_entry *e = &a->fact->entry;
    uint64_t number = s->node[a->node].latest;
    const struct open_step *o;
    for (int i = 0; i < LOOK_BACK && (o = open_find(s, number)); i++, number = o->previous) {
        const struct step_message *m = &o->step.received;
        const bool covers = e->index > m->prev_index && e->index - m->prev_index <= m->entries;
        if (m->type == RAFT_APPEND_ENTRIES && covers && m->term >= e->term)
            return number;
    }
    return 0;
}

/* Whether the fact shows the state that a node starts with. If messages are read, a follower's log cannot have grown
 * without one. */
static bool is_start_state(const struct raft_step *start, const struct stepper *n, const struct arrival *a)
{
    const struct raft_fact *f = a->fact;
    if (f->loaded || f->message)
        return f->loaded;
    if (f->written || (f->kind == RAFT_FACT_TERM && n->has_sample) || (f->kind == RAFT_FACT_ROLE && f->role))
        return false;
    if (a->at.sequence == start->end.sequence)
        return true;
    return a->reads_messages && (step_is_soon(start, f) || step_life_is_restoring(&n->life, f));
}

static uint64_t cause_find(const struct steps *s, const struct arrival *a)
{
    const struct stepper *n = &s->node[a->node];
    const struct open_step *in_hand = open_find(s, n->in_hand), *latest = open_find(s, n->latest);
    if (latest && latest->step.kind == STEP_START)
        return is_start_state(&latest->step, n, a) ? n->latest : 0;

    const bool follower_appends = a->fact->kind == RAFT_FACT_APPEND && n->life.state.role != RAFT_VIEW_IS_LEADER;
    const uint64_t carrier = follower_appends ? carrier_find(s, a) : 0;
    if (carrier)
        return carrier;
    if (in_hand && step_may_cause(&in_hand->step, a->fact, a->changes, &n->life.state))
        return n->in_hand;
    return latest && latest != in_hand && step_may_cause(&latest->step, a->fact, a->changes, &n->life.state) ? n->latest
                                                                                                             : 0;
}

/* ---- what a fact adds to its step ---- */

static void message_take(struct step_message *to, const struct arrival *a)
{
    const struct raft_message *m = a->fact->message;
    *to = (struct step_message){a->at,
                                m->type,
                                .id = m->id,
                                .term = m->term,
                                .prev_index = m->prev_index,
                                .prev_term = m->prev_term,
                                .commit = m->commit,
                                .match = m->match,
                                .entries = m->entries,
                                .success = m->success,
                                .pre_vote = m->pre_vote,
                                .commit_only = m->commit_only,
                                .is_uncounted = a->is_uncounted};
    memcpy(to->name, m->name, sizeof to->name);
    memcpy(to->peer, a->fact->kind == RAFT_FACT_SENT ? m->to : m->from, sizeof to->peer);
    memcpy(to->text, m->entries && m->entry ? m->entry->text : m->client.key, sizeof to->text);
}

static void receipt_add(struct steps *s, struct open_step *o, const struct arrival *a)
{
    const struct raft_message *m = a->fact->message;
    struct sending *sending = m->id ? transit_take(&s->flying, m->id) : NULL;
    message_take(&o->step.received, a);
    if (m->type == RAFT_CLIENT_REQUEST)
        o->request = map_text_key(m->client.request);
    if (sending) {
        o->step.sender = sending->node;
        o->step.sent_at = sending->at;
        o->step.sent_in = sending->step;
    }
    free(sending);
}

static void sending_add(struct steps *s, struct raft_step *step, const struct arrival *a)
{
    const struct raft_message *m = a->fact->message;
    message_take(&step->sent[step->sents++], a);
    if (m->id && m->type != RAFT_CLIENT_RESULT)
        transit_put(&s->flying, m->id, xmemdup(&(struct sending){a->node, a->at, step->at}, sizeof(struct sending)));
}

/* The first index that the fact shows to be new, or 0. A message may also show entries that the node had before. */
static uint64_t first_new_index(const struct raft_step *step, const struct arrival *a)
{
    const struct raft_message *m = a->fact->message;
    const struct step_message *in = &step->received;
    if (!m)
        return a->fact->entry.index;
    for (size_t i = 0; m->type == RAFT_APPEND_ENTRIES && m->entry && i < m->entries; i++) {
        if (m->entry[i].index > a->before.last && m->entry[i].term == m->term)
            return m->entry[i].index;
    }
    if (m->type != RAFT_APPEND_ENTRIES_RESULT || in->type != RAFT_APPEND_ENTRIES || !in->entries)
        return 0;
    return 1 + (in->prev_index > a->before.last ? in->prev_index : a->before.last);
}

static void append_add(struct raft_step *step, const struct arrival *a)
{
    const uint64_t first = first_new_index(step, a);
    if (!first || first > a->model_node->last)
        return;
    step->changes |= STEP_CHANGE(RAFT_VIEW_APPEND);
    step->last_appended = a->model_node->last;
    if (!step->first_appended || first < step->first_appended)
        step->first_appended = first;
}

/* A mark has only a digest, and a later fact may show the content. */
static void entry_update(struct raft_step *step, const struct arrival *a)
{
    const struct raft_slot *slot = raft_node_slot(a->model_node, step->first_appended);
    const struct raft_variant *v = slot ? slot->variant : NULL;
    if (!v || (step->entry.index == v->index && (*step->entry.text || step->entry.term != v->term)))
        return;
    step->entry = (struct raft_entry){v->index, v->term, v->digest, .type = v->type};
    const bool may_be_foreign = !slot->is_sampled && v->shown.node != v->led.node;
    if (!may_be_foreign || !raft_entry_awaits_sample(a->model, v))
        memcpy(step->entry.text, v->text, sizeof step->entry.text);
    else
        step->entry.digest = 0;
}

static void changes_add(struct raft_step *step, const struct arrival *a)
{
    step->changes |= a->changes & ~STEP_CHANGE(RAFT_VIEW_APPEND);
    if (a->changes & STEP_CHANGE(RAFT_VIEW_APPEND))
        append_add(step, a);
    if (step->first_appended)
        entry_update(step, a);
    if (a->changes & STEP_CHANGE(RAFT_VIEW_TRUNCATE))
        step->kept = a->fact->kind == RAFT_FACT_APPEND ? a->fact->entry.index - 1 : a->model_node->last;
}

/* A node's members are news if they have changed. Its first members are news unless another node began with them. */
static bool members_are_news(const struct steps *s, const struct stepper *n)
{
    if (n->members.latest)
        return n->members.latest != n->life.members;
    for (const struct stepper *other = s->node; other < s->node + s->nodes; other++) {
        if (other->members.reported == n->life.members)
            return false;
    }
    return true;
}

static void members_add(struct steps *s, struct raft_step *step, const struct arrival *a)
{
    struct stepper *n = &s->node[a->node];
    const struct raft_members *view = members_at(&a->model_node->book, UINT64_MAX);
    if (!view || !(a->changes & STEP_CHANGE(RAFT_VIEW_MEMBERS)) || !members_are_news(s, n))
        return;
    text_copy(view->text, step->members, sizeof step->members);
    if (!n->members.latest)
        n->members.reported = n->life.members;
}

static bool is_store_failure(const struct raft_fact *f)
{
    return f->kind == RAFT_FACT_REFUSED || f->kind == RAFT_FACT_MISSING;
}

static void fact_add(struct steps *s, uint64_t number, const struct arrival *a)
{
    struct stepper *n = &s->node[a->node];
    struct open_step *o = open_find(s, number);
    struct raft_step *step = &o->step;
    if (a->fact->kind == RAFT_FACT_RECEIVED)
        receipt_add(s, o, a);
    if (a->fact->kind == RAFT_FACT_SENT)
        sending_add(s, step, a);
    if (is_store_failure(a->fact)) {
        *(a->fact->kind == RAFT_FACT_REFUSED ? &step->refused : &step->missing) = a->fact->index;
    } else if (step->kind != STEP_START && !a->fact->loaded) {
        changes_add(step, a);
        members_add(s, step, a);
    }
    if (a->changes || number == n->latest)
        step->after = n->life.state;
    if (step->kind == STEP_OTHER)
        step->kind = kind_infer(step);
    step->end = a->at;
    n->in_hand = number;
    s->owner = step->at;
    s->is_owner_start = step->kind == STEP_START;
}

/* ---- the observer ---- */

static bool is_of_steps(const struct raft_fact *f)
{
    if (f->message) /* A node may be the client of another. */
        return f->message->type != (f->kind == RAFT_FACT_SENT ? RAFT_CLIENT_REQUEST : RAFT_CLIENT_RESULT);
    return !f->again && (f->kind <= RAFT_FACT_START || f->kind == RAFT_FACT_STOP || is_store_failure(f));
}

static uint64_t answer_pair(struct steps *s, const struct arrival *a)
{
    const uint64_t number = request_find(s, a);
    struct open_step *o = open_find(s, number);
    if (!o)
        return 0;

    const struct step_message *request = &o->step.received;
    const bool is_from_leader = request->type == RAFT_APPEND_ENTRIES || request->type == RAFT_INSTALL_SNAPSHOT;
    struct step_life *life = &s->node[a->node].life;
    if (is_from_leader && request->term == a->fact->message->term && request->term > life->followed)
        life->followed = request->term;
    o->is_answered = true;
    return number;
}

/* Returns 0 for a fact that shows nothing new. */
static uint64_t step_choose(struct steps *s, const struct arrival *a, bool is_new_life)
{
    const struct raft_fact *f = a->fact;
    if (f->kind == RAFT_FACT_RECEIVED)
        return step_begin(s, a, f->message->type == RAFT_CLIENT_REQUEST ? STEP_REQUEST : STEP_MESSAGE);
    if (f->kind == RAFT_FACT_STOP)
        return step_begin(s, a, STEP_STOP);
    if (is_new_life && (f->loaded || f->kind == RAFT_FACT_START || f->kind == RAFT_FACT_NODE))
        return step_begin(s, a, STEP_START);
    if (is_store_failure(f)) {
        const uint64_t in_hand = s->node[a->node].in_hand;
        const struct open_step *o = open_find(s, in_hand);
        return o && !o->step.sents ? in_hand : step_begin(s, a, STEP_OTHER);
    }
    if (!f->message && !a->changes)
        return 0;
    const uint64_t cause = cause_find(s, a);
    return cause || f->loaded ? cause : step_begin(s, a, STEP_OTHER);
}

static void fact_see(void *context, const struct raft_observation *seen)
{
    struct steps *s = context;
    const struct raft_fact *f = seen->fact;
    s->owner.process = 0;
    if (seen->node < 0 || !is_of_steps(f))
        return;
    while (s->nodes <= (size_t)seen->node)
        *ARRAY_ADD(s->node, s->nodes) = (struct stepper){0};

    struct stepper *n = &s->node[seen->node];
    struct raft_node *model_node = &seen->model->node[seen->node];
    const bool is_reborn = f->kind == RAFT_FACT_START && n->life.state.is_stopped;
    const bool is_new_life = n->incarnation != model_node->incarnation || is_reborn;
    if (is_new_life)
        *n = (struct stepper){.incarnation = model_node->incarnation, .members = n->members};

    /* A probe file need not name the entries of a message. Only a message with entries shows that it does. */
    const bool is_reported = f->message && (fact_is_probed(f) || text_is(f->protocol, "mark"));
    s->counts_entries |= is_reported && f->message->type == RAFT_APPEND_ENTRIES && f->message->entries;

    const struct step_at at = {f->process, f->part, f->thread, f->sequence, f->time, seen->model->facts};
    struct arrival a = {f,
                        seen->node,
                        model_node,
                        at,
                        n->life.state,
                        .reads_messages = seen->model->messages != 0,
                        .is_uncounted = is_reported && !s->counts_entries,
                        .model = seen->model};
    uint64_t number = f->kind == RAFT_FACT_SENT ? answer_pair(s, &a) : 0;
    a.changes = step_life_update(&n->life, model_node, f);
    if (!number)
        number = step_choose(s, &a, is_new_life);
    if (number)
        fact_add(s, number, &a);
    n->members.latest = n->life.members ?: n->members.latest;
    if (s->fn)
        step_timers_fact(&s->timers, seen, number ? &open_find(s, number)->step : NULL, a.changes, &n->life.state);
    n->has_sample |= f->kind == RAFT_FACT_TERM || f->kind == RAFT_FACT_COMMIT || f->kind == RAFT_FACT_CONFIGURATION;
}

static void steps_reset(void *context, struct raft_model *model)
{
    struct steps *s = context;
    (void)model;
    free(s->node);
    step_timers_fini(&s->timers);
    transit_fini(&s->flying);
    *s = (struct steps){s->fn, s->context, .open = s->open};
}

struct steps *steps_create(step_fn fn, void *context)
{
    return xmemdup(&(struct steps){fn, .context = context}, sizeof(struct steps));
}

void steps_destroy(struct steps *s)
{
    if (!s)
        return;
    steps_reset(s, NULL);
    free(s->open);
    free(s);
}

struct raft_observer steps_observer(struct steps *s)
{
    return (struct raft_observer){s, steps_reset, fact_see};
}

static void event_see(void *timers, const struct trace_event *event)
{
    step_timers_event(timers, event);
}

static void arrival_see(void *timers, const struct flow_at *at, uint32_t sender)
{
    step_timers_arrival(timers, at, sender);
}

struct raft_tap steps_tap(struct steps *s)
{
    return (struct raft_tap){&s->timers, event_see, .arrival = arrival_see};
}

struct step_state steps_state(const struct steps *s, int node)
{
    return (size_t)node < s->nodes ? s->node[node].life.state : (struct step_state){0};
}

const struct step_at *steps_owner(const struct steps *s)
{
    return s->owner.process ? &s->owner : NULL;
}

bool steps_owner_is_start(const struct steps *s)
{
    return s->owner.process && s->is_owner_start;
}

const struct step_at *steps_around(const struct steps *s, const struct raft_observation *seen)
{
    if (steps_owner(s) || (size_t)seen->node >= s->nodes || seen->fact->kind >= RAFT_FACT_START)
        return steps_owner(s);
    const struct open_step *o = open_find(s, s->node[seen->node].in_hand);
    if (!o || o->step.at.process != seen->fact->process)
        return NULL;

    /* An answer to a status request shows the state after the latest step, however long ago that was. */
    const bool is_status = seen->fact->kind == RAFT_FACT_APPLY && !seen->fact->entry.term;
    return is_status || step_is_soon(&o->step, seen->fact) ? &o->step.at : NULL;
}

bool steps_read(struct store *store, const struct raft_model *finished, step_fn fn, void *context, struct drd_error *e)
{
    const struct run *run = run_of(store, e);
    if (!run)
        return false;

    struct steps *s = steps_create(fn, context);
    const struct raft_observer observer = steps_observer(s);
    const struct raft_reading reading = {run, &observer, 1, .skip_rules = true, .like = finished};
    struct raft_model *m = raft_read(&reading, e);
    const bool is_read = m != NULL;
    steps_finish(s);
    steps_destroy(s);
    raft_model_destroy(m);
    return is_read;
}

bool step_has_timer(const struct raft_step *step)
{
    return step->timer.kind == STEP_TIMER_ELECTION || step->timer.kind == STEP_TIMER_LEADER;
}

bool step_only_repeats_members(const struct raft_step *step)
{
    const bool has_other_news = step->kind != STEP_OTHER || step->sents || step->refused || step->missing;
    const bool has_member_news = *step->members || step->before.is_non_voter != step->after.is_non_voter;
    return step->changes == STEP_CHANGE(RAFT_VIEW_MEMBERS) && !has_other_news && !has_member_news;
}

bool step_has_change(const struct raft_step *step)
{
    return step->changes || step->refused || step->missing;
}
