/* Raft's messages show which node fell silent. This file asks what that node was doing instead. */
#include <string.h>
#include <sys/param.h>

#include "reasons/activity_reasons.h"
#include "stall/stall_inquiry.h"

#define BEFORE_ONSET (3 * PROGRESS_SECOND / 2) /* a program may start this long before it has an effect */
#define AFTER_ONSET (3 * PROGRESS_SECOND / 2)  /* and heartbeats may be this far apart */
#define CATCHING_UP (PROGRESS_SECOND / 50)

struct examined {
    const char *name[ROSTER_MOST];
    size_t count;
    bool has_answer; /* some node was not idle */
};

/* When the node last answered a leader, or spoke as one. 0: it never did. */
static uint64_t last_contact(const struct stall_inquiry *q, const char *name)
{
    const size_t cluster = q->stall->period.cluster;
    const struct progress_cluster *c = q->progress ? &q->progress->cluster[cluster] : NULL;
    for (size_t i = 0; c && i < c->members; i++) {
        if (!strcmp(stall_model_node(q, c->member[i].node)->name, name))
            return c->member[i].answered;
    }
    return 0;
}

static size_t line_end(const struct reasons *all, size_t index)
{
    do
        index++;
    while (index < all->count && all->item[index].continues);
    return index;
}

static void examine(const struct stall_inquiry *q, const char *name, struct stall_window w, size_t explains,
                    struct examined *out)
{
    struct reasons *cause = &q->stall->cause;
    const size_t first = cause->count;
    const struct activity_period period = {w.from, w.to, MIN(last_contact(q, name), MAX(w.from, 1))};
    if (activity_follow(cause, q->incidents, name, period, explains))
        out->has_answer = true;
    else if (out->count < ROSTER_MOST)
        out->name[out->count++] = name;
    if (explains)
        reasons_move(cause, first, line_end(cause, explains - 1));
}

/* Many transports send nothing until the receiver has answered a handshake. */
static void examine_receiver(const struct stall_inquiry *q, size_t index, struct stall_window w, struct examined *out)
{
    struct examined receiver = {.count = 0};
    examine(q, q->stall->cause.item[index].peer, w, index + 1, &receiver);
    out->has_answer |= receiver.has_answer;
}

/* If no message can be read, any node may be the silent one. */
static void examine_all(const struct stall_inquiry *q, struct stall_window w, struct examined *out)
{
    for (size_t n = 0; n < q->model->nodes; n++) {
        const bool is_ours = stall_model_node(q, n)->cluster == q->stall->period.cluster;
        if (is_ours && stall_node_process(q->model, (int)n, stall_window_middle(w)))
            examine(q, stall_name(q, (int)n), w, 0, out);
    }
}

static bool names_no_node(const struct reason *r)
{
    return r->kind == REASON_UNKNOWN || r->kind == REASON_NO_TERM_RAISED || r->kind == REASON_MAJORITY_IDLE;
}

/* That a majority is running says nothing once it is known what held its nodes up. */
static void hide_guesses(struct reasons *cause)
{
    for (struct reason *r = cause->item; r < cause->item + cause->count; r++) {
        const bool is_idle = r->kind == REASON_MAJORITY_IDLE || r->kind == REASON_MAJORITY_SILENT;
        r->is_hidden |= is_idle || r->kind == REASON_NO_CANDIDACY || r->kind == REASON_LEADER_BUSY;
        if (r->kind == REASON_UNKNOWN)
            r->kind = REASON_UNREAD;
    }
}

/* A node that has worked was not stopped by a program that ran before its start. */
static void add_suspects(const struct stall_inquiry *q, const struct examined *idle, struct stall_window w)
{
    uint64_t onset = INCIDENT_NEVER;
    uint64_t started = INCIDENT_NEVER;
    for (size_t i = 0; i < idle->count; i++) {
        const uint64_t contact = last_contact(q, idle->name[i]);
        if (contact)
            onset = MIN(onset, MIN(contact, w.from));
        const struct incident *start = incidents_next(q->incidents, NULL, INCIDENT_START, idle->name[i]);
        started = MIN(started, start ? start->at.time : 0);
    }
    if (onset == INCIDENT_NEVER)
        return;
    const uint64_t from = MAX(started, onset - MIN(onset, BEFORE_ONSET));
    activity_add_suspects(&q->stall->cause, q->incidents, from, onset + AFTER_ONSET);
}

/* The time without events that takes up most of the window or leads into it, in the process of a node that shares one.
 * NULL: none. */
static const struct incident *stillness_find(const struct stall_inquiry *q, int node, struct stall_window w)
{
    const struct raft_process *own = node >= 0 ? stall_node_process(q->model, node, stall_window_middle(w)) : NULL;
    const struct store_process *p = own ? store_process_find(q->process, q->processes, own->number) : NULL;
    if (!p || !strcmp(p->node, stall_name(q, node)))
        return NULL;

    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_STILL, p->node));) {
        const uint64_t from = MAX(i->at.time, w.from);
        const uint64_t to = MIN(i->until, w.to);
        /* A node that runs again may read a queued heartbeat before it sees that its timer has expired. */
        const bool has_just_ended = i->until <= w.from && w.to - i->until <= CATCHING_UP;
        if (has_just_ended || (to > from && 2 * (to - from) >= w.to - w.from))
            return i;
    }
    return NULL;
}

/* No single node is to blame if all of them stood still together. */
static bool add_stillness(const struct stall_inquiry *q, struct stall_window w)
{
    const struct incident *still = stillness_find(q, q->stall->period.reign.leader, w);
    if (!still || !q->stall->period.reign.term)
        return false;

    struct reasons *cause = &q->stall->cause;
    for (struct reason *r = cause->item; r < cause->item + cause->count; r++)
        r->is_hidden |= reason_silent_node(r) != NULL;
    hide_guesses(cause);

    stall_add(q, REASON_STOOD_STILL, .at = still->at, .node = still->process->node, .from = still->at.time,
              .duration = still->until - still->at.time);
    return true;
}

void stall_follow(const struct stall_inquiry *q, struct stall_window w)
{
    struct reasons *cause = &q->stall->cause;
    struct examined examined = {.count = 0};
    if (add_stillness(q, w))
        return;
    for (size_t i = 0; i < cause->count; i++) {
        const char *silent = reason_silent_node(&cause->item[i]);
        if (cause->item[i].is_hidden)
            continue;
        if (silent)
            examine(q, silent, w, i + 1, &examined);
        else if (names_no_node(&cause->item[i]))
            examine_all(q, w, &examined);
        if (cause->item[i].kind == REASON_NOT_SENT)
            examine_receiver(q, i, w, &examined);
    }
    if (examined.has_answer) {
        hide_guesses(cause);
        return;
    }

    /* A node inside a test program has no system calls of its own. */
    if (!examined.count || !incidents_next(q->incidents, NULL, INCIDENT_START, examined.name[0]))
        return;
    add_suspects(q, &examined, w);
}
