#include "message.h"

#include <stdio.h>
#include <string.h>

static const char *const TYPE_NAMES[] = {
    [REQUEST_VOTE] = "RequestVote",
    [REQUEST_VOTE_REPLY] = "RequestVoteReply",
    [APPEND_ENTRIES] = "AppendEntries",
    [APPEND_ENTRIES_REPLY] = "AppendEntriesReply",
    [ADD] = "Add",
    [ADD_REPLY] = "AddReply",
};

static void pack_text(msgpack_packer *out, const char *text)
{
    msgpack_pack_str_with_body(out, text, strlen(text));
}

void pack_int(msgpack_packer *out, const char *key, int value)
{
    pack_text(out, key);
    msgpack_pack_int(out, value);
}

static void pack_bool(msgpack_packer *out, const char *key, bool value)
{
    pack_text(out, key);
    if (value)
        msgpack_pack_true(out);
    else
        msgpack_pack_false(out);
}

static void pack_string(msgpack_packer *out, const char *key, const char *value)
{
    pack_text(out, key);
    pack_text(out, value);
}

void pack_entries(msgpack_packer *out, const struct entry *entries, int count)
{
    pack_text(out, "entries");
    msgpack_pack_array(out, count);
    for (int i = 0; i < count; i++) {
        msgpack_pack_map(out, 2);
        pack_int(out, "term", entries[i].term);
        pack_string(out, "command", entries[i].command);
    }
}

/* Starts a message between nodes, which has `more` fields after the common ones. */
static void pack_header(msgpack_packer *out, const struct message *m, int more)
{
    msgpack_pack_map(out, 3 + more);
    pack_string(out, "type", TYPE_NAMES[m->type]);
    pack_int(out, "from", m->from);
    pack_int(out, "term", m->term);
}

void message_pack(msgpack_sbuffer *bytes, const struct message *m)
{
    msgpack_packer packer, *out = &packer;
    msgpack_sbuffer_init(bytes);
    msgpack_packer_init(out, bytes, msgpack_sbuffer_write);
    switch (m->type) {
    case REQUEST_VOTE:
        pack_header(out, m, 2);
        pack_int(out, "last_log_index", m->last_log_index);
        pack_int(out, "last_log_term", m->last_log_term);
        break;
    case REQUEST_VOTE_REPLY:
        pack_header(out, m, 1);
        pack_bool(out, "success", m->success);
        break;
    case APPEND_ENTRIES:
        pack_header(out, m, 4);
        pack_int(out, "prev_log_index", m->prev_log_index);
        pack_int(out, "prev_log_term", m->prev_log_term);
        pack_int(out, "leader_commit", m->leader_commit);
        pack_entries(out, m->entries, m->entry_count);
        break;
    case APPEND_ENTRIES_REPLY:
        pack_header(out, m, 2);
        pack_bool(out, "success", m->success);
        pack_int(out, "match_index", m->match_index);
        break;
    case ADD:
        msgpack_pack_map(out, 2);
        pack_string(out, "type", TYPE_NAMES[m->type]);
        pack_string(out, "command", m->command);
        break;
    case ADD_REPLY:
        msgpack_pack_map(out, 2);
        pack_string(out, "type", TYPE_NAMES[m->type]);
        pack_entries(out, m->entries, m->entry_count);
        break;
    }
}

static bool is_text(const msgpack_object *value, const char *text)
{
    return value->type == MSGPACK_OBJECT_STR && value->via.str.size == strlen(text) &&
           memcmp(value->via.str.ptr, text, value->via.str.size) == 0;
}

/* Returns NULL unless the map has the key, with a value of that type. */
static const msgpack_object *find(const msgpack_object *map, const char *key, msgpack_object_type type)
{
    if (map->type != MSGPACK_OBJECT_MAP)
        return NULL;
    for (uint32_t i = 0; i < map->via.map.size; i++) {
        const msgpack_object_kv *pair = &map->via.map.ptr[i];
        if (is_text(&pair->key, key) && pair->val.type == type)
            return &pair->val;
    }
    return NULL;
}

int unpack_int(const msgpack_object *map, const char *key)
{
    const msgpack_object *value = find(map, key, MSGPACK_OBJECT_POSITIVE_INTEGER);
    return value && value->via.u64 <= INT32_MAX ? (int)value->via.u64 : 0;
}

static void unpack_command(const msgpack_object *map, char command[MAX_COMMAND])
{
    const msgpack_object *value = find(map, "command", MSGPACK_OBJECT_STR);
    if (value)
        snprintf(command, MAX_COMMAND, "%.*s", (int)value->via.str.size, value->via.str.ptr);
}

int unpack_entries(const msgpack_object *map, struct entry *entries)
{
    const msgpack_object *list = find(map, "entries", MSGPACK_OBJECT_ARRAY);
    if (!list || list->via.array.size >= MAX_LOG)
        return 0;
    for (uint32_t i = 0; i < list->via.array.size; i++) {
        entries[i].term = unpack_int(&list->via.array.ptr[i], "term");
        unpack_command(&list->via.array.ptr[i], entries[i].command);
    }
    return (int)list->via.array.size;
}

bool message_unpack(const msgpack_object *map, struct message *m)
{
    const msgpack_object *success = find(map, "success", MSGPACK_OBJECT_BOOLEAN);
    *m = (struct message){
        .from = unpack_int(map, "from"),
        .term = unpack_int(map, "term"),
        .last_log_index = unpack_int(map, "last_log_index"),
        .last_log_term = unpack_int(map, "last_log_term"),
        .prev_log_index = unpack_int(map, "prev_log_index"),
        .prev_log_term = unpack_int(map, "prev_log_term"),
        .leader_commit = unpack_int(map, "leader_commit"),
        .success = success && success->via.boolean,
        .match_index = unpack_int(map, "match_index"),
    };
    unpack_command(map, m->command);
    m->entry_count = unpack_entries(map, m->entries);

    const msgpack_object *name = find(map, "type", MSGPACK_OBJECT_STR);
    if (!name || m->from > NODES)
        return false;
    for (m->type = REQUEST_VOTE; m->type <= ADD_REPLY; m->type++)
        if (is_text(name, TYPE_NAMES[m->type]))
            return true;
    return false;
}
