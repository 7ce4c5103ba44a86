/* Raft, with changes of one member at a time, as in Ongaro's thesis.
 *
 * Why it is correct under kills, partitions, power failures and an operator:
 * 1. A node saves its term, vote and log before it sends anything that depends on them.
 * 2. A leader changes the members only after it has committed an entry of its term, and the previous change.
 * 3. An empty node that joins draws a new id, and is a learner until it has the log. Votes and acknowledgements count
 *    only for a voter's id. So no node takes the new member for the member that it replaces.
 * 4. A request gets its result when the log up to the request is committed, and a majority has answered a later round
 *    of messages. Then no later leader existed when the request arrived, so the result is linearizable. No request is
 *    sent twice. A local read sees only committed entries.
 * 5. Once the voters run and are connected, random timeouts elect a leader, and its heartbeats update all members.
 *    At least two voters remain, so they never need a removed member, and ignore its elections.
 *
 * A refused request may still take effect, as after any timeout. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "control.h"

enum { HEARTBEAT_MS = 100, ELECTION_MS = 300, WAITING_MOST = 64, SET_UP_WRITES = 6 };

/* All this starts again with each term. */
static struct {
    unsigned votes, round, requests;
    struct progress {
        unsigned id, round, stored, sent;
    } of[NODES_MOST + 1];
    struct message waiting[WAITING_MOST]; /* An overwritten request times out. */
} term;

unsigned leader;
static uint64_t deadline;

static void election_postpone(void)
{
    deadline = now() + ELECTION_MS + draw() % ELECTION_MS;
}

void replica_start(void)
{
    disk_load();
    store_apply();
    election_postpone();
}

static void send_to(unsigned to, struct message m)
{
    m.from = self;
    m.member = saved.id;
    m.term = saved.term;
    m.last_term = log_term(m.count);
    m.commit = saved.commit;
    if (to == self)
        replica_receive(&m, NULL);
    else
        network_send(to, &m, raft_log.entry + m.count);
}

static void commit_raise(unsigned commit)
{
    saved.commit = MAX(saved.commit, commit);
    store_apply();
}

static void leader_forget(void)
{
    leader = 0;
    election_postpone();
}

static void removal_obey(void)
{
    leader_forget();
    if (ready && takes(REMOVAL_CRASHES)) {
        fputs("injected at the removal\n", stderr);
        abort();
    }
    if (takes(REMOVED_STAYS))
        return;
    fputs("error: this member was removed\n", stderr);
    exit(takes(REMOVED_EXITS_WITH_1));
}

/* ---- the leader ---- */

static bool is_settled(void)
{
    return raft_log.changed <= saved.commit;
}

/* The next round saves and sends all new entries together. */
static void append(struct entry e)
{
    e.term = saved.term;
    log_put(raft_log.count, &e);
    deadline = 0;
}

static void entries_send(unsigned to)
{
    struct progress *p = &term.of[to];
    const unsigned entries = MIN(raft_log.synced - p->sent, BATCH_MOST);
    send_to(to, (struct message){.kind = LOG_SENT, .round = term.round, .count = p->sent, .entries = entries});
    p->sent += entries;
}

static void round_start(void)
{
    disk_save_log();
    term.of[self] = (struct progress){.id = saved.id, .round = ++term.round, .stored = raft_log.count};
    for (unsigned to = 1; to <= nodes; to++) {
        if (to == self)
            continue;
        if (raft_log.member[to].role != REMOVED)
            entries_send(to);
        else if (is_settled())
            send_to(to, (struct message){.kind = DISMISSAL, .entry.id = raft_log.member[to].id});
    }
    deadline = now() + HEARTBEAT_MS;
}

static bool changes_nothing(const struct entry *e)
{
    const bool is_removed = raft_log.member[e->node].role == REMOVED;
    if (e->node)
        return is_removed == (e->kind == LEAVE);
    return !*e->value;
}

static bool may_append(const struct entry *e)
{
    if (!e->node)
        return store_accepts(e);
    return is_settled() && (raft_log.member[e->node].role != VOTER || members_voting() > 2);
}

static void request_take(const struct message *m)
{
    if (!changes_nothing(&m->entry)) {
        if (!may_append(&m->entry))
            return;
        append(m->entry);
    }
    struct message *waiting = &term.waiting[term.requests++ % WAITING_MOST];
    *waiting = *m;
    waiting->round = term.round + 1;
    waiting->count = raft_log.count;
    deadline = 0;
}

static bool majority_has(unsigned round, unsigned count)
{
    unsigned have = 0;
    for (unsigned node = 1; node <= nodes; node++) {
        const struct progress *p = &term.of[node];
        have += member_is(node, p->id, VOTER) && p->round >= round && p->stored >= count;
    }
    return have > members_voting() / 2;
}

static void results_send(void)
{
    for (struct message *w = term.waiting; w < term.waiting + WAITING_MOST; w++) {
        if (!w->id || w->count > saved.commit || !majority_has(w->round, 0))
            continue;
        if (!*w->entry.value)
            store_read(&w->entry);
        send_to(w->from, (struct message){.kind = RESULT, .id = w->id, .entry = w->entry});
        w->id = 0;
    }
}

static bool wants_to_resign(void)
{
    const bool is_first_leader = log_term(1) == saved.term;
    return takes(FIRST_LEADER_RESIGNS) && is_first_leader &&
           saved.commit > 1 + seeded(FIRST_LEADER_RESIGNS, SET_UP_WRITES);
}

static void stored_note(const struct message *m)
{
    struct progress *p = &term.of[m->from];
    *p = (struct progress){m->member, m->round, m->count, p->sent};
    if (log_term(m->count) == saved.term && majority_has(0, m->count))
        commit_raise(m->count);
    results_send();
    if (p->sent < raft_log.synced)
        entries_send(m->from);

    if (!is_settled())
        return;
    if (raft_log.member[self].role == REMOVED)
        removal_obey();
    else if (raft_log.member[m->from].role == LEARNER && m->count >= raft_log.changed)
        append((struct entry){.kind = PROMOTION, .node = m->from, .id = m->member});
    else if (wants_to_resign())
        leader_forget();
}

static void leader_receive(const struct message *m)
{
    if (m->kind == LOG_STORED)
        stored_note(m);
    else if (m->kind == LOG_REFUSED)
        term.of[m->from].sent = MIN(term.of[m->from].sent, m->count);
    else if (m->kind == REQUEST)
        request_take(m);
}

/* ---- followers and candidates ---- */

static void term_enter(unsigned number, unsigned vote)
{
    if (leader == self)
        election_postpone();
    leader = 0;
    memset(&term, 0, sizeof term);
    saved.term = number;
    saved.vote = vote;
    disk_save_state();
    disk_save_log();
}

static void vote_consider(const struct message *m)
{
    const unsigned last_term = log_term(raft_log.count);
    const bool is_behind = m->last_term != last_term ? m->last_term < last_term : m->count < raft_log.count;
    if (saved.vote || is_behind)
        return;
    saved.vote = m->from;
    disk_save_state();
    election_postpone();
    send_to(m->from, (struct message){.kind = VOTE_GIVEN});
}

/* Each voter answers only once. */
static void vote_count(const struct message *m)
{
    if (!term.votes || !member_is(m->from, m->member, VOTER))
        return;
    if (++term.votes <= members_voting() / 2)
        return;
    term.votes = 0;
    leader = self;
    for (unsigned node = 1; node <= nodes; node++)
        term.of[node].sent = raft_log.count;
    append((struct entry){.kind = ELECTION});
}

static void log_take(const struct message *m, const struct entry *entries)
{
    leader = m->from;
    term.votes = 0;
    election_postpone();
    if (m->count > raft_log.count || log_term(m->count) != m->last_term) {
        const unsigned hint = m->count > raft_log.count ? raft_log.count : saved.commit;
        send_to(m->from, (struct message){.kind = LOG_REFUSED, .count = hint});
        return;
    }
    const unsigned end = m->count + m->entries;
    for (unsigned index = m->count; index < end; index++, entries++) {
        if (index == raft_log.count || raft_log.entry[index].term != entries->term)
            log_put(index, entries);
    }
    disk_save_log();
    commit_raise(MIN(m->commit, end));
    send_to(m->from, (struct message){.kind = LOG_STORED, .round = m->round, .count = end});
}

static void election_start(void)
{
    term_enter(saved.term + 1, self);
    term.votes = 1;
    for (unsigned to = 1; to <= nodes; to++) {
        if (to != self && raft_log.member[to].role == VOTER)
            send_to(to, (struct message){.kind = VOTE_ASKED, .count = raft_log.count});
    }
}

uint64_t replica_tick(void)
{
    if (now() < deadline)
        return deadline;
    if (leader == self) {
        round_start();
        return deadline;
    }
    if (member_is(self, saved.id, VOTER))
        election_start();
    leader_forget();
    return deadline;
}

void replica_receive(const struct message *m, const struct entry *entries)
{
    if (m->kind == DISMISSAL && m->entry.id == saved.id)
        removal_obey();
    if (m->kind == VOTE_ASKED && member_is(m->from, m->member, REMOVED))
        return;
    if (m->term > saved.term)
        term_enter(m->term, 0);
    if (m->term < saved.term) {
        if (m->kind == LOG_SENT)
            send_to(m->from, (struct message){.kind = LOG_REFUSED, .count = raft_log.count});
        return;
    }
    if (m->kind == VOTE_ASKED)
        vote_consider(m);
    else if (m->kind == VOTE_GIVEN)
        vote_count(m);
    else if (m->kind == LOG_SENT)
        log_take(m, entries);
    else if (m->kind == RESULT)
        clients_finish(m);
    else if (leader == self)
        leader_receive(m);
}

void replica_submit(uint64_t id, const struct entry *e)
{
    if (leader)
        send_to(leader, (struct message){.kind = REQUEST, .id = id, .entry = *e});
}
