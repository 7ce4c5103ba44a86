/* T10 and T17 where samples show the logs, and no message shows the mistake. The same samples may clear a leader of T07
 * and T09 (rules/stated.c), because they do not show who acknowledged what, or when. */
#include <string.h>

#include "raft/rules/families.h"

static uint64_t term_at(struct raft_node *n, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(n, index);
    return slot ? slot->variant->term : 0;
}

static bool logs_conflict(struct raft_node *a, struct raft_node *b, uint64_t index)
{
    return term_at(a, index) && term_at(b, index) && term_at(a, index) != term_at(b, index);
}

/* The only leader of the node's term, if it is still in that term. */
static struct raft_node *leader_of(const struct step *s)
{
    const struct raft_term *t = raft_cluster_term(s->cluster, s->node->term);
    if (!t || t->leaders != 1 || *t->leader[0].id)
        return NULL;
    struct raft_node *leader = &s->model->node[t->leader[0].witness.node];
    return leader != s->node && leader->term == t->term ? leader : NULL;
}

/* A leader begins to send after the log with which it was elected. So a follower meets a conflict with an entry of the
 * leader's own term among the entries, and an earlier conflict first as prevLogTerm. */
static void conflict_report(struct step *s, struct raft_node *leader, uint64_t index)
{
    struct raft_node *n = s->node;
    const bool was_sent = term_at(leader, index) == n->term;
    struct raft_break *b = break_add(s, was_sent ? RAFT_T10 : RAFT_T17, RAFT_SPOILS_LOG, n->term, index, "kept");
    break_text(b, was_sent ? "kept" : "accepted",
               "{} appended index {}, but kept its entry of term {} at index {}, where its leader {} has term {}",
               say_subject(n->name), say_index(s->fact->entry.index), say_term(term_at(n, index)), say_index(index),
               say_node(leader->name), say_term(term_at(leader, index)));
    break_reason(b, &raft_node_slot(n, index)->witness, "has index {} of term {} in its log", say_index(index),
                 say_term(term_at(n, index)));
    break_or(b, was_sent ? RAFT_T17 : RAFT_T10, "only the messages would show whether it was sent that index");
}

/* The first entry of a term follows the same entries in every log (Log Matching). */
static void check_kept(struct step *s, const struct raft_entry *e)
{
    struct raft_node *n = s->node;
    struct raft_node *leader = leader_of(s);
    uint64_t index = e->index - 1;
    if (!leader || !logs_conflict(n, leader, index) || term_at(n, index) == e->term)
        return;
    bool is_leaders = e->term == n->term || e->term == term_at(leader, e->index);
    for (; logs_conflict(n, leader, index); index--)
        is_leaders |= e->term == term_at(leader, index);
    if (is_leaders && node_former_term(n, e->index) != e->term)
        conflict_report(s, leader, index + 1);
}

static bool has_log_break(const struct step *s)
{
    for (size_t i = 0; i < s->model->breaks; i++) {
        const struct raft_break *b = &s->model->rule_break[i];
        const bool is_of_log = b->spoils == RAFT_SPOILS_LOG || b->spoils == RAFT_SPOILS_COMMIT;
        if (is_of_log && &s->model->node[b->at.node] == s->node && !b->repair.order)
            return true;
    }
    return false;
}

/* The messages give a heartbeat's commit index the benefit of the doubt. The follower's log shows that it was wrong. */
static void check_heartbeat(struct step *s, uint64_t commit)
{
    struct raft_node *n = s->node;
    struct raft_node *leader = leader_of(s);
    if (!leader || !logs_conflict(n, leader, commit) || has_log_break(s))
        return;
    uint64_t index = commit;
    while (logs_conflict(n, leader, index - 1))
        index--;
    struct raft_break *b = break_add(s, RAFT_T17, RAFT_SPOILS_LOG, n->term, index, "kept");
    break_text(b, "accepted", "{} accepted a heartbeat from {} and committed index {} of term {}; {} has term {} there",
               say_subject(n->name), say_node(leader->name), say_index(index), say_term(term_at(n, index)),
               say_node(leader->name), say_term(term_at(leader, index)));
    break_reason(b, &n->book.heard.at, "gets a heartbeat with leaderCommit {}", say_index(n->book.heard.commit));
    break_or(b, RAFT_T08, "its heartbeats may not be meant to verify the log");
}

static bool is_unseen_count(const struct raft_model *m, const struct raft_break *b)
{
    const struct raft_node *leader = &m->node[b->at.node];
    const bool is_count = b->class == RAFT_T07 || b->class == RAFT_T09;
    return is_count && b->doubts && leader->is_sampled && !leader->book.exchanges;
}

/* This follower may have acknowledged the entry before its sample. */
static void counts_heal(struct step *s, const struct raft_entry *e)
{
    for (size_t i = 0; i < s->model->breaks; i++) {
        struct raft_break *b = &s->model->rule_break[i];
        const bool is_covered = b->cluster == s->node->cluster && b->term == e->term && b->index <= e->index;
        struct step of = {s->model, &s->model->node[b->at.node], s->cluster, s->fact};
        if (!is_covered || b->healed.how != RAFT_HOW_NONE || !is_unseen_count(s->model, b))
            continue;
        if (stated_is_protected(&of, b->index)) {
            b->healed = step_witness(s, RAFT_HOW_STATED, true);
            b->harmless = true;
        }
    }
}

static void after(struct step *s, void *state)
{
    (void)state;
    const struct raft_fact *f = s->fact;
    if (!f->is_sampled || f->is_unordered)
        return;
    if (f->kind == RAFT_FACT_COMMIT && s->node->book.heard.commit_only)
        check_heartbeat(s, f->index);
    if (f->kind == RAFT_FACT_APPEND && !s->node->book.exchanges) {
        check_kept(s, &f->entry);
        if (!s->node->is_timely)
            counts_heal(s, &f->entry);
    }
}

/* A follower that went on with a conflicting entry has acknowledged what it lacks, and its leader counted correctly. */
static bool was_misled(const struct raft_model *m, const struct raft_break *count)
{
    for (size_t i = 0; i < m->breaks; i++) {
        const struct raft_break *b = &m->rule_break[i];
        const bool is_kept = b->other == RAFT_T10 || b->other == RAFT_T17;
        const bool is_of_follower = b->cluster == count->cluster && b->at.node != count->at.node;
        if (is_kept && is_of_follower && b->term <= count->term && b->horizon >= count->term)
            return true;
    }
    return false;
}

static void finish(struct raft_model *m, void *state)
{
    (void)state;
    for (size_t i = m->breaks; i-- > 0;) {
        struct raft_break *b = &m->rule_break[i];
        if (is_unseen_count(m, b) && was_misled(m, b))
            memmove(b, b + 1, (--m->breaks - i) * sizeof *b);
    }
}

const struct raft_rules rules_sampled = {.after = after, .finish = finish};
