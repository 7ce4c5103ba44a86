/* A small Raft with a fixed schedule, so that each bug shows in every run. Its test checks nothing, and exits with 0.
 *
 * Nodes 1 and 2 stand for term 1. The winner is cut off after a few entries, node 3 leads term 2, and the network
 * heals. rafts.py defines the macros of settings.h. */
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "settings.h"

#define NODES 3
#define ENTRIES 12
#define COMMAND 16
#define KEPT 5 /* committed entries whose commands a node keeps with RELEASES */
#define TICK_MS 10

enum { FIRST_ELECTION = 1, CUT = 8, SECOND_ELECTION = 11, HEAL = 16, END = 32 }; /* ticks */
enum bug { NO_BUG, VOTES_TWICE, COMMITS_ALONE, STORES_WRONG_COMMAND };
enum role { FOLLOWER, CANDIDATE, LEADER };
enum kind { ASK, GRANT, APPEND, APPENDED };

struct entry {
    int term;
    char *command;
};

struct raft {
    int id;
    int term, voted_for;
    enum role role;
    struct entry log[ENTRIES];
    int log_length;
    int commit_index;
};

struct packet {
    enum kind kind;
    int sender, epoch;
    int index, index_epoch; /* the sender's last entry, the one before the new one, or the last one that matches */
    int settled, everywhere;
    int new_epoch; /* 0: it carries no entry */
    char text[COMMAND];
    bool is_good;
};

/* The rest of a node's state is apart, so that its struct has only the fields of the paper. */
static int inbox[NODES], outbox[NODES];
static int self, tick, ayes, everywhere;
static int next[NODES], matched[NODES];
static bool is_cut, has_bug;

static void state_print(const struct raft *r)
{
    static const char *const roles[] = {"follower", "candidate", "leader"};
    char line[512];
    if (!*LINE_FORMAT)
        return;
    int used = snprintf(line, sizeof line, "DRD state id=%d term=%d role=%s", r->id, r->term, roles[r->role]);
    if (r->voted_for)
        used += snprintf(line + used, sizeof line - used, " vote=%d", r->voted_for);
    if (PRINTS_COMMIT)
        used += snprintf(line + used, sizeof line - used, " commit=%d", r->commit_index);

    int first = 0;
    while (first < r->log_length && !r->log[first].command)
        first++;
    used += snprintf(line + used, sizeof line - used, " first=%d log=", first + 1);
    for (int i = first; i < r->log_length; i++)
        used += snprintf(line + used, sizeof line - used, "%s%d:%s", i > first ? " " : "", r->log[i].term,
                         PRINTS_COMMANDS ? r->log[i].command : "");
    dprintf(STDOUT_FILENO, LINE_FORMAT "%.0s", line, "");
    if (*COPY_FORMAT)
        dprintf(STDERR_FILENO, COPY_FORMAT "%.0s", line, "");
}

static int term_at(const struct raft *r, int index)
{
    return index ? r->log[index - 1].term : 0;
}

static void post(const struct raft *r, int to, struct packet p)
{
    p.sender = self;
    p.epoch = r->term;
    state_print(r);
    if (!is_cut)
        send(outbox[to], &p, sizeof p, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void entry_add(struct raft *r, int term, const char *text)
{
    r->log[r->log_length] = (struct entry){term, strdup(text)};
    r->log_length++;
}

static void commit_raise(struct raft *r, int index)
{
    if (index > r->commit_index)
        r->commit_index = index;
    for (int i = 0; RELEASES && i < everywhere && i < r->commit_index - KEPT; i++) {
        free(r->log[i].command);
        r->log[i].command = NULL;
    }
}

static void replicate(const struct raft *r, int to)
{
    struct packet p = {.kind = APPEND, .index = next[to] - 1, .settled = r->commit_index, .everywhere = everywhere};
    p.index_epoch = term_at(r, p.index);
    if (p.index < r->log_length) {
        p.new_epoch = r->log[p.index].term;
        snprintf(p.text, sizeof p.text, "%s", r->log[p.index].command);
    }
    post(r, to, p);
}

static void replicas_count(struct raft *r)
{
    const int majority = has_bug && BUG == COMMITS_ALONE && is_cut ? 1 : NODES / 2 + 1;
    matched[self] = r->log_length;
    for (int index = 1; index <= r->log_length; index++) {
        int copies = 0;
        for (int i = 0; i < NODES; i++)
            copies += matched[i] >= index;
        if (copies == NODES)
            everywhere = index;
        if (copies >= majority && term_at(r, index) == r->term)
            commit_raise(r, index);
    }
}

static void ask_handle(struct raft *r, const struct packet *p)
{
    const int last = term_at(r, r->log_length);
    const bool is_current = p->index_epoch != last ? p->index_epoch > last : p->index >= r->log_length;
    const bool may_vote = !r->voted_for || (has_bug && BUG == VOTES_TWICE && r->role == FOLLOWER);
    if (!is_current || !may_vote)
        return;
    r->voted_for = r->id - self + p->sender;
    post(r, p->sender, (struct packet){.kind = GRANT});
}

static void grant_handle(struct raft *r)
{
    if (r->role != CANDIDATE || ++ayes <= NODES / 2)
        return;
    r->role = LEADER;
    for (int i = 0; i < NODES; i++) {
        next[i] = r->log_length + 1;
        matched[i] = 0;
    }
}

static void append_handle(struct raft *r, const struct packet *p)
{
    struct packet reply = {.kind = APPENDED, .index = p->index};
    r->role = FOLLOWER;
    reply.is_good = p->index <= r->log_length && term_at(r, p->index) == p->index_epoch;
    if (reply.is_good && p->new_epoch) {
        reply.index++;
        if (reply.index <= r->log_length && term_at(r, reply.index) != p->new_epoch)
            r->log_length = p->index;
        const bool is_wrong = has_bug && BUG == STORES_WRONG_COMMAND && self == NODES - 1 && reply.index == 3;
        if (reply.index > r->log_length)
            entry_add(r, p->new_epoch, is_wrong ? "wrong" : p->text);
    }
    if (reply.is_good) {
        everywhere = p->everywhere;
        commit_raise(r, p->settled < reply.index ? p->settled : reply.index);
    }
    post(r, p->sender, reply);
}

static void appended_handle(struct raft *r, const struct packet *p)
{
    const int from = p->sender;
    if (r->role != LEADER)
        return;
    if (p->is_good && p->index > matched[from])
        matched[from] = p->index;
    next[from] = p->is_good || p->index <= matched[from] ? matched[from] + 1 : p->index;
    replicas_count(r);
    if (next[from] <= r->log_length)
        replicate(r, from);
}

static void packet_handle(struct raft *r, const struct packet *p)
{
    if (is_cut || p->epoch < r->term)
        return;
    if (p->epoch > r->term) {
        r->term = p->epoch;
        r->voted_for = 0;
        r->role = FOLLOWER;
    }
    switch (p->kind) {
    case ASK: ask_handle(r, p); break;
    case GRANT: grant_handle(r); break;
    case APPEND: append_handle(r, p); break;
    case APPENDED: appended_handle(r, p); break;
    }
}

static void stand(struct raft *r)
{
    r->term++;
    r->voted_for = r->id;
    r->role = CANDIDATE;
    ayes = 1;
    for (int i = 0; ELECTS && i < NODES; i++) {
        if (i != self)
            post(r, i, (struct packet){.kind = ASK, .index = r->log_length, .index_epoch = term_at(r, r->log_length)});
    }
}

static void tick_handle(struct raft *r)
{
    char text[COMMAND];
    if (tick == (self == NODES - 1 ? SECOND_ELECTION : FIRST_ELECTION))
        stand(r);
    if (tick == CUT || tick == HEAL)
        is_cut = tick == CUT && r->role == LEADER;
    if (r->role != LEADER)
        return;

    snprintf(text, sizeof text, "n%d-%d", r->id, tick);
    if (r->log_length < ENTRIES && (!is_cut || tick == CUT))
        entry_add(r, r->term, text);
    replicas_count(r);
    for (int i = 0; i < NODES; i++) {
        if (i != self)
            replicate(r, i);
    }
}

static long now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Timers come before messages, so both candidates stand before either hears of the other. */
__attribute__((noinline)) static void serve(struct raft *r, long began)
{
    while (tick < END) {
        struct packet p;
        const long left = began + (tick + 1L) * TICK_MS - now_ms();
        state_print(r);
        if (left <= 0) {
            tick++;
            tick_handle(r);
        } else if (poll(&(struct pollfd){inbox[self], POLLIN, 0}, 1, (int)left) > 0) {
            const bool is_early = tick < FIRST_ELECTION;
            if (!is_early && recv(inbox[self], &p, sizeof p, 0) == sizeof p)
                packet_handle(r, &p);
            else
                poll(NULL, 0, 1);
        }
    }
}

/* Pairs of sockets need no port, so tests can run side by side. */
static void cluster_start(int first_id, bool is_faulty)
{
    const long began = now_ms();
    for (int i = 0; i < NODES; i++) {
        int pair[2];
        if (socketpair(AF_UNIX, SOCK_DGRAM, 0, pair))
            exit(EXIT_FAILURE);
        inbox[i] = pair[0];
        outbox[i] = pair[1];
    }
    has_bug = is_faulty;
    for (self = 0; self < NODES; self++) {
        if (fork())
            continue;
        struct raft *r = calloc(1, sizeof *r);
        r->id = first_id + self;
        serve(r, began);
        _exit(0);
    }
}

static void nodes_wait(void)
{
    while (wait(NULL) > 0)
        continue;
}

int main(void)
{
    cluster_start(1, true);
    if (SECOND_CLUSTER)
        cluster_start(1 + NODES, false);
    nodes_wait();
    if (SECOND_TEST)
        cluster_start(1, false);
    nodes_wait();
    return 0;
}
