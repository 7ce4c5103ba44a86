/* What reaches the state machine: T23, T24. What clients are told of it: rules/clients.c. */

#include <stdlib.h>

#include "raft/rules/families.h"
#include "sources/probed.h"
#include "util/alloc.h"

/* Marks state each apply; an adapter may only see how far a node is. */
static bool is_each(const struct raft_fact *f)
{
    return f->entry.term != 0;
}

struct machine {
    uint64_t applied;       /* index applied last in this incarnation, 0: not known */
    struct raft_witness at;
    uint64_t installed;     /* last index of the snapshot that it was sent last, 0: none */
    uint64_t base, base_term, base_state; /* the snapshot that it began with: index, term, digest of the state; 0 unknown */
    struct raft_witness base_at;
    uint64_t late;          /* a snapshot that ends before what was applied, stated since the state was last seen to be right; 0: none */
    uint64_t late_applied;
    struct raft_witness late_at;
    bool is_fed;               /* Its applies are deliveries: see fact_is_delivery. */
    uint64_t restored;         /* the index of the latest snapshot that it was fed */
    uint64_t overtaken;        /* the last entry before that snapshot, or the last that came late */
    uint64_t gap_from, gap_to; /* the indexes that it left out last */
    uint64_t reached;          /* by the latest single apply or restore. Unlike `applied`, it is never inferred. */
    struct raft_witness reached_at;
    uint64_t row_from, row_to; /* the latest consecutive indexes that it applied singly; 0: none */
};

/* Indices that a node did not apply. Entries without a command (a leader's no-op, a configuration) need not reach the state machine: it
 * is a mistake once another node is seen to apply one of them. */
#define GAPS_KEPT 256
struct gap {
    uint16_t node;
    uint64_t from, to, term; /* term: of the entry applied behind them */
    struct raft_witness at, before;
};

/* The first single apply of an index, by any node. Only a delivery has content. */
#define DELIVERIES_KEPT 4096
#define CLUSTER_STRIDE 1021 /* Clusters at the same index get different slots. */
struct delivery {
    size_t cluster;
    struct raft_entry entry;  /* with the digest of its content */
    bool is_logged, is_other; /* The node's log has the same content; it has other content. */
    struct raft_witness at;
};

struct apply {
    struct each machine;        /* struct machine */
    struct delivery *delivery;  /* by index; NULL before the first */
    struct gap gap[GAPS_KEPT];  /* a ring: the latest */
    size_t gaps;
    uint64_t agreed, agreed_state; /* the latest index after which two nodes had the same state, and that */
};

static struct machine *machine_of(struct step *s, struct apply *a)
{
    return each_of(s, &a->machine, sizeof(struct machine));
}

/* --- the order of applying (T23) --- */

static void order_broken(struct step *s, const struct machine *m, uint64_t index)
{
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, s->fact->entry.term, index, "again");
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_ORDER, .cluster = s->node->cluster,
                                                          .witness = step_witness(s, RAFT_HOW_APPLIED, true),
                                                          .before = m->applied, .now = index});
    const bool was_left_out = m->gap_from <= index && index <= m->gap_to;
    if (m->is_fed && was_left_out)
        break_text(b, "late", "{} applied index {} out of order, after it had applied index {}",
                   say_subject(s->node->name), say_index(index), say_index(m->applied));
    else
        break_text(b, "again", "{} applied index {} again, after it had applied index {}", say_subject(s->node->name),
                   say_index(index), say_index(m->applied));
    if (b)
        break_reason(b, &m->at, "applies index {}", say_index(m->applied));
}

static void gap_broken(struct step *s, const struct gap *g)
{
    struct step of = *s;
    of.node = &s->model->node[g->node];
    struct raft_break *b = break_add(&of, RAFT_T23, RAFT_SPOILS_STATE, g->term, g->to + 1, "skipped");
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_ORDER, .cluster = s->node->cluster,
                                                          .witness = g->at, .before = g->from - 1, .now = g->to + 1});
    break_text(b, "skipped", "{} applied index {} after index {}, skipping the entries in between",
               say_subject(of.node->name), say_index(g->to + 1), say_index(g->from - 1));
    if (!b)
        return;
    b->at = g->at;
    break_reason(b, &g->before, "applies index {}", say_index(g->from - 1));
}

static bool gap_covers(const struct gap *g, size_t node, uint64_t index)
{
    return g->to && g->node == node && g->from <= index && index <= g->to;
}

static struct delivery *delivery_slot(const struct step *s, struct apply *a, uint64_t index)
{
    if (!a->delivery)
        a->delivery = xcalloc(DELIVERIES_KEPT, sizeof *a->delivery);
    return &a->delivery[(index + s->node->cluster * CLUSTER_STRIDE) % DELIVERIES_KEPT];
}

/* NULL: nobody has delivered that index, or it was long ago. */
static struct delivery *delivery_find(const struct step *s, struct apply *a, uint64_t index)
{
    struct delivery *d = delivery_slot(s, a, index);
    return d->entry.index == index && d->cluster == s->node->cluster ? d : NULL;
}

/* Whether a node of the cluster has applied one of these entries singly. A snapshot does not count, because it also
 * covers entries without a command. The table has forgotten what a lagging node applies, but the rows have not. */
static bool was_applied(const struct step *s, struct apply *a, const struct gap *g)
{
    for (uint64_t i = g->from; i <= g->to && i - g->from < DELIVERIES_KEPT; i++) {
        if (delivery_find(s, a, i))
            return true;
    }
    for (size_t n = s->cluster->first_node; n < s->cluster->end_node; n++) {
        const struct machine *m = each_at(&a->machine, n);
        const bool is_peer = m && n != g->node && s->model->node[n].cluster == s->node->cluster;
        if (is_peer && m->row_from && m->row_from <= g->to && g->from <= m->row_to)
            return true;
    }
    return false;
}

static void gap_seen(struct step *s, struct apply *a, struct machine *m, uint64_t index)
{
    struct gap g = {.node = (uint16_t)(s->node - s->model->node), .from = m->applied + 1, .to = index - 1,
                    .term = s->fact->entry.term, .at = step_witness(s, RAFT_HOW_APPLIED, true), .before = m->at};
    m->gap_from = g.from;
    m->gap_to = g.to;
    if (was_applied(s, a, &g))
        gap_broken(s, &g);
    else
        a->gap[a->gaps++ % GAPS_KEPT] = g;
}

/* What this node applies, others may have left out before. */
static void gaps_judge(struct step *s, struct apply *a, uint64_t index)
{
    size_t own = (size_t)(s->node - s->model->node);
    for (size_t i = 0; i < GAPS_KEPT && i < a->gaps; i++) {
        struct gap *g = &a->gap[i];
        if (g->node == own || !gap_covers(g, g->node, index) || s->model->node[g->node].cluster != s->node->cluster)
            continue;
        gap_broken(s, g);
        g->to = 0;
    }
}

static void check_order(struct step *s, struct apply *a)
{
    struct machine *m = machine_of(s, a);
    uint64_t index = s->fact->entry.index;
    if (!m || !index || !is_each(s->fact))
        return;
    if (m->applied && index <= m->applied)
        order_broken(s, m, index);
    else if (m->applied && index > m->applied + 1)
        gap_seen(s, a, m, index);
    gaps_judge(s, a, index);
    if (!delivery_find(s, a, index))
        *delivery_slot(s, a, index) = (struct delivery){s->node->cluster, .entry = {.index = index}};
    if (!m->row_from || index != m->row_to + 1)
        m->row_from = index;
    m->row_to = index;
    m->applied = m->reached = index;
    m->at = m->reached_at = step_witness(s, RAFT_HOW_APPLIED, true);
}

/* A snapshot has overtaken entries that were on their way. Many state machines ignore those, which is not seen. So no
 * property is violated. */
static void overtaken_broken(struct step *s, struct machine *m)
{
    const struct raft_entry *e = &s->fact->entry;
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, e->term, e->index, "overtaken");
    break_text(b, "overtaken", "{} handed index {} to its state machine after a snapshot up to index {}",
               say_subject(s->node->name), say_index(e->index), say_index(m->restored));
    break_likely(b, SIGHT_STATES, "the state machine may ignore entries that its snapshot has");
    m->overtaken = e->index;
}

static void restore_broken(struct step *s, const struct machine *m)
{
    const uint64_t index = s->fact->index;
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, s->node->term, index, "restored");
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_ORDER, .cluster = s->node->cluster,
                                                          .witness = step_witness(s, RAFT_HOW_SNAPSHOT, true),
                                                          .before = m->reached, .now = index});
    break_text(b, "restored", "{} restored a snapshot up to index {} after it had applied index {}",
               say_subject(s->node->name), say_index(index), say_index(m->reached));
    if (b)
        break_reason(b, &m->reached_at, "has applied index {}", say_index(m->reached));
}

/* Unlike a snapshot that is only offered, this one has replaced the state. */
static void machine_restore(struct step *s, struct apply *a)
{
    struct machine *m = machine_of(s, a);
    if (s->fact->index < m->reached)
        restore_broken(s, m);
    m->overtaken = m->reached;
    m->applied = m->restored = m->reached = s->fact->index;
    m->at = m->reached_at = step_witness(s, RAFT_HOW_SNAPSHOT, true);
}

/* Returns whether the delivery is a single entry that is still to be checked. */
static bool machine_feed(struct step *s, struct apply *a)
{
    struct machine *m = machine_of(s, a);
    const uint64_t index = s->fact->entry.index;
    if (!m->is_fed) /* So far only the snapshots in its log have counted. */
        *m = (struct machine){.is_fed = true, .applied = m->restored, .restored = m->restored, .at = m->reached_at,
                              .reached = m->restored, .reached_at = m->reached_at};
    if (is_each(s->fact) && (index <= m->overtaken || index > m->restored))
        return true;
    if (is_each(s->fact)) {
        overtaken_broken(s, m);
        return false;
    }
    const bool follows_snapshot = m->applied == m->restored && m->overtaken < m->restored;
    if (!follows_snapshot)
        m->overtaken = m->applied;
    m->applied = m->restored = index;
    m->at = step_witness(s, RAFT_HOW_APPLIED, true);
    return false;
}

static void content_broken(struct step *s, const struct delivery *wrong, const struct delivery *right)
{
    struct step of = *s;
    of.node = &s->model->node[wrong->at.node];
    struct raft_break *b = break_add(&of, RAFT_T23, RAFT_SPOILS_LOG, wrong->entry.term, wrong->entry.index, "content");
    break_text(b, "content", "{} applied a different command at index {} than its log has there",
               say_subject(of.node->name), say_index(wrong->entry.index));
    if (b) {
        b->at = wrong->at;
        break_reason(b, &right->at, "applies the command of the log at index {}", say_index(right->entry.index));
    }

    struct raft_variant *v = entry_find(s, wrong->entry.index, &wrong->entry);
    if (!v || v->committed.how != RAFT_HOW_NONE)
        return;
    v->committed = wrong->at;
    raft_properties_check(s->model, &(struct raft_change){.kind = RAFT_CHANGE_COMMITTED, .cluster = s->node->cluster,
                                                          .witness = wrong->at, .variant = v, .now = UINT64_MAX});
}

/* If all nodes depart from the log alike, they may only number their commands differently, as without no-ops. */
static void check_content(struct step *s, struct apply *a)
{
    struct delivery now = {s->node->cluster, s->fact->entry, .at = step_witness(s, RAFT_HOW_APPLIED, true)};
    const struct raft_variant *logged = applied_entry(s);
    now.entry.digest = strtoull(s->fact->text, NULL, 16);
    now.entry.members = NULL;
    if (now.entry.digest && logged && logged->digest) {
        now.is_logged = logged->digest == now.entry.digest;
        now.is_other = !now.is_logged;
    }

    const struct delivery *first = delivery_find(s, a, now.entry.index);
    const bool differs = first && first->entry.digest != now.entry.digest;
    if (differs && first->is_logged && now.is_other)
        content_broken(s, &now, first);
    if (differs && first->is_other && now.is_logged)
        content_broken(s, first, &now);
    if (!first || !first->is_logged)
        *delivery_slot(s, a, now.entry.index) = now;
}

/* A leader's apply counts as its commit, which rules/commit.c checks. */
static void check_committed(struct step *s)
{
    const struct raft_node *n = s->node;
    const struct raft_entry *e = &s->fact->entry;
    const struct raft_variant *v = applied_entry(s);
    const uint64_t commit = n->stated_commit[0];
    if (!commit || e->index <= commit || node_leads(n) || !v || v->committed.how != RAFT_HOW_NONE)
        return;
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_COMMIT, e->term, e->index, "early");
    break_text(b, "early", "{} applied index {} before any node had committed it; its commit index was {}",
               say_subject(n->name), say_index(e->index), say_index(commit));
}

/* The state begins anew at the snapshot: one that was taken of it leaves it as it is. */
static void machine_snapshot(struct step *s, struct apply *a)
{
    struct machine *m = machine_of(s, a);
    const struct raft_fact *f = s->fact;
    if (m && m->is_fed)
        return;
    if (m && f->index < m->applied && !raft_fact_is_of_file(f)) {
        m->late = f->index;
        m->late_applied = m->applied;
        m->late_at = step_witness(s, RAFT_HOW_SNAPSHOT, true);
    }
    if (!m || f->index <= m->applied)
        return;
    m->applied = m->base = f->index;
    m->at = m->base_at = step_witness(s, RAFT_HOW_SNAPSHOT, true);
    m->base_term = f->term;
    m->base_state = f->entry.digest;
}

static void machine_sent(struct step *s, struct apply *a)
{
    struct machine *m = machine_of(s, a);
    if (m)
        m->installed = s->fact->message->prev_index;
}

/* --- the outcome of applying (T24) --- */

const struct raft_variant *applied_entry(struct step *s)
{
    const struct raft_entry *e = &s->fact->entry;
    const struct raft_variant *v = raft_cluster_entries(s->cluster, e->index);
    const struct raft_slot *slot = raft_node_slot(s->node, e->index);
    if (!e->term || (slot && slot->variant->term == e->term))
        return slot ? slot->variant : NULL;
    while (v && v->term != e->term)
        v = v->next;
    return v;
}

/* The entry before left the same state on both nodes: so it is this one that makes the difference. */
static bool equal_before(struct step *s, const struct raft_variant *v)
{
    const struct raft_variant *before = raft_cluster_entries(s->cluster, v->index - 1);
    for (; before; before = before->next) {
        if (before->applied.how != RAFT_HOW_NONE)
            return true; /* a difference there would have been found there */
    }
    return v->index == 1;
}

/* What another node's state was after applying this index. NULL: not seen. */
static const struct raft_variant *state_at(struct step *s, uint64_t index, uint64_t term)
{
    const struct raft_variant *v = raft_cluster_entries(s->cluster, index);
    while (v && (v->term != term || v->applied.how == RAFT_HOW_NONE))
        v = v->next;
    return v;
}

/* A state that was asked for shows later what was done when the entry was committed. */
static void break_at_apply(struct step *s, struct raft_break *b, uint64_t index)
{
    const struct raft_witness *at = b && !is_each(s->fact) ? commit_learnt(s->node, index) : NULL;
    if (at)
        b->at = *at;
}

/* T23: the state began with a snapshot that says another index than the one its state is of. `now`: what is applied. */
static bool check_base(struct step *s, const struct machine *m, const struct raft_variant *now)
{
    const struct raft_variant *v = m && m->base_state ? state_at(s, m->base, m->base_term) : NULL;
    if (!v || v->state == m->base_state || v->applied.node == (uint16_t)(s->node - s->model->node))
        return false;
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, s->fact->entry.term, m->base + 1, "base");
    if (now->state == m->base_state)
        break_text(
            b, "base",
            "{} applied index {} twice: its snapshot is labelled with index {}, but holds the state after index {}",
            say_subject(s->node->name), say_index(now->index), say_index(m->base), say_index(now->index));
    else
        break_text(b, "base",
                   "{} applied index {} after loading a snapshot of index {} whose state differs from the other nodes "
                   "at that index",
                   say_subject(s->node->name), say_index(now->index), say_index(m->base));
    break_reason(b, &m->base_at, "starts from its snapshot up to index {}, with state {}", say_index(m->base),
                 say_digest(m->base_state));
    break_at_apply(s, b, m->base + 1);
    return true;
}

/* T16: the state became that of a snapshot which ends before what the node had applied. To write one that late does no harm; that it was
 * taken over shows in the state after the next entry. */
static bool check_late(struct step *s, struct apply *a, const struct raft_variant *v)
{
    size_t node = (size_t)(s->node - s->model->node), other = v->applied.node;
    struct machine *m = each_at(&a->machine, node);
    struct step of = *s;
    if (!m || !m->late) { /* or the other one is wrong, which had applied the entry first */
        m = each_at(&a->machine, other);
        of.node = &s->model->node[other];
    }
    if (!m || !m->late || m->late_applied >= v->index)
        return false;
    struct raft_break *b = break_add(&of, RAFT_T16, RAFT_SPOILS_STATE, v->term, m->late + 1, "late");
    break_text(b, "late",
               "{} installed a snapshot up to index {} although it had applied index {}: its state lacks the entries "
               "in between",
               say_subject(of.node->name), say_index(m->late), say_index(m->late_applied));
    if (b) {
        b->at = m->late_at;
        break_reason(b, &m->at, "applies index {}", say_index(m->applied));
    }
    break_likely(b, SIGHT_APPLIES,
                 "this is inferred from its state after index {}, which differs from the state of {}; instrumenting "
                 "each apply with a state digest would confirm it",
                 say_index(v->index), say_node(s->model->node[of.node == s->node ? other : node].name));
    m->late = 0;
    return true;
}

/* T08, not seen itself: a leaderCommit reached into entries that were not the leader's, which the node replaced only later,
 * and its state is another since. */
static bool check_tempted(struct step *s, const struct raft_variant *v)
{
    const struct raft_letter *t = &s->node->book.tempting;
    const struct raft_slot *now =
        t->at.how != RAFT_HOW_NONE && t->index <= v->index ? raft_node_slot(s->node, t->index) : NULL;
    if (!now || now->variant->term == t->log_term)
        return false;
    struct raft_break *b = break_add(s, RAFT_T08, RAFT_SPOILS_STATE, t->term, t->index, "");
    break_text(b, "beyond", /* as where the commit index is seen */
               "{} applied its own entry of index {} (term {}) when a leaderCommit of {} came, which did not verify it",
               say_subject(s->node->name), say_index(t->index), say_term(t->log_term), say_index(t->commit));
    if (b)
        b->at = t->at;
    break_likely(b, SIGHT_APPLIES,
                 "the applies are inferred from its state, which differs from the state of {} after the same log; "
                 "instrumenting the applies would confirm it",
                 say_node(s->model->node[v->applied.node].name));
    return true;
}

uint64_t applied_before(struct step *s, const struct raft_variant *v)
{
    for (uint64_t i = v->index; --i > 0 && v->digest && v->index - i < REPEATS_LOOKED_AT;) {
        const struct raft_variant *w = raft_cluster_entries(s->cluster, i);
        for (; w; w = w->next) {
            if (w->type == 'c' && raft_variant_shows(w, v->digest, v->protocol))
                return i;
        }
    }
    return 0;
}

static void check_repeated(struct step *s, const struct raft_variant *v, uint64_t earlier)
{
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, v->term, v->index, "repeated");
    break_text(b, "repeated", "{} applied index {}, a repetition of index {}, with a different effect than on {}",
               say_subject(s->node->name), say_index(v->index), say_index(earlier),
               say_node(s->model->node[v->applied.node].name));
    if (b)
        break_reason(b, &v->applied, "applies index {}: its state becomes {}", say_index(v->index),
                     say_digest(v->state));
    break_at_apply(s, b, v->index);
    break_likely(b, SIGHT_CLIENTS,
                 "the command is assumed to be a retry because it was sent twice; instrumenting the client's "
                 "request would confirm it");
}

/* T23, not seen itself: the others agree, so chance or clock did not part them; this one's state began with a snapshot that
 * it was sent, and what came next was not seen to be applied one by one. */
static bool check_after_snapshot(struct step *s, const struct apply *a, const struct machine *m,
                                 const struct raft_variant *v)
{
    bool agreed = a->agreed == v->index && a->agreed_state == v->state;
    if (!m || !m->installed || is_each(s->fact) || v->index <= m->installed + 1 || !agreed)
        return false;
    struct raft_break *b = break_add(s, RAFT_T23, RAFT_SPOILS_STATE, v->term, m->installed + 1, "installed");
    break_text(b, "installed",
               "{} skipped an entry after the snapshot up to index {} that it was sent: its state after index {} "
               "differs from all other nodes",
               say_subject(s->node->name), say_index(m->installed), say_index(v->index));
    if (b)
        break_reason(b, &v->applied, "applies index {}: its state becomes {}", say_index(v->index),
                     say_digest(v->state));
    break_at_apply(s, b, m->installed + 1);
    break_likely(
        b, SIGHT_APPLIES,
        "individual applies after the snapshot were not seen; instrumenting them would show which entry it skipped");
    return true;
}

/* Something else than this entry made the states differ: a broken rule, or another entry that was applied before. */
static bool differ_already(const struct step *s, uint64_t index)
{
    const struct raft_model *m = s->model;
    for (size_t i = 0; i < m->breaks; i++) {
        if (m->rule_break[i].spoils == RAFT_SPOILS_STATE && m->rule_break[i].index <= index)
            return true;
    }
    for (size_t i = 0; i < m->findings; i++) {
        if (m->finding[i].property == RAFT_STATE_MACHINE_SAFETY && m->finding[i].cluster == s->node->cluster &&
            m->finding[i].index <= index)
            return true;
    }
    return false;
}

static void check_outcome(struct step *s, struct apply *a)
{
    uint64_t state = s->fact->entry.digest;
    const struct raft_variant *v = state ? applied_entry(s) : NULL;
    uint16_t node = (uint16_t)(s->node - s->model->node);
    if (!v || v->applied.how == RAFT_HOW_NONE || v->applied.node == node)
        return;
    if (v->state == state) {
        struct machine *m = machine_of(s, a);
        a->agreed = v->index;
        a->agreed_state = state;
        if (m)
            m->late = 0;
        return;
    }
    if (differ_already(s, v->index))
        return;
    if (check_late(s, a, v) || check_base(s, machine_of(s, a), v) || check_tempted(s, v))
        return;
    uint64_t earlier = applied_before(s, v);
    if (!earlier && check_after_snapshot(s, a, machine_of(s, a), v))
        return;
    if (earlier) {
        check_repeated(s, v, earlier);
        return;
    }
    struct raft_break *b = break_add(s, RAFT_T24, RAFT_SPOILS_STATE, v->term, v->index, "");
    break_text(b, "outcome", "{} and {} have different states after the same entry of index {} (term {})",
               say_node(s->model->node[v->applied.node].name), say_node(s->node->name), say_index(v->index),
               say_term(v->term));
    if (b)
        break_reason(b, &v->applied, "applies index {}: its state becomes {}", say_index(v->index),
                     say_digest(v->state));
    break_at_apply(s, b, v->index);
    if (b && (!equal_before(s, v) || !is_each(s->fact)))
        break_likely(b, SIGHT_APPLIES,
                     "the states may have differed earlier, or a node may have applied the entry twice; "
                     "instrumenting every apply would show which");
}

/* --- the facts --- */

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    if (f->kind == RAFT_FACT_RECEIVED && f->message->type == RAFT_INSTALL_SNAPSHOT)
        machine_sent(s, state);
    if (f->kind == RAFT_FACT_SNAPSHOT && !f->again)
        machine_snapshot(s, state);
    if (f->kind != RAFT_FACT_APPLY || f->from_database)
        return;
    if (f->is_restored) {
        machine_restore(s, state);
        return;
    }
    if (fact_is_delivery(f)) {
        if (!machine_feed(s, state))
            return;
        check_committed(s);
        check_content(s, state);
    }
    check_order(s, state);
    check_outcome(s, state);
}

static void fini(void *state)
{
    free(((struct apply *)state)->delivery);
}

const struct raft_rules rules_apply = {
    .size = sizeof(struct apply), .each = sizeof(struct machine), .forgets = true, .before = before, .fini = fini,
};
