#include "promise/lost_entry.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cause/cause.h"
#include "copies/similar.h"
#include "promise/promise.h"
#include "raft/named_entries.h"
#include "raft/parts.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"
#include "verdict/conclusion.h"
#include "verdict/names.h"

#define NEXT_WITHIN 10000                    /* entries; a damaged run may have any commit index */
#define SNAPSHOT_WRITING (200 * MILLISECOND) /* from the write of a snapshot's data to its completion */

/* ---- finding it ---- */

/* A write that a crash interrupts leaves bytes in one node's file, and no entry. `readable` is the time of the first
 * entry with a similar value: before it, a sole voter may have committed entries unseen. */
static bool is_unreplicated(const struct loss *l, uint64_t readable)
{
    for (size_t i = 1; i < l->copies.count; i++) {
        if (!text_is(l->copies.copy[i].node, l->copies.copy->node))
            return false;
    }
    return readable < l->copies.answer.sent.time;
}

/* A client that retries makes several entries. The write is safe if any of them is committed. */
static bool entry_choose(struct lost_entry *x, const struct raft_reading *reading, struct promise *p)
{
    struct entry_names *names = xcalloc(1, sizeof *names);
    struct named_entries all;
    uint64_t found = 0;
    bool is_committed = false;
    names->count = SIMILAR_BITS;
    names->search = similar_search;
    names->value = x->loss->value;
    const bool is_read = named_entries_read(&all, *reading, names, p->loss->reported);
    for (const struct named_entry *e = all.item; is_read && !is_committed && e < all.item + all.count; e++) {
        found |= e->names;
        if (e->names & SIMILAR_SAME) {
            x->entry = x->next = e->entry;
            x->cluster = e->cluster;
            is_committed = e->fate == ENTRY_COMMITTED;
        }
    }
    if (found == SIMILAR_OTHER && reading->like->nodes > 1 && is_unreplicated(x->loss, all.item->at.time))
        x->kind = LOST_UNAPPENDED;
    p->has_cut_entries = !x->entry.index && found & SIMILAR_CUT;
    free(all.item);
    free(names);
    return x->entry.index || x->kind == LOST_UNAPPENDED;
}

/* ---- following it ---- */

const char *lost_entry_server(const struct raft_model *m, int node)
{
    for (const struct raft_process *p = m->process; p < m->process + m->processes; p++) {
        if (p->number == m->node[node].process && !*p->self && !p->named_group)
            return p->name;
    }
    return m->node[node].name;
}

/* Nodes that have forgotten their term make other entries in it. */
static bool is_entry(const struct lost_entry *x, const struct raft_variant *v)
{
    const uint64_t digest = x->entry.digest;
    return v->term == x->entry.term && (!digest || !v->digest || v->digest == digest || v->second_digest == digest);
}

static bool carries_entry(const struct lost_entry *x, const struct raft_message *m)
{
    for (size_t i = 0; m && m->entry && i < m->entries; i++) {
        if (m->entry[i].index == x->entry.index && m->entry[i].term == x->entry.term)
            return true;
    }
    return false;
}

/* A file that is no log, and had the value well before any snapshot did, belongs to the state machine. */
static void database_see(struct lost_entry *x, struct lost_seat *seat, const struct raft_observation *seen)
{
    const struct raft_fact *f = seen->fact;
    seat->has_database |= f->from_database;
    if (f->kind != RAFT_FACT_SNAPSHOT || f->index < x->entry.index || seat->has_snapshot)
        return;
    seat->has_snapshot = true;
    if (!f->loaded && !x->saved.process)
        x->saved = raft_fact_at(f);
    const char *node = lost_entry_server(seen->model, seen->node);
    seat->has_database |= !f->loaded && loss_copy_beside_log(x->loss, node, f->time, f->time - SNAPSHOT_WRITING);
}

/* A node that starts may look at several snapshots, and uses the latest. A leader also reads one in order to send it.
 */
static void restore_see(const struct lost_entry *x, struct lost_seat *seat, const struct raft_fact *f)
{
    const struct raft_message *m = f->message;
    seat->has_sent |= f->kind == RAFT_FACT_SENT;
    if (f->kind == RAFT_FACT_START) {
        seat->has_sent = false;
        seat->offered = 0;
    } else if (f->kind == RAFT_FACT_RECEIVED && m->type == RAFT_INSTALL_SNAPSHOT) {
        seat->offer = raft_fact_at(f);
        seat->offered = m->prev_index;
    }

    const bool loads = f->kind == RAFT_FACT_SNAPSHOT && f->loaded && !seat->has_database && !seat->has_sent;
    const bool installs = f->kind == RAFT_FACT_SENT && m->success && m->match >= seat->offered;
    const uint64_t index = loads ? f->index : installs ? seat->offered : 0;
    const bool is_first = !seat->restored.process || (loads && seat->restored.process == f->process);
    if (is_first && index >= x->entry.index && index > seat->snapshot) {
        seat->restored = loads ? raft_fact_at(f) : seat->offer;
        seat->snapshot = index;
        seat->is_installed = installs;
    }
    if (f->kind == RAFT_FACT_SENT && seat->restored.process == f->process && !seat->resumed)
        seat->resumed = f->sequence;
}

/* Compression may hide one value and spare its neighbours. So a command that reached a follower between the request
 * and its answer may have been the write. */
static bool may_hide_value(const struct raft_observation *seen)
{
    const struct raft_fact *f = seen->fact;
    for (size_t i = 0;
         f->kind == RAFT_FACT_RECEIVED && f->message->type == RAFT_APPEND_ENTRIES && i < f->message->entries; i++) {
        if (!f->message->entry || f->message->entry[i].type != 'n')
            return true;
    }
    return f->kind == RAFT_FACT_APPEND && !f->again && f->entry.type != 'n' &&
           !node_leads(&seen->model->node[seen->node]);
}

/* The text may be cut in the middle of a longer key. */
static bool has_key(const char *text, const char *key)
{
    const char *found = strstr(text, key);
    const char *end = found ? found + strlen(key) : NULL;
    return found && !isalnum((unsigned char)*end) && !text_is(end, "...");
}

/* Writes that are answered early may reach the log in another order. */
static void next_see(struct lost_entry *x, const struct raft_observation *seen)
{
    struct raft_cluster *c = &seen->model->cluster[x->cluster];
    while (x->loss->copies.answer.has_key && !x->next_time &&
           x->next.index < MIN(c->committed, x->entry.index + NEXT_WITHIN)) {
        const struct raft_variant *v = raft_cluster_entries(c, ++x->next.index);
        if (v && v->committed.how && has_key(v->text, x->loss->key)) {
            text_copy(v->text, x->next.text, sizeof x->next.text);
            x->next_time = seen->fact->time;
        }
    }
}

/* A snapshot that a replaced member restored does not explain the new member's state. */
static void seats_renew(struct lost_entry *x, const struct raft_model *m)
{
    for (size_t i = 0; i < MIN(x->seats, m->nodes); i++) {
        if (m->node[i].is_retired)
            x->seat[i] =
                (struct lost_seat){.was_reached = x->seat[i].was_reached, .has_database = x->seat[i].has_database};
    }
}

static void fact_see(void *context, const struct raft_observation *seen)
{
    struct lost_entry *x = context;
    if (seen->node >= 0 && x->is_asked && !x->is_answered && may_hide_value(seen))
        x->kind = LOST_UNEXPLAINED;
    if (seen->fact->kind == RAFT_FACT_FAULT && seen->fact->fault == FAULT_RENEW)
        seats_renew(x, seen->model);
    if (!x->entry.index || seen->node < 0 || (size_t)seen->node >= x->seats || seen->cluster != x->cluster)
        return;

    blame_see(&x->blame, seen);
    next_see(x, seen);
    database_see(x, &x->seat[seen->node], seen);
    restore_see(x, &x->seat[seen->node], seen->fact);
    const struct raft_variant *held = blame_holds(&x->blame, (size_t)seen->node);
    if (!(held && is_entry(x, held)) && !carries_entry(x, seen->fact->message))
        return;

    x->seat[seen->node].was_reached |= !x->is_answered;
    if (!x->voters) {
        const struct raft_members *members = members_at(&seen->model->node[seen->node].book, x->entry.index);
        x->voters = members ? members_voters(members->text) : (unsigned)seen->model->cluster[x->cluster].peers;
    }
}

static bool has_come(const struct copies_event *at, const struct trace_event *event)
{
    return at->process && event->process == at->process->number && event->sequence >= at->sequence;
}

/* The walk is in causal order. The clocks of two processes are too rough to order an answer and a message. */
static bool event_see(void *context, const struct trace_event *event)
{
    struct lost_entry *x = context;
    x->is_asked |= has_come(&x->loss->copies.answer.asked, event);
    x->is_answered |= has_come(&x->loss->copies.answer.sent, event);
    return event->time <= x->loss->reported;
}

static void pass_begin(void *context, struct raft_model *model)
{
    struct lost_entry *x = context;
    blame_init(&x->blame, model, x->entry.index);
}

const struct blame_event *lost_entry_event(const struct lost_entry *x, enum blame_kind kind, int node)
{
    for (const struct blame_event *e = x->blame.event; e < x->blame.event + x->blame.events; e++) {
        if (e->kind == kind && is_entry(x, e->variant) && (node < 0 || e->at.node == node))
            return e;
    }
    return NULL;
}

/* ---- concluding ---- */

/* A node that never restored a snapshot, and lacks the value too, clears the snapshots. */
static enum lost_kind state_judge(struct lost_entry *x, const struct verdict *v)
{
    size_t lacking = 0, restored = 0, committed = 0;
    for (int i = 0; (size_t)i < x->seats; i++) {
        const struct raft_node *n = &v->model->node[i];
        const bool is_meant = !*x->node || text_is(lost_entry_server(v->model, i), x->node) ||
                              text_is(verdict_short_name(v, n->name), x->node);
        if (n->cluster != x->cluster || !n->speaks || !is_meant)
            continue;
        const struct flow_at *at = &x->seat[i].restored;
        lacking++;
        restored += at->process != 0;
        committed += n->commit >= x->entry.index;
        if (at->process && (x->restorer < 0 || at->time < x->seat[x->restorer].restored.time))
            x->restorer = i;
    }
    if (lacking && restored == lacking)
        return LOST_BY_RESTORE;
    const struct copy *ended = x->loss->last ? x->loss->last : x->loss->dropped;
    const bool is_lost_in_files = ended && (ended->directory || !loss_is_in_log(x->loss, ended, x->commit->time));
    return lacking && committed == lacking && !is_lost_in_files ? LOST_UNSERVED : LOST_UNEXPLAINED;
}

static bool is_lost_in_restarts(const struct lost_entry *x, const struct verdict *v)
{
    unsigned restarted = 0, others = 0;
    for (int i = 0; (size_t)i < x->seats; i++) {
        const struct blame_event *held = lost_entry_event(x, BLAME_HELD, i);
        const struct store_process *p = held ? store_process_find(v->process, v->processes, held->at.process) : NULL;
        restarted += p && p->end < x->rival->time;
        others += p && p->end >= x->rival->time;
    }
    return restarted && 2 * others <= x->voters && !x->loss->copies.count;
}

static enum lost_kind entry_judge(struct lost_entry *x, const struct verdict *v)
{
    /* The leader may have had the entry in memory long before it showed it. */
    x->first = blame_origin(&x->blame, x->first->variant, x->cluster).event ?: x->first;
    x->seat[x->first->at.node].was_reached = true;
    unsigned reached = 0;
    for (size_t i = 0; i < x->seats; i++)
        reached += x->seat[i].was_reached;
    x->commit = lost_entry_event(x, BLAME_COMMITTED, -1);
    for (const struct blame_event *e = x->blame.event; e < x->blame.event + x->blame.events; e++) {
        if (e->kind == BLAME_COMMITTED && !is_entry(x, e->variant) && (!x->rival || x->rival < x->first))
            x->rival = e;
    }

    const bool is_acknowledged = x->is_answered || !*x->node; /* Nodes may also differ in a write that failed. */
    const bool is_overtaken = x->rival || x->blame.model->cluster[x->cluster].committed < x->entry.index;
    if (!x->commit && is_overtaken && 2 * reached <= x->voters && is_acknowledged)
        return LOST_UNCOMMITTED;
    if (x->rival && is_lost_in_restarts(x, v))
        return LOST_IN_RESTARTS;
    if (x->rival || (x->loss->harmed && x->loss->evidence == CLAIM_SEEN))
        return LOST_FROM_LOGS;
    return x->commit ? state_judge(x, v) : LOST_UNEXPLAINED;
}

struct lost_entry *lost_entry_read(const struct conclusion *c, const struct run *run)
{
    struct promise *p = c->verdict.promise;
    if (!p->loss || p->loss->copies.doubt == COPIES_TOO_SHORT || !c->model->nodes ||
        !store_has(run->store, STORE_STREAMS))
        return NULL;

    struct lost_entry *x = xmalloc(sizeof *x);
    *x = (struct lost_entry){.loss = p->loss, .node = p->line->node, .seats = c->model->nodes, .restorer = -1};
    x->seat = xcalloc(x->seats, sizeof *x->seat);
    const struct raft_observer observer = {x, pass_begin, fact_see};
    struct raft_reading reading = {run, &observer, 1, .like = c->model};
    if (entry_choose(x, &reading, p)) {
        reading.keep = (struct raft_keep){x->entry.index, x->entry.index};
        reading.event = event_see;
        reading.event_context = x;
        x->blame.model = raft_read(&reading, NULL);
        x->first = x->blame.model ? lost_entry_event(x, BLAME_HELD, -1) : NULL;
    }
    if (x->first)
        x->kind = entry_judge(x, &c->verdict);
    if (x->first || x->kind == LOST_UNAPPENDED)
        return x;
    lost_entry_free(x);
    return NULL;
}

void lost_entry_free(struct lost_entry *x)
{
    if (!x)
        return;
    blame_fini(&x->blame);
    free(x->seat);
    free(x);
}

const struct copy *lost_entry_snapshot_copy(const struct lost_entry *x, const struct raft_model *m, int node)
{
    return loss_copy_beside_log(x->loss, lost_entry_server(m, node), x->commit->time, x->seat[node].restored.time);
}

bool lost_entry_is_early(const struct lost_entry *x)
{
    return x && (x->kind == LOST_UNAPPENDED || x->kind == LOST_UNCOMMITTED);
}

bool lost_entry_follows_violation(const struct lost_entry *x, const struct verdict *v)
{
    const struct raft_finding *f = v->finding;
    if (!x || !f || f->cluster != x->cluster || lost_entry_is_early(x))
        return false;
    if (v->cause.evidence == CLAIM_POSSIBLE) /* Without a broken rule, a fault or a restart says more. */
        return x->kind == LOST_FROM_LOGS && !x->loss->harmed && f->index && f->index <= x->entry.index;
    if (f->index == x->entry.index || v->key_difference.entry.entry.index == x->entry.index)
        return true;

    /* The verdict has the first index at which the logs went wrong. Its cause may reach this one too. A log that
     * was lost in a restart is noticed at any of its indexes. */
    const struct raft_finding here = {.property = RAFT_STATE_MACHINE_SAFETY,
                                      .cluster = x->cluster,
                                      .index = x->entry.index,
                                      .term = x->entry.term,
                                      .order = f->order,
                                      .side = {{.variant = x->rival ? x->rival->variant : NULL}},
                                      .sides = 1};
    return x->rival && (v->cause.rule_break->class == RAFT_T14 || cause_depends(v->model, &here, v->cause.rule_break));
}

bool lost_entry_is_gone(const struct promise *p)
{
    return p && p->entry && p->entry->kind != LOST_UNEXPLAINED && p->entry->kind != LOST_UNSERVED;
}
