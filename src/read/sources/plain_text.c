#include "sources/plain_text.h"

#include <stdlib.h>

#include "store/mask.h"
#include "generic/generic.h"
#include "util/alloc.h"
#include "util/search.h"

#define HOLDERS_MAX 4   /* processes that used one connection: a server may hand it to a child */
#define KEYS_TRIED 1024 /* from one event on; a handshake makes at most 4 keys */
#define KEYS_BEFORE 64  /* A sender makes a new key before the event that shows it. */

/* One call that sent or received. */
struct piece {
    uint64_t sequence, offset;
    uint32_t process, length;
    enum flow_side sender;
    enum flow_way way;
};

struct holder {
    struct tls_party *party;
    uint64_t first, latest; /* its events on the connection */
    bool has_accepted;
};

struct link {
    struct tls_stream stream[2]; /* by the side that sends */
    struct holder holder[HOLDERS_MAX];
    size_t holders;
    struct piece *piece;
    size_t pieces;
};

struct making {
    struct plain_text *out;
    const struct run *run;
    struct tls_party *party;
    bool has_text;
};

/* `stop` ends the reading early. */
static bool flow_read_all(struct store *s, const struct flow_handler *handler, const bool *stop, struct drd_error *e)
{
    struct flow *flow = flow_create(handler);
    struct timeline *t = timeline_open(s, e);
    struct trace_event event;
    int more = t ? 1 : -1;
    while (more > 0 && !(stop && *stop) && (more = timeline_next(t, &event, e)) > 0)
        flow_event(flow, &event);
    timeline_close(t);
    flow_destroy(flow);
    return more >= 0;
}

/* ---- whether a run has TLS ---- */

bool plain_text_is_hello(const struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length)
{
    const bool is_early_answer =
        end->side == FLOW_ACCEPTED && way == FLOW_SENT && end->offset[way] <= TLS_GREETING_MAX && data;
    return is_early_answer && tls_hello_find(data, length);
}

static void hello_note(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                       const struct flow_at *at)
{
    (void)at;
    *(bool *)context |= plain_text_is_hello(end, way, data, length);
}

bool plain_text_is_needed(struct store *s)
{
    char noted[2];
    bool is_seen = false;
    if (store_fact(s, PLAIN_TEXT_SEEN_FACT, noted, sizeof noted))
        return *noted == '1';
    flow_read_all(s, &(struct flow_handler){.context = &is_seen, .bytes = hello_note}, &is_seen, NULL);
    return is_seen;
}

/* ---- keys ---- */

static size_t keys_before(const struct tls_party *p, uint64_t sequence)
{
    return COUNT_BEFORE(i, p->keys, p->key[i].sequence < sequence);
}

/* Both ends have the keys of both directions. They make them during the handshake, or shortly before a key update. */
static const struct tls_key *key_candidate(void *context, size_t i)
{
    const struct link *l = context;
    for (size_t k = 0; k < 2 * l->holders; k++) {
        const struct holder *h = &l->holder[k % l->holders];
        size_t from = keys_before(h->party, h->first);
        if (k >= l->holders) {
            const size_t latest = keys_before(h->party, h->latest);
            from = latest > from + KEYS_TRIED + KEYS_BEFORE ? latest - KEYS_BEFORE : from + KEYS_TRIED;
        }
        const size_t left = from < h->party->keys ? h->party->keys - from : 0;
        const size_t count = left < KEYS_TRIED ? left : KEYS_TRIED;
        if (i < count)
            return &h->party->key[from + i];
        i -= count;
    }
    return NULL;
}

/* ---- connections ---- */

static void holder_note(struct making *m, struct link *l, const struct flow_end *end, const struct flow_at *at)
{
    const struct store_process *p = store_process_find(m->run->process, m->run->processes, at->process);
    if (!p)
        return;
    struct tls_party *party = &m->party[p - m->run->process];
    size_t i = 0;
    while (i < l->holders && l->holder[i].party != party)
        i++;
    if (i == HOLDERS_MAX)
        return;
    if (i == l->holders)
        l->holder[l->holders++] = (struct holder){party, .first = at->sequence};
    l->holder[i].latest = at->sequence;
    l->holder[i].has_accepted |= end->side == FLOW_ACCEPTED;
}

static bool is_foreign(const struct link *l)
{
    return l->stream[0].state == TLS_FOREIGN || l->stream[1].state == TLS_FOREIGN;
}

static void on_bytes(void *context, struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length,
                     const struct flow_at *at)
{
    if (!end->connection->user)
        end->connection->user = xcalloc(1, sizeof(struct link));
    struct link *l = end->connection->user;
    if (is_foreign(l))
        return;

    const enum flow_side sender = way == FLOW_SENT ? end->side : !end->side;
    const uint64_t offset = end->offset[way];
    holder_note(context, l, end, at);
    *ARRAY_ADD(l->piece, l->pieces) = (struct piece){at->sequence, offset, at->process, (uint32_t)length, sender, way};

    /* The receiver gets what the sender gave, so each byte is decrypted once. */
    struct tls_stream *s = &l->stream[sender];
    if (offset > s->fed || offset + length <= s->fed)
        return;
    const size_t known = s->fed - offset;
    tls_stream_feed(s, data ? data + known : NULL, length - known, key_candidate, l);
}

static uint32_t piece_unread(const struct link *l, const struct piece *p)
{
    const struct tls_stream *s = &l->stream[p->sender];
    const uint64_t end = p->offset + p->length;
    if (s->state != TLS_BROKEN || end <= s->readable)
        return 0;
    return s->readable > p->offset ? (uint32_t)(end - s->readable) : p->length;
}

static void records_add(struct making *m, struct link *l)
{
    struct plain_text *out = m->out;
    uint64_t told[2][2] = {{0}}; /* by sender and way. A send that failed is repeated, and its text is not. */
    for (size_t i = 0; i < l->pieces; i++) {
        const struct piece *p = &l->piece[i];
        const struct tls_stream *s = &l->stream[p->sender];
        const uint64_t from = told[p->sender][p->way];
        const uint64_t to = tls_stream_plain_at(s, p->offset + p->length);
        struct derived_record *r = ARRAY_ADD(out->record, out->records);
        *r = (struct derived_record){p->process, p->sequence, piece_unread(l, p), p->offset, NULL, 0};
        if (to > from) {
            r->data = s->plain.data + from;
            r->length = to - from;
            told[p->sender][p->way] = to;
        }
    }
    /* A direction is masked as a whole, because TLS may cut a secret in two. */
    for (int side = 0; side < 2; side++) {
        struct buffer *plain = &l->stream[side].plain;
        if (!plain->length)
            continue;
        mask_bytes(m->run->store, plain->data, plain->length);
        *ARRAY_ADD(out->text, out->texts) = plain->data;
        *plain = (struct buffer){0};
        m->has_text = true;
    }
}

/* A connection without application data keeps its bytes: they may be a handshake that failed. */
static void link_finish(struct making *m, const struct flow_connection *c, struct link *l)
{
    bool has_unread = false;
    bool has_failed = false;
    for (size_t i = 0; i < l->pieces; i++)
        has_unread |= l->piece[i].way == FLOW_RECEIVED && piece_unread(l, &l->piece[i]);
    for (size_t i = 0; i < l->holders; i++) {
        struct tls_party *party = l->holder[i].party;
        party->speaks |= c->end[FLOW_ACCEPTED] != NULL;
        party->has_outsider |= !c->paired;
        party->serves |= l->holder[i].has_accepted;
        party->has_unread |= has_unread && c->end[FLOW_ACCEPTED];
        has_failed |= party->has_failed;
    }
    if (l->stream[0].marks || l->stream[1].marks || (has_unread && has_failed))
        records_add(m, l);
}

static void on_freed(void *context, struct flow_connection *c)
{
    struct link *l = c->user;
    if (!l)
        return;
    if (!is_foreign(l) && l->stream[0].state != TLS_GREETING && l->stream[1].state != TLS_GREETING)
        link_finish(context, c, l);
    tls_stream_fini(&l->stream[0]);
    tls_stream_fini(&l->stream[1]);
    free(l->piece);
    free(l);
}

/* ---- the run ---- */

static int by_event(const void *left, const void *right)
{
    const struct derived_record *a = left;
    const struct derived_record *b = right;
    if (a->process != b->process)
        return a->process < b->process ? -1 : 1;
    if (a->sequence != b->sequence)
        return a->sequence < b->sequence ? -1 : 1;
    return NUMBER_ORDER(a->position, b->position);
}

bool plain_text_make(struct plain_text *out, const struct run *run, struct tls_party *party, struct drd_error *e)
{
    struct making m = {out, run, party, false};
    const struct flow_handler handler = {.context = &m, .bytes = on_bytes, .freed = on_freed};
    *out = (struct plain_text){0};
    for (size_t i = 0; i < run->processes; i++)
        party[i].has_unread = false;

    const bool is_read = flow_read_all(run->store, &handler, NULL, e);
    if (m.has_text)
        qsort(out->record, out->records, sizeof *out->record, by_event);
    else
        out->records = 0;
    return is_read;
}

bool plain_text_store(const struct plain_text *t, struct store *s, const char *problem, struct drd_error *e)
{
    const char *outdated = t->records ? "" : NULL; /* what was read from the encrypted bytes */
    const struct derived_result result = {
        .records = {{DERIVED_PLAIN_TEXT, t->record, t->records}, {.kind = t->records ? DERIVED_GENERIC : DERIVED_NONE}},
        .fact = {{PLAIN_TEXT_FACT, problem}, {"index_version", outdated}, {GENERIC_FACT, outdated}},
    };
    return derived_store(s, &result, e);
}

void plain_text_fini(struct plain_text *t)
{
    for (size_t i = 0; i < t->texts; i++)
        free(t->text[i]);
    free(t->text);
    free(t->record);
    *t = (struct plain_text){0};
}
