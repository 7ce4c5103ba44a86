#include "protocol/mark_message.h"

#include <stdlib.h>
#include <string.h>

#include "trace/message_mark.h"
#include "util/alloc.h"
#include "util/text.h"

#define FIRST_ID UINT64_C(0x6d61726b00000000)
#define ENTRIES_MOST 65536 /* A mark may claim any count. */

static const struct kind {
    const char *name;
    enum raft_type type;
    bool is_pre_vote, is_heartbeat;
} kinds[] = {MESSAGE_KINDS(MESSAGE_KIND_ROW)};

void mark_messages_add_node(struct mark_messages *m, const char *id)
{
    map_put(&m->ids, map_text_key(id), m);
}

static const struct kind *kind_take(const char **at)
{
    for (const struct kind *k = kinds; k < kinds + sizeof kinds / sizeof *kinds; k++) {
        if (text_starts(*at, k->name) && (*at)[strlen(k->name)] == ' ') {
            *at += strlen(k->name) + 1;
            return k;
        }
    }
    return NULL;
}

static bool numbers_take(const char **at, uint64_t number[MARKED_NUMBERS])
{
    for (size_t i = 0; i < MARKED_NUMBERS; i++) {
        char *end;
        number[i] = strtoull(*at, &end, 10);
        if (end == *at || *end != ' ')
            return false;
        *at = end + 1;
    }
    return true;
}

/* A message may add settings to an id: SOFAJRaft's "host:80::100" is the node "host:80" with a priority. */
static void peer_name(const struct mark_messages *m, const char *text, char out[RAFT_NODE_NAME])
{
    text_copy(text, out, RAFT_NODE_NAME);
    while (!map_get(&m->ids, map_text_key(out))) {
        char *colon = strrchr(out, ':');
        if (!colon) {
            text_copy(text, out, RAFT_NODE_NAME);
            return;
        }
        *colon = '\0';
    }
}

/* Only the indexes of the entries are known. */
static void entries_make(struct mark_messages *m, uint64_t count)
{
    m->latest.entries = count < ENTRIES_MOST ? count : ENTRIES_MOST;
    free(m->entry);
    m->latest.entry = m->entry = count ? xcalloc(m->latest.entries, sizeof *m->entry) : NULL;
    for (size_t i = 0; i < m->latest.entries; i++)
        m->entry[i] = (struct raft_entry){.index = m->latest.prev_index + 1 + i, .type = '?'};
}

bool mark_message_read(struct mark_messages *m, const char *text, struct raft_fact *fact)
{
    uint64_t number[MARKED_NUMBERS];
    const struct kind *kind = kind_take(&text);
    if (!kind || !numbers_take(&text, number))
        return false;

    const bool is_sent = fact->kind == RAFT_FACT_SENT;
    const bool has_match = kind->type == RAFT_APPEND_ENTRIES_RESULT || kind->type == RAFT_INSTALL_SNAPSHOT_RESULT;
    struct raft_message *out = &m->latest;
    *out = (struct raft_message){.type = kind->type,
                                 .pre_vote = kind->is_pre_vote,
                                 .commit_only = kind->is_heartbeat && !number[MARKED_INDEX],
                                 .term = number[MARKED_TERM],
                                 .prev_index = has_match ? 0 : number[MARKED_INDEX],
                                 .match = has_match ? number[MARKED_INDEX] : 0,
                                 .prev_term = number[MARKED_LOG_TERM],
                                 .commit = number[MARKED_COMMIT],
                                 .success = number[MARKED_SUCCESS],
                                 .asked = number[MARKED_ASKED],
                                 .may_disregard = number[MARKED_IGNORABLE],
                                 .queued = number[MARKED_QUEUED]};
    text_copy(kind->name, out->name, sizeof out->name);
    text_copy(fact->self, is_sent ? out->from : out->to, RAFT_NODE_NAME);
    peer_name(m, text, is_sent ? out->to : out->from);
    entries_make(m, number[MARKED_COUNT]);

    fact->term = out->term;
    fact->message = out;
    out->id = pairing_add(&m->pairing, fact, FIRST_ID);
    return true;
}

void mark_messages_fini(struct mark_messages *m)
{
    pairing_fini(&m->pairing);
    map_fini(&m->ids);
    free(m->entry);
}
