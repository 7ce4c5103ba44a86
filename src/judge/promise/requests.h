/* The subject of a broken promise: a write, and the read that missed it. The first screen, `drd why` and the report
 * all start from these two operations. */
#ifndef DRD_PROMISE_REQUESTS_H
#define DRD_PROMISE_REQUESTS_H

#include "history/operations.h"
#include "promise/served.h"

struct promise;
struct run;

struct promise_request {
    const struct operation *op; /* NULL: DRD did not find it */
    struct served served;       /* Its node is NULL if no socket of a node shows the request. */
};

struct promise_requests {
    struct promise_request write, read;
    struct operations history; /* owns both */
};

/* Takes them from the history of DRD's own client. Without one, it finds them by the value and the key of the promise's
 * line. NULL: it found no write. */
struct promise_requests *promise_requests_find(const struct promise *p, const struct run *run);
void promise_requests_free(struct promise_requests *r); /* accepts NULL */

uint64_t promise_request_end(const struct promise_request *r); /* ns: when its node answered; 0: unknown */

#endif
