/* The operations that the nodes served. A long run keeps those up to the conflict, or else its last ones. */
#include <drd/drd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "raft/conflict.h"
#include "page/scene.h"
#include "util/alloc.h"
#include "util/text.h"

#define TIME_STEP 100

const struct client_conflict *scene_conflict(const struct scene *s)
{
    const struct raft_model *m = s->verdict->model;
    const struct raft_finding *f = scene_finding(s);
    if (!f)
        return NULL;
    if (f->conflict)
        return f->conflict;

    for (size_t i = 0; i < m->findings; i++) {
        if (m->finding[i].conflict && m->finding[i].cluster == f->cluster)
            return m->finding[i].conflict;
    }
    return NULL;
}

const char *scene_value_text(const struct scene *s, uint64_t value)
{
    const struct scene_clients *c = &s->clients;
    for (const struct scene_operation *op = c->item; op < c->item + c->count; op++) {
        if (op->request.value == value && *op->request.text)
            return op->request.text;
        if (op->result.value == value && *op->result.text)
            return op->result.text;
        if (op->request.expected == value && *op->request.expected_text)
            return op->request.expected_text;
    }
    return NULL;
}

static void value_name(const struct scene *s, uint64_t value, char *text, size_t size)
{
    const char *known = value && !*text ? scene_value_text(s, value) : NULL;
    if (known)
        text_copy(known, text, size);
}

void scene_name_values(const struct scene *s, struct client_conflict *conflict)
{
    struct client_operation *const all[] = {&conflict->first.request, &conflict->first.result,
                                            &conflict->second.request, &conflict->second.result};
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        value_name(s, all[i]->value, all[i]->text, sizeof all[i]->text);
        value_name(s, all[i]->expected, all[i]->expected_text, sizeof all[i]->expected_text);
    }
}

/* Times of events can be 2 ms early. The check used the order of the facts, so the chart must show that order. */
static uint64_t time_next(struct scene_clients *c, const struct raft_fact *f)
{
    c->time = f->time > c->time + TIME_STEP ? f->time : c->time + TIME_STEP;
    return c->time;
}

/* Drops the oldest operations until a quarter of the room is free. Those on `key` stay, unless that is NULL. */
static void room_make(struct scene_clients *c, const char *key)
{
    const size_t count = c->count;
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        const bool is_needed = c->item[i].side || (key && text_is(c->item[i].request.key, key));
        if (is_needed || c->count <= SCENE_OPERATIONS - SCENE_OPERATIONS / 4)
            c->item[kept++] = c->item[i];
        else
            c->count--;
    }
}

static void request_add(struct scene *s, const struct raft_observation *seen, int lane, uint64_t step)
{
    struct scene_clients *c = &s->clients;
    const struct client_conflict *conflict = scene_conflict(s);
    const struct raft_message *m = seen->fact->message;
    const uint64_t order = seen->model->facts;
    unsigned side = 0;
    if (conflict && order == conflict->first.call)
        side = 1;
    if (conflict && order == conflict->second.call)
        side = 2;

    c->seen++;
    if (c->count == SCENE_OPERATIONS) {
        if (conflict && order > MAX(conflict->first.call, conflict->second.call))
            return;
        if (conflict)
            room_make(c, conflict->second.request.key);
        room_make(c, NULL);
    }
    if (!c->item)
        c->item = xcalloc(SCENE_OPERATIONS, sizeof *c->item);
    c->item[c->count++] = (struct scene_operation){.request = m->client,
                                                   .from = time_next(c, seen->fact),
                                                   .entry = m->entries ? m->entry[0].digest : 0,
                                                   .step = step,
                                                   .lane = lane,
                                                   .side = side};
}

static void result_add(struct scene_clients *c, const struct raft_fact *f, int lane, uint64_t step)
{
    for (size_t i = c->count; i-- > 0;) {
        struct scene_operation *op = &c->item[i];
        if (op->lane != lane || strcmp(op->request.request, f->message->client.request) != 0)
            continue;
        if (op->is_answered)
            return;
        op->is_answered = true;
        op->is_done = f->message->success;
        op->result = f->message->client;
        op->index = f->message->match;
        op->step = step;
        op->to = time_next(c, f);
        return;
    }
}

/* A mark has only the digest of a value. The text of the write's log entry often contains the value itself. */
static void value_find(struct client_operation *write, const char *entry)
{
    const size_t length = strlen(entry);
    for (size_t first = 0; first < length; first++) {
        for (size_t count = 1; first + count <= length && count < sizeof write->text; count++) {
            if (drd_digest(entry + first, count) == write->value) {
                memcpy(write->text, entry + first, count);
                return;
            }
        }
    }
}

static void entry_see(struct scene_clients *c, const struct raft_entry *entry)
{
    for (size_t i = c->count; i-- > 0;) {
        struct scene_operation *op = &c->item[i];
        if (op->entry != entry->digest)
            continue;
        if (op->request.value && !*op->request.text)
            value_find(&op->request, entry->text);
        op->entry = 0;
    }
}

void scene_clients_see(struct scene *s, const struct raft_observation *seen, int lane, uint64_t step)
{
    struct scene_clients *c = &s->clients;
    const struct raft_fact *f = seen->fact;
    const struct raft_message *m = f->message;
    if (f->kind == RAFT_FACT_APPEND && f->entry.digest)
        entry_see(c, &f->entry);
    if (!m || m->type < RAFT_CLIENT_REQUEST || !*m->client.request)
        return;

    if (m->type == RAFT_CLIENT_REQUEST && f->kind == RAFT_FACT_RECEIVED && m->client.kind != CLIENT_OTHER)
        request_add(s, seen, lane, step);
    else if (m->type == RAFT_CLIENT_RESULT && f->kind == RAFT_FACT_SENT)
        result_add(c, f, lane, step);
}
