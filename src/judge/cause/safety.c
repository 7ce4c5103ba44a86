#include "cause/safety.h"

#include <stdlib.h>
#include <string.h>

#include "cause/cause.h"
#include "cause/decision.h"
#include "cause/java_place.h"
#include "cause/mark_stack.h"
#include "cause/state_place.h"
#include "code/code.h"
#include "printed/state.h"
#include "raft/attribution.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/installed.h"
#include "util/text.h"
#include "verdict/grade_words.h"

#define SHARED_TOLD 5 /* nodes of one process that are told by name */

struct raft_model *explain_model_read(const struct raft_reading *reading, struct history_counts *counts,
                                      struct drd_error *e)
{
    struct raft_model *m = history_read(reading, counts, e);
    if (!m)
        return NULL;

    raft_attribution_pardon(m);
    if (reading->unread)
        unread_pardon(m, reading->unread);
    cause_drop_harmless(m);
    raft_unfounded_drop(m);
    return m;
}

static void gap_run(struct verdict *v, const char *state)
{
    if (v->model->nodes == 0 && v->model->shared.nobodys)
        verdict_gap_add(v, GAP_UNATTRIBUTED, "no Raft in this run that can be attributed to a node");
    else if (v->model->nodes == 0)
        verdict_gap_add(v, GAP_NO_RAFT,
                        "no Raft in this run: DRD recognized no Raft message, log file or instrumentation");
    if (v->model->has_wrong_roles)
        verdict_gap_add(v, GAP_WRONG_ROLES,
                        "the guessed role is wrong: no node that sent AppendEntries had the leader's value");
    if (text_is(state, VERDICT_LIVE))
        verdict_gap_add(v, GAP_LIVE, "the run is still being recorded, so its later events were not checked");
    else if (text_is(state, "recording"))
        verdict_gap_add(v, GAP_UNFINISHED, "its recorder was killed; drd fsck --repair finishes it");
    else if (*state && !text_is(state, "complete"))
        verdict_gap_add(v, GAP_INCOMPLETE, "incomplete: recording stopped while processes were still running");
}

/* Whether the id is that of a recorded node with another cluster id. */
static bool is_stranger(const struct raft_model *m, const struct raft_cluster *c, const char *id)
{
    for (size_t i = 0; *c->id && i < m->nodes; i++) {
        const char *other = m->cluster[m->node[i].cluster].id;
        if (*other && strcmp(other, c->id) != 0 && !strcmp(m->node[i].id, id))
            return true;
    }
    return false;
}

/* Members that spoke to recorded nodes and are not recorded themselves. */
static void gap_peers(struct verdict *v, size_t cluster)
{
    const struct raft_cluster *c = &v->model->cluster[cluster];
    for (size_t i = 0; i < c->peers; i++) {
        if (c->peer[i].heard && c->peer[i].node < 0 && !is_stranger(v->model, c, c->peer[i].id))
            verdict_cluster_gap_add(v, cluster, GAP_UNRECORDED_NODE,
                                    "the node with id \"%s\" is not recorded: only its messages to the other nodes are known",
                                    c->peer[i].id);
    }
    if (c->unmatched[0])
        verdict_cluster_gap_add(v, cluster, GAP_UNMATCHED_MEMBER,
                                "majorities: DRD could not tell which node is the member \"%s\"", c->unmatched);
    if (c->doubt[0])
        verdict_cluster_gap_add(v, cluster, GAP_SEVERAL_CLUSTERS,
                                "%s: this may be more than one cluster; record them separately", c->doubt);
}

/* Without a finding, no claim depends on the program being a Raft. */
static void gap_likeness(struct verdict *v)
{
    const struct raft_finding *f = raft_finding_first(v->model);
    if (!f || !(raft_finding_doubts(v->model, f) & DOUBT_RAFT))
        return;
    const struct raft_cluster *c = &v->model->cluster[f->cluster];
    const bool is_probed = c->protocol && text_is(c->protocol, PROBED_PROTOCOL);
    const bool is_watched = !is_probed && v->model->node[c->first_node].is_sampled;
    verdict_cluster_gap_add(v, f->cluster, GAP_UNCONFIRMED,
                            "a violation is possible, but only names suggest that this program is a Raft. If it is "
                            "one, keep the guess as drd.probes, and %s",
                            is_watched ? "make a new run" : "delete its line `guessed`");
}

static void gap_unfounded(struct verdict *v)
{
    const struct raft_model *m = v->model;
    char doubt[GRADE_WORDS];
    if (m->unfoundeds)
        verdict_gap_add(v, GAP_UNFOUNDED_RULES, "DRD left out %zu step%s that may break a rule of Raft, because %s",
                        m->unfoundeds, text_plural(m->unfoundeds),
                        grade_doubt(raft_break_doubts(m, m->unfounded), doubt));
}

static void gap_holes(struct verdict *v, const struct raft_node *n)
{
    const struct raft_holes *h = &n->holes;
    if (h->count == 1)
        verdict_cluster_gap_add(v, n->cluster, GAP_LOG_HOLES,
                                "the entry that %s committed at index %lu is not known, so it was not compared",
                                n->name, (unsigned long)h->first);
    else
        verdict_cluster_gap_add(v, n->cluster, GAP_LOG_HOLES,
                                "%lu entries that %s committed at indexes %lu to %lu are not known, so they were not "
                                "compared",
                                (unsigned long)h->count, n->name, (unsigned long)h->first, (unsigned long)h->last);
}

/* Committed entries that are not known were not compared. */
static void gap_node(struct verdict *v, const struct raft_node *n, bool is_live)
{
    if (!n->complete && !is_live)
        verdict_cluster_gap_add(v, n->cluster, GAP_NODE_ENDS_EARLY, "the recording of %s ends early", n->name);
    if (n->own_log && n->holes.count)
        gap_holes(v, n);
    if (n->commit && !n->last)
        verdict_cluster_gap_add(v, n->cluster, GAP_LOG_ENDS_EARLY, "%s committed up to index %lu; its log was not read",
                                n->name, (unsigned long)n->commit);
    else if (n->commit > n->last)
        verdict_cluster_gap_add(v, n->cluster, GAP_LOG_ENDS_EARLY,
                                "%s committed up to index %lu; its log is known up to %lu only", n->name,
                                (unsigned long)n->commit, (unsigned long)n->last);
}

static void gap_late(struct verdict *v)
{
    const char *shared = v->model->shared_name;
    if (*shared)
        verdict_gap_add(v, GAP_LATE_EVENTS,
                        "two running nodes were both named %s, so only the later one was checked: give them different "
                        "names with DRD_NODE, or record them separately",
                        shared);
    else if (v->model->late)
        verdict_gap_add(v, GAP_LATE_EVENTS, "%lu events arrived after their node had restarted and were not used",
                (unsigned long)v->model->late);
}

/* Names of the nodes that share a process: "1, 2 and 3". */
static void members_write(const struct raft_shared *shared, uint32_t process, char *out, size_t size)
{
    size_t told = 0, all = 0;
    *out = '\0';
    for (size_t i = 0; i < shared->members; i++)
        all += shared->member[i].process == process;
    for (size_t i = 0; i < shared->members && told < SHARED_TOLD; i++) {
        if (shared->member[i].process != process)
            continue;
        const char *before = told == 0 ? "" : told + 1 == all ? " and " : ", ";
        text_appendf(out, size, "%s%.24s", before, shared->member[i].id);
        told++;
    }
    if (told < all)
        text_appendf(out, size, " and others");
}

static void gap_shared(struct verdict *v)
{
    const struct raft_shared *shared = &v->model->shared;
    char members[160];
    uint32_t process = 0;
    const char *why = raft_attribution_doubt(v->model, &process);
    if (!why)
        return;
    const struct store_process *p = store_process_find(v->process, v->processes, process);
    const char *name = p && p->node ? p->node : "one process";
    members_write(shared, process, members, sizeof members);
    verdict_gap_add(v, GAP_SHARED_PROCESS,
                    "these nodes share a process, %.40s%s%s%s, and %s: run each node in its own process, or name the "
                    "node in each mark (docs/marks.md)",
                    name, *members ? " (" : "", members, *members ? ")" : "", why);
}

static void gap_comparison(struct verdict *v)
{
    const struct raft_model *m = v->model;
    const char *name = NULL;
    size_t members = 0;
    for (size_t i = 0; i < m->nodes; i++) {
        if (verdict_member(v, i) && ++members)
            name = m->node[i].name;
    }
    /* The model counts only commits that agree. */
    const bool has_conflict = m->clusters == 1 && m->found[RAFT_STATE_MACHINE_SAFETY];
    if (members == 1)
        verdict_gap_add(v, GAP_NOTHING_COMPARED, "only one node (%s) was seen, so there was nothing to compare", name);
    else if (members && !m->compared && !has_conflict)
        verdict_gap_add(v, GAP_NOTHING_COMPARED, "no index was seen to be committed on two nodes: there was nothing to compare");
}

/* What one node shows by itself: the others have no part in it. */
static bool is_local(const struct raft_finding *f)
{
    return f->property == RAFT_LEADER_APPEND_ONLY || f->property == RAFT_STATE_DETERMINISM ||
           f->property == RAFT_APPLIED_IN_ORDER || f->property == RAFT_COMMIT_MONOTONIC ||
           f->property == RAFT_TERM_MONOTONIC;
}

/* A member of which not all was seen; NULL: there is none. */
static const char *member_unseen(const struct verdict *v, size_t cluster, bool *partly)
{
    const struct raft_model *m = v->model;
    const struct raft_cluster *c = &m->cluster[cluster];
    *partly = false;
    for (size_t i = 0; i < c->peers; i++) {
        if (c->peer[i].heard && c->peer[i].node < 0)
            return c->peer[i].id;
    }
    *partly = true;
    for (size_t i = 0; i < m->nodes; i++) {
        if (m->node[i].cluster == cluster && verdict_member(v, i) && !m->node[i].complete)
            return m->node[i].name;
    }
    return NULL;
}

/* The cause is the earliest break: it is not known to be while somebody may have broken a rule before, unseen. */
static void cause_bound(struct verdict *v)
{
    bool partly;
    const char *unseen = v->finding && !is_local(v->finding) ? member_unseen(v, v->finding->cluster, &partly) : NULL;
    if (!unseen || v->cause.certainty != CERTAINTY_KNOWN)
        return;
    v->cause.certainty = CERTAINTY_LIKELY;
    v->cause.settle = (struct sentence){0};
    sentence_say(&v->cause.settle,
                 partly ? "the recording of {} ends early: it may have broken a rule after that"
                        : "the node with id \"{}\" is not recorded: it may have broken a rule before that",
                 say_node(unseen));
}

void verdict_init(struct verdict *v, const struct raft_model *m, const struct store_process *process, size_t processes,
                  const char *state)
{
    *v = (struct verdict){.model = m, .process = process, .processes = processes};
    const struct raft_finding *first = raft_finding_first(m);
    const bool is_live = !strcmp(state, VERDICT_LIVE);
    gap_run(v, state);
    gap_shared(v);
    gap_comparison(v);
    gap_late(v);
    gap_likeness(v);
    gap_unfounded(v);
    for (size_t i = 0; i < m->clusters; i++) {
        gap_peers(v, i);
        for (size_t n = m->cluster[i].first_node; n < m->cluster[i].end_node; n++) {
            if (m->node[n].cluster == i && verdict_member(v, n))
                gap_node(v, &m->node[n], is_live);
        }
    }
    if (*m->bounds)
        verdict_gap_add(v, GAP_BOUNDS, "DRD reached its limit of %s, and ignores any others", m->bounds);
    if (first && raft_finding_grade(m, first) == GRADE_SEEN) {
        v->finding = first;
        v->status = VERDICT_VIOLATED;
    } else if (first) {
        v->status = VERDICT_UNKNOWN;
    }
    cause_find(&v->cause, m, v->finding, NULL);
    cause_bound(v);
}

bool verdict_order(struct verdict *v, struct store *s, struct drd_error *e)
{
    cause_bound(v);
    if (!v->finding || v->model->breaks < 2)
        return true;
    const char *protocol = v->model->cluster[v->finding->cluster].protocol;
    if (protocol && !strcmp(protocol, PROBED_PROTOCOL)) /* Probed nodes may share their events, so order alone decides. */
        return true;
    bool *precedes = xcalloc(v->model->breaks, sizeof *precedes);
    bool *traced = xcalloc(v->model->breaks, sizeof *traced);
    bool good = cause_order(s, v->model, v->finding, traced, precedes, e);
    if (good) {
        cause_find(&v->cause, v->model, v->finding, precedes);
        v->cause.former = cause_former(v->model, v->finding, traced);
        cause_bound(v);
    }
    free(traced);
    free(precedes);
    return good;
}

enum raft_grade verdict_of_finding(struct verdict *out, const struct verdict *v, const struct raft_finding *f,
                                   struct store *s)
{
    const enum raft_grade grade = raft_finding_grade(v->model, f);
    *out = (struct verdict){.model = v->model, .process = v->process, .processes = v->processes, .finding = f};
    out->status = grade == GRADE_SEEN ? VERDICT_VIOLATED : VERDICT_UNKNOWN;
    cause_find(&out->cause, v->model, f, NULL);
    verdict_order(out, s, NULL); /* The run has been read once, so it is not damaged. */
    return grade;
}

static bool java_source(struct verdict *v, struct store *s, const struct raft_witness *at)
{
    v->frames = mark_stack_read(s, at->process, at->sequence, v->frame, FRAMES_MAX);
    if (!v->frames)
        return false;
    v->acting = at->sequence;
    v->site = SITE_OTHER;
    return true;
}

/* An interpreter's own functions print for the whole program. Frames of the program's language have no offset. */
static bool is_print_of_runtime(const struct verdict *v, struct store *s, uint32_t process)
{
    return v->is_print_stack && v->frames && v->frame[0].offset &&
           code_interpreted_language(run_of(s, NULL), process);
}

bool verdict_source(struct verdict *v, struct store *s, struct why *w, struct drd_error *e)
{
    const struct raft_break *b = v->cause.rule_break;
    if (b && (b->unrecorded || java_source(v, s, &b->at)))
        return true;
    if (!decision_is_probed(v) && state_place_source(v, s))
        return true;
    const bool is_printed = b && !decision_is_probed(v) && state_is_printed_at(s, b->at.process, b->at.sequence);
    if (is_printed && v->record.is_watched) /* The hook noticed this change at some later statement. */
        return true;
    if ((!is_printed && decision_source(v, s, w)) || !b)
        return true;
    if (!replay_frames_acting(s, b->at.process, b->at.sequence, &v->acting, e) ||
        !replay_site_of(s, b->at.process, v->acting, &v->site, e) ||
        !replay_frames(run_of(s, NULL), b->at.process, v->acting, v->frame, FRAMES_MAX, &v->frames,
                       v->frames_note, e))
        return false;
    v->is_print_stack = is_printed || state_is_printed_at(s, b->at.process, v->acting);

    /* The stack of a JVM's mark shows DRD's own agent, and no Java method. */
    if (v->frames && !strcmp(v->frame[0].object, INSTALLED_JVM_AGENT)) {
        v->frames = 0;
        v->frames_note[0] = '\0';
    }
    java_place_choose(v, s, b->at.process);
    if (is_print_of_runtime(v, s, b->at.process)) {
        v->frames = 0;
        text_copy("To see where the state was printed, add the key `at` to the line (docs/own-raft.md).",
                  v->frames_note, sizeof v->frames_note);
    }
    return true;
}

bool verdict_stop(const struct verdict *v, struct raft_witness *at)
{
    const struct raft_break *b = v->cause.rule_break;
    const bool has_decision = b || decision_is_probed(v);
    const struct raft_witness *w = has_decision ? decision_witness(v) : v->finding ? verdict_first(v->finding) : NULL;
    if (!w)
        return false;
    *at = *w;
    if (b && v->frames)
        at->sequence = v->acting;
    return true;
}

struct verdict verdict_without_unlinked_rule(const struct verdict *v)
{
    struct verdict copy = *v;
    if (cause_is_only_possible(&v->cause, v->finding)) {
        copy.cause = (struct cause){0};
        copy.frames = 0;
    }
    return copy;
}
