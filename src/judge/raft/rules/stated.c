/* T07, T08 and T09 where no message of Raft can be read, and the nodes state with marks what is in their logs.
 *
 * Who acknowledged what is not seen. But a leader can only count an entry that a majority holds, and whoever holds it
 * has stated so before: marks stand where the log changes, and bytes between the nodes order them. Facts that only
 * clocks order (is_unordered) say nothing here. */
#include <string.h>

#include "raft/rules/families.h"
#include "sources/probed.h"
#include "util/text.h"

#define LOOKED_AHEAD 10000 /* entries behind the one that is committed, for one of the leader's own term */
#define OWN_ENTRY_KEY "own entry"
#define AHEAD_KEY "before leader"

static const char settle[] =
    "Raft messages were not read, only what the nodes report about their logs: a node may have held the entry "
    "without reporting it yet";

/* Who holds an entry. */
struct holders {
    struct step *step;
    uint64_t index;
    const struct raft_variant *entry;
    uint64_t until; /* order: who took it later does not count; 0: all do */
    bool unknown;   /* a member does not state its log */
    bool is_empty; /* a member has stated no entry so far, and the leader states its own: that log is taken for empty */
};

static bool node_holds(struct holders *h, struct raft_node *n)
{
    const struct raft_slot *slot = raft_node_slot(n, h->index);
    const bool is_unprinted = n->is_sampled && !slot && h->index > n->base && h->index <= n->last;
    if (!n->own_log && !n->last && h->index == 1 && h->step->node->own_log)
        h->is_empty = true;
    else if (!n->own_log || n->disk || is_unprinted)
        h->unknown = true;
    if (h->index <= n->base || node_former_term(n, h->index) == h->entry->term) /* It need not state its log again. */
        return true;
    /* of the same term it is the entry that it was sent, whatever it made of that: it has acknowledged it */
    bool holds = slot && slot->variant->term == h->entry->term;
    return holds && (!h->until || slot->witness.order < h->until);
}

static bool member_holds(void *context, const char *id)
{
    struct holders *h = context;
    struct raft_model *m = h->step->model;
    for (size_t i = h->step->cluster->first_node; i < h->step->cluster->end_node; i++) {
        if (m->node[i].cluster == h->step->node->cluster && !strcmp(m->node[i].id, id))
            return node_holds(h, &m->node[i]);
    }
    h->unknown = true;
    return false;
}

/* Where the configuration is not known, all nodes that speak are its members. */
static bool majority_holds(struct holders *h)
{
    struct raft_model *m = h->step->model;
    const struct raft_members *members = members_at(&h->step->node->book, h->step->node->last);
    size_t all = 0, with = 0;
    const struct raft_members *unapplied = members ? members_unapplied(h->step->node, members) : NULL;
    if (unapplied && members_majority(unapplied->text, member_holds, h))
        return true;
    if (members)
        return members_majority(members->text, member_holds, h);
    for (size_t i = h->step->cluster->first_node; i < h->step->cluster->end_node; i++) {
        if (m->node[i].cluster != h->step->node->cluster || !m->node[i].speaks)
            continue;
        all++;
        with += node_holds(h, &m->node[i]);
    }
    return 2 * with > all;
}

/* Whoever is elected next has an entry that every server stores (section 5.4.2). */
static bool all_hold(struct holders *h)
{
    const struct step *s = h->step;
    const struct raft_members *members = members_at(&s->node->book, s->node->last);
    if (members)
        return members_all(members->text, member_holds, h);
    for (size_t i = s->cluster->first_node; i < s->cluster->end_node; i++) {
        struct raft_node *n = &s->model->node[i];
        if (n->cluster == s->node->cluster && n->speaks && !node_holds(h, n))
            return false;
    }
    return true;
}

bool stated_is_on_majority(struct step *s, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(s->node, index);
    return slot && majority_holds(&(struct holders){.step = s, .index = index, .entry = slot->variant});
}

/* An entry of the leader's own term on a majority protects all before it (section 5.4.2). */
bool stated_is_protected(struct step *s, uint64_t index)
{
    for (uint64_t i = index; i <= s->node->last && i - index < LOOKED_AHEAD; i++) {
        const struct raft_slot *slot = raft_node_slot(s->node, i);
        if (!slot || slot->variant->term != s->node->leading)
            continue;
        struct holders h = {.step = s, .index = i, .entry = slot->variant};
        if (majority_holds(&h) || h.unknown)
            return true;
    }
    return false;
}

/* DRD_ANY_QUORUM: some of the nodes that were counted may be learners, or no members yet. */
static bool has_unknown_voters(const struct step *s)
{
    const bool is_stated = !s->cluster->protocol && s->cluster->stated_dialect.custom_quorums;
    return is_stated && !members_at(&s->node->book, s->node->last);
}

/* An entry of the leader's term is on a majority, so what the leader committed too early is committed now. */
static void early_commits_repair(struct step *s, const struct raft_variant *entry)
{
    struct holders h = {.step = s, .index = entry->index, .entry = entry};
    if (!s->model->breaks || entry->term != s->node->leading || !majority_holds(&h))
        return;
    for (size_t i = 0; i < s->model->breaks; i++) {
        struct raft_break *b = &s->model->rule_break[i];
        const bool is_own = &s->model->node[b->at.node] == s->node && b->term == entry->term;
        const bool is_early = (b->class == RAFT_T07 || b->class == RAFT_T09) && b->index <= entry->index;
        if (is_own && is_early && !b->repair.order)
            b->repair.order = s->model->facts;
    }
}

/* The leader's sample may come after its followers' samples. */
static void followers_heal(struct step *s, uint64_t index)
{
    for (struct raft_break *b = s->model->rule_break; b < s->model->rule_break + s->model->breaks; b++) {
        const bool is_covered = b->cluster == s->node->cluster && b->term == s->node->leading && b->index <= index;
        if (is_covered && strcmp(b->peer, AHEAD_KEY) == 0 && b->healed.how == RAFT_HOW_NONE)
            b->healed = step_witness(s, RAFT_HOW_STATED, true);
    }
}

void stated_leader(struct step *s, uint64_t index)
{
    struct raft_node *n = s->node;
    const struct raft_slot *slot = raft_node_slot(n, index);
    followers_heal(s, index);
    if (!slot || s->fact->is_unordered || s->fact->written || s->fact->durable)
        return;
    early_commits_repair(s, slot->variant);
    if (s->cluster->stated_dialect.shows_late || stated_is_protected(s, index))
        return;
    struct holders h = {.step = s, .index = index, .entry = slot->variant};
    bool majority = majority_holds(&h);
    if (h.unknown || all_hold(&h))
        return;
    struct holders before = {.step = s, .index = index, .entry = slot->variant, .until = n->leading_since};
    if (slot->variant->term < n->leading && majority_holds(&before))
        return; /* the leader of that term may have committed it, and this one learns of it late */
    struct raft_break *b = NULL;
    if (slot->variant->term < n->leading) {
        b = break_add(s, RAFT_T07, RAFT_SPOILS_COMMIT, n->leading, index, "");
        break_text(b, majority ? "counted" : "alone",
                   "{}, leader of term {}, committed index {} of term {}{}; no entry of its own term is on a majority",
                   say_subject(n->name), say_term(n->leading), say_index(index), say_term(slot->variant->term),
                   say_text(majority ? " by counting replicas" : ""));
    } else if (!majority) {
        b = break_add(s, RAFT_T09, RAFT_SPOILS_COMMIT, n->leading, index, "");
        break_text(b, "minority", "{}, leader of term {}, committed index {} while no majority held it",
                   say_subject(n->name), say_term(n->leading), say_index(index));
    }
    if (!b)
        return;
    break_reason(b, &slot->variant->shown, "has index {} of term {} in its log", say_index(index),
                 say_term(slot->variant->term));
    break_likely(b, SIGHT_MESSAGES, settle);
    b->assumes_voters = !members_at(&n->book, n->last);
    const bool may_have_silent_voters = n->is_sampled && b->assumes_voters;
    b->harmless = h.is_empty || has_unknown_voters(s) || may_have_silent_voters;
}

/* The latest entry that a node appended while it still took itself for the leader, of a later term than it led. */
struct late {
    uint64_t index, term, led;
    struct raft_witness at;
};

static bool is_stated_append(const struct raft_fact *f)
{
    return f->kind == RAFT_FACT_APPEND && !raft_fact_is_of_file(f) && !f->again;
}

/* NULL: it did not. */
static const struct late *remember_late(struct step *s, struct each *all)
{
    const struct raft_node *n = s->node;
    const struct raft_entry *e = &s->fact->entry;
    struct late *late = n->role == 2 && n->role_term < e->term ? each_of(s, all, sizeof *late) : NULL;
    if (late)
        *late = (struct late){e->index, e->term, n->role_term, step_witness(s, RAFT_HOW_STATED, true)};
    return late;
}

static struct raft_break *late_broken(struct step *of, const struct late *late, const char *leader)
{
    struct raft_break *b = break_add(of, RAFT_T18, RAFT_SPOILS_LOG, late->term, late->index, "");
    break_text(b, "late", "{} appended an entry of its own at index {} in term {}, which {} leads: it had led term {}",
               say_subject(of->node->name), say_index(late->index), say_term(late->term), say_node(leader),
               say_term(late->led));
    if (b)
        b->at = late->at;
    return b;
}

/* The shape is that of check_append: which node appends first is a matter of timing. */
static void own_entry_broken(struct step *of, const struct raft_variant *own, const struct step *leader)
{
    struct raft_break *b = break_add(of, RAFT_T11, RAFT_SPOILS_LOG, own->term, own->index, OWN_ENTRY_KEY);
    const bool may_be_received = raft_node_slot(leader->node, own->index)->variant->led.order < own->shown.order;
    break_text(b, "other", "{} appended {} at index {} in term {}, which {} leads", say_subject(of->node->name),
               say_text(may_be_received ? "a different entry" : "an entry of its own"), say_index(own->index),
               say_term(own->term), say_node(leader->node->name));
    if (!b)
        return;
    const struct raft_witness leaders = step_witness(leader, RAFT_HOW_STATED, true);
    b->at = own->shown;
    b->harmless = true;
    break_reason(b, &leaders, "appends a different entry at index {}", say_index(own->index));
}

/* Whether a node appended the entry before any message carried it. */
static bool is_made_by_holder(const struct raft_variant *v)
{
    const bool is_appended = v->shown.how == RAFT_HOW_STATED || v->shown.how == RAFT_HOW_WRITTEN;
    return is_appended && v->shown.exact && !v->offered;
}

/* Only the leader creates the entries of a term. It appends one, so a different entry that another node had at that
 * index before was that node's own: T18 if the node still took itself for a leader, else T11. */
static void check_own_entries(struct step *s, const struct each *all, const struct raft_slot *slot)
{
    const struct raft_entry *e = &s->fact->entry;
    for (const struct raft_variant *v = raft_cluster_entries(s->cluster, e->index); v; v = v->next) {
        if (v == slot->variant || v->term != e->term || !is_made_by_holder(v))
            continue;
        struct step of = *s;
        of.node = &s->model->node[v->shown.node];
        if (of.node == s->node)
            continue;

        const struct late *late = each_at(all, v->shown.node);
        if (!late || late->term != e->term || late->index < e->index) {
            own_entry_broken(&of, v, s);
            continue;
        }
        const struct raft_slot *held = raft_node_slot(of.node, e->index);
        struct raft_break *b = late_broken(&of, &(struct late){e->index, e->term, late->led, v->shown}, s->node->name);
        if (b) /* Only of its latest entry is it known that the node appended it as a leader. */
            b->harmless = late->index != e->index || !held || held->variant != v;
    }
}

/* Without messages, DRD cannot tell which of two leaders of a term a node follows. */
static bool has_two_leaders(const struct step *s, uint64_t term)
{
    const struct raft_term *t = raft_cluster_term(&s->model->cluster[s->node->cluster], term);
    return t && t->leaders > 1;
}

/* Probes sample a node before it sends. A node may print or mark a change later. */
static bool is_probed_sample(const struct raft_fact *f)
{
    return f->is_sampled && f->protocol && text_is(f->protocol, PROBED_PROTOCOL);
}

/* The leader was elected with an older entry at this index, so it has made none of its own term there. If the follower
 * has kept a conflict, rules/sampled.c knows more. */
static void term_broken(struct step *s, const struct raft_node *leader, const struct raft_slot *older)
{
    const struct raft_entry *e = &s->fact->entry;
    struct raft_break *b = break_add(s, RAFT_T11, RAFT_SPOILS_LOG, e->term, e->index, "");
    break_text(b, "other-term", "{} appended index {} with term {}, but {}, leader of that term, has term {} there",
               say_subject(s->node->name), say_index(e->index), say_term(e->term), say_node(leader->name),
               say_term(older->variant->term));
    break_reason(b, &older->witness, "has index {} of term {} in its log", say_index(e->index),
                 say_term(older->variant->term));
    if (b)
        b->harmless = true;
}

/* T11: what a leader sends has one content. */
static void check_append(struct step *s, struct each *all)
{
    const struct raft_entry *e = &s->fact->entry;
    const struct raft_slot *slot = raft_node_slot(s->node, e->index);
    struct raft_model *m = s->model;
    if (s->fact->kind != RAFT_FACT_APPEND || s->fact->loaded || s->fact->again || !slot || has_two_leaders(s, e->term))
        return;
    if (s->node->leading == e->term) {
        if (e->term && slot->witness.exact)
            check_own_entries(s, all, slot);
        return;
    }
    const bool is_own = s->fact->is_sampled && is_made_by_holder(slot->variant);
    if (!is_stated_append(s->fact) || (s->node->book.exchanges && !is_own))
        return;
    const struct late *late = remember_late(s, all);
    for (size_t i = s->cluster->first_node; i < s->cluster->end_node; i++) {
        struct raft_node *leader = &m->node[i];
        bool led = leader != s->node && leader->cluster == s->node->cluster && leader->leading == e->term && e->term;
        const struct raft_slot *other = led && leader->own_log ? raft_node_slot(leader, e->index) : NULL;
        if (other && other->variant->term < e->term && is_probed_sample(s->fact) && !s->node->book.exchanges)
            term_broken(s, leader, other);
        if (!other || other->variant->term != e->term || !other->witness.exact || !slot->witness.exact ||
            !raft_entries_differ(slot->variant, &slot->witness, other->variant, &other->witness))
            continue;
        if (late) {
            late_broken(s, late, leader->name);
            return;
        }
        if (s->node->book.exchanges && other->variant->offered) /* rules/log.c compares it with that message. */
            return;
        struct raft_break *b = break_add(s, RAFT_T11, RAFT_SPOILS_LOG, e->term, e->index, "");
        break_text(b, "other", "{} appended a different entry at index {} than {}, leader of term {}, has there",
                   say_subject(s->node->name), say_index(e->index), say_node(leader->name), say_term(e->term));
        if (b)
            break_reason(b, &other->witness, "has a different entry at index {} in its log", say_index(e->index));
        if (!s->node->book.exchanges)
            break_or(b, RAFT_T13, "only the messages would show whether the leader sent that entry");
        return;
    }
}

/* A node that cannot store an entry has not acknowledged it, and takes it out of its log again. */
static bool drops_unstored(struct step *s)
{
    struct raft_book *book = &s->node->book;
    const uint64_t unstored = book->unstored;
    if (s->fact->kind == RAFT_FACT_REFUSED && (!unstored || s->fact->index < unstored))
        book->unstored = s->fact->index;
    if (s->fact->kind != RAFT_FACT_TRUNCATE)
        return false;
    book->unstored = 0;
    return unstored && s->fact->index + 1 >= unstored;
}

/* T10: a follower deletes what its leader has there, too. */
static void before(struct step *s, void *state)
{
    uint64_t index = s->fact->index + 1;
    struct raft_node *n = s->node;
    struct raft_model *m = s->model;
    const struct raft_slot *slot = s->fact->kind == RAFT_FACT_TRUNCATE ? raft_node_slot(n, index) : NULL;
    (void)state;
    if (drops_unstored(s))
        return;
    if (!slot || slot->earlier || s->fact->is_unordered || raft_fact_is_of_file(s->fact) || n->book.exchanges ||
        !n->term || n->leading == n->term || has_two_leaders(s, n->term))
        return;
    for (size_t i = s->cluster->first_node; i < s->cluster->end_node; i++) {
        struct raft_node *leader = &m->node[i];
        bool leads = leader != n && leader->cluster == n->cluster && leader->leading == n->term && leader->own_log;
        const struct raft_slot *other = leads ? raft_node_slot(leader, index) : NULL;
        if (!other || other->variant != slot->variant)
            continue;
        struct raft_break *b = break_add(s, RAFT_T10, RAFT_SPOILS_LOG, n->term, index, "");
        if (!b)
            break_lower(s, RAFT_T10, RAFT_SPOILS_LOG, index);
        break_text(b, "stated", "{} deleted its log from index {} on, which {}, leader of term {}, also has",
                   say_subject(n->name), say_index(index), say_node(leader->name), say_term(n->term));
        if (b)
            break_reason(b, &other->witness, "has index {} of term {} in its log", say_index(index),
                         say_term(slot->variant->term));
        return;
    }
}

static void after(struct step *s, void *state)
{
    if (!s->fact->is_unordered)
        check_append(s, state);
}

/* Another rule may know more about a node's own entry, even from a later event such as the entry's write. */
static bool is_explained_better(const struct raft_model *m, const struct raft_break *own)
{
    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        const bool is_of_entry = b->spoils == RAFT_SPOILS_LOG && b->term == own->term && b->index <= own->index;
        if (b != own && b->at.node == own->at.node && (is_of_entry || b->at.order == own->at.order))
            return true;
    }
    return false;
}

/* rules/log.c takes a former leader's own entry for one that it received, and stored wrongly. */
static bool is_late_entry(const struct raft_model *m, const struct raft_break *other)
{
    if (other->class != RAFT_T11 || !m->node[other->at.node].is_sampled)
        return false;
    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        if (b->class == RAFT_T18 && b->at.order == other->at.order)
            return true;
    }
    return false;
}

static void finish(struct raft_model *m, void *state)
{
    (void)state;
    for (size_t i = m->breaks; i-- > 0;) {
        struct raft_break *b = &m->rule_break[i];
        const bool is_superseded = strcmp(b->peer, OWN_ENTRY_KEY) == 0 && is_explained_better(m, b);
        if (is_superseded || is_late_entry(m, b))
            memmove(b, b + 1, (--m->breaks - i) * sizeof *b);
    }
}

const struct raft_rules rules_stated = {
    .size = sizeof(struct each),
    .each = sizeof(struct late),
    .forgets = true,
    .before = before,
    .after = after,
    .finish = finish,
};

/* A follower learns from a leader that an entry is committed (Figure 2, AppendEntries receiver 5). Some Rafts let the
 * followers count too, so this is reported only as the cause of a violation. */
static void check_ahead(struct step *s, const struct raft_node *leader, const struct raft_variant *entry)
{
    const bool is_first = &s->model->node[entry->committed.node] == s->node;
    const bool is_ahead = leader->term == s->node->term && leader->commit < entry->index;
    if (!is_probed_sample(s->fact) || !is_first || !is_ahead)
        return;
    struct raft_break *b = break_add(s, RAFT_T08, RAFT_SPOILS_COMMIT, leader->term, entry->index, AHEAD_KEY);
    break_text(b, "before-leader", "{} committed index {}, which {}, leader of term {}, had not committed",
               say_subject(s->node->name), say_index(entry->index), say_node(leader->name), say_term(leader->term));
    if (b)
        b->harmless = true;
}

void stated_follower(struct step *s, uint64_t index)
{
    struct raft_node *n = s->node;
    const struct raft_slot *slot = raft_node_slot(n, index);
    struct raft_model *m = s->model;
    if (!slot || s->fact->is_unordered || has_two_leaders(s, n->term))
        return;
    for (size_t i = s->cluster->first_node; i < s->cluster->end_node; i++) {
        struct raft_node *leader = &m->node[i];
        bool leads = leader != n && leader->cluster == n->cluster && leader->leading && leader->leading == n->term;
        const struct raft_slot *other = leads && leader->own_log ? raft_node_slot(leader, index) : NULL;
        if (other && other->variant == slot->variant)
            check_ahead(s, leader, slot->variant);
        if (!other || other->variant->term == slot->variant->term)
            continue;
        /* This follower may have acknowledged what it lacks, and then the leader has counted correctly. */
        break_withdraw(&(struct step){m, leader, s->cluster, s->fact}, RAFT_SPOILS_COMMIT, index);
        struct raft_break *b = break_add(s, RAFT_T08, RAFT_SPOILS_COMMIT, n->term, index, "");
        break_text(b, "beyond",
                   "{} committed index {} with an entry of term {}; {}, leader of term {}, has one of term {} there",
                   say_subject(n->name), say_index(index), say_term(slot->variant->term), say_node(leader->name),
                   say_term(n->term), say_term(other->variant->term));
        if (n->is_sampled)
            break_or(b, RAFT_T10, "it may have been sent the leader's entry, and kept its own");
        if (b)
            break_reason(b, &other->witness, "has index {} of term {} in its log", say_index(index),
                         say_term(other->variant->term));
        return;
    }
}
