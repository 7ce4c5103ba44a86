/* The streams hold what the system calls would show: starts, sockets, syncs, output, signals and faults. The facts of
 * Raft are stored beside them, as those of probes are, so they need no wire format. */
#include "lib/random_run.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "drd/drd.h"
#include "lib/check.h"
#include "lib/maker.h"
#include "sources/facts.h"
#include "sources/probed.h"
#include "store/derived.h"
#include "store/process_ends.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/units.h"

#define NODES 5
#define LIVES 40
#define LOG 48
#define FIRST_PID 100
#define FIRST_PORT 7000
#define I(n) ((int64_t)(n))
#define COUNT(array) (sizeof(array) / sizeof *(array))
#define PICK(c, type, ...) ((type[]){__VA_ARGS__})[below(c, COUNT(((type[]){__VA_ARGS__})))]

enum { RECORDER, SCRIPT };
enum { LISTENER_FD = 3, LOG_FD, PEER_FD };

struct life {
    struct store_process row;
    struct buffer stream;
    struct derived_record *fact;
    size_t facts;
    uint64_t stamp;
};

struct node {
    char name[8], id[24];
    struct life *life; /* NULL: it is down */
    uint32_t starts;
    bool is_absent, is_silent;
    int role;
    uint64_t term, last, commit, snapshot;
    const struct node *vote;
    struct raft_entry log[LOG];
    uint64_t match[NODES], next[NODES];
    unsigned unreached; /* a bit for each node that its messages do not reach */
};

struct cluster {
    uint64_t chance, now, requests;
    struct life life[LIVES];
    size_t lives;
    struct node node[NODES];
    size_t nodes;
    const char *protocol;
    bool is_inside; /* The nodes share the process of the test. */
    bool shows_messages, shows_state, shows_disk, shows_members;
    bool has_crashes; /* A crash is the failure, and so hides a stall. */
    uint32_t group;
    unsigned bugs, losses; /* in percent */
    char members[LOG][NODES * 2 * 26];
};

/* ---- chance ---- */

/* SplitMix64 */
static uint64_t below(struct cluster *c, uint64_t limit)
{
    uint64_t x = c->chance += 0x9e3779b97f4a7c15;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return (x ^ x >> 31) % limit;
}

static bool happens(struct cluster *c, unsigned percent)
{
    return below(c, 100) < percent;
}

static bool errs(struct cluster *c)
{
    return happens(c, c->bugs);
}

/* ---- streams ---- */

static struct maker one;

static void record_take(struct life *l)
{
    buffer_add(&l->stream, one.bytes, one.length);
    one.length = 0;
    l->row.events++;
}

#define RECORD(life, ...) (maker_record(&one, __VA_ARGS__), record_take(life))

static void stamp(struct cluster *c, struct life *l)
{
    c->now += 1000;
    RECORD(l, "ii", I(TRACE_TIME), I(c->now - l->stamp));
    l->row.end = l->stamp = c->now;
}

static uint8_t *text_put(uint8_t *p, const char *text)
{
    return mempcpy(pack_str_header(p, (uint32_t)strlen(text)), text, strlen(text));
}

static struct life *life_begin(struct cluster *c, char *name, uint32_t incarnation)
{
    const uint32_t number = (uint32_t)c->lives++;
    struct life *l = &c->life[number];
    l->row = (struct store_process){.number = number, .parent = number > SCRIPT ? SCRIPT : 0, .node = name};
    l->row.pid = FIRST_PID + (int)number;
    l->row.exe = (char *)(number > SCRIPT ? "/nowhere/server" : "/nowhere/test");
    l->row.incarnation = incarnation;
    l->row.status = -1;
    l->row.complete = true;
    l->row.start = l->row.end = l->stamp = c->now += 1000;
    for (const struct life *before = c->life; before < l; before++)
        l->row.event_base += before->row.node == name ? before->row.events : 0;

    uint8_t *p = pack_map_header(pack_int(pack_array_header(one.bytes, 2), TRACE_START), 8);
    p = text_put(text_put(p, "how"), number ? "exec" : "recorder");
    p = text_put(text_put(p, "exe"), l->row.exe);
    p = text_put(pack_array_header(text_put(p, "argv"), 1), l->row.exe);
    p = pack_array_header(text_put(p, "env"), 0);
    p = pack_array_header(text_put(p, "objects"), 0);
    p = pack_int(text_put(p, "parent"), l->row.parent);
    p = pack_int(text_put(p, "pid"), l->row.pid);
    p = pack_uint(text_put(p, "monotonic"), c->now);
    one.length = (size_t)(p - one.bytes);
    record_take(l);
    return l;
}

static void print(struct cluster *c, struct life *l, const char *text)
{
    stamp(c, l);
    RECORD(l, "iibi", I(SYS_write), I(2), text, strlen(text), I(strlen(text)));
}

static void inject(struct cluster *c, const char *fault, const char *names)
{
    stamp(c, &c->life[RECORDER]);
    RECORD(&c->life[RECORDER], "isis", I(TRACE_FAULT), fault, I(-1), names);
}

static void signal_send(struct cluster *c, const struct life *to, int signal)
{
    stamp(c, &c->life[SCRIPT]);
    RECORD(&c->life[SCRIPT], "iiii", I(SYS_kill), I(to->row.pid), I(signal), I(0));
}

/* The status is as waitpid(2) gives it, or -1. */
static void life_end(struct cluster *c, struct life *l, int status)
{
    stamp(c, l);
    if (status >= 0 && WIFEXITED(status))
        RECORD(l, "ii", I(TRACE_END), I(WEXITSTATUS(status)));
    l->row.status = status;
}

static struct sockaddr_in address_of(const struct cluster *c, const struct node *n)
{
    return (struct sockaddr_in){AF_INET, htons(FIRST_PORT + (uint16_t)(n - c->node)), {htonl(INADDR_LOOPBACK)}, {0}};
}

/* ---- facts ---- */

static void tell(struct cluster *c, struct node *n, struct raft_fact fact)
{
    struct life *l = n->life;
    struct buffer encoded = {0};
    fact.protocol = c->protocol;
    fact.group = c->group;
    fact.inside = c->is_inside && fact.message;
    if (c->is_inside)
        strcpy(fact.self, n->id);
    facts_encode(&fact, &encoded);
    stamp(c, l);
    *ARRAY_ADD(l->fact, l->facts) = (struct derived_record){
        l->row.number, l->row.events, PROBED_STATED, (uint64_t)atoi(FACTS_VERSION), encoded.data, encoded.length};
    RECORD(l, "ii", I(SYS_sched_yield), I(0));
}

#define STATE(c, n, ...) ((c)->shows_state ? tell(c, n, (struct raft_fact){.kind = __VA_ARGS__}) : (void)0)

/* A change that belongs on the disk. */
static void keep(struct cluster *c, struct node *n, struct raft_fact fact)
{
    fact.written = c->shows_disk;
    if (c->shows_state || c->shows_disk)
        tell(c, n, fact);
    fact.written = false;
    fact.durable = fact.again = true;
    if (c->shows_disk && !errs(c))
        tell(c, n, fact);
}

static bool is_active(const struct node *n)
{
    return n->life && !n->is_silent;
}

/* Returns whether the message arrives. */
static bool transmit(struct cluster *c, struct node *from, struct node *to, struct raft_message *m)
{
    const bool arrives = is_active(to) && !(from->unreached >> (to - c->node) & 1) && !happens(c, c->losses);
    strcpy(m->from, from->id);
    strcpy(m->to, to->id);
    if (c->shows_messages)
        tell(c, from, (struct raft_fact){.kind = RAFT_FACT_SENT, .message = m});
    if (c->shows_messages && arrives)
        tell(c, to, (struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = m});
    return arrives;
}

/* ---- Raft ---- */

static void role_set(struct cluster *c, struct node *n, int role)
{
    if (n->role != role || role == DRD_CANDIDATE)
        STATE(c, n, RAFT_FACT_ROLE, .term = n->term, .role = role);
    n->role = role;
}

static void term_see(struct cluster *c, struct node *n, uint64_t term)
{
    if (term <= n->term || errs(c))
        return;
    n->term = term;
    n->vote = NULL;
    keep(c, n, (struct raft_fact){.kind = RAFT_FACT_TERM, .term = term});
    role_set(c, n, DRD_FOLLOWER);
}

static void vote_cast(struct cluster *c, struct node *n, const struct node *candidate)
{
    struct raft_fact fact = {.kind = RAFT_FACT_VOTE, .term = n->term};
    strcpy(fact.peer, candidate->id);
    n->vote = candidate;
    keep(c, n, fact);
}

static void entry_append(struct cluster *c, struct node *n, const struct raft_entry *e)
{
    if (e->index <= n->last && !errs(c))
        keep(c, n, (struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = e->index - 1});
    n->log[n->last = e->index] = *e;
    keep(c, n, (struct raft_fact){.kind = RAFT_FACT_APPEND, .entry = *e});
    if (e->members)
        tell(c, n, (struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .index = e->index, .text = e->members});
}

static void commit_raise(struct cluster *c, struct node *n, uint64_t index)
{
    if (index > n->commit)
        STATE(c, n, RAFT_FACT_COMMIT, .index = index);
    while (n->commit < index) {
        struct raft_entry applied = n->log[++n->commit];
        applied.digest += errs(c);
        if (applied.index)
            STATE(c, n, RAFT_FACT_APPLY, .index = applied.index, .term = applied.term, .entry = applied);
    }
}

static bool vote_ask(struct cluster *c, struct node *n, struct node *voter, bool is_pre_vote)
{
    struct raft_message request = {RAFT_REQUEST_VOTE, .term = n->term + is_pre_vote, .pre_vote = is_pre_vote};
    request.prev_index = n->last;
    request.prev_term = n->log[n->last].term;
    if (!transmit(c, n, voter, &request))
        return false;
    if (!is_pre_vote)
        term_see(c, voter, n->term);

    const uint64_t own = voter->log[voter->last].term;
    const bool is_current = request.prev_term > own || (request.prev_term == own && n->last >= voter->last);
    const bool is_free = request.term >= voter->term && (is_pre_vote || !voter->vote);
    struct raft_message result = {RAFT_REQUEST_VOTE_RESULT, .term = voter->term, .pre_vote = is_pre_vote};
    result.success = (is_current && is_free) != errs(c);
    if (result.success && !is_pre_vote)
        vote_cast(c, voter, n);
    if (!transmit(c, voter, n, &result))
        return false;
    term_see(c, n, result.term);
    return result.success;
}

static void campaign(struct cluster *c, struct node *n)
{
    const bool is_pre_vote = happens(c, 15);
    size_t votes = 1;
    if (!is_pre_vote) {
        term_see(c, n, n->term + 1);
        role_set(c, n, DRD_CANDIDATE);
        vote_cast(c, n, n);
    }
    for (struct node *voter = c->node; voter < c->node + c->nodes; voter++)
        votes += voter != n && vote_ask(c, n, voter, is_pre_vote);
    if (is_pre_vote || n->role != DRD_CANDIDATE || (2 * votes > c->nodes) == errs(c))
        return;
    role_set(c, n, DRD_LEADER);
    for (size_t i = 0; i < c->nodes; i++) {
        n->match[i] = 0;
        n->next[i] = n->last + 1;
    }
}

static void snapshot_install(struct cluster *c, struct node *to, const struct node *from)
{
    memcpy(to->log, from->log, sizeof to->log);
    to->last = to->commit = to->snapshot = from->snapshot;
    keep(c, to, (struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .index = to->last, .term = to->log[to->last].term});
}

static void entries_accept(struct cluster *c, struct node *n, const struct raft_message *m)
{
    for (const struct raft_entry *e = m->entry; e < m->entry + m->entries; e++) {
        if (e->index > n->last || n->log[e->index].term != e->term)
            entry_append(c, n, e);
    }
    commit_raise(c, n, MIN(m->commit, errs(c) ? n->last : m->prev_index + m->entries));
}

static void replicate(struct cluster *c, struct node *n, struct node *to)
{
    const size_t i = (size_t)(to - c->node);
    const bool needs_snapshot = n->next[i] <= n->snapshot;
    struct raft_message m = {needs_snapshot ? RAFT_INSTALL_SNAPSHOT : RAFT_APPEND_ENTRIES, .term = n->term};
    m.prev_index = needs_snapshot ? n->snapshot : MIN(n->next[i] - 1, n->last);
    m.prev_term = n->log[m.prev_index].term;
    m.commit = n->commit;
    m.entry = &n->log[m.prev_index + 1];
    m.entries = needs_snapshot ? 0 : MIN(n->last - m.prev_index, 3);
    if (!transmit(c, n, to, &m))
        return;
    term_see(c, to, m.term);

    const bool fits = needs_snapshot || (m.prev_index <= to->last && to->log[m.prev_index].term == m.prev_term);
    struct raft_message result = {.type = needs_snapshot ? RAFT_INSTALL_SNAPSHOT_RESULT : RAFT_APPEND_ENTRIES_RESULT};
    result.term = to->term;
    result.success = (fits && m.term >= to->term) != errs(c);
    result.match = result.success ? m.prev_index + m.entries : to->last;
    if (result.success) {
        role_set(c, to, DRD_FOLLOWER);
        if (needs_snapshot)
            snapshot_install(c, to, n);
        else
            entries_accept(c, to, &m);
    }
    if (!transmit(c, to, n, &result))
        return;
    term_see(c, n, result.term);
    n->match[i] = result.success ? result.match : n->match[i];
    n->next[i] = result.success ? result.match + 1 : MAX(m.prev_index, 1);
}

static void beat(struct cluster *c, struct node *n)
{
    size_t holders = 1;
    for (size_t i = 0; i < c->nodes && n->role == DRD_LEADER; i++) {
        if (&c->node[i] != n)
            replicate(c, n, &c->node[i]);
        holders += n->match[i] >= n->last;
    }
    if (n->role == DRD_LEADER && (2 * holders > c->nodes || errs(c)))
        commit_raise(c, n, n->last);
}

static struct raft_entry entry_next(struct cluster *c, const struct node *n)
{
    struct raft_entry e = {n->last + 1, n->term, ++c->requests, 'c', "", "", NULL};
    snprintf(e.text, sizeof e.text, "set x %u", (unsigned)e.digest);
    return e;
}

static bool may_append(const struct node *n)
{
    return n->role == DRD_LEADER && n->last + 2 < LOG;
}

static void propose(struct cluster *c, struct node *n)
{
    const struct raft_entry e = entry_next(c, n);
    if (may_append(n))
        entry_append(c, n, &e);
}

static void serve(struct cluster *c, struct node *n)
{
    const struct raft_entry e = entry_next(c, n);
    const bool is_read = happens(c, 50);
    struct raft_message m = {RAFT_CLIENT_REQUEST, .entries = !is_read, .entry = &e};
    m.client = (struct client_operation){.key = "x", .kind = is_read ? CLIENT_GET : CLIENT_PUT, .read = is_read};
    m.client.value = is_read ? CLIENT_VALUE_UNKNOWN : e.digest;
    snprintf(m.client.request, sizeof m.client.request, "%u", (unsigned)e.digest);
    tell(c, n, (struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &m});
    if (!may_append(n))
        return;
    if (!is_read)
        entry_append(c, n, &e);
    beat(c, n);

    m = (struct raft_message){RAFT_CLIENT_RESULT, .match = n->commit, .client = m.client};
    m.success = n->commit == n->last || errs(c);
    m.client.value = n->commit ? n->log[n->commit].digest : CLIENT_VALUE_ABSENT;
    tell(c, n, (struct raft_fact){.kind = RAFT_FACT_SENT, .message = &m});
}

static void members_add(struct cluster *c, char *text, bool is_changed)
{
    for (size_t i = 0; i < (is_changed ? NODES : c->nodes); i++) {
        if (!is_changed || happens(c, i < c->nodes ? 75 : 20))
            sprintf(text + strlen(text), "%s%s%s", *text ? " " : "", c->node[i].id,
                    is_changed && happens(c, 15) ? "*" : "");
    }
}

static void reconfigure(struct cluster *c, struct node *n)
{
    struct raft_entry e = entry_next(c, n);
    if (!may_append(n))
        return;
    char *text = c->members[e.index];
    const bool is_joint = happens(c, 40);
    if (!*text) {
        members_add(c, text, !is_joint);
        strcat(text, is_joint ? " |" : "");
        if (is_joint)
            members_add(c, text, true);
    }
    e.type = 'm';
    e.members = text;
    entry_append(c, n, &e);
}

static void compact(struct cluster *c, struct node *n)
{
    n->snapshot = MIN(n->commit, n->last);
    if (n->snapshot)
        keep(c, n,
             (struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .index = n->snapshot, .term = n->log[n->snapshot].term});
}

static void step_down(struct cluster *c, struct node *n)
{
    struct node *heir = &c->node[below(c, c->nodes)];
    struct raft_message m = {RAFT_TIMEOUT_NOW, .term = n->term};
    if (n->role == DRD_LEADER && heir != n && happens(c, 50) && transmit(c, n, heir, &m))
        campaign(c, heir);
    role_set(c, n, DRD_FOLLOWER);
}

/* ---- lives and faults ---- */

static void start(struct cluster *c, struct node *n)
{
    if (n->life || n->is_absent || c->lives == LIVES)
        return;
    n->life = c->is_inside ? &c->life[SCRIPT] : life_begin(c, n->name, ++n->starts);
    n->is_silent = false;
    n->role = DRD_FOLLOWER;
    n->commit = n->snapshot;
    if (happens(c, 2 * c->bugs))
        n->term = n->last = n->commit = n->snapshot = 0;
    if (c->is_inside) {
        tell(c, n, (struct raft_fact){.kind = RAFT_FACT_START, .text = "", .is_same_cluster = happens(c, 50)});
    } else {
        const struct sockaddr_in own = address_of(c, n);
        RECORD(n->life, "iiibb", I(TRACE_CONNECTION), I(LISTENER_FD), I(2), &own, sizeof own, "", (size_t)0);
        RECORD(n->life, "iisiii", I(SYS_openat), I(AT_FDCWD), "/data/log", I(O_WRONLY), I(0), I(LOG_FD));
    }
    n->is_silent = happens(c, 5);

    struct raft_fact named = {.kind = RAFT_FACT_NODE};
    strcpy(named.peer, n->id);
    if (happens(c, 95))
        tell(c, n, named);
    if (c->shows_members && happens(c, 90))
        tell(c, n, (struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .text = c->members[0]});
    STATE(c, n, RAFT_FACT_TERM, .term = n->term, .loaded = true);
}

static void process_stop(struct cluster *c, struct node *n)
{
    struct life *l = n->life;
    const int status = c->has_crashes ? PICK(c, int, 0, 1 << 8, SIGKILL, SIGTERM, SIGSEGV, SIGABRT, -1)
                                      : PICK(c, int, SIGKILL, SIGKILL, SIGTERM);
    if (status == SIGABRT)
        print(c, l, "server: raft.c:71: apply: Assertion `index <= last' failed.\n");
    if (status == 1 << 8)
        print(c, l, "fatal error: cannot open /data/log\n");
    if (status == SIGKILL && happens(c, 50))
        inject(c, PICK(c, const char *, "kill", "crash"), n->name);
    else if (status == SIGKILL || status == SIGTERM)
        signal_send(c, l, status);
    life_end(c, l, status);
    if (status == -1 && happens(c, 50)) {
        l->row.complete = false;
        l->row.incomplete_reason = (char *)"no space left for the recording buffer";
    }
}

static void stop(struct cluster *c, struct node *n)
{
    if (n->life && c->is_inside)
        tell(c, n, (struct raft_fact){.kind = RAFT_FACT_STOP, .index = happens(c, 10) ? PROBED_DELETED : 0});
    else if (n->life)
        process_stop(c, n);
    n->life = NULL;
}

static void stop_all(struct cluster *c, struct node *n)
{
    const uint64_t gap = PICK(c, uint64_t, 0, 3, 8) * SECOND; /* Without a gap, it looks like a teardown. */
    for (size_t i = 0; i < c->nodes; i++, c->now += gap)
        stop(c, &c->node[(size_t)(n - c->node + i) % c->nodes]);
}

static void silence(struct cluster *c, struct node *n)
{
    n->is_silent = !n->is_silent;
    if (!n->life || c->is_inside || happens(c, 40))
        return;
    if (happens(c, 50))
        inject(c, n->is_silent ? "pause" : "resume", n->name);
    else
        signal_send(c, n->life, n->is_silent ? SIGSTOP : SIGCONT);
}

static void cut(struct cluster *c, struct node *n)
{
    struct node *other = &c->node[below(c, c->nodes)];
    const bool is_one_way = other != n && happens(c, 30);
    char names[20];
    snprintf(names, sizeof names, other == n ? "%s" : "%s %s", n->name, other->name);
    n->unreached |= other == n ? ~0u : 1u << (other - c->node);
    for (struct node *peer = c->node; peer < c->node + c->nodes && !is_one_way; peer++)
        peer->unreached |= other == n || peer == other ? 1u << (n - c->node) : 0;
    if (happens(c, 70))
        inject(c, is_one_way ? "cut-one-way" : "cut", names);
}

static void heal(struct cluster *c, struct node *n)
{
    for (n = c->node; n < c->node + c->nodes; n++)
        n->unreached = 0;
    inject(c, "heal", "");
}

static void sync_badly(struct cluster *c, struct node *n)
{
    const int error = PICK(c, int, 0, 0, EIO, ENOSPC);
    stamp(c, n->life);
    RECORD(n->life, "iibi", I(SYS_write), I(LOG_FD), "entry", (size_t)5, I(5));
    RECORD(n->life, "iii", I(TRACE_ENTER), I(SYS_fsync), I(LOG_FD));
    c->now += below(c, 4 * SECOND);
    stamp(c, n->life);
    RECORD(n->life, "iii", I(SYS_fsync), I(LOG_FD), I(-error));
    if (error)
        tell(c, n, (struct raft_fact){.kind = RAFT_FACT_WRITE_FAILED, .text = "fsync log: EIO"});
}

static void dial_in_vain(struct cluster *c, struct node *n)
{
    const struct sockaddr_in peer = address_of(c, &c->node[below(c, NODES)]);
    stamp(c, n->life);
    RECORD(n->life, "iibi", I(SYS_connect), I(PEER_FD), &peer, sizeof peer, I(-ECONNREFUSED));
    if (happens(c, 30))
        print(c, n->life, "[ERROR] raft: failed to contact a peer: connection refused\n");
}

/* ---- the run ---- */

static const struct action {
    void (*act)(struct cluster *c, struct node *n);
    bool needs_activity;
    unsigned percent; /* of the steps, at most */
} actions[] = {
    {campaign, true, 25}, {propose, true, 60},   {serve, true, 40},        {reconfigure, true, 15}, {compact, true, 10},
    {step_down, true, 5}, {sync_badly, true, 5}, {dial_in_vain, true, 40}, {start, false, 20},      {stop, false, 6},
    {stop_all, false, 2}, {silence, false, 6},   {cut, false, 10},         {heal, false, 5},
};

/* Each phase leaves out most actions, so that a bad state can last. */
static void phase_play(struct cluster *c)
{
    unsigned percent[COUNT(actions)];
    for (size_t i = 0; i < COUNT(actions); i++)
        percent[i] = happens(c, 40) ? 1 + (unsigned)below(c, actions[i].percent) : 0;
    const uint64_t pace = PICK(c, uint64_t, 20, 200, 500, 1000) * MILLISECOND;
    const bool has_beats = happens(c, 85);
    c->losses = PICK(c, unsigned, 0, 0, 0, 10, 60);
    for (uint64_t steps = below(c, 40); steps; steps--) {
        c->now += pace / 2 + below(c, pace);
        for (size_t i = 0; i < COUNT(actions); i++) {
            struct node *n = &c->node[below(c, c->nodes)];
            if (happens(c, percent[i]) && (is_active(n) || !actions[i].needs_activity))
                actions[i].act(c, n);
        }
        for (struct node *n = c->node; n < c->node + c->nodes && has_beats; n++) {
            if (is_active(n))
                beat(c, n);
        }
    }
}

static void cluster_begin(struct cluster *c)
{
    c->now = SECOND;
    c->nodes = PICK(c, size_t, 1, 2, 3, 3, 3, 4, 5);
    c->protocol = PICK(c, const char *, "probe", "probe", "mark", "etcd", "hashicorp", "libraft", "nuraft", "kraft");
    c->is_inside = happens(c, 30);
    c->shows_messages = happens(c, 70);
    c->shows_state = happens(c, 70);
    c->shows_disk = happens(c, 40);
    c->shows_members = happens(c, 70);
    c->has_crashes = happens(c, 35);
    c->group = happens(c, 10);
    c->bugs = PICK(c, unsigned, 0, 0, 0, 1, 5);
    life_begin(c, (char *)"drd", 1);
    life_begin(c, (char *)"test#1", 1);

    const bool has_addresses = happens(c, 30);
    for (size_t i = 0; i < NODES; i++) {
        struct node *n = &c->node[i];
        snprintf(n->name, sizeof n->name, "n%zu", i + 1);
        snprintf(n->id, sizeof n->id, has_addresses ? "127.0.0.1:%zu" : "%zu", has_addresses ? FIRST_PORT + i : i + 1);
        n->is_absent = happens(c, 10);
    }
    members_add(c, c->members[0], false);
    for (size_t i = 0; i < c->nodes; i++)
        start(c, &c->node[i]);
    if (is_active(c->node) && happens(c, 85)) {
        campaign(c, c->node);
        propose(c, c->node);
        beat(c, c->node);
        beat(c, c->node);
    }
}

static void fact_set(struct store *s, const char *key, const char *value)
{
    assert_true(store_fact_set(s, key, value, NULL));
}

static void test_end(struct cluster *c, struct store *s)
{
    struct life *script = &c->life[SCRIPT];
    const int status = PICK(c, int, 0, 0, 1 << 8, 1 << 8, 1 << 8, 2 << 8, 124 << 8, SIGKILL, SIGSEGV, -1);
    if (happens(c, 35))
        stop_all(c, c->node);
    c->now += PICK(c, uint64_t, 0, 0, 1, 6, 40) * SECOND;
    if (status)
        print(c, script,
              PICK(c, const char *, "", "FAIL: no leader within 10 s\n", "panic: test timed out after 20s\n",
                   "    raft_test.go:40: the value was lost\n--- FAIL: TestRaft (3.00s)\nFAIL\n"));
    if (happens(c, 40))
        stop_all(c, c->node);
    life_end(c, script, status);

    char text[LIVES * 4] = "";
    snprintf(text, sizeof text, "%d", WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status));
    if (status >= 0)
        fact_set(s, "exit_status", text);
    fact_set(s, "state", happens(c, 90) ? "complete" : "incomplete");
    fact_set(s, "command", "./test");
    *text = '\0';
    for (const struct node *n = c->node; n < c->node + c->nodes; n++) {
        if (n->life && n->life != script) {
            sprintf(text + strlen(text), "%u ", n->life->row.number);
            n->life->row.end = c->now;
        }
    }
    if (happens(c, 70)) {
        fact_set(s, SURVIVORS_FACT, text);
        return;
    }
    fact_set(s, "seed", "1");
    fact_set(s, "world_end", status ? PICK(c, const char *, "", "", "waits", "limit") : "");
    fact_set(s, "world_end_text", "all processes wait");
}

static void lives_store(struct cluster *c, struct store *s)
{
    struct derived_record *fact = NULL;
    size_t facts = 0;
    for (struct life *l = c->life; l < c->life + c->lives; l++) {
        const struct trace_state first = {0};
        l->row.bytes = l->stream.length;
        assert_true(store_chunk_append(s, l->row.number, &first, l->stream.data, l->row.bytes, l->row.events, NULL));
        assert_true(store_process_put(s, &l->row, NULL));
        for (size_t i = 0; i < l->facts; i++)
            *ARRAY_ADD(fact, facts) = l->fact[i];
        free(l->stream.data);
        free(l->fact);
    }
    assert_true(store_commit(s, NULL));
    const char *file = happens(c, 15) ? PROBED_GUESSED "drd.probes" : "drd.probes";
    const struct derived_result result = {.records = {{DERIVED_FACT, fact, facts}}, .fact = {{PROBED_FACT, file}}};
    assert_true(derived_store(s, &result, NULL));
    for (size_t i = 0; i < facts; i++)
        free((void *)(uintptr_t)fact[i].data);
    free(fact);
}

void random_run_write(const char *path, uint64_t seed)
{
    struct cluster *c = xcalloc(1, sizeof *c);
    struct store *s = store_create(path, NULL);
    assert_non_null(s);
    assert_true(store_begin(s, NULL));
    c->chance = seed << 32;
    cluster_begin(c);
    for (uint64_t phases = below(c, 5); phases; phases--)
        phase_play(c);
    test_end(c, s);
    lives_store(c, s);
    store_close(s);
    free(c);
}
