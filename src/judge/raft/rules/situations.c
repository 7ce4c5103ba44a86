/* Recognizes the situations of raft/situations.def, in messages or else in the nodes' state, and labels each break with
 * the state in which its node met the situation last. Saved cases depend on the order of a situation's traits. */
#include <string.h>
#include <sys/param.h>

#include "drd/drd.h"
#include "raft/rules/commit.h"
#include "raft/rules/votes.h"

struct log_end {
    uint64_t last, term;
    bool is_known;
};

struct decider {
    uint16_t latest[SITUATION_KINDS]; /* the state in which the node met each situation last */
    uint16_t open[SITUATION_KINDS];   /* the same, if its answer has not been seen yet */
    uint64_t stood;                   /* the latest term in which it was a candidate */
    struct log_end stood_with;
    bool stood_behind; /* Another member's log was more up-to-date then. */
    uint64_t followed; /* the latest term whose leader it has heard */
    uint64_t asked;    /* the term of a RequestVote that it has not answered; 0: there is none */
    char asker[RAFT_NODE_NAME];
    uint64_t disrupted; /* the latest term in which it had a leader, and was asked for a vote in a later term */
    uint64_t adopted;   /* the latest term that was taken for a sign of a request */
    uint16_t assumed;   /* the state of SITUATION_BEHIND that only this sign has shown */
    bool has_conflict;  /* The latest AppendEntries that matched its log replaces an entry. */
    bool has_replaced;  /* an entry of its log, in this incarnation */
};

/* The node of a step. */
struct scene {
    struct step step;
    struct raft_node *node;
    struct decider *own;
    struct each *all;
};

static struct scene scene_of(const struct step *s, struct each *all, struct raft_node *n)
{
    struct scene c = {{s->model, n, s->cluster, s->fact}, n, NULL, all};
    c.own = each_of(&c.step, all, sizeof *c.own);
    return c;
}

static bool hears_messages(const struct raft_node *n)
{
    return n->book.trigger.at.how != RAFT_HOW_NONE;
}

static struct raft_node *member_next(const struct scene *c, struct raft_node *n)
{
    struct raft_node *const all = c->step.model->node;
    for (n = n ? n + 1 : all + c->step.cluster->first_node; n < all + c->step.cluster->end_node; n++) {
        if (n->cluster == c->node->cluster && n != c->node)
            return n;
    }
    return NULL;
}

/* ---- counting ---- */

/* The fourth trait of each situation is whether the node has restarted. */
static void situation_open(struct scene *c, enum situation_kind kind, bool first, bool second, bool third)
{
    const unsigned state = first | second << 1 | third << 2 | (c->node->incarnation > 1) << 3;
    c->own->latest[kind] = c->own->open[kind] = (uint16_t)(1u << state);
}

static void situation_close(struct scene *c, enum situation_kind kind)
{
    c->step.model->situations.decided[kind] |= c->own->open[kind];
    c->own->open[kind] = 0;
}

static void situation_meet(struct scene *c, enum situation_kind kind, bool first, bool second, bool third)
{
    situation_open(c, kind, first, second, third);
    situation_close(c, kind);
}

/* If the situation was not recognized before its wrong answer, its absence from another run would mean nothing. The
 * exceptions are a follower that keeps an entry which its leader lacks, and a candidate that leads without a majority:
 * their state shows only the right answer. */
static void breaks_label(struct raft_model *m, void *state)
{
    for (size_t i = m->breaks; i-- > 0 && !m->rule_break[i].has_situation;) {
        struct raft_break *b = &m->rule_break[i];
        const struct decider *own = b->unrecorded ? NULL : each_at(state, b->at.node);
        const enum situation_kind kind = situation_of_break(b);
        const bool keeps_entry = kind == SITUATION_UNVERIFIED || kind == SITUATION_MISMATCH;
        b->has_situation = true;
        if (own && own->latest[kind])
            b->situation = (struct situation){kind, own->latest[kind]};
        else if (kind == SITUATION_CONFLICT || (own && keeps_entry && !hears_messages(&m->node[b->at.node])))
            b->situation = (struct situation){SITUATION_CONFLICT, UINT16_MAX};
        else if (kind == SITUATION_BALLOT)
            b->situation = (struct situation){SITUATION_BALLOT, UINT16_MAX};
    }
}

/* ---- elections ---- */

static struct log_end log_end_of(struct raft_node *n)
{
    struct log_end end;
    end.is_known = vote_log_end(n, &end.last, &end.term) || (!n->last && (n->own_log || n->incarnation == 1));
    return end;
}

static bool is_ahead(struct raft_node *n, struct log_end its)
{
    const struct log_end own = log_end_of(n);
    return its.is_known && own.is_known && vote_is_behind(its.last, its.term, own.last, own.term);
}

/* The node's first vote of a term; NULL: it has given none. */
static const struct raft_vote *vote_of(const struct scene *c, uint64_t term)
{
    const struct raft_term *t = raft_cluster_term(c->step.cluster, term);
    for (size_t i = 0; t && i < t->votes; i++) {
        if (&c->step.model->node[t->vote[i].witness.node] == c->node)
            return &t->vote[i];
    }
    return NULL;
}

/* A voter has only one reason to refuse: its vote is given, or the candidate's log is behind. */
static void vote_weigh(struct scene *c, const char *candidate, uint64_t term, struct log_end its)
{
    const struct raft_vote *vote = vote_of(c, term);
    const struct log_end own = log_end_of(c->node);
    const bool is_behind = is_ahead(c->node, its);
    const bool has_stood = c->own->stood == term;
    const bool is_busy = c->own->asked == term && strcmp(c->own->asker, candidate) != 0;
    if (vote && !strcmp(vote->candidate, candidate))
        return;
    if (!is_behind && (vote || has_stood || is_busy)) {
        const bool is_of_other_life = vote && vote->incarnation != c->node->incarnation;
        situation_meet(c, SITUATION_RIVAL, has_stood, c->own->followed == term, is_of_other_life || is_busy);
    } else if (is_behind && !vote && !has_stood) {
        situation_open(c, SITUATION_BEHIND, its.term < own.term, its.last < own.last, its.last < c->node->commit);
    }
}

static void candidacy_see(struct scene *c, uint64_t term)
{
    if (term <= c->own->stood)
        return;
    const struct log_end end = c->own->stood_with = log_end_of(c->node);
    c->own->stood = term;
    if (term == c->own->adopted) /* Its own timer has raised the term. */
        c->step.model->situations.decided[SITUATION_BEHIND] &= (uint16_t)~c->own->assumed;
    c->own->stood_behind = false;
    for (struct raft_node *other = NULL; (other = member_next(c, other));)
        c->own->stood_behind |= is_ahead(other, end);
    situation_open(c, SITUATION_CAMPAIGN, end.term + 1 < term, c->own->stood_behind, c->node->snapshot);
    situation_meet(c, SITUATION_STORED, end.last > c->node->commit, c->node->snapshot, false);
    situation_close(c, SITUATION_BALLOT);
    situation_close(c, SITUATION_RESTART);
}

/* A request that overstates its log may show only in the vote of a node whose log is ahead. */
static void campaign_hear(struct scene *c, const struct raft_message *m)
{
    struct raft_node *sender = step_node(&c->step, m->from);
    if (!sender)
        return;
    struct scene candidate = scene_of(&c->step, c->all, sender);
    const struct decider *its = candidate.own;
    if (its->stood == m->term && (!its->stood_behind || is_ahead(c->node, its->stood_with)))
        situation_close(&candidate, SITUATION_CAMPAIGN);
}

static bool is_candidate(const struct scene *c)
{
    const uint64_t term = c->own->stood;
    return term && term == c->node->term && c->node->leading < term && c->own->followed < term;
}

static void winner_hear(struct scene *c, uint64_t term)
{
    if (term > c->own->followed && term == c->node->term && (is_candidate(c) || vote_of(c, term)))
        situation_meet(c, SITUATION_LOST, is_candidate(c), false, false);
    c->own->followed = MAX(c->own->followed, term);
}

static void request_receive(struct scene *c, const struct raft_message *m, struct log_end its)
{
    if (m->term < c->node->term)
        return;
    c->own->open[SITUATION_BEHIND] = 0;
    vote_weigh(c, m->from, m->term, its);
    campaign_hear(c, m);
    c->own->asked = m->term;
    memcpy(c->own->asker, m->from, RAFT_NODE_NAME);
}

/* A voter that disregards a request keeps its term, and has compared no logs. */
static void request_answer(struct scene *c, const struct raft_message *m)
{
    if (m->term == c->own->asked && !strcmp(m->to, c->own->asker))
        situation_close(c, SITUATION_BEHIND);
    c->own->asked = 0;
}

static void ballot_receive(struct scene *c, const struct raft_message *m)
{
    const struct raft_exchange *x = book_find(&c->node->book, m->from);
    const uint64_t term = m->asked ?: m->term;
    const bool is_stale = m->pre_vote || term < c->node->term;
    const bool is_repeated = x && x->vote_got.term == term;
    size_t votes = 2; /* its own, and this one */
    for (size_t i = 0; i < c->node->book.exchanges; i++)
        votes += c->node->book.exchange[i].vote_got.term == term;
    const uint16_t earlier = c->own->open[SITUATION_BALLOT];
    if (term <= c->node->term && (is_stale || is_repeated || !m->success || 2 * votes <= c->step.cluster->peers))
        situation_open(c, SITUATION_BALLOT, is_stale, is_repeated, m->success);
    c->own->open[SITUATION_BALLOT] |= earlier;
}

/* Only a lost election shows the right answer. A node that leads too early may be seen to lead only after the missing
 * vote has come. */
static void ballot_settle(struct scene *c)
{
    if (c->node->leading >= c->own->stood)
        c->own->open[SITUATION_BALLOT] = 0;
    else if (!is_candidate(c))
        situation_close(c, SITUATION_BALLOT);
}

/* ---- messages ---- */

static void entries_receive(struct scene *c, const struct raft_message *m)
{
    struct raft_node *n = c->node;
    const struct raft_slot *previous = raft_node_slot(n, m->prev_index);
    const uint64_t end = m->prev_index + m->entries;
    const bool is_missing = m->prev_index > n->last && log_end_of(n).is_known;
    const bool differs = previous && previous->variant->term != m->prev_term;
    bool has_conflict = false;
    for (size_t i = 0; i < m->entries; i++) {
        const struct raft_slot *slot = raft_node_slot(n, m->entry[i].index);
        has_conflict |= slot && slot->variant->term != m->entry[i].term;
    }
    const struct raft_slot *next = has_conflict ? NULL : raft_node_slot(n, end + 1);
    const bool is_next_older = next && next->variant->term < m->term;

    if (m->commit > n->commit && (m->commit > end || differs))
        situation_meet(c, SITUATION_UNVERIFIED, next, is_next_older, differs || is_missing);
    if (is_missing || differs) {
        situation_open(c, SITUATION_MISMATCH, is_missing, m->entries, m->prev_index == n->snapshot);
        return;
    }
    if (MIN(m->commit, end) < n->commit)
        situation_meet(c, SITUATION_LOWER, m->commit < n->commit, end < n->commit, false);
    if (has_conflict)
        situation_meet(c, SITUATION_CONFLICT, n->last > end, n->last == end, false);
    else if (next)
        situation_meet(c, SITUATION_TAIL, m->entries, is_next_older, false);
    if (m->entries)
        situation_meet(c, SITUATION_ENTRIES, m->prev_index < n->last, m->entries > 1, m->prev_index < n->snapshot);
    c->own->has_conflict = has_conflict;
    c->own->has_replaced |= has_conflict;
}

static void snapshot_receive(struct scene *c, uint64_t index, uint64_t term)
{
    const struct raft_slot *slot = raft_node_slot(c->node, index);
    const bool matches = slot && slot->variant->term == term;
    situation_meet(c, SITUATION_SNAPSHOT, c->node->last > index, matches, index <= c->node->commit);
}

static void result_receive(struct scene *c, const struct raft_message *m)
{
    const struct raft_exchange *x = book_find(&c->node->book, m->from);
    const bool is_stale = (m->asked ?: m->term) < c->node->leading;
    const bool is_overtaken = x && x->acknowledged.term == m->term && m->match < x->acknowledged.index;
    if (m->term <= c->node->leading && (is_stale || is_overtaken || !m->success))
        situation_meet(c, SITUATION_REPLY, is_stale, m->success, m->success && is_overtaken);
}

static void read_receive(struct scene *c)
{
    const struct raft_cluster *cluster = c->step.cluster;
    const bool leads = node_leads(c->node);
    const bool is_behind = c->node->commit < cluster->committed;
    const bool is_new = leads && !leader_committed_own(&c->step);
    if (!leads || is_behind || is_new)
        situation_meet(c, SITUATION_READ, leads, is_behind, is_new);
}

/* A node may vote once its leader is gone. So only a later AppendEntries of that leader shows the right answer. */
static void disruption_see(struct scene *c, const struct raft_message *m, bool is_sent)
{
    const struct raft_node *n = c->node;
    const bool has_leader = node_leads(n) || (n->term && c->own->followed == n->term);
    if (m->type == RAFT_REQUEST_VOTE && !is_sent && m->term > n->term && has_leader) {
        situation_open(c, SITUATION_HEARD, m->pre_vote, node_leads(n), false);
        c->own->disrupted = n->term;
    } else if (m->type == RAFT_REQUEST_VOTE_RESULT && is_sent && m->success) {
        c->own->open[SITUATION_HEARD] = 0;
    } else if (m->type == RAFT_APPEND_ENTRIES && m->term == c->own->disrupted && m->term == n->term) {
        situation_close(c, SITUATION_HEARD);
    }
}

static void message_receive(struct scene *c, const struct raft_message *m)
{
    const struct raft_node *n = c->node;
    const bool is_of_leader = m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT;
    const bool is_request = is_of_leader || m->type == RAFT_REQUEST_VOTE;
    if (m->type == RAFT_CLIENT_REQUEST && m->client.read)
        read_receive(c);
    if (m->type == RAFT_REQUEST_VOTE_RESULT && is_candidate(c))
        ballot_receive(c, m);
    if (m->type == RAFT_NONE || m->type >= RAFT_TIMEOUT_NOW || m->pre_vote)
        return;

    if (m->term > n->bound)
        situation_meet(c, SITUATION_NEW_TERM, node_leads(n), is_request, is_of_leader);
    if (is_request && m->term < n->term) {
        situation_meet(c, SITUATION_OLD_TERM, is_of_leader, m->entries, node_leads(n));
        return;
    }
    if (is_of_leader)
        winner_hear(c, m->term);
    if (m->type == RAFT_REQUEST_VOTE)
        request_receive(c, m, (struct log_end){m->prev_index, m->prev_term, true});
    else if (m->type == RAFT_INSTALL_SNAPSHOT)
        snapshot_receive(c, m->prev_index, m->prev_term);
    else if (m->type == RAFT_APPEND_ENTRIES && !m->commit_only)
        entries_receive(c, m);
    else if (m->type == RAFT_APPEND_ENTRIES_RESULT && node_leads(n))
        result_receive(c, m);
}

static bool is_acknowledged(struct scene *c, uint64_t index)
{
    bool is_known;
    struct count holders = {.node = c->node, .index = index, .term = c->node->leading, .self = true};
    return count_is_majority(&c->step, &holders, &is_known);
}

/* A leader's AppendEntries shows its commit index. */
static void entries_send(struct scene *c, const struct raft_message *m)
{
    struct raft_node *n = c->node;
    const struct raft_exchange *x = book_find(&n->book, m->to);
    const uint64_t index = MAX(n->commit, n->book.sent_commit) + 1;
    if (!node_leads(n) || index > MAX(n->last, m->prev_index + m->entries) || is_acknowledged(c, index))
        return;
    bool has_acknowledgement = false;
    for (const struct raft_exchange *peer = n->book.exchange; peer < n->book.exchange + n->book.exchanges; peer++)
        has_acknowledgement |= peer->acknowledged.term == m->term && peer->acknowledged.index >= index;
    const bool is_sent_again =
        x && x->append_sent.term == m->term && x->append_sent.index + x->append_sent.count >= index;
    situation_meet(c, SITUATION_MINORITY, is_sent_again, has_acknowledgement,
                   MAX(n->last, m->prev_index + m->entries) > index);
}

/* DRD may know only a part of the log, and then only a refusal shows that the entry was missing. */
static void entries_answer(struct scene *c, const struct raft_message *m)
{
    if (m->success)
        c->own->open[SITUATION_MISMATCH] = 0;
    situation_close(c, SITUATION_MISMATCH);
}

static void message_send(struct scene *c, const struct raft_message *m)
{
    const bool is_vote = m->type == RAFT_REQUEST_VOTE_RESULT;
    if (m->pre_vote)
        return;
    if (m->type == RAFT_REQUEST_VOTE)
        candidacy_see(c, m->term);
    if (m->type == RAFT_APPEND_ENTRIES)
        entries_send(c, m);
    if (is_vote)
        request_answer(c, m);
    if (m->type == RAFT_APPEND_ENTRIES_RESULT)
        entries_answer(c, m);
    const uint64_t entries = m->type == RAFT_APPEND_ENTRIES_RESULT ? c->node->book.heard.count : 0;
    if (m->success && (is_vote || entries))
        situation_meet(c, SITUATION_PROMISE, is_vote, entries > 1, entries && c->own->has_conflict);
}

/* The fields of such a message may count differently, so the candidate's log comes from its state. */
static void unchecked(struct step *s, void *state)
{
    const struct raft_message *m = s->fact->message;
    struct scene c = scene_of(s, state, s->node);
    struct raft_node *sender = step_node(s, m->from);
    if (m->pre_vote || s->fact->kind != RAFT_FACT_RECEIVED || !sender)
        return;
    const struct decider *from = scene_of(s, state, sender).own;
    if (m->type == RAFT_APPEND_ENTRIES && m->term >= s->node->term)
        winner_hear(&c, m->term);
    if (m->type == RAFT_REQUEST_VOTE_RESULT && is_candidate(&c))
        ballot_receive(&c, m);
    if (m->type != RAFT_REQUEST_VOTE || from->stood != m->term)
        return;
    request_receive(&c, m, from->stood_with);
    c.own->asked = s->node->term < m->term ? m->term : 0; /* Adopting the term stands for the answer. */
    if (s->node->term == m->term)
        situation_close(&c, SITUATION_BEHIND);
}

/* ---- the nodes' state ---- */

/* State does not show which votes the candidate got. Messages do, and a candidate that got none has counted none. */
static void candidacy_lose(struct scene *c)
{
    if (!c->step.model->messages)
        situation_meet(c, SITUATION_BALLOT, false, false, false);
}

/* A follower sends no requests, so only a candidate can tell it of a term that has no leader. A leader or a candidate
 * may learn that term from a response. */
static void term_adopt(struct scene *c, uint64_t term)
{
    struct raft_node *n = c->node;
    const struct raft_term *t = raft_cluster_term(c->step.cluster, term);
    if (c->own->asked == term) {
        situation_close(c, SITUATION_BEHIND);
        c->own->asked = 0;
        return;
    }
    if (is_candidate(c))
        candidacy_lose(c);
    if (is_candidate(c) || (n->leading && n->leading == n->term) || (t && t->leaders))
        return;

    struct scene asker = {0};
    for (struct raft_node *other = NULL; (other = member_next(c, other));) {
        const struct scene candidate = scene_of(&c->step, c->all, other);
        if (candidate.own->stood == term && asker.node)
            return;
        if (candidate.own->stood == term)
            asker = candidate;
    }
    c->own->open[SITUATION_BEHIND] = 0;
    if (asker.node)
        vote_weigh(c, asker.node->id, term, asker.own->stood_with);
    c->own->adopted = term;
    c->own->assumed = c->own->open[SITUATION_BEHIND] & (uint16_t)~c->step.model->situations.decided[SITUATION_BEHIND];
    situation_close(c, SITUATION_BEHIND);
}

/* A candidate that yields within its term can reach the others, so they have got its request. */
static void candidate_yield(struct scene *c, uint64_t term)
{
    for (struct raft_node *other = NULL; (other = member_next(c, other));) {
        struct scene voter = scene_of(&c->step, c->all, other);
        if (other->term == term && vote_of(&voter, term))
            vote_weigh(&voter, c->node->id, term, c->own->stood_with);
    }
    candidacy_lose(c);
    winner_hear(c, term);
}

/* The leader decides again whenever a follower gets an entry. */
static void copy_count(struct scene *c, uint64_t index)
{
    for (struct raft_node *other = NULL; (other = member_next(c, other));) {
        if (!node_leads(other) || other->leading != c->node->term || index <= other->commit)
            continue;
        struct scene leader = scene_of(&c->step, c->all, other);
        const struct log_end end = log_end_of(other);
        /* An entry of the leader's term might have come in the same message. */
        if (end.is_known && end.term < other->leading && stated_is_on_majority(&leader.step, index))
            situation_meet(&leader, SITUATION_EARLIER, false, false, false);
    }
}

static void state_see(struct scene *c, const struct raft_fact *f)
{
    struct raft_node *n = c->node;
    const struct raft_term *t = raft_cluster_term(c->step.cluster, f->term);
    const bool is_of_term = f->kind == RAFT_FACT_TERM || f->kind == RAFT_FACT_VOTE || f->kind == RAFT_FACT_ROLE;
    const bool is_new_term = is_of_term && f->term > n->term;
    const bool is_own_entry = f->kind == RAFT_FACT_APPEND && f->entry.term == n->leading;
    if (node_leads(n) && (is_new_term || is_own_entry) && n->last && !stated_is_on_majority(&c->step, n->last))
        situation_meet(c, SITUATION_MINORITY, true, false, n->last + is_own_entry > n->commit + 1);
    if (is_new_term)
        term_adopt(c, f->term);

    struct raft_node *chosen = f->kind == RAFT_FACT_VOTE && *f->peer ? step_node(&c->step, f->peer) : NULL;
    const struct decider *its = chosen && chosen != n ? scene_of(&c->step, c->all, chosen).own : NULL;
    if (its && its->stood == f->term)
        vote_weigh(c, f->peer, f->term, its->stood_with);
    const bool is_follower = f->kind == RAFT_FACT_ROLE && f->role == DRD_FOLLOWER;
    if (is_follower && is_candidate(c) && f->term == n->term && t && t->leaders)
        candidate_yield(c, f->term);
    if (f->kind == RAFT_FACT_SNAPSHOT && f->index > n->commit)
        snapshot_receive(c, f->index, f->term);

    const uint64_t index = f->kind == RAFT_FACT_TRUNCATE ? f->index + 1 : f->entry.index;
    const struct raft_slot *slot = raft_node_slot(n, index);
    const bool differs = f->kind == RAFT_FACT_APPEND && slot && slot->variant->term != f->entry.term;
    if (differs || (f->kind == RAFT_FACT_TRUNCATE && slot && slot->variant->term < n->term)) {
        situation_meet(c, SITUATION_CONFLICT, n->last > index, n->last == index, false);
        c->own->has_replaced = true;
    }
}

/* ---- facts ---- */

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    struct scene c = scene_of(s, state, s->node);
    if (f->again || f->loaded)
        return;
    if (f->kind == RAFT_FACT_RECEIVED || f->kind == RAFT_FACT_SENT)
        disruption_see(&c, f->message, f->kind == RAFT_FACT_SENT);
    if (f->kind == RAFT_FACT_APPLY && !f->is_restored)
        situation_meet(&c, SITUATION_APPLY, s->node->snapshot, s->node->applied <= s->node->snapshot, false);
    if (f->kind == RAFT_FACT_RECEIVED)
        message_receive(&c, f->message);
    else if (f->kind == RAFT_FACT_SENT)
        message_send(&c, f->message);
    else if (!hears_messages(s->node))
        state_see(&c, f);
    if (step_candidacy(s))
        candidacy_see(&c, f->term);
}

static void after(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    struct scene c = scene_of(s, state, s->node);
    struct raft_node *n = s->node;
    const struct raft_message *m = f->kind == RAFT_FACT_RECEIVED ? f->message : NULL;
    const bool is_news = m && m->type == RAFT_APPEND_ENTRIES_RESULT && m->success && m->match > n->commit;
    if (is_news && node_leads(n) && commit_is_too_early(s, m->match) && is_acknowledged(&c, m->match))
        situation_meet(&c, SITUATION_EARLIER, false, false, false);
    if (f->kind == RAFT_FACT_APPEND && !f->again && !f->loaded && !hears_messages(n))
        copy_count(&c, f->entry.index);
    if (n->own_log && n->term)
        situation_close(&c, SITUATION_RESTART);
    ballot_settle(&c);
    breaks_label(s->model, state);
}

/* The answer is seen when the node shows its own log, or stands for election. A first entry is often built in. */
static void restart(struct step *s, void *state)
{
    struct scene c = scene_of(s, state, s->node);
    memset(c.own->open, 0, sizeof c.own->open);
    if (s->node->term)
        situation_open(&c, SITUATION_RESTART, s->node->last > 1, s->node->snapshot, c.own->has_replaced);
    c.own->asked = c.own->followed = 0;
    c.own->has_replaced = false;
}

const struct raft_rules rules_situations = {.size = sizeof(struct each),
                                            .each = sizeof(struct decider),
                                            .before = before,
                                            .after = after,
                                            .unchecked = unchecked,
                                            .restart = restart,
                                            .finish = breaks_label};
