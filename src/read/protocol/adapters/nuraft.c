/* Adapter for NuRaft (ClickHouse Keeper and other C++ programs), its connections. Who opens one asks, the other end
 * answers in order; all numbers are little endian. What is on disk is each program's own. Sources: msg_type.hxx,
 * asio_service.cxx, log_entry.cxx, cluster_config.cxx, srv_config.cxx of NuRaft 3. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <zlib.h>

#include "protocol/adapter.h"
#include "protocol/message_bytes.h"
#include "util/alloc.h"
#include "util/bytes.h"

/* Request {u8 0, u8 type, i32 from, to, u64 term, last term, last index, commit index, u32 length, checksum, flags},
 * answer {u8 1, u8 type, i32 from, to, u64 term, next index, u8 accepted, u32 length, checksum, flags}. */
enum { REQUEST = 54, ANSWER = 39, FLAGS = 4, CHECKSUM = 4, TERM = 10 };
enum { HAS_META = 1, HAS_TIME = 4, CHECKSUM_COVERS_DATA = 8, HAS_CHECKSUMS = 16 };
enum { JOIN_REQUEST = 12 };
#define DATA_MAX (1u << 30)
#define SERVERS_MAX 1024

enum entry_kind { COMMAND = 1, CONFIGURATION };

static const struct message_kind {
    const char *name;
    enum raft_type type;
    bool pre_vote;
} kinds[] = {
    [1] = {"request_vote_request", RAFT_REQUEST_VOTE, false},
    [2] = {"request_vote_response", RAFT_REQUEST_VOTE_RESULT, false},
    [3] = {"append_entries_request", RAFT_APPEND_ENTRIES, false},
    [4] = {"append_entries_response", RAFT_APPEND_ENTRIES_RESULT, false},
    [5] = {"client_request", RAFT_OTHER, false},
    [6] = {"add_server_request", RAFT_OTHER, false},
    [7] = {"add_server_response", RAFT_OTHER, false},
    [8] = {"remove_server_request", RAFT_OTHER, false},
    [9] = {"remove_server_response", RAFT_OTHER, false},
    [10] = {"sync_log_request", RAFT_OTHER, false},
    [11] = {"sync_log_response", RAFT_OTHER, false},
    [12] = {"join_cluster_request", RAFT_OTHER, false},
    [13] = {"join_cluster_response", RAFT_OTHER, false},
    [14] = {"leave_cluster_request", RAFT_OTHER, false},
    [15] = {"leave_cluster_response", RAFT_OTHER, false},
    [16] = {"install_snapshot_request", RAFT_OTHER,
            false}, /* one of many pieces, and which is the last its content says */
    [17] = {"install_snapshot_response", RAFT_OTHER, false},
    [18] = {"ping_request", RAFT_OTHER, false},
    [19] = {"ping_response", RAFT_OTHER, false},
    [20] = {"pre_vote_request", RAFT_REQUEST_VOTE, true},
    [21] = {"pre_vote_response", RAFT_REQUEST_VOTE_RESULT, true},
    [22] = {"other_request", RAFT_OTHER, false},
    [23] = {"other_response", RAFT_OTHER, false},
    [24] = {"priority_change_request", RAFT_OTHER, false},
    [25] = {"priority_change_response", RAFT_OTHER, false},
    [26] = {"reconnect_request", RAFT_OTHER, false},
    [27] = {"reconnect_response", RAFT_OTHER, false},
    [28] = {"custom_notification_request", RAFT_OTHER, false},
    [29] = {"custom_notification_response", RAFT_OTHER, false},
};

/* --- where does a message end --- */

static size_t head_length(const uint8_t *bytes)
{
    return *bytes ? ANSWER : REQUEST;
}

static uint32_t data_length(const uint8_t *bytes)
{
    return le32(bytes + head_length(bytes) - FLAGS - CHECKSUM - 4);
}

/* With the option crc_on_entire_message_, the checksum of a request continues over its data. */
static bool checksum_covers_data(const uint8_t *bytes)
{
    return !*bytes && le32(bytes + REQUEST - FLAGS) & CHECKSUM_COVERS_DATA;
}

/* `bytes` holds all that the checksum covers. */
static bool checksum_good(const uint8_t *bytes)
{
    size_t covered = head_length(bytes) - FLAGS - CHECKSUM;
    uLong sum = crc32(0, bytes, (uInt)covered);
    if (checksum_covers_data(bytes))
        sum = crc32(sum, bytes + REQUEST, data_length(bytes));
    return sum == le32(bytes + covered) || message_bytes_are_flipped();
}

/* Whether a header is NuRaft's: 1 or 0. If its checksum needs data that has not arrived yet: -1. */
static int head_check(const uint8_t *bytes, size_t length)
{
    bool known = *bytes <= 1 && bytes[1] && bytes[1] < sizeof kinds / sizeof *kinds;
    if (!known || data_length(bytes) > DATA_MAX)
        return 0;
    if (checksum_covers_data(bytes) && length - REQUEST < data_length(bytes))
        return -1;
    return checksum_good(bytes);
}

/* A probe cannot wait for a long request, so its header must do: two servers with small ids, terms in order, and
 * no unknown flag. message() verifies the checksum. */
static bool is_plausible(const uint8_t *bytes)
{
    uint32_t from = le32(bytes + 2), to = le32(bytes + 6);
    bool has_servers = from != to && from <= UINT16_MAX && to <= UINT16_MAX;
    bool has_terms =
        le64(bytes + TERM) && le64(bytes + TERM) <= UINT32_MAX && le64(bytes + TERM + 8) <= le64(bytes + TERM);
    return has_servers && has_terms && le32(bytes + REQUEST - FLAGS) <= UINT8_MAX;
}

static int probe(const uint8_t *bytes, size_t length)
{
    if (*bytes > 1 || (length > 1 && (!bytes[1] || bytes[1] >= sizeof kinds / sizeof *kinds)))
        return 0;
    if (length < head_length(bytes))
        return -1;

    int answer = head_check(bytes, length);
    return answer < 0 && is_plausible(bytes) ? 1 : answer;
}

static size_t frame(struct way *way, const uint8_t *bytes, size_t length)
{
    (void)way;
    size_t head = head_length(bytes);
    if (length < head)
        return 0;
    return head_check(bytes, head) ? head + data_length(bytes) : WAY_FOREIGN;
}

/* --- entries --- */

/* A text that ends with a NUL. */
static const char *text_take(const uint8_t **p, const uint8_t *end)
{
    const uint8_t *text = *p, *nul = text < end ? memchr(text, '\0', (size_t)(end - text)) : NULL;
    if (!nul)
        return NULL;
    *p = nul + 1;
    return (const char *)text;
}

/* {i32 id, i32 data center, endpoint, text, u8 learner, i32 priority} */
static bool server_write(struct walk *w, const uint8_t **p, const uint8_t *end, FILE *out, bool first)
{
    char id[16];
    if (end - *p < 8)
        return false;
    snprintf(id, sizeof id, "%" PRId32, (int32_t)le32(*p));
    *p += 8;
    const char *endpoint = text_take(p, end), *more = endpoint ? text_take(p, end) : NULL;
    if (!more || end - *p < 5)
        return false;
    bool learner = **p;
    *p += 5;
    walk_address(w, endpoint, id);
    fprintf(out, "%s%s%s", first ? "" : " ", id, learner ? "*" : "");
    return true;
}

/* cluster_config: {u64 index, u64 index of the one before, u8, u32 length, context, u32 count, servers}. malloc'ed, as
 * RAFT_FACT_CONFIGURATION has it; NULL: it is none. */
static char *members_of(struct walk *w, const uint8_t *p, size_t length)
{
    const uint8_t *end = p + length;
    char *text = NULL;
    size_t size = 0;
    if (length < 25 || le32(p + 17) > length - 25)
        return NULL;
    p += 21 + le32(p + 17);
    uint32_t count = le32(p);
    if (!count || count > SERVERS_MAX)
        return NULL;
    FILE *out = xopen_memstream(&text, &size);
    p += 4;
    uint32_t done = 0;
    while (done < count && server_write(w, &p, end, out, !done))
        done++;
    fclose(out);
    if (done == count)
        return text;
    free(text);
    return NULL;
}

static size_t entry_head(uint32_t flags)
{
    return 9 + (flags & HAS_TIME ? 8 : 0) + (flags & HAS_CHECKSUMS ? 5 : 0) + 4;
}

/* {u64 term, u8 kind, as the flags say: u64 time, u8, u32 checksum; u32 length, content}. Returns its length, 0: it is
 * none. */
static size_t entry_read(struct walk *w, struct raft_entry *entry, const uint8_t *p, size_t length, uint32_t flags)
{
    size_t head = entry_head(flags);
    if (length < head || le32(p + head - 4) > length - head)
        return 0;
    size_t size = le32(p + head - 4);
    uint8_t kind = p[8];
    entry->term = le64(p);
    entry_content(entry, kind == COMMAND ? 'c' : kind == CONFIGURATION ? 'm' : '?', p + head, size);
    if (kind != CONFIGURATION)
        return head + size;
    entry->members = members_of(w, p + head, size);
    if (entry->members)
        snprintf(entry->text, sizeof entry->text, "members %s", entry->members);
    return head + size;
}

static bool entries_read(struct walk *w, struct raft_message *m, const uint8_t *p, size_t length, uint32_t flags)
{
    if (flags & HAS_META) { /* {u32 length, text} before the first */
        if (length < 4 || le32(p) > length - 4)
            return false;
        length -= 4 + le32(p);
        p += 4 + le32(p);
    }
    while (length) {
        struct raft_entry *entry = message_entry(m);
        size_t used = entry ? entry_read(w, entry, p, length, flags) : 0;
        if (!used)
            return false;
        entry->index = m->prev_index + m->entries;
        p += used;
        length -= used;
    }
    return true;
}

/* --- messages --- */

static bool request_read(struct walk *w, struct raft_message *m, const uint8_t *bytes, size_t length)
{
    m->prev_term = le64(bytes + TERM + 8);
    m->prev_index = le64(bytes + TERM + 16);
    if (m->type != RAFT_APPEND_ENTRIES)
        return true;
    m->commit = le64(bytes + TERM + 24);
    m->queued = true; /* made before it is its turn on the connection */
    return entries_read(w, m, bytes + REQUEST, length - REQUEST, le32(bytes + REQUEST - FLAGS));
}

/* A cluster begins as one server, which invites the others. The invitation holds the configuration in force, as one
 * entry whose content starts with its log index (handle_join_leave.cxx). */
static void join_tell(struct walk *w, const struct flow_at *at, const uint8_t *bytes, size_t length)
{
    struct raft_message invitation = {0};
    uint32_t flags = le32(bytes + REQUEST - FLAGS);
    bool good = entries_read(w, &invitation, bytes + REQUEST, length - REQUEST, flags);
    if (good && invitation.entries == 1 && invitation.entry[0].members) {
        size_t meta = flags & HAS_META ? 4 + (size_t)le32(bytes + REQUEST) : 0;
        const uint8_t *content = bytes + REQUEST + meta + entry_head(flags);
        struct raft_fact fact = {
            .kind = RAFT_FACT_CONFIGURATION, .index = le64(content), .text = invitation.entry[0].members};
        walk_fact(w, &adapter_nuraft, at, &fact);
    }
    message_entries_free(&invitation);
}

static void answer_read(struct raft_message *m, const uint8_t *bytes)
{
    uint64_t next = le64(bytes + TERM + 8);
    m->success = bytes[TERM + 16];
    if (m->type == RAFT_APPEND_ENTRIES_RESULT)
        m->match = next ? next - 1 : 0;
}

static bool message(void *state, struct walk *w, struct way *way, const uint8_t *bytes, size_t length, size_t whole,
                    const struct flow_at *at, char name[32])
{
    const struct message_kind *kind = &kinds[bytes[1]];
    struct raft_message m = {.type = kind->type, .pre_vote = kind->pre_vote, .term = le64(bytes + TERM)};
    (void)state;
    snprintf(m.name, sizeof m.name, "%s", kind->name);
    snprintf(name, 32, "%s", kind->name);
    snprintf(m.from, sizeof m.from, "%" PRId32, (int32_t)le32(bytes + 2));
    snprintf(m.to, sizeof m.to, "%" PRId32, (int32_t)le32(bytes + 6));
    if (checksum_covers_data(bytes) && length == whole && !checksum_good(bytes))
        return false;

    bool good = true;
    if (*bytes)
        answer_read(&m, bytes);
    else
        good = request_read(w, &m, bytes, length);
    if (good && way->direction == FLOW_SENT)
        walk_node(w, &adapter_nuraft, at, m.from);
    if (!*bytes && bytes[1] == JOIN_REQUEST)
        join_tell(w, at, bytes, length);
    if (good)
        walk_message(w, way, at, &m, whole);
    message_entries_free(&m);
    return good;
}

const struct protocol_adapter adapter_nuraft = {
    .name = "nuraft",
    .probe = probe,
    .frame = frame,
    .message = message,
};
