/* Turns the interpreted messages into facts, as records for the run. */
#include "generic/generic_parts.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "generic/generic_opaque.h"
#include "sources/facts.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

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
    const bool has_log = !(w->g->doubts & DOUBTS_OF_LOGS) && !m->is_bare && !m->opaque_end;
    /* Only the reply shows that a node did not disregard a vote request. */
    const bool is_heard = m->pair && !m->pair->is_damaged ? m->pair->type != RAFT_OTHER : m->type != RAFT_REQUEST_VOTE;
    const bool is_received = s->passage == &m->received;
    out->may_disregard = is_received && m->type == RAFT_REQUEST_VOTE && m->pair && m->pair->is_disregard;
    if ((is_received && !is_heard && !out->may_disregard) || (m->type == RAFT_INSTALL_SNAPSHOT && !has_log))
        out->type = RAFT_OTHER;
    out->queued = out->type == RAFT_APPEND_ENTRIES; /* Concurrent calls leave a node in any order. */
    out->commit_only = out->queued && !has_log;
    if (out->commit_only && is_received && !m->opaque_end) /* The follower may act on it. */
        out->commit = (uint64_t)m->commit;
    if (!has_log)
        return;
    out->prev_index = (uint64_t)m->index;
    out->prev_term = (uint64_t)m->log_term;
    if (out->type == RAFT_APPEND_ENTRIES) {
        out->commit = (uint64_t)m->commit;
        entries_fill(w, s, out);
    }
}

static void reply_fill(const struct generic *g, const struct generic_message *m, bool is_sent, struct raft_message *out)
{
    const struct generic_message *request = m->pair;
    const bool is_snapshot = request->type == RAFT_INSTALL_SNAPSHOT;
    const bool is_part = is_snapshot && request->has & ~request->is_set & SAYS(DONE);
    out->success = m->is_success;
    out->asked = (uint64_t)request->term;
    /* The rules would take a follower's lower term for a mistake, but it may only have been filled in early. */
    if (m->is_disregard && (request->type == RAFT_REQUEST_VOTE || !is_sent))
        out->type = request->type + 1;
    if (request->type == RAFT_REQUEST_VOTE)
        return;
    if (g->doubts & DOUBTS_OF_LOGS || request->is_bare || is_part || m->opaque_end)
        out->type = RAFT_OTHER;
    else if (m->is_success)
        out->match = (uint64_t)request->index + (is_snapshot ? 0 : request->entries);
}

static void sighting_add(struct writer *w, const struct sighting *s)
{
    const struct generic_message *original = s->message;
    while (original->is_copy)
        original--;
    /* Each copy of a request has its own reply, but a reply has only one request. */
    const struct generic_message *m = original->is_reply ? original : s->message;
    if (!m->type)
        return;
    struct raft_message out = {m->type, 1 + (uint64_t)(original - w->g->message), .term = (uint64_t)MAX(0, m->term),
                               .pre_vote = m->is_pre_vote};
    const char *name = raft_type_name(m->is_reply && m->pair ? m->pair->type + 1 : m->type);
    text_copy(*name ? name : "message", out.name, sizeof out.name);
    text_copy(m->sent.node->id, out.from, sizeof out.from);
    text_copy(m->received.node->id, out.to, sizeof out.to);
    node_introduce(w, s);
    if (generic_is_request(m))
        request_fill(w, s, &out);
    else if (m->pair)
        reply_fill(w->g, m, s->passage == &m->sent, &out);
    if (m->opaque_end) {
        out.match = (uint64_t)m->opaque_end;
        out.asked = m->is_reply && !m->pair ? out.term : out.asked;
    }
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
    if (a->passage->order != b->passage->order)
        return a->passage->order < b->passage->order ? -1 : 1;
    if (a->message->parcel && b->message->parcel && a->passage == &a->message->received)
        return (a->message->parcel->end > b->message->parcel->end) -
               (a->message->parcel->end < b->message->parcel->end);
    return NUMBER_ORDER(a->message, b->message);
}

struct derived_record *generic_records(struct generic *g, size_t *records)
{
    struct writer w = {.g = g};
    struct sighting *all = xcalloc(3 * g->messages + 1, sizeof *all);
    struct map claimed = {0};
    size_t count = 0;
    EACH_MESSAGE (m, g) {
        if (!m->type)
            continue;
        if (m->opened.order && !map_get(&claimed, m->connection))
            all[count++] = (struct sighting){m, &m->opened};
        map_put(&claimed, m->connection, m);
        if (!m->is_copy)
            all[count++] = (struct sighting){m, &m->sent};
        if (m->received.order)
            all[count++] = (struct sighting){m, &m->received};
    }
    qsort(all, count, sizeof *all, by_event);
    for (size_t i = 0; i < count; i++) {
        if (all[i].passage->node)
            sighting_add(&w, &all[i]);
        else
            record_add(&w, &all[i], GENERIC_CLAIM, NULL, 0);
    }
    map_fini(&claimed);
    free(all);
    map_fini(&w.introduced);
    *records = w.records;
    return w.record;
}

void generic_records_free(struct derived_record *record, size_t records)
{
    for (size_t i = 0; i < records; i++) {
        if (record[i].channel == GENERIC_STATED)
            free((void *)record[i].data);
    }
    free(record);
}
