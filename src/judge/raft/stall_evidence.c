#include "raft/stall_evidence.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define LINKS_MOST 512
#define LEASE_LONGEST (10 * PROGRESS_SECOND)
/* A node that was blocked reads the queued heartbeats and handles its expired timer at about the same time. */
#define WAKE_UP (PROGRESS_SECOND / 20)

struct sight {
    struct stall_evidence *evidence;
    const struct raft_fact *fact;
    const struct raft_message *message;
    struct raft_node *node;
    int index;
    struct stall_node *state;
};

static struct stall_link *link_find(const struct stall_evidence *e, int node, const char *id)
{
    for (size_t i = 0; i < e->links; i++) {
        if (e->link[i].node == node && text_is(e->link[i].id, id))
            return &e->link[i];
    }
    return NULL;
}

static struct stall_link *link_make(const struct sight *s, const char *id)
{
    struct stall_evidence *e = s->evidence;
    struct stall_link *link = link_find(e, s->index, id);
    if (link || !*id || e->links == LINKS_MOST)
        return link;
    link = ARRAY_ADD(e->link, e->links);
    *link = (struct stall_link){.node = s->index};
    text_copy(id, link->id, sizeof link->id);
    return link;
}

static void tally_add(const struct sight *s, struct stall_tally *t)
{
    const uint64_t now = s->fact->time;
    if (!t->count++) {
        t->first = raft_fact_at(s->fact);
    } else if (now > t->last.time + t->longest_gap) {
        t->longest_gap = now - t->last.time;
        t->longest_gap_end = now;
    }
    t->last = raft_fact_at(s->fact);
    t->term = s->message ? s->message->term : s->fact->term;
    if (s->message) {
        t->named = (struct stall_entry){s->message->prev_index, s->message->prev_term};
        t->is_pre_vote = s->message->pre_vote;
    }
}

static struct stall_entry entry_at(struct raft_node *n, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(n, index);
    return (struct stall_entry){index, slot && slot->variant ? slot->variant->term : 0};
}

/* Counts a message under each kind that it is. */
static void traffic_add(const struct sight *s, struct stall_tally tally[TRAFFIC_KINDS])
{
    const struct raft_message *m = s->message;
    const bool is_append = m->type == RAFT_APPEND_ENTRIES;
    const bool is_result = m->type == RAFT_APPEND_ENTRIES_RESULT || m->type == RAFT_INSTALL_SNAPSHOT_RESULT;
    const bool is[TRAFFIC_KINDS] = {
        [TRAFFIC_ANY] = true,
        [TRAFFIC_VOTE_REQUEST] = m->type == RAFT_REQUEST_VOTE,
        [TRAFFIC_VOTE_RESULT] = m->type == RAFT_REQUEST_VOTE_RESULT,
        [TRAFFIC_VOTE_GRANTED] = m->type == RAFT_REQUEST_VOTE_RESULT && m->success,
        [TRAFFIC_HEARTBEAT] = raft_message_is_from_leader(m),
        [TRAFFIC_PROBE] = is_append && !m->commit_only,
        [TRAFFIC_ENTRIES] = is_append && m->entries,
        [TRAFFIC_SNAPSHOT] = m->type == RAFT_INSTALL_SNAPSHOT,
        [TRAFFIC_ANSWER] = raft_message_is_answer(m) && m->term == s->evidence->reign.term,
        [TRAFFIC_ACKNOWLEDGED] = is_result && m->success,
        [TRAFFIC_REJECTED] = is_result && !m->success,
    };
    for (size_t i = 0; i < TRAFFIC_KINDS; i++) {
        if (is[i])
            tally_add(s, &tally[i]);
    }
}

/* ---- votes ---- */

static enum stall_refusal refusal_of(const struct sight *s, const struct stall_tally *request)
{
    const struct raft_node *n = s->node;
    const struct stall_entry own = s->state->last;
    const struct stall_entry theirs = request->named;
    const bool own_is_newer = own.term > theirs.term || (own.term == theirs.term && own.index > theirs.index);
    const bool has_voted = n->vote_term == request->term && strcmp(n->vote, s->message->to) != 0;
    const bool hears_leader = n->book.heard.time && s->fact->time < n->book.heard.time + LEASE_LONGEST;
    const bool keeps_term = request->is_pre_vote || s->message->term < request->term;

    if (!request->count)
        return REFUSAL_UNKNOWN;
    if (s->state->members && !members_has(s->state->members, s->message->to))
        return REFUSAL_NOT_A_VOTER;
    if (own.term && own_is_newer)
        return REFUSAL_LOG;
    if (s->message->term > request->term)
        return REFUSAL_TERM;
    if (has_voted && !request->is_pre_vote)
        return REFUSAL_VOTED;
    if (keeps_term && (hears_leader || (n->leading && n->leading == n->term)))
        return REFUSAL_LEASE;
    return REFUSAL_UNKNOWN;
}

static void see_refusal(const struct sight *s, struct stall_link *link)
{
    const struct stall_tally *request = &link->received[TRAFFIC_VOTE_REQUEST];
    struct stall_tally *refused = &link->refused[refusal_of(s, request)];
    tally_add(s, refused);
    refused->named = request->named;
    refused->is_pre_vote = request->is_pre_vote;
    refused->own = s->state->last;
}

static void see_vote(const struct sight *s, struct stall_link *link)
{
    const struct stall_evidence *e = s->evidence;
    const uint64_t term = s->message->term;
    if (term < s->node->term) {
        tally_add(s, &link->received[TRAFFIC_VOTE_LATE]);
        return;
    }

    uint64_t votes = 0;
    link->granted_term = term;
    for (size_t i = 0; i < e->links; i++)
        votes += e->link[i].node == s->index && e->link[i].granted_term == term;
    if (votes > s->state->most_votes) {
        s->state->most_votes = votes;
        s->state->most_votes_term = term;
    }
}

static struct stall_pre_votes *pre_votes_of(const struct sight *s, struct stall_link *link)
{
    if (link->pre_votes.term != s->node->term)
        link->pre_votes = (struct stall_pre_votes){.term = s->node->term};
    return &link->pre_votes;
}

static void see_pre_vote(const struct sight *s, struct stall_link *link)
{
    struct stall_pre_votes *p = pre_votes_of(s, link);
    if (p->granted == p->asked) /* It answers a request from before the period, or it is a duplicate. */
        return;
    p->granted++;
    p->last = raft_fact_at(s->fact);
}

static void see_candidacy(const struct sight *s)
{
    struct stall_node *state = s->state;
    const uint64_t term = s->message ? s->message->term : s->fact->term;
    const uint64_t now = s->fact->time;
    if (!state->candidacies.count || term != state->candidacies.term)
        tally_add(s, &state->candidacies);
    if (state->challenge.at.time || term <= s->evidence->reign.term)
        return;

    const struct stall_tally *heard = &state->heard;
    const uint64_t since = heard->count ? heard->last.time : s->evidence->from;
    state->challenge = (struct stall_challenge){raft_fact_at(s->fact), now > since ? now - since : 0};
    if (heard->longest_gap_end + WAKE_UP > now && heard->longest_gap > state->challenge.silence + 2 * WAKE_UP)
        state->challenge.silence += heard->longest_gap;
}

/* ---- messages ---- */

/* Messages may carry just a part of a log, so the node's files or marks must show the log too. A node may append to a
 * mapped file unseen. The log then ends where the node's AppendEntries end. */
static void see_announcement(const struct sight *s)
{
    const struct raft_message *m = s->message;
    s->state->announced = m->commit;
    if (m->commit_only)
        return;
    if ((s->node->own_log || s->state->written.index) && m->commit > s->node->last)
        tally_add(s, &s->state->past_log);
    else
        s->state->past_log = (struct stall_tally){0};
}

static void see_sent(const struct sight *s)
{
    const struct raft_message *m = s->message;
    if (m->type == RAFT_APPEND_ENTRIES && m->term == s->evidence->reign.term)
        see_announcement(s);

    struct stall_link *link = link_make(s, m->to);
    if (!link)
        return;
    traffic_add(s, link->sent);
    if (m->type == RAFT_REQUEST_VOTE && m->pre_vote)
        pre_votes_of(s, link)->asked++;
    if (m->type == RAFT_REQUEST_VOTE_RESULT && !m->success)
        see_refusal(s, link);
    if (m->type == RAFT_APPEND_ENTRIES_RESULT && !m->success) {
        struct stall_tally *rejected = &link->sent[TRAFFIC_REJECTED];
        rejected->named = link->received[TRAFFIC_PROBE].named;
        rejected->hint = m->match;
        rejected->own = entry_at(s->node, rejected->named.index);
    }
}

static void see_received(const struct sight *s)
{
    const struct raft_message *m = s->message;
    const struct progress_reign *reign = &s->evidence->reign;
    if (raft_message_is_from_leader(m) && m->term == reign->term && s->node->term <= reign->term) {
        tally_add(s, &s->state->heard);
        s->state->challenge = (struct stall_challenge){0};
    }

    struct stall_link *link = link_make(s, m->from);
    if (!link)
        return;
    traffic_add(s, link->received);
    if (m->type == RAFT_REQUEST_VOTE_RESULT && m->success)
        (m->pre_vote ? see_pre_vote : see_vote)(s, link);
}

/* ---- the state of a node, which may date from before the period ---- */

static void see_members(const struct sight *s)
{
    const struct raft_book *book = &s->node->book;
    struct stall_node *state = s->state;
    if (!book->configurations) /* after a restart, until the node has read its log */
        return;
    const struct raft_members *latest = &book->members[book->configurations - 1];
    if (state->members && latest->index == state->members_index && !strcmp(state->members, latest->text))
        return;

    free(state->members);
    free(state->members_before);
    state->members = xstrdup(latest->text);
    state->members_before = book->configurations > 1 ? xstrdup(latest[-1].text) : NULL;
    state->members_index = latest->index;
}

/* A sync that never returns leaves no record, but the write before it does. */
static void see_sync(const struct sight *s)
{
    struct stall_node *state = s->state;
    if (s->fact->durable || s->fact->kind == RAFT_FACT_START) {
        state->syncs = s->fact->durable;
        state->unsynced = (struct flow_at){0};
    } else if (s->fact->kind == RAFT_FACT_APPEND && s->fact->written && state->syncs && !state->unsynced.time) {
        state->unsynced = raft_fact_at(s->fact);
    }
}

static void see_state(const struct sight *s)
{
    const struct raft_message *m = s->message;
    struct stall_node *state = s->state;
    state->is_seen = true;
    state->term = s->node->term;
    state->last = entry_at(s->node, s->node->last);
    const uint64_t kept = s->node->kept.last > s->node->last ? s->node->kept.last : 0;
    state->kept = (struct stall_entry){kept, node_former_term(s->node, kept)};
    memcpy(state->id, s->node->id, sizeof state->id);
    see_members(s);
    see_sync(s);
    if (s->fact->kind == RAFT_FACT_APPEND && !s->fact->again)
        state->written = (struct stall_entry){s->fact->entry.index, s->fact->entry.term};
    else if (s->fact->kind == RAFT_FACT_TRUNCATE && s->fact->index < state->written.index)
        state->written = (struct stall_entry){0};
    if (!m)
        return;

    state->asks_pre_votes |= s->fact->kind == RAFT_FACT_SENT && m->type == RAFT_REQUEST_VOTE && m->pre_vote;
    if (s->fact->kind != RAFT_FACT_RECEIVED)
        return;

    const bool is_acknowledgement = m->success && m->type != RAFT_OTHER && raft_message_is_answer(m);
    const bool is_for_leader = s->index == s->evidence->reign.leader && m->term == s->evidence->reign.term;
    struct stall_link *link = is_acknowledgement && is_for_leader ? link_make(s, m->from) : NULL;
    if (link && m->match > link->match)
        link->match = m->match;
}

static void see_stray(struct stall_evidence *e, const struct raft_observation *seen)
{
    const struct raft_message *m = seen->fact->message;
    const char *own = seen->node >= 0 ? seen->model->node[seen->node].id : NULL;
    const bool is_for_another = !own || (*own && !text_is(own, m->to));
    if (m->type > RAFT_OTHER || !*m->to || !is_for_another || e->strays == LINKS_MOST || stall_evidence_stray(e, m->to))
        return;
    struct stall_stray *stray = ARRAY_ADD(e->stray, e->strays);
    text_copy(m->to, stray->to, sizeof stray->to);
    stray->at = raft_fact_at(seen->fact);
}

static void evidence_see(void *context, const struct raft_observation *seen)
{
    struct stall_evidence *e = context;
    const struct raft_fact *fact = seen->fact;
    if (fact->kind == RAFT_FACT_RECEIVED && fact->time >= e->from && fact->time <= e->to)
        see_stray(e, seen);
    if (seen->node < 0 || fact->time > e->to || fact->kind == RAFT_FACT_FAULT)
        return;
    while (e->nodes <= (size_t)seen->node)
        *ARRAY_ADD(e->node, e->nodes) = (struct stall_node){0};

    const bool is_message = fact->kind == RAFT_FACT_SENT || fact->kind == RAFT_FACT_RECEIVED;
    const struct raft_message *m = is_message ? fact->message : NULL;
    const struct sight s = {e, fact, m, &seen->model->node[seen->node], seen->node, &e->node[seen->node]};
    if (m && m->type > RAFT_OTHER) /* of a client */
        return;
    see_state(&s);
    if (seen->cluster != e->cluster)
        return;

    const bool is_candidacy = raft_fact_is_candidacy(fact, s.node, &e->top_term);
    const bool is_leader = seen->node == e->reign.leader && fact->time >= e->reign.begin.time;
    stall_endings_see(&e->endings, seen, is_leader ? e->reign.term : s.node->leading, is_candidacy);
    stall_snapshots_see(&e->snapshots, seen, &e->reign);
    if (fact->time < e->from)
        return;
    if (is_candidacy)
        see_candidacy(&s);
    if (fact->kind == RAFT_FACT_SENT)
        see_sent(&s);
    else if (fact->kind == RAFT_FACT_RECEIVED)
        see_received(&s);
    else if (fact->kind == RAFT_FACT_SNAPSHOT && !fact->again && !fact->loaded)
        tally_add(&s, &s.state->snapshots);
}

static void evidence_reset(void *context, struct raft_model *model)
{
    (void)model;
    stall_evidence_fini(context);
}

struct raft_observer stall_evidence_observer(struct stall_evidence *e)
{
    return (struct raft_observer){e, evidence_reset, evidence_see};
}

void stall_evidence_fini(struct stall_evidence *e)
{
    for (size_t i = 0; i < e->nodes; i++) {
        free(e->node[i].members);
        free(e->node[i].members_before);
    }
    free(e->node);
    free(e->link);
    free(e->stray);
    stall_endings_fini(&e->endings);
    stall_snapshots_fini(&e->snapshots);
    *e = (struct stall_evidence){.cluster = e->cluster, .from = e->from, .to = e->to, .reign = e->reign};
}

const struct stall_node *stall_evidence_node(const struct stall_evidence *e, int node)
{
    static const struct stall_node unseen;
    return node >= 0 && (size_t)node < e->nodes ? &e->node[node] : &unseen;
}

const struct stall_link *stall_evidence_link(const struct stall_evidence *e, int node, const char *id)
{
    static const struct stall_link unseen;
    const struct stall_link *link = link_find(e, node, id);
    return link ? link : &unseen;
}

const struct stall_stray *stall_evidence_stray(const struct stall_evidence *e, const char *id)
{
    for (size_t i = 0; i < e->strays; i++) {
        if (text_is(e->stray[i].to, id))
            return &e->stray[i];
    }
    return NULL;
}
