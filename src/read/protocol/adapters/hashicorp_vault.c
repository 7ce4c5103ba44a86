/* hashicorp/raft: vault.db, in which Vault's integrated storage keeps its state, and which is its snapshot, too: a bolt
 * file. Bucket "config" has under "latest_indexes" {1: term, 2: index} of the last entry that is in it. Source:
 * physical/raft/fsm.go of Vault. */
#include <stdlib.h>

#include "formats/protobuf.h"
#include "protocol/adapters/hashicorp.h"
#include "protocol/bolt.h"
#include "protocol/database.h"
#include "protocol/stored.h"
#include "util/alloc.h"
#include "util/text.h"

struct hashicorp_vault {
    struct bolt *bolt;
    uint64_t index;
    uint32_t process; /* that opened it */
};

bool hashicorp_vault_path(const char *path)
{
    return text_ends(path, "/vault.db");
}

bool hashicorp_vault_mine(const struct flow_write *content)
{
    return hashicorp_vault_path(content->file->path) && bolt_has_bucket(content->data, content->length, "data") &&
           bolt_has_bucket(content->data, content->length, "config");
}

struct hashicorp_vault *hashicorp_vault_open(void)
{
    struct hashicorp_vault *v = xcalloc(1, sizeof *v);
    v->bolt = bolt_create();
    return v;
}

void hashicorp_vault_close(struct hashicorp_vault *v)
{
    if (v)
        bolt_destroy(v->bolt);
    free(v);
}

static void latest(const struct hashicorp_vault *v, uint64_t *term, uint64_t *index)
{
    struct bolt_bytes value = bolt_get(v->bolt, "config", "latest_indexes");
    *term = *index = 0;
    for (struct pb b = pb_of(value.data, value.length); pb_next(&b);) {
        *term = b.field == 1 ? b.value : *term;
        *index = b.field == 2 ? b.value : *index;
    }
}

/* What is compacted in the log, and what is missing there behind a snapshot that was sent, stands here. */
void hashicorp_vault_write(struct hashicorp *state, struct walk *w, struct hashicorp_vault *v,
                           const struct flow_write *write)
{
    struct raft_fact fact = {.kind = RAFT_FACT_APPLY};
    uint64_t term;
    if (!bolt_write(v->bolt, write->offset, write->data, write->length))
        return;
    v->process = write->done.process;
    latest(v, &term, &fact.index);
    if (fact.index <= v->index)
        return;
    v->index = fact.entry.index = fact.index;
    hashicorp_index_put(&state->snapshots, v->process, fact.index);
    walk_fact(w, &adapter_hashicorp, &write->done, &fact);
}

void hashicorp_vault_read(struct hashicorp *state, struct walk *w, struct hashicorp_vault *v,
                          const struct flow_write *content)
{
    struct raft_fact fact = {.kind = RAFT_FACT_SNAPSHOT};
    bool known = v->process == content->done.process; /* a file that grew is mapped again */
    if (known || content->read_only || !bolt_read(v->bolt, content->offset, content->data, content->length))
        return;
    v->process = content->done.process;
    latest(v, &fact.term, &fact.index);
    v->index = fact.index;
    hashicorp_index_put(&state->snapshots, v->process, fact.index);
    if (fact.index)
        walk_file_fact(w, &fact);
}

/* --- a database that nobody recorded --- */

/* A server is {1: suffrage, 2: id, 3: address}. */
static void server_read(const uint8_t *data, size_t length, struct hashicorp_server *server)
{
    *server = (struct hashicorp_server){.votes = true};
    for (struct pb b = pb_of(data, length); pb_next(&b);) {
        if (b.field == 1 && !b.text)
            server->votes = !b.value;
        else if (b.field == 2 && b.text)
            address_name(server->name, b.data, b.length);
        else if (b.field == 3 && b.text)
            address_name(server->address, b.data, b.length);
    }
}

/* "latest_config" is {1: index, 2: servers}. */
static void members_report(struct walk *w, const struct bolt *bolt)
{
    const struct bolt_bytes value = bolt_get(bolt, "config", "latest_config");
    struct raft_fact fact = {.kind = RAFT_FACT_CONFIGURATION};
    struct hashicorp_server *servers = NULL;
    size_t count = 0;
    for (struct pb b = pb_of(value.data, value.length); count < HASHICORP_SERVERS_MAX && pb_next(&b);) {
        if (b.field == 1 && !b.text)
            fact.index = b.value;
        else if (b.field == 2 && b.text)
            server_read(b.data, b.length, ARRAY_ADD(servers, count));
    }

    char *text = hashicorp_configuration(w, servers, count);
    fact.text = text;
    if (text)
        walk_file_fact(w, &fact);
    free(text);
    free(servers);
}

struct visitor {
    database_change_fn fn;
    void *context;
};

/* Values are encrypted before they enter the log, so all nodes have the same bytes. */
static void pair_visit(void *context, struct bolt_bytes key, struct bolt_bytes value)
{
    const struct visitor *visitor = context;
    struct database_change change = {.key = key.data, .key_length = key.length};
    change.value = change.stored = value.data;
    change.value_length = change.stored_length = value.length;
    visitor->fn(visitor->context, &change);
}

static void pairs_each(const void *bolt, database_change_fn fn, void *context)
{
    bolt_scan(bolt, "data", pair_visit, &(struct visitor){fn, context});
}

void hashicorp_vault_stored_read(void *state, struct walk *w, struct stored_file *f)
{
    const struct hashicorp_vault v = {.bolt = bolt_open(f)};
    (void)state;
    if (!v.bolt)
        return;

    struct raft_fact snapshot = {.kind = RAFT_FACT_SNAPSHOT};
    latest(&v, &snapshot.term, &snapshot.index);
    if (snapshot.index)
        walk_file_fact(w, &snapshot);
    members_report(w, v.bolt);

    const struct database_view view = {.content = v.bolt, .each = pairs_each};
    struct raft_fact applied = {.kind = RAFT_FACT_APPLY, .from_database = true, .database = &view};
    applied.index = applied.entry.index = snapshot.index;
    walk_file_fact(w, &applied);
    bolt_destroy(v.bolt);
}
