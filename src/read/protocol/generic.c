#include "protocol/generic.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "protocol/facts.h"
#include "protocol/generic_parts.h"
#include "protocol/probed.h"
#include "store/derived.h"
#include "store/own_probes.h"
#include "util/alloc.h"
#include "util/text.h"

#define VERSION "6." FACTS_VERSION " " /* Raise it when the reader changes: runs are then read again. */
#define SCHEMA_FACT "generic_schema"
#define PREFERRED_FACT "generic_preferred" /* a digest of the probe file whose facts are not used */
#define HINT_BYTES 2048                    /* of a direction: room for a greeting and the headers of HTTP */

/* ---- hints ---- */

void generic_hint_bytes(struct generic_hint *h, uint64_t offset, const uint8_t *data, size_t length)
{
    static const char *const beside_term[] = {"vote", "candidate", "prev", "entries", NULL};
    if (h->has_other || h->has_words || !data || offset >= HINT_BYTES)
        return;
    char text[HINT_BYTES + 1];
    length = MIN(length, HINT_BYTES);
    for (size_t i = 0; i < length; i++)
        text[i] = (char)(data[i] ?: ' ');
    text[length] = '\0';
    const bool has_json_in_base64 = strstr(text, "\"eyJ");
    h->has_words = has_json_in_base64 || (strcasestr(text, "term") && text_mentions_any(text, beside_term));
}

void generic_hint_call(struct generic_hint *h, const char *path)
{
    if (h->has_other || h->has_vote_call)
        return;
    h->has_vote_call = strcasestr(text_base_name(path), "vote") != NULL;
    h->has_words |= h->has_vote_call || strcasestr(path, "raft") || strcasestr(path, "append");
}

void generic_hint_fact(struct generic_hint *h, const struct raft_fact *f)
{
    if (h->has_other || protocol_is_generic(f->protocol))
        return;
    const bool is_raft = f->message ? f->message->type < RAFT_OTHER : f->kind < RAFT_FACT_START;
    /* etcd's adapter has no schema, and takes any four numbers in a call for its own message. */
    h->has_other = is_raft && !(h->has_vote_call && text_is(f->protocol, "etcd"));
}

/* ---- facts ---- */

struct writer {
    struct generic *g;
    struct derived_record *record;
    size_t records;
    struct map introduced; /* by process and node */
};

struct sighting {
    const struct generic_message *message;
    const struct passage *passage;
};

static void record_add(struct writer *w, const struct sighting *s, enum generic_channel channel, const uint8_t *data,
                       size_t length)
{
    const struct flow_at *at = &s->passage->at;
    *ARRAY_ADD(w->record, w->records) =
        (struct derived_record){at->process, at->sequence, channel, s->message->end, data, length};
}

static void fact_add(struct writer *w, const struct sighting *s, struct raft_fact *f)
{
    struct buffer bytes = {0};
    text_copy(s->passage->node->id, f->self, sizeof f->self);
    facts_encode(f, &bytes);
    record_add(w, s, GENERIC_STATED, bytes.data, bytes.length);
}

static void node_introduce(struct writer *w, const struct sighting *s)
{
    const uint64_t key = KEY(s->passage->at.process, (uintptr_t)s->passage->node);
    if (map_get(&w->introduced, key))
        return;
    map_put(&w->introduced, key, w);
    struct raft_fact node = {.kind = RAFT_FACT_NODE};
    text_copy(s->passage->node->id, node.peer, sizeof node.peer);
    fact_add(w, s, &node);
    char *members = generic_members(w->g, s->passage->node);
    if (members)
        fact_add(w, s, &(struct raft_fact){.kind = RAFT_FACT_CONFIGURATION, .text = members});
    free(members);
}

/* Keys and values often stand between binary bytes, and say more than those in hexadecimal. */
static void text_fill(struct raft_entry *entry, const struct generic_entry *e)
{
    char text[2 * sizeof entry->text];
    size_t length = 0;
    for (size_t i = 0; i < e->length && length < sizeof text; i++) {
        if (isgraph(e->content[i]))
            text[length++] = (char)e->content[i];
        else if (length && text[length - 1] != ' ')
            text[length++] = ' ';
    }
    if (2 * length > MIN(e->length, sizeof text))
        entry_text(entry->text, sizeof entry->text, text, length);
}

static void entries_fill(struct writer *w, const struct sighting *s, struct raft_message *out)
{
    struct raft_entry *entry;
    for (size_t i = 0; i < s->message->entries && (entry = message_entry(out)); i++) {
        const struct generic_entry *e = s->message->entry[i];
        entry_content(entry, 'c', e->content, e->length);
        text_fill(entry, e);
        entry->index = out->prev_index + 1 + i;
        entry->term = (uint64_t)e->term;
        if (s->passage == &s->message->sent)
            record_add(w, s, GENERIC_CONTENT, e->content, e->length);
    }
}

static void request_fill(struct writer *w, const struct sighting *s, struct raft_message *out)
{
    const struct generic_message *m = s->message;
    const bool has_log = !(w->g->doubts & DOUBTS_OF_LOGS) && !m->is_bare;
    /* Only the reply shows that a node did not disregard a vote request. */
    const bool is_heard = m->pair ? m->pair->type != RAFT_OTHER : m->type != RAFT_REQUEST_VOTE;
    if ((s->passage == &m->received && !is_heard) || (m->type == RAFT_INSTALL_SNAPSHOT && !has_log))
        out->type = RAFT_OTHER;
    out->queued = out->type == RAFT_APPEND_ENTRIES; /* Concurrent calls leave a node in any order. */
    out->commit_only = out->queued && !has_log;
    if (!has_log)
        return;
    out->prev_index = (uint64_t)m->index;
    out->prev_term = (uint64_t)m->log_term;
    if (out->type == RAFT_APPEND_ENTRIES) {
        out->commit = (uint64_t)m->commit;
        entries_fill(w, s, out);
    }
}

static void reply_fill(const struct generic *g, const struct generic_message *m, struct raft_message *out)
{
    const struct generic_message *request = m->pair;
    const bool is_snapshot = request->type == RAFT_INSTALL_SNAPSHOT;
    const bool is_part = is_snapshot && request->has & ~request->is_set & BIT(DONE);
    out->success = m->is_success;
    out->asked = (uint64_t)request->term;
    if (request->type == RAFT_REQUEST_VOTE)
        return;
    if (g->doubts & DOUBTS_OF_LOGS || request->is_bare || is_part)
        out->type = RAFT_OTHER;
    else if (m->is_success)
        out->match = (uint64_t)request->index + (is_snapshot ? 0 : request->entries);
}

static void sighting_add(struct writer *w, const struct sighting *s)
{
    const struct generic_message *m = s->message;
    struct raft_message out = {m->type, 1 + (uint64_t)(m - w->g->message), .term = (uint64_t)MAX(0, m->term),
                               .pre_vote = m->is_pre_vote};
    const char *name = raft_type_name(m->is_reply && m->pair ? m->pair->type + 1 : m->type);
    text_copy(*name ? name : "message", out.name, sizeof out.name);
    text_copy(m->sent.node->id, out.from, sizeof out.from);
    text_copy(m->received.node->id, out.to, sizeof out.to);
    node_introduce(w, s);
    if (generic_is_request(m))
        request_fill(w, s, &out);
    else if (m->pair)
        reply_fill(w->g, m, &out);
    fact_add(w, s,
             &(struct raft_fact){.kind = s->passage == &m->sent ? RAFT_FACT_SENT : RAFT_FACT_RECEIVED,
                                 .term = out.term,
                                 .inside = m->sent.at.process == m->received.at.process,
                                 .message = &out});
    message_entries_free(&out);
}

static int by_event(const void *one, const void *other)
{
    const struct sighting *a = one, *b = other;
    const struct flow_at *x = &a->passage->at, *y = &b->passage->at;
    if (x->process != y->process)
        return x->process < y->process ? -1 : 1;
    if (x->sequence != y->sequence)
        return x->sequence < y->sequence ? -1 : 1;
    return (a->message > b->message) - (a->message < b->message);
}

static void records_make(struct writer *w)
{
    struct sighting *all = xcalloc(3 * w->g->messages + 1, sizeof *all);
    struct map claimed = {0};
    size_t count = 0;
    EACH_MESSAGE (m, w->g) {
        if (!m->type)
            continue;
        if (m->opened.order && !map_get(&claimed, m->connection))
            all[count++] = (struct sighting){m, &m->opened};
        map_put(&claimed, m->connection, m);
        all[count++] = (struct sighting){m, &m->sent};
        if (m->received.order)
            all[count++] = (struct sighting){m, &m->received};
    }
    qsort(all, count, sizeof *all, by_event);
    for (size_t i = 0; i < count; i++) {
        if (all[i].passage->node)
            sighting_add(w, &all[i]);
        else
            record_add(w, &all[i], GENERIC_CLAIM, NULL, 0);
    }
    map_fini(&claimed);
    free(all);
    map_fini(&w->introduced);
}

/* ---- the run ---- */

static bool fact_store(struct store *s, const char *key, const char *value)
{
    return derived_replace(s, DERIVED_NONE, NULL, 0, key, value, NULL);
}

static bool facts_store(struct generic *g, struct store *s)
{
    struct writer w = {.g = g};
    char state[TEXT_MAX];
    if (!(g->doubts & DOUBTS_OF_ALL))
        records_make(&w);
    snprintf(state, sizeof state, VERSION "%u", g->doubts);
    char *schema = w.records && json_object_size(g->used_schema) ? json_dumps(g->used_schema, JSON_COMPACT) : NULL;
    const bool is_stored = (!schema || fact_store(s, SCHEMA_FACT, schema)) &&
                           (!w.records || fact_store(s, "index_version", "")) &&
                           derived_replace(s, DERIVED_GENERIC, w.record, w.records, GENERIC_FACT, state, NULL);
    for (size_t i = 0; i < w.records; i++) {
        if (w.record[i].channel == GENERIC_STATED)
            free((void *)w.record[i].data);
    }
    free(w.record);
    free(schema);
    return is_stored;
}

/* False: this version of the reader has not read the run. */
static bool doubts_load(struct store *s, unsigned *doubts)
{
    char state[TEXT_MAX] = "";
    const bool is_read =
        !derived_is_hidden(s) && store_fact(s, GENERIC_FACT, state, sizeof state) && text_starts(state, VERSION);
    *doubts = is_read ? (unsigned)strtoul(state + strlen(VERSION), NULL, 10) : DOUBT_EMPTY;
    return is_read;
}

bool generic_derive(struct store *s, const struct generic_hint *h)
{
    struct store_process *process;
    size_t processes;
    unsigned before;
    if (!h->has_words || h->has_other || derived_is_hidden(s) || store_is_unfinished(s))
        return false;
    /* The user may have added the missing .proto file. */
    if ((doubts_load(s, &before) && !(before & DOUBT_SCHEMA)) || !store_processes(s, &process, &processes, NULL))
        return false;

    char *schema = store_fact_text(s, SCHEMA_FACT);
    struct generic g = {.kept_schema = json_loads(schema, 0, NULL), .used_schema = json_object()};
    const bool is_collected = generic_collect(&g, s, process, processes);
    generic_interpret(&g);
    const bool is_new =
        is_collected && !(before & g.doubts & DOUBT_SCHEMA) && facts_store(&g, s) && g.doubts != DOUBT_EMPTY;
    generic_fini(&g);
    free(schema);
    store_processes_free(process, processes);
    return is_new;
}

static void probes_digest(struct store *s, char out[TEXT_MAX])
{
    char *text = store_fact_text(s, OWN_PROBES_FACT);
    text_number(map_text_key(text), out, TEXT_MAX);
    free(text);
}

bool generic_is_used(struct store *s)
{
    char preferred[TEXT_MAX] = "", current[TEXT_MAX];
    unsigned doubts;
    if (!doubts_load(s, &doubts) || doubts == DOUBT_EMPTY)
        return false;
    store_fact(s, PREFERRED_FACT, preferred, sizeof preferred);
    probes_digest(s, current);
    return !store_fact(s, PROBED_FACT, NULL, 0) || text_is(preferred, current);
}

bool generic_prefer(struct store *s)
{
    char current[TEXT_MAX];
    unsigned doubts;
    probes_digest(s, current);
    return doubts_load(s, &doubts) && !(doubts & DOUBTS_OF_ALL) && fact_store(s, PREFERRED_FACT, current);
}

char *generic_notes(struct store *s)
{
    static const struct {
        enum doubt doubt;
        const char *text;
    } words[] = {
        {DOUBT_SCHEMA, "Raft's gRPC messages: no schema in the program or in a .proto file of the project fits them"},
        {DOUBT_BYTES, "Raft's messages: the run has too much traffic to read them by their field names"},
        {DOUBT_NODES,
         "Raft's messages: some cannot be attributed to a recorded node, as with a proxy or a test's own requests"},
        {DOUBT_GROUPS, "Raft's messages: the processes seem to run several Raft groups"},
        {DOUBT_ENTRIES, "only elections were checked: DRD could not read the entries or log positions in the messages"},
        {DOUBT_CONTRADICTION, "only elections were checked: a leader's messages contradict each other about its log"},
        {DOUBT_REPLIES,
         "only elections were checked: DRD could not pair the replies to AppendEntries with their requests"},
        {DOUBT_MEMBERS, "majorities: the votes that DRD read do not show the members; nodes may have joined later"},
        {DOUBT_HEARTBEATS,
         "some heartbeats were not checked: a follower accepted them, but was not seen to get their previous entry"},
        {DOUBT_FROM_ZERO,
         "index 0: the program counts its entries from 0, so each index here is 1 higher than its own"},
        {DOUBT_RESTART, "later messages: the nodes' process opened another port, as for a restart or the next test"},
    };
    unsigned doubts;
    doubts_load(s, &doubts);
    char *notes;
    size_t size;
    FILE *out = xopen_memstream(&notes, &size);
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (doubts & words[i].doubt)
            fprintf(out, "%s\n", words[i].text);
    }
    if (!(doubts & DOUBTS_OF_ALL))
        fputs("the nodes' own state: DRD read only their messages, by the field names of the Raft paper\n", out);
    fclose(out);
    return notes;
}
