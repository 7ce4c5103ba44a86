#include "protocol/http2.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <nghttp2/nghttp2.h>

#include "formats/inflated.h"
#include "util/map.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/text.h"

#define PREFACE "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
#define STREAMS_MAX 4096                /* of a direction, that have not ended */
#define HELD_MAX (2u * WAY_MESSAGE_MAX) /* bytes of incomplete messages, of all streams of a direction */
#define HEADER_TABLE_MAX 65536

enum { HEAD = 9, GRPC_HEAD = 5 };
enum frame_type {
    DATA,
    HEADERS,
    PRIORITY,
    RST_STREAM,
    SETTINGS,
    PUSH_PROMISE,
    PING,
    GOAWAY,
    WINDOW_UPDATE,
    CONTINUATION,
    TYPES
};
enum { END_STREAM = 1, END_HEADERS = 4, PADDED = 8, HAS_PRIORITY = 32 };

static const char *const names[TYPES] = {"DATA",         "HEADERS", "PRIORITY", "RST_STREAM",    "SETTINGS",
                                         "PUSH_PROMISE", "PING",    "GOAWAY",   "WINDOW_UPDATE", "CONTINUATION"};

/* What one direction says on one stream. */
struct stream {
    struct http2_call call; /* of the direction that asks */
    char method[8], path[128];
    bool grpc;
    uint8_t *held; /* of the message that is not complete */
    size_t length, capacity;
    uint64_t skip; /* bytes of a message that is too long */
};

/* way->memory */
struct direction {
    nghttp2_hd_inflater *inflater;
    struct map streams; /* by number */
    size_t held;
};

struct head {
    uint32_t length, stream;
    uint8_t type, flags;
};

static struct head head_read(const uint8_t *p)
{
    return (struct head){(uint32_t)be_number(p, 3), be32(p + 5) & 0x7fffffff, p[3], p[4]};
}

/* --- whose connection is it, and where does a frame end --- */

/* Who opens the connection sends the preface, the other end its settings. */
static int probe(const uint8_t *bytes, size_t length)
{
    size_t preface = strlen(PREFACE);
    if (!memcmp(bytes, PREFACE, length < preface ? length : preface))
        return length < preface ? -1 : 1;
    static const uint8_t settings[HEAD] = {0, 0, 0, SETTINGS};
    for (size_t i = 0; i < HEAD && i < length; i++)
        if (i == 2 ? bytes[i] % 6 : bytes[i] != settings[i])
            return 0;
    return length < HEAD ? -1 : 1;
}

/* The preface is like nothing else. Settings are looked for only where the other end has sent it. */
static int begins(const uint8_t *bytes, size_t length, bool other)
{
    return *bytes == 'P' || other ? probe(bytes, length) : 0;
}

static size_t frame(struct way *way, const uint8_t *bytes, size_t length)
{
    if (!way->messages && *bytes == 'P')
        return strlen(PREFACE);
    return length < HEAD ? 0 : HEAD + head_read(bytes).length;
}

/* --- streams --- */

static void stream_free(struct direction *d, struct stream *s)
{
    if (s)
        d->held -= s->capacity;
    if (s) {
        free(s->held);
        free(s->call.memory);
    }
    free(s);
}

static void streams_drop(struct direction *d)
{
    for (size_t i = 0; i < d->streams.capacity; i++)
        stream_free(d, d->streams.slot[i].value);
    map_fini(&d->streams);
    d->streams = (struct map){NULL, 0, 0};
}

static void forget(void *memory)
{
    struct direction *d = memory;
    streams_drop(d);
    nghttp2_hd_inflate_del(d->inflater);
    free(d);
}

static struct direction *direction_of(struct way *way)
{
    if (way->memory)
        return way->memory;
    struct direction *d = xcalloc(1, sizeof *d);
    if (nghttp2_hd_inflate_new(&d->inflater))
        out_of_memory(0);
    nghttp2_hd_inflate_change_table_size(d->inflater,
                                         HEADER_TABLE_MAX); /* what the other end allows is not looked at */
    return way->memory = d;
}

static struct stream *stream_of(struct direction *d, uint32_t number)
{
    struct stream *s = map_get(&d->streams, number);
    if (s)
        return s;
    if (d->streams.count >= STREAMS_MAX) /* whose ends were not seen */
        streams_drop(d);
    s = xcalloc(1, sizeof *s);
    s->call.stream = number;
    map_put(&d->streams, number, s);
    return s;
}

static struct direction *back_of(const struct way *way)
{
    return way->other && way->other->adapter == &adapter_http2 ? way->other->memory : NULL;
}

static void stream_end(struct way *way, uint32_t number)
{
    struct direction *d = way->memory, *back = back_of(way);
    stream_free(d, map_remove(&d->streams, number));
    if (back)
        stream_free(back, map_remove(&back->streams, number));
}

/* The stream whose headers named the path. NULL: they were not seen. */
static struct stream *asked_by(struct way *way, struct stream *s, uint32_t number)
{
    struct direction *back = back_of(way);
    if (*s->path)
        return s;
    struct stream *asked = back ? map_get(&back->streams, number) : NULL;
    return asked && *asked->path ? asked : NULL;
}

/* --- headers --- */

static void header(struct stream *s, const nghttp2_nv *nv)
{
    if (nv->namelen == 5 && !memcmp(nv->name, ":path", 5))
        snprintf(s->path, sizeof s->path, "%.*s", (int)(nv->valuelen < sizeof s->path ? nv->valuelen : sizeof s->path),
                 nv->value);
    if (nv->namelen == 7 && !memcmp(nv->name, ":method", 7) && nv->valuelen < sizeof s->method)
        *(char *)mempcpy(s->method, nv->value, nv->valuelen) = '\0';
    if (nv->namelen == 12 && !memcmp(nv->name, "content-type", 12))
        s->grpc = nv->valuelen >= 16 && !memcmp(nv->value, "application/grpc", 16);
}

/* The table that headers refer to is that of the direction: one block that is not understood ends all. */
static bool headers(struct direction *d, struct stream *s, const uint8_t *block, size_t length, bool last)
{
    for (;;) {
        nghttp2_nv nv;
        int flags = 0;
        ssize_t used = nghttp2_hd_inflate_hd2(d->inflater, &nv, &flags, block, length, last);
        if (used < 0)
            return false;
        block += used;
        length -= (size_t)used;
        if (flags & NGHTTP2_HD_INFLATE_EMIT)
            header(s, &nv);
        if (flags & NGHTTP2_HD_INFLATE_FINAL)
            return nghttp2_hd_inflate_end_headers(d->inflater) == 0;
        if (!(flags & NGHTTP2_HD_INFLATE_EMIT) && !length)
            return true;
    }
}

/* --- messages of gRPC: {u8 compressed, u32 length, big endian} and content, across frames --- */

struct body {
    struct walk *walk;
    struct way *way;
    struct stream *stream, *asked;
    const struct flow_at *at;
    char *name;
};

/* False: its compression is neither gzip nor deflate. */
static bool message_whole(struct body *b, const uint8_t *bytes, size_t length)
{
    const bool is_compressed = bytes[0];
    struct inflated plain = {0};
    bytes += GRPC_HEAD;
    length -= GRPC_HEAD;
    if (is_compressed) {
        inflated_add(&plain, bytes, length);
        bytes = plain.data;
        length = plain.length;
    }

    struct http2_call *call = &b->asked->call;
    call->path = b->asked->path;
    call->answer = b->asked != b->stream;
    const bool is_readable = !is_compressed || plain.done;
    if (is_readable && !walk_call(b->walk, b->way, call, bytes, length, b->at, b->name))
        snprintf(b->name, 32, "%.31s", text_base_name(call->path));
    inflated_fini(&plain);
    return is_readable;
}

static bool hold(struct direction *d, struct stream *s, const uint8_t *bytes, size_t length)
{
    if (s->length + length > s->capacity) {
        size_t capacity = 2 * (s->length + length), more = capacity - s->capacity;
        if (more > HELD_MAX - d->held)
            return false;
        s->held = xrealloc(s->held, capacity);
        s->capacity = capacity;
        d->held += more;
    }
    memcpy(s->held + s->length, bytes, length);
    s->length += length;
    return true;
}

static size_t message_length(const uint8_t *p)
{
    return GRPC_HEAD + (size_t)be32(p + 1);
}

/* False: there is no room for what is incomplete, or a message cannot be decompressed. */
static bool body_add(struct body *b, const uint8_t *bytes, size_t length)
{
    struct stream *s = b->stream;
    while (length) {
        size_t passed = s->skip < length ? (size_t)s->skip : length;
        s->skip -= passed;
        bytes += passed;
        length -= passed;
        if (!length)
            return true;
        size_t whole = s->length >= GRPC_HEAD              ? message_length(s->held)
                       : !s->length && length >= GRPC_HEAD ? message_length(bytes)
                                                           : GRPC_HEAD;
        if (!s->length && length >= GRPC_HEAD && whole <= length) { /* most often all of it is in one frame */
            if (!message_whole(b, bytes, whole))
                return false;
            bytes += whole;
            length -= whole;
            continue;
        }
        if (whole > WAY_MESSAGE_MAX) {
            s->skip = whole - s->length;
            s->length = 0;
            continue;
        }
        size_t take = whole - s->length < length ? whole - s->length : length;
        if (!hold(b->way->memory, s, bytes, take))
            return false;
        bytes += take;
        length -= take;
        if (s->length < GRPC_HEAD || s->length < message_length(s->held))
            continue;
        if (!message_whole(b, s->held, s->length))
            return false;
        s->length = 0;
    }
    return true;
}

/* --- frames --- */

/* What stands between padding and, in front of headers, a priority. */
static bool payload(const struct head *h, const uint8_t **p, size_t *length)
{
    size_t before = 0, behind = 0;
    if (h->flags & PADDED) {
        if (!*length)
            return false;
        before = 1;
        behind = **p;
    }
    before += h->type == HEADERS && h->flags & HAS_PRIORITY ? 5 : 0;
    if (before + behind > *length)
        return false;
    *p += before;
    *length -= before + behind;
    return true;
}

static bool message(void *state, struct walk *w, struct way *way, const uint8_t *bytes, size_t length, size_t whole,
                    const struct flow_at *at, char name[32])
{
    struct direction *d = direction_of(way);
    (void)state;
    if (length < whole) /* longer than 16 MiB: no frame is */
        return false;
    if (!way->messages && *bytes == 'P') {
        snprintf(name, 32, "preface");
        return true;
    }
    struct head h = head_read(bytes);
    const uint8_t *p = bytes + HEAD;
    length -= HEAD;
    snprintf(name, 32, "%s", h.type < TYPES ? names[h.type] : "frame");
    bool is_headers = h.type == HEADERS || h.type == CONTINUATION;
    if (h.type == RST_STREAM || h.type == SETTINGS) /* The first settings tell the listener that this is HTTP/2. */
        walk_frame(w, way, &(struct http2_frame){h.stream, "", "", .is_reset = h.type == RST_STREAM}, at);
    if (h.type == RST_STREAM)
        stream_end(way, h.stream);
    if (!is_headers && h.type != DATA)
        return h.type != PUSH_PROMISE; /* its headers would be missing in the table */
    struct stream *s = stream_of(d, h.stream);
    if (!s || (h.type != CONTINUATION && !payload(&h, &p, &length)))
        return false;
    if (is_headers && !headers(d, s, p, length, h.flags & END_HEADERS))
        return false;
    const bool is_last = h.type != CONTINUATION && h.flags & END_STREAM;
    walk_frame(w, way, &(struct http2_frame){h.stream, s->method, s->path, s->grpc, .is_last = is_last}, at);
    struct stream *asked = asked_by(way, s, h.stream);
    struct body body = {w, way, s, asked, at, name};
    if (is_headers && asked)
        snprintf(name, 32, "%.31s", text_base_name(asked->path));
    if (h.type == DATA && asked && asked->grpc && !body_add(&body, p, length))
        return false;
    bool answers = asked && asked != s;
    if (is_last && (answers || !asked))
        stream_end(way, h.stream);
    return true;
}

const struct protocol_adapter adapter_http2 = {
    .name = "http2",
    .probe = probe,
    .begins = begins,
    .answers = true,
    .frame = frame,
    .message = message,
    .forget = forget,
};
