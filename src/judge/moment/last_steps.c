#include "moment/last_steps.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "raft/rule.h"
#include "raft/stall.h"
#include "steps/step_words.h"
#include "util/alloc.h"
#include "util/text.h"

#define RECENT 256 /* steps of all nodes, among which the sender of a message is looked for */
#define FOLLOWERS_MOST 64

struct last_steps {
    const struct raft_model *model;
    uint64_t until;
    struct flow_at call; /* the event after the failing call; `process` is 0 if it is not known */
    struct steps *steps;
    struct node_steps **node; /* NULL for a node without steps */
    size_t nodes;
    char **members; /* for node_steps.members. Steps arrive later than their facts. */
    size_t views;
    struct raft_step *broken; /* those that broke a rule, and are no longer recent */
    size_t brokens;
    struct raft_step *recent; /* a ring */
    uint64_t count;
};

/* Most of a step is room for messages that it did not send. */
static void step_copy(struct raft_step *to, const struct raft_step *from)
{
    memcpy(to, from, offsetof(struct raft_step, sent) + from->sents * sizeof *from->sent);
    to->sents = from->sents;
}

static bool step_has(const struct raft_step *step, int node, uint64_t order)
{
    return step->node == node && step->at.order <= order && order <= step->end.order;
}

/* The steps of a node overlap if it reads several messages before it answers. */
static bool step_has_surely(const struct raft_step *step, uint64_t order)
{
    for (size_t i = 0; i < step->sents; i++) {
        if (step->sent[i].at.order == order)
            return true;
    }
    return step->at.order == order || step->end.order == order;
}

/* ---- ranks and repeats ---- */

static bool is_refusal(const struct step_message *m)
{
    return m->type == RAFT_APPEND_ENTRIES_RESULT && !m->success;
}

bool step_refuses_entries(const struct raft_step *step)
{
    for (size_t i = 0; i < step->sents; i++) {
        if (is_refusal(&step->sent[i]))
            return true;
    }
    return false;
}

static enum step_rank message_rank(const struct step_message *m)
{
    switch (m->type) {
    case RAFT_APPEND_ENTRIES: return m->entries ? RANK_ENTRIES : RANK_IDLE;
    case RAFT_APPEND_ENTRIES_RESULT: return m->success ? RANK_IDLE : RANK_RARE;
    case RAFT_NONE:
    case RAFT_OTHER:
    case RAFT_CLIENT_REQUEST:
    case RAFT_CLIENT_RESULT: return RANK_IDLE;
    default: return RANK_RARE;
    }
}

static enum step_rank step_rank(const struct raft_step *step)
{
    const unsigned usual = STEP_CHANGE(RAFT_VIEW_COMMIT) | STEP_CHANGE(RAFT_VIEW_APPLY) |
                           STEP_CHANGE(RAFT_VIEW_APPEND) | STEP_CHANGE(RAFT_VIEW_MEMBERS);
    if (step->kind == STEP_START || step->changes & ~usual)
        return RANK_RARE;

    enum step_rank rank = step->last_appended ? RANK_ENTRIES : RANK_IDLE;
    for (size_t i = 0; i <= step->sents; i++) {
        const enum step_rank own = message_rank(i < step->sents ? &step->sent[i] : &step->received);
        rank = own > rank ? own : rank;
    }
    return rank;
}

static bool messages_are_equal(const struct step_message *a, const struct step_message *b)
{
    const bool has_same_kind = a->type == b->type && a->success == b->success && a->pre_vote == b->pre_vote;
    const bool has_same_log =
        a->prev_index == b->prev_index && a->prev_term == b->prev_term && a->entries == b->entries;
    const bool has_same_numbers = a->term == b->term && a->commit == b->commit && a->match == b->match;
    if (!has_same_kind || !has_same_log || !has_same_numbers)
        return false;
    return text_is(a->peer, b->peer) && text_is(a->name, b->name) && text_is(a->text, b->text);
}

static bool step_repeats(const struct raft_step *step, const struct raft_step *first)
{
    const bool is_alike = step->kind == first->kind && step->sents == first->sents;
    if (!is_alike || step_has_change(step) || step_has_change(first))
        return false;
    for (size_t i = 0; i < step->sents; i++) {
        if (!messages_are_equal(&step->sent[i], &first->sent[i]))
            return false;
    }
    return (step->sents || step->received.type) && messages_are_equal(&step->received, &first->received);
}

static void step_keep(struct node_steps *n, const struct raft_step *step)
{
    struct folded_step *slot = n->kept[step_rank(step)];
    struct folded_step *oldest = slot;
    for (struct folded_step *f = slot; f < slot + LAST_STEPS_PER_RANK; f++) {
        if (f->count && f->step.at.process == step->at.process && step_repeats(step, &f->step)) {
            f->count++;
            f->latest = step->at.order;
            return;
        }
        oldest = f->latest < oldest->latest ? f : oldest;
    }
    step_copy(&oldest->step, step);
    oldest->count = 1;
    oldest->latest = step->at.order;
}

/* ---- a leader's followers ---- */

static struct follower_progress *follower_find(const struct node_steps *n, const char *id)
{
    for (size_t i = 0; i < n->followers; i++) {
        if (text_is(n->follower[i].id, id))
            return &n->follower[i];
    }
    return NULL;
}

static void follower_see_sent(struct node_steps *n, const struct step_message *m)
{
    if (m->type != RAFT_APPEND_ENTRIES && m->type != RAFT_INSTALL_SNAPSHOT)
        return;
    struct follower_progress *f = follower_find(n, m->peer);
    if (!*m->peer || (!f && n->followers == FOLLOWERS_MOST))
        return;

    if (!f || f->term != m->term) {
        f = f ? f : ARRAY_ADD(n->follower, n->followers);
        *f = (struct follower_progress){.term = m->term};
        text_copy(m->peer, f->id, sizeof f->id);
    }
    memmove(f->chance, f->chance + 1, sizeof f->chance - sizeof *f->chance);
    f->chance[LAST_STEPS_CHANCES - 1] = (struct follower_chance){m->at.order, n->state.last, n->state.applied};
}

static void follower_see_reply(struct node_steps *n, const struct step_message *m)
{
    const bool is_reply = m->type == RAFT_APPEND_ENTRIES_RESULT || m->type == RAFT_INSTALL_SNAPSHOT_RESULT;
    struct follower_progress *f = is_reply && m->success ? follower_find(n, m->peer) : NULL;
    if (f && m->match)
        f->acknowledged = m->match;
}

/* ---- collecting ---- */

static const struct raft_step *origin_find(const struct last_steps *all, int node, uint64_t order)
{
    for (uint64_t i = all->count; i-- > 0 && all->count - i <= RECENT;) {
        const struct raft_step *step = &all->recent[i % RECENT];
        if (step_has(step, node, order) && step_has_surely(step, order))
            return step;
    }
    return NULL;
}

static bool breaks_rule(const struct raft_model *m, const struct raft_step *step)
{
    for (size_t i = m->breaks; i-- > 0 && m->rule_break[i].at.order >= step->at.order;) {
        if (step_has(step, m->rule_break[i].at.node, m->rule_break[i].at.order))
            return true;
    }
    return false;
}

/* A rule may need later facts, so a step is checked only when it leaves the ring. */
static void recent_add(struct last_steps *all, const struct raft_step *step)
{
    struct raft_step *slot = &all->recent[all->count % RECENT];
    if (all->count++ >= RECENT && breaks_rule(all->model, slot))
        step_copy(ARRAY_ADD(all->broken, all->brokens), slot);
    step_copy(slot, step);
}

static void received_keep(const struct last_steps *all, struct node_steps *n, const struct raft_step *step)
{
    const struct raft_step *origin = step->sender < 0 ? NULL : origin_find(all, step->sender, step->sent_at.order);
    step_copy(&n->received, step);
    n->origin.at.process = 0;
    if (origin)
        step_copy(&n->origin, origin);
}

static void refusals_count(struct node_steps *n, const struct raft_step *step)
{
    const bool accepts = step->sents && step->sent->success && step_message_is_about_log(&step->received);
    if (step_refuses_entries(step))
        n->refusals++;
    else if (accepts || step->last_appended)
        n->refusals = 0;
}

static bool is_progress(const struct raft_step *step)
{
    const unsigned moves = STEP_CHANGE(RAFT_VIEW_LEADER) | STEP_CHANGE(RAFT_VIEW_APPEND) |
                           STEP_CHANGE(RAFT_VIEW_COMMIT) | STEP_CHANGE(RAFT_VIEW_SNAPSHOT);
    return step->kind == STEP_START || step->kind == STEP_STOP || (step->changes & moves);
}

/* The exchanges of other nodes note what this step did with their requests. */
static void askers_inform(const struct last_steps *all, const struct raft_step *step)
{
    const struct step_names names = {.model = all->model};
    const char *id = all->model->node[step->node].id;
    if (last_steps_of(all, step->sender))
        last_exchanges_see_read(&all->node[step->sender]->exchanges, id, &step->received);
    for (const struct step_message *m = step->sent; m < step->sent + step->sents; m++) {
        const int asker = step_peer_node(&names, step, m);
        if (last_steps_of(all, asker))
            last_exchanges_see_reply(&all->node[asker]->exchanges, id, m, all->node[step->node]->appended);
    }
}

static void step_see(void *context, const struct raft_step *step)
{
    struct last_steps *all = context;
    while (all->nodes <= (size_t)step->node)
        *ARRAY_ADD(all->node, all->nodes) = NULL;
    if (!all->node[step->node])
        all->node[step->node] = xcalloc(1, sizeof(struct node_steps));

    struct node_steps *n = all->node[step->node];
    n->appended = step->after.last != n->state.last ? step->at.order : n->appended;
    n->appended_time = step->after.last != n->state.last ? step->at.time : n->appended_time;
    n->applied = step->after.applied != n->state.applied ? step->at.order : n->applied;
    n->first = n->first ? n->first : step->at.order;
    n->state = step->after;
    n->end = step->end.order > n->end.order ? step->end : n->end;
    n->sent = step->sents ? MAX(n->sent, step->sent[step->sents - 1].at.order) : n->sent;
    refusals_count(n, step);
    if (is_progress(step))
        n->progress = (struct step_progress){step->at, step->kind, step->changes, step->after};
    last_exchanges_see(&n->exchanges, step);
    askers_inform(all, step);
    follower_see_reply(n, &step->received);
    for (size_t i = 0; i < step->sents; i++)
        follower_see_sent(n, &step->sent[i]);

    if (step->kind == STEP_MESSAGE)
        received_keep(all, n, step);
    step_keep(n, step);
    recent_add(all, step);
}

static void nodes_forget(struct last_steps *all)
{
    for (size_t i = 0; i < all->nodes; i++) {
        if (!all->node[i])
            continue;
        last_exchanges_fini(&all->node[i]->exchanges);
        free(all->node[i]->follower);
        free(all->node[i]);
    }
    free(all->node);
    for (size_t i = 0; i < all->views; i++)
        free(all->members[i]);
    free(all->members);
    free(all->broken);
    *all = (struct last_steps){.until = all->until, .call = all->call, .steps = all->steps, .recent = all->recent};
}

static void pass_begin(void *context, struct raft_model *model)
{
    struct last_steps *all = context;
    const struct raft_observer steps = steps_observer(all->steps);
    steps.reset(steps.context, model);
    nodes_forget(all);
    all->model = model;
}

/* The finished model has the members at the end of the run, which the test's cleanup may have changed. */
static void members_keep(struct last_steps *all, int node)
{
    while (all->views <= (size_t)node)
        *ARRAY_ADD(all->members, all->views) = NULL;

    const struct raft_node *n = &all->model->node[node];
    const char *text = members_are_known(n, UINT64_MAX) ? members_at(&n->book, UINT64_MAX)->text : NULL;
    char **kept = &all->members[node];
    if (text && *kept && text_is(*kept, text))
        return;
    free(*kept);
    *kept = text ? xstrdup(text) : NULL;
}

/* The fact of a probe has the time of the next event, even if it came before the failing call. But a node that stops
 * there is probably stopped by the test's cleanup. */
static bool is_teardown(const struct last_steps *all, const struct raft_fact *f)
{
    const bool may_precede_call = f->process == all->call.process && f->sequence <= all->call.sequence;
    return f->time > all->until && (!may_precede_call || f->kind == RAFT_FACT_STOP);
}

static void fact_see(void *context, const struct raft_observation *seen)
{
    struct last_steps *all = context;
    if (is_teardown(all, seen->fact))
        return;

    const struct raft_observer steps = steps_observer(all->steps);
    steps.see(steps.context, seen);
    if (seen->node >= 0)
        members_keep(all, seen->node);
}

struct last_steps *last_steps_create(uint64_t until, const struct moment *moment)
{
    struct last_steps *all = xcalloc(1, sizeof *all);
    all->until = until;
    if (moment->source == MOMENT_CALL && moment->at.time <= until)
        all->call = moment->at;
    all->steps = steps_create(step_see, all);
    all->recent = xcalloc(RECENT, sizeof *all->recent);
    return all;
}

struct raft_observer last_steps_observer(struct last_steps *all)
{
    return (struct raft_observer){all, pass_begin, fact_see};
}

void last_steps_finish(struct last_steps *all, const struct raft_model *finished)
{
    if (!all)
        return;
    all->model = finished;
    steps_finish(all->steps);
    for (int i = 0; (size_t)i < all->nodes; i++) {
        if (!all->node[i])
            continue;
        all->node[i]->state = steps_state(all->steps, i);
        all->node[i]->members = all->members[i];
    }
}

void last_steps_free(struct last_steps *all)
{
    if (!all)
        return;
    nodes_forget(all);
    steps_destroy(all->steps);
    free(all->recent);
    free(all);
}

/* ---- questions ---- */

const struct node_steps *last_steps_of(const struct last_steps *all, int node)
{
    return all && (size_t)node < all->nodes ? all->node[node] : NULL;
}

const struct raft_step *last_steps_find(const struct last_steps *all, const struct raft_witness *w)
{
    const struct raft_step *around = NULL;
    size_t candidates = 0;
    for (size_t i = 0; i < all->brokens + MIN(all->count, RECENT); i++) {
        const struct raft_step *step = i < all->brokens ? &all->broken[i] : &all->recent[i - all->brokens];
        if (!step_has(step, w->node, w->order))
            continue;
        if (step_has_surely(step, w->order))
            return step;
        around = step;
        candidates++;
    }
    return candidates == 1 ? around : NULL;
}

int last_steps_leader(const struct last_steps *all, int node)
{
    int leader = -1;
    for (int i = 0; (size_t)i < all->nodes; i++) {
        const struct node_steps *n = all->node[i];
        const bool is_peer = n && all->model->node[i].cluster == all->model->node[node].cluster;
        if (!is_peer || n->state.role != RAFT_VIEW_IS_LEADER)
            continue;
        if (leader < 0 || n->state.term > all->node[leader]->state.term)
            leader = i;
    }
    return leader;
}

static const struct follower_progress *last_steps_progress(const struct last_steps *all, int leader, int node)
{
    const struct node_steps *n = last_steps_of(all, leader);
    const struct follower_progress *f = n ? follower_find(n, all->model->node[node].id) : NULL;
    return f && f->term == n->state.term ? f : NULL;
}

int last_steps_latest(const struct last_steps *all, uint32_t process)
{
    int latest = -1;
    for (int i = 0; all && (size_t)i < all->nodes; i++) {
        const struct node_steps *n = all->node[i];
        if (!n || (process && n->end.process != process))
            continue;
        if (latest < 0 || n->end.order > all->node[latest]->end.order)
            latest = i;
    }
    return latest;
}

uint64_t last_steps_end(const struct last_steps *all)
{
    const struct node_steps *latest = last_steps_of(all, last_steps_latest(all, 0));
    return all->until == UINT64_MAX && latest ? latest->end.time : all->until;
}

/* The leader was ahead some messages ago, and the node has not moved since. */
static bool stays_behind(const struct last_steps *all, int node)
{
    const struct node_steps *n = all->node[node];
    const struct follower_progress *f = last_steps_progress(all, last_steps_leader(all, node), node);
    if (!f)
        return false;
    const struct follower_chance *then = f->chance;
    const bool lacks_entries = n->state.last < then->last && f->acknowledged < then->last;
    const bool lacks_applies = n->state.applied && n->state.applied < then->applied;
    return (lacks_entries && n->appended < then->order) || (lacks_applies && n->applied < then->order);
}

/* A leader may also stop sending to a member that lacks entries. */
static bool is_left_behind(const struct last_steps *all, int node, uint64_t end)
{
    const int leader = last_steps_leader(all, node);
    const struct node_steps *n = all->node[node], *l = last_steps_of(all, leader);
    if (!l || n->state.last >= l->state.last)
        return false;
    if (n->refusals)
        return true;

    const struct raft_members *members = members_at(&all->model->node[leader].book, UINT64_MAX);
    const bool is_member = !members || members_has(members->text, all->model->node[node].id);
    return is_member && n->state.last && MAX(n->appended_time, l->appended_time) + STALL_BRIEF < end;
}

/* If DRD does not know when the test failed, the last steps are those of its cleanup. */
static bool has_run_until(const struct last_steps *all, int node, uint64_t end)
{
    const struct node_steps *n = all->node[node];
    if (!n->state.is_stopped && stall_node_process(all->model, node, end))
        return true;
    const struct follower_progress *f = last_steps_progress(all, last_steps_leader(all, node), node);
    return n->end.time + STALL_SHORTEST > end && (!f || f->chance->order < n->received.at.order);
}

/* A test program leaves the clusters of its earlier tests behind, so only the cluster with the last step counts. */
int last_steps_straggler(const struct last_steps *all)
{
    const int latest = last_steps_latest(all, 0);
    int behind = -1;
    for (int i = 0; latest >= 0 && (size_t)i < all->nodes; i++) {
        const struct node_steps *n = all->node[i];
        if (!n || all->model->node[i].cluster != all->model->node[latest].cluster)
            continue;
        if (!has_run_until(all, i, all->node[latest]->end.time))
            continue;
        if (n->refusals >= LAST_STEPS_CHANCES)
            return i;
        const uint64_t end = all->until == UINT64_MAX || n->state.is_stopped ? n->end.time : all->until;
        if ((behind < 0 || n->refusals) && (stays_behind(all, i) || is_left_behind(all, i, end)))
            behind = i;
    }
    return behind;
}

const struct raft_step *last_steps_in_hand(const struct last_steps *all, uint32_t process)
{
    const struct node_steps *last = NULL;
    uint64_t sent = 0;
    for (size_t i = 0; all && i < all->nodes; i++) {
        const struct node_steps *n = all->node[i];
        if (!n || n->end.process != process)
            continue;
        sent = n->sent > sent ? n->sent : sent;
        if (n->received.at.process == process && (!last || n->received.at.order > last->received.at.order))
            last = n;
    }
    const bool is_last = last && sent < last->received.at.order && !last->state.is_stopped;
    return is_last ? &last->received : NULL;
}
