/* Which requests are of one kind. For latency.c. */
#ifndef DRD_REQUESTS_LATENCY_KINDS_H
#define DRD_REQUESTS_LATENCY_KINDS_H

#include "requests/latency.h"
#include "util/units.h"

#define LATENCY_HEAD 256
#define LATENCY_KEPT (100 * MILLISECOND) /* A kind with a request of this duration is never removed. */

/* The first bytes of a request. */
struct latency_head {
    char bytes[LATENCY_HEAD + 1]; /* NUL follows them */
    size_t length;
};

bool latency_is_http(const struct latency_head *head);
/* Adds the kind if it is new. The next call may remove a rare and quick kind. NULL: there are too many kinds. */
struct latency_kind *latency_kind_of(struct latencies *all, const struct latency_head *head, bool is_of_peer);
void latency_quote(const struct latency_head *head, enum latency_form form, char out[LATENCY_TEXT]);
void latency_count(struct latency_kind *kind, uint64_t duration);

#endif
