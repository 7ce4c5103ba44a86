/* Raft, simplified: a leader stamps its log with its term and sends all of it. Logs are ordered by stamp, then length.
 *
 * Why it is correct under kills, partitions and power failures:
 * 1. A node saves its term, vote and log before it sends anything that depends on them. It syncs a new file, renames
 *    it and syncs the directory. It also does so at its start, because a kill may have interrupted these steps.
 * 2. A node votes once in a term, and a restarted node follows. So a term has one leader, which only appends. Hence
 *    logs with equal stamps are prefixes of each other. A node replaces its log only by a later one in the order.
 * 3. An entry is committed when a majority has saved it under the leader's stamp. A later leader has a vote from that
 *    majority, and a log that is not before the voter's. By induction on the term, that log has the entry.
 * 4. A request starts a round of messages, and gets its result when a majority has answered this round in the leader's
 *    term. Then the leader's log up to the request is committed, and no later leader existed when the request
 *    arrived. So the result is linearizable. No request is sent twice. A local read sees only committed entries.
 * 5. Once a majority runs and is connected, random timeouts elect a leader, and its heartbeats update all nodes.
 *
 * A refused write may still take effect, as after any timeout. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "control.h"

enum { HEARTBEAT_MS = 100, ELECTION_MS = 300, WAITING_MOST = 64 };

static struct {
    unsigned term, vote, commit;
    struct log log;
} saved;

/* All this starts again with each term. */
static struct {
    unsigned votes, round;
    struct {
        unsigned round, count;
    } stored[NODES_MOST + 1];
    struct message waiting[WAITING_MOST]; /* requests, by round. An overwritten request times out. */
} term;

unsigned leader;
static uint64_t deadline;

static void save(void)
{
    char path[WORD];
    char temporary[WORD];
    snprintf(path, sizeof path, "n%u.log", self);
    snprintf(temporary, sizeof temporary, "n%u.new", self);
    const size_t size = (size_t)((char *)&saved.log.entry[saved.log.count] - (char *)&saved);
    const int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    need(write(fd, &saved, size) == (ssize_t)size && !fsync(fd) && !close(fd), temporary);
    const int directory = open(".", O_RDONLY);
    need(!rename(temporary, path) && !fsync(directory) && !close(directory), path);
}

static void election_postpone(void)
{
    deadline = now() + ELECTION_MS + draw() % ELECTION_MS;
}

void replica_start(void)
{
    char path[WORD];
    snprintf(path, sizeof path, "n%u.log", self);
    const int fd = open(path, O_RDONLY);
    need(fd < 0 || (read(fd, &saved, sizeof saved) > 0 && !close(fd)), path);
    save();
    store_starts_bug(&saved.log, saved.commit);
    election_postpone();
}

static void send_to(unsigned to, struct message m)
{
    m.from = self;
    m.term = saved.term;
    m.stamp = saved.log.stamp;
    m.count = saved.log.count;
    m.commit = saved.commit;
    if (to == self)
        replica_receive(&m, NULL);
    else
        network_send(to, &m, saved.log.entry);
}

static bool is_after_own_log(const struct message *m)
{
    return m->stamp != saved.log.stamp ? m->stamp > saved.log.stamp : m->count > saved.log.count;
}

static void commit_raise(unsigned commit)
{
    saved.commit = MAX(saved.commit, commit);
    if (store_starts_bug(&saved.log, saved.commit))
        save(); /* A restart must not pause the bug. */
}

/* ---- the leader ---- */

static void round_start(void)
{
    term.stored[self].round = ++term.round;
    term.stored[self].count = saved.log.count;
    for (unsigned to = 1; to <= nodes; to++) {
        const unsigned entries = term.stored[to].count < saved.log.count ? saved.log.count : 0;
        if (to != self)
            send_to(to, (struct message){.kind = LOG_SENT, .round = term.round, .entries = entries});
    }
    deadline = now() + HEARTBEAT_MS;
}

static void request_take(const struct message *m)
{
    if (*m->entry.value) {
        if (!store_accepts(&saved.log, &m->entry))
            return;
        need(saved.log.count < ENTRIES_MOST, "the log is full");
        saved.log.entry[saved.log.count++] = m->entry;
        save();
    }
    round_start();
    struct message *waiting = &term.waiting[term.round % WAITING_MOST];
    *waiting = *m;
    waiting->round = term.round;
}

static bool majority_has(unsigned round, unsigned count)
{
    unsigned have = 0;
    for (unsigned node = 1; node <= nodes; node++)
        have += term.stored[node].round >= round && term.stored[node].count >= count;
    return have > nodes / 2;
}

static void stored_note(const struct message *m)
{
    term.stored[m->from].round = MAX(term.stored[m->from].round, m->round);
    term.stored[m->from].count = MAX(term.stored[m->from].count, m->count);
    unsigned commit = saved.log.count;
    while (commit > saved.commit && !majority_has(0, commit))
        commit--;
    commit_raise(commit);

    for (struct message *w = term.waiting; w < term.waiting + WAITING_MOST; w++) {
        if (!w->id || !majority_has(w->round, 0))
            continue;
        if (!*w->entry.value)
            replica_read_locally(&w->entry);
        send_to(w->from, (struct message){.kind = RESULT, .id = w->id, .entry = w->entry});
        w->id = 0;
    }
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
    save();
}

static void vote_consider(const struct message *m)
{
    const bool has_own_log = m->stamp == saved.log.stamp && m->count == saved.log.count;
    if (saved.vote || !(has_own_log || is_after_own_log(m)))
        return;
    saved.vote = m->from;
    save();
    election_postpone();
    send_to(m->from, (struct message){.kind = VOTE_GIVEN});
}

/* Each voter answers only once. */
static void vote_count(void)
{
    if (!term.votes || ++term.votes != nodes / 2 + 1)
        return;
    leader = self;
    saved.log.stamp = saved.term;
    save();
    round_start();
}

/* The leader omits the entries only if this node has saved them under its stamp. */
static void log_take(const struct message *m, const struct entry *entries)
{
    leader = m->from;
    election_postpone();
    if (is_after_own_log(m)) {
        need(m->entries == m->count, "the log lacks entries");
        memcpy(saved.log.entry, entries, m->entries * sizeof *entries);
        saved.log.stamp = m->stamp;
        saved.log.count = m->count;
        save();
    }
    commit_raise(m->commit);
    send_to(m->from, (struct message){.kind = LOG_STORED, .round = m->round});
}

uint64_t replica_tick(void)
{
    if (now() < deadline)
        return deadline;
    if (leader == self) {
        round_start();
        return deadline;
    }
    term_enter(saved.term + 1, self);
    term.votes = 1;
    for (unsigned to = 1; to <= nodes; to++) {
        if (to != self)
            send_to(to, (struct message){.kind = VOTE_ASKED});
    }
    election_postpone();
    return deadline;
}

void replica_receive(const struct message *m, const struct entry *entries)
{
    if (m->term > saved.term)
        term_enter(m->term, 0);
    if (m->term < saved.term)
        return;
    if (m->kind == VOTE_ASKED)
        vote_consider(m);
    else if (m->kind == VOTE_GIVEN)
        vote_count();
    else if (m->kind == LOG_SENT)
        log_take(m, entries);
    else if (m->kind == RESULT)
        clients_finish(m);
    else if (m->kind == LOG_STORED && leader == self)
        stored_note(m);
    else if (m->kind == REQUEST && leader == self)
        request_take(m);
}

void replica_submit(uint64_t id, const struct entry *e)
{
    if (leader)
        send_to(leader, (struct message){.kind = REQUEST, .id = id, .entry = *e});
}

void replica_read_locally(struct entry *e)
{
    store_read(&saved.log, saved.commit, e);
}
