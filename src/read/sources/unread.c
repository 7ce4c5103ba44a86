#include "sources/unread.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "requests/latency.h"
#include "sources/plain_text.h"
#include "sources/walk.h"
#include "trace/msgpack.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"

#define PAIRS_MOST 4096 /* connections among more processes are not told apart */
#define SERVERS_MOST 4096
#define SENDERS_KEPT 1024 /* of the latest datagrams */

/* --- what bytes look like --- */

/* A record of a handshake, an alert or data, of SSL 3 to TLS 1.3 (RFC 8446, 5.1). */
static bool looks_tls(const uint8_t *bytes, size_t length)
{
    return length >= 3 && bytes[0] >= 0x14 && bytes[0] <= 0x17 && bytes[1] == 3 && bytes[2] <= 4;
}

/* Version 0x80 and a time of 64 bits, in base64 (github.com/fernet/spec). PySyncObj puts the length before it. */
static bool looks_fernet(const uint8_t *bytes, size_t length)
{
    return text_bytes_start(bytes, length, "gAAAAA") ||
           (length > 4 && text_bytes_start(bytes + 4, length - 4, "gAAAAA"));
}

static bool looks_http(const uint8_t *bytes, size_t length)
{
    static const char *const begin[] = {"GET /",    "POST /",   "PUT /",   "HEAD /",
                                        "DELETE /", "OPTIONS ", "PATCH /", "HTTP/1."};
    for (size_t i = 0; i < sizeof begin / sizeof *begin; i++) {
        if (text_bytes_start(bytes, length, begin[i]))
            return true;
    }
    return false;
}

static bool hints_at_raft(const uint8_t *bytes, size_t length)
{
    static const char *const words[] = {"raft",     "vote",      "append", "entries", "heartbeat", "elect", "leader",
                                        "replicat", "consensus", "peer",   "rpc",     "term",      NULL};
    char text[UNREAD_FIRST + 1] = "";
    memcpy(text, bytes, length < UNREAD_FIRST ? length : UNREAD_FIRST);
    text[strcspn(text, "\r\n")] = '\0';
    return text_mentions_any(text, words);
}

/* A map whose first key is a word, or an array that holds one near its beginning: many protocols put a byte for the
 * kind of the message, or its length, before that. */
static bool looks_msgpack(const uint8_t *bytes, size_t length)
{
    const uint8_t *end = bytes + length;
    for (size_t skip = 0; skip <= 5 && skip < length; skip++) {
        struct unpack outer, key;
        const uint8_t *p = unpack_next(bytes + skip, end, &outer);
        bool is_compound = p && (outer.type == UNPACK_MAP || outer.type == UNPACK_ARRAY) && outer.count;
        if (!is_compound || !unpack_next(p, end, &key) || key.type != UNPACK_STR || key.length < 2)
            continue;
        size_t printable = 0;
        while (printable < key.length && isprint(key.data[printable]))
            printable++;
        if (printable == key.length)
            return true;
    }
    return false;
}

static bool looks_text(const uint8_t *bytes, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if (!isprint(bytes[i]) && !isspace(bytes[i]))
            return false;
    }
    return length >= 4;
}

enum unread_look unread_look(const uint8_t *bytes, size_t length)
{
    if (looks_tls(bytes, length))
        return UNREAD_LOOKS_TLS;
    if (looks_fernet(bytes, length))
        return UNREAD_LOOKS_FERNET;
    if (text_bytes_start(bytes, length, "PRI * HTTP/2"))
        return UNREAD_LOOKS_HTTP2;
    if (looks_http(bytes, length))
        return hints_at_raft(bytes, length) ? UNREAD_LOOKS_HTTP : UNREAD_LOOKS_WEB;
    if (looks_msgpack(bytes, length))
        return UNREAD_LOOKS_MSGPACK;
    if (!looks_text(bytes, length))
        return UNREAD_LOOKS_UNKNOWN;
    return *bytes == '{' || *bytes == '[' ? UNREAD_LOOKS_JSON : UNREAD_LOOKS_TEXT;
}

/* --- who said it --- */

/* One direction of a connection. Who speaks may change, as a connection can be handed to a child. */
struct direction {
    uint8_t first[UNREAD_FIRST];
    size_t length;
    uint32_t speaker, hearer; /* the processes that sent and received last; 0: none was seen */
    uint64_t messages;        /* that passed between these two */
    bool understood;
    bool is_hidden;           /* the content of some received bytes is not known */
    struct unread_rest doubt; /* the first that was not read, until more was: then it was a greeting. `to` 0: none */
};

struct talk {
    struct direction by[2]; /* by the side that speaks */
};

struct listener {
    struct protocol_unread *unread;
    struct latencies *latencies; /* may be NULL */
    raft_fact_fn fact;
    void *context;
    size_t last;                      /* the pair that was looked for before */
    struct protocol_unread datagrams; /* They count only if no Raft is read: many servers gossip beside their Raft. */
    struct sender {
        uint64_t content;
        uint32_t process;
    } sender[SENDERS_KEPT];
};

static void on_fact(void *context, const struct raft_fact *fact)
{
    struct listener *l = context;
    const struct raft_message *m = fact->message;
    if (m && m->type != RAFT_NONE && m->type < RAFT_OTHER) {
        l->unread->understood = true;
        if (l->latencies)
            latencies_see_raft(l->latencies, fact->process, fact->sequence);
    }
    l->fact(l->context, fact);
}

static struct talk *talk_of(struct flow_connection *c)
{
    void **user = c ? walk_connection_user(c) : NULL;
    if (user && !*user)
        *user = xcalloc(1, sizeof(struct talk));
    return user ? *user : NULL;
}

static void server_add(struct protocol_unread *u, uint32_t process)
{
    if (u->servers < SERVERS_MOST && !unread_is_server(u, process))
        *ARRAY_ADD(u->server, u->servers) = process;
}

static void on_opened(void *context, struct flow_connection *c, struct flow_end *end)
{
    struct listener *l = context;
    (void)c;
    if (l->latencies)
        latencies_see_open(l->latencies, end);
    if (end->side == FLOW_ACCEPTED)
        server_add(l->unread, end->opened.process);
}

static struct unread_pair *pair_of(struct listener *l, struct protocol_unread *u, uint32_t from, uint32_t to,
                                   enum unread_look look)
{
    const struct unread_pair *last = l->last < u->pairs ? &u->pair[l->last] : NULL;
    if (last && last->from == from && last->to == to && last->look == look)
        return &u->pair[l->last];
    for (l->last = 0; l->last < u->pairs; l->last++) {
        struct unread_pair *pair = &u->pair[l->last];
        if (pair->from == from && pair->to == to && pair->look == look)
            return pair;
    }
    if (u->pairs == PAIRS_MOST)
        return NULL;
    struct unread_pair *pair = ARRAY_ADD(u->pair, u->pairs);
    *pair = (struct unread_pair){.from = from, .to = to, .look = look};
    return pair;
}

static void first_keep(struct direction *d, uint64_t offset, const uint8_t *data, size_t length)
{
    size_t room = UNREAD_FIRST - d->length;
    size_t take = length < room ? length : room;
    if (!data || offset != d->length || !take) /* the receiver gets what the sender gave: it is kept once */
        return;
    memcpy(d->first + d->length, data, take);
    d->length += take;
}

/* Whether an adapter will understand a direction is known after some bytes, or never: until the end it is counted
 * apart. */
static void direction_settle(struct listener *l, struct direction *d)
{
    struct unread_pair *pair = NULL;
    if (d->messages && !d->understood)
        pair = pair_of(l, l->unread, d->speaker, d->hearer, unread_look(d->first, d->length));
    if (pair)
        pair->messages += d->messages;
    d->messages = 0;
}

static void on_content(void *context, struct flow_end *end, enum flow_way way, uint64_t offset, const uint8_t *data,
                       size_t length, const struct flow_at *at)
{
    struct listener *l = context;
    struct talk *t = talk_of(end->connection);
    if (!t)
        return;
    if (l->latencies)
        latencies_see_content(l->latencies, end, way, offset, data, length, at);
    struct direction *d = &t->by[way == FLOW_SENT ? end->side : !end->side];
    first_keep(d, offset, data, length);
    d->is_hidden |= !data && way == FLOW_RECEIVED;
    l->unread->has_tls |= plain_text_is_hello(end, way, data, length);
    uint32_t *who = way == FLOW_SENT ? &d->speaker : &d->hearer;
    if (*who != at->process) {
        direction_settle(l, d);
        *who = at->process;
    }
    if (way == FLOW_SENT || !d->speaker || d->speaker == d->hearer)
        return;
    d->messages++;
}

static bool on_parcel(void *context, const struct flow_parcel *p)
{
    struct listener *l = context;
    if (p->channel || l->unread->understood)
        return false;
    const size_t length = MIN(p->data.length, UNREAD_FIRST);
    const uint64_t content = map_key(p->data.data, length);
    struct sender *sender = &l->sender[content % SENDERS_KEPT];
    if (p->way == FLOW_SENT)
        *sender = (struct sender){content, p->at.process};
    if (sender->content != content || sender->process == p->at.process)
        return true;

    struct unread_pair *pair =
        pair_of(l, &l->datagrams, sender->process, p->at.process, unread_look(p->data.data, length));
    if (pair)
        pair->messages++;
    if (p->addresses.local.length)
        server_add(&l->datagrams, p->at.process);
    return true;
}

static void datagrams_settle(struct listener *l)
{
    for (size_t i = 0; !l->unread->understood && i < l->datagrams.pairs; i++) {
        const struct unread_pair *d = &l->datagrams.pair[i];
        struct unread_pair *pair = pair_of(l, l->unread, d->from, d->to, d->look);
        if (pair)
            pair->messages += d->messages;
        if (unread_is_server(&l->datagrams, d->to))
            server_add(l->unread, d->to);
    }
    unread_fini(&l->datagrams);
}

static void rest_add(struct protocol_unread *u, const struct unread_rest *rest)
{
    for (size_t i = 0; i < u->rests; i++) {
        if (u->rest[i].from != rest->from || u->rest[i].to != rest->to)
            continue;
        if (rest->sequence < u->rest[i].sequence) /* of a connection that was closed later */
            u->rest[i].sequence = rest->sequence;
        return;
    }
    if (u->rests < PAIRS_MOST)
        *ARRAY_ADD(u->rest, u->rests) = *rest;
}

/* Bytes that no adapter took come as "data". */
static void on_message(void *context, struct flow_end *end, enum flow_way way, uint64_t end_offset, size_t length,
                       const char *name, const struct flow_at *at)
{
    struct talk *t = talk_of(end->connection);
    bool is_data = !strcmp(name, "data");
    (void)context;
    (void)end_offset;
    (void)length;
    if (!t)
        return;
    struct direction *d = &t->by[way == FLOW_SENT ? end->side : !end->side];
    const bool may_be_raft = t->by[0].understood || t->by[1].understood || d->is_hidden;
    if (!is_data) {
        d->understood = true;
        d->doubt.to = 0;
    } else if (way == FLOW_RECEIVED && d->speaker && !d->doubt.to && may_be_raft) {
        d->doubt = (struct unread_rest){d->speaker, at->process, at->sequence};
    }
}

static void on_frame(void *context, struct flow_end *end, enum flow_way way, const struct http2_frame *frame,
                     const struct flow_at *at)
{
    latencies_see_frame(((struct listener *)context)->latencies, end, way, frame, at);
}

static void on_closed(void *context, struct flow_end *end, const struct flow_at *at)
{
    latencies_see_close(((struct listener *)context)->latencies, end, at);
}

static void on_freed(void *context, struct flow_connection *c, void *user)
{
    struct listener *l = context;
    struct talk *t = user;
    if (l->latencies)
        latencies_see_free(l->latencies, c);
    if (!t)
        return;
    for (int i = 0; i < 2; i++) {
        direction_settle(l, &t->by[i]);
        if (t->by[i].doubt.to)
            rest_add(l->unread, &t->by[i].doubt);
    }
    free(t);
}

bool unread_is_server(const struct protocol_unread *u, uint32_t process)
{
    for (size_t i = 0; i < u->servers; i++) {
        if (u->server[i] == process)
            return true;
    }
    return false;
}

bool unread_heard_all(const struct protocol_unread *u, uint32_t process, uint64_t sequence)
{
    for (size_t i = 0; i < u->rests; i++) {
        if (u->rest[i].to == process && u->rest[i].sequence <= sequence)
            return false;
    }
    return true;
}

void unread_fini(struct protocol_unread *u)
{
    free(u->pair);
    free(u->server);
    free(u->rest);
    *u = (struct protocol_unread){0};
}

bool protocol_walk_unread(struct store *s, raft_fact_fn fn, void *context, struct protocol_unread *u,
                          struct latencies *latencies, struct drd_error *e)
{
    struct listener l = {.unread = u, .latencies = latencies, .fact = fn, .context = context};
    const struct walk_listener listener = {.context = &l,
                                           .fact = on_fact,
                                           .opened = on_opened,
                                           .content = on_content,
                                           .message = on_message,
                                           .frame = latencies ? on_frame : NULL,
                                           .closed = latencies ? on_closed : NULL,
                                           .freed = on_freed,
                                           .parcel = on_parcel,
                                           .hint = &u->hint};
    *u = (struct protocol_unread){0};
    bool good = protocol_walk_all(s, &listener, e);
    datagrams_settle(&l);
    if (!good)
        unread_fini(u);
    return good;
}
