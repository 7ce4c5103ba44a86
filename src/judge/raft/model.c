#include "raft/model.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "printed/state.h"
#include "protocol/mark.h"
#include "raft/identity.h"
#include "raft/parts.h"
#include "raft/rule.h"
#include "sources/probed.h"
#include "util/alloc.h"
#include "util/text.h"

/* Cuts, starts and failed writes that are kept: beyond that, a test that does nothing else. */
#define INCIDENTS_KEPT 4096
/* Committed entries of a node that stay in its log. */
#define LOG_TAIL 4096

struct raft_model *raft_model_create(void)
{
    struct raft_model *m = xcalloc(1, sizeof *m);
    rules_init(m);
    m->tail = LOG_TAIL;
    return m;
}

static void cell_free(void *context, uint64_t index, void *cell)
{
    (void)context, (void)index;
    entries_free(*(struct raft_variant **)cell);
}

static void cluster_fini(struct raft_cluster *c)
{
    pages_each(&c->entries, cell_free, NULL);
    pages_fini(&c->entries);
    settled_fini(&c->settled);
    for (size_t i = 0; i < c->terms; i++) {
        free(c->term[i].leader);
        free(c->term[i].vote);
    }
    free(c->term);
    free(c->peer);
}

void raft_model_destroy(struct raft_model *m)
{
    if (!m)
        return;
    for (size_t i = 0; i < m->nodes; i++) {
        pending_drop(&m->node[i]);
        pages_fini(&m->node[i].log);
        pages_fini(&m->node[i].former);
        book_fini(&m->node[i].book);
    }
    for (size_t i = 0; i < m->clusters; i++)
        cluster_fini(&m->cluster[i]);
    raft_findings_fini(m);
    rules_fini(m);
    free(m->conflict);
    free(m->incident);
    free(m->process);
    free(m->node);
    free(m->cluster);
    map_fini(&m->process_index);
    map_fini(&m->node_index);
    map_fini(&m->cluster_index);
    short_names_fini(&m->short_names);
    raft_shared_fini(&m->shared);
    raft_groups_fini(&m->groups);
    free(m);
}

struct raft_witness step_witness(const struct step *s, enum raft_how how, bool exact)
{
    return (struct raft_witness){.sequence = s->fact->sequence, .order = s->model->facts, .process = s->fact->process,
                                 .part = s->fact->part,
                                 .node = (uint16_t)(s->node - s->model->node), .how = (uint8_t)how, .exact = exact};
}

void *model_element_add(struct raft_model *m, void **array, size_t *count, size_t size)
{
    if (*count == UINT16_MAX) {
        m->is_full = true;
        return NULL;
    }
    *array = array_add(*array, *count, size);
    return memset((char *)*array + (*count)++ * size, 0, size);
}

static struct raft_process *process_find(struct raft_model *m, uint32_t number)
{
    return raft_process_find(m, number, 0, "");
}

void raft_model_process(struct raft_model *m, uint32_t number, const char *node, uint32_t incarnation, uint64_t start,
                        uint64_t end, bool complete)
{
    struct raft_process *p = process_find(m, number);
    if (!p)
        p = raft_process_add(m, (struct raft_process){.number = number});
    if (!p)
        return;
    *p = (struct raft_process){.number = number, .incarnation = incarnation, .start = start, .end = end,
                               .complete = complete, .status = -1, .node = -1};
    if (end && end < start)
        p->end = 0; /* not a time that can be compared */
    snprintf(p->name, sizeof p->name, "%s", node);
}

void raft_model_status(struct raft_model *m, uint32_t number, int status)
{
    struct raft_process *p = process_find(m, number);
    if (p)
        p->status = status;
}

void raft_model_processes(struct raft_model *m, const struct store_process *process, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct store_process *p = &process[i];
        raft_model_process(m, p->number, p->node ? p->node : "", p->incarnation, p->start, p->end, p->complete);
        raft_model_status(m, p->number, p->status);
        struct raft_process *added = process_find(m, p->number);
        if (added) {
            added->forked_from = p->forked ? p->parent : 0;
            added->event_end = p->event_base + p->events;
        }
    }
}

bool raft_model_is_whole(const struct raft_model *m, struct drd_error *e)
{
    return !m->is_full || error_set(e, DRD_EXIT_CANNOT,
                                    "more than %u nodes, ids or processes, which is the most that DRD supports", UINT16_MAX);
}

/* The process of the fact; one that was not told of gets a name of its own. */
static struct raft_process *process_of(struct raft_model *m, const struct raft_fact *fact)
{
    struct raft_process *p = process_find(m, fact->process);
    if (p)
        return p;
    char name[32];
    snprintf(name, sizeof name, "process %u", fact->process);
    raft_model_process(m, fact->process, name, 1, 0, 0, true);
    return process_find(m, fact->process);
}

/* A sole voter needs no votes, so it may lose its term together with its entries, and lead that term again. */
static void unsynced_withdraw(const struct raft_node *n, struct raft_variant *v)
{
    if (!node_is_alone(n) || v->offered || v->committed.how != RAFT_HOW_NONE)
        return;
    v->is_withdrawn = true;
    v->linked.how = RAFT_HOW_NONE;
}

static void slot_restart(void *context, uint64_t index, void *cell)
{
    struct raft_slot *slot = cell;
    struct raft_node *n = context;
    if (slot->variant && !n->disk)
        *(uint64_t *)pages_make(&n->former, index) = slot->variant->term;
    if (slot->variant && !slot->durable)
        unsynced_withdraw(n, slot->variant);
    if (!slot->variant || !slot->durable) {
        memset(slot, 0, sizeof *slot);
        return;
    }
    slot->committed.how = RAFT_HOW_NONE;
    slot->earlier = true;
    if (index > n->last)
        n->last = index;
}

/* A new incarnation: what is volatile is gone (Figure 2, State), what was seen on disk should be there, and what was only
 * inferred may be or not. */
static void node_restart(struct raft_node *n)
{
    holes_count(n);
    kept_restart(n);
    pages_keep(&n->former, n->base, UINT64_MAX);
    n->last = n->base;
    pages_each(&n->log, slot_restart, n);
    if (n->kept.last <= n->last)
        n->kept.last = 0;
    n->commit = n->applied = n->commit_term = 0;
    n->role = 0;
    n->role_term = 0;
    n->leading = n->leading_since = 0;
    n->term = n->heard = n->bound = 0; /* what it still knows of them, it reads back or says */
    n->role_term = 0;
    n->term_known = false;
    memset(n->stated_commit, 0, sizeof n->stated_commit);
    memset(n->stated_term, 0, sizeof n->stated_term);
    n->fell_from = 0;
    if (n->is_sampled) /* Its first sample shows the snapshot that it still has. */
        n->snapshot = 0;
    pending_drop(n);
    book_restart(&n->book);
}

/* A new member has no stable state either. It keeps the id until it shows its own. */
static void node_renew(struct raft_node *n)
{
    log_restart(n, 0);
    pages_fini(&n->former);
    pages_init(&n->former, sizeof(uint64_t));
    n->snapshot = n->compacted = n->vote_term = n->kept.last = 0;
    *n->vote = '\0';
    n->is_retired = false;
}

static enum raft_how how_shown(const struct raft_fact *fact)
{
    return fact->loaded ? RAFT_HOW_LOADED : raft_fact_is_of_file(fact) ? RAFT_HOW_WRITTEN : RAFT_HOW_STATED;
}

/* The node a fact speaks of, brought to the incarnation it speaks of. NULL: the fact is of an incarnation
 * that has ended (a write that completed late), or says only that some program was started. */
static struct raft_node *node_of(struct raft_model *m, const struct raft_fact *fact)
{
    struct raft_process *p = raft_identity_find(m, process_of(m, fact), fact);
    if (!p)
        return NULL;
    struct raft_node *n = &m->node[p->node];
    bool is_birth = fact->kind == RAFT_FACT_START && *fact->self; /* of one node, inside its process */
    bool is_reborn = is_birth && (n->process != p->number ? p->incarnation <= n->incarnation : n->term || n->last);
    if (is_reborn)
        p->incarnation = n->incarnation + 1;
    if (p->incarnation < n->incarnation) {
        m->late++;
        return NULL;
    }
    if (n->incarnation && p->incarnation > n->incarnation) {
        struct step s = {m, n, &m->cluster[n->cluster], fact};
        raft_identity_restart(&s);
        rules_restart(&s);
        node_restart(n);
        if (n->is_retired)
            node_renew(n);
    }
    n->incarnation = p->incarnation;
    n->process = p->number;
    n->is_sampled |= fact->is_sampled && fact->kind != RAFT_FACT_COMMITTED;
    if (fact->kind == RAFT_FACT_NODE && fact_is_printed(fact)) {
        n->is_watched |= (fact->index & STATE_IS_WATCHED) != 0;
        n->is_timely |= (fact->index & STATE_IS_TIMELY) != 0;
    }
    n->speaks |= !raft_fact_is_of_file(fact) && !fact_is_incident(fact) && fact->kind != RAFT_FACT_TRUNCATE &&
                 fact->kind != RAFT_FACT_SNAPSHOT;
    return n;
}

static uint64_t node_commit_term(const struct raft_node *n)
{
    return n->term_known ? n->heard : UINT64_MAX;
}

static void node_term(struct step *s, uint64_t term)
{
    if (term > s->node->term) {
        s->node->term = s->node->book.timed_term = term;
        s->node->book.term_time = s->fact->time;
    }
    node_bound(s->node, term);
}

static void fact_term(struct step *s)
{
    const bool on_disk = raft_fact_is_of_file(s->fact);
    uint64_t *stated = &s->node->stated_term[on_disk], before = *stated;
    s->node->term_known = true;
    *stated = s->fact->term;
    if (on_disk && s->fact->term < before && before > s->node->fell_from)
        s->node->fell_from = before;
    else if (on_disk && s->fact->term >= s->node->fell_from)
        s->node->fell_from = 0;
    else if (!on_disk && s->fact->term < before) /* of files the rules say whether anything came of it */
        raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_TERM, .cluster = s->node->cluster,
                                                              .witness = step_witness(s, RAFT_HOW_STATED, true),
                                                              .before = before, .now = s->fact->term});
    node_term(s, s->fact->term);
}

static void fact_vote(struct step *s)
{
    node_term(s, s->fact->term);
    if (s->fact->peer[0])
        term_vote(s, s->fact->term, s->fact->peer);
}

struct holder {
    struct step *step;
    uint64_t term;
};

static void slot_led(void *context, uint64_t index, void *cell)
{
    struct holder *h = context;
    struct raft_slot *slot = cell;
    (void)index;
    if (slot->variant && !slot->earlier && slot->witness.how == RAFT_HOW_STATED)
        entry_led(h->step, slot->variant, h->term, slot->witness.exact);
}

/* A node that states its role states its log too: what is in it when it begins to lead is a leader's log. */
static void fact_role(struct step *s)
{
    node_term(s, s->fact->term);
    if (s->fact->term >= s->node->role_term) {
        s->node->role = s->fact->role;
        s->node->role_term = s->fact->term;
    }
    s->cluster->states_roles |= s->fact->role != 0;
    if (s->fact->role != 2)
        return;
    term_led(s, s->fact->term, RAFT_HOW_STATED);
    if (!raft_fact_is_of_file(s->fact))
        pages_each(&s->node->log, slot_led, &(struct holder){s, s->fact->term});
}

static void fact_append(struct step *s)
{
    struct raft_node *n = s->node;
    const struct raft_entry *e = &s->fact->entry;
    struct raft_variant *v = entry_find(s, e->index, e);
    if (!v)
        return;
    n->own_log |= !s->fact->loaded; /* what it read back, it may change where no call shows it: a mapped file */
    n->disk |= s->fact->written || s->fact->durable;
    if (e->index < n->base) /* it begins its log anew */
        log_restart(n, e->index - 1);
    log_put(s, v, how_shown(s->fact), e->digest != 0);
}

static void fact_truncate(struct step *s)
{
    struct raft_node *n = s->node;
    const struct raft_slot *slot = raft_node_slot(n, s->fact->index + 1);
    n->own_log = true;
    if (slot && s->fact->index < n->last && !s->fact->loaded) {
        struct raft_slot old = *slot;
        raft_properties_check(s->model, &(struct raft_change){
                                            .kind = RAFT_CHANGE_REPLACED, .cluster = n->cluster, .old = &old,
                                            .witness = step_witness(s, how_shown(s->fact), true)});
        old.variant->replaced = step_witness(s, how_shown(s->fact), true);
        old.variant->replaced_by = NULL;
        n->book.shortened = s->model->facts;
    }
    log_cut(n, s->fact->index);
}

/* The node did not decide to delete these entries, so no property is checked. */
static void fact_missing(struct step *s)
{
    struct raft_slot *slot = raft_node_slot(s->node, s->fact->index);
    if (s->fact->index && s->fact->entry.index >= s->node->last)
        log_cut(s->node, s->fact->index - 1);
    else if (slot)
        *slot = (struct raft_slot){0};
}

/* A message may have shown some of these entries since. No leader replaces an entry of the node's own term. */
static void fact_unprinted(struct step *s)
{
    struct raft_node *n = s->node;
    const uint64_t last = s->fact->entry.index;
    if (last > n->last + LOG_JUMP)
        log_restart(n, last);
    for (uint64_t index = MAX(s->fact->index, n->base); index <= MIN(last, n->last); index++) {
        struct raft_slot *slot = raft_node_slot(n, index);
        if (slot && slot->variant->term != n->term && !slot->durable)
            *slot = (struct raft_slot){0};
    }
    n->last = MAX(n->last, last);
}

/* The node's log may have changed since, so the entry is in it only while a violation takes its picture. */
static void fact_committed(struct step *s)
{
    struct raft_slot seen = {entry_find(s, s->fact->index, &s->fact->entry), .witness = step_witness(s, RAFT_HOW_STATED, true)};
    if (!seen.variant)
        return;
    struct raft_slot *slot = raft_node_slot(s->node, s->fact->index) ?: &seen;
    const struct raft_slot inferred = *slot;
    entry_shown(s, seen.variant, &seen.witness);
    *slot = seen;
    log_commit_slot(s, slot, RAFT_HOW_COMMITTED, UINT64_MAX);
    *slot = inferred;
}

/* The end does not count if another fact has shown more of the log, because the source may have misread the node. */
static void fact_log_end(struct step *s)
{
    const struct raft_node *n = s->node;
    struct raft_term *t = raft_cluster_term(s->cluster, s->fact->term);
    const bool is_confirmed = n->leading == s->fact->term && s->fact->index >= MAX(n->last, n->commit);
    if (!t || !is_confirmed || t->log_end_at.how != RAFT_HOW_NONE)
        return;
    t->log_end = s->fact->index;
    t->log_end_at = step_witness(s, RAFT_HOW_STATED, true);
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_LOG_END, .cluster = n->cluster,
                                                          .witness = t->log_end_at, .term = t});
}

/* What the new file lacks is on stable storage no more. What the node has in memory is another matter. */
static void fact_rewritten(struct step *s)
{
    struct raft_node *n = s->node;
    for (uint64_t i = n->last; i > s->fact->entry.index && i > n->base; i--) {
        struct raft_slot *slot = raft_node_slot(n, i);
        if (slot)
            slot->durable = false;
    }
}

static void fact_commit(struct step *s)
{
    const bool on_disk = raft_fact_is_of_file(s->fact);
    uint64_t *stated = &s->node->stated_commit[on_disk], before = *stated;
    *stated = s->fact->index;
    if (s->fact->index < before && !on_disk) /* it is volatile: in a file it is a hint for the next start */
        raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_COMMIT, .cluster = s->node->cluster,
                                                              .witness = step_witness(s, RAFT_HOW_COMMITTED, true),
                                                              .before = before, .now = s->fact->index});
    log_commit(s, s->fact->index, RAFT_HOW_COMMITTED, node_commit_term(s->node));
}

static void entry_applied(struct step *s, struct raft_slot *slot)
{
    struct raft_variant *v = slot->variant;
    uint64_t state = s->fact->entry.digest;
    log_commit_slot(s, slot, RAFT_HOW_APPLIED, node_commit_term(s->node));
    if (!state || s->fact->from_database) /* rules/database.c compares those */
        return;
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_STATE, .cluster = s->node->cluster,
                                                          .witness = step_witness(s, RAFT_HOW_APPLIED, true),
                                                          .variant = v, .now = state});
    if (v->applied.how == RAFT_HOW_NONE) {
        v->applied = step_witness(s, RAFT_HOW_APPLIED, true);
        v->state = state;
    }
}

static void fact_apply(struct step *s)
{
    struct raft_node *n = s->node;
    uint64_t index = s->fact->entry.index, term = s->fact->entry.term;
    if (!index)
        return;
    /* The index in a database commits nothing, and with a pending message the files hold other entries than the node. */
    bool is_only_claimed = s->fact->from_database && (s->fact->loaded || index > n->commit);
    /* A restore commits nothing either: the log may still have the entries that the snapshot replaces. */
    if (is_only_claimed || s->fact->is_restored || pending_replaces(n, index, term)) {
        n->applied = index > n->applied ? index : n->applied;
        return;
    }
    log_commit(s, index - 1, RAFT_HOW_COMMITTED, node_commit_term(n));
    if (term)
        log_put(s, entry_find_term(s, index, term), RAFT_HOW_STATED, false);
    log_commit(s, index, RAFT_HOW_APPLIED, node_commit_term(n));
    struct raft_slot *slot = raft_node_slot(n, index);
    if (slot)
        entry_applied(s, slot);
    if (index > n->applied)
        n->applied = index;
}

static void fact_snapshot(struct step *s)
{
    log_snapshot(s, s->fact->index, s->fact->term, RAFT_HOW_SNAPSHOT);
}

static void fact_node(struct step *s)
{
    peer_self(s, s->fact->peer);
    const bool shows_late = s->cluster->stated_dialect.shows_late; /* One such node is enough. */
    if (s->fact->index & PROBED_DIALECT_STATED)
        s->cluster->stated_dialect = raft_dialect_stated((unsigned)s->fact->index);
    s->cluster->stated_dialect.shows_late |= shows_late;
    if (s->fact->text && !*s->cluster->id)
        snprintf(s->cluster->id, sizeof s->cluster->id, "%s", s->fact->text);
}

static void incident_add(struct raft_model *m, const struct raft_fact *fact, const struct raft_witness *at)
{
    if (m->incidents == INCIDENTS_KEPT)
        return;
    struct raft_incident *i = model_element_add(m, (void **)&m->incident, &m->incidents, sizeof *i);
    if (!i)
        return;
    if (at->node != UINT16_MAX) {
        struct raft_cluster *c = &m->cluster[m->node[at->node].cluster];
        range_include(&c->first_incident, &c->end_incident, m->incidents - 1);
    }
    i->at = *at;
    i->time = fact->time;
    i->kind = fact->kind;
    i->fault = fact->fault;
    i->is_deletion = fact_is_deletion(fact);
    snprintf(i->text, sizeof i->text, "%s", fact->text ? fact->text : "");
    memcpy(i->peer, fact->peer, sizeof i->peer);
}

static void fact_incident(struct step *s)
{
    struct raft_witness at = step_witness(s, RAFT_HOW_STATED, true);
    incident_add(s->model, s->fact, &at);
}

static void (*const fact_handlers[])(struct step *s) = {
    [RAFT_FACT_SENT] = message_sent,
    [RAFT_FACT_RECEIVED] = message_received,
    [RAFT_FACT_TERM] = fact_term,
    [RAFT_FACT_VOTE] = fact_vote,
    [RAFT_FACT_ROLE] = fact_role,
    [RAFT_FACT_APPEND] = fact_append,
    [RAFT_FACT_TRUNCATE] = fact_truncate,
    [RAFT_FACT_REWRITTEN] = fact_rewritten,
    [RAFT_FACT_COMMIT] = fact_commit,
    [RAFT_FACT_APPLY] = fact_apply,
    [RAFT_FACT_SNAPSHOT] = fact_snapshot,
    [RAFT_FACT_CONFIGURATION] = NULL, /* the properties do not depend on who is a member */
    [RAFT_FACT_NODE] = fact_node,
    [RAFT_FACT_START] = fact_incident,
    [RAFT_FACT_FAULT] = fact_incident,
    [RAFT_FACT_WRITE_FAILED] = fact_incident,
    [RAFT_FACT_TEXT] = NULL,
    [RAFT_FACT_STOP] = fact_incident,
    [RAFT_FACT_REFUSED] = NULL,
    [RAFT_FACT_MISSING] = fact_missing,
    [RAFT_FACT_UNPRINTED] = fact_unprinted,
    [RAFT_FACT_COMMITTED] = fact_committed,
    [RAFT_FACT_LOG_END] = fact_log_end,
};

/* What was told when it was written is on stable storage now. An entry that was replaced meanwhile is of no interest. */
static void step_again(struct step *s)
{
    const struct raft_entry *e = &s->fact->entry;
    struct raft_slot *slot = s->fact->kind == RAFT_FACT_APPEND ? raft_node_slot(s->node, e->index) : NULL;
    s->node->disk |= s->node->is_sampled && s->fact->kind == RAFT_FACT_APPEND; /* sources/source_blend.c */
    if (slot && slot->variant->term == e->term && !(s->fact->written && !s->fact->durable))
        slot_synced(s, slot);
}

static void step_take(struct step *s)
{
    entry_rematch(s);
    rules_before(s);
    kept_step(s);
    if (s->fact->again)
        step_again(s);
    else if (fact_handlers[s->fact->kind])
        fact_handlers[s->fact->kind](s);
    if (!s->fact->again)
        book_step(s);
    raft_identity_step(s);
    rules_after(s);
    entries_settle(s->model, s->node->cluster);
}

/* An adapter knows only one connection, so the model finds the other messages that may have waited. */
static void step_take_queued(struct step s)
{
    struct raft_fact fact = *s.fact;
    struct raft_message message = *fact.message;
    message.queued = true;
    fact.message = &message;
    s.fact = &fact;
    step_take(&s);
}

int raft_model_step(struct raft_model *m, const struct raft_fact *fact)
{
    bool message = fact->kind == RAFT_FACT_SENT || fact->kind == RAFT_FACT_RECEIVED;
    if (m->is_full || (size_t)fact->kind >= sizeof fact_handlers / sizeof *fact_handlers ||
        (message && !fact->message))
        return -1;
    m->facts++;
    m->messages += message && fact->message->type < RAFT_CLIENT_REQUEST;
    if (m->groups.strangers && raft_groups_is_foreign(&m->groups, fact))
        return -1;
    if (fact_is_unchecked(fact))
        return -1;
    if (fact->kind == RAFT_FACT_FAULT && fact->fault == FAULT_RENEW)
        raft_identity_retire(m, fact->peer);
    struct raft_node *n = node_of(m, fact);
    if (!n && fact->kind == RAFT_FACT_FAULT) /* what `drd fault` was asked to do; the recorder is no node */
        incident_add(m, fact, &(struct raft_witness){.process = fact->process, .sequence = fact->sequence, .order = m->facts,
                                                     .node = UINT16_MAX, .how = RAFT_HOW_STATED, .exact = true});
    if (!n)
        return -1;
    struct step s = {.model = m, .node = n, .cluster = &m->cluster[n->cluster], .fact = fact};
    if (message && fact->message->type < RAFT_CLIENT_REQUEST && s.cluster->stated_dialect.unchecked_messages) {
        guessed_message_see(&s);
        rules_unchecked(&s);
    } else if (fact->kind == RAFT_FACT_SENT && !fact->message->queued && message_may_have_waited(&s)) {
        step_take_queued(s);
    } else {
        step_take(&s);
    }
    return (int)(n - m->node);
}

const char *raft_cluster_test(const struct raft_cluster *c)
{
    return text_starts(c->id, "Test") && !text_is(c->id, "TestMain") ? c->id : NULL;
}

void raft_model_pardon(struct raft_model *m)
{
    raft_findings_fini(m);
    m->breaks = 0;
}

/* A leader that others heard is the recorded node with that id, if there is one. */
static void heard_resolve(struct raft_cluster *c, struct raft_leader *leader)
{
    const int node = leader->id[0] ? raft_cluster_peer_node(c, leader->id) : -1;
    if (node < 0)
        return;
    leader->witness.node = (uint16_t)node;
    leader->id[0] = 0;
}

/* Whether all the nodes have told their ids, so that an id that is nobody's is somebody else. */
static bool ids_known(const struct raft_model *m, size_t cluster)
{
    for (size_t i = m->cluster[cluster].first_node; i < m->cluster[cluster].end_node; i++) {
        if (m->node[i].cluster == cluster && !m->node[i].id[0])
            return false;
    }
    return true;
}

static void term_finish(struct raft_model *m, size_t cluster, struct raft_term *t)
{
    struct raft_leader *latest = NULL;
    bool heard = false;
    for (size_t i = 0; i < t->leaders; i++) {
        heard_resolve(&m->cluster[cluster], &t->leader[i]);
        heard |= t->leader[i].id[0] != 0;
        if (!latest || t->leader[i].witness.order > latest->witness.order)
            latest = &t->leader[i];
    }
    if (heard && t->leaders > 1 && ids_known(m, cluster))
        raft_properties_check(m, &(struct raft_change){.kind = RAFT_CHANGE_LEADERS, .cluster = cluster,
                                                       .witness = latest->witness, .term = t, .now = t->term});
}

void raft_model_finish(struct raft_model *m)
{
    for (size_t i = 0; i < m->clusters; i++) {
        for (size_t t = 0; t < m->cluster[i].terms; t++)
            term_finish(m, i, &m->cluster[i].term[t]);
    }
    for (size_t i = 0; i < m->nodes; i++)
        holes_count(&m->node[i]);
    raft_identity_finish(m);
    raft_names_check(m);
    guessed_roles_check(m);
    rules_finish(m);
    short_names_fini(&m->short_names);
    short_names_init(&m->short_names, m);
}

void raft_model_bound(struct raft_model *m, unsigned most, const char *what)
{
    if (!strstr(m->bounds, what))
        text_appendf(m->bounds, sizeof m->bounds, "%s%u %s", *m->bounds ? ", " : "", most, what);
}
