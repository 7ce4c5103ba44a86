/* etcd: raftpb, the messages and entries of its Raft library. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "protocol/adapters/etcd.h"
#include "util/alloc.h"

void etcd_id(char out[RAFT_NODE_NAME], uint64_t id)
{
    *out = '\0';
    if (id)
        snprintf(out, RAFT_NODE_NAME, "%" PRIx64, id);
}

/* --- what an entry holds --- */

/* Entry: {1: type, 2: term, 3: index, 4: data} */
bool etcd_entry(struct raft_entry *entry, const uint8_t *data, size_t length)
{
    struct pb b = pb_of(data, length);
    uint64_t type = 0;
    const uint8_t *content = (const uint8_t *)"";
    size_t size = 0;
    while (pb_next(&b)) {
        switch (b.field) {
        case 1: type = b.value; break;
        case 2: entry->term = b.value; break;
        case 3: entry->index = b.value; break;
        case 4: content = b.text ? b.data : content, size = b.length; break;
        }
    }
    if (b.bad || !entry->index || !entry->term)
        return false;
    entry_content(entry, type > 2 ? '?' : type ? 'm' : size ? 'c' : 'n', content, size);
    if (type == ETCD_CHANGE || type == ETCD_CHANGE_V2)
        etcd_change_text(type, content, size, entry->text, sizeof entry->text);
    else if (!type && size)
        etcd_request_text(content, size, entry->text, sizeof entry->text);
    else if (!type)
        snprintf(entry->text, sizeof entry->text, "no-op");
    return true;
}

/* --- messages --- */

static const struct {
    const char *name;
    enum raft_type type;
} types[ETCD_MESSAGES] = {
    {"MsgHup", RAFT_OTHER}, {"MsgBeat", RAFT_OTHER}, {"MsgProp", RAFT_OTHER}, {"MsgApp", RAFT_APPEND_ENTRIES},
    {"MsgAppResp", RAFT_APPEND_ENTRIES_RESULT}, {"MsgVote", RAFT_REQUEST_VOTE}, {"MsgVoteResp", RAFT_REQUEST_VOTE_RESULT},
    {"MsgSnap", RAFT_INSTALL_SNAPSHOT}, {"MsgHeartbeat", RAFT_APPEND_ENTRIES},
    {"MsgHeartbeatResp", RAFT_OTHER}, /* It acknowledges no entry, but it confirms the leader. */
    {"MsgUnreachable", RAFT_OTHER}, {"MsgSnapStatus", RAFT_OTHER}, {"MsgCheckQuorum", RAFT_OTHER}, {"MsgTransferLeader", RAFT_OTHER},
    {"MsgTimeoutNow", RAFT_TIMEOUT_NOW}, {"MsgReadIndex", RAFT_OTHER}, {"MsgReadIndexResp", RAFT_OTHER},
    {"MsgPreVote", RAFT_REQUEST_VOTE}, {"MsgPreVoteResp", RAFT_REQUEST_VOTE_RESULT}, {"MsgStorageAppend", RAFT_OTHER},
    {"MsgStorageAppendResp", RAFT_OTHER}, {"MsgStorageApply", RAFT_OTHER}, {"MsgStorageApplyResp", RAFT_OTHER},
    {"MsgForgetLeader", RAFT_OTHER},
};

const char *etcd_message_name(uint64_t type)
{
    return type < ETCD_MESSAGES ? types[type].name : NULL;
}

static bool entry_add(struct raft_message *m, const uint8_t *data, size_t length)
{
    struct raft_entry *e = message_entry(m);
    return e && etcd_entry(e, data, length);
}

/* Snapshot: {1: data, 2: metadata {1: ConfState, 2: index, 3: term}}. An empty one is in every message. */
static bool snapshot_read(struct raft_message *m, const uint8_t *data, size_t length)
{
    size_t size = 0, state_length = 0;
    const uint8_t *metadata = pb_find(data, length, 2, &size), *state = metadata ? pb_find(metadata, size, 1, &state_length) : NULL;
    struct pb b = pb_of(metadata, size);
    while (metadata && pb_next(&b)) {
        m->prev_index = b.field == 2 ? b.value : m->prev_index;
        m->prev_term = b.field == 3 ? b.value : m->prev_term;
    }
    struct etcd_members members = {0};
    struct raft_entry *entry = state && etcd_members_state(&members, state, state_length) ? xcalloc(1, sizeof *entry) : NULL;
    if (entry) {
        *entry = (struct raft_entry){.index = m->prev_index, .term = m->prev_term, .type = 'm', .members = etcd_members_text(&members)};
        m->entry = entry;
        m->entries = 1;
    }
    return m->prev_index && m->prev_term;
}

/* A request for a read index and its answer carry one entry, whose data names the request. 0: it has none. */
static uint64_t read_round(const uint8_t *entry, size_t length)
{
    size_t size = 0;
    const uint8_t *data = pb_find(entry, length, 4, &size);
    uint64_t round = 0;
    for (size_t i = 0; data && i < size; i++)
        round = round * 257 + data[i];
    return round;
}

struct fields {
    uint64_t type, log_term, index, hint;
    bool reject;
    const uint8_t *snapshot, *context;
    size_t snapshot_length, context_length;
};

/* Message: {1: type, 2: to, 3: from, 4: term, 5: log term, 6: index, 7: entries, 8: commit, 9: snapshot, 10: reject, 11: reject hint,
 * 12: context}, from 3.6 on {13: vote, 14: responses}, which members do not need. Other fields are passed over, whatever they hold. */
static bool fields_read(struct raft_message *m, struct fields *f, const uint8_t *data, size_t length)
{
    struct pb b = pb_of(data, length);
    while (pb_next(&b)) {
        if (b.field <= 12 && b.text != (b.field == 7 || b.field == 9 || b.field == 12))
            return false;
        switch (b.field) {
        case 1: f->type = b.value; break;
        case 2: etcd_id(m->to, b.value); break;
        case 3: etcd_id(m->from, b.value); break;
        case 4: m->term = b.value; break;
        case 5: f->log_term = b.value; break;
        case 6: f->index = b.value; break;
        case 7:
            if (f->type == ETCD_APPEND && !entry_add(m, b.data, b.length))
                return false;
            if (f->type == ETCD_READ_INDEX || f->type == ETCD_READ_INDEX_RESPONSE)
                m->round = read_round(b.data, b.length);
            break;
        case 8: m->commit = b.value; break;
        case 9: f->snapshot = b.data, f->snapshot_length = b.length; break;
        case 10: f->reject = b.value; break;
        case 11: f->hint = b.value; break;
        case 12: f->context = b.data, f->context_length = b.length; break;
        }
    }
    return !b.bad && etcd_message_name(f->type);
}

bool etcd_message(struct raft_message *m, const uint8_t *data, size_t length)
{
    struct fields f = {0};
    if (!fields_read(m, &f, data, length))
        return false;
    m->type = types[f.type].type;
    snprintf(m->name, sizeof m->name, "%s", types[f.type].name);
    m->pre_vote = f.type == ETCD_PRE_VOTE || f.type == ETCD_PRE_VOTE_RESPONSE;
    m->commit_only = f.type == ETCD_HEARTBEAT;
    m->queued = f.type == ETCD_APPEND; /* sent when the server is done with its log (etcdserver/raft.go, start) */
    bool is_response = f.type == ETCD_APPEND_RESPONSE || f.type == ETCD_HEARTBEAT_RESPONSE || m->type == RAFT_REQUEST_VOTE_RESULT;
    m->success = is_response && !f.reject;
    if (m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_REQUEST_VOTE) {
        m->prev_index = f.index;
        m->prev_term = f.log_term;
    }
    /* etcd's servers have CheckQuorum on (etcdserver/raft.go): they disregard candidates while they hear a leader */
    m->may_disregard = f.type == ETCD_VOTE && (f.context_length != 16 || memcmp(f.context, "CampaignTransfer", 16) != 0);
    if (f.type == ETCD_READ_INDEX_RESPONSE)
        m->match = f.index;
    if (m->type == RAFT_APPEND_ENTRIES_RESULT) {
        m->match = f.reject ? f.hint : f.index;
        m->prev_index = f.reject ? f.index : 0;
    }
    return f.type != ETCD_SNAPSHOT || (f.snapshot && snapshot_read(m, f.snapshot, f.snapshot_length));
}
