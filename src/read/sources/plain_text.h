/* The plain text of a run's TLS connections, as derived records.
 *
 * Each call that sends or receives on a decrypted connection has one record. Its data replaces the call's bytes: it is
 * the plain text of the TLS records that end in them, and may be empty. `channel` counts bytes after that which could
 * not be decrypted, and `position` is the call's offset on the wire. */
#ifndef DRD_SOURCES_PLAIN_TEXT_H
#define DRD_SOURCES_PLAIN_TEXT_H

#include "flow/flow.h"
#include "formats/tls.h"
#include "store/derived.h"

#define PLAIN_TEXT_FACT "tls"           /* The run was decrypted. The value says why a part was not, or is empty. */
#define PLAIN_TEXT_SEEN_FACT "tls_seen" /* "1" or "0", from the index: plain_text_is_hello held somewhere */

/* Whether a recorded server answers a TLS handshake with these bytes. Only such runs are decrypted. */
bool plain_text_is_hello(const struct flow_end *end, enum flow_way way, const uint8_t *data, size_t length);
/* Whether the run has such a server. This reads all events, unless the index has noted the answer. */
bool plain_text_is_needed(struct store *s);

/* A process, as the decryption sees it. */
struct tls_party {
    struct tls_key *key; /* in: by sequence */
    size_t keys;
    bool has_failed; /* in: its replay did not come to the end, so keys may be missing */

    bool speaks;       /* out: it has a TLS connection whose server is recorded */
    bool serves;       /* out: it is that server */
    bool has_unread;   /* out: such a connection delivered bytes that no key fits */
    bool has_outsider; /* out: it has a TLS connection whose other end is not recorded */
};

struct plain_text {
    struct derived_record *record;
    size_t records;

    uint8_t **text; /* what the records point to */
    size_t texts;
};

/* Reads the run and decrypts what the keys fit. Secrets are masked. `party` is by index into the processes. */
bool plain_text_make(struct plain_text *out, const struct run *run, struct tls_party *party, struct drd_error *e);
/* Also discards the run's index, whose messages were made of ciphertext. */
bool plain_text_store(const struct plain_text *t, struct store *s, const char *problem, struct drd_error *e);
void plain_text_fini(struct plain_text *t);

#endif
