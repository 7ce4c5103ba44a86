/* Why a node got nothing from a member, by the incidents of the run. */
#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "explain/stall_inquiry.h"
#include "trace/numbers.h"
#include "util/text.h"

#define SYNC_LONG (PROGRESS_SECOND / 2)
#define RECONNECTS 5 /* more than a pool of connections needs */

static const struct {
    const char *shape;
    bool blocks;
} obstacles[OBSTACLE_KINDS] = {
    [OBSTACLE_NONE] = {"none", false},          [OBSTACLE_DOWN] = {"down", true},
    [OBSTACLE_PAUSED] = {"paused", true},       [OBSTACLE_DESCRIPTORS] = {"descriptors", true},
    [OBSTACLE_PARTITION] = {"partition", true}, [OBSTACLE_FORMER_ID] = {"former id", true},
    [OBSTACLE_NO_NODE] = {"no node", true},     [OBSTACLE_OTHER_CLUSTER] = {"other cluster", true},
    [OBSTACLE_BIND] = {"bind", true},           [OBSTACLE_MOVED] = {"address", true},
    [OBSTACLE_CONNECT] = {"connect", true},     [OBSTACLE_HTTP] = {"http", false},
    [OBSTACLE_WRITE] = {"write", false},        [OBSTACLE_SYNC] = {"sync", false},
    [OBSTACLE_UNSYNCED] = {"sync", false},
};

const char *stall_obstacle_shape(const struct stall_obstacle *o)
{
    return obstacles[o->kind].shape;
}

bool stall_obstacle_blocks(const struct stall_obstacle *o)
{
    return obstacles[o->kind].blocks;
}

bool stall_obstacle_is_disk(const struct stall_obstacle *o)
{
    return o->kind == OBSTACLE_WRITE || o->kind == OBSTACLE_SYNC || o->kind == OBSTACLE_UNSYNCED;
}

static bool found(struct stall_obstacle *o, enum obstacle_kind kind, const struct incident *incident)
{
    o->kind = kind;
    o->incident = incident;
    o->until = incident ? incident->until : INCIDENT_NEVER;
    return true;
}

/* Whether a folded record has occurrences on both sides of the window, or in it. */
static bool touches(const struct incident *i, struct stall_window w)
{
    return i->at.time <= w.to && i->last.time >= w.from;
}

/* ---- the member itself ---- */

static bool find_down(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    const uint64_t middle = stall_window_middle(w);
    const struct incident *trouble = incidents_trouble(q->incidents, o->member.name, middle);
    if (trouble && incident_is_down(trouble))
        return found(o, OBSTACLE_DOWN, trouble);

    /* The end of a killed process is that of its last event, which may be long before the kill. */
    const struct incident *start = incidents_next(q->incidents, NULL, INCIDENT_START, o->member.name);
    if (start)
        return start->at.time > middle && found(o, OBSTACLE_DOWN, NULL);
    return o->member.node >= 0 && !stall_node_process(q->model, o->member.node, middle) &&
           found(o, OBSTACLE_DOWN, NULL);
}

static bool find_pause(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    const uint64_t middle = stall_window_middle(w);
    for (size_t n = 0; n < q->incidents->count; n++) {
        const struct incident *i = &q->incidents->item[n];
        const bool is_pause = i->kind == INCIDENT_PAUSE || (i->kind == INCIDENT_FAULT && i->fault == FAULT_PAUSE);
        if (is_pause && incident_is_of(i, o->member.name) && i->at.time <= middle && i->until > middle)
            return found(o, OBSTACLE_PAUSED, i);
    }
    return false;
}

static bool find_descriptors(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    const struct stall_window second_half = {stall_window_middle(w), w.to};
    for (const struct incident *i = NULL;
         (i = incidents_next(q->incidents, i, INCIDENT_CALL_FAILED, o->member.name));) {
        const bool needs_socket = i->call == SYS_socket || i->call == SYS_accept || i->call == SYS_accept4;
        if (needs_socket && (i->error == EMFILE || i->error == ENFILE) && touches(i, second_half))
            return found(o, OBSTACLE_DESCRIPTORS, i);
    }
    return false;
}

static bool is_disk_failure(const struct incident *i)
{
    return i->kind == INCIDENT_CALL_FAILED && incident_is_disk_error(i->error);
}

static uint64_t sync_begin(const struct incident *i)
{
    return i->longest.time - MIN(i->longest.time, i->duration);
}

static bool find_disk(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    const struct incident *first = NULL;
    for (size_t n = 0; n < q->incidents->count; n++) {
        const struct incident *i = &q->incidents->item[n];
        if (!incident_is_of(i, o->member.name))
            continue;
        /* A node may give up after the first failed write, which then lies before the window. */
        const bool is_current = i->process && (!i->process->end || i->process->end >= w.from);
        if (is_disk_failure(i) && is_current && i->at.time <= w.to && i->last.time + STALL_LASTING >= w.from)
            return found(o, OBSTACLE_WRITE, i);

        const bool is_long = i->kind == INCIDENT_SLOW_SYNC && i->duration >= MIN((w.to - w.from) / 4, SYNC_LONG);
        const bool overlaps = i->at.time <= w.to + i->duration && MAX(i->last.time, i->longest.time) > w.from;
        if (is_long && overlaps && (!first || sync_begin(i) < sync_begin(first)))
            first = i;
    }
    if (first)
        return found(o, OBSTACLE_SYNC, first);

    const uint64_t written = stall_evidence_node(q->evidence, o->member.node)->unsynced.time;
    const bool is_overdue = written && written <= stall_window_middle(w) && written + SYNC_LONG <= q->evidence->to;
    return is_overdue && found(o, OBSTACLE_UNSYNCED, NULL);
}

struct stall_obstacle stall_obstacle_own(const struct stall_inquiry *q, int node, struct stall_window w)
{
    struct stall_obstacle o = {.member = stall_member_of_node(q, node), .viewer = node};
    if (!find_down(q, &o, w) && !find_pause(q, &o, w) && !find_descriptors(q, &o, w))
        find_disk(q, &o, w);
    return o;
}

/* ---- the way to the member ---- */

static bool find_partition(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    uint64_t until;
    const struct incident *cut =
        incidents_cut(q->incidents, q->model->node[o->viewer].name, o->member.name, stall_window_middle(w), &until);
    if (!cut)
        return false;
    found(o, OBSTACLE_PARTITION, cut);
    o->until = until;
    return true;
}

static const struct incident *listen_at(const struct stall_inquiry *q, const char *name, const char *address,
                                        uint64_t time)
{
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_LISTEN, name));) {
        if (i->at.time <= time && i->until > time && stall_address_fits(address, i->text))
            return i;
    }
    return NULL;
}

uint64_t stall_listener_closed(const struct stall_inquiry *q, const char *address, uint64_t time)
{
    uint64_t closed = 0;
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_LISTEN, NULL));) {
        if (i->at.time > time || !stall_address_fits(address, i->text))
            continue;
        const bool went_on = !i->process->end || i->process->end >= time;
        closed = i->until < time && went_on ? i->until : 0;
    }
    return closed;
}

static bool find_bind(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    const uint64_t middle = stall_window_middle(w);
    for (const struct incident *i = NULL;
         (i = incidents_next(q->incidents, i, INCIDENT_CALL_FAILED, o->member.name));) {
        const bool is_current = i->at.time <= w.to && (!i->process->end || i->process->end >= middle);
        if (i->call == SYS_bind && is_current && !listen_at(q, o->member.name, i->text, w.to))
            return found(o, OBSTACLE_BIND, i);
    }
    return false;
}

/* Where a server listens instead of `old`: on the same port, else on an address that is new since its restart. */
static const struct incident *new_address(const struct stall_inquiry *q, const char *name, const char *old,
                                          uint64_t time)
{
    const struct incident *unused_before = NULL;
    const char *old_port = strrchr(old, ':');
    if (listen_at(q, name, old, time))
        return NULL;

    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_LISTEN, name));) {
        const char *port = strrchr(i->text, ':');
        if (i->at.time > time || i->until <= time || !port)
            continue;
        if (old_port && !strcmp(port, old_port))
            return i;

        bool is_new = i->process->incarnation > 1;
        for (const struct incident *b = NULL; (b = incidents_next(q->incidents, b, INCIDENT_LISTEN, name)) != i;)
            is_new &= strcmp(b->text, i->text) != 0;
        if (is_new && !unused_before)
            unused_before = i;
    }
    return unused_before;
}

/* A node that dials nobody shows no obstacle itself. An address that refuses another node would refuse it too. */
static const struct incident *refused_for_all(const struct stall_inquiry *q, const struct stall_obstacle *o,
                                              struct stall_window w)
{
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_CALL_FAILED, NULL));) {
        const bool is_refused = i->call == SYS_connect && i->error == ECONNREFUSED && touches(i, w) && i->until > w.to;
        if (is_refused && i->other && stall_address_fits(o->member.id, i->text) &&
            !listen_at(q, i->other->node, i->text, w.to))
            return i;
    }
    return NULL;
}

/* A server has several ports. Raft's is the one in the member's id, or else the one that was tried most often. */
static bool find_connect(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    const char *viewer = q->model->node[o->viewer].name;
    const struct incident *best = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_CALL_FAILED, viewer));) {
        if (i->call != SYS_connect || !touches(i, w) || i->until <= stall_window_middle(w))
            continue;
        if (stall_address_fits(o->member.id, i->text)) {
            best = i;
            break;
        }
        const bool is_to_member = i->other && !strcmp(i->other->node, o->member.name) && !strchr(o->member.id, ':');
        if (is_to_member && (!best || i->count > best->count))
            best = i;
    }
    if (!best)
        best = refused_for_all(q, o, w);
    if (!best)
        return false;

    const struct incident *listening = listen_at(q, o->member.name, best->text, stall_window_middle(w));
    if (listening && listening->at.time >= best->last.time) /* the viewer has not tried again since */
        return false;
    o->is_listening = listening != NULL;
    o->listen = new_address(q, o->member.name, best->text, w.to);
    return found(o, o->listen ? OBSTACLE_MOVED : OBSTACLE_CONNECT, best);
}

static const struct incident *http_error(const struct stall_inquiry *q, const struct stall_obstacle *o,
                                         struct stall_window w)
{
    const char *viewer = q->model->node[o->viewer].name;
    const struct incident *most = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_HTTP_ERROR, NULL));) {
        const char *client = i->other ? i->other->node : "";
        const bool is_between = (incident_is_of(i, viewer) && !strcmp(client, o->member.name)) ||
                                (incident_is_of(i, o->member.name) && !strcmp(client, viewer));
        if (is_between && touches(i, w) && (!most || i->count > most->count))
            most = i;
    }
    return most;
}

static const struct incident *reconnects_to(const struct stall_inquiry *q, const char *client, const char *server)
{
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_CONNECTED, client));) {
        const bool goes_on = i->last.time >= stall_window_middle(stall_evidence_window(q));
        if (i->other && !strcmp(i->other->node, server) && i->count >= RECONNECTS && goes_on)
            return i;
    }
    return NULL;
}

const struct incident *stall_reconnects(const struct stall_inquiry *q, int node, int other)
{
    if (node < 0 || other < 0 || node == other)
        return NULL;
    const struct incident *i = reconnects_to(q, q->model->node[node].name, q->model->node[other].name);
    return i ? i : reconnects_to(q, q->model->node[other].name, q->model->node[node].name);
}

static bool find_identity(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    switch (o->member.identity) {
    case IDENTITY_FOREIGN: return found(o, OBSTACLE_OTHER_CLUSTER, http_error(q, o, w));
    /* If the id is an address, failed connections say more than the id. */
    case IDENTITY_FORMER:
        return (strchr(o->member.id, ':') && find_connect(q, o, w)) || found(o, OBSTACLE_FORMER_ID, NULL);
    case IDENTITY_NOBODY: return find_connect(q, o, w) || found(o, OBSTACLE_NO_NODE, NULL);
    case IDENTITY_UNRECORDED: find_connect(q, o, w); return true;
    default: return false;
    }
}

struct stall_obstacle stall_obstacle_between(const struct stall_inquiry *q, int viewer, const struct stall_member *m,
                                             struct stall_window w)
{
    if (stall_member_is(m, viewer))
        return stall_obstacle_own(q, viewer, w);

    struct stall_obstacle o = {.member = *m, .viewer = viewer};
    if (find_identity(q, &o, w) || find_down(q, &o, w) || find_pause(q, &o, w) || find_partition(q, &o, w) ||
        find_descriptors(q, &o, w) || find_bind(q, &o, w) || find_connect(q, &o, w) || find_disk(q, &o, w))
        return o;

    const struct incident *refusal = http_error(q, &o, w);
    if (refusal)
        found(&o, OBSTACLE_HTTP, refusal);
    return o;
}

struct stall_obstacle stall_obstacle_of_absent(const struct stall_inquiry *q, int viewer, const char *name)
{
    struct stall_obstacle o = {.member = {.node = -1}, .viewer = viewer};
    const struct stall_window w = stall_evidence_window(q);
    text_copy(name, o.member.name, sizeof o.member.name);
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_CALL_FAILED, name));) {
        if (i->call == SYS_bind && !listen_at(q, name, i->text, w.to))
            found(&o, OBSTACLE_BIND, i);
    }
    if (!o.kind)
        find_down(q, &o, w);
    return o;
}

bool stall_member_refuses_connections(const struct stall_inquiry *q, const struct stall_member *m)
{
    return refused_for_all(q, &(struct stall_obstacle){.member = *m}, stall_evidence_window(q)) != NULL;
}
