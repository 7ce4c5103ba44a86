/* The datagrams that were sent lately, by their content. Counting bytes cannot tell whether a datagram has been sent:
 * it may arrive twice or never, and the record may lack its destination. */
#ifndef DRD_STORE_DATAGRAMS_H
#define DRD_STORE_DATAGRAMS_H

#include "trace/reader.h"

struct datagrams {
    struct datagram *slot;
};

enum datagram_state { DATAGRAM_UNSENT, DATAGRAM_RECEIVED, DATAGRAM_UNDER_WAY };

/* `inbox` is the connection_inbox_key of the destination. 0: it is not known, and fits any other. */
void datagrams_send(struct datagrams *all, uint64_t inbox, struct trace_bytes data);
void datagrams_receive(struct datagrams *all, uint64_t inbox, struct trace_bytes data);
enum datagram_state datagrams_state(const struct datagrams *all, uint64_t inbox, struct trace_bytes data);
void datagrams_fini(struct datagrams *all);

#endif
