/* Adapter for canonical/raft 0.9 to 0.18 and cowsql/raft 0.19 to 0.22 (libraft) on their uv transport and store, and for dqlite. All
 * integers are little endian. One TCP connection for each direction between two nodes, opened by the sender with a handshake.
 * Sources: src/uv_tcp_connect.c, uv_encoding.c, configuration.c of 0.15; src/transport.c and request.h of dqlite. Its files:
 * libraft_store.c. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "protocol/adapters/libraft.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

enum message_type { APPEND_ENTRIES = 1, APPEND_ENTRIES_RESULT, REQUEST_VOTE, REQUEST_VOTE_RESULT, INSTALL_SNAPSHOT, TIMEOUT_NOW };
#define ROLE_VOTER 1

#define PREAMBLE 16
#define HANDSHAKE 24
#define ADDRESS_MAX 512

/* --- entries and configurations --- */

uint64_t libraft_entries_length(const uint8_t *headers, uint64_t n)
{
    uint64_t total = 0;
    for (uint64_t i = 0; i < n; i++)
        total += le32(headers + i * ENTRY_HEADER + 12);
    return total;
}

/* The configuration {u8 format 1, u64 n, n times {u64 id, address NUL, u8 role}}, in the form of RAFT_FACT_CONFIGURATION, or
 * as "id address role ..." for people; malloc'ed, NULL: not one. Standbys and spares do not vote. */
char *libraft_configuration(const uint8_t *p, size_t length, bool people)
{
    static const char *const roles[] = {"standby", "voter", "spare"};
    const uint8_t *end = p + length;
    char *out = NULL;
    size_t size = 0;
    if (length < 9 || *p != 1)
        return NULL;
    FILE *f = xopen_memstream(&out, &size);
    uint64_t n = le64(p + 1);
    p += 9;
    for (uint64_t i = 0; i < n && end - p > 9; i++) {
        const uint8_t *nul = memchr(p + 8, '\0', (size_t)(end - p) - 8);
        if (!nul || end - nul < 2 || nul - p > ADDRESS_MAX)
            break;
        fprintf(f, "%s%" PRIu64, i ? " " : "", le64(p));
        if (people)
            fprintf(f, " %s %s", (const char *)p + 8, nul[1] < 3 ? roles[nul[1]] : "?");
        else
            fprintf(f, "%s", nul[1] == ROLE_VOTER ? "" : "*");
        p = nul + 2;
    }
    fclose(f);
    return out;
}

/* Tell the walk who is where. */
void libraft_configuration_known(struct walk *w, const uint8_t *p, size_t length)
{
    const uint8_t *end = p + length;
    uint64_t n = length >= 9 && *p == 1 ? le64(p + 1) : 0;
    for (p += 9; n && end - p > 9; n--) {
        char id[24];
        const uint8_t *nul = memchr(p + 8, '\0', (size_t)(end - p) - 8);
        if (!nul || end - nul < 2 || nul - p > ADDRESS_MAX)
            return;
        snprintf(id, sizeof id, "%" PRIu64, le64(p));
        walk_address(w, (const char *)p + 8, id);
        p = nul + 2;
    }
}

/* An entry that is a configuration; entry->members is the caller's to free. */
static void entry_members(struct walk *w, struct raft_entry *entry, const uint8_t *data, size_t length)
{
    char *text = libraft_configuration(data, length, true);
    if (!text)
        return;
    entry_text(entry->text, sizeof entry->text, text, strlen(text));
    free(text);
    entry->members = libraft_configuration(data, length, false);
    libraft_configuration_known(w, data, length);
}

void libraft_entry(struct walk *w, struct raft_entry *entry, const uint8_t *header, const uint8_t *data, size_t length)
{
    static const char types[] = {'?', 'c', 'n', 'm'};
    entry->term = le64(header);
    entry_content(entry, header[8] <= ENTRY_CHANGE ? types[header[8]] : '?', data, length);
    if (header[8] == ENTRY_BARRIER)
        snprintf(entry->text, sizeof entry->text, "barrier");
    if (header[8] == ENTRY_CHANGE)
        entry_members(w, entry, data, length);
}

/* --- the wire --- */

static bool address_valid(const uint8_t *p, size_t length)
{
    size_t n = strnlen((const char *)p, length);
    for (size_t i = 0; i < n; i++)
        if (p[i] <= ' ' || p[i] >= 0x7f)
            return false;
    return n > 0 && n < length;
}

/* dqlite says hello with a request of its clients' protocol: {u64 protocol 1, u32 words that follow, u8 type 11, u8, u16, u64 id, address and
 * padding to 8 bytes}. The length of that address; 0: it is none. */
#define DQLITE_CONNECT 11
static size_t dqlite_address(const uint8_t *bytes)
{
    size_t words = le32(bytes + 8);
    bool connect = bytes[12] == DQLITE_CONNECT && !bytes[13] && !bytes[14] && !bytes[15];
    return connect && words >= 2 && words <= 1 + ADDRESS_MAX / 8 && le64(bytes + 16) ? 8 * words - 8 : 0;
}

/* And libraft with {u64 protocol 1, u64 id, u64 length, the address and padding to 8 bytes}. An id may look like a CONNECT: then the
 * third word, which is the length, is none of a random id. */
static size_t libraft_address(const uint8_t *bytes)
{
    uint64_t size = le64(bytes + 16);
    return le64(bytes + 8) && size && size <= ADDRESS_MAX && size % 8 == 0 ? (size_t)size : 0;
}

/* The address fills what is given for it, but for the padding. */
static bool address_fits(const uint8_t *bytes, size_t length)
{
    return length && address_valid(bytes + HANDSHAKE, length) &&
           strnlen((const char *)bytes + HANDSHAKE, length) + 8 >= length;
}

static size_t handshake_length(const uint8_t *bytes, size_t length)
{
    size_t dqlite = dqlite_address(bytes), libraft = libraft_address(bytes);
    bool fits = length >= HANDSHAKE + dqlite && address_fits(bytes, dqlite);
    if (dqlite && (!libraft || fits))
        return HANDSHAKE + dqlite;
    return libraft ? HANDSHAKE + libraft : 0;
}

static int probe(const uint8_t *bytes, size_t length)
{
    static const uint8_t protocol[8] = {1};
    if (memcmp(bytes, protocol, length < 8 ? length : 8))
        return 0;
    if (length < HANDSHAKE)
        return -1;
    size_t whole = handshake_length(bytes, length);
    if (!whole || length < whole)
        return whole ? -1 : 0;
    return address_fits(bytes, whole - HANDSHAKE);
}

/* {u8 type, u8 0, u8 version, 5 times 0}; before cowsql 0.20 the version is 0. Later ones only put more behind what is read here.
 * 0: it is no message. */
static uint8_t message_type(const uint8_t *bytes)
{
    bool empty = !bytes[1] && !bytes[3] && !le32(bytes + 4);
    return empty && *bytes >= APPEND_ENTRIES && *bytes <= TIMEOUT_NOW ? *bytes : 0;
}

static size_t payload_length(const uint8_t *header, uint64_t type, uint64_t size, bool *valid)
{
    *valid = true;
    if (type == APPEND_ENTRIES) {
        uint64_t n = size >= 40 ? le64(header + 32) : ENTRIES_MAX + 1;
        *valid = n <= ENTRIES_MAX && 40 + n * ENTRY_HEADER <= size;
        return *valid ? libraft_entries_length(header + 40, n) : 0;
    }
    if (type == INSTALL_SNAPSHOT) { /* data_len stands after the configuration */
        uint64_t configuration = size >= 48 ? le64(header + 32) : size;
        *valid = configuration <= size && 48 + configuration <= size && le64(header + 40 + configuration) <= 1ull << 40;
        return *valid ? le64(header + 40 + configuration) : 0;
    }
    return 0;
}

/* way->kept: this end of the connection is no node. */
enum { PASSES_ON };

static size_t frame(struct way *way, const uint8_t *bytes, size_t length)
{
    bool valid;
    if (!way->messages)
        return length < HANDSHAKE ? 0 : handshake_length(bytes, length);
    if (length < PREAMBLE)
        return 0;
    uint64_t size = le64(bytes + 8);
    uint8_t type = message_type(bytes);
    if (!type || size < 16 || size > HEADER_MAX || size % 8)
        return WAY_FOREIGN;
    if (length < PREAMBLE + size)
        return 0;
    size_t payload = payload_length(bytes + PREAMBLE, type, size, &valid);
    return valid ? PREAMBLE + (size_t)size + payload : WAY_FOREIGN;
}

/* {u64 term, last_index, last_term, conf_index, conf_length, configuration, data_length}: the configuration as an entry. */
static bool decode_snapshot(struct walk *w, const uint8_t *h, struct raft_message *m)
{
    struct raft_entry *entry = xcalloc(1, sizeof *entry);
    m->prev_index = le64(h + 8);
    m->prev_term = le64(h + 16);
    entry->index = le64(h + 24);
    entry->type = 'm';
    entry_members(w, entry, h + 40, (size_t)le64(h + 32)); /* the length was checked by frame() */
    m->entry = entry;
    m->entries = entry->members ? 1 : 0;
    return true;
}

static bool decode_append(struct walk *w, const uint8_t *h, const uint8_t *data, size_t length, struct raft_message *m)
{
    uint64_t n = le64(h + 32); /* checked by frame() */
    struct raft_entry *entry = entries_make(n);
    m->prev_index = le64(h + 8);
    m->prev_term = le64(h + 16);
    m->commit = le64(h + 24);
    for (uint64_t i = 0; entry && i < n; i++) {
        const uint8_t *header = h + 40 + i * ENTRY_HEADER;
        uint32_t content = le32(header + 12);
        if (content > length)
            break; /* an oversized message: the rest was not kept */
        entry[i].index = m->prev_index + 1 + i;
        libraft_entry(w, &entry[i], header, data, content);
        data += content;
        length -= content;
        m->entries++;
    }
    m->entry = entry;
    return !n || entry;
}

static bool decode(struct walk *w, const uint8_t *h, uint64_t type, size_t size, const uint8_t *data, size_t length,
                   struct raft_message *m)
{
    m->term = le64(h);
    switch (type) {
    case APPEND_ENTRIES:
        return decode_append(w, h, data, length, m);
    case APPEND_ENTRIES_RESULT: /* u64 rejected: 0, or the index that was refused */
        m->success = size >= 24 && !le64(h + 8);
        m->match = size >= 24 ? le64(h + 16) : 0;
        m->prev_index = size >= 24 ? le64(h + 8) : 0;
        return size >= 24;
    case REQUEST_VOTE:
        text_number(size >= 32 ? le64(h + 8) : 0, m->from, sizeof m->from);
        m->prev_index = size >= 32 ? le64(h + 16) : 0;
        m->prev_term = size >= 32 ? le64(h + 24) : 0;
        m->pre_vote = size >= 40 && le64(h + 32) & 2;
        m->may_disregard = size >= 40 && !(le64(h + 32) & 3);
        return size >= 32;
    case REQUEST_VOTE_RESULT:
        m->success = le64(h + 8) == 1;
        m->pre_vote = size >= 24 && le64(h + 16) & 1;
        return true;
    case INSTALL_SNAPSHOT:
        return decode_snapshot(w, h, m);
    default:
        m->prev_index = le64(h + 8);
        m->prev_term = size >= 24 ? le64(h + 16) : 0;
        return true;
    }
}

/* The latest RequestVote of a candidate that asks for pre-votes, as one process saw it. */
struct ballot {
    uint64_t term;
    bool is_pre_vote;
};

/* In early versions, a reply does not say that it answers a pre-vote. The real request may be there before that reply, but
 * a real vote has the term of its request. */
static void ballot_follow(struct map *all, uint32_t process, const char *peer, bool is_sent, struct raft_message *m)
{
    const bool is_request = m->type == RAFT_REQUEST_VOTE;
    const uint64_t part[] = {process, is_request == is_sent, map_text_key(peer)};
    const uint64_t key = map_key(part, sizeof part);
    struct ballot *latest = map_get(all, key);
    if (!latest && m->pre_vote) {
        latest = xcalloc(1, sizeof *latest);
        map_put(all, key, latest);
    }
    if (latest && is_request)
        *latest = (struct ballot){m->term, m->pre_vote};
    else if (latest)
        m->pre_vote = latest->is_pre_vote || (m->success && m->term < latest->term);
}

/* A result refuses by naming prevLogIndex, so the refusal of a request after index 0 looks like a success. Only a stale
 * term can be its reason (src/recv_append_entries.c). `all` keeps the term of such a request until its sender has a later one. */
static void refusal_follow(struct map *all, uint32_t process, const char *peer, bool is_sent, struct raft_message *m)
{
    const bool is_request = m->type != RAFT_APPEND_ENTRIES_RESULT;
    const uint64_t part[] = {process, is_request == is_sent, map_text_key(peer), RAFT_APPEND_ENTRIES};
    const uint64_t key = map_key(part, sizeof part);
    uint64_t *term = map_get(all, key);
    if (!is_request) {
        m->success &= !term || m->term <= *term;
    } else if (!term || m->term > *term) {
        free(map_remove(all, key));
        if (!m->prev_index)
            map_put(all, key, xmemdup(&m->term, sizeof m->term));
    }
}

/* go-dqlite speaks TLS with other nodes. What its own one says to them, and they to it, passes inside of the process: by a socketpair, and
 * to where the own one listens, "@dqlite-ID". Its id; "": it is no such connection. */
static void relayed_for(const struct way *way, char id[RAFT_NODE_NAME])
{
    static const char name[] = "@dqlite-";
    char address[FLOW_ADDRESS_MAX + 16] = "";
    if (way->end && way->end->connection && way->end->connection->nameless) {
        text_copy(way->sender, id, RAFT_NODE_NAME);
        return;
    }
    if (way->end)
        flow_address_text(way->end->side == FLOW_CONNECTED ? &way->end->peer : &way->end->local, address, sizeof address);
    size_t digits = strncmp(address, name, strlen(name)) ? 0 : strspn(address + strlen(name), "0123456789");
    bool is_id = digits && digits <= 20 && !address[strlen(name) + digits];
    text_copy(is_id ? address + strlen(name) : "", id, RAFT_NODE_NAME);
}

static void handshake(struct walk *w, struct way *way, const uint8_t *bytes, size_t length, const struct flow_at *at, char name[32])
{
    size_t dqlite = dqlite_address(bytes);
    bool connect = dqlite && HANDSHAKE + dqlite == length;
    char own[RAFT_NODE_NAME];
    snprintf(name, 32, "handshake");
    snprintf(way->sender, sizeof way->sender, "%" PRIu64, le64(bytes + (connect ? 16 : 8)));
    relayed_for(way, own);
    bool sends = !strcmp(own, way->sender); /* else it is another node that does, and this process passes it on */
    way->relayed = *own;
    way->kept[PASSES_ON] = *own && sends != (way->direction == FLOW_SENT);
    walk_address(w, (const char *)bytes + HANDSHAKE, way->sender);
    if (*own)
        walk_node(w, &adapter_libraft, at, own);
    else if (way->direction == FLOW_SENT)
        walk_node(w, &adapter_libraft, at, way->sender);
}

static bool message(void *state, struct walk *w, struct way *way, const uint8_t *bytes, size_t length, size_t whole,
                    const struct flow_at *at, char name[32])
{
    static const struct { enum raft_type type; char name[32]; } types[] = {
        {RAFT_OTHER, ""}, [APPEND_ENTRIES] = {RAFT_APPEND_ENTRIES, "AppendEntries"},
        [APPEND_ENTRIES_RESULT] = {RAFT_APPEND_ENTRIES_RESULT, "AppendEntriesResult"},
        [REQUEST_VOTE] = {RAFT_REQUEST_VOTE, "RequestVote"}, [REQUEST_VOTE_RESULT] = {RAFT_REQUEST_VOTE_RESULT, "RequestVoteResult"},
        [INSTALL_SNAPSHOT] = {RAFT_INSTALL_SNAPSHOT, "InstallSnapshot"}, [TIMEOUT_NOW] = {RAFT_TIMEOUT_NOW, "TimeoutNow"},
    };
    /* Only a relay adds TLS, and the messages were read where it got them. */
    if (!way->messages && way->is_decrypted) {
        way->kept[PASSES_ON] = true;
        snprintf(name, 32, "handshake");
        return true;
    }
    if (!way->messages)
        return handshake(w, way, bytes, length, at, name), true;
    uint8_t type = message_type(bytes);
    size_t size = (size_t)le64(bytes + 8);
    struct raft_message m = {.type = types[type].type};
    memcpy(m.name, types[type].name, sizeof m.name);
    memcpy(name, types[type].name, sizeof types->name);
    bool good = decode(w, bytes + PREAMBLE, type, size, bytes + PREAMBLE + size, length - PREAMBLE - size, &m);
    const bool lacks_flags = type == REQUEST_VOTE_RESULT && size < 24;
    if (good && !way->kept[PASSES_ON] && (type == REQUEST_VOTE || lacks_flags))
        ballot_follow(libraft_ballots(state), at->process, walk_peer(w, way), way->direction == FLOW_SENT, &m);
    const bool is_about_log = type == APPEND_ENTRIES || type == APPEND_ENTRIES_RESULT || type == INSTALL_SNAPSHOT;
    const bool may_hide_refusal = libraft_ballots(state)->count || (type == APPEND_ENTRIES && !m.prev_index);
    if (good && !way->kept[PASSES_ON] && is_about_log && may_hide_refusal)
        refusal_follow(libraft_ballots(state), at->process, walk_peer(w, way), way->direction == FLOW_SENT, &m);
    if (good && !way->kept[PASSES_ON])
        walk_message(w, way, at, &m, whole);
    message_entries_free(&m);
    return good;
}

const struct protocol_adapter adapter_libraft = {
    .name = "libraft", .create = libraft_store_create, .destroy = libraft_store_destroy, .probe = probe, .frame = frame, .message = message,
    .file_mine = libraft_file_mine, .file_create = libraft_file_create, .file_destroy = libraft_file_destroy,
    .file_write = libraft_file_write, .file_read = libraft_file_read, .renamed = libraft_renamed, .removed = libraft_removed,
    .listed = libraft_listed,
};
