/* The Raft algorithm. One line of this file is wrong, and the README finds it. */
#include "message.h"

#include <assert.h>
#include <string.h>

enum { HEARTBEAT_MS = 50, ELECTION_MS = 150 };

static void start_election(uv_timer_t *timer);

static void reset_election_timer(struct raft *r)
{
    unsigned char random;
    uv_random(NULL, NULL, &random, sizeof random, 0, NULL);
    uv_timer_start(&r->timer, start_election, ELECTION_MS + random, 0);
}

static void become_follower(struct raft *r)
{
    if (r->role == LEADER) {
        network_drop_clients();
        reset_election_timer(r);
    }
    r->role = FOLLOWER;
}

static void send_entries(struct raft *r, int peer)
{
    int prev = r->next_index[peer] - 1;
    assert(prev >= 0 && prev <= r->last_index);
    struct message m = {
        .type = APPEND_ENTRIES,
        .from = r->id,
        .term = r->current_term,
        .prev_log_index = prev,
        .prev_log_term = r->log[prev].term,
        .leader_commit = r->commit_index,
        .entry_count = r->last_index - prev,
    };
    memcpy(m.entries, &r->log[prev + 1], m.entry_count * sizeof *m.entries);
    network_send(peer, &m);
}

static void replicate(uv_timer_t *timer)
{
    struct raft *r = timer->data;
    for (int peer = 1; peer <= NODES; peer++)
        if (peer != r->id)
            send_entries(r, peer);
    uv_timer_start(timer, replicate, HEARTBEAT_MS, 0);
}

static void start_election(uv_timer_t *timer)
{
    struct raft *r = timer->data;
    r->role = CANDIDATE;
    r->current_term++;
    r->voted_for = r->id;
    storage_save(r);
    reset_election_timer(r);

    struct message m = {
        .type = REQUEST_VOTE,
        .from = r->id,
        .term = r->current_term,
        .last_log_index = r->last_index,
        .last_log_term = r->log[r->last_index].term,
    };
    for (int peer = 1; peer <= NODES; peer++) {
        r->has_vote_of[peer] = peer == r->id;
        if (peer != r->id)
            network_send(peer, &m);
    }
}

static void on_request_vote(struct raft *r, const struct message *m)
{
    struct message reply = {.type = REQUEST_VOTE_REPLY, .from = r->id, .term = r->current_term};
    bool is_free = r->voted_for == NOBODY || r->voted_for == m->from;
    if (m->term == r->current_term && is_free) {
        int last_term = r->log[r->last_index].term;
        bool is_newer = m->last_log_term > last_term;
        bool is_same = m->last_log_term == last_term;
        if (is_newer || (is_same && m->last_log_index >= r->commit_index)) {
            r->voted_for = m->from;
            storage_save(r);
            reset_election_timer(r);
            reply.success = true;
        }
    }
    network_send(m->from, &reply);
}

static void on_request_vote_reply(struct raft *r, const struct message *m)
{
    if (r->role != CANDIDATE || m->term != r->current_term || !m->success)
        return;
    r->has_vote_of[m->from] = true;
    int votes = 0;
    for (int node = 1; node <= NODES; node++)
        votes += r->has_vote_of[node];
    if (votes <= NODES / 2)
        return;

    r->role = LEADER;
    for (int peer = 1; peer <= NODES; peer++) {
        r->next_index[peer] = r->last_index + 1;
        r->match_index[peer] = 0;
    }
    replicate(&r->timer);
}

/* Returns the index of the message's last entry. */
static int accept_entries(struct raft *r, const struct message *m)
{
    int index = m->prev_log_index;
    bool has_changed = false;
    for (int i = 0; i < m->entry_count; i++) {
        index++;
        assert(index < MAX_LOG);
        if (index <= r->last_index && r->log[index].term == m->entries[i].term)
            continue;
        r->log[index] = m->entries[i];
        r->last_index = index; /* A conflict also deletes all later entries. */
        has_changed = true;
    }
    if (has_changed)
        storage_save(r);
    return index;
}

static void on_append_entries(struct raft *r, const struct message *m)
{
    struct message reply = {.type = APPEND_ENTRIES_REPLY, .from = r->id, .term = r->current_term};
    if (m->term == r->current_term) {
        become_follower(r);
        reset_election_timer(r);
        reply.success = m->prev_log_index <= r->last_index && r->log[m->prev_log_index].term == m->prev_log_term;
    }
    if (reply.success) {
        reply.match_index = accept_entries(r, m);
        int commit = m->leader_commit < reply.match_index ? m->leader_commit : reply.match_index;
        if (commit > r->commit_index)
            r->commit_index = commit;
    }
    network_send(m->from, &reply);
}

static void advance_commit_index(struct raft *r)
{
    for (int index = r->commit_index + 1; index <= r->last_index; index++) {
        int copies = 0;
        for (int node = 1; node <= NODES; node++)
            copies += node == r->id || r->match_index[node] >= index;
        /* Counting copies is safe only for an entry of the leader's own term. */
        if (copies > NODES / 2 && r->log[index].term == r->current_term)
            r->commit_index = index;
    }
    network_answer_clients(r);
}

static void on_append_entries_reply(struct raft *r, const struct message *m)
{
    if (r->role != LEADER || m->term != r->current_term)
        return;
    if (m->success && m->match_index > r->match_index[m->from]) {
        r->match_index[m->from] = m->match_index;
        r->next_index[m->from] = m->match_index + 1;
        advance_commit_index(r);
    } else if (!m->success && r->next_index[m->from] > 1) {
        r->next_index[m->from]--;
        send_entries(r, m->from);
    }
}

static void on_add(struct raft *r, const struct message *m, struct connection *client)
{
    if (r->role != LEADER || r->last_index + 1 == MAX_LOG) {
        network_drop(client);
        return;
    }
    struct entry *entry = &r->log[++r->last_index];
    entry->term = r->current_term;
    strcpy(entry->command, m->command);
    storage_save(r);
    network_answer_later(client, r->last_index);
    replicate(&r->timer);
}

void raft_receive(struct raft *r, const struct message *m, struct connection *origin)
{
    if (m->term > r->current_term) {
        become_follower(r);
        r->current_term = m->term;
        r->voted_for = NOBODY;
        storage_save(r);
    }
    switch (m->type) {
    case REQUEST_VOTE: on_request_vote(r, m); break;
    case REQUEST_VOTE_REPLY: on_request_vote_reply(r, m); break;
    case APPEND_ENTRIES: on_append_entries(r, m); break;
    case APPEND_ENTRIES_REPLY: on_append_entries_reply(r, m); break;
    case ADD: on_add(r, m, origin); break;
    case ADD_REPLY: break; /* Only clients get this. */
    }
}

void raft_start(struct raft *r, int id)
{
    *r = (struct raft){.id = id, .role = FOLLOWER};
    storage_load(r);
    network_listen(r);
    uv_timer_init(uv_default_loop(), &r->timer);
    r->timer.data = r;
    reset_election_timer(r);
}
