/* The client protocol of NATS: text lines, some of which announce a payload. */
#ifndef DRD_WORKLOAD_NATS_WIRE_H
#define DRD_WORKLOAD_NATS_WIRE_H

#include "util/buffer.h"
#include "workload/workload.h"

#define NATS_CLIENT_PORT 4220 /* plus the number of the node */
#define NATS_PATIENCE (2 * SECOND)

enum nats_verb { NATS_MESSAGE, NATS_PING, NATS_ERROR, NATS_OTHER };

/* The pointers refer to the bytes that were read. */
struct nats_frame {
    enum nats_verb verb;
    char subject[256], reply[256];
    uint64_t subscription;
    int status;                    /* such as 503 for "no responders"; 0: none */
    const char *headers, *payload; /* The payload of NATS_ERROR is its text. */
    size_t headers_size, size;
};

/* Returns the length of the first frame; 0 if it is incomplete; -1 if it is malformed. */
long nats_frame_read(struct nats_frame *f, const char *data, size_t size);
uint64_t nats_frame_number(const struct nats_frame *f, const char *header); /* 0: it has no such header */

/* The reply subject of a consumer's message says which delivery it is. */
struct nats_delivery {
    uint64_t count, sequence;
};
bool nats_delivery_read(struct nats_delivery *d, const char *reply);

/* A connection of one thread. It opens on demand to a random node, and closes if an answer does not come. */
struct nats_link {
    int nodes;
    bool is_admin; /* It uses the system account. */
    struct chance chance;
    uint64_t serial; /* unique for each connection; 0: closed */
    int fd;
    uint64_t request, subscription; /* the latest */
    struct buffer input;
    size_t consumed;
};

void nats_link_init(struct nats_link *l, int nodes, struct chance *c);
void nats_link_close(struct nats_link *l);
/* `headers` are lines that end with CRLF, or "". A frame is valid until the next call with its link. An answer with a
 * status is a failure; `answer->status` is 0 after other failures. */
bool nats_request(struct nats_link *l, const char *subject, const char *headers, const char *payload,
                  struct nats_frame *answer, struct drd_error *e);
/* Sends a request with many answers, which nats_next returns. It has a subscription of its own, because a consumer's
 * messages do not name the request. */
bool nats_request_many(struct nats_link *l, const char *subject, const char *payload, struct drd_error *e);
bool nats_next(struct nats_link *l, uint64_t deadline, struct nats_frame *f, struct drd_error *e);

#endif
