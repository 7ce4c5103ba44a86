/* A message as a line of JSON, as a msgpack map with the same names, or as a raw struct. */
#include <assert.h>
#include <jansson.h>
#include <msgpack.h>
#include <string.h>

#include "wire.h"

/* A kind of message lacks the fields that have no name. */
static const struct names {
    const char *type, *from, *index, *log_term, *success;
} names[KINDS] = {
    [VOTE] = {"RequestVote", "candidateId", "lastLogIndex", "lastLogTerm", NULL},
    [VOTE_REPLY] = {"RequestVoteReply", "from", NULL, NULL, "voteGranted"},
    [APPEND] = {"AppendEntries", "leaderId", "prevLogIndex", "prevLogTerm", NULL},
    [APPEND_REPLY] = {"AppendEntriesReply", "from", "matchIndex", NULL, "success"},
    [SNAPSHOT] = {"InstallSnapshot", "leaderId", "lastIncludedIndex", "lastIncludedTerm", NULL},
    [SNAPSHOT_REPLY] = {"InstallSnapshotReply", "from", "matchIndex", NULL, "success"},
};

static json_t *tree_from_message(const struct message *m)
{
    const struct names *name = &names[m->kind];
    json_t *id = ids_are_numbers() ? json_integer(atoi(id_of(m->from))) : json_string(id_of(m->from));
    json_t *tree = json_pack("{ss si so}", "type", name->type, "term", m->term, name->from, id);
    if (name->success)
        json_object_set_new(tree, name->success, json_boolean(m->success));
    if (name->index)
        json_object_set_new(tree, name->index, json_integer(m->index + index_shift()));
    if (name->log_term)
        json_object_set_new(tree, name->log_term, json_integer(m->log_term));
    if (m->kind != APPEND)
        return tree;

    json_t *entries = json_array();
    for (const struct entry *e = m->entries; e < m->entries + m->count; e++)
        json_array_append_new(entries, json_pack("{si ss}", "term", e->term, "command", e->command));
    json_object_set_new(tree, "entries", entries);
    json_object_set_new(tree, "leaderCommit", json_integer(m->commit + index_shift()));
    return tree;
}

static int number_at(const json_t *tree, const char *name)
{
    return (int)json_integer_value(json_object_get(tree, name));
}

static const char *text_at(const json_t *tree, const char *name)
{
    return json_string_value(json_object_get(tree, name));
}

static int node_at(const json_t *tree, const char *name)
{
    if (ids_are_numbers())
        return number_at(tree, name) - atoi(id_of(0));
    for (int node = 0; node < node_count(); node++) {
        if (!strcmp(text_at(tree, name), id_of(node)))
            return node;
    }
    abort();
}

static struct message message_from_tree(const json_t *tree)
{
    struct message m = {.term = number_at(tree, "term")};
    while (m.kind < KINDS && strcmp(names[m.kind].type, text_at(tree, "type")))
        m.kind++;
    assert(m.kind < KINDS);
    const struct names *name = &names[m.kind];
    m.from = node_at(tree, name->from);
    m.index = number_at(tree, name->index) - index_shift();
    m.log_term = number_at(tree, name->log_term);
    m.success = json_is_true(json_object_get(tree, name->success));
    m.commit = number_at(tree, "leaderCommit") - index_shift();

    const json_t *entries = json_object_get(tree, "entries");
    m.count = (int)json_array_size(entries);
    assert(m.count <= BATCH_MOST);
    for (int i = 0; i < m.count; i++) {
        const json_t *entry = json_array_get(entries, i);
        m.entries[i].term = number_at(entry, "term");
        snprintf(m.entries[i].command, sizeof m.entries[i].command, "%s", text_at(entry, "command"));
    }
    return m;
}

static void pack_text(msgpack_packer *out, const char *text)
{
    msgpack_pack_str(out, strlen(text));
    msgpack_pack_str_body(out, text, strlen(text));
}

static void pack_tree(msgpack_packer *out, json_t *tree)
{
    switch (json_typeof(tree)) {
    case JSON_OBJECT:
        msgpack_pack_map(out, json_object_size(tree));
        for (void *i = json_object_iter(tree); i; i = json_object_iter_next(tree, i)) {
            pack_text(out, json_object_iter_key(i));
            pack_tree(out, json_object_iter_value(i));
        }
        break;
    case JSON_ARRAY:
        msgpack_pack_array(out, json_array_size(tree));
        for (size_t i = 0; i < json_array_size(tree); i++)
            pack_tree(out, json_array_get(tree, i));
        break;
    case JSON_STRING: pack_text(out, json_string_value(tree)); break;
    case JSON_TRUE: msgpack_pack_true(out); break;
    case JSON_FALSE: msgpack_pack_false(out); break;
    default: msgpack_pack_int64(out, json_integer_value(tree));
    }
}

static json_t *unpack_tree(const msgpack_object *object)
{
    json_t *tree;
    switch (object->type) {
    case MSGPACK_OBJECT_MAP:
        tree = json_object();
        for (size_t i = 0; i < object->via.map.size; i++) {
            const msgpack_object_kv *pair = &object->via.map.ptr[i];
            json_t *key = unpack_tree(&pair->key);
            json_object_set_new(tree, json_string_value(key), unpack_tree(&pair->val));
            json_decref(key);
        }
        return tree;
    case MSGPACK_OBJECT_ARRAY:
        tree = json_array();
        for (size_t i = 0; i < object->via.array.size; i++)
            json_array_append_new(tree, unpack_tree(&object->via.array.ptr[i]));
        return tree;
    case MSGPACK_OBJECT_STR: return json_stringn(object->via.str.ptr, object->via.str.size);
    case MSGPACK_OBJECT_BOOLEAN: return json_boolean(object->via.boolean);
    default: return json_integer(object->via.i64);
    }
}

size_t message_encode(const struct message *m, char bytes[ENCODED_MOST])
{
    if (setting_is("encoding", "struct")) {
        memcpy(bytes, m, sizeof *m);
        return sizeof *m;
    }
    size_t size;
    json_t *tree = tree_from_message(m);
    if (setting_is("encoding", "json")) {
        size = json_dumpb(tree, bytes, ENCODED_MOST, JSON_COMPACT);
        assert(size < ENCODED_MOST);
        bytes[size++] = '\n';
    } else {
        msgpack_sbuffer buffer = {0};
        msgpack_packer packer;
        msgpack_packer_init(&packer, &buffer, msgpack_sbuffer_write);
        pack_tree(&packer, tree);
        size = buffer.size;
        assert(size <= ENCODED_MOST);
        memcpy(bytes, buffer.data, size);
        msgpack_sbuffer_destroy(&buffer);
    }
    json_decref(tree);
    return size;
}

size_t message_decode(struct message *m, const char *bytes, size_t size)
{
    if (setting_is("encoding", "struct")) {
        if (size < sizeof *m)
            return 0;
        memcpy(m, bytes, sizeof *m);
        return sizeof *m;
    }
    size_t used = 0;
    json_t *tree = NULL;
    if (setting_is("encoding", "json")) {
        const char *end = memchr(bytes, '\n', size);
        if (!end)
            return 0;
        used = end + 1 - bytes;
        tree = json_loadb(bytes, used, 0, NULL);
    } else {
        msgpack_unpacked unpacked = {0};
        if (msgpack_unpack_next(&unpacked, bytes, size, &used) == MSGPACK_UNPACK_SUCCESS)
            tree = unpack_tree(&unpacked.data);
        msgpack_unpacked_destroy(&unpacked);
    }
    if (!tree)
        return 0;
    *m = message_from_tree(tree);
    json_decref(tree);
    return used;
}
