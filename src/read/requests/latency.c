/* Pairs requests with their answers. Bytes count at the first end that shows them, so a request is timed from the
 * client's send if the client is recorded, and from the server's read otherwise. */
#include "requests/latency.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "formats/http.h"
#include "protocol/http2.h"
#include "requests/latency_kinds.h"
#include "util/alloc.h"
#include "util/units.h"

#define PAUSE (100 * MILLISECOND) /* Bytes that follow such a silence begin another message. */
#define AT_ONCE (20 * MILLISECOND)
#define CALLS_MOST 4096 /* of one connection of HTTP/2 */

/* A request that has no answer yet. */
struct pending {
    struct flow_at at; /* process 0: there is none, or it is not complete */
    uint64_t latest;   /* ns: the client's latest bytes */
    bool is_reply;     /* It followed at once on bytes that the server sent unasked. */
    struct latency_head head;
};

struct latency_talk {
    enum { TALK_TURNS, TALK_HTTP1, TALK_HTTP2, TALK_IGNORED } mode;
    uint32_t client, server;
    uint64_t seen[2];         /* bytes, by the enum flow_side that sent them */
    uint64_t latest, unasked; /* ns: the latest bytes; the latest that the server sent unasked */
    struct pending turn;
    struct map calls; /* struct pending, by stream */
    uint32_t last_stream;
};

/* A process that accepts connections. */
struct server {
    uint32_t process;
};

enum outcome { UNANSWERED, ANSWERED, FAILED };

static void address_of(const struct flow_end *end, char *out, size_t size)
{
    flow_address_text(end->side == FLOW_ACCEPTED ? &end->local : &end->peer, out, size);
}

static uint64_t address_key(const struct flow_end *end)
{
    char address[FLOW_ADDRESS_MAX];
    address_of(end, address, sizeof address);
    return map_text_key(address);
}

/* ---- finished requests ---- */

/* Returns the place for a request of this duration. NULL: the kind has enough longer ones. */
static struct latency_request *longest_insert(struct latency_kind *kind, uint64_t duration)
{
    size_t place = kind->kept;
    while (place && latency_duration(&kind->longest[place - 1]) < duration)
        place--;
    if (place == LATENCY_LONGEST)
        return NULL;
    kind->kept = MIN(kind->kept + 1, LATENCY_LONGEST);
    memmove(&kind->longest[place + 1], &kind->longest[place], (kind->kept - 1 - place) * sizeof *kind->longest);
    return &kind->longest[place];
}

/* When the server first answered this kind quickly. UINT64_MAX: it has not. */
static uint64_t warm_since(const struct latency_kind *kind, uint32_t server)
{
    for (size_t i = 0; i < MIN(kind->warms, LATENCY_SERVERS); i++) {
        if (kind->warm[i].server == server)
            return kind->warm[i].since;
    }
    return UINT64_MAX;
}

static void kind_count(struct latency_kind *kind, uint32_t server, enum outcome outcome, uint64_t from, uint64_t until)
{
    if (outcome == UNANSWERED) {
        kind->unanswered++;
        return;
    }
    latency_count(kind, until - from);
    kind->failed += outcome == FAILED;
    if (outcome == ANSWERED && until - from < PAUSE && warm_since(kind, server) == UINT64_MAX)
        kind->warm[kind->warms++ % LATENCY_SERVERS] = (struct latency_warm){server, until};
}

/* A server that hangs does not accept the connection. The address names it. */
static struct server *server_of(const struct latencies *all, const struct latency_talk *t, const struct flow_end *end)
{
    return t->server ? map_get(&all->servers, t->server) : map_get(&all->addresses, address_key(end));
}

static void request_end(struct latencies *all, const struct latency_talk *t, const struct flow_end *end,
                        const struct pending *p, enum outcome outcome, const struct flow_at *at)
{
    if (!p->at.process || p->is_reply || p->at.time >= all->until || t->client == t->server)
        return;
    const bool is_of_peer = t->client && map_get(&all->servers, t->client);
    struct latency_kind *kind = latency_kind_of(all, &p->head, is_of_peer);
    if (!kind)
        return;

    struct server *server = server_of(all, t, end);
    const uint32_t process = t->server || !server ? t->server : server->process;
    const uint64_t until = MAX(at->time ? at->time : all->end, p->at.time);
    /* The first bytes may have needed no answer, if later ones got an answer at once. */
    const bool answers_later = outcome != UNANSWERED && p->latest > p->at.time + PAUSE && until < p->latest + AT_ONCE;
    const uint64_t from = answers_later ? MIN(p->latest, until) : p->at.time;
    struct latency_request *r = longest_insert(kind, until - from);
    if (r) {
        *r = (struct latency_request){
            .client = t->client,
            .server = process,
            .from = from,
            .until = until,
            .at = outcome == UNANSWERED ? p->at : *at,
            .is_answered = outcome != UNANSWERED,
            .is_failed = outcome == FAILED,
            .is_warm = warm_since(kind, process) <= from,
            .earlier = kind->answered - kind->failed,
            .earlier_unanswered = kind->unanswered,
        };
        latency_quote(&p->head, kind->form, r->text);
        address_of(end, r->address, sizeof r->address);
    }
    kind_count(kind, process, outcome, from, until);
}

/* ---- connections ---- */

static struct latency_talk *talk_of(const struct latencies *all, const struct flow_end *end)
{
    return end->connection ? map_get(&all->talks, end->connection->id) : NULL;
}

static void server_add(struct latencies *all, uint32_t process)
{
    if (!map_get(&all->servers, process))
        map_put(&all->servers, process, xmemdup(&(struct server){.process = process}, sizeof(struct server)));
}

void latencies_see_open(struct latencies *all, const struct flow_end *end)
{
    struct latency_talk *t = talk_of(all, end);
    if (!t) {
        t = xcalloc(1, sizeof *t);
        map_put(&all->talks, end->connection->id, t);
    }
    *(end->side == FLOW_ACCEPTED ? &t->server : &t->client) = end->opened.process;
    if (end->connection->nameless || t->client == t->server) {
        t->mode = TALK_IGNORED;
    } else if (end->side == FLOW_ACCEPTED) {
        server_add(all, t->server);
        map_put(&all->addresses, address_key(end), map_get(&all->servers, t->server));
    }
}

/* Marks and probes report RPCs too, at other events. */
void latencies_see_raft(struct latencies *all, uint32_t process, uint64_t sequence)
{
    if (all->current && all->now.process == process && all->now.sequence == sequence)
        all->current->mode = TALK_IGNORED;
}

void latencies_see_close(struct latencies *all, const struct flow_end *end, const struct flow_at *at)
{
    struct latency_talk *t = talk_of(all, end);
    if (!t || t->mode == TALK_IGNORED)
        return;
    request_end(all, t, end, &t->turn, UNANSWERED, at);
    for (size_t i = 0; i < t->calls.capacity; i++) {
        if (t->calls.slot[i].value)
            request_end(all, t, end, t->calls.slot[i].value, UNANSWERED, at);
    }
    t->mode = TALK_IGNORED;
}

void latencies_see_free(struct latencies *all, const struct flow_connection *c)
{
    struct latency_talk *t = map_remove(&all->talks, c->id);
    if (t)
        map_free(&t->calls);
    free(t);
    all->current = NULL;
}

/* ---- protocols that take turns ---- */

static void see_request(struct latency_talk *t, const uint8_t *data, size_t length, const struct flow_at *at)
{
    struct pending *p = &t->turn;
    if (!p->at.process || (p->is_reply && at->time > p->latest + AT_ONCE)) {
        p->at = *at;
        p->is_reply = t->unasked && at->time < t->unasked + AT_ONCE;
        p->latest = at->time;
        p->head.length = 0;
    }
    if (data && (t->mode == TALK_HTTP1 || at->time < p->at.time + PAUSE)) {
        const size_t taken = MIN(length, LATENCY_HEAD - p->head.length);
        memcpy(p->head.bytes + p->head.length, data, taken);
        p->head.length += taken;
    }
    p->head.bytes[p->head.length] = '\0';
    p->latest = at->time;

    if (t->mode == TALK_TURNS && latency_is_http(&p->head))
        t->mode = TALK_HTTP1;
    if (t->mode == TALK_HTTP1) /* A slow upload is not the server's fault. */
        p->at = *at;
}

static void see_answer(struct latencies *all, struct latency_talk *t, const struct flow_end *end, const uint8_t *data,
                       size_t length, const struct flow_at *at)
{
    const int status = t->mode == TALK_HTTP1 ? http_status(data, length) : 0;
    if (status == 101)
        t->mode = TALK_IGNORED;
    if (status / 100 == 1)
        return;

    if (!t->turn.at.process && t->mode == TALK_TURNS && t->latest && at->time > t->latest + PAUSE)
        t->unasked = at->time;
    if (t->mode == TALK_TURNS || latency_is_http(&t->turn.head))
        request_end(all, t, end, &t->turn, status / 100 == 5 ? FAILED : ANSWERED, at);
    t->turn.at.process = 0;
}

/* A server asks whether its client is alive, also while a request waits. */
static bool is_keep_alive(enum flow_side sender, const uint8_t *data, size_t length)
{
    const char *line = sender == FLOW_ACCEPTED ? "PING\r\n" : "PONG\r\n";
    return data && length == strlen(line) && !memcmp(data, line, length);
}

void latencies_see_content(struct latencies *all, const struct flow_end *end, enum flow_way way, uint64_t offset,
                           const uint8_t *data, size_t length, const struct flow_at *at)
{
    struct latency_talk *t = all->current = talk_of(all, end);
    const enum flow_side sender = way == FLOW_SENT ? end->side : !end->side;
    all->now = *at;
    if (!t || t->mode == TALK_IGNORED || offset + length <= t->seen[sender])
        return;
    const bool ends_handshake = sender == FLOW_ACCEPTED && t->turn.at.process;
    if (t->mode == TALK_HTTP2 && !ends_handshake)
        return;

    const size_t known = t->seen[sender] > offset ? t->seen[sender] - offset : 0;
    t->seen[sender] = offset + length;
    if (is_keep_alive(sender, data, length))
        return;
    if (sender == FLOW_CONNECTED)
        see_request(t, data ? data + known : NULL, length - known, at);
    else
        see_answer(all, t, end, data ? data + known : NULL, length - known, at);
    t->latest = at->time;
}

/* ---- HTTP/2 ---- */

/* Each recorded end reports a frame. A call is timed once its request is complete, so a stream in both directions is
 * never timed. */
void latencies_see_frame(struct latencies *all, const struct flow_end *end, enum flow_way way,
                         const struct http2_frame *frame, const struct flow_at *at)
{
    struct latency_talk *t = talk_of(all, end);
    if (!t || t->mode == TALK_IGNORED)
        return;
    t->mode = TALK_HTTP2;

    const bool is_of_client = (way == FLOW_SENT) == (end->side == FLOW_CONNECTED);
    if (is_of_client && *frame->path && frame->stream > t->last_stream && t->calls.count < CALLS_MOST) {
        struct pending *call = xcalloc(1, sizeof *call);
        snprintf(call->head.bytes, sizeof call->head.bytes, "%s %s HTTP/2", frame->method, frame->path);
        call->head.length = strlen(call->head.bytes);
        map_put(&t->calls, t->last_stream = frame->stream, call);
    }

    struct pending *p = frame->stream ? map_get(&t->calls, frame->stream) : NULL;
    if (p && is_of_client && !frame->is_reset) {
        if (frame->is_last && !p->at.process)
            p->at = *at;
    } else if (p) { /* gRPC reports an error in one frame. */
        request_end(all, t, end, p,
                    frame->is_reset                    ? UNANSWERED
                    : frame->is_grpc && frame->is_last ? FAILED
                                                       : ANSWERED,
                    at);
        free(map_remove(&t->calls, frame->stream));
    }
}

void latencies_fini(struct latencies *all)
{
    for (size_t i = 0; i < all->kinds; i++)
        free(all->kind[i]);
    free((void *)all->kind);
    map_fini(&all->by_key);
    map_fini(&all->talks); /* The walk has freed its connections. */
    map_fini(&all->addresses);
    map_free(&all->servers);
    *all = (struct latencies){0};
}
