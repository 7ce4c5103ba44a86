/* Terms, roles and votes, and the server's timer. */
#include <string.h>

#include "lawful.h"

static void timer_reset(struct server *s)
{
    s->deadline = now() + ELECTION_MS + draw(ELECTION_MS);
}

static void vote_mark(const struct server *s)
{
    mark(s, DRD_MARK_TERM, s->term, 0, 0, NULL);
    if (s->vote)
        mark(s, DRD_MARK_VOTE, s->term, s->vote, 0, NULL);
}

static void vote_set(struct server *s, uint64_t term, uint64_t vote)
{
    s->term = term;
    s->vote = vote;
    store_vote(s);
    vote_mark(s);
}

static void role_set(struct server *s, int role)
{
    s->role = role;
    s->is_polling = false;
    mark(s, DRD_MARK_ROLE, s->term, (uint64_t)role, 0, NULL);
}

void server_start(struct server *s, unsigned id, unsigned group)
{
    memset(s, 0, sizeof *s);
    s->id = id;
    s->group = group;
    s->value = 1;
    mark(s, DRD_MARK_NODE, id, DRD_SAME_CLUSTER, 0, NULL);
    storage_load(s);

    const bool is_quiet = s->term && takes(RESTART_QUIETLY, 70);
    if (s->base)
        snapshot_adopt(s);
    if (is_quiet && s->last)
        members_mark(s, s->last);
    else
        entries_mark(s, s->base + 1);
    if (s->term)
        vote_mark(s);
    else if (!s->is_emptied)
        vote_set(s, 1, 0);
    s->heard = now(); /* It may have granted a lease just before it crashed. */
    timer_reset(s);
}

void server_send(const struct server *s, unsigned to, int type, struct message *m, size_t body)
{
    const bool is_poll = type == WIRE_REQUEST_VOTE && m->head.flags & WIRE_PRE_VOTE;
    const uint32_t length = (uint32_t)(sizeof m->head + body);
    m->head = (struct wire_header){length, WIRE_VERSION, (uint8_t)type, m->head.flags, s->id, s->term + is_poll};
    m->head.flags |= s->group ? SECOND_GROUP : 0;
    transport_send(to, m);
}

void server_follow(struct server *s, unsigned leader)
{
    store_entries(s);
    if (leader || s->role == DRD_LEADER)
        timer_reset(s);
    if (s->role != DRD_FOLLOWER)
        role_set(s, DRD_FOLLOWER);
    s->is_polling = false;
    s->leader = leader;
    if (leader)
        s->heard = now();
}

static void lead(struct server *s)
{
    role_set(s, DRD_LEADER);
    s->led_since = now();
    EACH_SERVER (id) {
        s->next[id] = s->last + 1;
        s->match[id] = s->answered[id] = 0;
    }
    s->answered[s->id] = UINT64_MAX;
    if (!takes(NO_NOOP, 80))
        leader_append(s, WIRE_NOOP, "");
    leader_broadcast(s);
}

static void votes_request(struct server *s, uint16_t flags)
{
    const struct members members = members_at(s, s->last);
    struct message m = {.head.flags = flags, .request = {s->last, s->log[s->last].term}};
    if (!flags && !allows(DISREGARD_REQUEST)) /* Without this flag, raftkv's protocol promises to disregard it. */
        m.head.flags = WIRE_TRANSFER;
    EACH_SERVER (id) {
        if (id != s->id && (members.voters | members.outgoing) & BIT(id))
            server_send(s, id, WIRE_REQUEST_VOTE, &m, sizeof m.request);
    }
}

static void stand(struct server *s, uint16_t flags)
{
    vote_set(s, s->term + 1, s->id);
    role_set(s, DRD_CANDIDATE);
    timer_reset(s);
    s->leader = 0;
    s->votes = BIT(s->id);
    votes_request(s, flags);
    if (is_majority(s, s->votes))
        lead(s);
}

/* A removed server may be needed until its removal is committed (thesis 4.2.2). */
static void time_out(struct server *s)
{
    const struct members m = members_at(s, s->last);
    const bool may_be_needed = m.index > MAX(s->commit, 1) && !(m.learners & BIT(s->id));
    timer_reset(s);
    if (!((m.voters | m.outgoing) & BIT(s->id)) && !may_be_needed)
        return;
    if (is_majority(s, BIT(s->id)) || !takes(PRE_VOTE, 100)) {
        stand(s, 0);
        return;
    }
    server_follow(s, 0);
    s->is_polling = true;
    s->votes = BIT(s->id);
    votes_request(s, WIRE_PRE_VOTE);
}

static bool hears_leader(const struct server *s)
{
    return s->role == DRD_LEADER || now() < s->heard + ELECTION_MS;
}

static void request_receive(struct server *s, const struct message *m)
{
    const uint64_t last_term = s->log[s->last].term;
    const bool is_up_to_date = m->request.last_log_term == last_term ? m->request.last_log_index >= s->last
                                                                     : m->request.last_log_term > last_term;
    struct message reply = {.head.flags = m->head.flags & WIRE_PRE_VOTE, .vote.asked = m->head.term};
    if (reply.head.flags) {
        reply.vote.granted = is_up_to_date && m->head.term > s->term && !hears_leader(s);
    } else if (is_up_to_date && m->head.term == s->term && (!s->vote || s->vote == m->head.from)) {
        reply.vote.granted = true;
        vote_set(s, s->term, m->head.from);
        timer_reset(s);
    }
    server_send(s, (unsigned)m->head.from, WIRE_VOTE_REPLY, &reply, sizeof reply.vote);
}

static void vote_receive(struct server *s, const struct message *m)
{
    const bool is_poll = m->head.flags & WIRE_PRE_VOTE;
    const bool is_awaited = is_poll ? s->is_polling : s->role == DRD_CANDIDATE;
    if (!is_awaited || !m->vote.granted || m->vote.asked != s->term + is_poll)
        return;
    s->votes |= BIT(m->head.from);
    if (!is_majority(s, s->votes))
        return;
    if (is_poll)
        stand(s, 0);
    else
        lead(s);
}

void server_receive(struct server *s, const struct message *m)
{
    const bool is_request = m->head.type == WIRE_REQUEST_VOTE;
    if (is_request && !m->head.flags && hears_leader(s) && takes(DISREGARD_REQUEST, 100))
        return;
    if (m->head.term > s->term && !(is_request && m->head.flags & WIRE_PRE_VOTE)) {
        vote_set(s, m->head.term, 0);
        server_follow(s, 0);
    }

    switch (m->head.type) {
    case WIRE_REQUEST_VOTE: request_receive(s, m); break;
    case WIRE_VOTE_REPLY: vote_receive(s, m); break;
    case WIRE_TIMEOUT_NOW:
        if (m->head.term == s->term)
            stand(s, WIRE_TRANSFER);
        break;
    case ASK_READ_INDEX:
    case TELL_READ_INDEX: clients_receive(s, m); break;
    default: replication_receive(s, m); break;
    }
    state_advance(s);
}

static void leader_tick(struct server *s)
{
    const uint64_t time = now();
    const bool is_lonely =
        time > s->led_since + ELECTION_MS && !is_majority(s, servers_with(s->answered, time - ELECTION_MS));
    if (is_lonely && takes(STEP_DOWN, 50)) {
        server_follow(s, 0);
        return;
    }

    const unsigned heir = 1 + draw(SERVERS);
    const bool is_fit = heir != s->id && s->match[heir] == s->last && members_at(s, s->last).voters & BIT(heir);
    if (is_fit && takes(TRANSFER, 15))
        server_send(s, heir, WIRE_TIMEOUT_NOW, &(struct message){0}, 0);
    leader_commit(s);
    members_tick(s);
}

void server_tick(struct server *s)
{
    store_entries(s);
    if (s->role == DRD_LEADER)
        leader_tick(s);
    else if (now() >= s->deadline)
        time_out(s);
    else if (s->role == DRD_CANDIDATE && takes(ASK_AGAIN, 50))
        votes_request(s, 0);

    clients_tick(s);
    if (s->role == DRD_LEADER)
        leader_broadcast(s);
    state_advance(s);
    s->next_tick = now() + HEARTBEAT_MS + draw(s->role == DRD_LEADER ? 1 : HEARTBEAT_MS);
}
