/* Reasons why a node got nothing from a member: an obstacle, or else how far its messages got. */
#include <errno.h>
#include <string.h>

#include "raft/dialect.h"
#include "reasons/activity_reasons.h"
#include "stall/stall_inquiry.h"
#include "trace/numbers.h"

#define CLOCK_SLACK (PROGRESS_SECOND / 100) /* the time of an event may be a few ms old */
#define LOG_DELAY (PROGRESS_SECOND / 2)     /* from a connection to the line that reports its failure */

/* Several members may lead to one incident. */
static void add_once(const struct stall_inquiry *q, struct reason r)
{
    r.is_hidden = reasons_report(&q->stall->cause, r.source);
    reasons_add(&q->stall->cause, r);
}

static struct reason failed_connects(enum reason_kind kind, const struct incident *i)
{
    return (struct reason){.kind = kind,
                           .at = i->at,
                           .node = i->process->node,
                           .count = i->count,
                           .text = i->text,
                           .error = (uint64_t)i->error,
                           .source = i};
}

/* ---- the way to a member ---- */

static void add_partition(const struct stall_inquiry *q, const struct stall_obstacle *o)
{
    const struct incident *i = o->incident;
    char first[FAULT_NAME] = "";
    const char *rest = i->text;
    fault_next_name(&rest, first, sizeof first);

    struct reason r = {.kind = REASON_ISOLATED, .at = i->at, .node = first, .from = i->at.time, .is_injected = true};
    r.until = o->until < q->incidents->end ? o->until : 0;
    if (i->fault == FAULT_CUT_ONE_WAY) {
        r.kind = REASON_CUT_ONE_WAY;
        r.peer = rest + strspn(rest, " ");
    } else if (strchr(i->text, ' ')) {
        r.node = o->member.name;
        r.peer = stall_name(q, o->viewer);
    } else { /* one fault isolates it from all members */
        r.source = i;
    }
    add_once(q, r);
}

static void add_not_listening(const struct stall_inquiry *q, const struct stall_obstacle *o)
{
    const struct store_process *before = o->incident->other;
    const uint64_t closed = stall_listener_closed(q, o->incident->text, o->incident->last.time);
    const struct raft_process *now = stall_node_process(q->model, o->member.node, o->incident->last.time);
    if (closed)
        stall_add_more(q, REASON_LISTENER_CLOSED, .node = o->member.name, .from = closed);
    else if (!now) /* It has no later event, so it may be dead. */
        stall_add_more(q, REASON_ADDRESS_OWNER, .node = o->member.name);
    else if (before && !strcmp(before->node, o->member.name) && before->incarnation < now->incarnation)
        stall_add_more(q, REASON_NOT_LISTENING_AGAIN, .node = o->member.name, .from = now->start);
    else
        stall_add_more(q, REASON_NOT_LISTENING, .node = o->member.name);
}

static void add_connect(const struct stall_inquiry *q, const struct stall_obstacle *o)
{
    struct reason r = failed_connects(o->listen ? REASON_MOVED : REASON_CONNECT_FAILED, o->incident);
    if (o->listen) {
        r.peer = o->member.name;
        r.detail = o->listen->text;
    }
    add_once(q, r);
    if (o->listen || o->member.identity == IDENTITY_UNRECORDED)
        return;

    if (o->member.identity == IDENTITY_NOBODY)
        stall_add_more(q, REASON_NO_LISTENER);
    else if (o->incident->error == ECONNREFUSED && !o->is_listening)
        add_not_listening(q, o);
    else
        stall_add_more(q, REASON_ADDRESS_OWNER, .node = o->member.name);
}

static void add_http(const struct stall_inquiry *q, const struct incident *i)
{
    add_once(q, (struct reason){.kind = REASON_HTTP_ERROR,
                                .at = i->at,
                                .node = i->process->node,
                                .peer = i->other->node,
                                .count = i->count,
                                .status = (uint64_t)i->status,
                                .text = i->text,
                                .source = i});
}

/* ---- identities ---- */

static bool is_member(const struct stall_inquiry *q, const char *name)
{
    for (size_t i = 0; i < q->model->nodes; i++) {
        if (stall_model_node(q, i)->speaks && raft_node_has_name(q->model, i, name))
            return true;
    }
    return false;
}

/* A server that runs the same program as the viewer and never spoke Raft may be the member that is missing. */
static void add_absent_servers(const struct stall_inquiry *q, int viewer)
{
    const struct store_process *own =
        store_process_find(q->process, q->processes, stall_model_node(q, viewer)->process);
    for (size_t n = 0; own && own->exe && n < q->processes; n++) {
        const struct store_process *p = &q->process[n];
        const bool is_like_viewer = p->exe && !strcmp(p->exe, own->exe) && !store_process_is_helper(p);
        const bool is_first_life = p->incarnation <= 1 && p->start <= q->evidence->to;
        if (is_like_viewer && is_first_life && !is_member(q, p->node) && !reasons_report(&q->stall->cause, p))
            stall_add(q, REASON_ABSENT, .node = p->node, .source = p);
    }
}

void stall_add_dead_address(const struct stall_inquiry *q, int viewer)
{
    const char *name = stall_name(q, viewer);
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_CALL_FAILED, name));) {
        const bool is_dead = i->call == SYS_connect && strchr(i->text, ':') && i->until > q->evidence->to &&
                             (!i->other || !is_member(q, i->other->node));
        if (is_dead && i->last.time >= q->evidence->from && !reasons_report(&q->stall->cause, i)) {
            add_once(q, failed_connects(REASON_DEAD_ADDRESS, i));
            return;
        }
    }
}

static void add_former_id(const struct stall_inquiry *q, const struct stall_obstacle *o)
{
    const char *new_id = stall_evidence_node(q->evidence, o->member.node)->id;
    const struct stall_member owner = stall_member_of_id(q, new_id);
    const bool is_shared = owner.node >= 0 && strcmp(owner.name, o->member.name) != 0;
    stall_add(q, REASON_FORMER_ID, .node = o->member.name, .text = o->member.id, .detail = new_id,
              .peer = is_shared ? owner.name : NULL);
}

static void add_other_cluster(const struct stall_inquiry *q, const struct stall_obstacle *o)
{
    stall_add(q, REASON_OTHER_CLUSTER, .node = o->member.name, .peer = stall_name(q, o->viewer),
              .text = q->model->cluster[stall_model_node(q, o->member.node)->cluster].id,
              .detail = q->model->cluster[q->evidence->cluster].id);
    if (o->incident)
        add_http(q, o->incident);
}

static void add_unsynced(const struct stall_inquiry *q, const struct stall_obstacle *o)
{
    const struct flow_at at = stall_evidence_node(q->evidence, o->member.node)->unsynced;
    stall_add(q, REASON_UNSYNCED, .at = at, .node = o->member.name, .from = at.time);
    activity_add_disk_fault(&q->stall->cause, q->incidents, o->member.name, at.time);
}

static void add_activity(const struct stall_inquiry *q, const struct stall_obstacle *o)
{
    if (o->stop)
        stall_add(q, REASON_SHUT_DOWN, .node = o->member.name, .from = o->stop->time, .is_injected = true);
    else
        activity_add(&q->stall->cause, q->incidents, &(struct activity){o->state, o->member.name, o->incident});
}

enum reason_shape stall_add_obstacle(const struct stall_inquiry *q, const struct stall_obstacle *o)
{
    const size_t first = q->stall->cause.count;
    switch (o->kind) {
    case OBSTACLE_NONE: break;
    case OBSTACLE_ACTIVITY: add_activity(q, o); break;
    case OBSTACLE_PARTITION: add_partition(q, o); break;
    case OBSTACLE_FORMER_ID: add_former_id(q, o); break;
    case OBSTACLE_OTHER_CLUSTER: add_other_cluster(q, o); break;
    case OBSTACLE_CONNECT: add_connect(q, o); break;
    case OBSTACLE_HTTP: add_http(q, o->incident); break;
    case OBSTACLE_UNSYNCED: add_unsynced(q, o); break;
    case OBSTACLE_NO_NODE:
        stall_add(q, REASON_NO_NODE, .text = o->member.id);
        stall_add_dead_address(q, o->viewer);
        add_absent_servers(q, o->viewer);
        break;
    }
    return reasons_shape(&q->stall->cause, first);
}

/* ---- silence ---- */

/* The repeated error line of the accepting server that follows the last of these connections most closely. */
static const struct incident *line_after(const struct stall_inquiry *q, const struct incident *connected)
{
    const struct incident *best = NULL;
    for (const struct incident *i = NULL;
         (i = incidents_next(q->incidents, i, INCIDENT_LOG_LINE, connected->other->node));) {
        const bool follows =
            i->last.time + CLOCK_SLACK >= connected->last.time && i->last.time <= connected->last.time + LOG_DELAY;
        if (follows && i->count >= STALL_REPEATS && (!best || i->last.time < best->last.time))
            best = i;
    }
    return best;
}

bool stall_add_reconnects(const struct stall_inquiry *q, int node, int other)
{
    const struct incident *i = stall_reconnects(q, node, other);
    if (!i)
        return false;
    add_once(q, (struct reason){.kind = REASON_RECONNECTS,
                                .at = i->last,
                                .node = i->process->node,
                                .peer = i->other->node,
                                .text = i->text,
                                .count = i->count,
                                .source = i});

    const struct incident *line = line_after(q, i);
    if (line)
        add_once(q, (struct reason){.kind = REASON_MEANWHILE,
                                    .explains = q->stall->cause.count,
                                    .at = line->last,
                                    .node = line->process->node,
                                    .text = line->text,
                                    .count = line->count,
                                    .source = line});
    return true;
}

static const char *request_name(enum stall_traffic request, uint64_t count)
{
    if (request != TRAFFIC_VOTE_REQUEST)
        return "AppendEntries";
    return count > 1 ? "vote requests" : "vote request";
}

static void add_ignored(const struct stall_inquiry *q, int viewer, const struct stall_member *m,
                        enum stall_traffic request)
{
    const char *id = stall_evidence_node(q->evidence, viewer)->id;
    const struct stall_tally *received = &stall_evidence_link(q->evidence, m->node, id)->received[request];
    const struct stall_node *state = stall_evidence_node(q->evidence, m->node);
    const uint64_t term = stall_evidence_link(q->evidence, viewer, m->id)->sent[request].term;
    /* If connections do not last, TLS or HTTP may have rejected the bytes before Raft got them. */
    const bool may_be_rejected = stall_reconnects(q, viewer, m->node) != NULL;
    stall_add(q, may_be_rejected ? REASON_UNANSWERED : REASON_IGNORED, .at = received->last, .node = m->name,
              .peer = stall_name(q, viewer), .count = received->count, .text = request_name(request, received->count));
    if (state->members && !members_has(state->members, id))
        stall_add_more(q, REASON_SENDER_UNKNOWN, .node = stall_name(q, viewer), .peer = m->name);
    else if (state->term > term && !may_be_rejected)
        stall_add_more(q, REASON_SENDER_STALE, .node = m->name, .peer = stall_name(q, viewer), .term = state->term,
                       .other_term = term);
}

bool stall_add_unasked(const struct stall_inquiry *q, int leader, const struct stall_member *m, uint64_t since)
{
    const struct stall_evidence *e = q->evidence;
    if (!raft_dialect_of(q->model->cluster[e->cluster].protocol)->followers_pull || m->node < 0)
        return false;
    const struct stall_link *link = stall_evidence_link(e, leader, m->id);
    const struct flow_at read = link->received[TRAFFIC_ANSWER].last;
    if (read.time > since || read.time > link->sent[TRAFFIC_HEARTBEAT].last.time)
        return false; /* It is the leader's turn. */

    const struct stall_link *back = stall_evidence_link(e, m->node, stall_evidence_node(e, leader)->id);
    const struct stall_tally *asked = &back->sent[TRAFFIC_ANSWER];
    if (asked->count > link->received[TRAFFIC_ANSWER].count && asked->last.time > read.time)
        stall_add(q, REASON_FETCH_UNREAD, .at = asked->last, .node = m->name, .peer = stall_name(q, leader),
                  .from = asked->last.time);
    else
        stall_add(q, REASON_FETCH_UNSENT, .at = asked->last, .node = m->name, .peer = stall_name(q, leader));
    return true;
}

enum reason_shape stall_add_silence(const struct stall_inquiry *q, int viewer, const struct stall_member *m,
                                    enum stall_traffic request)
{
    const struct stall_evidence *e = q->evidence;
    const struct stall_tally *sent = &stall_evidence_link(e, viewer, m->id)->sent[request];
    const struct stall_link *back = stall_evidence_link(e, m->node, stall_evidence_node(e, viewer)->id);
    const struct stall_tally *answers =
        &back->sent[request == TRAFFIC_VOTE_REQUEST ? TRAFFIC_VOTE_RESULT : TRAFFIC_ANSWER];
    const struct stall_stray *stray = stall_evidence_stray(e, m->id);
    const struct store_process *receiver =
        stray ? store_process_find(q->process, q->processes, stray->at.process) : NULL;
    const char *from = stall_name(q, viewer);
    const size_t first = q->stall->cause.count;

    if (receiver && strcmp(receiver->node, m->name) != 0) {
        stall_add(q, REASON_MISDELIVERED, .at = stray->at, .node = m->name, .peer = receiver->node);
    } else if (!sent->count) {
        stall_add(q, REASON_NOT_SENT, .node = from, .peer = m->name, .text = request_name(request, 0));
        stall_add_dead_address(q, viewer);
    } else if (m->identity == IDENTITY_UNRECORDED || !back->received[request].count) {
        stall_add(q, m->identity == IDENTITY_UNRECORDED ? REASON_NO_ANSWER : REASON_NOT_READ, .at = sent->last,
                  .node = from, .peer = m->name, .count = sent->count, .text = request_name(request, sent->count));
        stall_add_reconnects(q, viewer, m->node);
    } else if (answers->count) {
        stall_add(q, REASON_ANSWER_LOST, .at = answers->last, .node = m->name, .peer = from, .count = answers->count);
    } else {
        add_ignored(q, viewer, m, request);
        stall_add_reconnects(q, viewer, m->node);
    }
    return reasons_shape(&q->stall->cause, first);
}
