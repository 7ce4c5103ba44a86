/* hashicorp/raft: the bolt database of raft-boltdb, which holds the log, the term and the vote, and that of raft-wal,
 * which holds the latter two and a list of the log's segments. Sources: bolt_store.go of raft-boltdb, metadb.go of
 * raft-wal, raft.go (persistVote). */
#include <stdlib.h>

#include <jansson.h>

#include "protocol/adapters/hashicorp.h"
#include "protocol/bolt.h"
#include "protocol/stored.h"
#include "util/alloc.h"
#include "util/json_read.h"

#define STORES_MAX 4096
#define SEGMENT_LIST_MAX (4u << 20)

/* A vote is written in two transactions, its term first: between them the file names whom the node voted for before. */
struct hashicorp_store {
    struct bolt *bolt;
    uint64_t key;         /* of its path */
    uint64_t directory;   /* key of where it is */
    unsigned files;       /* that are open */
    uint32_t process;     /* that opened it */
    uint64_t first, last; /* entries; 0: none */
    uint64_t term, vote_term;
    bool voting;        /* the second transaction is to come */
    uint64_t candidate; /* digest of whom the file named before */
    json_t *segments;   /* raft-wal's list; NULL: the file has none */
    const char
        *conf; /* the bucket of term and vote: "conf", or "stable" of raft-wal, whose numbers are little endian */
};

/* What the functions below tell of. */
struct telling {
    struct hashicorp *state;
    struct walk *walk;
    struct hashicorp_store *store;
    struct stored_file *stored; /* NULL in a recording */
};

static uint64_t number_of(const struct hashicorp_store *s, const char *key)
{
    uint64_t number = bolt_number(bolt_get(s->bolt, s->conf, key));
    return *s->conf == 's' ? __builtin_bswap64(number) : number;
}

bool hashicorp_store_mine(const struct flow_write *content)
{
    if (bolt_has_bucket(content->data, content->length, "logs"))
        return bolt_has_bucket(content->data, content->length, "conf");
    return bolt_has_bucket(content->data, content->length, "wal-meta");
}

static struct hashicorp_store *store_make(struct hashicorp *state, uint64_t key)
{
    struct hashicorp_store *s = state->stores.count < STORES_MAX ? xcalloc(1, sizeof *s) : NULL;
    if (!s)
        return NULL;
    s->bolt = bolt_create();
    s->conf = "conf";
    s->key = key;
    map_put(&state->stores, key, s);
    return s;
}

struct hashicorp_store *hashicorp_store_open(struct hashicorp *state, const char *path)
{
    uint64_t key = map_text_key(path);
    struct hashicorp_store *s = map_get(&state->stores, key);
    s = s ? s : store_make(state, key);
    if (!s)
        return NULL;
    s->directory = hashicorp_directory(path);
    s->files++;
    return s;
}

void hashicorp_store_close(struct hashicorp *state, struct hashicorp_store *s)
{
    if (!s || --s->files)
        return;
    map_remove(&state->stores, s->key);
    if (map_get(&state->unsure, s->process) == s)
        map_remove(&state->unsure, s->process);
    bolt_destroy(s->bolt);
    json_decref(s->segments);
    free(s);
}

/* --- the log --- */

static void entry_told(void *context, struct bolt_bytes key, struct bolt_bytes value)
{
    const struct telling *t = context;
    struct raft_entry entry = {0};
    msgpack_zone zone;
    size_t used = 0;
    if (!msgpack_zone_init(&zone, 1024))
        return;
    const msgpack_object *map = mp_read(&zone, value.data, value.length, &used);
    if (map && hashicorp_entry_read(t->walk, &entry, map) && entry.index == bolt_number(key))
        hashicorp_entry_told(t->walk, &entry);
    else if (t->stored)
        stored_report(t->stored, t->stored->offset, STORED_MALFORMED);
    free((void *)entry.members);
    msgpack_zone_destroy(&zone);
}

/* What is deleted from the front was compacted. Where nothing is left, the snapshot says which of the two it was. */
static void log_changed(const struct telling *t)
{
    struct hashicorp_store *s = t->store;
    uint64_t first = bolt_number(bolt_first(s->bolt, "logs")), last = bolt_number(bolt_last(s->bolt, "logs"));
    uint64_t left = last ? last : s->first - 1;
    bool compacted = !last && hashicorp_index(&t->state->snapshots, s->process) >= s->last;
    if (s->last && left < s->last && !compacted)
        walk_file_fact(t->walk, &(struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = left});
    s->first = first;
    s->last = last;
    hashicorp_index_put(&t->state->logs, s->process, first);
    bolt_changes(s->bolt, "logs", entry_told, (void *)t);
}

static void segments_load(struct hashicorp_store *s)
{
    const struct bolt_bytes meta = bolt_get(s->bolt, "wal-meta", "m");
    json_decref(s->segments);
    s->segments = meta.length ? json_loadb((const char *)meta.data, meta.length, 0, NULL) : NULL;
}

const json_t *hashicorp_store_segments(const struct hashicorp *state, uint64_t path)
{
    const struct hashicorp_store *s = map_get(&state->stores, path);
    return s ? s->segments : NULL;
}

/* raft-wal: a conflict closes the segment that it is in, and another begins where the new entries do. */
static void segments_changed(const struct telling *t)
{
    segments_load(t->store);
    const json_t *segments = json_object_get(t->store->segments, "Segments");
    const json_t *last = json_array_get(segments, json_array_size(segments) - 1);
    uint64_t base = jr_uint(last, "BaseIndex");
    if (base && base <= hashicorp_index(&t->state->segments, t->store->directory)) {
        walk_file_fact(t->walk, &(struct raft_fact){.kind = RAFT_FACT_TRUNCATE, .index = base - 1});
        hashicorp_index_put(&t->state->segments, t->store->directory, base - 1);
    }
}

/* --- term and vote --- */

/* `is_new`: the vote is being written, not read back. */
static void vote_told(const struct telling *t, bool is_new)
{
    struct bolt_bytes candidate = bolt_get(t->store->bolt, t->store->conf, "LastVoteCand");
    struct raft_fact vote = {.kind = RAFT_FACT_VOTE, .term = t->store->vote_term, .cast = true};
    if (!candidate.length || !vote.term)
        return;
    address_name(vote.peer, candidate.data, candidate.length);
    hashicorp_vote_name(t->walk, t->store->process, vote.term, is_new, vote.peer);
    walk_file_fact(t->walk, &vote);
}

static uint64_t candidate_of(const struct hashicorp_store *s)
{
    struct bolt_bytes candidate = bolt_get(s->bolt, s->conf, "LastVoteCand");
    return candidate.length ? map_key(candidate.data, candidate.length) : 0;
}

/* A heartbeat is handled beside the main loop: its term may be written between the two transactions of a vote. */
static void term_changed(const struct telling *t, bool log_changes)
{
    struct hashicorp_store *s = t->store;
    uint64_t term = number_of(s, "CurrentTerm"), vote_term = number_of(s, "LastVoteTerm");
    bool is_vote = term == s->term && !log_changes;
    if (term != s->term)
        walk_file_fact(t->walk, &(struct raft_fact){.kind = RAFT_FACT_TERM, .term = term});
    s->term = term;
    if (vote_term != s->vote_term) {
        s->vote_term = vote_term;
        s->voting = true;
        map_remove(&t->state->unsure, s->process);
    } else if (s->voting && is_vote && candidate_of(s) != s->candidate) {
        map_remove(&t->state->unsure, s->process);
        s->voting = false;
        vote_told(t, true);
    } else if (s->voting && is_vote) { /* the same as before, or a term that was written again: heartbeats do that */
        map_put(&t->state->unsure, s->process, s);
    }
    if (!s->voting)
        s->candidate = candidate_of(s);
}

void hashicorp_vote_settle(struct hashicorp *state, struct walk *w, const struct flow_at *at, uint64_t term)
{
    struct hashicorp_store *s = map_get(&state->unsure, at->process);
    if (s && term < s->vote_term) /* A deposed leader's heartbeats go on while it writes its vote. */
        return;
    map_remove(&state->unsure, at->process);
    struct raft_fact vote = {.kind = RAFT_FACT_VOTE, .cast = true, .written = true, .durable = true};
    struct bolt_bytes candidate = s ? bolt_get(s->bolt, s->conf, "LastVoteCand") : (struct bolt_bytes){NULL, 0};
    if (!s || !s->voting || !candidate.length)
        return;
    s->voting = false;
    vote.term = s->vote_term;
    address_name(vote.peer, candidate.data, candidate.length);
    hashicorp_name(w, vote.peer);
    walk_fact(w, &adapter_hashicorp, at, &vote);
}

/* --- what comes --- */

/* Another process creates a new database at the path of the old one. */
static void store_empty(struct hashicorp *state, struct hashicorp_store *s)
{
    struct bolt *bolt = bolt_create();
    if (map_get(&state->unsure, s->process) == s)
        map_remove(&state->unsure, s->process);
    hashicorp_index_put(&state->segments, s->directory, 0);
    bolt_destroy(s->bolt);
    json_decref(s->segments);
    *s = (struct hashicorp_store){
        .bolt = bolt, .key = s->key, .directory = s->directory, .files = s->files, .conf = "conf"};
}

void hashicorp_store_write(struct hashicorp *state, struct walk *w, struct hashicorp_store *s,
                           const struct flow_write *write)
{
    struct telling t = {state, w, s, NULL};
    if (s->process && s->process != write->done.process && !write->offset) /* A transaction writes its data first. */
        store_empty(state, s);
    if (!bolt_write(s->bolt, write->offset, write->data, write->length))
        return;
    s->process = write->done.process;
    hashicorp_directory_used(w, s->process, s->directory, false);
    bool segments = bolt_touched(s->bolt, "wal-meta"), log_changes = bolt_touched(s->bolt, "logs") || segments;
    if (bolt_get(s->bolt, "stable", "CurrentTerm").data)
        s->conf = "stable";
    term_changed(&t, log_changes);
    if (segments)
        segments_changed(&t);
    else if (log_changes)
        log_changed(&t);
}

/* Reports term and vote of a database that was opened. */
static void store_load(const struct telling *t)
{
    struct hashicorp_store *s = t->store;
    struct walk *w = t->walk;
    s->conf = bolt_get(s->bolt, "stable", "CurrentTerm").data ? "stable" : "conf";
    s->first = bolt_number(bolt_first(s->bolt, "logs"));
    s->last = bolt_number(bolt_last(s->bolt, "logs"));
    s->term = number_of(s, "CurrentTerm");
    s->vote_term = number_of(s, "LastVoteTerm");
    s->voting = false;
    s->candidate = candidate_of(s);
    hashicorp_directory_used(w, s->process, s->directory, s->term != 0);
    if (s->term)
        walk_file_fact(w, &(struct raft_fact){.kind = RAFT_FACT_TERM, .term = s->term});
    vote_told(t, false);
}

void hashicorp_store_read(struct hashicorp *state, struct walk *w, struct hashicorp_store *s,
                          const struct flow_write *content)
{
    struct telling t = {state, w, s, NULL};
    bool known = s->process == content->done.process; /* a file that grew is mapped again */
    if (known || !bolt_read(s->bolt, content->offset, content->data, content->length))
        return;
    s->process = content->done.process;
    store_load(&t);
    segments_load(s);
    if (s->first)
        hashicorp_index_put(&state->logs, s->process, s->first);
    bolt_each(s->bolt, "logs", entry_told, &t);
}

void hashicorp_store_stored_read(void *state, struct walk *w, struct stored_file *f)
{
    struct hashicorp_store s = {.bolt = bolt_open(f)};
    struct telling t = {state, w, &s, f};
    if (!s.bolt)
        return;
    store_load(&t);
    bolt_scan(s.bolt, "logs", entry_told, &t);

    const struct bolt_bytes list = bolt_get(s.bolt, "wal-meta", "m");
    if (list.length && list.length <= SEGMENT_LIST_MAX && !t.state->stored.segments) {
        t.state->stored.segments = json_loadb((const char *)list.data, list.length, 0, NULL);
        if (!t.state->stored.segments)
            stored_report(f, (size_t)(list.data - f->data), STORED_MALFORMED);
    }
    bolt_destroy(s.bolt);
}
