#include "explain/decision.h"

#include <string.h>

#include "probe/probe.h"
#include "protocol/probed.h"
#include "util/term.h"
#include "util/text.h"

static struct progress bar = {.what = "probing"};

static void bar_step(uint64_t done, uint64_t total)
{
    progress_step(&bar, done, total);
}

static bool decision_of(const struct raft_break *b, struct probe_decision *d)
{
    const bool is_election =
        b->class == RAFT_T02 || b->class == RAFT_T06 || b->class == RAFT_T16 || b->class == RAFT_T19;
    const bool is_of_log = b->class == RAFT_T10 || b->class == RAFT_T11 || b->class == RAFT_T17 ||
                           b->class == RAFT_T20 || !strcmp(b->shape, "heartbeat") ||
                           (b->class == RAFT_T19 && !strcmp(b->shape, "first"));
    d->value = b->spoils == RAFT_SPOILS_ELECTION ? b->term : b->index;
    d->is_request = b->at.how == RAFT_HOW_HEARD;
    d->peer = b->peer;
    d->term = b->term;
    d->is_second = b->class == RAFT_T01 || b->class == RAFT_T18;
    d->is_lowered = !strcmp(b->shape, "lowered");
    d->is_in_memory = b->class != RAFT_T05;
    if (b->spoils == RAFT_SPOILS_ELECTION && b->class != RAFT_T03)
        d->kind = is_election ? PROBE_LED : PROBE_VOTED;
    else if (b->spoils == RAFT_SPOILS_COMMIT)
        d->kind = PROBE_COMMITTED;
    else if (b->class == RAFT_T23)
        d->kind = PROBE_APPLIED;
    else if (b->class == RAFT_T21)
        d->kind = PROBE_CONFIRMED_READ;
    else if (is_of_log)
        d->kind = PROBE_CHANGED_LOG;
    else
        return false;
    return true;
}

/* A log that was kept shows in the answer to the snapshot. The frames that only pass that answer on are left out. */
static void answer_frames_skip(struct verdict *v)
{
    size_t first = 0;
    while (first < v->frames && !strcasestr(v->frame[first].function, "snapshot"))
        first++;
    if (first == v->frames)
        return;
    v->frames -= first;
    memmove(v->frame, v->frame + first, v->frames * sizeof *v->frame);
}

/* The libraries with a probe file decide in one thread and send in another, so the stack of a send shows nothing. */
static bool is_send_of_library(const struct verdict *v, struct store *s, const struct raft_witness *at)
{
    const struct probe_request own = {s, store_process_find(v->process, v->processes, at->process), .processes = 1};
    uint64_t acting;
    enum replay_site site;
    return own.process && replay_frames_acting(s, at->process, at->sequence, &acting, NULL) &&
           replay_site_of(s, at->process, acting, &site, NULL) && site == SITE_SOCKET_WRITE &&
           probe_has_file(&own, PROBE_NEEDS_NODES, NULL);
}

bool decision_source(struct verdict *v, struct store *s)
{
    const struct raft_break *b = v->cause.rule_break;
    const struct raft_cluster *cluster = &v->model->cluster[b->cluster];
    const struct probe_request r = {s, v->process, v->processes, .progress = bar_step};
    struct probe_decision d = {
        .process = b->at.process, .event = b->at.sequence, .id = "", .group_name = "", .candidate = ""};
    if (text_is(cluster->protocol, PROBED_PROTOCOL)) {
        d.id = v->model->node[b->at.node].id;
        d.group_name = cluster->id;
        d.candidate = b->peer;
    } else if (raft_shared_is(&v->model->shared, b->at.process)) {
        return false; /* Adapters and probes may write ids differently. */
    }
    struct probe_stop stop;
    d.order = b->at.order;
    d.has_only_message = !decision_of(b, &d);
    v->frames = probe_decision_frames(&r, &d, v->frame, &stop);
    progress_finish(&bar);
    if (b->class == RAFT_T16 && b->at.how == RAFT_HOW_SENT && d.has_only_message)
        answer_frames_skip(v);
    v->acting = b->at.sequence;
    v->site = SITE_OTHER;
    if (stop.address && v->frames)
        v->visit = (struct excerpt_visit){b->at.process, .event = stop.event, .anchor.address = stop.address};
    return v->frames > 0 || stop.is_final || is_send_of_library(v, s, &b->at);
}
