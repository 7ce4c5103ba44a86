/* Adapter for etcd 3.4 (and 3.1 to 3.5, which say the same): its members talk HTTP/1.1. Each opens two streams to each other one, "GET
 * /raft/stream/message/ID" and ".../msgapp/ID", and what is sent on them is the answer's chunked body, which never ends: so
 * messages go from who accepted the connection to who opened it. What finds no stream is sent by "POST /raft", snapshots by "POST
 * /raft/snapshot". Sources: stream.go, msg_codec.go, msgappv2_codec.go, http.go of etcdserver/api/rafthttp. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "formats/http.h"
#include "protocol/adapters/etcd.h"
#include "util/alloc.h"
#include "util/bytes.h"

#define HEAD_MAX 8192            /* of a request or an answer, without its body */
#define RAFT_MAX (512u << 20)    /* bytes of one message: etcd refuses larger ones (msg_codec.go) */
#define HEADER_CLUSTER "X-Etcd-Cluster-Id"
#define LINE_CLUSTER HEADER_CLUSTER ": "

/* way->kept */
enum { STREAM, CHUNK, TERM, INDEX, TO };
enum codec { NO_STREAM, STREAM_BEGUN, STREAM_MESSAGE, STREAM_APPEND }; /* which of the two shows its first message */
#define CHUNK_ENDED UINT64_MAX   /* CHUNK: the line behind a chunk is still to come. Else bytes that are left of it */

/* --- heads --- */

static bool begins(const uint8_t *bytes, size_t length, const char *with)
{
    size_t n = strlen(with);
    return memcmp(bytes, with, length < n ? length : n) == 0;
}

static size_t head_length(const uint8_t *bytes, size_t length)
{
    return http_head_length(bytes, length < HEAD_MAX ? length : HEAD_MAX);
}

/* An answer whose body is a stream: any other that is chunked has a type of its own. Up to etcd 3.2 Go's library names one for it. */
static bool head_begins_stream(const uint8_t *head, size_t length)
{
    char type[8];
    http_header_copy(head, length, "Content-Type", type, sizeof type);
    return http_status(head, length) == 200 && (!*type || !strcmp(type, "text/pl")) && http_is_chunked(head, length);
}

/* A member's requests, and its answers to them: these name the cluster first. */
static int probe(const uint8_t *bytes, size_t length)
{
    static const char *const request[] = {"GET /raft/stream/", "GET /raft/probing ", "POST /raft ", "POST /raft/snapshot "};
    for (size_t i = 0; i < sizeof request / sizeof *request; i++)
        if (begins(bytes, length, request[i]))
            return length < strlen(request[i]) ? -1 : 1;
    if (!begins(bytes, length, "HTTP/1.1 "))
        return 0;
    const uint8_t *end = memchr(bytes, '\n', length), *line = end ? end + 1 : bytes + length;
    size_t rest = length - (size_t)(line - bytes);
    if (rest < strlen(LINE_CLUSTER))
        return length > 256 || !begins(line, rest, LINE_CLUSTER) ? 0 : -1;
    return begins(line, rest, LINE_CLUSTER);
}

/* --- chunks --- */

/* A place in a chunked body. */
struct cursor {
    const uint8_t *bytes;
    size_t at, length;
    uint64_t chunk; /* as kept[CHUNK] */
    uint64_t first; /* length of the first chunk that was begun here */
    uint64_t missing; /* how far beyond `at` what was wanted goes, at least */
    bool foreign;
    bool last;      /* the chunk without bytes has come */
};

/* "\r\n" behind the last chunk, "3f\r\n" before the next. False: not all there, or `foreign`. */
static bool chunk_begin(struct cursor *c)
{
    size_t at = c->at + (c->chunk == CHUNK_ENDED ? 2 : 0);
    uint64_t size = 0;
    if (at >= c->length)
        return false;
    c->foreign = at > c->at && memcmp(c->bytes + c->at, "\r\n", 2) != 0;
    for (unsigned digits = 0; !c->foreign && at < c->length; at++, digits++) {
        uint8_t b = c->bytes[at];
        if (b == '\r' && digits) {
            if (at + 1 == c->length)
                return false;
            c->foreign = c->bytes[at + 1] != '\n';
            c->at = at + 2;
            c->chunk = size;
            c->first = c->first ? c->first : size;
            c->last = !size;
            return !c->foreign && size;
        }
        int digit = b >= '0' && b <= '9' ? b - '0' : b >= 'a' && b <= 'f' ? b - 'a' + 10 : -1;
        c->foreign = digit < 0 || digits == 8;
        size = size * 16 + (uint64_t)digit;
    }
    return false;
}

static bool chunk_goes_on(struct cursor *c)
{
    return (c->chunk && c->chunk != CHUNK_ENDED) || chunk_begin(c);
}

/* The next `n` bytes of the body, to `out` if that is not NULL. */
static bool body_take(struct cursor *c, uint8_t *out, uint64_t n)
{
    while (n) {
        c->missing = n;
        if (!chunk_goes_on(c))
            return false;
        uint64_t there = c->length - c->at, take = n < c->chunk ? n : c->chunk;
        if (take > there)
            return false;
        if (out)
            memcpy(out, c->bytes + c->at, (size_t)take), out += take;
        c->at += (size_t)take;
        n -= take;
        c->chunk -= take;
        if (!c->chunk)
            c->chunk = CHUNK_ENDED;
    }
    return true;
}

/* All chunks that are there, up to the one without bytes. */
static void body_pass(struct cursor *c)
{
    while (c->at < c->length && chunk_goes_on(c)) {
        uint64_t there = c->length - c->at, take = there < c->chunk ? there : c->chunk;
        c->at += (size_t)take;
        c->chunk = take < c->chunk ? c->chunk - take : CHUNK_ENDED;
    }
}

static bool body_number(struct cursor *c, uint64_t *value)
{
    uint8_t bytes[8];
    if (!body_take(c, bytes, sizeof bytes))
        return false;
    *value = be64(bytes);
    return true;
}

/* Something with its length before it. */
static bool body_skip(struct cursor *c)
{
    uint64_t size;
    if (!body_number(c, &size))
        return false;
    c->foreign |= size > RAFT_MAX;
    return !c->foreign && body_take(c, NULL, size);
}

/* --- streams --- */

/* What msgapp streams send: nothing, to be heard; entries that go on where the last message ended; a whole message. */
enum { LINK, ENTRIES, MESSAGE };

static bool append_skip(struct cursor *c)
{
    uint8_t kind;
    uint64_t count, commit;
    if (!body_take(c, &kind, 1))
        return false;
    if (kind == LINK)
        return true;
    if (kind == MESSAGE)
        return body_skip(c);
    if (kind != ENTRIES || !body_number(c, &count))
        return c->foreign |= kind != ENTRIES, false;
    c->foreign = count > RAFT_MAX / 8;
    while (count && !c->foreign && body_skip(c))
        count--;
    if (!count)
        return body_number(c, &commit);
    c->missing += count * 8; /* the lengths of the others, and the commit index */
    return false;
}

/* The first message of a stream tells which it is: lengths begin with a 0, and so does a link's heartbeat, which is a chunk of its own. */
static enum codec stream_kind(const struct way *way, struct cursor c)
{
    uint8_t byte;
    if (way->kept[STREAM] != STREAM_BEGUN)
        return way->kept[STREAM];
    if (!body_take(&c, &byte, 1))
        return NO_STREAM;
    return byte || c.first == 1 ? STREAM_APPEND : STREAM_MESSAGE;
}

static struct cursor cursor_of(const struct way *way, const uint8_t *bytes, size_t length)
{
    return (struct cursor){.bytes = bytes, .length = length, .chunk = way->kept[CHUNK]};
}

/* The chunk without bytes, and the empty line behind it. 0: it is another, or not all there. */
static size_t stream_end(struct cursor c)
{
    if (!c.chunk || c.chunk == CHUNK_ENDED)
        chunk_begin(&c);
    return c.last && c.length - c.at >= 2 ? c.at + 2 : 0;
}

static size_t stream_frame(struct way *way, const uint8_t *bytes, size_t length)
{
    struct cursor c = cursor_of(way, bytes, length);
    size_t end = stream_end(c);
    if (end || length < way->scan[0])
        return end;
    enum codec kind = stream_kind(way, c);
    bool whole = kind == STREAM_APPEND ? append_skip(&c) : body_skip(&c);
    way->scan[0] = kind ? c.at + c.missing : 0;
    return c.foreign ? WAY_FOREIGN : whole ? c.at : 0;
}

/* A body in chunks behind a head. scan: how far it was passed, and the chunk there. */
static size_t chunked_frame(struct way *way, const uint8_t *bytes, size_t length, size_t head)
{
    struct cursor c = {.bytes = bytes, .at = way->scan[0] ? way->scan[0] : head, .length = length, .chunk = way->scan[1]};
    body_pass(&c);
    if (c.last)
        return length - c.at >= 2 ? c.at + 2 : 0;
    way->scan[0] = c.at;
    way->scan[1] = c.chunk;
    return c.foreign ? WAY_FOREIGN : 0;
}

/* What all requests and answers are that are no stream: a head, and a body of known length or in chunks. */
static size_t frame(struct way *way, const uint8_t *bytes, size_t length)
{
    if (way->kept[STREAM])
        return stream_frame(way, bytes, length);
    size_t head = head_length(bytes, length);
    if (!head)
        return length < HEAD_MAX ? 0 : WAY_FOREIGN;
    if (head_begins_stream(bytes, head))
        return head;
    if (http_is_chunked(bytes, head))
        return chunked_frame(way, bytes, length, head);
    size_t body = http_content_length(bytes, head, 0);
    return body > RAFT_MAX ? WAY_FOREIGN : head + body;
}

/* --- what they say --- */

/* A follower passes these on to its leader, so their From may name another node than the sender. */
static bool is_forwardable(const struct raft_message *m)
{
    return !strcmp(m->name, "MsgProp") || !strcmp(m->name, "MsgReadIndex") || !strcmp(m->name, "MsgTransferLeader");
}

static void tell(struct walk *w, struct way *way, const struct flow_at *at, struct raft_message *m, size_t whole, char name[32])
{
    snprintf(name, 32, "%s", m->name);
    if (!*m->from && !*m->to) { /* a stream's own heartbeat */
        snprintf(name, 32, "link heartbeat");
        return;
    }
    bool shows_commit = way->direction == FLOW_SENT && m->type == RAFT_APPEND_ENTRIES && m->commit;
    if (way->direction == FLOW_SENT && is_forwardable(m))
        *m->from = 0;
    else if (way->direction == FLOW_SENT)
        walk_node(w, &adapter_etcd, at, m->from);
    if (shows_commit) /* A change counts for the entries after it, not for its own entry. */
        etcd_commit_sent(walk_state(w, &adapter_etcd), w, at, m->commit - 1);
    walk_message(w, way, at, m, whole);
    if (shows_commit)
        etcd_commit_sent(walk_state(w, &adapter_etcd), w, at, m->commit);
}

static bool tell_message(struct walk *w, struct way *way, const struct flow_at *at, const uint8_t *data, size_t length, size_t whole,
                         char name[32])
{
    struct raft_message m = {0};
    bool good = etcd_message(&m, data, length);
    if (good)
        tell(w, way, at, &m, whole, name);
    if (good && m.type == RAFT_INSTALL_SNAPSHOT)
        etcd_snapshot_sent(walk_state(w, &adapter_etcd), data, length);
    if (good && way->kept[STREAM] == STREAM_APPEND) { /* what follows may say only how it goes on */
        snprintf(way->sender, sizeof way->sender, "%s", m.from);
        way->kept[TO] = strtoull(m.to, NULL, 16);
        way->kept[TERM] = m.term;
        way->kept[INDEX] = m.entries ? m.entry[m.entries - 1].index : m.prev_index;
    }
    message_entries_free(&m);
    return good;
}

/* {u64 count, count times {u64 length, Entry}, u64 commit} */
static bool tell_entries(struct walk *w, struct way *way, const struct flow_at *at, const uint8_t *p, size_t length, size_t whole,
                         char name[32])
{
    uint64_t count = be64(p), done = 0;
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES, .name = "MsgApp", .term = way->kept[TERM], .prev_term = way->kept[TERM],
                             .prev_index = way->kept[INDEX], .commit = be64(p + length - 8)};
    struct raft_entry *entry = count <= MESSAGE_ENTRIES_MAX ? xcalloc(count ? count : 1, sizeof *entry) : NULL;
    snprintf(m.from, sizeof m.from, "%s", way->sender);
    etcd_id(m.to, way->kept[TO]);
    for (p += 8; entry && done < count; done++) { /* the lengths were checked by frame() */
        if (!etcd_entry(&entry[done], p + 8, (size_t)be64(p)) || entry[done].index != m.prev_index + 1 + done)
            break;
        p += 8 + be64(p);
    }
    m.entry = entry;
    m.entries = done;
    bool good = entry && done == count && way->kept[TERM];
    if (good)
        tell(w, way, at, &m, whole, name);
    way->kept[INDEX] += count;
    message_entries_free(&m);
    return good;
}

/* One message of a stream; `body` is what its chunks held. */
static bool stream_told(struct walk *w, struct way *way, const struct flow_at *at, const uint8_t *body, size_t length, size_t whole,
                        char name[32])
{
    if (way->kept[STREAM] == STREAM_MESSAGE)
        return tell_message(w, way, at, body + 8, length - 8, whole, name);
    if (*body == MESSAGE)
        return tell_message(w, way, at, body + 9, length - 9, whole, name);
    if (*body == ENTRIES)
        return tell_entries(w, way, at, body + 1, length - 1, whole, name);
    snprintf(name, 32, "link heartbeat");
    return true;
}

static bool stream_message(struct walk *w, struct way *way, const struct flow_at *at, const uint8_t *bytes, size_t length, size_t whole,
                           char name[32])
{
    struct cursor c = cursor_of(way, bytes, length), end;
    uint8_t *body = xmalloc(length);
    size_t size = 0;
    way->kept[STREAM] = stream_kind(way, c);
    for (end = c; body && body_take(&end, body + size, 1); size++) { /* up to the end of the chunk, or of the message */
        uint64_t more = end.chunk == CHUNK_ENDED ? 0 : end.chunk < length - end.at ? end.chunk : length - end.at;
        body_take(&end, body + size + 1, more);
        size += (size_t)more;
    }
    way->kept[CHUNK] = end.chunk;
    bool good = body && length == whole && stream_told(w, way, at, body, size, whole, name);
    free(body);
    return good;
}

static bool stream_ended(struct way *way, char name[32])
{
    memset(way->kept, 0, sizeof way->kept);
    snprintf(name, 32, "stream end");
    return true;
}

/* The address in "http://127.0.0.1:2380,...", for each. */
static void peer_addresses(struct walk *w, char *urls, const char *id)
{
    char *rest;
    for (char *url = strtok_r(urls, ",", &rest); url; url = strtok_r(NULL, ",", &rest)) {
        const char *address = strstr(url, "://");
        if (address)
            walk_address(w, address + 3, id);
    }
}

/* Who asks says who it is, and where it listens. */
static void introduce(struct walk *w, const struct way *way, const struct flow_at *at, const uint8_t *head, size_t length)
{
    char urls[512], id[RAFT_NODE_NAME], cluster[RAFT_NODE_NAME];
    http_header_copy(head, length, "X-Server-From", id, sizeof id);
    http_header_copy(head, length, HEADER_CLUSTER, cluster, sizeof cluster);
    http_header_copy(head, length, "X-Peerurls", urls, sizeof urls);
    if (!*id)
        return;
    peer_addresses(w, urls, id);
    if (way->direction == FLOW_SENT)
        walk_member(w, &adapter_etcd, at, id, cluster);
}

/* The Message before the database that is sent with it: {u64 length, Message}, in chunks. */
static bool snapshot_posted(struct walk *w, struct way *way, const struct flow_at *at, const uint8_t *bytes,
                            size_t length, size_t whole, char name[32])
{
    struct cursor c = {.bytes = bytes, .length = length};
    uint64_t size;
    uint8_t *body = body_number(&c, &size) && size <= length ? xmalloc((size_t)size + 1) : NULL;
    bool good = body && body_take(&c, body, size) && tell_message(w, way, at, body, (size_t)size, whole, name);
    free(body);
    return good;
}

static bool message(void *state, struct walk *w, struct way *way, const uint8_t *bytes, size_t length, size_t whole,
                    const struct flow_at *at, char name[32])
{
    (void)state;
    if (way->kept[STREAM] && stream_end(cursor_of(way, bytes, length)))
        return stream_ended(way, name);
    if (way->kept[STREAM])
        return stream_message(w, way, at, bytes, length, whole, name);
    size_t head = head_length(bytes, length);
    introduce(w, way, at, bytes, head);
    if (head_begins_stream(bytes, head)) {
        way->kept[STREAM] = STREAM_BEGUN;
        snprintf(name, 32, "stream");
        return true;
    }
    if (begins(bytes, length, "POST /raft "))
        return tell_message(w, way, at, bytes + head, length - head, whole, name);
    if (begins(bytes, length, "POST /raft/snapshot "))
        return snapshot_posted(w, way, at, bytes + head, length - head, whole, name);
    bool answer = begins(bytes, length, "HTTP"), stream = begins(bytes, length, "GET /raft/stream/");
    snprintf(name, 32, "%s", answer ? "answer" : stream ? "stream request" : "request");
    return true;
}

const struct protocol_adapter adapter_etcd = {
    .name = "etcd", .create = etcd_create, .destroy = etcd_destroy, .probe = probe, .answers = true, .frame = frame, .message = message,
    .call = etcd_call,
    .file_mine = etcd_file_mine, .file_create = etcd_file_create, .file_destroy = etcd_file_destroy, .file_write = etcd_file_write,
    .file_read = etcd_file_read,
};
