#include "sources/source_join.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "generic/generic.h"
#include "printed/state.h"
#include "sources/probed.h"
#include "sources/walk.h"
#include "store/derived.h"
#include "util/alloc.h"
#include "util/map.h"

#define VERSION 1 /* Raise it when the join changes: runs are then joined again. */

struct wire_node {
    struct wire_node *joined; /* towards the first node of its cluster */
    uint64_t number;
};

struct position {
    uint64_t term, index;
};

struct joined_process {
    uint32_t number;
    bool has[SOURCE_COUNT];
    char id[SOURCE_COUNT][RAFT_NODE_NAME];
    uint64_t cluster; /* 0: it has no messages */
    uint64_t sent_term;
    struct position acknowledged;
    struct position finished; /* what it had acknowledged when the next request came */
    uint64_t appended[SOURCE_COUNT], stated_term[SOURCE_COUNT];
};

/* What one source shows in the whole run. */
struct source_survey {
    bool has_nodes, has_log, has_commits, has_messages;
    bool is_shared; /* A process has several nodes, groups or lives. */
    bool is_late, has_other_terms;
    struct map term_starts; /* the lowest index of each term's entries */
};

struct survey {
    struct joined_process **process; /* in the order of their first facts */
    size_t processes;
    struct map by_number;
    struct map wire_nodes; /* by id */
    const char *wire_protocol;
    struct source_survey of[SOURCE_COUNT];
};

enum source source_of(const struct raft_fact *f)
{
    if (fact_is_probed(f))
        return SOURCE_PROBE;
    if (fact_is_printed(f))
        return SOURCE_LINES;
    if (text_is(f->protocol, "mark"))
        return SOURCE_MARKS;
    return text_is(f->protocol, "process") ? SOURCE_RECORDER : SOURCE_WIRE;
}

/* ---- the pass ---- */

static struct wire_node *cluster_of(struct survey *s, const char *id)
{
    struct wire_node *n = map_get(&s->wire_nodes, map_text_key(id));
    if (!n) {
        n = xmemdup(&(struct wire_node){.number = s->wire_nodes.count + 1}, sizeof *n);
        map_put(&s->wire_nodes, map_text_key(id), n);
    }
    while (n->joined)
        n = n->joined;
    return n;
}

static void entry_see(struct source_survey *source, const struct raft_entry *e)
{
    const uint64_t start = (uintptr_t)map_get(&source->term_starts, e->term);
    if (e->term && e->index && (!start || e->index < start))
        map_put(&source->term_starts, e->term, (void *)(uintptr_t)e->index);
}

static void message_see(struct survey *s, struct joined_process *p, const struct raft_fact *f)
{
    const struct raft_message *m = f->message;
    s->wire_protocol = f->protocol;
    if (*m->from && *m->to && cluster_of(s, m->from) != cluster_of(s, m->to))
        cluster_of(s, m->from)->joined = cluster_of(s, m->to);
    if (f->kind == RAFT_FACT_RECEIVED) {
        if (m->type == RAFT_APPEND_ENTRIES)
            p->finished = p->acknowledged;
        return;
    }

    if (!*p->id[SOURCE_WIRE])
        text_copy(m->from, p->id[SOURCE_WIRE], RAFT_NODE_NAME);
    if (!m->pre_vote && (m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_REQUEST_VOTE || m->success))
        p->sent_term = MAX(p->sent_term, m->term);
    if (m->type == RAFT_APPEND_ENTRIES_RESULT && m->success && !m->commit_only)
        p->acknowledged = (struct position){m->term, m->match};
    for (size_t i = 0; m->type == RAFT_APPEND_ENTRIES && i < m->entries; i++)
        entry_see(&s->of[SOURCE_WIRE], &m->entry[i]);
}

/* A sample may follow the reply, as at the end of a handler. It is late if the node has gone on to other requests. */
static bool is_late(const struct joined_process *p, const struct raft_fact *f)
{
    if (f->kind == RAFT_FACT_TERM)
        return f->term < p->sent_term && f->term > p->stated_term[source_of(f)];
    const bool is_acknowledged = f->entry.term == p->finished.term && f->entry.index <= p->finished.index;
    return f->is_unordered ||
           (f->kind == RAFT_FACT_APPEND && is_acknowledged && f->entry.index > p->appended[source_of(f)]);
}

static void state_see(struct survey *s, struct joined_process *p, const struct raft_fact *f)
{
    const enum source from = source_of(f);
    struct source_survey *source = &s->of[from];
    source->is_late |= is_late(p, f);
    source->has_log |= f->kind == RAFT_FACT_APPEND;
    source->has_commits |= f->kind == RAFT_FACT_COMMIT || f->kind == RAFT_FACT_APPLY;
    if (f->kind == RAFT_FACT_APPEND || f->kind == RAFT_FACT_APPLY)
        entry_see(source, &f->entry);
    if (f->kind == RAFT_FACT_APPEND)
        p->appended[from] = MAX(p->appended[from], f->entry.index);
    if (f->kind == RAFT_FACT_TERM)
        p->stated_term[from] = f->term;
}

static void fact_see(void *survey, const struct raft_fact *f)
{
    struct survey *s = survey;
    const enum source from = source_of(f);
    if (from == SOURCE_RECORDER || f->kind == RAFT_FACT_TEXT)
        return;
    struct joined_process *p = map_get(&s->by_number, f->process);
    if (!p) {
        p = xmemdup(&(struct joined_process){.number = f->process}, sizeof *p);
        *ARRAY_ADD(s->process, s->processes) = p;
        map_put(&s->by_number, f->process, p);
    }

    struct source_survey *source = &s->of[from];
    const char *id = f->kind == RAFT_FACT_NODE || from != SOURCE_WIRE ? f->self : "";
    const bool has_other_id = *id && *p->id[from] && !text_is(id, p->id[from]);
    const bool is_next_life = f->kind == RAFT_FACT_START && p->has[from];
    source->is_shared |= has_other_id || is_next_life || f->group || f->inside;
    source->has_messages |= fact_is_raft_message(f);
    source->has_nodes = p->has[from] = true;
    if (*id)
        text_copy(id, p->id[from], RAFT_NODE_NAME);
    if (from != SOURCE_WIRE)
        state_see(s, p, f);
    else if (fact_is_raft_message(f))
        message_see(s, p, f);
}

/* ---- the result ---- */

/* Probes and marks lead to the statement that made a change, so they come before printed lines if they show the log. */
static enum source state_choose(const struct survey *s)
{
    const bool has_printed_log = s->of[SOURCE_LINES].has_log;
    if (s->of[SOURCE_PROBE].has_nodes && (s->of[SOURCE_PROBE].has_log || !has_printed_log))
        return SOURCE_PROBE;
    if (s->of[SOURCE_MARKS].has_nodes && (s->of[SOURCE_MARKS].has_log || !has_printed_log))
        return SOURCE_MARKS;
    return s->of[SOURCE_LINES].has_nodes ? SOURCE_LINES : SOURCE_WIRE;
}

/* A life that ended before its first message is the node that had its id last, or has it next. */
static void silent_life_match(struct survey *s, size_t place, enum source state)
{
    struct joined_process *p = s->process[place];
    const struct joined_process *same = NULL;
    for (size_t i = 0; i < s->processes && !(same && i > place); i++) {
        const struct joined_process *other = s->process[i];
        if (other->cluster && *p->id[state] && text_is(other->id[state], p->id[state]))
            same = other;
    }
    text_copy(same ? same->id[SOURCE_WIRE] : p->id[state], p->id[SOURCE_WIRE], RAFT_NODE_NAME);
    p->cluster = same ? same->cluster : 0;
}

/* Whether each id of `from` has only one id of `to` in its cluster. */
static bool ids_correspond(const struct survey *s, enum source from, enum source to)
{
    struct map first = {0};
    bool is_unique = true;
    for (size_t i = 0; is_unique && i < s->processes; i++) {
        struct joined_process *p = s->process[i];
        const uint64_t key = map_pair_key(from == SOURCE_WIRE ? 0 : p->cluster, map_text_key(p->id[from]));
        if (!*p->id[from] || !*p->id[to])
            continue;
        is_unique = !map_get(&first, key) || text_is(map_get(&first, key), p->id[to]);
        map_put(&first, key, p->id[to]);
    }
    map_fini(&first);
    return is_unique;
}

static bool nodes_match(struct survey *s, enum source state)
{
    bool has_pair = false;
    for (size_t i = 0; i < s->processes; i++) {
        struct joined_process *p = s->process[i];
        p->cluster = *p->id[SOURCE_WIRE] ? cluster_of(s, p->id[SOURCE_WIRE])->number : 0;
        has_pair |= p->cluster && p->has[state];
    }
    if (!has_pair || s->of[state].is_shared || s->of[SOURCE_WIRE].is_shared)
        return false;
    for (size_t i = 0; i < s->processes; i++) {
        if (!s->process[i]->cluster && s->process[i]->has[state])
            silent_life_match(s, i, state);
    }
    return ids_correspond(s, state, SOURCE_WIRE) && ids_correspond(s, SOURCE_WIRE, state);
}

/* A bug moves the start of some terms. Another way to count moves them all. */
static bool entries_match(const struct source_survey *state, const struct source_survey *wire)
{
    size_t common = 0, equal = 0;
    for (size_t i = 0; i < state->term_starts.capacity; i++) {
        const struct map_slot *own = &state->term_starts.slot[i];
        const void *sent = own->value ? map_get(&wire->term_starts, own->key) : NULL;
        common += sent != NULL;
        equal += sent && sent == own->value;
    }
    return common ? 2 * equal >= common : !state->has_commits;
}

static struct join_result result_of(struct survey *s)
{
    const enum source from = state_choose(s);
    const struct source_survey *state = &s->of[from];
    const bool needs_none = from == SOURCE_MARKS && !protocol_is_generic(s->wire_protocol);
    const bool stands_alone = needs_none || state->has_messages || state->has_other_terms;
    if (from == SOURCE_WIRE || !s->wire_protocol || stands_alone)
        return (struct join_result){JOIN_APART, from};

    const bool has_same_nodes = nodes_match(s, from);
    const bool has_same_entries = has_same_nodes && entries_match(state, &s->of[SOURCE_WIRE]);
    if (has_same_entries && !state->is_late)
        return (struct join_result){JOIN_FULL, from};
    if (from != SOURCE_LINES)
        return (struct join_result){JOIN_APART, from};
    if (!state->has_log) /* The messages say more. */
        return (struct join_result){JOIN_APART, SOURCE_WIRE};
    if (has_same_entries)
        return (struct join_result){JOIN_LATE, from};
    return (struct join_result){has_same_nodes ? JOIN_SHOWN : JOIN_APART, from};
}

static void result_store(struct survey *s, struct store *run, uint64_t digest)
{
    const struct join_result result = result_of(s);
    struct join_row *row = xcalloc(s->processes + 1, sizeof *row);
    struct derived_record *record = xcalloc(s->processes + 1, sizeof *record);
    size_t count = 0;
    for (size_t i = 0; result.state != SOURCE_WIRE && i < s->processes; i++) {
        const struct joined_process *p = s->process[i];
        if (!p->has[result.state])
            continue;
        text_copy(p->id[result.state], row[i].state_id, sizeof row->state_id);
        text_copy(p->id[SOURCE_WIRE], row[i].wire_id, sizeof row->wire_id);
        text_copy(s->wire_protocol ?: "", row[i].wire_protocol, sizeof row->wire_protocol);
        record[count++] = (struct derived_record){p->number, .channel = s->of[result.state].has_log,
                                                  .position = p->cluster, (const uint8_t *)&row[i], sizeof *row};
    }
    char *text = xasprintf("%d %" PRIx64 " %d %d", VERSION, digest, result.mode, result.state);
    const struct derived_result stored = {.records = {{DERIVED_JOIN, record, count}}, .fact = {{JOIN_FACT, text}}};
    derived_store(run, &stored, NULL);
    free(text);
    free(record);
    free(row);
}

void join_derive(struct store *run, uint64_t digest)
{
    struct survey s = {.of[SOURCE_LINES].has_other_terms = state_summary_load(run).has_term_zero};
    if (protocol_walk_all(run, &(struct walk_listener){&s, fact_see, .wants_all_sources = true}, NULL))
        result_store(&s, run, digest);
    for (size_t i = 0; i < SOURCE_COUNT; i++)
        map_fini(&s.of[i].term_starts);
    map_free(&s.wire_nodes);
    map_free(&s.by_number);
    free(s.process);
}

struct join_result join_result_load(struct store *s, uint64_t digest)
{
    char text[TEXT_MAX] = "";
    unsigned version, mode, state;
    uint64_t stored;
    store_fact(s, JOIN_FACT, text, sizeof text);
    const bool is_read = sscanf(text, "%u %" SCNx64 " %u %u", &version, &stored, &mode, &state) == 4;
    const bool is_current = is_read && version == VERSION && stored == digest;
    if (!is_current || mode > JOIN_FULL || state > SOURCE_LINES)
        return (struct join_result){JOIN_UNTRIED, SOURCE_WIRE};
    return (struct join_result){mode, state};
}
