#include "steps/step_timer.h"

#include <assert.h>
#include <stdlib.h>

#include "steps/timer_watch.h"
#include "util/alloc.h"

#define HAS(changes, kind) (((changes) & STEP_CHANGE(RAFT_VIEW_##kind)) != 0)

struct timed_process {
    uint32_t number;
    int node; /* -1: none so far */
    struct timer_watch *watch;
};

/* One life of a node. */
struct timed_node {
    uint32_t incarnation;
    bool leads, is_stopped;
    uint64_t term;
    bool reads_leaders; /* A leader's message to it was decoded. */
    uint64_t heard;     /* when it last heard from a leader that was not stale; 0: never */
    uint64_t offered;   /* when bytes came from the leader of a later term; 0: none did */
    enum step_restart restart;
    uint64_t restarted;
};

/* ---- events ---- */

void step_timers_event(struct step_timers *all, const struct trace_event *event)
{
    if (!event->process)
        return;
    if (!all->running || all->running->number != event->process)
        all->running = map_get(&all->processes, event->process);
    if (!all->running) {
        const struct timed_process p = {event->process, -1, timer_watch_create()};
        const struct flow_at start = flow_at(event);
        timer_watch_restart(p.watch, &start);
        all->running = xmemdup(&p, sizeof p);
        map_put(&all->processes, event->process, all->running);
    }
    timer_watch_see(all->running->watch, event);
    if (timer_is_draw(event) && timer_watch_draws_again(all->running->watch))
        map_put(&all->drawing, event->process, all);
    if (event->code == TRACE_END) { /* A test's script may start thousands of processes. */
        timer_watch_destroy(all->running->watch);
        free(map_remove(&all->processes, event->process));
        all->running = NULL;
    }
}

/* If the messages cannot be decoded, any bytes from a leader count. */
void step_timers_arrival(struct step_timers *all, const struct flow_at *at, uint32_t sender)
{
    const struct timed_process *to = map_get(&all->processes, at->process);
    if (!to || to->node < 0 || all->node[to->node].reads_leaders || all->node[to->node].leads)
        return;
    const struct timed_process *from = map_get(&all->processes, sender);
    if (!from || from->node < 0 || !all->node[from->node].leads)
        return;

    struct timed_node *n = &all->node[to->node];
    all->shows_hearing = true;
    /* Bytes from a later term's leader may be its RequestVote. They count once the node has adopted that term. */
    if (all->node[from->node].term > n->term)
        n->offered = at->time;
    if (all->node[from->node].term != n->term)
        return;
    n->restart = STEP_RESTART_LEADER;
    n->restarted = n->heard = at->time;
    timer_watch_restart(to->watch, at);
}

/* ---- facts ---- */

static bool is_replication(enum raft_type type)
{
    return type == RAFT_APPEND_ENTRIES || type == RAFT_INSTALL_SNAPSHOT;
}

/* A RequestVote without a new candidacy has waited in a queue, or is a retry. */
static bool starts_election(const struct raft_step *step)
{
    const bool asks_pre_votes = step->sents && step->sent->type == RAFT_REQUEST_VOTE && step->sent->pre_vote;
    const bool is_late = asks_pre_votes && step->after.role == RAFT_VIEW_IS_LEADER; /* It has won meanwhile. */
    return step->kind == STEP_TIMER && (HAS(step->changes, CANDIDATE) || (asks_pre_votes && !is_late));
}

/* A leader sends heartbeats, repeats entries, or finds that it has lost its quorum. */
static bool is_leaders_routine(const struct raft_step *step)
{
    const bool has_no_input = step->kind == STEP_TIMER || step->kind == STEP_OTHER;
    if (!has_no_input || step->before.role != RAFT_VIEW_IS_LEADER || step->after.term != step->before.term)
        return false;
    return HAS(step->changes, FOLLOWER) || (step->sents && is_replication(step->sent->type));
}

/* Figure 2 of the paper lists when an election timer restarts. Many programs also restart it in each new term. */
static enum step_restart restart_of(const struct raft_fact *f, const struct raft_step *step, unsigned changes)
{
    if (!step || step->kind == STEP_START)
        return STEP_RESTART_NONE;
    if (is_replication(step->received.type) && step->received.term >= step->before.term)
        return f->kind == RAFT_FACT_RECEIVED ? STEP_RESTART_LEADER : STEP_RESTART_NONE;
    if (HAS(changes, LEADER))
        return STEP_RESTART_ELECTED;
    if (HAS(changes, CANDIDATE) || starts_election(step))
        return STEP_RESTART_ELECTION;
    if (HAS(changes, VOTE))
        return STEP_RESTART_VOTE;
    const bool steps_down = HAS(changes, FOLLOWER) && step->before.role == RAFT_VIEW_IS_LEADER;
    return steps_down ? STEP_RESTART_STEP_DOWN : STEP_RESTART_NONE;
}

static uint64_t time_since(uint64_t then, uint64_t now)
{
    return then && now > then ? now - then : 0;
}

static void timer_take(const struct step_timers *all, const struct timed_node *n, struct timer_watch *watch,
                       struct raft_step *step)
{
    struct step_timer *t = &step->timer;
    /* A run may not show what a follower hears, as when its messages pass through memory. */
    const bool may_follow = step->before.term && step->before.role != RAFT_VIEW_IS_CANDIDATE;
    const bool may_have_heard = !all->shows_hearing && all->has_leader && may_follow;
    t->silence = time_since(n->heard, step->at.time);
    if (!may_have_heard) {
        t->waited = time_since(n->restarted, step->at.time);
        t->restart = t->waited ? n->restart : STEP_RESTART_NONE;
    }
    if (!watch)
        return;

    const struct flow_at at = {step->at.process, step->at.sequence, step->at.time, step->at.thread};
    const struct timer_reading r = timer_watch_read(watch, &at);
    const struct timer_setting *s = r.expired.sequence ? &r.expired : &r.pending;
    t->has_timed_out = r.has_timed_out || r.expired.sequence;
    t->last_draw = r.restart_draw;
    t->setting = (struct step_timer_setting){s->length, s->sequence, s->draw.sequence, .code = s->code};
    if (s == &r.pending && s->sequence)
        t->setting.left = s->due - at.time;
}

/* 0: it is not known. A node that shares its process may have been created at any time. */
static uint64_t start_time(const struct raft_observation *seen)
{
    const struct raft_model *m = seen->model;
    const struct raft_fact *f = seen->fact;
    if (raft_shared_is(&m->shared, f->process))
        return f->kind == RAFT_FACT_START || f->kind == RAFT_FACT_NODE ? f->time : 0;
    if (f->kind == RAFT_FACT_START)
        return f->time;
    for (size_t i = 0; i < m->processes; i++) {
        if (m->process[i].number == f->process)
            return m->process[i].start;
    }
    return 0;
}

static struct timed_node *node_of(struct step_timers *all, const struct raft_observation *seen)
{
    assert(seen->node >= 0);
    while (all->nodes <= (size_t)seen->node)
        *ARRAY_ADD(all->node, all->nodes) = (struct timed_node){0};
    struct timed_node *n = &all->node[seen->node];
    const uint32_t incarnation = seen->model->node[seen->node].incarnation;
    const bool starts = seen->fact->kind == RAFT_FACT_START;
    if (n->incarnation != incarnation || (starts && n->is_stopped))
        *n = (struct timed_node){incarnation, .restart = STEP_RESTART_START, .restarted = start_time(seen)};
    return n;
}

void step_timers_fact(struct step_timers *all, const struct raft_observation *seen, struct raft_step *step,
                      unsigned changes, const struct step_state *now)
{
    const struct raft_fact *f = seen->fact;
    struct timed_node *n = node_of(all, seen);
    /* If nodes share a process, a timer may belong to any of them. */
    struct timed_process *p =
        raft_shared_is(&seen->model->shared, f->process) ? NULL : map_get(&all->processes, f->process);
    const bool begins = step && step->at.order == seen->model->facts;
    if (begins && (!step->received.type || step->received.type == RAFT_REQUEST_VOTE))
        timer_take(all, n, p ? p->watch : NULL, step);

    if (n->offered && now->term > n->term) {
        if (!n->reads_leaders && !(step && step->received.type)) {
            n->restart = STEP_RESTART_LEADER;
            n->restarted = n->heard = n->offered;
        }
        n->offered = 0;
    }
    n->leads = now->role == RAFT_VIEW_IS_LEADER;
    n->term = now->term;
    n->is_stopped = now->is_stopped;
    all->has_leader |= n->leads;
    if (f->kind == RAFT_FACT_RECEIVED && is_replication(f->message->type)) {
        n->reads_leaders = all->shows_hearing = true;
        if (f->message->term >= now->term)
            n->heard = f->time;
    }
    const enum step_restart restart = restart_of(f, step, changes);
    if (step && restart) {
        n->restart = restart;
        n->restarted = step->at.time;
    }
    if (!p)
        return;

    p->node = seen->node;
    /* The later facts of a step may come from other threads, or after further waits. */
    const bool restarts = (restart && (begins || changes)) || HAS(changes, FOLLOWER) || f->kind == RAFT_FACT_NODE;
    if (restarts || (begins && is_leaders_routine(step)))
        timer_watch_restart(p->watch, &(struct flow_at){f->process, f->sequence, f->time, f->thread});
}

/* ---- the end of a step ---- */

static enum step_timer_kind kind_of(const struct raft_step *step)
{
    if (starts_election(step))
        return STEP_TIMER_ELECTION;
    if (is_leaders_routine(step))
        return step->timer.has_timed_out ? STEP_TIMER_LEADER : STEP_TIMER_NONE;
    const bool may_be_asked = step->kind == STEP_OTHER || step->received.type == RAFT_REQUEST_VOTE;
    const bool follows = step->before.role != RAFT_VIEW_IS_LEADER && step->after.role == RAFT_VIEW_IS_FOLLOWER;
    return may_be_asked && follows && step->after.term > step->before.term ? STEP_TIMER_OVERTAKEN : STEP_TIMER_NONE;
}

void step_timer_finish(const struct step_timers *all, struct raft_step *step)
{
    struct step_timer *t = &step->timer;
    t->kind = kind_of(step);
    if ((t->kind == STEP_TIMER_OVERTAKEN) != (t->setting.left != 0))
        t->setting = (struct step_timer_setting){0};
    if (t->kind == STEP_TIMER_OVERTAKEN)
        t->has_timed_out = false;
    if (t->setting.length || !t->has_timed_out)
        t->last_draw = 0;
    if (!map_get(&all->drawing, step->at.process))
        t->last_draw = t->setting.drawn = 0;

    const bool skips_terms = step->before.term && step->after.term > step->before.term + 1;
    if (t->kind == STEP_TIMER_ELECTION && skips_terms) { /* Its elections in between were not seen. */
        const enum step_restart restart = t->restart == STEP_RESTART_ELECTION ? STEP_RESTART_NONE : t->restart;
        *t = (struct step_timer){t->kind, .restart = restart, .waited = restart ? t->waited : 0, .silence = t->silence};
    }
    if (t->kind == STEP_TIMER_LEADER)
        *t = (struct step_timer){t->kind, .has_timed_out = true, .setting = t->setting};
    if (t->kind == STEP_TIMER_NONE)
        *t = (struct step_timer){0};
}

void step_timers_fini(struct step_timers *all)
{
    for (size_t i = 0; i < all->processes.capacity; i++) {
        const struct timed_process *p = all->processes.slot[i].value;
        if (p)
            timer_watch_destroy(p->watch);
    }
    map_free(&all->processes);
    map_fini(&all->drawing);
    free(all->node);
}
