/* hashicorp/raft: which file is what, and the snapshots of FileSnapshotStore,
 * snapshots/TERM-INDEX-MILLISECONDS/meta.json and state.bin. Source: file_snapshot.go. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "protocol/adapters/hashicorp.h"
#include "util/alloc.h"
#include "util/buffer.h"
#include "util/json_read.h"

#define META_JSON_MAX (1u << 20)

/* One of the four. */
struct log_file {
    struct hashicorp *state;
    struct hashicorp_store *store;
    struct hashicorp_segment *segment;
    struct hashicorp_vault *vault;
    bool meta; /* a snapshot's meta.json */
    struct buffer json;
    bool told;
};

/* --- what the parts share --- */

uint64_t hashicorp_directory(const char *path)
{
    const char *slash = strrchr(path, '/');
    return map_key(path, slash ? (size_t)(slash - path) : 0);
}

uint64_t hashicorp_index(const struct map *m, uint64_t key)
{
    return (uint64_t)(uintptr_t)map_get(m, key);
}

void hashicorp_index_put(struct map *m, uint64_t key, uint64_t index)
{
    if (index)
        map_put(m, key, (void *)(uintptr_t)index);
    else
        map_remove(m, key);
}

void hashicorp_entry_told(struct walk *w, const struct raft_entry *entry)
{
    struct raft_fact fact = {.kind = RAFT_FACT_APPEND, .index = entry->index, .term = entry->term, .entry = *entry};
    walk_file_fact(w, &fact);
    fact = (struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .index = entry->index, .text = entry->members};
    if (fact.text)
        walk_file_fact(w, &fact);
}

/* --- whose file is it --- */

/* ".../snapshots/TERM-INDEX-MILLISECONDS", with ".tmp" behind it until it is complete. Returns where that name ends;
 * NULL: it is no such path. */
static const char *snapshot_name(const char *path, uint64_t *term, uint64_t *index)
{
    const char *folder = strstr(path, "/snapshots/");
    uint64_t time;
    int used = 0;
    for (const char *next; folder && (next = strstr(folder + 1, "/snapshots/"));)
        folder = next;
    if (!folder || sscanf(folder, "/snapshots/%" SCNu64 "-%" SCNu64 "-%" SCNu64 "%n", term, index, &time, &used) != 3)
        return NULL;
    return folder + used;
}

static bool is_meta_json(const char *path)
{
    uint64_t term, index;
    const char *end = snapshot_name(path, &term, &index);
    return end && (!strcmp(end, "/meta.json") || !strcmp(end, ".tmp/meta.json"));
}

bool hashicorp_file_mine(const struct flow_write *content)
{
    if (!content->data || !content->length)
        return false;
    if (hashicorp_store_mine(content) || hashicorp_segment_mine(content) || hashicorp_vault_mine(content))
        return true;
    return *content->data == '{' && is_meta_json(content->file->path);
}

void *hashicorp_file_create(void *state, const char *path)
{
    struct log_file *f = xcalloc(1, sizeof *f);
    f->state = state;
    f->meta = is_meta_json(path);
    if (hashicorp_segment_path(path))
        f->segment = hashicorp_segment_open(path);
    else if (hashicorp_vault_path(path))
        f->vault = hashicorp_vault_open();
    else if (!f->meta)
        f->store = hashicorp_store_open(state, path);
    return f;
}

void hashicorp_file_destroy(void *file)
{
    struct log_file *f = file;
    hashicorp_store_close(f->state, f->store);
    hashicorp_vault_close(f->vault);
    free(f->segment);
    free(f->json.data);
    free(f);
}

/* --- snapshots --- */

static bool server_read(const json_t *object, struct hashicorp_server *server)
{
    const char *address = json_string_value(json_object_get(object, "Address"));
    const char *id = json_string_value(json_object_get(object, "ID"));
    if (!address || !*address)
        return false;

    address_name(server->address, (const uint8_t *)address, strlen(address));
    server->id = id && *id ? map_text_key(id) : 0;
    if (server->id)
        address_name(server->name, (const uint8_t *)id, strlen(id));
    server->votes = !json_integer_value(json_object_get(object, "Suffrage"));
    return true;
}

static char *members_of(struct walk *w, const json_t *list)
{
    size_t listed = json_array_size(list) < HASHICORP_SERVERS_MAX ? json_array_size(list) : HASHICORP_SERVERS_MAX;
    struct hashicorp_server *servers = xcalloc(listed + 1, sizeof *servers);
    size_t count = 0;
    for (size_t i = 0; i < listed; i++)
        count += server_read(json_array_get(list, i), &servers[count]);

    char *text = hashicorp_configuration(w, servers, count);
    free(servers);
    return text;
}

/* All snapshots that are there are read at start, in any order, and those that the node has taken itself later. */
void hashicorp_snapshot_found(struct hashicorp *s, struct walk *w, const json_t *meta, bool read, uint32_t process)
{
    struct raft_fact fact = {
        .kind = RAFT_FACT_SNAPSHOT, .index = jr_uint(meta, "Index"), .term = jr_uint(meta, "Term")};
    uint64_t loaded = hashicorp_index(&s->loaded, process), own = hashicorp_index(&s->snapshots, process);
    if (!fact.index || (read && (fact.index <= loaded || own)))
        return;
    if (read) {
        hashicorp_index_put(&s->loaded, process, fact.index);
        walk_file_fact(w, &fact);
    }
    char *members = members_of(w, json_object_get(json_object_get(meta, "Configuration"), "Servers"));
    fact = (struct raft_fact){
        .kind = RAFT_FACT_CONFIGURATION, .index = jr_uint(meta, "ConfigurationIndex"), .text = members};
    if (members && *members && fact.index)
        walk_file_fact(w, &fact);
    free(members);
}

static void meta_json(struct log_file *f, struct walk *w, const struct flow_write *content, bool read)
{
    if (f->told || content->offset != f->json.length || f->json.length + content->length > META_JSON_MAX)
        return;
    buffer_add(&f->json, content->data, content->length);
    json_t *meta = json_loadb((const char *)f->json.data, f->json.length, JSON_DISABLE_EOF_CHECK, NULL);
    f->told = meta != NULL;
    if (meta)
        hashicorp_snapshot_found(f->state, w, meta, read, content->done.process);
    json_decref(meta);
}

/* It counts when it has its name. */
void hashicorp_renamed(void *state, struct walk *w, const char *from, const char *to, const struct flow_at *at)
{
    struct hashicorp *s = state;
    struct raft_fact fact = {.kind = RAFT_FACT_SNAPSHOT, .written = true, .durable = true};
    uint64_t term, index;
    const char *old = snapshot_name(from, &term, &index), *now = snapshot_name(to, &fact.term, &fact.index);
    if (!old || !now || strcmp(old, ".tmp") || *now || !fact.index)
        return;
    hashicorp_index_put(&s->snapshots, at->process, fact.index);
    walk_fact(w, &adapter_hashicorp, at, &fact);
}

/* --- what comes --- */

void hashicorp_file_write(void *state, struct walk *w, void *file, const struct flow_write *write)
{
    struct log_file *f = file;
    if (!write->data || !write->length)
        return;
    if (f->store)
        hashicorp_store_write(state, w, f->store, write);
    else if (f->segment)
        hashicorp_segment_write(state, w, f->segment, write);
    else if (f->vault)
        hashicorp_vault_write(state, w, f->vault, write);
    else if (f->meta)
        meta_json(f, w, write, false);
}

void hashicorp_file_read(void *state, struct walk *w, void *file, const struct flow_write *content)
{
    struct log_file *f = file;
    if (!content->data || !content->length)
        return;
    if (f->store && !content->read_only)
        hashicorp_store_read(state, w, f->store, content);
    else if (f->segment)
        hashicorp_segment_read(state, w, f->segment, content);
    else if (f->vault)
        hashicorp_vault_read(state, w, f->vault, content);
    else if (f->meta)
        meta_json(f, w, content, true);
}
