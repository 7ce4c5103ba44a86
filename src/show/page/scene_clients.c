/* The client operations of a scene: those up to the conflict on its key, or else the last ones of the run. */
#include <drd/drd.h>
#include <stdlib.h>
#include <string.h>

#include "raft/conflict.h"
#include "page/scene.h"
#include "util/alloc.h"
#include "util/text.h"

#define AFTER_CONFLICT 10
#define TIME_STEP 100

const struct client_conflict *scene_conflict(const struct scene *s)
{
    const struct raft_model *m = s->verdict->model;
    if (!s->verdict->finding)
        return NULL;
    if (s->verdict->finding->conflict)
        return s->verdict->finding->conflict;

    for (size_t i = 0; i < m->findings; i++) {
        if (m->finding[i].conflict && m->finding[i].cluster == s->verdict->finding->cluster)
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

static void drop_oldest(struct scene_clients *c)
{
    size_t oldest = 0;
    while (c->item[oldest].side)
        oldest++;
    c->count--;
    memmove(&c->item[oldest], &c->item[oldest + 1], (c->count - oldest) * sizeof *c->item);
}

static void request_add(struct scene_walk *w, const struct raft_fact *f, uint8_t lane)
{
    struct scene_clients *c = &w->scene->clients;
    const struct client_conflict *conflict = scene_conflict(w->scene);
    const struct raft_message *m = f->message;
    unsigned side = 0;
    c->seen++;
    if (conflict) {
        side = (w->order == conflict->first.call) + 2 * (w->order == conflict->second.call);
        const bool is_other_key = strcmp(m->client.key, conflict->second.request.key) != 0;
        const bool is_late = w->order > conflict->second.answer;
        if (!side && (is_other_key || (is_late && c->late++ >= AFTER_CONFLICT)))
            return;
    }

    if (!c->item)
        c->item = xcalloc(SCENE_OPERATIONS, sizeof *c->item);
    if (c->count == SCENE_OPERATIONS)
        drop_oldest(c);
    c->item[c->count++] = (struct scene_operation){.request = m->client,
                                                   .from = time_next(c, f),
                                                   .entry = m->entries ? m->entry[0].digest : 0,
                                                   .process = f->process,
                                                   .sequence = f->sequence,
                                                   .lane = lane,
                                                   .side = (uint8_t)side};
}

static void result_add(struct scene_clients *c, const struct raft_fact *f, uint8_t lane)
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

void scene_clients_step(struct scene_walk *w, const struct raft_fact *f, uint8_t lane)
{
    struct scene_clients *c = &w->scene->clients;
    const struct raft_message *m = f->message;
    if (w->scene->lane[lane].node < 0)
        return;
    if (f->kind == RAFT_FACT_APPEND && f->entry.digest)
        entry_see(c, &f->entry);
    if (!m || m->type < RAFT_CLIENT_REQUEST || !*m->client.request)
        return;

    if (m->type == RAFT_CLIENT_REQUEST && f->kind == RAFT_FACT_RECEIVED && m->client.kind != CLIENT_OTHER)
        request_add(w, f, lane);
    else if (m->type == RAFT_CLIENT_RESULT && f->kind == RAFT_FACT_SENT)
        result_add(c, f, lane);
}
