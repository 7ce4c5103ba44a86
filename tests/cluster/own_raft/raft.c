/* A server that follows Figures 2 and 13 of the Raft paper, unless the setting `bug` names a bug. It has no state
 * machine, so a snapshot is only an index and a term.
 *
 * shapes.py rewrites this file and node.c. So both are also valid C++, and the node is always a first parameter `n`. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "report.h"
#include "wire.h"

#define SNAPSHOT_EVERY 5

static bool has_bug(const char *name)
{
    return setting_is("bug", name);
}

static void save(const struct node *n)
{
    node_save(n);
    report_state(n, AT_SAVE);
}

static void send_to(const struct node *n, int peer, struct message m)
{
    m.from = n->self;
    m.term = n->current_term;
    report_state(n, AT_SEND);
    wire_send(peer, &m);
}

static void reset_election_timer(struct node *n)
{
    n->election_due = now_ms() + ELECTION_MS + random_below(ELECTION_MS);
}

static void commit_up_to(struct node *n, int index)
{
    if (index <= n->commit_index)
        return;
    n->commit_index = index;
    report_state(n, AT_COMMIT);
    if (setting_is("snapshots", "yes") && index - log_base(&n->log) >= SNAPSHOT_EVERY) {
        log_compact(&n->log, index, log_term(&n->log, index));
        save(n);
    }
}

/* ---- leaders ---- */

static void replicate(const struct node *n, int peer, int entries_most)
{
    const int base = log_base(&n->log), previous = n->next_index[peer] - 1;
    if (previous < base) {
        send_to(n, peer, (struct message){SNAPSHOT, .index = base, .log_term = log_term(&n->log, base)});
        return;
    }
    struct message m = {APPEND, .index = previous, .log_term = log_term(&n->log, previous), .commit = n->commit_index};
    m.count = MIN(entries_most, log_last(&n->log) - previous);
    for (int i = 0; i < m.count; i++)
        m.entries[i] = log_entry(&n->log, previous + 1 + i);
    send_to(n, peer, m);
}

static void advance_commit(struct node *n)
{
    const int needed = has_bug("minority-commit") ? node_count() / 2 : node_count() / 2 + 1;
    n->match_index[n->self] = log_last(&n->log);
    for (int index = log_last(&n->log); index > n->commit_index; index--) {
        int copies = 0;
        for (int node = 0; node < node_count(); node++)
            copies += n->match_index[node] >= index;
        if (copies >= needed && log_term(&n->log, index) == n->current_term)
            commit_up_to(n, index);
    }
}

static void propose(struct node *n, unsigned number)
{
    if (n->role != LEADER || log_last(&n->log) == LOG_MOST)
        return;
    struct entry entry = {.term = n->current_term};
    snprintf(entry.command, sizeof entry.command, "x=%hu", (unsigned short)number);
    log_append(&n->log, entry);
    save(n);
    for (int peer = 0; peer < node_count(); peer++) {
        if (peer != n->self)
            replicate(n, peer, BATCH_MOST);
    }
    advance_commit(n);
}

/* The index of a refusal is the highest index that may still match. */
static void on_replication_reply(struct node *n, const struct message *m)
{
    if (n->role != LEADER || m->term != n->current_term)
        return;
    if (m->success) {
        n->match_index[m->from] = MAX(n->match_index[m->from], m->index);
        n->next_index[m->from] = MAX(n->next_index[m->from], m->index + 1);
        advance_commit(n);
    } else {
        n->next_index[m->from] = MIN(n->next_index[m->from], m->index + 1);
    }
    if (n->next_index[m->from] <= log_last(&n->log))
        replicate(n, m->from, BATCH_MOST);
}

/* ---- elections ---- */

/* A leader sends heartbeats, and a candidate asks for the votes that it lacks. */
static void broadcast(struct node *n)
{
    const int last = log_last(&n->log);
    for (int peer = 0; peer < node_count(); peer++) {
        if (n->role == LEADER && peer != n->self)
            replicate(n, peer, 0);
        if (n->role == CANDIDATE && !(n->votes & 1u << peer))
            send_to(n, peer, (struct message){VOTE, .index = last, .log_term = log_term(&n->log, last)});
    }
    n->heartbeat_due = now_ms() + HEARTBEAT_MS;
}

static void campaign(struct node *n)
{
    reset_election_timer(n);
    if (n->role == LEADER)
        return;
    n->current_term++;
    n->role = CANDIDATE;
    n->voted_for = n->self;
    n->votes = 1u << n->self;
    save(n);
    broadcast(n);
}

static bool is_up_to_date(const struct node *n, const struct message *m)
{
    const int last = log_last(&n->log), last_term = log_term(&n->log, last);
    return m->log_term == last_term ? m->index >= last : m->log_term > last_term;
}

static void on_vote(struct node *n, const struct message *m)
{
    bool is_free = n->voted_for == NOBODY || n->voted_for == m->from;
    if (has_bug("second-vote"))
        is_free = n->role == FOLLOWER;
    const bool is_eligible = is_up_to_date(n, m) || has_bug("vote-for-shorter-log");
    const bool grants = m->term == n->current_term && is_free && is_eligible;
    if (grants) {
        n->voted_for = m->from;
        save(n);
        reset_election_timer(n);
    }
    send_to(n, m->from, (struct message){VOTE_REPLY, .success = grants});
}

static void on_vote_reply(struct node *n, const struct message *m)
{
    const bool is_awaited = n->role == CANDIDATE && m->term == n->current_term;
    if (!is_awaited || !m->success)
        return;
    n->votes |= 1u << m->from;
    if (__builtin_popcount(n->votes) <= node_count() / 2)
        return;
    n->role = LEADER;
    for (int peer = 0; peer < node_count(); peer++) {
        n->next_index[peer] = log_last(&n->log) + 1;
        n->match_index[peer] = 0;
    }
    broadcast(n);
}

/* ---- followers ---- */

/* Returns false if the sender's term is over. */
static bool follow(struct node *n, const struct message *m)
{
    if (m->term < n->current_term)
        return false;
    n->role = FOLLOWER;
    reset_election_timer(n);
    return true;
}

static bool has_previous_entry(const struct node *n, const struct message *m)
{
    if (m->index > log_last(&n->log))
        return false;
    /* A snapshot covers only committed entries, which every later leader has. */
    if (m->index < log_base(&n->log))
        return true;
    return log_term(&n->log, m->index) == m->log_term || has_bug("unchecked-previous-term");
}

static void store_entries(struct node *n, const struct message *m)
{
    bool has_changed = false;
    for (int i = 0; i < m->count; i++) {
        const int index = m->index + 1 + i;
        if (index <= log_base(&n->log))
            continue;
        const bool conflicts = index <= log_last(&n->log) && log_term(&n->log, index) != m->entries[i].term;
        if (conflicts && !has_bug("kept-entry"))
            log_truncate(&n->log, index - 1);
        if (index > log_last(&n->log)) {
            log_append(&n->log, m->entries[i]);
            has_changed = true;
        }
    }
    if (has_changed)
        save(n);
}

static void on_append(struct node *n, const struct message *m)
{
    struct message reply = {APPEND_REPLY, .index = MIN(log_last(&n->log), MAX(m->index - 1, 0))};
    const bool is_current = follow(n, m);
    if (is_current && has_previous_entry(n, m)) {
        store_entries(n, m);
        reply.success = true;
        reply.index = m->index + m->count;
        const int verified = has_bug("unverified-commit") ? log_last(&n->log) : reply.index;
        commit_up_to(n, MIN(m->commit, verified));
    }
    send_to(n, m->from, reply);
}

static void on_snapshot(struct node *n, const struct message *m)
{
    const bool is_current = follow(n, m);
    if (is_current && m->index > n->commit_index) {
        log_compact(&n->log, m->index, m->log_term);
        n->commit_index = m->index;
        save(n);
    }
    send_to(n, m->from, (struct message){SNAPSHOT_REPLY, .index = m->index, .success = is_current});
}

/* ---- the loop ---- */

static void on_message(struct node *n, const struct message *m)
{
    if (m->term > n->current_term) {
        n->current_term = m->term;
        n->voted_for = NOBODY;
        n->role = FOLLOWER;
        save(n);
    }
    switch (m->kind) {
    case VOTE: on_vote(n, m); break;
    case VOTE_REPLY: on_vote_reply(n, m); break;
    case APPEND: on_append(n, m); break;
    case SNAPSHOT: on_snapshot(n, m); break;
    default: on_replication_reply(n, m);
    }
}

static void obey_order(struct node *n)
{
    struct order order;
    if (read(STDIN_FILENO, &order, sizeof order) != sizeof order)
        exit(0);
    switch (order.kind) {
    case ORDER_PROPOSE: propose(n, order.value); break;
    case ORDER_CAMPAIGN: campaign(n); break;
    case ORDER_REACH: wire_reach(order.value); break;
    }
}

void raft_start(struct node *n, int number)
{
    node_load(n, number);
    report_state(n, AT_START);
    wire_open(n->self);
    reset_election_timer(n);
}

int raft_tick(struct node *n)
{
    for (;;) {
        const long now = now_ms();
        const long due = n->role == FOLLOWER ? n->election_due : MIN(n->election_due, n->heartbeat_due);
        if (now >= n->election_due)
            campaign(n);
        else if (now >= due)
            broadcast(n);
        else
            return due - now;
    }
}

void raft_receive(struct node *n)
{
    for (struct message m; wire_next(&m);)
        on_message(n, &m);
    if (wire_has_order())
        obey_order(n);
}
