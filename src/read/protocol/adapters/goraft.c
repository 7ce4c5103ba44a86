/* Adapter for seaweedfs/raft (SeaweedFS by default), which descends from goraft: protocol buffers over gRPC. Its first
 * leader leads in term 0; as the paper's terms begin at 1, all are told one higher here. Sources:
 * protobuf/seaweed_raft.proto, server.go, peer.go. */
#include <stdio.h>
#include <string.h>

#include "formats/protobuf.h"
#include "protocol/http2.h"
#include "util/alloc.h"

#define SERVICE "/protobuf.Raft/OnSend"

enum method { APPEND_ENTRIES, VOTE, SNAPSHOT, SNAPSHOT_RECOVERY, METHODS };

static const struct {
    const char *name;
    enum raft_type type, result;
} methods[METHODS] = {
    [APPEND_ENTRIES] = {"AppendEntriesRequest", RAFT_APPEND_ENTRIES, RAFT_APPEND_ENTRIES_RESULT},
    [VOTE] = {"VoteRequest", RAFT_REQUEST_VOTE, RAFT_REQUEST_VOTE_RESULT},
    [SNAPSHOT] = {"SnapshotRequest", RAFT_OTHER, RAFT_OTHER}, /* asks whether one is needed */
    [SNAPSHOT_RECOVERY] = {"SnapshotRecoveryRequest", RAFT_INSTALL_SNAPSHOT, RAFT_INSTALL_SNAPSHOT_RESULT},
};

/* What a request was about, until its answer: call->memory. */
struct asked {
    uint64_t last;
    bool pre_vote;
    char from[RAFT_NODE_NAME];
};

static void name_read(char out[RAFT_NODE_NAME], const struct pb *b)
{
    if (b->text && b->length)
        address_name(out, b->data, b->length);
}

/* LogEntry {1: index, 2: term, 3: name of the command, 4: command} */
static bool entry_add(struct raft_message *m, const struct pb *b)
{
    struct raft_entry *e = b->text ? message_entry(m) : NULL;
    if (!e)
        return false;
    size_t name_length = 0, length = 0;
    const uint8_t *name = pb_find(b->data, b->length, 3, &name_length),
                  *command = pb_find(b->data, b->length, 4, &length);
    e->term = 1;
    entry_content(e, name && name_length == 8 && !memcmp(name, "raft:nop", 8) ? 'n' : 'c',
                  command ? command : (const uint8_t *)"", length);
    if (!length && name)
        entry_text(e->text, sizeof e->text, name, name_length);
    for (struct pb field = pb_of(b->data, b->length); pb_next(&field);) {
        e->index = field.field == 1 ? field.value : e->index;
        e->term = field.field == 2 ? field.value + 1 : e->term;
    }
    return e->index != 0;
}

/* {1: term, 2: previous index, 3: its term, 4: commit, 5: leader, 6: entries} */
static bool append_entries(struct raft_message *m, const struct pb *b)
{
    switch (b->field) {
    case 1: m->term = b->value + 1; break;
    case 2: m->prev_index = b->value; break;
    case 3: m->prev_term = b->value + 1; break;
    case 4: m->commit = b->value; break;
    case 5: name_read(m->from, b); break;
    case 6: return entry_add(m, b);
    }
    return true;
}

/* {1: term, 2: last index, 3: its term, 4: candidate, 5: pre-vote} */
static bool vote(struct raft_message *m, const struct pb *b)
{
    switch (b->field) {
    case 1: m->term = b->value + 1; break;
    case 2: m->prev_index = b->value; break;
    case 3: m->prev_term = b->value + 1; break;
    case 4: name_read(m->from, b); break;
    case 5: m->pre_vote = b->value; break;
    }
    return true;
}

/* {1: leader, 2: last index, 3: its term, 4: peers, 5: state} */
static bool snapshot(struct raft_message *m, const struct pb *b)
{
    switch (b->field) {
    case 1: name_read(m->from, b); break;
    case 2: m->prev_index = b->value; break;
    case 3: m->prev_term = b->value + 1; break;
    }
    return true;
}

static bool (*const fields[METHODS])(struct raft_message *m, const struct pb *b) = {append_entries, vote, snapshot,
                                                                                    snapshot};

static bool request_read(struct http2_call *call, enum method method, const uint8_t *bytes, size_t length,
                         struct raft_message *m)
{
    struct asked *asked = call->memory ? call->memory : xcalloc(1, sizeof *asked);
    struct pb b = pb_of(bytes, length);
    call->memory = asked;
    m->type = methods[method].type;
    m->term = method == APPEND_ENTRIES || method == VOTE; /* fields that are 0 are not there */
    m->queued = method == APPEND_ENTRIES;
    while (pb_next(&b))
        if (!fields[method](m, &b))
            return false;
    m->prev_term = m->prev_index && !m->prev_term ? 1 : m->prev_term;
    if (!asked || b.bad)
        return false;
    asked->last = m->entries ? m->entry[m->entries - 1].index : m->prev_index;
    asked->pre_vote = m->pre_vote;
    memcpy(asked->from, m->from, sizeof asked->from);
    return true;
}

/* AppendEntriesResponse {1: term, 2: index, 3: commit, 4: success}, RequestVoteResponse {1: term, 2: granted},
 * SnapshotRecoveryResponse {1: term, 2: success} */
static bool answer_read(const struct http2_call *call, enum method method, const uint8_t *bytes, size_t length,
                        struct raft_message *m)
{
    const struct asked *asked = call->memory;
    struct pb b = pb_of(bytes, length);
    uint32_t yes = method == APPEND_ENTRIES ? 4 : 2;
    m->type = methods[method].result;
    m->term = 1;
    while (pb_next(&b)) {
        m->term = b.field == 1 ? b.value + 1 : m->term;
        m->success |= b.field == yes && b.value;
        m->match = b.field == 2 && method == APPEND_ENTRIES ? b.value : m->match;
    }
    if (!asked || b.bad)
        return false;
    m->pre_vote = asked->pre_vote;
    memcpy(m->to, asked->from, sizeof m->to);
    if (m->success && method != VOTE)
        m->match = asked->last;
    return true;
}

static bool call(void *state, struct walk *w, struct way *way, struct http2_call *call, const uint8_t *bytes,
                 size_t length, const struct flow_at *at, char name[32])
{
    size_t service = strlen(SERVICE);
    enum method method = 0;
    struct raft_message m = {0};
    (void)state;
    if (strncmp(call->path, SERVICE, service))
        return false;
    while (method < METHODS && strcmp(call->path + service, methods[method].name))
        method++;
    if (method == METHODS)
        return false;
    bool good =
        call->answer ? answer_read(call, method, bytes, length, &m) : request_read(call, method, bytes, length, &m);
    snprintf(m.name, sizeof m.name, "%s%s", methods[method].name, call->answer ? " answer" : "");
    snprintf(name, 32, "%s", m.name);
    listener_name(way, call->answer ? m.from : m.to);
    if (good && way->direction == FLOW_SENT && *m.from)
        walk_node(w, &adapter_goraft, at, m.from);
    if (good)
        walk_message(w, way, at, &m, length);
    message_entries_free(&m);
    return good;
}

const struct protocol_adapter adapter_goraft = {.name = "goraft", .call = call};
