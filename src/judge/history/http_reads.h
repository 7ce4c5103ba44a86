/* Finds an answer to an HTTP read that was older than an acknowledged write. Nothing is known about the application, so
 * keys and values are matched as words. A queue, or a PUT that only creates, can look the same: this is a lead, and
 * never a verdict. */
#ifndef DRD_HISTORY_HTTP_READS_H
#define DRD_HISTORY_HTTP_READS_H

#include "protocol/exchange.h"

#define HTTP_QUOTE 72

struct http_quote {
    char request[HTTP_QUOTE]; /* "PUT /color" */
    char value[HTTP_QUOTE];   /* the body of a write, or the answer to a read; masked like the run */
    unsigned status;
    struct flow_at answered; /* the server's event */
};

struct stale_read {
    struct http_quote read, missed_write;
};

struct http_history;
struct http_history *http_history_create(uint64_t until); /* ns: what follows does not count */
void http_history_destroy(struct http_history *h);
void http_history_add(struct http_history *h, const struct exchange *x); /* a server's view */
/* The latest stale read. */
bool http_history_check(struct http_history *h, struct stale_read *out);

#endif
