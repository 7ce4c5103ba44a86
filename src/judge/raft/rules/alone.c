/* T05 in a cluster of one server. Its own disk is the majority, so it must sync an entry before it answers the client.
 * No message between servers can show this. */
#include <string.h>

#include "raft/rules/families.h"

#define OPEN_WRITES 128 /* older requests are forgotten, and their results are not checked */

struct open_write {
    struct raft_witness at; /* how is RAFT_HOW_NONE: the place is free */
    char request[sizeof((struct client_operation *)0)->request];
    uint64_t first; /* the lowest index that its entry can have */
    bool is_logged; /* if it takes effect, it has an entry of its own */
};

struct lone_server {
    struct open_write write[OPEN_WRITES];
    size_t writes; /* so far */
};

static void request_received(struct step *s, struct each *all, const struct client_operation *request)
{
    struct lone_server *server = each_of(s, all, sizeof *server);
    struct open_write *w = &server->write[server->writes++ % OPEN_WRITES];
    *w = (struct open_write){
        .at = step_witness(s, RAFT_HOW_HEARD, true),
        .first = s->node->last + 1,
        .is_logged = request->kind == CLIENT_PUT && !request->once[0],
    };
    memcpy(w->request, request->request, sizeof w->request);
}

static struct open_write *write_find(struct lone_server *server, const char *request)
{
    for (size_t i = 0; server && i < OPEN_WRITES; i++) {
        struct open_write *w = &server->write[i];
        if (w->at.how != RAFT_HOW_NONE && strcmp(w->request, request) == 0)
            return w;
    }
    return NULL;
}

static bool is_synced(struct raft_node *n, uint64_t index)
{
    const struct raft_slot *slot = raft_node_slot(n, index);
    return index <= n->base || (slot && slot->durable);
}

/* If the result names no index, its entry is one of those appended since the request arrived. */
static void check_answer(struct step *s, const struct open_write *w, const struct raft_message *result)
{
    struct raft_node *n = s->node;
    uint64_t first = result->match ? result->match : w->first;
    uint64_t last = result->match || n->last < first ? first : n->last;
    if (is_synced(n, last))
        return;

    struct raft_break *b = break_add(s, RAFT_T05, RAFT_SPOILS_COMMIT, n->term, last, "client");
    if (!b)
        return;

    break_text(b, "answered", "{}, the only voter, answered a write before index {} was synced", say_subject(n->name),
               say_index(last));
    break_reason(b, &w->at, "receives the write");
    const struct raft_slot *slot = raft_node_slot(n, last);
    if (slot)
        break_reason(b, &slot->witness, "writes index {} to its log, without syncing it yet", say_index(last));

    bool has_entry = result->match || (w->is_logged && result->client.outcome == CLIENT_DONE);
    if (has_entry && !is_synced(n, first))
        return;
    b->harmless = true;
    break_likely(b, SIGHT_CLIENTS,
                 "the answer does not name its log index, so the entry may belong to another request");
}

/* The entry was synced, or was still there after a restart. */
static void heal(struct step *s)
{
    uint16_t node = (uint16_t)(s->node - s->model->node);
    for (size_t i = 0; i < s->model->breaks; i++) {
        struct raft_break *b = &s->model->rule_break[i];
        bool is_open = b->at.node == node && b->class == RAFT_T05 && b->healed.how == RAFT_HOW_NONE;
        if (!is_open || strcmp(b->peer, "client") != 0 || b->index != s->fact->entry.index)
            continue;
        if (s->fact->loaded || b->at.process == s->fact->process)
            b->healed = step_witness(s, RAFT_HOW_WRITTEN, true);
    }
}

static void before(struct step *s, void *state)
{
    const struct raft_fact *f = s->fact;
    const struct raft_message *m = f->message;
    if (f->kind == RAFT_FACT_APPEND && (f->durable || f->loaded))
        heal(s);
    if (!m || m->type < RAFT_CLIENT_REQUEST || m->client.read || !m->client.request[0] || !s->node->disk)
        return;

    if (f->kind == RAFT_FACT_RECEIVED && m->type == RAFT_CLIENT_REQUEST && node_is_alone(s->node))
        request_received(s, state, &m->client);
    if (f->kind != RAFT_FACT_SENT || m->type != RAFT_CLIENT_RESULT)
        return;

    struct open_write *w = write_find(each_at(state, (size_t)(s->node - s->model->node)), m->client.request);
    if (!w)
        return;
    if (m->success && node_is_alone(s->node))
        check_answer(s, w, m);
    w->at.how = RAFT_HOW_NONE;
}

const struct raft_rules rules_alone = {
    .size = sizeof(struct each),
    .each = sizeof(struct lone_server),
    .forgets = true,
    .before = before,
};
