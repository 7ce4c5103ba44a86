/* hashicorp/raft over gRPC, by Jille/raft-grpc-transport (SeaweedFS and others): the same requests and answers, as
 * protocol buffers. Source: proto/transport.proto of its version 1.6. */
#include <stdio.h>
#include <string.h>

#include "formats/protobuf.h"
#include "protocol/adapters/hashicorp.h"
#include "util/alloc.h"

static void bytes_name(const struct pb *b, char out[RAFT_NODE_NAME])
{
    if (b->text && b->length)
        address_name(out, b->data, b->length);
}

/* RPCHeader {1: version, 2: id, 3: address} */
static void header(const struct pb *b, char out[RAFT_NODE_NAME])
{
    for (struct pb h = pb_of(b->data, b->length); b->text && pb_next(&h);)
        if (h.field == 3)
            bytes_name(&h, out);
}

/* Log {1: index, 2: term, 3: type, 4: data, 5: extensions, 6: time} */
static bool entry_add(struct walk *w, struct raft_message *m, const struct pb *b)
{
    struct raft_entry *entry = b->text ? message_entry(m) : NULL;
    struct pb field = pb_of(b->data, b->length), data = {0}, extensions = {0};
    uint64_t number[4] = {0};
    if (!entry)
        return false;
    while (pb_next(&field)) {
        if (field.field <= 3)
            number[field.field] = field.value;
        data = field.field == 4 ? field : data;
        extensions = field.field == 5 ? field : extensions;
    }
    entry->index = number[1];
    entry->term = number[2];
    if (field.bad || !number[1] || !number[2])
        return false;
    hashicorp_entry(w, entry, number[3], data.length ? data.data : (const uint8_t *)"", data.length, extensions.data,
                    extensions.length);
    return true;
}

/* AppendEntriesRequest {3: leader, 4: previous index, 5: its term, 6: entries, 7: commit} */
static bool append_entries(struct walk *w, const struct pb *b, struct raft_message *m)
{
    switch (b->field) {
    case 3: bytes_name(b, m->from); break;
    case 4: m->prev_index = b->value; break;
    case 5: m->prev_term = b->value; break;
    case 6: return entry_add(w, m, b);
    case 7: m->commit = b->value; break;
    }
    return true;
}

/* RequestVoteRequest {3: candidate, 4: last index, 5: its term, 6: leadership transfer} */
static bool request_vote(struct walk *w, const struct pb *b, struct raft_message *m)
{
    (void)w;
    switch (b->field) {
    case 3: bytes_name(b, m->from); break;
    case 4: m->prev_index = b->value; break;
    case 5: m->prev_term = b->value; break;
    case 6: m->may_disregard = !b->value; break;
    }
    return true;
}

/* RequestPreVoteRequest {3: last index, 4: its term} */
static bool request_pre_vote(struct walk *w, const struct pb *b, struct raft_message *m)
{
    (void)w;
    m->prev_index = b->field == 3 ? b->value : m->prev_index;
    m->prev_term = b->field == 4 ? b->value : m->prev_term;
    return true;
}

/* InstallSnapshotRequest {3: leader, 4: last index, 5: its term, 7: configuration, 8: its index}; the state follows in
 * messages that have nothing else. */
static bool install_snapshot(struct walk *w, const struct pb *b, struct raft_message *m)
{
    if (b->field != 7 || !b->length)
        return request_vote(w, b, m);
    struct raft_entry *entry = m->entry ? NULL : xcalloc(1, sizeof *entry);
    if (!entry)
        return false;
    hashicorp_entry(w, entry, HASHICORP_CONFIGURATION, b->data, b->length, NULL, 0);
    m->entry = entry;
    m->entries = entry->members ? 1 : 0;
    return true;
}

static bool timeout_now(struct walk *w, const struct pb *b, struct raft_message *m)
{
    (void)w, (void)b, (void)m;
    return true;
}

static const struct method {
    const char *name;
    enum hashicorp_request type;
    bool (*field)(struct walk *w, const struct pb *b, struct raft_message *m);
    uint32_t success; /* the answer's field that says yes */
} methods[] = {
    {"AppendEntries", HASHICORP_APPEND_ENTRIES, append_entries, 4},
    {"AppendEntriesPipeline", HASHICORP_APPEND_ENTRIES, append_entries, 4},
    {"RequestVote", HASHICORP_REQUEST_VOTE, request_vote, 4},
    {"RequestPreVote", HASHICORP_REQUEST_PRE_VOTE, request_pre_vote, 3},
    {"InstallSnapshot", HASHICORP_INSTALL_SNAPSHOT, install_snapshot, 3},
    {"TimeoutNow", HASHICORP_TIMEOUT_NOW, timeout_now, 0},
};

static bool request_read(struct walk *w, const struct method *method, const uint8_t *bytes, size_t length,
                         struct raft_message *m)
{
    struct pb b = pb_of(bytes, length);
    m->may_disregard = method->type == HASHICORP_REQUEST_VOTE;
    while (pb_next(&b)) {
        if (b.field == 1)
            header(&b, m->from);
        else if (b.field == 2)
            m->term = b.value;
        else if (!method->field(w, &b, m))
            return false;
    }
    return !b.bad;
}

static bool answer_read(const struct method *method, const uint8_t *bytes, size_t length, struct raft_message *m)
{
    struct pb b = pb_of(bytes, length);
    while (pb_next(&b)) {
        if (b.field == 1)
            header(&b, m->from);
        m->term = b.field == 2 ? b.value : m->term;
        m->success |= b.field == method->success && b.value;
        if (b.field == 3 && method->type == HASHICORP_APPEND_ENTRIES)
            m->match = b.value;
    }
    return !b.bad;
}

/* The digest of the id in a message's header; 0: it has none. */
static uint64_t id_of(const uint8_t *bytes, size_t length)
{
    size_t header_length = 0, id_length = 0;
    const uint8_t *head = pb_find(bytes, length, 1, &header_length);
    const uint8_t *id = head ? pb_find(head, header_length, 2, &id_length) : NULL;
    return id && id_length ? map_key(id, id_length) : 0;
}

bool hashicorp_call(void *state, struct walk *w, struct way *way, struct http2_call *call, const uint8_t *bytes,
                    size_t length, const struct flow_at *at, char name[32])
{
    static const char service[] = "/RaftTransport/";
    const struct method *method = NULL;
    struct raft_message m = {0};
    for (size_t i = 0; !strncmp(call->path, service, strlen(service)) && i < sizeof methods / sizeof *methods; i++)
        if (!strcmp(call->path + strlen(service), methods[i].name))
            method = &methods[i];
    if (!method)
        return false;
    bool good = call->answer ? answer_read(method, bytes, length, &m) : request_read(w, method, bytes, length, &m);
    bool told = good && (call->answer || m.term ||
                         method->type == HASHICORP_TIMEOUT_NOW); /* else: a piece of a snapshot's state */
    if (told && call->answer)
        hashicorp_answer(w, way, at, call->memory, method->type, id_of(bytes, length), &m);
    else if (told)
        hashicorp_request(w, way, at, (struct hashicorp_unanswered **)&call->memory, method->type, id_of(bytes, length),
                          &m);
    if (told && way->direction == FLOW_SENT)
        hashicorp_sends(state, w, at, &m);
    if (told)
        walk_message(w, way, at, &m, length);
    snprintf(name, 32, "%s", told ? m.name : method->name);
    message_entries_free(&m);
    return good;
}
