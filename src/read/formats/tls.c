/* Sources: RFC 8446 section 5 (TLS 1.3), RFC 5246 section 6.2.3.3, RFC 5288 and RFC 7905 (TLS 1.2). */
#include "formats/tls.h"

#include <endian.h>
#include <nettle/chacha-poly1305.h>
#include <nettle/gcm.h>
#include <nettle/nettle-meta.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/search.h"

enum { CHANGE_CIPHER = 20, ALERT, HANDSHAKE, APPLICATION_DATA };
enum { CLIENT_HELLO = 1, SERVER_HELLO };

#define HEADER 5
#define HELLO_START 11 /* the record's header, the message's header and its version */
#define BODY_MAX (16384 + 2048)
#define TAG 16
#define SALT 4     /* the IV of AES-GCM in TLS 1.2 */
#define EXPLICIT 8 /* the rest of that nonce, which each record carries */

struct tls_cipher {
    const struct nettle_aead *algorithm;
    union {
        struct gcm_aes128_ctx aes128;
        struct gcm_aes256_ctx aes256;
        struct chacha_poly1305_ctx chacha;
    } state;
    struct tls_key key;
    bool is_13;
    uint64_t counter; /* records that the key has opened */
};

static size_t body_length(const uint8_t *record)
{
    return (size_t)record[3] << 8 | record[4];
}

static bool is_header(const uint8_t *p)
{
    return p[0] >= CHANGE_CIPHER && p[0] <= APPLICATION_DATA && p[1] == 3 && p[2] <= 4 && body_length(p) <= BODY_MAX;
}

const uint8_t *tls_hello_find(const uint8_t *data, size_t length)
{
    for (size_t at = 0; at <= TLS_GREETING_MAX && at + HELLO_START <= length; at++) {
        const uint8_t *p = data + at;
        if (*p != HANDSHAKE || !is_header(p))
            continue;
        const bool is_hello = p[5] == CLIENT_HELLO || p[5] == SERVER_HELLO;
        if (is_hello && p[6] == 0 && p[9] == 3)
            return p;
    }
    return NULL;
}

/* ---- one record ---- */

/* Writes the content to `out`, which has room for the body. Returns its length, or -1 if the key does not fit. */
static int cipher_open(struct tls_cipher *c, const uint8_t *record, uint8_t *out)
{
    const size_t explicit = c->key.iv_length == SALT ? EXPLICIT : 0;
    if (body_length(record) < explicit + TAG)
        return -1;
    const uint8_t *text = record + HEADER + explicit;
    const int length = (int)(body_length(record) - explicit - TAG);

    const uint64_t counter = htobe64(c->counter);
    uint8_t old_header[13] = {[8] = record[0], record[1], record[2], (uint8_t)(length >> 8), (uint8_t)length};
    uint8_t nonce[TLS_IV_MAX];
    memcpy(old_header, &counter, sizeof counter);
    memcpy(nonce, c->key.iv, sizeof nonce);
    for (size_t i = 0; i < sizeof counter; i++)
        nonce[SALT + i] = explicit ? record[HEADER + i] : nonce[SALT + i] ^ old_header[i];

    uint8_t tag[TAG];
    c->algorithm->set_nonce(&c->state, nonce);
    c->algorithm->update(&c->state, c->is_13 ? HEADER : sizeof old_header, c->is_13 ? record : old_header);
    c->algorithm->decrypt(&c->state, (size_t)length, out, text);
    c->algorithm->digest(&c->state, TAG, tag);
    if (memcmp(tag, text + length, TAG) != 0)
        return -1;
    c->counter++;
    return length;
}

static int cipher_try(struct tls_cipher *c, const struct nettle_aead *algorithm, const uint8_t *record, uint8_t *out)
{
    c->algorithm = algorithm;
    algorithm->set_decrypt_key(&c->state, c->key.key);
    return cipher_open(c, record, out);
}

/* The first record under a key of TLS 1.2 is a handshake record. TLS 1.3 calls all records application data. */
static int key_search(struct tls_stream *s, const uint8_t *record, uint8_t *out, tls_key_fn keys, void *context)
{
    if (!s->cipher)
        s->cipher = xcalloc(1, sizeof *s->cipher);
    struct tls_cipher *c = s->cipher;
    c->is_13 = record[0] == APPLICATION_DATA;
    c->counter = 0;

    const struct tls_key *key;
    int length = -1;
    for (size_t i = 0; length < 0 && (key = keys(context, i)) != NULL; i++) {
        const bool is_long = key->key_length == TLS_KEY_MAX;
        const bool has_salt = key->iv_length == SALT;
        c->key = *key;
        if (has_salt != c->is_13)
            length = cipher_try(c, is_long ? &nettle_gcm_aes256 : &nettle_gcm_aes128, record, out);
        if (length < 0 && is_long && !has_salt)
            length = cipher_try(c, &nettle_chacha_poly1305, record, out);
    }
    return length;
}

/* False if the record is encrypted and no key fits. */
static bool record_read(struct tls_stream *s, const uint8_t *record, tls_key_fn keys, void *context)
{
    uint8_t content[BODY_MAX];
    uint8_t type = record[0];
    const bool has_key = s->cipher && s->cipher->counter;
    /* TLS 1.3 may send this in clear at any time, and a second hello after it. */
    if (type == CHANGE_CIPHER && body_length(record) == 1) {
        s->has_changed_cipher = true;
        return true;
    }
    const bool may_be_encrypted = type == APPLICATION_DATA || (type == HANDSHAKE && s->has_changed_cipher);
    int length = has_key ? cipher_open(s->cipher, record, content) : -1;
    if (length < 0 && may_be_encrypted)
        length = key_search(s, record, content, keys, context);
    if (length < 0)
        return type != APPLICATION_DATA && !has_key;

    /* TLS 1.3 puts the real type after the content, and pads with zeros. */
    while (s->cipher->is_13 && length && !content[length - 1])
        length--;
    if (s->cipher->is_13)
        type = length ? content[--length] : 0;
    if (type == APPLICATION_DATA && length) {
        buffer_add(&s->plain, content, (size_t)length);
        *ARRAY_ADD(s->mark, s->marks) = (struct tls_mark){s->readable + HEADER + body_length(record), s->plain.length};
    }
    return true;
}

/* ---- the stream ---- */

static void held_drop(struct tls_stream *s, size_t length)
{
    s->held.length -= length;
    memmove(s->held.data, s->held.data + length, s->held.length);
}

static void greeting_skip(struct tls_stream *s)
{
    const uint8_t *hello = tls_hello_find(s->held.data, s->held.length);
    if (hello) {
        s->state = TLS_RECORDS;
        s->readable = (uint64_t)(hello - s->held.data);
        held_drop(s, s->readable);
    } else if (s->held.length >= TLS_GREETING_MAX + HELLO_START) {
        s->state = TLS_FOREIGN;
    }
}

static void records_read(struct tls_stream *s, tls_key_fn keys, void *context)
{
    size_t at = 0;
    while (s->held.length - at >= HEADER) {
        const uint8_t *record = s->held.data + at;
        const size_t length = HEADER + body_length(record);
        if (is_header(record) && length > s->held.length - at)
            break;
        if (!is_header(record) || !record_read(s, record, keys, context)) {
            s->state = TLS_BROKEN;
            return;
        }
        at += length;
        s->readable += length;
    }
    held_drop(s, at);
}

void tls_stream_feed(struct tls_stream *s, const uint8_t *data, size_t length, tls_key_fn keys, void *context)
{
    s->fed += length;
    if (!length || s->state == TLS_BROKEN || s->state == TLS_FOREIGN)
        return;
    if (!data) {
        s->state = s->state == TLS_GREETING ? TLS_FOREIGN : TLS_BROKEN;
        return;
    }

    buffer_add(&s->held, data, length);
    if (s->state == TLS_GREETING)
        greeting_skip(s);
    if (s->state == TLS_RECORDS)
        records_read(s, keys, context);
}

uint64_t tls_stream_plain_at(const struct tls_stream *s, uint64_t wire)
{
    const size_t ended = COUNT_BEFORE(i, s->marks, s->mark[i].wire <= wire);
    return ended ? s->mark[ended - 1].plain : 0;
}

void tls_stream_fini(struct tls_stream *s)
{
    free(s->cipher);
    free(s->held.data);
    free(s->plain.data);
    free(s->mark);
    *s = (struct tls_stream){0};
}
