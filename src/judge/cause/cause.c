#include "cause/cause.h"

#include <string.h>

#include "raft/conflict.h"
#include "util/alloc.h"

/* The terms that a violation speaks of: from the first in which one of its entries was made to the last that led it. */
struct span {
    uint64_t first, last;
};

static void span_add(struct span *s, uint64_t term)
{
    if (!term || term == UINT64_MAX)
        return;
    if (!s->first || term < s->first)
        s->first = term;
    if (term > s->last)
        s->last = term;
}

static struct span terms_of(const struct raft_finding *f)
{
    struct span s = {0};
    span_add(&s, f->term);
    for (size_t i = 0; i < f->sides; i++) {
        const struct raft_variant *v = f->side[i].variant;
        if (!v)
            continue;
        span_add(&s, v->term);
        span_add(&s, v->led_term);
        span_add(&s, v->committed_term);
    }
    return s;
}

/* When the later of two sides was first seen: what spoils a violation stands before that. */
static uint64_t completed(const struct raft_finding *f)
{
    uint64_t last = 0;
    for (size_t i = 0; i < f->sides; i++) {
        uint64_t first = UINT64_MAX;
        for (size_t w = 0; w < f->side[i].witnesses; w++) {
            if (f->side[i].witness[w].order < first)
                first = f->side[i].witness[w].order;
        }
        if (first != UINT64_MAX && first > last)
            last = first;
    }
    return last > f->order ? last : f->order;
}

static bool about_log(const struct raft_finding *f)
{
    return f->property == RAFT_STATE_MACHINE_SAFETY || f->property == RAFT_LEADER_COMPLETENESS ||
           f->property == RAFT_LOG_MATCHING || f->property == RAFT_LEADER_APPEND_ONLY;
}

static bool about_state(const struct raft_finding *f)
{
    return f->property == RAFT_STATE_DETERMINISM || f->property == RAFT_APPLIED_IN_ORDER || f->property == RAFT_EXACTLY_ONCE;
}

/* It voted for itself, and never led that term: the vote helped nobody into office. */
static bool is_vain(const struct raft_model *m, const struct raft_break *b)
{
    const struct raft_term *t = raft_cluster_term(&m->cluster[b->cluster], b->term);
    if (!b->peer[0] || strcmp(b->peer, m->node[b->at.node].id) != 0)
        return false;
    for (size_t i = 0; t && i < t->leaders; i++) {
        if (t->leader[i].witness.node == b->at.node || strcmp(t->leader[i].id, b->peer) == 0)
            return false;
    }
    return true;
}

static bool spoils_election(const struct raft_model *m, const struct raft_finding *f, const struct raft_break *b,
                            const struct span *terms)
{
    if (is_vain(m, b))
        return false;
    if (f->property == RAFT_ELECTION_SAFETY)
        return b->term == f->term;
    return about_log(f) && b->term >= terms->first && b->term <= terms->last;
}

static bool spoils_term(const struct raft_finding *f, const struct raft_break *b, const struct span *terms)
{
    if (f->property == RAFT_TERM_MONOTONIC)
        return b->at.node == f->side[0].witness[0].node;
    return b->term <= terms->last;
}

/* Whether the break came before the violation, and could still do harm then. */
static bool is_open_before(const struct raft_finding *f, const struct raft_break *b)
{
    bool is_healed = b->healed.how != RAFT_HOW_NONE && b->healed.order <= f->order;
    return b->cluster == f->cluster && b->at.order <= completed(f) && !is_healed;
}

/* The break made the entry of a lost write count as committed. If its index is not known, bounds for it are. */
static bool spoils_write(const struct client_conflict *c, const struct raft_break *b)
{
    uint64_t first = c->index ? c->index : c->first.log_begin + 1;
    uint64_t last = c->index ? c->index : c->first.log_end;
    if (b->spoils == RAFT_SPOILS_COMMIT)
        return b->index >= first;
    return b->spoils == RAFT_SPOILS_ACK && b->index <= last;
}

/* A read that was confirmed wrongly, and still missed nothing. */
static bool is_lucky_read(const struct raft_break *b)
{
    return b->is_latent && b->spoils == RAFT_SPOILS_READ;
}

bool cause_depends(const struct raft_model *m, const struct raft_finding *f, const struct raft_break *b)
{
    struct span terms = terms_of(f);
    if (!is_open_before(f, b) || (b->last && f->index > b->last) || is_lucky_read(b))
        return false;
    if (f->lost_write && spoils_write(f->conflict, b))
        return true;
    switch (b->spoils) {
    case RAFT_SPOILS_ELECTION:
        return spoils_election(m, f, b, &terms);
    case RAFT_SPOILS_TERM:
        return spoils_term(f, b, &terms);
    case RAFT_SPOILS_MEMBERS:
        return (about_log(f) || f->property == RAFT_ELECTION_SAFETY) && b->term <= terms.last;
    case RAFT_SPOILS_LOG: case RAFT_SPOILS_ACK:
        return (about_log(f) && b->index <= f->index) || (f->property == RAFT_STATE_DETERMINISM && b->index <= f->index);
    case RAFT_SPOILS_COMMIT:
        if (f->property == RAFT_COMMIT_MONOTONIC) /* that a node goes back is its own doing */
            return b->at.node == f->side[0].witness[0].node;
        return about_log(f) && b->index >= f->index;
    case RAFT_SPOILS_STATE:
        return about_state(f) && b->index <= f->index;
    case RAFT_SPOILS_READ:
        return f->property == RAFT_LINEARIZABLE_READS;
    case RAFT_SPOILS_NOTHING:
        break;
    }
    return false;
}

static bool is_needed(const struct raft_model *m, const struct raft_break *b)
{
    bool needed = !b->harmless;
    for (size_t i = 0; i < m->findings && !needed; i++)
        needed = cause_depends(m, &m->finding[i], b);
    return needed;
}

void cause_drop_harmless(struct raft_model *m)
{
    size_t kept = 0;
    for (size_t i = 0; i < m->breaks; i++) {
        const struct raft_break *b = &m->rule_break[i];
        if (is_needed(m, b))
            m->rule_break[kept++] = *b;
        else if (b->doubts & DOUBT_ORDER)
            *ARRAY_ADD(m->unfounded, m->unfoundeds) = *b;
        else
            m->situations.harmless[b->situation.kind] |= b->situation.states;
    }
    m->breaks = kept;
}

void cause_drop_lucky_reads(struct raft_model *m)
{
    size_t kept = 0;
    for (size_t i = 0; i < m->breaks; i++) {
        if (!is_lucky_read(&m->rule_break[i]))
            m->rule_break[kept++] = m->rule_break[i];
    }
    m->breaks = kept;
}

static bool at_restart(const struct raft_break *b)
{
    return b->class == RAFT_T14 || b->class == RAFT_T15 || b->class == RAFT_T25;
}

/* At one event, a loss at a restart explains what the node does without that state. A break that is harmless by itself
 * needs another break to do harm. */
static bool is_earlier(const struct raft_break *a, const struct raft_break *b)
{
    if (a->at.order != b->at.order)
        return a->at.order < b->at.order;
    if (at_restart(a) != at_restart(b))
        return at_restart(a);
    return !a->harmless && b->harmless;
}

static bool is_seen(const struct raft_model *m, const struct raft_break *b)
{
    return raft_break_grade(m, b) == GRADE_SEEN;
}

const struct raft_break *cause_rule(const struct raft_model *m, bool harmful)
{
    const struct raft_break *first = NULL;
    for (size_t i = 0; i < m->breaks; i++) {
        const struct raft_break *b = &m->rule_break[i];
        bool counts = is_seen(m, b) && !b->is_latent && (!harmful || b->spoils != RAFT_SPOILS_NOTHING);
        if (counts && (!first || is_earlier(b, first)))
            first = b;
    }
    return first;
}

/* Reads come late: they are many, and each is over once it is answered. So are first steps that have affected nothing. */
static int latent_rank(const struct raft_break *b)
{
    const bool is_first_step = b->spoils == RAFT_SPOILS_NOTHING || (b->class == RAFT_T23 && b->healed.how);
    return is_first_step ? 2 : is_lucky_read(b);
}

static const struct raft_break *first_latent(const struct raft_model *m)
{
    const struct raft_break *first = NULL;
    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        if (b->is_latent && is_seen(m, b) && (!first || latent_rank(b) < latent_rank(first)))
            first = b;
    }
    return first;
}

static bool spoils_entries(const struct raft_break *b)
{
    return b->spoils != RAFT_SPOILS_NOTHING && b->spoils != RAFT_SPOILS_STATE && b->spoils != RAFT_SPOILS_READ;
}

/* Whether the same node later did something that the lost term explains, such as a second vote. */
static bool has_consequence(const struct raft_model *m, const struct raft_break *lost)
{
    for (size_t i = 0; i < m->breaks; i++) {
        const struct raft_break *b = &m->rule_break[i];
        bool follows = b->at.node == lost->at.node && b->at.order > lost->at.order && b->term <= lost->horizon;
        if (follows && !b->harmless && (b->class == lost->class || b->other == lost->class))
            return true;
    }
    return false;
}

enum link { LINK_NONE, LINK_POSSIBLE, LINK_TRACED };

/* The break is the recorded difference between the states. Its class is inferred, for lack of another explanation. */
static bool is_violation_itself(const struct raft_break *b)
{
    return (b->class == RAFT_T24 && b->doubts) || b->other == RAFT_T24;
}

/* How well a break explains a violation. A wrong term matters only in terms that existed then, and only once the node
 * acts in it. Wrong entries can cause any wrong read or state, even if the entries themselves were never compared. */
static enum link link_of(const struct raft_model *m, const struct raft_finding *f, const struct raft_break *b)
{
    if (!cause_depends(m, f, b)) {
        bool is_downstream = about_state(f) || f->property == RAFT_LINEARIZABLE_READS;
        bool may_harm = spoils_entries(b) && !b->harmless && !b->is_latent;
        return is_downstream && is_open_before(f, b) && may_harm ? LINK_POSSIBLE : LINK_NONE;
    }
    if (is_violation_itself(b))
        return LINK_POSSIBLE;
    if (b->spoils != RAFT_SPOILS_TERM || f->property == RAFT_TERM_MONOTONIC)
        return LINK_TRACED;
    if (b->horizon < terms_of(f).first)
        return LINK_POSSIBLE;
    return !b->harmless || has_consequence(m, b) ? LINK_TRACED : LINK_POSSIBLE;
}

/* The logs matched again before the violation. A state machine or a client may still show what they held meanwhile. */
static bool is_repaired(const struct raft_finding *f, const struct raft_break *b)
{
    if (!b->repair.order || b->repair.order >= f->order)
        return false;
    return !b->repair.doubted || (about_log(f) && f->index > b->repair.doubted);
}

static const struct raft_break *earliest(const struct raft_model *m, const struct raft_finding *f, const bool *precedes,
                                         enum link link, bool skips_repaired)
{
    const struct raft_break *first = NULL;
    for (size_t i = 0; i < m->breaks; i++) {
        const struct raft_break *b = &m->rule_break[i];
        if (f && skips_repaired && is_repaired(f, b))
            continue;
        bool fits = !f || (link_of(m, f, b) == link && (!precedes || precedes[i]));
        if (fits && (!first || is_earlier(b, first)))
            first = b;
    }
    return first;
}

static void doubt_add(struct cause *c, const struct sentence *why)
{
    c->certainty = CERTAINTY_LIKELY;
    sentence_say(&c->settle, sentence_is_empty(&c->settle) ? "{}" : "; {}", say_sentence(why));
}

static bool is_linked(const struct raft_model *m, const struct raft_finding *f, const struct raft_break *b)
{
    return link_of(m, f, b) == LINK_TRACED || (is_violation_itself(b) && cause_depends(m, f, b));
}

bool cause_is_only_possible(const struct cause *c, const struct raft_finding *f)
{
    return f && c->rule_break && c->evidence == CLAIM_POSSIBLE;
}

bool cause_explains_check(const struct cause *c, const struct raft_finding *f)
{
    return !f && !c->explains_crash && c->evidence == CLAIM_SEEN;
}

/* A cause is known only if the break, its class and its link to the violation were all observed. The harm that a rule
 * predicts confirms the inferred entries on which that rule rests. */
static void judge(struct cause *c, const struct raft_model *m, const struct raft_finding *f)
{
    const struct raft_break *b = c->rule_break;
    const bool has_seen_harm = f && raft_finding_grade(m, f) == GRADE_SEEN;
    struct sentence why = {0};
    c->certainty = CERTAINTY_KNOWN;
    c->evidence = f && is_linked(m, f, b) ? CLAIM_SEEN : CLAIM_POSSIBLE;
    if (b->other) {
        struct sentence other = {0};
        sentence_say(&other, "{} is also possible: {}", say_text(raft_classes[b->other].id), say_text(b->other_why));
        doubt_add(c, &other);
    }

    if (cause_is_only_possible(c, f))
        sentence_say(&why, "this broken rule came before the violation, but no link between them was observed");
    else if (b->doubts)
        why = b->settle;
    else if (!is_seen(m, b) && !has_seen_harm)
        sentence_say(&why, "a log was only inferred from messages");
    if (!sentence_is_empty(&why))
        doubt_add(c, &why);
}

const struct raft_break *cause_former(const struct raft_model *m, const struct raft_finding *f, const bool *precedes)
{
    const struct raft_break *traced = earliest(m, f, precedes, LINK_TRACED, false);
    return traced ? traced : earliest(m, f, precedes, LINK_POSSIBLE, false);
}

static const struct raft_break *first_of_application(const struct raft_model *m)
{
    const struct raft_break *first = NULL;
    for (const struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        if (is_seen(m, b) && !*b->library && (!first || is_earlier(b, first)))
            first = b;
    }
    return first;
}

void cause_find(struct cause *c, const struct raft_model *m, const struct raft_finding *f, const bool *precedes)
{
    *c = (struct cause){.rule_break = f ? NULL : cause_rule(m, false)};
    if (!c->rule_break && !f)
        c->rule_break = first_latent(m);
    if (!c->rule_break)
        c->rule_break = earliest(m, f, precedes, LINK_TRACED, true);
    if (!c->rule_break)
        c->rule_break = earliest(m, f, precedes, LINK_POSSIBLE, true);
    c->former = f ? cause_former(m, f, precedes) : c->rule_break;
    if (!c->rule_break)
        return;
    if (!f && *c->rule_break->library && first_of_application(m))
        c->rule_break = first_of_application(m);
    judge(c, m, f);
    chain_build(c, m, f);
}

void cause_find_crash(struct cause *c, const struct raft_model *m, uint32_t process)
{
    const struct raft_break *found = NULL;
    for (size_t i = 0; i < m->breaks; i++) {
        const struct raft_break *b = &m->rule_break[i];
        const bool is_in_hand = b->in_hand.how != RAFT_HOW_NONE && b->in_hand.process == process;
        if (is_in_hand && (!found || b->in_hand.order > found->in_hand.order))
            found = b;
    }
    if (!found)
        return;

    *c = (struct cause){.rule_break = found, .former = c->former, .explains_crash = true};
    judge(c, m, NULL);
    c->evidence = CLAIM_SEEN;
    chain_build(c, m, NULL);
}
