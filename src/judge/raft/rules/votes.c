/* Voters: one vote a term (T01), for a log that is up to date (T04), decided as one step (T18), answered in the term that
 * was taken over (T06). What candidates make of the votes is in rules/election.c. */
#include "raft/rules/votes.h"

#include <string.h>

#include "drd/drd.h"
#include "printed/state.h"
#include "raft/rules/families.h"
#include "util/text.h"

/* NULL: no memory. */
static struct voter *voter_of(struct step *s, struct votes *votes)
{
    return each_of(s, &votes->voter, sizeof(struct voter));
}

/* --- what a voter was asked --- */

static struct vote_asked *asked_find(struct voter *v, const char *from, uint64_t term)
{
    for (size_t i = 0; i < VOTER_ASKED; i++) {
        if (v->asked[i].letter.at.how != RAFT_HOW_NONE && v->asked[i].letter.term == term &&
            strcmp(v->asked[i].from, from) == 0)
            return &v->asked[i];
    }
    return NULL;
}

/* Of the requests of this candidate that were not answered yet, the oldest that a result of `term` may answer: refusals are
 * of the term of the request or a later one, votes of that very term. NULL: none. */
static struct vote_asked *asked_open(struct voter *v, const char *from, uint64_t term, bool granted)
{
    struct vote_asked *oldest = NULL;
    for (size_t i = 0; i < VOTER_ASKED; i++) {
        struct vote_asked *a = &v->asked[i];
        if (a->letter.at.how == RAFT_HOW_NONE || a->answered || strcmp(a->from, from) != 0)
            continue;
        if ((granted ? a->letter.term == term : a->letter.term <= term) &&
            (!oldest || a->letter.at.order < oldest->letter.at.order))
            oldest = a;
    }
    return oldest;
}

/* One of them whose term is higher: a result of `term` does not answer it as Figure 2 wants. Of a vote the latest. Of a refusal the
 * oldest: it may have waited for the connection since the request was disregarded. */
static struct vote_asked *asked_higher(struct voter *v, const char *from, uint64_t term, bool granted)
{
    struct vote_asked *found = NULL;
    for (size_t i = 0; i < VOTER_ASKED; i++) {
        struct vote_asked *a = &v->asked[i];
        if (a->letter.at.how == RAFT_HOW_NONE || a->answered || a->letter.term <= term || strcmp(a->from, from) != 0)
            continue;
        if (!found || (a->letter.term > found->letter.term) == granted)
            found = a;
    }
    return found;
}

/* A node may have lost what it had in an earlier incarnation. */
bool vote_log_end(struct raft_node *n, uint64_t *last, uint64_t *term)
{
    const struct raft_slot *slot = raft_node_slot(n, n->last);
    *last = n->last;
    *term = slot && !slot->earlier ? slot->variant->term : 0;
    return *term != 0;
}

static void asked_add(struct step *s, struct voter *v, const struct raft_message *m)
{
    struct vote_asked *a = asked_find(v, m->from, m->term);
    bool is_outdated = (!a || a->is_outdated) && book_is_outdated(&s->node->book, m->term, s->model->facts);
    if (!a)
        a = &v->asked[v->askeds++ % VOTER_ASKED];
    *a = (struct vote_asked){.letter = {.at = step_witness(s, RAFT_HOW_HEARD, true), .time = s->fact->time, .term = m->term,
                                        .index = m->prev_index, .log_term = m->prev_term, .thread = s->fact->thread}};
    a->is_outdated = is_outdated;
    text_copy(m->from, a->from, RAFT_NODE_NAME);
    if (!vote_log_end(s->node, &a->own_last, &a->own_last_term))
        a->own_last_term = 0;
}

/* --- T01, T18: a second vote --- */

static struct said say_candidate(const struct step *s, const char *id)
{
    return strcmp(id, s->node->id) == 0 ? say_text("itself") : say_node(step_peer(s, id));
}

static void reason_asked(struct raft_break *b, const struct step *s, const struct vote_asked *a)
{
    if (a)
        break_reason(b, &a->letter.at, "is asked for its vote in term {} by {}, whose log ends at index {} of term {}",
                     say_term(a->letter.term), say_node(step_peer(s, a->from)), say_index(a->letter.index),
                     say_term(a->letter.log_term));
}

static void reason_cast(struct raft_break *b, const struct step *s, const struct vote_cast *c)
{
    break_reason(b, &c->at, "votes for {} in term {}", say_candidate(s, c->candidate), say_term(c->term));
}

/* Who has sent AppendEntries of this term leads it: a vote for it now elects nobody. */
static bool leads_already(const struct step *s, const char *candidate, uint64_t term)
{
    const struct raft_exchange *x = book_find(&s->node->book, candidate);
    if (s->fact->is_sampled && !x && !s->fact->is_unordered)
        return term_led_by(s, term, candidate);
    return x && x->append_got.at.how != RAFT_HOW_NONE && x->append_got.term == term;
}

static void voted_twice(struct step *s, struct voter *v, const struct vote_cast *first, const char *candidate)
{
    const struct vote_asked *asked = asked_find(v, candidate, first->term);
    bool torn = asked && asked->letter.at.order < first->at.order && !step_dialect(s)->serial_votes;
    struct raft_break *b = break_add(s, torn ? RAFT_T18 : RAFT_T01, RAFT_SPOILS_ELECTION, first->term, 0, candidate);
    struct said second = say_candidate(s, candidate);
    const bool is_own = strcmp(first->candidate, s->node->id) == 0,
               is_forgotten = first->at.process != s->fact->process && first->recalled != s->fact->process;
    if (b)
        b->harmless = leads_already(s, candidate, first->term) || (is_own && is_forgotten && !term_was_led(s, first->term));
    if (torn)
        reason_asked(b, s, asked);
    if (b)
        reason_cast(b, s, first);
    if (!torn)
        reason_asked(b, s, asked);
    if (torn)
        break_text(b, "check", "{} voted for {} in term {} based on a check made before it had voted for {}",
                   say_subject(s->node->name), second, say_term(first->term), say_candidate(s, first->candidate));
    else
        break_text(b, "second", "{} voted for {} in term {}, in which it had voted for {}", say_subject(s->node->name),
                   second, say_term(first->term), say_candidate(s, first->candidate));
    if (torn)
        break_or(b, RAFT_T01, "it may handle one request at a time and not check votedFor at all");
    else if (first->at.process != s->fact->process)
        break_or(b, RAFT_T15, "it may have dropped the first vote when it restarted");
}

/* --- T04, T18: a vote for a log that is behind --- */

bool vote_is_behind(uint64_t last, uint64_t term, uint64_t other_last, uint64_t other_term)
{
    return term < other_term || (term == other_term && last < other_last);
}

struct position {
    uint64_t last, term;
};

static void voted_behind(struct step *s, const struct vote_asked *asked, uint64_t term, const char *candidate,
                         const struct position *its)
{
    struct raft_node *n = s->node;
    const struct raft_slot *slot = raft_node_slot(n, n->last);
    const struct raft_letter *heard = &n->book.heard;
    bool was_right =
        asked && asked->own_last_term && !vote_is_behind(its->last, its->term, asked->own_last, asked->own_last_term);
    /* What came after the request: entries of a leader of this term, or a later one, could not have changed the decision,
     * which was made when the term was taken over; those of an earlier leader should have been refused by then. */
    bool after = was_right && heard->at.how != RAFT_HOW_NONE && heard->at.order > asked->letter.at.order;
    if (after && heard->term >= term)
        return;
    bool torn = after || (was_right && n->leading == slot->variant->term && slot->witness.order > asked->letter.at.order);
    torn = torn && !step_dialect(s)->serial_votes;
    struct raft_break *b = break_add(s, torn ? RAFT_T18 : RAFT_T04, RAFT_SPOILS_ELECTION, term, 0, candidate);
    if (!b)
        return;
    if (torn || (asked && asked->letter.at.order < slot->witness.order))
        reason_asked(b, s, asked);
    break_holds(b, n, slot);
    if (!torn && asked && asked->letter.at.order > slot->witness.order)
        reason_asked(b, s, asked);
    break_text(
        b, "behind",
        "{} voted for {} in term {}, whose log ends at index {} of term {}{}: its own ends at index {} of term {}",
        say_subject(s->node->name), say_node(step_peer(s, candidate)), say_term(term), say_index(its->last),
        say_term(its->term), say_text(torn ? ", based on a comparison made before its own log grew" : ""), say_index(n->last),
        say_term(slot->variant->term));
    if (torn)
        break_or(b, RAFT_T04, "it may have compared the logs afterwards, and wrongly");
    else if (slot->witness.how == RAFT_HOW_LOADED && n->book.candidate.index != n->last)
        break_or(b, RAFT_T14, "it may have loaded fewer entries at its restart than its files hold");
    if (n->pending_count)
        break_likely(b, SIGHT_LOG,
                     "{} may have replaced its last entries already for AppendEntries that it had not answered: its "
                     "log on disk, or instrumentation, would show it",
                     say_node(s->node->name));
}

static struct voter *voter_named(struct votes *votes, const struct step *s, const char *id)
{
    const int node = raft_cluster_peer_node(s->cluster, id);
    return node >= 0 ? each_at(&votes->voter, (size_t)node) : NULL;
}

/* A reply may be seen some time after the decision. A leader of this term or a later one may have changed the log since. */
static bool may_be_seen_late(const struct step *s, uint64_t term)
{
    const struct raft_term *t = raft_cluster_term(s->cluster, term);
    const bool is_from_reply = s->cluster->protocol && step_dialect(s)->unchecked_messages; /* Marks show the vote. */
    return is_from_reply && (s->node->term > term || (t && t->leaders));
}

/* Whether the request that the voter got names this end of a log. A program may count its entries from 0. */
static bool is_shown_request(const struct raft_node *candidate, uint64_t term, const struct position *its)
{
    const struct raft_letter *r = &candidate->shown_request;
    const bool names_index = r->index == its->last || r->index + 1 == its->last;
    return candidate->is_request_paired && r->term == term && r->log_term == its->term && names_index;
}

/* Beside printed state, messages are unchecked only if they number the entries differently (sources/source_join.h). A
 * program may count the placeholder at the start of its log, for example. */
static bool may_count_differently(const struct step *s)
{
    return fact_is_printed(s->fact);
}

/* Whether the candidate's request of this term names a log that is not behind the voter's, `own`. */
static bool request_suffices(const struct raft_node *candidate, uint64_t term, const struct position *own)
{
    const struct raft_letter *r = &candidate->shown_request;
    return r->term == term && !vote_is_behind(r->index, r->log_term, own->last, own->term);
}

/* The candidate's log, `its`, is behind the voter's, `own`. If its request was not, the voter judged rightly: reports T03
 * for the candidate, and returns true. */
static bool check_overstated(struct step *candidate, struct votes *votes, uint64_t term, const struct position *its,
                             const struct position *own, const struct raft_witness *voted)
{
    const struct raft_node *n = candidate->node;
    const struct raft_letter *r = &n->shown_request;
    struct voter *v = voter_of(candidate, votes);
    const struct vote_cast *stood = vote_cast_find(v, term, n->id, NULL, false);
    if ((!stood && v->candidacy.term != term) || !request_suffices(n, term, own))
        return false;
    if (r->log_term == its->term && may_count_differently(candidate))
        return false;

    struct raft_break *b = break_add(candidate, RAFT_T03, RAFT_SPOILS_ELECTION, term, its->last, "overstated");
    if (!b)
        return true;
    b->at = stood ? stood->at : v->candidacy.at;
    b->is_latent = !stood;
    break_text(b, "overstated",
               "{} asked for votes in term {} with lastLogIndex {} and lastLogTerm {}, but its log ends at index {} of "
               "term {}",
               say_subject(n->name), say_term(term), say_index(r->index), say_term(r->log_term), say_index(its->last),
               say_term(its->term));
    break_reason(b, voted, "believes the request and votes for {}; its own log ends at index {} of term {}",
                 say_node(n->name), say_index(own->last), say_term(own->term));
    break_likely(b, DOUBT_GUESS, "the fields of the request were guessed from their names");
    if (r->log_term == its->term && r->index == its->last + 1)
        break_or(b, RAFT_T04, "the request may hold the length of the log, which the voter compared wrongly");
    return true;
}

/* False: nothing is known of the candidate's log. */
static bool check_up_to_date(struct step *s, struct votes *votes, struct voter *v, uint64_t term, const char *candidate)
{
    const struct vote_asked *asked = asked_find(v, candidate, term);
    const struct voter *other = asked ? NULL : voter_named(votes, s, candidate);
    const bool is_by_role =
        other && other->stood_term != term && other->candidacy.term == term && other->candidacy.last_term;
    struct position its, own;
    if (asked)
        its = (struct position){asked->letter.index, asked->letter.log_term};
    else if (other && other->stood_term == term && other->stood_last_term)
        its = (struct position){other->stood_last, other->stood_last_term};
    else if (is_by_role)
        its = (struct position){other->candidacy.last, other->candidacy.last_term};
    else
        return false;
    if (!vote_log_end(s->node, &own.last, &own.term) || !vote_is_behind(its.last, its.term, own.last, own.term) ||
        leads_already(s, candidate, term) || may_be_seen_late(s, term))
        return true;
    struct step of = {s->model, step_node(s, candidate), s->cluster, s->fact};
    const struct raft_witness voted = step_witness(s, RAFT_HOW_STATED, true);
    if (!asked && check_overstated(&of, votes, term, &its, &own, &voted))
        return true;
    voted_behind(s, asked, term, candidate, &its);
    struct raft_break *b = asked || is_shown_request(of.node, term, &its) ? NULL : break_open(s, RAFT_T04, RAFT_SPOILS_ELECTION, candidate);
    if (!b || b->at.order != s->model->facts)
        return true;
    break_likely(b, SIGHT_MESSAGES,
                 "the candidate's request was not seen: its log was taken from what the candidate reported, "
                 "because DRD cannot read its messages");
    b->is_latent = is_by_role;
    if (request_suffices(of.node, term, &own))
        b->former_shape = "overstated";
    return true;
}

static void voted_for_empty(struct step *s, size_t voter, const struct vote_cast *c)
{
    struct step of = *s; /* the voter's break, which the candidate shows */
    of.node = &s->model->node[voter];
    struct raft_break *b = break_add(&of, RAFT_T04, RAFT_SPOILS_ELECTION, c->term, 0, c->candidate);
    break_text(b, "behind", "{} voted for {} in term {}, whose log was empty: its own ended at index {} of term {}",
               say_subject(of.node->name), say_node(s->node->name), say_term(c->term), say_index(c->own_last),
               say_term(c->own_last_term));
    if (!b)
        return;
    b->at = c->at;
    break_reason(b, &c->own_at, "has index {} of term {} in its log", say_index(c->own_last),
                 say_term(c->own_last_term));
}

/* A leader deletes nothing: whose first entry stands at index 1 was elected with an empty log. */
static void check_began_empty(struct step *s, struct votes *votes)
{
    const struct raft_fact *f = s->fact;
    const struct raft_node *n = s->node;
    bool has_log = n->last || n->base || n->compacted;
    if (f->loaded || f->entry.index != 1 || has_log || !n->leading || n->leading != f->entry.term)
        return;
    for (size_t i = s->cluster->first_node; i < s->cluster->end_node; i++) {
        struct voter *v = s->model->node[i].cluster == n->cluster ? each_at(&votes->voter, i) : NULL;
        const struct vote_cast *c = v ? vote_cast_find(v, n->leading, n->id, NULL, false) : NULL;
        if (!c || !c->own_last_term)
            continue;
        const struct position empty = {0}, own = {c->own_last, c->own_last_term};
        if (!check_overstated(s, votes, c->term, &empty, &own, &c->at))
            voted_for_empty(s, i, c);
    }
}

/* --- votes --- */

struct vote_cast *vote_cast_find(struct voter *v, uint64_t term, const char *candidate, const char *protocol, bool other)
{
    for (size_t i = 0; i < VOTER_CASTS; i++) {
        struct vote_cast *c = &v->cast[i];
        if (other && c->has_lapsed)
            continue;
        if (c->at.how != RAFT_HOW_NONE && c->term == term && (!protocol || strcmp(c->protocol, protocol) == 0) &&
            (strcmp(c->candidate, candidate) == 0) != other)
            return c;
    }
    return NULL;
}

/* Whether it voted for this candidate in an earlier term. */
static bool was_cast(const struct voter *v, uint64_t term, const char *candidate)
{
    for (size_t i = 0; i < VOTER_CASTS; i++) {
        if (v->cast[i].at.how != RAFT_HOW_NONE && v->cast[i].term < term && strcmp(v->cast[i].candidate, candidate) == 0)
            return true;
    }
    return false;
}

/* A file that names somebody who did not ask shows no decision: a vote carried over from another term (T15). Nor does one
 * that names the node itself in a term that it learnt from others; what it sends will tell. */
static bool is_decision(const struct step *s, struct voter *v, uint64_t term, const char *candidate)
{
    bool file = s->fact->kind == RAFT_FACT_VOTE && (s->fact->written || s->fact->durable);
    if (!file || s->node->book.trigger.at.how == RAFT_HOW_NONE)
        return true;
    if (strcmp(candidate, s->node->id) == 0)
        return v->heard < term || !was_cast(v, term, candidate);
    return asked_find(v, candidate, term) != NULL;
}

/* A restarted node need not state its log again. The model then knows only the part that it has applied. */
static bool may_have_longer_log(struct raft_node *n)
{
    const struct raft_slot *end = raft_node_slot(n, n->last);
    return end && !end->witness.exact && node_former_term(n, n->last + 1);
}

static void stood(struct step *s, struct voter *v, uint64_t term)
{
    if (term == v->stood_term)
        return;
    v->stood_term = term;
    v->stood_before = v->stood;
    v->stood = s->model->facts;
    if (!vote_log_end(s->node, &v->stood_last, &v->stood_last_term) || may_have_longer_log(s->node))
        v->stood_last_term = 0;
}

/* The first sign of the role counts, because a leader's log grows. */
static void role_see(struct step *s, struct voter *v)
{
    const struct raft_fact *f = s->fact;
    struct vote_candidacy *c = &v->candidacy;
    if ((f->role != DRD_CANDIDATE && f->role != DRD_LEADER) || f->loaded || f->term == c->term)
        return;
    *c = (struct vote_candidacy){f->term, .at = step_witness(s, RAFT_HOW_STATED, true)};
    if (!vote_log_end(s->node, &c->last, &c->last_term) || may_have_longer_log(s->node))
        c->last_term = 0;
}

/* T01 by a leader that shows no vote for itself, and voted for another node. The role of a candidate would not prove
 * an own vote: a node has that role during a pre-vote too, and while it adopts a higher term. */
static void check_unshown_vote(struct step *s, struct voter *v, uint64_t term)
{
    const struct vote_cast *other = vote_cast_find(v, term, s->node->id, NULL, true);
    const bool has_messages = s->node->book.trigger.at.how != RAFT_HOW_NONE;
    const bool is_for_rival = other && *s->node->id && step_node(s, other->candidate);
    if (!is_for_rival || has_messages || v->candidacy.term != term || vote_cast_find(v, term, s->node->id, NULL, false))
        return;
    struct raft_break *b = break_add(s, RAFT_T01, RAFT_SPOILS_ELECTION, term, 0, other->candidate);
    if (!b)
        return;
    b->at = other->at;
    break_text(b, "second", "{} voted for {} in term {}, in which it also stood and won", say_subject(s->node->name),
               say_candidate(s, other->candidate), say_term(term));
    break_reason(b, &v->candidacy.at, "is a candidate of term {}", say_term(term));
    break_likely(b, SIGHT_VOTES, "its vote for itself was not seen, and follows from its role");
    b->harmless = b->is_latent = true; /* The other voters may have been a majority without it. */
}

/* Shown once more: synced, read back or sent it stays. */
static bool shown_again(const struct raft_fact *f, struct voter *v, uint64_t term, const char *candidate, const char *protocol, bool unsynced)
{
    struct vote_cast *known = vote_cast_find(v, term, candidate, protocol, false);
    if (known)
        known->has_lapsed = false;
    if (known && f->loaded)
        known->recalled = f->process;
    for (size_t i = 0; known && !unsynced && i < VOTER_CASTS; i++)
        if (&v->cast[i] == known)
            v->cast[i].unsynced = false;
    return known != NULL;
}

static void vote(struct step *s, struct votes *votes, struct voter *v, uint64_t term, const char *candidate)
{
    const char *protocol = s->fact->protocol ? s->fact->protocol : "";
    bool loaded = s->fact->loaded, unsynced = s->fact->kind == RAFT_FACT_VOTE && s->fact->written && !s->fact->durable;
    if (!term || !candidate[0] || !is_decision(s, v, term, candidate) || shown_again(s->fact, v, term, candidate, protocol, unsynced))
        return;
    const struct vote_cast *first = vote_cast_find(v, term, candidate, protocol, true);
    if (loaded && first)
        return; /* it remembers another vote than it gave: that is no decision of its own (T15) */
    bool known = vote_cast_find(v, term, candidate, NULL, false) != NULL, compared = true;
    if (first)
        voted_twice(s, v, first, candidate);
    if (strcmp(candidate, s->node->id) == 0)
        stood(s, v, term);
    else if (!loaded && !known)
        compared = check_up_to_date(s, votes, v, term, candidate);
    struct vote_cast *c = &v->cast[v->casts++ % VOTER_CASTS];
    *c = (struct vote_cast){.term = term, .protocol = protocol, .at = step_witness(s, RAFT_HOW_STATED, true), .unsynced = unsynced};
    text_copy(candidate, c->candidate, RAFT_NODE_NAME);
    if (!compared && vote_log_end(s->node, &c->own_last, &c->own_last_term))
        c->own_at = raft_node_slot(s->node, s->node->last)->witness;
}

/* --- results --- */

/* T06: the request was answered in the term that the voter had before it. */
static void answered_in_old_term(struct step *s, const struct voter *v, const struct vote_asked *asked,
                                 const struct raft_message *m)
{
    /* It took over the term because of this request? A refusal may have waited since before another message, or its own timer, made it. */
    bool adopted = m->success ? v->adopted >= asked->letter.term && v->adopted_at.order > asked->letter.at.order
        : v->adopted == asked->letter.term && v->adopted_by.order == asked->letter.at.order && v->stood_term != v->adopted;
    /* Not granted: requests may be disregarded, their term with them, while a leader is heard (dissertation, 4.2.3). */
    if (!m->success && !adopted)
        return;
    struct raft_break *b =
        break_add(s, RAFT_T06, adopted ? RAFT_SPOILS_NOTHING : RAFT_SPOILS_TERM, asked->letter.term, 0, m->to);
    reason_asked(b, s, asked);
    if (adopted)
        break_reason(b, &v->adopted_at, "adopts term {}", say_term(v->adopted));
    break_text(b, "vote", "{} {} {} its vote in term {} with a response of term {}", say_subject(s->node->name),
               say_text(m->success ? "gave" : "refused"), say_node(step_peer(s, m->to)), say_term(asked->letter.term),
               say_term(m->term));
}

/* It disregarded the term of the request, and votes in its own, or says once more whom it voted for: so does ovsdb-server
 * while it hears a leader, which hurts nobody. The latest vote that it wrote tells. */
static bool is_filed(const struct voter *v, const struct raft_message *m)
{
    return m->success && v->filed.term == m->term && strcmp(v->filed.candidate, m->vote[0] ? m->vote : m->to) == 0;
}

/* T06: RequestVote, receiver 1. */
static void granted_in_old_term(struct step *s, const struct vote_asked *asked)
{
    struct raft_break *b = break_add(s, RAFT_T06, RAFT_SPOILS_TERM, asked->letter.term, 0, "old vote");
    break_text(b, "old-vote", "{} granted {} its vote for term {}, although it was already in term {}",
               say_subject(s->node->name), say_node(step_peer(s, asked->from)), say_term(asked->letter.term),
               say_term(s->node->term));
    if (b)
        b->at = asked->letter.at;
}

static void result_sent(struct step *s, struct votes *votes, struct voter *v, const struct raft_message *m)
{
    struct vote_asked *asked = m->asked ? asked_find(v, m->to, m->asked) : asked_open(v, m->to, m->term, m->success);
    uint64_t term = m->term;
    if (!m->asked && !asked)
        asked = asked_higher(v, m->to, m->term, m->success);
    if (asked && asked->letter.term > m->term && !is_filed(v, m)) {
        answered_in_old_term(s, v, asked, m);
        term = asked->letter.term;
    }
    if (asked)
        asked->answered = true;
    if (!m->success)
        return;
    bool repeats_vote = m->vote[0] && is_filed(v, m); /* the result names the vote of its own term */
    if (asked && asked->is_outdated && !repeats_vote)
        granted_in_old_term(s, asked);
    if (term != m->term && m->id) {
        votes->late[votes->lates % VOTES_LATE].id = m->id;
        votes->late[votes->lates++ % VOTES_LATE].term = term;
    }
    vote(s, votes, v, term, m->vote[0] ? m->vote : m->to);
}

/* T01 by a node that is not recorded: two candidates got its vote. */
static void given_twice(struct step *s, struct votes *votes, const struct vote_ballot *second)
{
    const struct vote_ballot *first = NULL;
    size_t other = 0;
    for (size_t n = s->cluster->first_node; !first && n < s->cluster->end_node; n++) {
        const struct voter *v = &s->model->node[n] == s->node ? NULL : each_at(&votes->voter, n);
        for (size_t i = 0; v && !first && i < VOTER_BALLOTS && s->model->node[n].cluster == s->node->cluster; i++) {
            const struct vote_ballot *b = &v->ballot[i];
            if (b->at.how != RAFT_HOW_NONE && !b->pre_vote && b->term == second->term && strcmp(b->from, second->from) == 0)
                first = b, other = n;
        }
    }
    struct raft_break *b =
        first ? break_add(s, RAFT_T01, RAFT_SPOILS_ELECTION, second->term, 0, second->from) : NULL;
    if (!b)
        return;
    b->unrecorded = true;
    break_reason(b, &first->at, "gets the vote of {} for term {}", say_node(second->from), say_term(second->term));
    break_text(b, "second", "node {} voted for {} in term {}, in which it had voted for {}", say_node(second->from),
               say_node(s->node->name), say_term(second->term), say_node(s->model->node[other].name));
    break_likely(b, DOUBT_NODE,
                 "node {} is not recorded: its recording would show whether it voted twice or lost its vote at a "
                 "restart",
                 say_node(second->from));
}

static void result_received(struct step *s, struct votes *votes, struct voter *v, const struct raft_message *m)
{
    struct vote_ballot *b = &v->ballot[v->ballots++ % VOTER_BALLOTS];
    *b = (struct vote_ballot){
        .term = m->asked ? m->asked : m->term, .pre_vote = m->pre_vote, .at = step_witness(s, RAFT_HOW_HEARD, true)};
    text_copy(m->from, b->from, RAFT_NODE_NAME);
    for (size_t i = 0; m->id && i < VOTES_LATE; i++) {
        if (votes->late[i].id == m->id)
            b->term = votes->late[i].term;
    }
    if (!b->pre_vote && !step_node(s, m->from))
        given_twice(s, votes, b);
}

static void refusal_received(struct step *s, struct voter *v, const struct raft_message *m)
{
    v->refusal = (struct vote_ballot){.term = m->asked ? m->asked : m->term, .at = step_witness(s, RAFT_HOW_HEARD, true)};
    text_copy(m->from, v->refusal.from, RAFT_NODE_NAME);
}

/* --- facts --- */

/* A server that is being removed or demoted may stand, but has no vote to give to itself. */
static bool stands_without_vote(const struct raft_node *n, const struct raft_message *m)
{
    const struct raft_members *members = members_at(&n->book, UINT64_MAX);
    return members && members_has(members->text, m->to) && !members_has(members->text, m->from);
}

static void sent(struct step *s, struct votes *votes, struct voter *v, const struct raft_message *m)
{
    if (m->type == RAFT_REQUEST_VOTE && !m->pre_vote && stands_without_vote(s->node, m))
        stood(s, v, m->term);
    else if (m->type == RAFT_REQUEST_VOTE && !m->pre_vote)
        vote(s, votes, v, m->term, m->from);
    else if (m->type == RAFT_REQUEST_VOTE_RESULT && !m->pre_vote)
        result_sent(s, votes, v, m);
    else if (m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT)
        election_check(s, votes, v, m->term);
}

static void received(struct step *s, struct votes *votes, struct voter *v, const struct raft_message *m)
{
    if (m->type == RAFT_REQUEST_VOTE && !m->pre_vote)
        asked_add(s, v, m);
    else if (m->type == RAFT_REQUEST_VOTE_RESULT && m->success)
        result_received(s, votes, v, m);
    else if (m->type == RAFT_REQUEST_VOTE_RESULT && !m->pre_vote)
        refusal_received(s, v, m);
    else if (m->type == RAFT_CLIENT_REQUEST)
        late_command(s, v, m);
    if (m->type <= RAFT_INSTALL_SNAPSHOT_RESULT && !m->pre_vote && m->term > v->heard) {
        v->heard = m->term;
        v->heard_at = step_witness(s, RAFT_HOW_HEARD, true);
    }
}

static void adopts(struct step *s, struct voter *v)
{
    if (s->fact->loaded || s->fact->term <= v->adopted)
        return;
    v->adopted = s->fact->term;
    v->adopted_at = step_witness(s, RAFT_HOW_STATED, true);
    v->adopted_by = s->node->book.trigger.at;
}

static void stated(struct step *s, struct votes *votes, struct voter *v)
{
    const struct raft_fact *f = s->fact;
    adopts(s, v);
    if (f->kind == RAFT_FACT_VOTE) {
        v->filed = (struct vote_cast){.term = f->term, .at = step_witness(s, RAFT_HOW_WRITTEN, true)};
        text_copy(f->peer, v->filed.candidate, RAFT_NODE_NAME);
        vote(s, votes, v, f->term, f->peer);
        if (s->node->leading == f->term && !leads_already(s, f->peer, f->term))
            check_unshown_vote(s, v, f->term);
    }
    if (f->kind == RAFT_FACT_ROLE)
        role_see(s, v);
    if (f->kind == RAFT_FACT_ROLE && f->role == 2 && !f->loaded) {
        check_unshown_vote(s, v, f->term);
        election_check(s, votes, v, f->term);
    }
}

static void truncated(struct step *s, struct voter *v)
{
    const struct raft_book *b = &s->node->book;
    if (!b->configurations || b->members[b->configurations - 1].index <= s->fact->index)
        return;
    v->cut = b->members[b->configurations - 1].index;
    v->cut_at = step_witness(s, RAFT_HOW_WRITTEN, true);
}

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    struct voter *v = f->again || f->kind > RAFT_FACT_TRUNCATE ? NULL : voter_of(s, state);
    if (!v)
        return;
    switch (f->kind) {
    case RAFT_FACT_SENT:
        sent(s, state, v, f->message);
        break;
    case RAFT_FACT_RECEIVED:
        received(s, state, v, f->message);
        break;
    case RAFT_FACT_APPEND:
        late_append(s, v);
        check_began_empty(s, state);
        break;
    case RAFT_FACT_TRUNCATE:
        truncated(s, v);
        break;
    default:
        stated(s, state, v);
        break;
    }
}

/* What is not persistent is gone (Figure 2, State). A vote that was not synced may be gone too: if it is not, it is read back. */
static void restart(struct step *s, void *state)
{
    struct voter *v = voter_of(s, state);
    if (!v)
        return;
    for (size_t i = 0; i < VOTER_CASTS; i++) {
        v->cast[i].has_lapsed |= s->node->may_be_new;
        if (v->cast[i].unsynced)
            v->cast[i].at.how = RAFT_HOW_NONE;
    }
    memset(v->asked, 0, sizeof v->asked);
    memset(v->ballot, 0, sizeof v->ballot);
    memset(v->command, 0, sizeof v->command);
    v->refusal = (struct vote_ballot){0};
    v->ballots = v->stood = v->stood_before = v->cut = 0;
    v->adopted = v->heard = v->led = v->stood_term = 0;
    v->candidacy.term = v->first_line = 0;
}

static void after(struct step *s, void *state)
{
    electorate_see(s, state);
}

static void finish(struct raft_model *m, void *state)
{
    elections_finish(m, state);
}

const struct raft_rules rules_votes = {
    .size = sizeof(struct votes), .each = sizeof(struct voter), .before = before, .restart = restart,
    .after = after, .finish = finish,
};
