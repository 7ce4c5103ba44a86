/* Adapter for hashicorp/raft 1.1 to 1.7 (Consul, Nomad, Vault, rqlite), its connections. Who opens one sends requests:
 * a byte of type and a msgpack map, behind an InstallSnapshot as many bytes of state as it says. The other end answers
 * in their order: a string, empty if nothing went wrong, and a map. Programs that have more than Raft on a port put a
 * byte before the first request. Sources: net_transport.go, commands.go, replication.go; the RPC servers of Consul,
 * Nomad and rqlite.
 *
 * An answer does not say what it answers: which index it acknowledges stands in the request. */
#include "protocol/adapters/hashicorp.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "trace/msgpack.h"
#include "util/alloc.h"

static const struct request_kind {
    const char *name;
    enum raft_type type, result;
} kinds[HASHICORP_REQUESTS] = {
    [HASHICORP_APPEND_ENTRIES] = {"AppendEntries", RAFT_APPEND_ENTRIES, RAFT_APPEND_ENTRIES_RESULT},
    [HASHICORP_REQUEST_VOTE] = {"RequestVote", RAFT_REQUEST_VOTE, RAFT_REQUEST_VOTE_RESULT},
    [HASHICORP_INSTALL_SNAPSHOT] = {"InstallSnapshot", RAFT_INSTALL_SNAPSHOT, RAFT_INSTALL_SNAPSHOT_RESULT},
    [HASHICORP_TIMEOUT_NOW] = {"TimeoutNow", RAFT_TIMEOUT_NOW, RAFT_OTHER},
    [HASHICORP_REQUEST_PRE_VOTE] = {"RequestPreVote", RAFT_REQUEST_VOTE, RAFT_REQUEST_VOTE_RESULT},
};

#define SNAPSHOT_MAX (1ull << 40)
#define UNANSWERED_MAX 512 /* requests of a connection that are remembered: a leader has up to 130 on their way */

/* way->kept */
enum { SPEAKS };
enum { NOT_KNOWN, ASKS, ANSWERS };

/* A request that waits for its answer. */
struct asked {
    uint64_t term, last; /* what a yes acknowledges */
    uint8_t type;
    bool heartbeat;
};

struct hashicorp_unanswered {
    struct asked asked[UNANSWERED_MAX];
    unsigned first, count;
};

/* --- whose connection is it --- */

static bool is_map(uint8_t byte)
{
    return (byte > 0x80 && byte <= 0x8f) || byte == 0xde;
}

/* A map whose first key is one of Raft's: other traffic of Consul and Nomad is msgpack too. Keys are sorted, and newer
 * versions have more of them. */
static int map_probe(const uint8_t *bytes, size_t length, const char *const *keys)
{
    size_t head = length && *bytes == 0xde ? 3 : 1;
    if (!length || !is_map(*bytes))
        return length ? 0 : -1;
    if (length <= head)
        return -1;
    size_t wanted = bytes[head] & 31u, there = length - head - 1 < wanted ? length - head - 1 : wanted;
    for (; bytes[head] >= 0xa0 && bytes[head] <= 0xbf && *keys; keys++)
        if (strlen(*keys) == wanted && !memcmp(*keys, bytes + head + 1, there))
            return there < wanted ? -1 : 1;
    return 0;
}

static int request_probe(const uint8_t *bytes, size_t length)
{
    static const char *const keys[] = {"Addr", "Candidate", "Configuration", "Entries", "ProtocolVersion", NULL};
    return *bytes >= HASHICORP_REQUESTS ? 0 : map_probe(bytes + 1, length - 1, keys);
}

static int answer_probe(const uint8_t *bytes, size_t length)
{
    static const char *const keys[] = {"Addr", "Granted", "LastLog", "ProtocolVersion", NULL};
    return *bytes == 0xa0 ? map_probe(bytes + 1, length - 1, keys) : 0;
}

static int probe(const uint8_t *bytes, size_t length)
{
    int plain = request_probe(bytes, length), answer = answer_probe(bytes, length);
    int behind = length == 1 ? -1 : request_probe(bytes + 1, length - 1); /* a byte of the program's own */
    if (plain == 1 || answer == 1 || behind == 1)
        return 1;
    return plain || answer || behind ? -1 : 0;
}

/* The second key of a map whose first one is "Addr": that one alone begins messages of others, too. 1, 0 or -1. */
static int second_probe(const uint8_t *map, size_t length, const char *const *keys)
{
    const uint8_t *end = map + length;
    struct unpack key;
    const uint8_t *p = unpack_next(map, end, &key);
    for (int i = 0; i < 3 && p; i++)
        p = unpack_next(p, end, &key);
    if (!p)
        return length < 2 * RAFT_NODE_NAME ? -1 : 0;
    for (; key.type == UNPACK_STR && *keys; keys++)
        if (key.length == strlen(*keys) && !memcmp(key.data, *keys, key.length))
            return 1;
    return 0;
}

/* A request, or behind one on the same connection an answer, with no more to go by than its own bytes. */
static int begins(const uint8_t *bytes, size_t length, bool other)
{
    static const char *const first[] = {"Addr", NULL};
    static const char *const second[] = {"Candidate", "Configuration", "Entries", "ID", NULL};
    if (other && *bytes == 0xa0)
        return answer_probe(bytes, length);
    int request = request_probe(bytes, length);
    if (request != 1 || map_probe(bytes + 1, length - 1, first) != 1)
        return request;
    return second_probe(bytes + 1, length - 1, second);
}

/* --- where does a message end --- */

static enum mp_answer scan_on(struct way *way, const uint8_t *bytes, size_t length, size_t first, uint32_t values,
                              size_t *end)
{
    struct mp_scan scan = {first, values, 0};
    if (way->scan[0])
        scan = (struct mp_scan){(size_t)way->scan[0], (uint32_t)way->scan[1], (uint32_t)(way->scan[1] >> 32)};
    enum mp_answer answer = mp_scan(&scan, bytes, length);
    way->scan[0] = *end = scan.at;
    way->scan[1] = (uint64_t)scan.seen << 32 | scan.missing;
    return answer;
}

/* The state that follows the map. */
static uint64_t snapshot_size(const uint8_t *map, size_t length)
{
    msgpack_zone zone;
    size_t used = 0;
    if (!msgpack_zone_init(&zone, 1024))
        return UINT64_MAX;
    uint64_t size = mp_number(mp_read(&zone, map, length, &used), "Size");
    msgpack_zone_destroy(&zone);
    return size;
}

static size_t frame(struct way *way, const uint8_t *bytes, size_t length)
{
    size_t end;
    if (way->kept[SPEAKS] == NOT_KNOWN) /* a request may stand behind a byte of any value */
        way->kept[SPEAKS] = *bytes >= 0xa0 && (length < 2 || bytes[1] >= HASHICORP_REQUESTS) ? ANSWERS : ASKS;
    if (way->kept[SPEAKS] == ASKS && !way->messages) {
        if (length < 2)
            return 0;
        if (!is_map(bytes[1])) {
            int behind = request_probe(bytes + 1, length - 1);
            return behind < 0 ? 0 : behind ? 1 : WAY_FOREIGN;
        }
    }
    bool asks = way->kept[SPEAKS] == ASKS;
    bool begins =
        asks ? *bytes < HASHICORP_REQUESTS : (*bytes >= 0xa0 && *bytes <= 0xbf) || (*bytes >= 0xd9 && *bytes <= 0xdb);
    enum mp_answer answer = begins ? scan_on(way, bytes, length, asks, asks ? 1 : 2, &end) : MP_FOREIGN;
    if (answer != MP_WHOLE)
        return answer == MP_MORE ? 0 : WAY_FOREIGN;
    uint64_t state = asks && *bytes == HASHICORP_INSTALL_SNAPSHOT ? snapshot_size(bytes + 1, end - 1) : 0;
    return state <= SNAPSHOT_MAX ? end + (size_t)state : WAY_FOREIGN;
}

/* --- who is it --- */

static void *create(void)
{
    return xcalloc(1, sizeof(struct hashicorp));
}

static void destroy(void *state)
{
    struct hashicorp *s = state;
    if (s) {
        map_fini(&s->stores); /* the last file has taken its store with it */
        map_fini(&s->snapshots);
        map_fini(&s->loaded);
        map_fini(&s->logs);
        map_fini(&s->segments);
        map_fini(&s->unsure);
        hashicorp_names_fini(&s->names);
        json_decref(s->stored.snapshot);
        json_decref(s->stored.segments);
    }
    free(s);
}

/* The address that a message gives, in one of its fields. */
static void name_of(const msgpack_object *map, const char *key, char out[RAFT_NODE_NAME])
{
    const uint8_t *address;
    size_t length;
    if (mp_bytes(mp_get(map, key), &address, &length) && length)
        address_name(out, address, length);
}

static uint64_t id_of(const msgpack_object *map)
{
    const uint8_t *id;
    size_t length;
    return mp_bytes(mp_get(map, "ID"), &id, &length) && length ? map_key(id, length) : 0;
}

/* The process at the other end of a connection. 0: it is not recorded. */
static uint32_t peer_process(const struct way *way)
{
    const struct flow_connection *c = way->end ? way->end->connection : NULL;
    const struct flow_end *other = c ? c->end[!way->end->side] : NULL;
    return other ? other->opened.process : 0;
}

/* Who sends the message and who gets it, and what that says of the process. */
static void introduce(struct walk *w, struct way *way, const struct flow_at *at, uint64_t id, struct raft_message *m,
                      bool asks)
{
    char listener[RAFT_NODE_NAME] = "";
    const bool is_sent = way->direction == FLOW_SENT;
    char announced[RAFT_NODE_NAME];
    memcpy(announced, m->from, sizeof announced);
    listener_name(way, listener);
    if (!asks && !*m->from)
        memcpy(m->from, listener, sizeof listener);
    hashicorp_address_match(w, m->from, id, true);
    const uint32_t peer = peer_process(way);
    const bool is_inside = peer == at->process && !walk_is_lone(w, at->process);
    /* If messages have ids, the answer will say which member listens at an unknown address. */
    if (asks && (hashicorp_address_match(w, listener, 0, false) || !id || is_inside)) {
        memcpy(m->to, listener, sizeof listener);
        hashicorp_address_used(w, listener);
    }
    hashicorp_own_address(w, at->process, is_sent ? m->from : m->to);
    hashicorp_name_of(w, is_inside ? 0 : is_sent ? at->process : peer, m->from, is_sent && *announced);
    if (!is_sent && m->type == RAFT_REQUEST_VOTE)
        hashicorp_vote_asked(w, at->process, m->term, announced, m->from);
    if (!asks && id)
        hashicorp_address_answers(w, listener, m->from);
    hashicorp_name(w, m->to);
    if (*m->from)
        memcpy(way->sender, m->from, sizeof way->sender);
    if (!asks && way->other && *way->other->sender)
        memcpy(m->to, way->other->sender, sizeof m->to);
    char own[RAFT_NODE_NAME];
    memcpy(own, is_sent ? m->from : m->to, sizeof own);
    if (!is_sent && !is_inside)
        hashicorp_name_of(w, at->process, own, false);
    if (*own)
        walk_node(w, &adapter_hashicorp, at, own);
}

/* --- requests --- */

/* Remember what its answer will mean. */
static void ask(struct hashicorp_unanswered **memory, enum hashicorp_request type, const struct raft_message *m)
{
    struct hashicorp_unanswered *u = *memory ? *memory : (*memory = xcalloc(1, sizeof *u));
    if (u->count == UNANSWERED_MAX) {
        u->first = (u->first + 1) % UNANSWERED_MAX;
        u->count--;
    }
    struct asked *a = &u->asked[(u->first + u->count++) % UNANSWERED_MAX];
    *a = (struct asked){.term = m->term, .last = m->prev_index, .type = (uint8_t)type, .heartbeat = m->commit_only};
    if (type == HASHICORP_APPEND_ENTRIES && m->entries)
        a->last = m->entry[m->entries - 1].index;
}

void hashicorp_request(struct walk *w, struct way *way, const struct flow_at *at, struct hashicorp_unanswered **memory,
                       enum hashicorp_request type, uint64_t id, struct raft_message *m)
{
    bool append = type == HASHICORP_APPEND_ENTRIES;
    m->type = kinds[type].type;
    m->pre_vote = type == HASHICORP_REQUEST_PRE_VOTE;
    /* Goroutines make and send these beside the one that hears of later terms, and outlive the leadership. */
    m->queued = append || type == HASHICORP_INSTALL_SNAPSHOT;
    m->commit_only = append && !m->prev_index && !m->entries; /* a heartbeat: it has its term and nothing else */
    snprintf(m->name, sizeof m->name, "%s", m->commit_only ? "heartbeat" : kinds[type].name);
    introduce(w, way, at, id, m, true);
    ask(memory, type, m);
}

static bool entries_read(struct walk *w, const msgpack_object *list, struct raft_message *m)
{
    size_t count = list && list->type == MSGPACK_OBJECT_ARRAY ? list->via.array.size : 0;
    struct raft_entry *entry = entries_make(count);
    m->entry = entry;
    for (; entry && m->entries < count; m->entries++)
        if (!hashicorp_entry_read(w, &entry[m->entries], &list->via.array.ptr[m->entries]))
            return false;
    return !count || entry;
}

static bool append_entries(struct walk *w, const msgpack_object *map, struct raft_message *m)
{
    m->prev_index = mp_number(map, "PrevLogEntry");
    m->prev_term = mp_number(map, "PrevLogTerm");
    m->commit = mp_number(map, "LeaderCommitIndex");
    return entries_read(w, mp_get(map, "Entries"), m);
}

static bool request_vote(struct walk *w, const msgpack_object *map, struct raft_message *m)
{
    (void)w;
    m->prev_index = mp_number(map, "LastLogIndex");
    m->prev_term = mp_number(map, "LastLogTerm");
    m->may_disregard = mp_get(map, "Candidate") && !mp_true(map, "LeadershipTransfer"); /* a pre-vote names none */
    return true;
}

static bool install_snapshot(struct walk *w, const msgpack_object *map, struct raft_message *m)
{
    const uint8_t *configuration;
    size_t length;
    m->prev_index = mp_number(map, "LastLogIndex");
    m->prev_term = mp_number(map, "LastLogTerm");
    mp_bytes(mp_get(map, "Configuration"), &configuration, &length);
    struct raft_entry *entry = length ? xcalloc(1, sizeof *entry) : NULL;
    if (!entry)
        return !length;
    hashicorp_entry(w, entry, HASHICORP_CONFIGURATION, configuration, length, NULL, 0);
    entry->index = mp_number(map, "ConfigurationIndex");
    m->entry = entry;
    m->entries = entry->members ? 1 : 0;
    return true;
}

static bool timeout_now(struct walk *w, const msgpack_object *map, struct raft_message *m)
{
    (void)w, (void)map, (void)m;
    return true;
}

static bool (*const requests[HASHICORP_REQUESTS])(struct walk *w, const msgpack_object *map, struct raft_message *m) = {
    append_entries, request_vote, install_snapshot, timeout_now, request_vote,
};

static bool request_message(struct walk *w, struct way *way, const struct flow_at *at, uint8_t type,
                            const msgpack_object *map, struct raft_message *m)
{
    m->term = mp_number(map, "Term");
    name_of(map, "Addr", m->from);
    name_of(map, type == HASHICORP_REQUEST_VOTE ? "Candidate" : "Leader", m->from);
    if (!requests[type](w, map, m))
        return false;
    hashicorp_request(w, way, at, (struct hashicorp_unanswered **)&way->memory, type, id_of(map), m);
    return true;
}

/* --- answers --- */

static bool answered_by(struct hashicorp_unanswered *u, struct asked *asked)
{
    if (!u || !u->count)
        return false;
    *asked = u->asked[u->first];
    u->first = (u->first + 1) % UNANSWERED_MAX;
    u->count--;
    return true;
}

void hashicorp_answer(struct walk *w, struct way *way, const struct flow_at *at, struct hashicorp_unanswered *u,
                      enum hashicorp_request type, uint64_t id, struct raft_message *m)
{
    struct asked asked = {.type = (uint8_t)type};
    answered_by(u, &asked);
    m->type = kinds[asked.type].result;
    m->pre_vote = asked.type == HASHICORP_REQUEST_PRE_VOTE;
    snprintf(m->name, sizeof m->name, "%sResponse", kinds[asked.type].name);
    introduce(w, way, at, id, m, false);
    m->asked = asked.term;
    if (m->type == RAFT_APPEND_ENTRIES_RESULT && !m->success)
        m->prev_index = asked.last;
    else if (m->type != RAFT_REQUEST_VOTE_RESULT)
        m->match = asked.last;          /* `LastLog` is the index from before the request */
    m->may_disregard = asked.heartbeat; /* a later term is looked for in the answers to entries alone */
    if (!asked.heartbeat || !m->success)
        return;
    m->type = RAFT_OTHER; /* "you lead this term", and nothing of the log */
    snprintf(m->name, sizeof m->name, "heartbeatResponse");
}

/* Where the request was not seen, the fields tell which kind it was. */
static enum hashicorp_request guess(const msgpack_object *map)
{
    if (mp_get(map, "LastLog"))
        return HASHICORP_APPEND_ENTRIES;
    if (mp_get(map, "Granted"))
        return mp_get(map, "Peers") ? HASHICORP_REQUEST_VOTE : HASHICORP_REQUEST_PRE_VOTE;
    return mp_get(map, "Success") ? HASHICORP_INSTALL_SNAPSHOT : HASHICORP_TIMEOUT_NOW;
}

/* Instead of a map there is nil where the request was refused as a whole: its sender did not get an answer that Raft
 * knows. */
static void answer_message(struct walk *w, struct way *way, const struct flow_at *at, const msgpack_object *map,
                           struct raft_message *m)
{
    bool asked_here = way->other && way->other->adapter == &adapter_hashicorp;
    m->term = mp_number(map, "Term");
    m->success = mp_true(map, "Granted") || mp_true(map, "Success");
    m->match = mp_number(map, "LastLog");
    name_of(map, "Addr", m->from);
    hashicorp_answer(w, way, at, asked_here ? way->other->memory : NULL, guess(map), id_of(map), m);
    if (map->type == MSGPACK_OBJECT_MAP)
        return;
    m->type = RAFT_OTHER;
    snprintf(m->name, sizeof m->name, "refused");
}

/* --- messages --- */

void hashicorp_sends(struct hashicorp *state, struct walk *w, const struct flow_at *at, struct raft_message *m)
{
    bool is_vote = m->type == RAFT_REQUEST_VOTE_RESULT && m->success && !m->pre_vote;
    if (is_vote || m->type == RAFT_APPEND_ENTRIES)
        hashicorp_vote_settle(state, w, at, m->term);
    if (m->type == RAFT_INSTALL_SNAPSHOT_RESULT)
        m->prev_index = hashicorp_index(&state->logs, at->process);
}

static bool message(void *state, struct walk *w, struct way *way, const uint8_t *bytes, size_t length, size_t whole,
                    const struct flow_at *at, char name[32])
{
    bool asks = way->kept[SPEAKS] == ASKS;
    msgpack_zone zone;
    size_t used = asks ? 1 : 0;
    struct raft_message m = {0};
    (void)state;
    if (asks && whole == 1) {
        snprintf(name, 32, "protocol");
        return true;
    }
    if (!msgpack_zone_init(&zone, 4096))
        return false;
    const msgpack_object *error = asks ? NULL : mp_read(&zone, bytes, length, &used);
    const msgpack_object *map = asks || error ? mp_read(&zone, bytes + used, length - used, &used) : NULL;
    bool good = map && (!asks || request_message(w, way, at, *bytes, map, &m));
    if (good && !asks)
        answer_message(w, way, at, map, &m);
    if (good && way->direction == FLOW_SENT)
        hashicorp_sends(state, w, at, &m);
    if (good)
        walk_message(w, way, at, &m, whole);
    snprintf(name, 32, "%s", m.name);
    message_entries_free(&m);
    msgpack_zone_destroy(&zone);
    return good;
}

const struct protocol_adapter adapter_hashicorp = {
    .name = "hashicorp",
    .create = create,
    .destroy = destroy,
    .probe = probe,
    .answers = true,
    .begins = begins,
    .frame = frame,
    .message = message,
    .call = hashicorp_call,
    .file_mine = hashicorp_file_mine,
    .file_create = hashicorp_file_create,
    .file_destroy = hashicorp_file_destroy,
    .file_write = hashicorp_file_write,
    .file_read = hashicorp_file_read,
    .renamed = hashicorp_renamed,
};
