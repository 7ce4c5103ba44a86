/* A gRPC client without TLS and without retries (github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md). A call has a
 * connection to itself, which later calls reuse. A caller that does not receive stops the server by flow control. */
#ifndef DRD_ETCD_GRPC_H
#define DRD_ETCD_GRPC_H

#include "util/buffer.h"

struct grpc;

struct grpc *grpc_open(uint16_t port, const char *path, uint64_t deadline, struct drd_error *e);
void grpc_send(struct grpc *g, const struct buffer *message); /* It leaves with the next grpc_receive. */
/* Returns 1 for a message, 0 at the deadline, and -1 if the call has ended. `e` gets the server's own message. */
int grpc_receive(struct grpc *g, struct buffer *message, uint64_t deadline, struct drd_error *e);
void grpc_close(struct grpc *g);

/* One request and its answer. */
bool grpc_call(uint16_t port, const char *path, const struct buffer *request, struct buffer *answer, uint64_t deadline,
               struct drd_error *e);
void grpc_disconnect(uint16_t port); /* closes the idle connections */

#endif
