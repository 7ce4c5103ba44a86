/* Adapter for marks: facts that a node states about itself (include/drd/drd.h). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "drd/drd.h"
#include "protocol/adapter.h"
#include "protocol/client.h"
#include "protocol/mark.h"
#include "protocol/mark_message.h"
#include "sources/probed.h"
#include "trace/message_mark.h"
#include "util/map.h"
#include "util/alloc.h"
#include "util/text.h"

static const struct {
    int mark;
    enum raft_fact_kind fact;
} kinds[] = {
    {DRD_MARK_TERM, RAFT_FACT_TERM}, {DRD_MARK_VOTE, RAFT_FACT_VOTE}, {DRD_MARK_ROLE, RAFT_FACT_ROLE},
    {DRD_MARK_APPEND, RAFT_FACT_APPEND}, {DRD_MARK_TRUNCATE, RAFT_FACT_TRUNCATE}, {DRD_MARK_COMMIT, RAFT_FACT_COMMIT},
    {DRD_MARK_APPLY, RAFT_FACT_APPLY}, {DRD_MARK_SNAPSHOT, RAFT_FACT_SNAPSHOT},
    {DRD_MARK_CONFIGURATION, RAFT_FACT_CONFIGURATION}, {DRD_MARK_TEXT, RAFT_FACT_TEXT},
};

static void mark_entry(struct raft_fact *fact, uint64_t a, uint64_t b, uint64_t c)
{
    fact->index = fact->entry.index = a;
    fact->term = fact->entry.term = b;
    fact->entry.digest = c;
    fact->entry.type = '?';
}

#define NAMES_MAX 65536

/* A node's id is its number, unless it stated a name with that number. */
static void node_name(const struct map *names, uint64_t number, char out[RAFT_NODE_NAME])
{
    const char *name = names->count ? map_get(names, number) : NULL;
    if (name)
        text_copy(name, out, RAFT_NODE_NAME);
    else
        text_number(number, out, RAFT_NODE_NAME);
}

static void mark_fill(const struct map *names, struct raft_fact *fact, uint64_t a, uint64_t b, uint64_t c)
{
    switch (fact->kind) {
    case RAFT_FACT_TERM:
        fact->term = a;
        break;
    case RAFT_FACT_VOTE:
        fact->term = a;
        if (b) /* 0: for nobody */
            node_name(names, b, fact->peer);
        break;
    case RAFT_FACT_ROLE:
        fact->term = a;
        fact->role = b <= 3 ? (int)b : 0;
        break;
    case RAFT_FACT_APPEND: case RAFT_FACT_APPLY: case RAFT_FACT_SNAPSHOT:
        mark_entry(fact, a, b, c);
        break;
    case RAFT_FACT_TEXT:
        break;
    default:
        fact->index = a;
        break;
    }
}

/* Whose mark it is. */
struct author {
    char self[RAFT_NODE_NAME]; /* "" unknown */
    uint32_t group;
};

static void mark_emit(struct walk *w, const struct flow_at *at, const struct author *by, struct raft_fact *fact)
{
    text_copy(by->self, fact->self, sizeof fact->self);
    fact->group = by->group;
    walk_fact(w, &adapter_mark, at, fact);
}

/* --- clients --- */

#define CONDITIONS_MAX 65536 /* that wait for their request; then all are forgotten */

static const struct client_mark {
    int mark;
    const char *name;
    enum client_kind kind; /* CLIENT_OTHER: it is a result */
    enum client_outcome outcome;
} client_marks[] = {
    {DRD_MARK_READ, "read", CLIENT_GET, CLIENT_DONE},
    {DRD_MARK_WRITE, "write", CLIENT_PUT, CLIENT_DONE},
    {DRD_MARK_PUT, "put", CLIENT_PUT, CLIENT_DONE},
    {DRD_MARK_DELETE, "delete", CLIENT_DELETE, CLIENT_DONE},
    {DRD_MARK_RESULT, "result", CLIENT_OTHER, CLIENT_DONE},
    {DRD_MARK_MISMATCH, "mismatch", CLIENT_OTHER, CLIENT_UNCHANGED},
    {DRD_MARK_REJECTED, "rejected", CLIENT_OTHER, CLIENT_REJECTED},
};

static const struct client_mark *client_mark_find(int64_t kind)
{
    for (size_t i = 0; i < sizeof client_marks / sizeof *client_marks; i++) {
        if (client_marks[i].mark == kind)
            return &client_marks[i];
    }
    return NULL;
}

static uint64_t condition_key(const struct flow_at *at, const struct author *by, uint64_t request)
{
    const uint64_t parts[] = {at->process, map_text_key(by->self), by->group, request};
    return map_key(parts, sizeof parts);
}

static void condition_keep(struct map *conditions, uint64_t key, uint64_t expected)
{
    if (conditions->count >= CONDITIONS_MAX)
        map_fini(conditions);
    map_put(conditions, key, (void *)(uintptr_t)(expected ? expected : CLIENT_VALUE_ABSENT));
}

/* `expected` is the condition that was marked for this request, if any. */
static void mark_client(struct walk *w, const struct flow_at *at, const struct client_mark *row, const uint64_t value[3],
                        const char *key, const struct author *by, uint64_t expected)
{
    bool is_result = row->kind == CLIENT_OTHER;
    struct raft_message m = {.type = is_result ? RAFT_CLIENT_RESULT : RAFT_CLIENT_REQUEST};
    struct raft_entry entry = {.digest = value[2], .type = '?'};
    struct raft_fact told = {.kind = is_result ? RAFT_FACT_SENT : RAFT_FACT_RECEIVED, .message = &m};
    m.client = (struct client_operation){.kind = row->kind, .outcome = row->outcome, .read = row->kind == CLIENT_GET};
    text_copy(row->name, m.name, sizeof m.name);
    snprintf(m.client.request, sizeof m.client.request, "%" PRIu32 ".%" PRIu64, at->process, value[0]);
    client_key_set(&m.client, key, strlen(key));

    if (is_result) {
        m.success = row->outcome != CLIENT_REJECTED;
        m.match = value[1];
        m.client.value = value[2];
    } else if (entry.digest) {
        entry_text(entry.text, sizeof entry.text, key, strlen(key));
        m.entry = &entry;
        m.entries = 1;
    }
    if (row->mark == DRD_MARK_PUT)
        m.client.value = value[1];
    if (row->kind == CLIENT_PUT || row->kind == CLIENT_DELETE)
        m.client.expected = expected;

    mark_emit(w, at, by, &told);
}

/* --- the state of a node --- */

static void mark_state(const struct map *names, struct walk *w, const struct flow_at *at, int64_t kind, const uint64_t value[3], const char *text,
                       size_t length, const struct author *by)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (kinds[i].mark != kind)
            continue;
        struct raft_fact fact = {.kind = kinds[i].fact, .text = *text ? text : NULL};
        mark_fill(names, &fact, value[0], value[1], value[2]);
        entry_text(fact.entry.text, sizeof fact.entry.text, text, length);
        entry_end(&fact.entry, text, length);
        mark_emit(w, at, by, &fact);
        return;
    }
}

/* The JVM's agent does not read the content of an entry that is applied. */
static void mark_delivery(struct walk *w, const struct flow_at *at, bool is_restored, const uint64_t value[3],
                          const struct author *by)
{
    struct raft_fact fact = {.kind = RAFT_FACT_APPLY, .text = "0", .is_delivered = true, .is_restored = is_restored};
    mark_entry(&fact, value[0], is_restored ? 0 : value[1], 0);
    mark_emit(w, at, by, &fact);
}

/* --- whose mark it is --- */

struct marks {
    struct map thread;     /* the number that each thread stated last, one more than it is */
    struct map group;      /* the group that each thread stated last, one more than it is */
    struct map conditions; /* the expected values of requests that are not marked yet */
    struct map nodes;      /* enum node_state of each node of a process and group */
    struct map names;      /* the text that each number was stated with, if any */
    struct mark_messages messages;
};

enum node_state { NODE_UNKNOWN, NODE_RUNNING, NODE_STOPPED };

/* Returns the previous state. */
static enum node_state node_state_set(struct marks *m, const struct flow_at *at, const struct author *by,
                                      enum node_state state)
{
    const uint64_t key = condition_key(at, by, 0);
    const enum node_state previous = (enum node_state)(uintptr_t)map_get(&m->nodes, key);
    map_put(&m->nodes, key, (void *)(uintptr_t)state);
    return previous;
}

static uint64_t thread_key(const struct flow_at *at)
{
    const uint32_t parts[] = {at->process, at->thread};
    return map_key(parts, sizeof parts);
}

static void thread_names(struct marks *m, const struct flow_at *at, uint64_t number)
{
    map_put(&m->thread, thread_key(at), (void *)(uintptr_t)(number + 1));
}

/* The node that the mark names, or else the node that its thread named. */
static struct author author_of(const struct marks *m, const struct flow_at *at, uint64_t number)
{
    struct author by = {.self = ""};
    uintptr_t stated = number ? number + 1 : (uintptr_t)map_get(&m->thread, thread_key(at));
    uintptr_t group = m->group.count ? (uintptr_t)map_get(&m->group, thread_key(at)) : 0;
    if (stated)
        node_name(&m->names, (uint64_t)stated - 1, by.self);
    if (group)
        by.group = (uint32_t)(group - 1);
    return by;
}

/* Each thread of a node states the node's number. So a repetition is a restart only after a stop, or if it names the node. */
static void mark_node(struct marks *m, struct walk *w, const struct flow_at *at, struct author *by,
                      const uint64_t value[3], bool names_node)
{
    const uint64_t number = value[0];
    struct raft_fact start = {.kind = RAFT_FACT_START, .text = "", .is_same_cluster = value[1] == DRD_SAME_CLUSTER};
    node_name(&m->names, number, by->self);
    thread_names(m, at, number);
    const enum node_state previous = node_state_set(m, at, by, NODE_RUNNING);
    if (previous == NODE_STOPPED || (previous == NODE_RUNNING && names_node))
        mark_emit(w, at, by, &start);
    if (!by->group) {
        walk_node(w, &adapter_mark, at, by->self);
        return;
    }
    struct raft_fact fact = {.kind = RAFT_FACT_NODE};
    text_copy(by->self, fact.peer, sizeof fact.peer);
    if ((value[2] & ~(uint64_t)MARK_HAS_MESSAGES) == DRD_ANY_QUORUM)
        fact.index = PROBED_DIALECT_STATED | 1u << PROBED_FLAG_custom_quorums;
    if (value[2] & MARK_HAS_MESSAGES) {
        fact.index |= PROBED_DIALECT_STATED | 1u << PROBED_FLAG_unchecked_messages;
        mark_messages_add_node(&m->messages, by->self);
    }
    mark_emit(w, at, by, &fact);
}

static void mark_message(struct marks *m, struct walk *w, const struct flow_at *at, const struct author *by,
                         bool is_sent, const char *text)
{
    struct raft_fact fact = {.kind = is_sent ? RAFT_FACT_SENT : RAFT_FACT_RECEIVED, .group = by->group};
    text_copy(by->self, fact.self, sizeof fact.self);
    if (mark_message_read(&m->messages, text, &fact))
        walk_fact(w, &adapter_mark, at, &fact);
}

static void *marks_create(void)
{
    return xcalloc(1, sizeof(struct marks));
}

static void marks_destroy(void *state)
{
    struct marks *m = state;
    if (m) {
        map_fini(&m->thread);
        map_fini(&m->group);
        map_fini(&m->conditions);
        map_fini(&m->nodes);
        map_free(&m->names);
        mark_messages_fini(&m->messages);
    }
    free(m);
}

static void mark(void *state, struct walk *w, const struct trace_event *event, const struct flow_at *at)
{
    char text[DRD_MARK_TEXT_MAX + 1] = "";
    struct trace_bytes words = event->field_bytes[4];
    int64_t kind = event->field[0] & DRD_MARK_KINDS;
    uint64_t number = (uint64_t)event->field[0] >> DRD_MARK_NODE_SHIFT & DRD_MARK_NODE_MOST;
    uint64_t value[3] = {(uint64_t)event->field[1], (uint64_t)event->field[2], (uint64_t)event->field[3]};
    size_t length = !words.data ? 0 : words.length < DRD_MARK_TEXT_MAX ? words.length : DRD_MARK_TEXT_MAX;
    if (length)
        memcpy(text, words.data, length);

    struct marks *marks = state;
    struct author by = author_of(marks, at, number);
    struct map *conditions = &marks->conditions;
    const struct client_mark *client = client_mark_find(kind);
    if (kind == DRD_MARK_NODE) {
        if (*text && marks->names.count < NAMES_MAX && !map_get(&marks->names, value[0]))
            map_put(&marks->names, value[0], xasprintf("%.*s", RAFT_NODE_NAME - 1, text));
        mark_node(marks, w, at, &by, value, number != 0);
    } else if (kind == DRD_MARK_STOP) {
        node_state_set(marks, at, &by, NODE_STOPPED);
        mark_emit(w, at, &by, &(struct raft_fact){.kind = RAFT_FACT_STOP});
    } else if (kind == DRD_MARK_GROUP) {
        map_put(&marks->group, thread_key(at), (void *)((uintptr_t)(uint32_t)value[0] + 1));
    } else if (kind == DRD_MARK_UNCHECKED) {
        const enum mark_unchecked extent = value[0] ? MARK_UNCHECKED_AT_ALL : MARK_UNCHECKED_FROM_HERE;
        struct raft_fact fact = {.kind = RAFT_FACT_TEXT, .index = extent, .text = text};
        mark_emit(w, at, &(struct author){.group = by.group}, &fact);
    } else if (kind == MARK_SENT || kind == MARK_RECEIVED) {
        mark_message(marks, w, at, &by, kind == MARK_SENT, text);
    } else if (kind == MARK_DELIVERED || kind == MARK_RESTORED) {
        mark_delivery(w, at, kind == MARK_RESTORED, value, &by);
    } else if (kind == DRD_MARK_EXPECT) {
        condition_keep(conditions, condition_key(at, &by, value[0]), value[1]);
    } else if (client) {
        uint64_t expected = conditions->count ? (uintptr_t)map_remove(conditions, condition_key(at, &by, value[0])) : 0;
        mark_client(w, at, client, value, text, &by, expected);
    } else {
        mark_state(&marks->names, w, at, kind, value, text, length, &by);
    }
}

const struct protocol_adapter adapter_mark = {.name = "mark", .create = marks_create, .destroy = marks_destroy, .mark = mark};
