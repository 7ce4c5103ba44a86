/* Each server makes up the requests of its clients. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lawful.h"

/* The client of the oldest operation gives up. */
static void operation_add(struct server *s, struct operation o)
{
    s->operation[s->operations++ % OPERATIONS] = o;
}

static uint64_t request_number(const struct server *s)
{
    return now() * (SERVERS + 1) + s->id;
}

static void write_begin(struct server *s)
{
    char text[CONTENT];
    const uint64_t request = request_number(s), value = s->term * LOG_MOST + s->last;
    snprintf(text, sizeof text, "x=%" PRIu64, value);
    mark(s, DRD_MARK_PUT, request, value, drd_digest(text, strlen(text)), "x");
    leader_append(s, WIRE_COMMAND, text);
    operation_add(s, (struct operation){request, s->last, s->term, .server = s->id});
    if (takes(REPEAT_COMMAND, 15))
        leader_append(s, WIRE_COMMAND, text);
}

static void read_begin(struct server *s, uint64_t request, unsigned server)
{
    struct operation o = {request, s->commit, .server = server, .is_read = true};
    const bool knows_commit = s->log[s->commit].term == s->term;
    const bool has_lease = knows_commit && is_majority(s, servers_with(s->answered, now() - LEASE_MS));
    if (has_lease && takes(READ_BY_LEASE, 50)) {
        o.round = 0;
    } else if (knows_commit && takes(READ_INDEX, 80)) {
        o.round = now() + 1;
    } else {
        leader_append(s, WIRE_NOOP, "");
        o.index = s->last;
        o.term = s->term;
    }
    operation_add(s, o);
}

void clients_tick(struct server *s)
{
    const uint64_t request = request_number(s);
    if (s->role == DRD_LEADER && draw(2)) {
        write_begin(s);
    } else if (s->role == DRD_LEADER && draw(2)) {
        mark(s, DRD_MARK_READ, request, 0, 0, "x");
        read_begin(s, request, s->id);
    } else if (s->leader && takes(READ_AT_FOLLOWER, 10)) {
        struct message m = {.read.request = request};
        mark(s, DRD_MARK_READ, request, 0, 0, "x");
        operation_add(s, (struct operation){request, UINT64_MAX, .server = s->id, .is_read = true});
        server_send(s, s->leader, ASK_READ_INDEX, &m, sizeof m.read);
    }
}

void clients_receive(struct server *s, const struct message *m)
{
    if (m->head.type == ASK_READ_INDEX && s->role == DRD_LEADER)
        read_begin(s, m->read.request, (unsigned)m->head.from);
    for (size_t i = 0; m->head.type == TELL_READ_INDEX && i < OPERATIONS; i++) {
        if (s->operation[i].request == m->read.request)
            s->operation[i].index = m->read.index;
    }
}

static void answer(struct server *s, const struct operation *o)
{
    struct message m = {.read = {o->request, o->index}};
    if (o->server != s->id)
        server_send(s, o->server, TELL_READ_INDEX, &m, sizeof m.read);
    else if (o->is_read)
        mark(s, DRD_MARK_RESULT, o->request, s->applied, s->value > 1 ? s->value : 0, NULL);
    else
        mark(s, DRD_MARK_RESULT, o->request, o->index, 0, NULL);
}

void clients_answer(struct server *s)
{
    for (struct operation *o = s->operation; o < s->operation + OPERATIONS; o++) {
        if (o->round && s->role != DRD_LEADER)
            o->request = 0;
        if (o->round && is_majority(s, servers_with(s->answered, o->round)))
            o->round = 0;
        if (!o->request || o->round || o->index > s->applied)
            continue;
        if (!o->term || (o->index > s->base && s->log[o->index].term == o->term))
            answer(s, o);
        o->request = 0;
    }
}
