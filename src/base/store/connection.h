/* How the two ends of a connection find each other in a run. */
#ifndef DRD_STORE_CONNECTION_H
#define DRD_STORE_CONNECTION_H

#include "trace/reader.h"

/* The fields of TRACE_CONNECTION. `drd merge` adds those from CONNECTION_HOST on. */
enum connection_field {
    CONNECTION_FD,
    CONNECTION_ROLE, /* enum connection_role */
    CONNECTION_LOCAL,
    CONNECTION_PEER,
    CONNECTION_HOST,     /* the number of the host, within which the addresses are unique */
    CONNECTION_LINK,     /* equal at both ends of a connection between two hosts; else 0 */
    CONNECTION_EXPECTED, /* of a link: the bytes that the other end is recorded to send */
    CONNECTION_DIALED,   /* of an accepted end: its address as clients know it, if that was translated; else nil */
    CONNECTION_FIELDS,
};

enum connection_role { CONNECTION_CONNECTED, CONNECTION_ACCEPTED, CONNECTION_LISTENING };

#define CONNECTION_ADDRESS 18 /* an IPv6 address and a port */

/* IPv4 becomes ::ffff:a.b.c.d, because the two ends may see it in either form. False: it is no IP address. */
bool connection_address(struct trace_bytes sockaddr, uint8_t out[CONNECTION_ADDRESS]);

/* A key that both ends have. All connections to one unix socket share their key. 0: the end has no name to go by. */
uint64_t connection_key(const struct trace_event *event);
/* The key of one end of the connections with this key. */
uint64_t connection_end_key(uint64_t key, int64_t role);
/* The key of the address at which datagrams arrive: a port or a path. 0: it has neither. */
uint64_t connection_inbox_key(struct trace_bytes sockaddr);

#endif
