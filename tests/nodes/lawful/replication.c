/* The log, snapshots, and the state machine. */
#include <stdlib.h>
#include <string.h>

#include "lawful.h"

void entries_mark(const struct server *s, uint64_t first)
{
    for (uint64_t i = first; i <= s->last; i++) {
        const struct entry *e = &s->log[i];
        mark(s, DRD_MARK_APPEND, i, e->term, drd_digest(e->text, strlen(e->text)), NULL);
        if (e->type == WIRE_CONFIGURATION)
            members_mark(s, i);
    }
}

static void commit_raise(struct server *s, uint64_t index)
{
    if (index <= s->commit)
        return;
    s->commit = index;
    mark(s, DRD_MARK_COMMIT, index, 0, 0, NULL);
    if (takes(KEEP_COMMIT, 10))
        store_commit(s);
}

/* ---- the leader ---- */

void leader_append(struct server *s, uint32_t type, const char *text)
{
    struct entry e = {.term = s->term, .type = type};
    need(s->last + 1 < LOG_MOST, "room in the log");
    strcpy(e.text, text);
    s->log[++s->last] = e;
    entries_mark(s, s->last);
    if (!takes(SEND_BEFORE_WRITE, 70))
        store_entries(s);
}

static void snapshot_send(struct server *s, unsigned to)
{
    const struct file_snapshot *head = &s->snapshot.head;
    const uint32_t length = (uint32_t)sizeof *head + head->configuration_length;
    struct message m = {.install = {head->last_index, head->last_term, now(), length, 0}};
    memcpy(m.bytes + sizeof m.install, &s->snapshot, length);
    server_send(s, to, WIRE_INSTALL_SNAPSHOT, &m, sizeof m.install + length);
}

static void replicate(struct server *s, unsigned to)
{
    const uint64_t previous = s->next[to] - 1;
    if (previous < s->base || (s->match[to] < s->snapshot.head.last_index && takes(NEEDLESS_SNAPSHOT, 30))) {
        snapshot_send(s, to);
        return;
    }

    uint32_t count = (uint32_t)MIN(s->last - previous, BATCH_MOST);
    if (count && takes(EMPTY_HEARTBEAT, 15))
        count = 0;
    if (count > 1 && takes(SMALL_BATCH, 50))
        count = 1 + draw(count - 1);
    struct message m = {.append = {previous, s->log[previous].term, s->commit, now(), count, 0}};
    char *end = m.bytes + sizeof m.append;
    for (const struct entry *e = &s->log[previous + 1]; e <= &s->log[previous + count]; e++) {
        const struct wire_entry head = {e->term, e->type, (uint32_t)strlen(e->text)};
        end = mempcpy(mempcpy(end, &head, sizeof head), e->text, head.length);
    }
    server_send(s, to, WIRE_APPEND_ENTRIES, &m, (size_t)(end - m.bytes));
    if (count && takes(PIPELINE, 80)) {
        s->next[to] += count;
        if (s->next[to] <= s->last)
            replicate(s, to);
    }
}

void leader_broadcast(struct server *s)
{
    const struct members m = members_at(s, s->last);
    EACH_SERVER (id) {
        if (id != s->id && (m.voters | m.outgoing | m.learners) & BIT(id))
            replicate(s, id);
    }
}

/* If voters can change, any server may be one by an entry that this leader has never seen. */
static bool is_every_server(const struct server *s, unsigned servers)
{
    const bool is_fixed = !allows(CHANGE_ONE) && !allows(CHANGE_JOINTLY);
    const unsigned all = is_fixed ? members_at(s, s->last).voters : BIT(SERVERS + 1) - BIT(1);
    return (servers & all) == all;
}

void leader_commit(struct server *s)
{
    s->match[s->id] = s->stored;
    for (uint64_t index = s->last; index > s->commit; index--) {
        const unsigned holders = servers_with(s->match, index);
        const bool is_own = s->log[index].term == s->term;
        if (is_own ? is_majority(s, holders) : is_every_server(s, holders) && takes(COMMIT_ON_ALL, 100))
            commit_raise(s, index);
    }
}

static void reply_receive(struct server *s, const struct message *m)
{
    const unsigned from = (unsigned)m->head.from;
    const bool is_append = m->head.type == WIRE_APPEND_REPLY;
    const uint64_t round = is_append ? m->appended.round : m->installed.round;
    if (s->role != DRD_LEADER || m->head.term != s->term || !round)
        return;
    if (from == REPLACED && round < s->readded)
        return;

    s->answered[from] = MAX(s->answered[from], round);
    if (is_append && !m->appended.success) {
        s->next[from] = MAX(s->match[from], MIN(s->next[from] - 1, m->appended.last_log_index)) + 1;
        return;
    }
    s->match[from] = MAX(s->match[from], is_append ? m->appended.match_index : m->installed.last_index);
    s->next[from] = MAX(s->next[from], s->match[from] + 1);
    if (s->match[from] > s->commit && !takes(COMMIT_LATE, 50))
        leader_commit(s);
}

/* ---- the follower ---- */

static void conflict_delete(struct server *s, uint64_t first)
{
    need(first > s->commit, "a conflict only after the commit index");
    while (s->last >= first) {
        store_truncation(s, s->last > first && takes(DELETE_ONE_BY_ONE, 80) ? s->last - 1 : first - 1);
        mark(s, DRD_MARK_TRUNCATE, s->last, 0, 0, NULL);
    }
}

static void entries_accept(struct server *s, const struct message *m)
{
    const char *at = m->bytes + sizeof m->append;
    const uint64_t end = m->append.prev_log_index + m->append.count;
    struct wire_entry head;
    for (uint64_t index = m->append.prev_log_index + 1; index <= end; index++, at += sizeof head + head.length) {
        memcpy(&head, at, sizeof head);
        if (index <= s->base || (index <= s->last && s->log[index].term == head.term))
            continue;
        conflict_delete(s, index);
        s->log[++s->last] = (struct entry){.term = head.term, .type = head.type};
        memcpy(s->log[index].text, at + sizeof head, head.length);
    }
    entries_mark(s, s->stored + 1);
    store_entries(s);
    commit_raise(s, MIN(m->append.leader_commit, end));
}

static uint64_t hint_for(const struct server *s, uint64_t previous)
{
    const uint64_t doubted = s->log[MIN(previous, s->last)].term;
    uint64_t hint = MIN(previous - 1, s->last);
    while (hint > s->commit && s->log[hint].term == doubted && takes(SKIP_TERM, 100))
        hint--;
    return hint;
}

/* The reply to a request of an old term has no round. */
static void append_receive(struct server *s, const struct message *m)
{
    const uint64_t previous = m->append.prev_log_index;
    struct message reply = {.appended.prev_log_index = previous};
    if (m->head.term == s->term) {
        server_follow(s, (unsigned)m->head.from);
        reply.appended.round = m->append.round;
        reply.appended.success =
            previous <= s->base || (previous <= s->last && s->log[previous].term == m->append.prev_log_term);
        reply.appended.last_log_index = reply.appended.success ? 0 : hint_for(s, previous);
    }
    if (reply.appended.success) {
        entries_accept(s, m);
        reply.appended.match_index = previous + m->append.count;
    }
    server_send(s, (unsigned)m->head.from, WIRE_APPEND_REPLY, &reply, sizeof reply.appended);
}

void snapshot_adopt(struct server *s)
{
    const struct file_snapshot *head = &s->snapshot.head;
    s->applied = head->last_index;
    s->value = head->digest;
    s->commit = MAX(s->commit, s->applied);
    mark(s, DRD_MARK_SNAPSHOT, head->last_index, head->last_term, head->digest, NULL);
    members_mark(s, s->base);
}

static void snapshot_receive(struct server *s, const struct message *m)
{
    if (m->head.term < s->term)
        return;
    server_follow(s, (unsigned)m->head.from);
    if (m->install.last_index > s->commit) {
        memset(&s->snapshot, 0, sizeof s->snapshot);
        memcpy(&s->snapshot, m->bytes + sizeof m->install, m->install.length);
        store_snapshot(s);
        store_compaction(s);
        snapshot_adopt(s);
    }
    struct message reply = {.installed = {m->install.last_index, m->install.round}};
    server_send(s, (unsigned)m->head.from, WIRE_SNAPSHOT_REPLY, &reply, sizeof reply.installed);
}

void replication_receive(struct server *s, const struct message *m)
{
    if (m->head.type == WIRE_APPEND_ENTRIES)
        append_receive(s, m);
    else if (m->head.type == WIRE_INSTALL_SNAPSHOT)
        snapshot_receive(s, m);
    else
        reply_receive(s, m);
}

/* ---- the state machine ---- */

static void snapshot_take(struct server *s)
{
    const struct members m = members_at(s, s->applied);
    s->snapshot.head = (struct file_snapshot){.last_index = s->applied,
                                              .last_term = s->log[s->applied].term,
                                              .digest = s->value,
                                              .configuration_index = m.index};
    members_write(m, s->snapshot.members);
    store_entries(s);
    store_snapshot(s);
    mark(s, DRD_MARK_SNAPSHOT, s->applied, s->log[s->applied].term, s->value, NULL);
    if (!takes(KEEP_COMPACTED, 50))
        store_compaction(s);
}

void state_advance(struct server *s)
{
    clients_answer(s);
    while (s->applied < s->commit && !takes(APPLY_LATE, 30)) {
        const struct entry *e = &s->log[++s->applied];
        if (e->type == WIRE_COMMAND)
            s->value = MAX(s->value, strtoull(e->text + strlen("x="), NULL, 10));
        mark(s, DRD_MARK_APPLY, s->applied, e->term, s->value, NULL);
        clients_answer(s);
        if (takes(SNAPSHOT, 6))
            snapshot_take(s);
    }
}
