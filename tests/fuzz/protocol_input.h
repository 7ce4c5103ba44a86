/* Inputs of the protocol adapters, for fuzz targets and unit tests. A file of the corpus is
 *   byte 0   what it is: 's' 'r' bytes sent or received on a connection, 'f' writes to a log file one after another,
 *            'o' 'c' 'm' 'n' writes {u64 offset, u32 length, data} to open-1, a new closed segment, metadata1, a snapshot's .meta
 *            'F' 'O' 'C' 'M' 'N' the same, but read
 *            'd' writes to etcd's database, in the same form
 *            'b' both directions: {u32 length, bytes sent}, bytes received
 *            't' the same, but frames that begin with their length (32 bits, big-endian) are sent and received in turns
 *            'k' 'q' writes to a segment and to quorum-state of KRaft
 *   byte 1   the bytes come in pieces of this size, 0: all at once
 *   the rest the bytes, as a real cluster sent or wrote them */
#ifndef DRD_TESTS_FUZZ_PROTOCOL_INPUT_H
#define DRD_TESTS_FUZZ_PROTOCOL_INPUT_H

#include <stdlib.h>
#include <string.h>

#include "sources/walk.h"
#include "util/bytes.h"

static const char *protocol_input_path(uint8_t kind)
{
    switch (kind) {
    case 'o': return "/d/open-1";
    case 'c': return "/d/tmp-0000000000000001-0000000000000001";
    case 'm': return "/d/metadata1";
    case 'n': return "/d/tmp-snapshot-2-201-1664526.meta";
    case 'O': return "/d/open-1";
    case 'd': return "/d/member/snap/db";
    case 'C': return "/d/0000000000000001-0000000000000001";
    case 'M': return "/d/metadata1";
    case 'N': return "/d/snapshot-2-201-1664526.meta";
    case 'k': return "/d/__cluster_metadata-0/00000000000000000000.log";
    case 'q': return "/d/__cluster_metadata-0/quorum-state.tmp";
    default: return "/d/s1.db";
    }
}

static inline void protocol_input_wire(struct walk *w, enum flow_way direction, size_t piece, const uint8_t *data, size_t size)
{
    struct way *way = walk_test_way(w, direction);
    struct flow_at at = {.process = 1};
    while (way && size) {
        size_t n = piece && piece < size ? piece : size;
        at.sequence++;
        walk_way_bytes(w, way, data, n, &at);
        data += n;
        size -= n;
    }
    walk_test_way_free(way);
}

/* Both directions of a connection, as the end that opened it sees them: all that was sent and then all that came back, or
 * one frame of each in turns. */
static inline void protocol_input_exchange(struct walk *w, size_t piece, const uint8_t *data[2], size_t size[2], bool in_turns)
{
    struct way *way[2] = {walk_test_way(w, FLOW_SENT), walk_test_way(w, FLOW_RECEIVED)};
    struct flow_at at = {.process = 1};
    for (int i = 0; size[0] || size[1]; i = !i) {
        size_t turn = size[i];
        if (in_turns && turn > 4 && be32(data[i]) < turn - 4)
            turn = 4 + be32(data[i]);
        way[i]->other = way[!i];
        for (size_t n; turn; turn -= n) {
            n = piece && piece < turn ? piece : turn;
            at.sequence++;
            walk_way_bytes(w, way[i], data[i], n, &at);
            data[i] += n;
            size[i] -= n;
        }
    }
    walk_test_way_free(way[0]);
    walk_test_way_free(way[1]);
}

static inline void protocol_input_both(struct walk *w, size_t piece, const uint8_t *sent, size_t sent_size, const uint8_t *received,
                                       size_t received_size)
{
    protocol_input_exchange(w, piece, (const uint8_t *[]){sent, received}, (size_t[]){sent_size, received_size}, false);
}

static inline void protocol_input_read(struct walk *w, struct flow_file *file, uint64_t offset, const uint8_t *data, size_t size)
{
    struct flow_read read = {.file = file, .offset = offset, .data = data, .length = size, .opened = 1, .at = {.process = 1}};
    walk_file_read(w, &read);
}

/* One write, made durable by itself; or one read. */
static inline void protocol_input_write(struct walk *w, struct flow_file *file, bool reads, uint64_t offset, const uint8_t *data,
                                        size_t size)
{
    if (reads) {
        protocol_input_read(w, file, offset, data, size);
        return;
    }
    struct flow_at at = {.process = 1, .sequence = ++file->writes};
    struct flow_write write = {.file = file, .offset = offset, .data = data, .length = size, .number = file->writes, .begun = at,
                               .done = at, .durable = true};
    walk_file_write(w, &write);
}

static inline void protocol_input_log(struct walk *w, struct flow_file *file, bool reads, size_t piece, const uint8_t *data,
                                      size_t size)
{
    for (size_t offset = 0, n; offset < size; offset += n) {
        n = piece && offset && piece < size - offset ? piece : offset || !piece ? size - offset : size < 64 ? size : 64;
        protocol_input_write(w, file, reads, offset, data + offset, n);
    }
}

static inline void protocol_input_writes(struct walk *w, struct flow_file *file, bool reads, const uint8_t *data, size_t size)
{
    while (size > 12) {
        uint64_t offset;
        uint32_t length;
        memcpy(&offset, data, sizeof offset);
        memcpy(&length, data + 8, sizeof length);
        data += 12;
        size -= 12;
        length = length < size ? length : (uint32_t)size;
        protocol_input_write(w, file, reads, offset, data, length);
        data += length;
        size -= length;
    }
}

/* Everything a corpus file says, into a walk. */
static inline void protocol_input_feed(struct walk *w, const uint8_t *data, size_t size)
{
    if (size < 2)
        return;
    uint8_t kind = data[0], piece = data[1];
    struct flow_file file = {.path = (char *)protocol_input_path(kind), .references = 1, .named = true};
    uint32_t sent = 0;
    const bool has_both = (kind == 'b' || kind == 't') && size >= 6;
    if (has_both)
        memcpy(&sent, data + 2, sizeof sent);
    if (has_both && sent <= size - 6)
        protocol_input_exchange(w, piece, (const uint8_t *[]){data + 6, data + 6 + sent}, (size_t[]){sent, size - 6 - sent},
                                kind == 't');
    else if (kind == 's' || kind == 'r')
        protocol_input_wire(w, kind == 's' ? FLOW_SENT : FLOW_RECEIVED, piece, data + 2, size - 2);
    else if (kind == 'f' || kind == 'F')
        protocol_input_log(w, &file, kind == 'F', piece, data + 2, size - 2);
    else
        protocol_input_writes(w, &file, kind >= 'A' && kind <= 'Z', data + 2, size - 2);
    walk_test_file_free(w, &file);
}

static inline void protocol_input_fact(void *context, const struct raft_fact *fact)
{
    uint64_t *sum = context; /* look at all of it, so that a sanitizer sees what is not initialised */
    for (size_t i = 0; fact->message && i < fact->message->entries; i++)
        *sum += fact->message->entry[i].digest + strlen(fact->message->entry[i].text) +
                (fact->message->entry[i].members ? strlen(fact->message->entry[i].members) : 0);
    *sum += strlen(fact->peer) + strlen(fact->entry.text) + (fact->text ? strlen(fact->text) : 0) +
            (fact->entry.members ? strlen(fact->entry.members) : 0);
}

static inline int protocol_input_run(const uint8_t *data, size_t size)
{
    uint64_t sum = 0;
    struct walk_listener listener = {.context = &sum, .fact = protocol_input_fact};
    struct walk *w = walk_create(&listener);
    if (w)
        protocol_input_feed(w, data, size);
    walk_destroy(w);
    return 0;
}

#endif
