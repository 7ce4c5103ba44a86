#include "explain/decision.h"

#include <stdlib.h>
#include <string.h>

#include "explain/names.h"
#include "probe/probe.h"
#include "program/owner.h"
#include "protocol/probed.h"
#include "util/alloc.h"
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
    /* Neither a wrong request nor an entry that is found missing is a change of the node's log. */
    if ((b->request && (b->class == RAFT_T11 || b->class == RAFT_T17)) || text_is(b->shape, "store-lost"))
        return false;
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

static int loss_of(const struct raft_break *b)
{
    if (b->class == RAFT_T15 && text_is(b->shape, "term"))
        return PROBE_LOST_TERM;
    if (b->class == RAFT_T15 && text_is(b->shape, "vote"))
        return PROBE_LOST_VOTE;
    const bool is_shorter = text_is(b->shape, "stated") || text_is(b->shape, "shorter") || text_is(b->shape, "leads");
    return b->class == RAFT_T14 && is_shorter ? PROBE_LOST_ENTRY : PROBE_LOST_NOTHING;
}

static bool is_probed_cluster(const struct verdict *v, size_t cluster)
{
    const char *protocol = v->model->cluster[cluster].protocol;
    return protocol && text_is(protocol, PROBED_PROTOCOL);
}

bool decision_is_probed(const struct verdict *v)
{
    const struct raft_break *b = v->cause.rule_break;
    if (b)
        return !b->unrecorded && is_probed_cluster(v, b->cluster);
    return v->finding && is_probed_cluster(v, v->finding->cluster) && decision_witness(v);
}

const struct raft_witness *decision_witness(const struct verdict *v)
{
    const struct raft_witness *last = NULL;
    if (v->cause.rule_break)
        return &v->cause.rule_break->at;
    for (size_t i = 0; v->finding && i < v->finding->sides; i++) {
        const struct raft_side *side = &v->finding->side[i];
        for (const struct raft_witness *w = side->witness; w < side->witness + side->witnesses; w++) {
            const bool completes_it = w->order <= v->finding->order && (!last || w->order > last->order);
            if (completes_it && w->how != RAFT_HOW_NONE && w->node < v->model->nodes)
                last = w;
        }
    }
    return last;
}

char *decision_sentence(const struct verdict *v)
{
    char says[SENTENCE_MAX];
    if (!v->cause.rule_break)
        return verdict_short_headline(v, v->finding);
    const struct sentence renamed = verdict_short_sentence(v, &v->cause.rule_break->says);
    return xstrdup(sentence_text(&renamed, says, sizeof says));
}

static struct probe_decision cause_decision(const struct verdict *v)
{
    const struct raft_break *b = v->cause.rule_break;
    const struct raft_witness *at = decision_witness(v);
    struct probe_decision d = {.process = at->process, .event = at->sequence, .order = at->order};
    d.id = d.group_name = d.candidate = d.peer = "";
    if (decision_is_probed(v)) {
        const struct raft_node *node = &v->model->node[at->node];
        d.id = node->id;
        d.group_name = v->model->cluster[node->cluster].id;
    }
    if (b && decision_is_probed(v)) {
        d.candidate = b->peer;
        d.loss = loss_of(b);
        d.index = b->index;
    }
    d.has_only_message = !b || !decision_of(b, &d);
    return d;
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

static struct excerpt_visit excerpt_visit_of(const struct probe_stop *stop)
{
    struct excerpt_visit visit = {stop->process, .event = stop->visit.event};
    if (stop->returns_to) {
        visit.anchor.address = stop->returns_to;
    } else {
        visit.anchor = stop->visit.point;
        visit.anchor_pc = stop->visit.pc;
        visit.anchor_number = stop->visit.number;
    }
    return visit;
}

bool decision_source(struct verdict *v, struct store *s)
{
    const struct raft_break *b = v->cause.rule_break;
    if (!decision_is_probed(v) && (!b || raft_shared_is(&v->model->shared, b->at.process)))
        return false; /* Adapters and probes may write ids differently. */

    const struct probe_request r = {s, v->process, v->processes, .progress = bar_step};
    const struct probe_decision d = cause_decision(v);
    struct probe_stop stop;
    v->frames = probe_decision_frames(&r, &d, v->frame, &stop);
    progress_finish(&bar);
    if (b && b->class == RAFT_T16 && b->at.how == RAFT_HOW_SENT && d.has_only_message)
        answer_frames_skip(v);
    v->acting = d.event;
    v->site = SITE_OTHER;
    v->probed_place = stop.place;
    if (stop.process && v->frames)
        v->visit = excerpt_visit_of(&stop);
    return v->frames > 0 || stop.is_final || (b && is_send_of_library(v, s, &b->at));
}

bool decision_stop_find(const struct verdict *v, struct store *s, struct probe_stop *stop, struct replay_frame *place)
{
    if (!decision_is_probed(v))
        return false;

    const struct probe_request r = {s, v->process, v->processes, .progress = bar_step};
    const struct probe_decision d = cause_decision(v);
    struct replay_frame *frame = xcalloc(FRAMES_MAX, sizeof *frame);
    const size_t frames = probe_decision_visit(&r, &d, frame, stop);
    progress_finish(&bar);
    *place = frame[0];
    free(frame);
    return frames && stop->visit.number;
}

const struct replay_frame *decision_caller(const struct verdict *v)
{
    const size_t next = verdict_frame_first(v) + 1;
    if (!decision_is_probed(v) || v->probed_place == PROBE_NEAR_DECISION || next >= v->frames)
        return NULL;
    const struct replay_frame *f = &v->frame[next];
    const enum code_owner owner = program_owner(NULL, f->file, f->function);
    const bool is_recursion = f->line == f[-1].line && text_is(f->file, f[-1].file);
    return (owner == CODE_PROJECT || owner == CODE_DEPENDENCY) && !is_recursion ? f : NULL;
}

const char *decision_place_words(enum probe_place place)
{
    static const char *const words[PROBE_PLACES] = {
        [PROBE_AT_LOST_CHANGE] = "the node lost this change at its restart",
        [PROBE_NEAR_DECISION] = "DRD saw the decision here; the bug may be in another line",
    };
    return words[place];
}
