/* Adapter for Open vSwitch's clustered database (ovsdb-server): JSON-RPC 1.0 notifications, one object after another,
 * and the text records of its log file. Sources: ovsdb/raft-rpc.c, raft.c and log.c of Open vSwitch 3.1;
 * ovsdb(5), ovsdb(7). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "protocol/adapters/ovsdb.h"
#include "util/json_read.h"
#include "util/map.h"
#include "util/alloc.h"
#include "util/text.h"

#define REQUESTS_MAX 65536 /* that wait for their results */
#define FILES_MAX 4096    /* whose terms as read back are remembered */
#define HEADER_MAX 128 /* "OVSDB CLUSTER <length> <40 hex digits>\n" is far shorter */

/* --- JSON --- */

/* The same bytes for equal values, whatever the order of the keys on the wire or on disk. */
static char *canonical(const json_t *value)
{
    return value ? json_dumps(value, JSON_SORT_KEYS | JSON_COMPACT | JSON_ENCODE_ANY) : NULL;
}

/* --- entries --- */

/* The keys of an object in one order: on the wire and on disk they stand in another. Free the array. */
static const char **keys_sorted(const json_t *object, size_t *count)
{
    const char **key = xcalloc(json_object_size(object) + 1, sizeof *key);
    *count = 0;
    for (void *i = json_object_iter((json_t *)object); i; i = json_object_iter_next((json_t *)object, i))
        key[(*count)++] = json_object_iter_key(i);
    if (*count)
        qsort(key, *count, sizeof *key, text_order);
    return key;
}

/* "k=B1 v=1": columns and values, strings without quotes. A row that is no object was deleted. */
static void row_text(const json_t *row, FILE *out)
{
    size_t count;
    const char **key = json_is_object(row) ? keys_sorted(row, &count) : NULL;
    if (!key)
        fputs(" deleted", out);
    for (size_t i = 0; key && i < count; i++) {
        const json_t *value = json_object_get(row, key[i]);
        char *text = json_dumps(value, JSON_SORT_KEYS | JSON_COMPACT | JSON_ENCODE_ANY | JSON_ENSURE_ASCII);
        size_t quote = json_is_string(value), length = text ? strlen(text) - 2 * quote : 0;
        fprintf(out, " %s=%.*s", key[i], (int)length, text ? text + quote : "");
        free(text);
    }
    free(key);
}

/* What changed, for people: the first table of a transaction and its first row. Data is [schema or null, tables]. */
static void command_text(const json_t *data, char *out, size_t size)
{
    const json_t *tables = json_array_get(data, 1);
    void *i = json_object_iter((json_t *)tables);
    while (i && json_object_iter_key(i)[0] == '_')
        i = json_object_iter_next((json_t *)tables, i);
    char *text = i ? NULL : canonical(data);
    size_t length = text ? strlen(text) : 0;
    if (i) {
        FILE *words = xopen_memstream(&text, &length);
        fputs(json_object_iter_key(i), words);
        row_text(json_object_iter_value(json_object_iter(json_object_iter_value(i))), words);
        fclose(words);
    }
    entry_text(out, size, text ? text : "", text ? length : 0);
    free(text);
}

/* Servers are voting members; a server that joins is none of them before the configuration has it. "id id id", or with
 * addresses, for people. malloc'ed. */
static char *servers_text(const json_t *servers, bool addresses)
{
    char *out = NULL;
    size_t length = 0, count;
    const char **key = keys_sorted(servers, &count);
    FILE *f = xopen_memstream(&out, &length);
    for (size_t i = 0; i < count; i++)
        fprintf(f, "%s%s%s%s", i ? " " : "", key[i], addresses ? " " : "", addresses ? jr_text(servers, key[i]) : "");
    fclose(f);
    free(key);
    return out;
}

static void members_text(const json_t *servers, char *out, size_t size)
{
    char *text = servers_text(servers, true);
    entry_text(out, size, text ? text : "", text ? strlen(text) : 0);
    free(text);
}

/* Who is where: "tcp:127.0.0.1:6643". */
static void servers_known(struct walk *w, const json_t *servers)
{
    for (void *i = json_object_iter((json_t *)servers); i; i = json_object_iter_next((json_t *)servers, i)) {
        const char *address = json_string_value(json_object_iter_value(i)), *colon = address ? strchr(address, ':') : NULL;
        if (colon)
            walk_address(w, colon + 1, json_object_iter_key(i));
    }
}

/* Fills in entry->members, which is the caller's to free. */
static void entry_fill(struct walk *w, struct raft_entry *entry, const json_t *e)
{
    const json_t *data = json_object_get(e, "data"), *servers = json_object_get(e, "servers");
    json_t *content = json_object();
    static const char *const keys[] = {"data", "eid", "servers", "election_timer"};
    for (size_t i = 0; content && i < sizeof keys / sizeof *keys; i++)
        if (json_object_get(e, keys[i]))
            json_object_set(content, keys[i], json_object_get(e, keys[i]));
    char *text = canonical(content);
    entry_content(entry, data ? 'c' : servers ? 'm' : 'n', text ? text : "", text ? strlen(text) : 0);
    free(text);
    json_decref(content);
    if (json_is_object(servers)) {
        entry->members = servers_text(servers, false);
        servers_known(w, servers);
    }
    if (data)
        command_text(data, entry->text, sizeof entry->text);
    else if (servers)
        members_text(servers, entry->text, sizeof entry->text);
    else
        snprintf(entry->text, sizeof entry->text, "%s", json_object_get(e, "election_timer") ? "election_timer" : "no-op");
}

/* --- the wire --- */

struct kind {
    const char *name;
    enum raft_type type;
};

static const struct kind kinds[] = {
    {"append_request", RAFT_APPEND_ENTRIES}, {"append_reply", RAFT_APPEND_ENTRIES_RESULT},
    {"vote_request", RAFT_REQUEST_VOTE}, {"vote_reply", RAFT_REQUEST_VOTE_RESULT},
    {"install_snapshot_request", RAFT_INSTALL_SNAPSHOT}, {"install_snapshot_reply", RAFT_INSTALL_SNAPSHOT_RESULT},
    {"become_leader", RAFT_TIMEOUT_NOW}, {"hello_request", RAFT_OTHER}, {"add_server_request", RAFT_OTHER},
    {"add_server_reply", RAFT_OTHER}, {"remove_server_request", RAFT_OTHER}, {"remove_server_reply", RAFT_OTHER},
    {"execute_command_request", RAFT_OTHER}, {"execute_command_reply", RAFT_OTHER},
};

static const struct kind *kind_find(const char *method)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (!strcmp(kinds[i].name, method))
            return &kinds[i];
    return NULL;
}

static int probe(const uint8_t *bytes, size_t length)
{
    static const char *const first[] = {"{\"id\":", "{\"method\":", "{\"params\":", "{\"error\":", "{\"result\":"};
    bool more = false;
    for (size_t i = 0; i < sizeof first / sizeof *first; i++) {
        size_t n = strlen(first[i]);
        if (!memcmp(bytes, first[i], length < n ? length : n)) {
            if (length >= n)
                return 1;
            more = true;
        }
    }
    return more ? -1 : 0;
}

enum { SCAN_PLACE, SCAN_STATE }; /* in way->scan; the state is the depth times 4, plus 1 in a string, plus 2 after a \ */

/* The end of the object: where its braces balance, outside of strings. */
static size_t frame(struct way *way, const uint8_t *bytes, size_t length)
{
    uint64_t place = way->scan[SCAN_PLACE], depth = way->scan[SCAN_STATE] >> 2;
    bool string = way->scan[SCAN_STATE] & 1, escape = way->scan[SCAN_STATE] & 2;
    if (!place && bytes[0] != '{')
        return bytes[0] == '\n' || bytes[0] == ' ' ? 1 : WAY_FOREIGN;
    for (; place < length; place++) {
        uint8_t c = bytes[place];
        if (escape)
            escape = false;
        else if (string)
            escape = c == '\\', string = c != '"';
        else if (c == '"')
            string = true;
        else if (c == '{' || c == '[')
            depth++;
        else if ((c == '}' || c == ']') && --depth == 0)
            return place + 1;
    }
    way->scan[SCAN_PLACE] = place;
    way->scan[SCAN_STATE] = depth << 2 | (string ? 1 : 0) | (escape ? 2 : 0);
    return 0;
}

static void decode_entries(struct walk *w, const json_t *log, struct raft_message *m)
{
    size_t n = json_array_size(log);
    struct raft_entry *entry = entries_make(n);
    for (size_t i = 0; entry && i < n; i++) {
        const json_t *e = json_array_get(log, i);
        entry[i].index = m->prev_index + 1 + i;
        entry[i].term = jr_uint(e, "term");
        entry_fill(w, &entry[i], e);
    }
    m->entries = entry ? n : 0;
    m->entry = entry;
    if (n && !entry)
        m->type = RAFT_OTHER; /* too many: it is no heartbeat either */
}

static void decode_append(struct walk *w, const json_t *args, struct raft_message *m)
{
    m->prev_index = jr_uint(args, "prev_log_index");
    m->prev_term = jr_uint(args, "prev_log_term");
    if (m->type == RAFT_APPEND_ENTRIES) {
        m->commit = jr_uint(args, "leader_commit");
        decode_entries(w, json_object_get(args, "log"), m);
        return;
    }
    m->success = !strcmp(jr_text(args, "result"), "OK");
    uint64_t end = jr_uint(args, "log_end");
    m->match = m->success ? m->prev_index + jr_uint(args, "n_entries") : end ? end - 1 : 0;
}

/* The configuration as of the snapshot, as an entry. */
static void decode_snapshot(struct walk *w, const json_t *args, struct raft_message *m)
{
    const json_t *servers = json_object_get(args, "last_servers");
    m->prev_index = jr_uint(args, "last_index");
    m->prev_term = jr_uint(args, "last_term");
    m->match = m->prev_index;
    m->success = m->type == RAFT_INSTALL_SNAPSHOT_RESULT;
    if (m->success) /* In a result, that field would be the first index of the log file. */
        m->prev_index = 0;
    struct raft_entry *entry = json_is_object(servers) ? xcalloc(1, sizeof *entry) : NULL;
    if (!entry)
        return;
    *entry = (struct raft_entry){.index = m->prev_index, .term = m->prev_term, .type = 'm',
                                  .members = servers_text(servers, false)};
    members_text(servers, entry->text, sizeof entry->text);
    servers_known(w, servers);
    m->entry = entry;
    m->entries = 1;
}

static void decode_vote(const json_t *args, struct raft_message *m)
{
    m->pre_vote = jr_bool(args, "is_prevote");
    if (m->type == RAFT_REQUEST_VOTE) {
        m->prev_index = jr_uint(args, "last_log_index");
        m->prev_term = jr_uint(args, "last_log_term");
        m->may_disregard = !m->pre_vote && !jr_bool(args, "leadership_transfer");
        return;
    }
    /* A refusal names whom the sender voted for instead. */
    jr_text_copy(args, "vote", m->vote, RAFT_NODE_NAME);
    m->success = *m->to && !strcmp(m->vote, m->to);
}

static void decode_args(struct walk *w, const json_t *args, struct raft_message *m)
{
    jr_text_copy(args, "from", m->from, RAFT_NODE_NAME);
    jr_text_copy(args, "to", m->to, RAFT_NODE_NAME);
    m->term = jr_uint(args, "term");
    switch (m->type) {
    case RAFT_APPEND_ENTRIES: case RAFT_APPEND_ENTRIES_RESULT:
        decode_append(w, args, m);
        break;
    case RAFT_REQUEST_VOTE: case RAFT_REQUEST_VOTE_RESULT:
        decode_vote(args, m);
        break;
    case RAFT_INSTALL_SNAPSHOT: case RAFT_INSTALL_SNAPSHOT_RESULT:
        decode_snapshot(w, args, m);
        break;
    default:
        break;
    }
}

static void raft_notification(struct walk *w, struct way *way, const json_t *object, const struct kind *kind,
                              const struct flow_at *at, size_t whole)
{
    const json_t *args = json_array_get(json_object_get(object, "params"), 0);
    struct raft_message m = {.type = kind->type};
    snprintf(m.name, sizeof m.name, "%s", kind->name);
    decode_args(w, args, &m);
    if (*m.from)
        snprintf(way->sender, sizeof way->sender, "%s", m.from);
    char cluster[RAFT_NODE_NAME];
    jr_text_copy(args, "cluster", cluster, RAFT_NODE_NAME);
    if (*m.from && way->direction == FLOW_SENT)
        walk_member(w, &adapter_ovsdb, at, m.from, cluster);
    walk_message(w, way, at, &m, whole);
    message_entries_free(&m);
}

/* --- clients: JSON-RPC "transact" over TCP or a unix socket, RFC 7047 --- */

/* A transaction whose result was not seen yet, at one end of its connection. */
struct request {
    bool read;
    char key[48];
};

/* What a process read back from a log file that it may go on with. */
struct resumed {
    uint32_t process;
    uint64_t term;
};

struct state {
    struct map requests; /* by connection, end and JSON id */
    struct map resumed;  /* by path of the file; of the process that read it last */
};

static void *create(void)
{
    return xcalloc(1, sizeof(struct state));
}

static void destroy(void *pointer)
{
    struct state *s = pointer;
    if (!s)
        return;
    map_free(&s->requests);
    map_free(&s->resumed);
    free(s);
}

/* Connection and JSON id: a client numbers its requests on each connection anew. */
static void request_name(const struct way *way, const json_t *object, char out[48])
{
    const struct flow_connection *c = way->end ? way->end->connection : NULL;
    char *id = canonical(json_object_get(object, "id"));
    snprintf(out, 48, "%llu/", c ? (unsigned long long)c->id : 0);
    if (id && strlen(out) + strlen(id) < 48)
        strcat(out, id);
    else if (id)
        text_appendf(out, 48, "%016llx", (unsigned long long)map_text_key(id));
    free(id);
}

static uint64_t request_key(const struct way *way, const char *name)
{
    char key[64];
    int length = snprintf(key, sizeof key, "%d %s", way->end ? (int)way->end->side : 0, name);
    return map_key(key, (size_t)length);
}

static bool operation_reads(const json_t *operation)
{
    static const char *const reads[] = {"select", "wait", "comment", "assert", "abort", NULL};
    return text_is_any(jr_text(operation, "op"), reads);
}

/* Parameters are the name of the database and the operations. The key is the table they are about, if it is one. */
static void operations_look(const json_t *params, struct request *r)
{
    const char *table = "";
    r->read = true;
    for (size_t i = 1; i < json_array_size(params); i++) {
        const json_t *operation = json_array_get(params, i);
        const char *name = jr_text(operation, "table");
        r->read &= operation_reads(operation);
        if (*name && *table && strcmp(name, table))
            return;
        table = *name ? name : table;
    }
    snprintf(r->key, sizeof r->key, "%s", table);
}

static void request_put(struct state *s, uint64_t key, const struct request *r)
{
    struct request *copy = xmalloc(sizeof *copy);
    if (s->requests.count >= REQUESTS_MAX)
        map_free(&s->requests); /* clients that are gone without an answer */
    *copy = *r;
    free(map_remove(&s->requests, key));
    map_put(&s->requests, key, copy);
}

static void client_request(struct state *s, struct walk *w, struct way *way, const json_t *object, const struct flow_at *at,
                           size_t whole)
{
    struct raft_message m = {.type = RAFT_CLIENT_REQUEST, .name = "transact"};
    struct request r = {.read = false};
    const json_t *params = json_object_get(object, "params");
    const char *database = json_string_value(json_array_get(params, 0));
    if (!database || *database == '_')
        return; /* "_Server": each server's own */
    operations_look(params, &r);
    request_name(way, object, m.client.request);
    request_put(s, request_key(way, m.client.request), &r);
    m.client.read = r.read;
    memcpy(m.client.key, r.key, sizeof m.client.key);
    walk_message(w, way, at, &m, whole);
}

/* One result for each operation; after one that failed, an error and nothing more (RFC 7047, 4.1.3). */
static bool result_good(const json_t *object)
{
    const json_t *result = json_object_get(object, "result"), *error = json_object_get(object, "error");
    bool good = json_is_array(result) && (!error || json_is_null(error));
    for (size_t i = 0; good && i < json_array_size(result); i++)
        good = !json_object_get(json_array_get(result, i), "error");
    return good;
}

static void client_result(struct state *s, struct walk *w, struct way *way, const json_t *object, const struct flow_at *at,
                          size_t whole)
{
    struct raft_message m = {.type = RAFT_CLIENT_RESULT, .name = "transact_reply"};
    request_name(way, object, m.client.request);
    struct request *r = map_remove(&s->requests, request_key(way, m.client.request));
    if (!r)
        return; /* of something else than a transaction */
    char *text = r->read ? canonical(json_object_get(object, "result")) : NULL;
    m.success = result_good(object);
    m.client.read = r->read;
    m.client.value = text ? map_text_key(text) : 0;
    memcpy(m.client.key, r->key, sizeof m.client.key);
    free(text);
    free(r);
    walk_message(w, way, at, &m, whole);
}

static bool message(void *state, struct walk *w, struct way *way, const uint8_t *bytes, size_t length, size_t whole,
                    const struct flow_at *at, char name[32])
{
    if (length == 1 && bytes[0] != '{')
        return snprintf(name, 32, "blank"), true;
    json_t *object = json_loadb((const char *)bytes, length, JSON_REJECT_DUPLICATES, NULL);
    if (!object)
        return false;
    const char *method = jr_text(object, "method");
    /* Another Raft may call its messages "vote_request" too. */
    const struct kind *kind = json_is_array(json_object_get(object, "params")) ? kind_find(method) : NULL;
    entry_text(name, 32, *method ? method : "reply", *method ? strlen(method) : 5);
    if (kind)
        raft_notification(w, way, object, kind, at, whole);
    else if (!strcmp(method, "transact"))
        client_request(state, w, way, object, at, whole);
    else if (!*method && json_object_get(object, "result"))
        client_result(state, w, way, object, at, whole);
    json_decref(object);
    return true;
}

/* --- the log file --- */

struct file {
    uint8_t *held; /* a record not complete */
    size_t length, capacity;
    uint64_t next; /* offset where the next byte must come */
    uint64_t term; /* of the last record that had one */
    uint32_t writer; /* the process that wrote last */
    bool is_copying; /* It has written a header, and only entries since. */
};

static bool file_mine(const struct flow_write *w)
{
    return text_bytes_start(w->data, w->length, OVSDB_MAGIC);
}

static void *file_create(void *state, const char *path)
{
    (void)state, (void)path;
    return xcalloc(1, sizeof(struct file));
}

static void file_destroy(void *pointer)
{
    struct file *f = pointer;
    free(f->held);
    free(f);
}

static void configuration_fact(struct walk *w, uint64_t index, const json_t *servers)
{
    char *text = json_is_object(servers) ? servers_text(servers, false) : NULL;
    struct raft_fact fact = {.kind = RAFT_FACT_CONFIGURATION, .index = index, .text = text};
    if (text)
        walk_file_fact(w, &fact);
    if (text)
        servers_known(w, servers);
    free(text);
}

static void header_facts(struct walk *w, const json_t *record)
{
    char cluster[RAFT_NODE_NAME]; /* A server that has not joined yet may not know it. */
    jr_text_copy(record, "cluster_id", cluster, RAFT_NODE_NAME);
    struct raft_fact node = {.kind = RAFT_FACT_NODE, .text = *cluster ? cluster : NULL};
    jr_text_copy(record, "server_id", node.peer, RAFT_NODE_NAME);
    walk_file_fact(w, &node);
    if (!json_object_get(record, "prev_index"))
        return;
    struct raft_fact snapshot = {.kind = RAFT_FACT_SNAPSHOT, .index = jr_uint(record, "prev_index"),
                                 .term = jr_uint(record, "prev_term")};
    walk_file_fact(w, &snapshot);
    configuration_fact(w, snapshot.index, json_object_get(record, "prev_servers"));
}

/* Any record with a higher term says that it is the current one now (raft_apply_record). */
static void term_fact(struct walk *w, uint64_t *highest, uint64_t term)
{
    struct raft_fact fact = {.kind = RAFT_FACT_TERM, .term = term};
    if (term > *highest)
        walk_file_fact(w, &fact);
    *highest = term > *highest ? term : *highest;
}

void ovsdb_record_facts(struct walk *w, uint64_t *term, const json_t *record)
{
    struct raft_fact fact = {.term = jr_uint(record, "term")};
    if (json_object_get(record, "server_id")) {
        header_facts(w, record);
    } else if (json_object_get(record, "vote")) {
        term_fact(w, term, fact.term);
        fact.kind = RAFT_FACT_VOTE;
        jr_text_copy(record, "vote", fact.peer, RAFT_NODE_NAME);
        walk_file_fact(w, &fact);
    } else if (json_object_get(record, "commit_index")) {
        fact.kind = RAFT_FACT_COMMIT;
        fact.index = jr_uint(record, "commit_index");
        walk_file_fact(w, &fact);
    } else if (json_object_get(record, "index")) {
        term_fact(w, term, fact.term);
        fact.kind = RAFT_FACT_APPEND;
        fact.index = fact.entry.index = jr_uint(record, "index");
        fact.entry.term = fact.term;
        entry_fill(w, &fact.entry, record);
        walk_file_fact(w, &fact);
        free((void *)fact.entry.members);
        configuration_fact(w, fact.index, json_object_get(record, "servers"));
    } else if (json_object_get(record, "term") && !json_object_get(record, "note")) {
        term_fact(w, term, fact.term);
    }
}

int ovsdb_header_read(const uint8_t *data, size_t length, struct ovsdb_header *header)
{
    const size_t magic = strlen(OVSDB_MAGIC), n = length < HEADER_MAX ? length : HEADER_MAX;
    if (memcmp(data, OVSDB_MAGIC, n < magic ? n : magic))
        return 0;
    const uint8_t *newline = memchr(data, '\n', n), *p = data + magic;
    if (!newline)
        return n < HEADER_MAX ? -1 : 0;

    *header = (struct ovsdb_header){.size = (size_t)(newline + 1 - data)};
    for (; p < newline && *p >= '0' && *p <= '9' && header->length <= UINT32_MAX; p++)
        header->length = 10 * header->length + (*p - '0');
    if (newline - p == SHA1_TEXT && *p == ' ')
        memcpy(header->sha1, p + 1, SHA1_TEXT - 1);
    return header->length != 0;
}

/* Length of the record at the start of the bytes held, 0: more are needed, SIZE_MAX: this is no record. */
static size_t record_frame(const struct file *f, size_t *body)
{
    struct ovsdb_header header;
    const int found = ovsdb_header_read(f->held, f->length, &header);
    if (found < 0)
        return 0;
    if (!found || header.length > WAY_MESSAGE_MAX)
        return SIZE_MAX;
    *body = header.size;
    return header.size + header.length <= f->length ? header.size + (size_t)header.length : 0;
}

static void file_hold(struct file *f, const uint8_t *data, size_t length)
{
    ARRAY_GROW(f->held, f->length + length, f->capacity);
    memcpy(f->held + f->length, data, length);
    f->length += length;
}

/* Facts of the records that are complete now. */
static void file_records(struct walk *w, struct file *f, bool is_write)
{
    size_t used = 0, n, body;
    uint8_t *base = f->held;
    size_t total = f->length;
    while (f->length && (n = record_frame(f, &body)) != 0) {
        if (n == SIZE_MAX) { /* not a record: wait for bytes that start with one */
            used = total;
            break;
        }
        json_t *record = json_loadb((const char *)f->held + body, n - body, JSON_REJECT_DUPLICATES, NULL);
        /* A new file gets the old entries first, and the current term after them (raft_write_snapshot). */
        uint64_t no_term = UINT64_MAX;
        f->is_copying = json_object_get(record, "index") ? f->is_copying : is_write && json_object_get(record, "server_id");
        if (record)
            ovsdb_record_facts(w, f->is_copying ? &no_term : &f->term, record);
        json_decref(record);
        used += n;
        f->held = base + used;
        f->length = total - used;
    }
    f->held = base;
    f->length = total - used;
    if (used)
        memmove(base, base + used, f->length);
}

static void resumed_put(struct state *s, const struct flow_write *read, uint64_t term)
{
    uint64_t key = map_text_key(read->file->path);
    struct resumed *r = map_get(&s->resumed, key);
    if (!r && s->resumed.count >= FILES_MAX)
        map_free(&s->resumed);
    if (!r) {
        r = xcalloc(1, sizeof *r);
        map_put(&s->resumed, key, r);
    }
    *r = (struct resumed){read->done.process, term};
}

/* The end of what the process before this one wrote may have gone with its power, and its term with it: the file is what this one
 * read back, and its next record says again what was lost. */
static void file_resume(struct state *s, struct file *f, const struct flow_write *write)
{
    const char *path = write->file->path;
    f->is_copying = false;
    const struct resumed *r = f->writer ? map_get(&s->resumed, map_text_key(path)) : NULL;
    if (r && r->process == write->done.process)
        f->term = r->term;
}

static void file_write(void *state, struct walk *w, void *pointer, const struct flow_write *write)
{
    struct file *f = pointer;
    if (f->writer != write->done.process)
        file_resume(state, f, write);
    f->writer = write->done.process;
    if (write->offset != f->next)
        f->length = 0; /* the log was cut, or its beginning was not seen */
    f->next = write->offset + write->length;
    file_hold(f, write->data, write->length);
    file_records(w, f, true);
}

/* At its start a server looks at the beginning several times before it reads on. What only reads is ovsdb-tool, or somebody's
 * backup: nobody remembers it. */
static void file_read(void *state, struct walk *w, void *pointer, const struct flow_write *read)
{
    struct file *f = pointer;
    uint64_t end = read->offset + read->length;
    if (read->read_only || end <= f->next)
        return;
    if (read->offset > f->next) {
        f->length = 0;
        f->next = read->offset;
    }
    size_t skip = (size_t)(f->next - read->offset);
    f->next = end;
    file_hold(f, read->data + skip, read->length - skip);
    file_records(w, f, false);
    resumed_put(state, read, f->term);
}

const struct protocol_adapter adapter_ovsdb = {
    .name = "ovsdb", .create = create, .destroy = destroy, .probe = probe, .frame = frame, .message = message, .file_mine = file_mine, .file_create = file_create,
    .file_destroy = file_destroy, .file_write = file_write, .file_read = file_read,
};
