/* Finds an answer to an HTTP read that was older than an acknowledged write. Nothing is known about the application, so
 * keys and values are matched as words. A queue, or a PUT that only creates, can look the same: this is a lead, and
 * never a verdict. */
#ifndef DRD_HISTORY_HTTP_READS_H
#define DRD_HISTORY_HTTP_READS_H

#include "flow/flow.h"
#include "store/store.h"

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
struct http_history *http_history_create(void);
void http_history_destroy(struct http_history *h);
/* The bytes that a server received and sent, in the order of time. */
void http_history_see(struct http_history *h, uint64_t connection, enum flow_way way, const uint8_t *data,
                      size_t length, const struct flow_at *at);
/* The latest stale read. */
bool http_history_check(struct http_history *h, struct stale_read *out);

/* The same for the plain HTTP of a run, up to a time. */
bool http_stale_read_find(struct store *s, uint64_t until, struct stale_read *out);

#endif
