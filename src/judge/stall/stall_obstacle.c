/* Why a node got nothing from a member, by the incidents of the run. */
#include <errno.h>
#include <string.h>

#include "stall/stall_inquiry.h"
#include "trace/numbers.h"

#define SYNC_LONG (PROGRESS_SECOND / 2)
#define RECONNECTS 5 /* more than a pool of connections needs */

/* These states decide the class of a stall. Fingerprints depend on that, so stall_follow.c adds any further ones. */
#define UNREACHABLE (ACTIVITY(NO_DESCRIPTORS) | ACTIVITY(CANNOT_BIND))
#define ON_DISK (ACTIVITY(CANNOT_WRITE) | ACTIVITY(SYNCING))

bool stall_obstacle_is_disk(const struct stall_obstacle *o)
{
    return o->kind == OBSTACLE_UNSYNCED || ON_DISK & 1u << o->state;
}

bool stall_obstacle_blocks(const struct stall_obstacle *o)
{
    return o->kind != OBSTACLE_NONE && o->kind != OBSTACLE_HTTP && !stall_obstacle_is_disk(o);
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

static bool find_activity(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w,
                          unsigned states)
{
    const struct activity a =
        activity_find(q->incidents, o->member.name, (struct activity_period){w.from, w.to, 0}, states);
    o->state = a.state;
    return a.state && found(o, OBSTACLE_ACTIVITY, a.incident);
}

/* Only the model knows when a node without a name of its own ran. */
static bool find_stopped(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    if (find_activity(q, o, w, ACTIVITY(DOWN)))
        return true;

    o->stop = o->member.node >= 0 ? stall_node_stop(q->model, o->member.node, stall_window_middle(w)) : NULL;
    const bool has_name = incidents_next(q->incidents, NULL, INCIDENT_START, o->member.name) != NULL;
    const bool is_running =
        has_name || o->member.node < 0 || stall_node_process(q->model, o->member.node, stall_window_middle(w));
    if (is_running && !o->stop)
        return find_activity(q, o, w, ACTIVITY(PAUSED));
    o->state = ACTIVITY_DOWN;
    return found(o, OBSTACLE_ACTIVITY, NULL);
}

static bool find_disk(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    const uint64_t written = stall_evidence_node(q->evidence, o->member.node)->unsynced.time;
    const bool is_overdue = written && written <= stall_window_middle(w) && written + SYNC_LONG <= q->evidence->to;
    return find_activity(q, o, w, ON_DISK) || (is_overdue && found(o, OBSTACLE_UNSYNCED, NULL));
}

struct stall_obstacle stall_obstacle_own(const struct stall_inquiry *q, int node, struct stall_window w)
{
    struct stall_obstacle o = {.member = stall_member_of_node(q, node), .viewer = node};
    if (!find_stopped(q, &o, w) && !find_activity(q, &o, w, ACTIVITY(NO_DESCRIPTORS)))
        find_disk(q, &o, w);
    return o;
}

/* ---- the way to the member ---- */

static bool find_partition(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    uint64_t until;
    const struct incident *cut =
        incidents_cut(q->incidents, stall_name(q, o->viewer), o->member.name, stall_window_middle(w), &until);
    if (!cut)
        return false;
    found(o, OBSTACLE_PARTITION, cut);
    o->until = until;
    return true;
}

uint64_t stall_listener_closed(const struct stall_inquiry *q, const char *address, uint64_t time)
{
    uint64_t closed = 0;
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_LISTEN, NULL));) {
        if (i->at.time > time || !incidents_bind_fits(q->incidents, address, i))
            continue;
        const bool went_on = !i->process->end || i->process->end >= time;
        closed = i->until < time && went_on ? i->until : 0;
    }
    return closed;
}

/* Where a server listens instead of `old`: on the same port, else on an address that is new since its restart. */
static const struct incident *new_address(const struct stall_inquiry *q, const char *name, const char *old,
                                          uint64_t time)
{
    const struct incident *unused_before = NULL;
    const char *old_port = strrchr(old, ':');
    if (incidents_listener(q->incidents, name, old, time))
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

static bool dials(const struct stall_inquiry *q, const struct incident *connect, const char *id)
{
    return incident_address_fits(id, connect->text) || host_table_equal(&q->incidents->hosts, id, connect->text);
}

/* A node that dials nobody shows no obstacle itself. An address that refuses another node would refuse it too. */
static const struct incident *refused_for_all(const struct stall_inquiry *q, const struct stall_obstacle *o,
                                              struct stall_window w)
{
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_CALL_FAILED, NULL));) {
        const bool is_refused = i->call == SYS_connect && i->error == ECONNREFUSED && touches(i, w) && i->until > w.to;
        if (is_refused && i->other && dials(q, i, o->member.id) &&
            !incidents_listener(q->incidents, i->other->node, i->text, w.to))
            return i;
    }
    return NULL;
}

/* A server has several ports. Raft's is the one in the member's id, or else the one that was tried most often. */
static bool find_connect(const struct stall_inquiry *q, struct stall_obstacle *o, struct stall_window w)
{
    const char *viewer = stall_name(q, o->viewer);
    const struct incident *best = NULL;
    for (const struct incident *i = NULL; (i = incidents_next(q->incidents, i, INCIDENT_CALL_FAILED, viewer));) {
        if (i->call != SYS_connect || !touches(i, w) || i->until <= stall_window_middle(w))
            continue;
        if (dials(q, i, o->member.id)) {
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

    const struct incident *listening =
        incidents_listener(q->incidents, o->member.name, best->text, stall_window_middle(w));
    if (listening && listening->at.time >= best->last.time) /* the viewer has not tried again since */
        return false;
    o->is_listening = listening != NULL;
    o->listen = new_address(q, o->member.name, best->text, w.to);
    return found(o, OBSTACLE_CONNECT, best);
}

static const struct incident *http_error(const struct stall_inquiry *q, const struct stall_obstacle *o,
                                         struct stall_window w)
{
    const char *viewer = stall_name(q, o->viewer);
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
    const struct incident *i = reconnects_to(q, stall_name(q, node), stall_name(q, other));
    return i ? i : reconnects_to(q, stall_name(q, other), stall_name(q, node));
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
    if (find_identity(q, &o, w) || find_stopped(q, &o, w) || find_partition(q, &o, w) ||
        find_activity(q, &o, w, UNREACHABLE) || find_connect(q, &o, w) || find_disk(q, &o, w))
        return o;

    const struct incident *refusal = http_error(q, &o, w);
    if (refusal)
        found(&o, OBSTACLE_HTTP, refusal);
    return o;
}

bool stall_member_refuses_connections(const struct stall_inquiry *q, const struct stall_member *m)
{
    return refused_for_all(q, &(struct stall_obstacle){.member = *m}, stall_evidence_window(q)) != NULL;
}
