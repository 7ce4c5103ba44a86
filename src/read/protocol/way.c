/* One direction of a connection: from bytes to messages. */
#include "protocol/way.h"

#include <stdlib.h>
#include <string.h>

#define PROBE_MAX 4096    /* bytes looked at before a direction is taken for none of ours */
#define WAITED_MAX 64     /* pieces of a message that may be missing its end because the connection was cut */
#define GREETING_MAX 512  /* the longest greeting that a message is looked for behind */
#define BEGINNING_MAX 256 /* of a message: enough to tell whose it is */

static void way_drop(struct way *way)
{
    free(way->held.data);
    way->held = (struct buffer){0};
}

static void way_message_done(struct way *way)
{
    memset(way->scan, 0, sizeof way->scan);
    way->need = way->passed = way->held.length = 0;
    if (way->held.capacity > 1u << 16) /* a rare big one: not worth keeping for the life of the connection */
        way_drop(way);
}

static void way_give_up(struct way *way)
{
    way->given_up = true;
    way_drop(way);
}

/* A complete message; false if the adapter makes no sense of it. */
static bool way_decode(struct way_input *in, struct way *way, const uint8_t *bytes, size_t length, size_t whole)
{
    char name[32] = "";
    if (length > WAY_MESSAGE_MAX)
        length = WAY_MESSAGE_MAX;
    way->end_offset = in->told + whole;
    way->told_of = 0;
    if (!way->adapter->message(in->state(in->context, way->adapter), in->walk, way, bytes, length, whole, in->at, name))
        return false;
    way->messages++;
    way->begun = in->at->sequence; /* the next one */
    in->told += whole;
    in->message(in->context, way, in->told, whole, name, in->at);
    return true;
}

/* More bytes of a message whose length is known. Returns how many belong to it, 0: given up. */
static size_t way_fill(struct way_input *in, struct way *way, const uint8_t *data, size_t length)
{
    uint64_t missing = way->need - way->passed;
    size_t take = missing < length ? (size_t)missing : length;
    size_t room = way->held.length < WAY_MESSAGE_MAX ? WAY_MESSAGE_MAX - way->held.length : 0;
    buffer_add(&way->held, data, take < room ? take : room);
    way->passed += take;
    if (way->passed == way->need) {
        if (!way_decode(in, way, way->held.data, way->held.length, (size_t)way->need))
            return 0;
        way_message_done(way);
    }
    return take;
}

/* Find the message that `data` starts, when nothing is held. Returns the bytes used, 0: given up. */
static size_t way_fresh(struct way_input *in, struct way *way, const uint8_t *data, size_t length)
{
    size_t n = way->adapter->frame(way, data, length);
    if (n == WAY_FOREIGN)
        return 0;
    if (n && n <= length) {
        bool good = way_decode(in, way, data, n, n);
        memset(way->scan, 0, sizeof way->scan);
        return good ? n : 0;
    }
    if (n) {
        way->need = n;
        return way_fill(in, way, data, length);
    }
    if (length > WAY_MESSAGE_MAX)
        return 0;
    buffer_add(&way->held, data, length);
    return length;
}

/* More bytes of a message whose end was not seen. Returns the bytes used, 0: given up. */
static size_t way_continue(struct way_input *in, struct way *way, const uint8_t *data, size_t length)
{
    size_t before = way->held.length;
    if (before > WAY_MESSAGE_MAX)
        return 0;
    buffer_add(&way->held, data, length);
    size_t n = way->adapter->frame(way, way->held.data, way->held.length);
    if (n == WAY_FOREIGN || (n && n < before))
        return 0;
    if (!n)
        return length;
    if (n > way->held.length) {
        way->need = n;
        way->passed = way->held.length;
        return length;
    }
    bool good = way_decode(in, way, way->held.data, n, n);
    way_message_done(way);
    return good ? n - before : 0;
}

static void way_take(struct way_input *in, struct way *way, const uint8_t *data, size_t length)
{
    while (length) {
        size_t n = way->need ? way_fill(in, way, data, length)
                 : way->held.length ? way_continue(in, way, data, length)
                             : way_fresh(in, way, data, length);
        if (!n) {
            way_give_up(way);
            return;
        }
        data += n;
        length -= n;
    }
}

/* Whose protocol is it? Sets the adapter, gives up, or leaves the question open until there are more bytes. */
static void way_probe(struct way *way, const struct protocol_adapter *const *adapters, const uint8_t *data, size_t length)
{
    bool open = false;
    for (; *adapters; adapters++) {
        int answer = (*adapters)->probe ? (*adapters)->probe(data, length) : 0;
        if (answer > 0) {
            way->adapter = *adapters;
            return;
        }
        open |= answer < 0;
    }
    if (open && length <= PROBE_MAX)
        return;
    const struct way *other = way->other;
    if (other && other->adapter && other->adapter->answers)
        way->adapter = other->adapter;
    else
        way_give_up(way);
}

static void way_begin(struct way_input *in, struct way *way, const uint8_t *data, size_t length)
{
    if (!way->held.length) {
        way_probe(way, in->adapters, data, length);
        if (way->adapter)
            way_take(in, way, data, length);
        else if (!way->given_up)
            buffer_add(&way->held, data, length);
        return;
    }
    buffer_add(&way->held, data, length);
    way_probe(way, in->adapters, way->held.data, way->held.length);
    if (!way->adapter)
        return;
    struct buffer pending = way->held;
    way->held = (struct buffer){0};
    way_take(in, way, pending.data, pending.length);
    free(pending.data);
}

/* --- greetings --- */

/* Programs that have more than Raft on a port say first which of it is meant. One byte of that the adapters know; a line, a magic
 * number or an upgrade of HTTP may stand there, too. So the first bytes are kept until a message was decoded. */
static void greeting_keep(struct way *way, const uint8_t *data, size_t length)
{
    size_t room = GREETING_MAX + BEGINNING_MAX - way->first.length;
    if (way->messages || way->first.length != way->total || !room)
        return; /* not all that came before is there */
    buffer_add(&way->first, data, length < room ? length : room);
}

static void greeting_drop(struct way *way)
{
    free(way->first.data);
    way->first = (struct buffer){0};
}

/* Whose message begins first behind a greeting, and where. NULL: nobody's. */
static const struct protocol_adapter *greeting_end(struct way_input *in, const struct way *way, size_t *at)
{
    const struct protocol_adapter *other = way->other ? way->other->adapter : NULL;
    for (*at = 1; *at < way->first.length && *at <= GREETING_MAX; ++*at) {
        for (const struct protocol_adapter *const *a = in->adapters; *a; a++) {
            if ((!other || other == *a) && (*a)->begins &&
                (*a)->begins(way->first.data + *at, way->first.length - *at, other == *a) > 0)
                return *a;
        }
    }
    return NULL;
}

/* What nobody knew may have been a greeting: `data` is the end of all that came. */
static void greeting_pass(struct way_input *in, struct way *way, const uint8_t *data, size_t length)
{
    size_t at;
    const struct protocol_adapter *a = greeting_end(in, way, &at);
    if (!a)
        return;
    struct buffer first = way->first;
    way->first = (struct buffer){0};
    way_fini(way); /* an adapter may have tried */
    memset(way->scan, 0, sizeof way->scan);
    memset(way->kept, 0, sizeof way->kept);
    way->memory = NULL;
    way->held = (struct buffer){0};
    way->need = way->passed = 0;
    way->given_up = false;
    way->adapter = a;
    if (in->told < at)
        in->message(in->context, way, at, at - (size_t)in->told, "data", in->at);
    in->told = at;
    way_take(in, way, first.data + at, first.length - at);
    size_t rest = (size_t)way->total - first.length; /* of `data`, beyond what was kept */
    if (rest && !way->given_up)
        way_take(in, way, data + length - rest, rest);
    free(first.data);
}

void way_bytes(struct way_input *in, struct way *way, const uint8_t *data, size_t length)
{
    if (data)
        greeting_keep(way, data, length);
    if (way->told == way->total)
        way->begun = in->at->sequence;
    way->total += length;
    in->told = way->told;
    if (!data && !way->given_up)
        way_give_up(way);
    if (!way->given_up && !way->adapter)
        way_begin(in, way, data, length);
    else if (!way->given_up)
        way_take(in, way, data, length);
    if (way->given_up && way->first.length && way->total - length < GREETING_MAX)
        greeting_pass(in, way, data, length);
    if (way->messages || way->total >= GREETING_MAX)
        greeting_drop(way);
    if (in->told > way->told || way->need || way->given_up)
        way->waited = 0;
    else if (!way->waited++)
        way->waits = *in->at;
    way->told = in->told;
    if (way->given_up && way->told < way->total) {
        size_t rest = (size_t)(way->total - way->told);
        way->told = way->total;
        in->message(in->context, way, way->told, rest, "data", in->at);
    }
}

void way_end(struct way_input *in, struct way *way)
{
    if (way->waited < WAITED_MAX || way->given_up)
        return;
    in->message(in->context, way, way->total, (size_t)(way->total - way->told), "data", &way->waits);
    way->told = way->total;
}

void way_unsent(struct way *way, size_t length)
{
    way_give_up(way);
    way->total -= length < way->total ? length : way->total;
    if (way->told > way->total)
        way->told = way->total;
}

void way_fini(struct way *way)
{
    free(way->held.data);
    free(way->first.data);
    if (way->memory && way->adapter->forget)
        way->adapter->forget(way->memory);
    else
        free(way->memory);
}
