/* Takes the traffic keys of TLS out of a replayed process: Go's crypto/tls, and OpenSSL 1.1.1 and 3. */
#ifndef DRD_PROBE_TLS_KEYS_H
#define DRD_PROBE_TLS_KEYS_H

#include "probe/session.h"
#include "sources/plain_text.h"

/* Adds the keys of the process with this index to `party`. If the replay started and then failed, this sets
 * `has_failed`, and the keys up to that point are there. */
bool tls_keys_read(const struct probe_run *run, size_t index, struct tls_party *party, struct drd_error *e);

#endif
