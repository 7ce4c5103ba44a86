/* Decrypts one direction of a TLS 1.2 or 1.3 connection with AES-GCM or ChaCha20-Poly1305.
 *
 * Nobody says which key belongs to which connection: candidates are tried until one passes a record's authentication.
 * So a wrong key cannot give wrong plain text, and the handshake need not be parsed. */
#ifndef DRD_FORMATS_TLS_H
#define DRD_FORMATS_TLS_H

#include "util/buffer.h"

#define TLS_KEY_MAX 32
#define TLS_IV_MAX 12
#define TLS_GREETING_MAX 1024 /* bytes that may precede the handshake, such as Consul's type byte */

/* A traffic key: it protects one direction, from record number 0 on. */
struct tls_key {
    uint64_t sequence; /* the event before which its process made it */
    uint8_t key[TLS_KEY_MAX], iv[TLS_IV_MAX];
    uint8_t key_length, iv_length;
};

/* Returns candidate number `i`, or NULL after the last. */
typedef const struct tls_key *(*tls_key_fn)(void *context, size_t i);

enum tls_state {
    TLS_GREETING, /* No hello has come yet. */
    TLS_RECORDS,
    TLS_BROKEN,  /* The bytes from `readable` on have no key, or are no records. */
    TLS_FOREIGN, /* The direction is not TLS. */
};

struct tls_mark {
    uint64_t wire, plain; /* where a record ends, on the wire and in the plain text */
};

/* All zeros is a stream at its start. */
struct tls_stream {
    enum tls_state state;
    uint64_t fed, readable; /* bytes of the wire */
    struct buffer plain;    /* the application data */
    struct tls_mark *mark;
    size_t marks;

    struct buffer held; /* the rest is private */
    struct tls_cipher *cipher;
    bool has_changed_cipher;
};

/* `data` may be NULL if the content was not recorded. */
void tls_stream_feed(struct tls_stream *s, const uint8_t *data, size_t length, tls_key_fn keys, void *context);
/* How much plain text the records hold that end at or before this offset of the wire. */
uint64_t tls_stream_plain_at(const struct tls_stream *s, uint64_t wire);
void tls_stream_fini(struct tls_stream *s);

/* The first ClientHello or ServerHello within TLS_GREETING_MAX bytes, or NULL. */
const uint8_t *tls_hello_find(const uint8_t *data, size_t length);

#endif
