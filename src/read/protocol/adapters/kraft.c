/* KRaft's messages. Layouts: common/message/NAME.json in kafka-clients 4.0 to 4.4. Meaning: KIP-595, 630, 853 and 996.
 *
 * Followers pull. So the response to a Fetch is the paper's AppendEntries, and the next Fetch is its result. Each node
 * opens its own connections, and has one request in flight on each. */
#include "protocol/adapters/kraft.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util/alloc.h"
#include "util/bytes.h"
#include "util/text.h"

#define CLIENT_PREFIX "raft-client-" /* The node's id follows. */
#define CLIENT_AT 14                 /* after the frame's length, key, version, correlation id and the id's length */
#define FRAME_MOST (1u << 30)

enum api_key {
    API_FETCH = 1,
    API_VERSIONS = 18,
    API_VOTE = 52,
    API_BEGIN_EPOCH = 53,
    API_END_EPOCH = 54,
    API_FETCH_SNAPSHOT = 59,
    API_ADD_VOTER = 80,
    API_REMOVE_VOTER = 81,
    API_UPDATE_VOTER = 82,
};

/* One end of a connection: the latest request. It is the `memory` of the direction that carries the requests. */
struct exchange {
    const struct api *api; /* NULL: answered, or of no interest */
    int version;
    int64_t correlation;
    uint64_t term, last_index, last_term;
    bool is_pre_vote;
    /* The latest response of the leader of `verified_term` showed that the logs agree up to this index. */
    uint64_t verified_term, verified_index;
};

struct parse {
    struct walk *walk;
    struct way *way;
    struct exchange *exchange;
    struct kraft_bytes body;
    struct raft_message message;
};

/* The API's own fields are inside an array of topics, and there inside an array of partitions. KRaft has one of each.
 */
static bool partition_enter(struct kraft_bytes *b, bool is_named)
{
    if (kraft_count(b) != 1)
        return false;
    if (is_named)
        kraft_string(b);
    else
        kraft_take(b, KRAFT_UUID);

    const bool is_only = kraft_count(b) == 1;
    kraft_int(b, 4); /* its number */
    return is_only;
}

/* Messages name the end that listens only now and then, so the walk remembers it by its address. */
static void listener_note(struct parse *p, const char *id)
{
    const struct flow_end *end = p->way->end;
    char address[FLOW_ADDRESS_MAX + 16] = "";
    if (end && *id)
        flow_address_text(end->side == FLOW_ACCEPTED ? &end->local : &end->peer, address, sizeof address);
    if (*address)
        walk_address(p->walk, address, id);
}

static void name_set(struct parse *p, const char *name)
{
    text_copy(name, p->message.name, sizeof p->message.name);
}

/* --- elections --- */

static bool vote_request(struct parse *p)
{
    struct kraft_bytes *b = &p->body;
    struct raft_message *m = &p->message;
    const int version = p->exchange->version;
    kraft_string(b); /* the cluster's id */
    if (version >= 1)
        kraft_id(kraft_int(b, 4), m->to);
    if (!partition_enter(b, true))
        return false;

    m->type = RAFT_REQUEST_VOTE;
    m->term = kraft_position(b, 4);
    kraft_take(b, version >= 1 ? 4 + 2 * KRAFT_UUID : 4); /* the candidate, and the directories of both nodes */
    m->prev_term = kraft_position(b, 4);
    m->prev_index = kraft_position(b, 8);
    m->pre_vote = version >= 2 && kraft_int(b, 1);
    if (m->pre_vote) { /* It carries the current epoch. In the dissertation it carries the next term. */
        m->term++;
        name_set(p, "PreVote");
    }
    p->exchange->term = m->term;
    p->exchange->is_pre_vote = m->pre_vote;
    return true;
}

static bool vote_response(struct parse *p)
{
    struct kraft_bytes *b = &p->body;
    struct raft_message *m = &p->message;
    if (kraft_int(b, 2)) /* The node refused the whole request, as it does for another cluster. */
        return true;
    if (!partition_enter(b, true))
        return false;

    const int64_t error = kraft_int(b, 2);
    kraft_int(b, 4); /* the leader */
    m->type = RAFT_REQUEST_VOTE_RESULT;
    m->term = kraft_position(b, 4);
    m->success = kraft_int(b, 1) && !error;
    m->asked = p->exchange->term;
    m->pre_vote = p->exchange->is_pre_vote;
    if (m->pre_vote)
        name_set(p, "PreVoteResponse");
    if (m->pre_vote && m->success)
        m->term = m->asked;
    return true;
}

/* A leader sends this to voters that do not fetch from it. */
static bool begin_request(struct parse *p)
{
    struct kraft_bytes *b = &p->body;
    struct raft_message *m = &p->message;
    kraft_string(b);
    kraft_id(kraft_int(b, 4), m->to);
    if (!partition_enter(b, true))
        return false;

    kraft_take(b, KRAFT_UUID + 4); /* the voter's directory, and the leader */
    m->type = RAFT_APPEND_ENTRIES;
    m->term = kraft_position(b, 4);
    m->commit_only = m->queued = true;
    return true;
}

/* A leader resigns. */
static bool end_request(struct parse *p)
{
    struct kraft_bytes *b = &p->body;
    kraft_string(b);
    if (!partition_enter(b, true))
        return false;

    kraft_int(b, 4); /* the leader */
    p->message.type = RAFT_TIMEOUT_NOW;
    p->message.term = kraft_position(b, 4);
    return true;
}

/* --- replication --- */

static bool fetch_request(struct parse *p)
{
    struct kraft_bytes *b = &p->body;
    struct raft_message *m = &p->message;
    struct exchange *x = p->exchange;
    if (x->version < 15)
        kraft_int(b, 4);              /* the replica */
    kraft_take(b, 3 * 4 + 1 + 2 * 4); /* three limits, the isolation level and the session */
    if (!partition_enter(b, x->version < 13))
        return false;

    x->term = m->term = kraft_position(b, 4);
    x->last_index = m->match = kraft_position(b, 8);
    x->last_term = kraft_position(b, 4);

    /* A Fetch only says where the follower's log ends. That acknowledges entries if they are known to be the leader's.
     */
    const bool is_verified = x->verified_term == x->term && x->verified_index == x->last_index;
    if (x->term && (x->last_term == x->term || is_verified)) {
        m->type = RAFT_APPEND_ENTRIES_RESULT;
        m->success = true;
    }
    return true;
}

static void leader_parse(struct parse *p, struct kraft_bytes tag, bool is_sender)
{
    char leader[RAFT_NODE_NAME];
    kraft_id(kraft_int(&tag, 4), leader);
    p->message.term = kraft_position(&tag, 4);
    if (is_sender && !tag.is_bad)
        listener_note(p, leader);
}

/* The leader cuts the records at a number of bytes, so the last batch may be incomplete. */
static bool records_parse(struct kraft_bytes records, struct raft_message *m)
{
    while (records.length) {
        size_t length;
        if (kraft_batch_check(records.data, records.length, &length) != STORED_SOUND)
            return true;
        if (!kraft_batch_entries(records.data, length, m))
            return false;
        kraft_take(&records, length);
    }
    return true;
}

static bool fetch_response(struct parse *p)
{
    enum { TAG_DIVERGING, TAG_LEADER, TAG_SNAPSHOT, TAGS };
    struct kraft_bytes *b = &p->body;
    struct raft_message *m = &p->message;
    struct exchange *x = p->exchange;
    x->verified_term = 0;
    kraft_int(b, 4); /* throttling */
    if (kraft_int(b, 2))
        return true;
    kraft_int(b, 4); /* the session */
    if (!partition_enter(b, x->version < 13))
        return false;

    const int64_t error = kraft_int(b, 2);
    const uint64_t commit = kraft_position(b, 8);
    kraft_take(b, 16); /* the last stable offset and the log's start */
    for (uint64_t aborted = kraft_count(b); aborted && !b->is_bad; aborted--) {
        kraft_take(b, 16);
        kraft_tags(b, NULL, 0);
    }
    kraft_int(b, 4); /* the preferred replica */
    const struct kraft_bytes records = kraft_string(b);
    struct kraft_bytes tag[TAGS];
    kraft_tags(b, tag, TAGS);
    leader_parse(p, tag[TAG_LEADER], !error);
    if (error) {
        snprintf(m->name, sizeof m->name, "FetchResponse (error %" PRId64 ")", error);
        return true;
    }

    m->type = RAFT_APPEND_ENTRIES;
    m->term = x->term; /* Only the leader of that epoch answers without an error. */
    m->queued = true;
    if (tag[TAG_DIVERGING].data) {
        name_set(p, "FetchResponse (diverging)");
        m->commit_only = m->diverges = true;
        m->prev_term = kraft_position(&tag[TAG_DIVERGING], 4);
        m->match = kraft_position(&tag[TAG_DIVERGING], 8);
        return !tag[TAG_DIVERGING].is_bad;
    }
    if (tag[TAG_SNAPSHOT].data) {
        name_set(p, "FetchResponse (snapshot)");
        m->commit_only = true;
        return true;
    }

    m->prev_index = x->last_index;
    m->prev_term = x->last_term;
    m->commit = commit;
    if (!records_parse(records, m))
        return false;
    x->verified_term = x->term;
    x->verified_index = m->prev_index + m->entries;
    return true;
}

/* The response with the last piece of a snapshot is the paper's InstallSnapshot. */
static bool snapshot_response(struct parse *p)
{
    struct kraft_bytes *b = &p->body;
    struct raft_message *m = &p->message;
    kraft_int(b, 4); /* throttling */
    if (kraft_int(b, 2))
        return true;
    if (!partition_enter(b, true))
        return false;

    const int64_t error = kraft_int(b, 2);
    const uint64_t index = kraft_position(b, 8);
    const uint64_t term = kraft_position(b, 4);
    kraft_tags(b, NULL, 0);
    const uint64_t size = kraft_position(b, 8);
    const uint64_t position = kraft_position(b, 8);
    const struct kraft_bytes piece = kraft_string(b);
    struct kraft_bytes leader;
    kraft_tags(b, &leader, 1);
    leader_parse(p, leader, !error);
    if (error || !m->term)
        return true;

    m->queued = true;
    if (position + piece.length < size) {
        m->type = RAFT_APPEND_ENTRIES;
        m->commit_only = true;
        return true;
    }
    m->type = RAFT_INSTALL_SNAPSHOT;
    p->exchange->verified_index = m->prev_index = index;
    m->prev_term = term;
    p->exchange->verified_term = m->term;
    return true;
}

/* --- frames --- */

static const struct api {
    enum api_key key;
    const char *name;
    int first, last;                   /* the versions whose layout is known */
    bool (*request)(struct parse *p);  /* NULL: it is only named */
    bool (*response)(struct parse *p); /* likewise */
} apis[] = {
    {API_FETCH, "Fetch", 12, 18, fetch_request, fetch_response},
    {API_VOTE, "Vote", 0, 2, vote_request, vote_response},
    {API_BEGIN_EPOCH, "BeginQuorumEpoch", 1, 1, begin_request, NULL},
    {API_END_EPOCH, "EndQuorumEpoch", 1, 1, end_request, NULL},
    {API_FETCH_SNAPSHOT, "FetchSnapshot", 0, 1, NULL, snapshot_response},
    {API_VERSIONS, "ApiVersions", 0, INT16_MAX, NULL, NULL},
    {API_ADD_VOTER, "AddRaftVoter", 0, INT16_MAX, NULL, NULL},
    {API_REMOVE_VOTER, "RemoveRaftVoter", 0, INT16_MAX, NULL, NULL},
    {API_UPDATE_VOTER, "UpdateRaftVoter", 0, INT16_MAX, NULL, NULL},
};

static const struct api *api_find(int64_t key)
{
    static const struct api other = {.name = "Other", .last = INT16_MAX};
    for (size_t i = 0; i < sizeof apis / sizeof *apis; i++) {
        if (apis[i].key == key)
            return &apis[i];
    }
    return &other;
}

static bool request_parse(struct parse *p)
{
    struct kraft_bytes *b = &p->body;
    struct exchange *x = p->exchange;
    x->api = api_find(kraft_int(b, 2));
    x->version = (int)kraft_int(b, 2);
    x->correlation = kraft_int(b, 4);
    const struct kraft_bytes client = kraft_take(b, kraft_position(b, 2));
    const size_t prefix = strlen(CLIENT_PREFIX);
    const bool is_node = client.length > prefix && !memcmp(client.data, CLIENT_PREFIX, prefix);
    if (!is_node || x->version < x->api->first || x->version > x->api->last)
        return false;

    address_name(p->way->sender, client.data + prefix, client.length - prefix);
    memcpy(p->message.from, p->way->sender, sizeof p->message.from);
    name_set(p, x->api->name);
    if (!x->api->request)
        return true;
    kraft_tags(b, NULL, 0);
    return x->api->request(p);
}

static bool response_parse(struct parse *p)
{
    const struct api *api = p->exchange->api;
    if (!api || kraft_int(&p->body, 4) != p->exchange->correlation)
        return false;

    p->exchange->api = NULL;
    memcpy(p->message.to, p->way->other->sender, sizeof p->message.to);
    snprintf(p->message.name, sizeof p->message.name, "%sResponse", api->name);
    if (!api->response)
        return true;
    kraft_tags(&p->body, NULL, 0);
    return api->response(p);
}

static int probe(const uint8_t *bytes, size_t length)
{
    const size_t prefix = strlen(CLIENT_PREFIX);
    const bool has_high_byte =
        bytes[0] || (length > 4 && bytes[4]) || (length > 6 && bytes[6]); /* length, key, version */
    if (has_high_byte)
        return 0;
    if (length <= CLIENT_AT)
        return -1;

    const size_t seen = length - CLIENT_AT < prefix ? length - CLIENT_AT : prefix;
    if (memcmp(bytes + CLIENT_AT, CLIENT_PREFIX, seen) != 0)
        return 0;
    return seen == prefix ? 1 : -1;
}

static size_t frame(struct way *way, const uint8_t *bytes, size_t length)
{
    (void)way;
    if (length < 4)
        return 0;
    return be32(bytes) > FRAME_MOST ? WAY_FOREIGN : 4 + (size_t)be32(bytes);
}

static bool message(void *state, struct walk *w, struct way *way, const uint8_t *bytes, size_t length, size_t whole,
                    const struct flow_at *at, char name[32])
{
    (void)state;
    const bool is_response = way->other && way->other->adapter == &adapter_kraft && way->other->memory;
    if (!is_response && !way->memory)
        way->memory = xcalloc(1, sizeof(struct exchange));

    struct parse p = {
        w, way, is_response ? way->other->memory : way->memory, {bytes + 4, length - 4, false}, {.type = RAFT_OTHER}};
    const bool is_good = (is_response ? response_parse(&p) : request_parse(&p)) && !p.body.is_bad;
    if (is_good) {
        memcpy(name, p.message.name, sizeof p.message.name);
        if (!is_response && way->direction == FLOW_SENT)
            walk_node(w, &adapter_kraft, at, p.message.from);
        if (!is_response)
            listener_note(&p, p.message.to);
        walk_message(w, way, at, &p.message, whole);
    } else {
        p.exchange->api = NULL; /* Its response cannot be understood either. */
    }
    message_entries_free(&p.message);
    return is_good;
}

const struct protocol_adapter adapter_kraft = {
    .name = "kraft",
    .create = kraft_files_create,
    .destroy = kraft_files_destroy,
    .probe = probe,
    .answers = true,
    .calls_itself = true,
    .frame = frame,
    .message = message,
    .file_mine = kraft_file_mine,
    .file_create = kraft_file_create,
    .file_destroy = kraft_file_destroy,
    .file_write = kraft_file_write,
    .file_read = kraft_file_read,
    .resized = kraft_resized,
    .renamed = kraft_renamed,
    .removed = kraft_removed,
};
