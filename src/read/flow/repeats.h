/* What the processes of a run kept sending at its end. This needs no protocol: sends fold if they have the same sender,
 * receiver and length. */
#ifndef DRD_FLOW_REPEATS_H
#define DRD_FLOW_REPEATS_H

#include "flow/flow.h"
#include "store/store.h"

struct flow_repeat {
    struct flow_at first;
    uint32_t receiver;              /* a process; 0: it is not recorded */
    char address[FLOW_ADDRESS_MAX]; /* of the server on a connection, or of a datagram's receiver */
    bool is_answer;                 /* The sender has accepted the connection. */
    size_t length;
    uint64_t count;
    uint64_t digest; /* of the first send */
    bool is_varied;  /* Some sends had other bytes. */
};

struct flow_repeats {
    struct flow_repeat *item; /* in the order of their first sends; to be freed */
    size_t count;
    uint64_t from; /* ns */
};

/* Counts the sends between two times, in ns. If `from` is 0, it counts from the last send whose bytes were new. */
struct flow_repeats flow_repeats_read(struct store *store, uint64_t from, uint64_t to);

#endif
