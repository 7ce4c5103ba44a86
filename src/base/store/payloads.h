/* The data that a call sent or received, message by message. Only sendmmsg and recvmmsg have several. */
#ifndef DRD_STORE_PAYLOADS_H
#define DRD_STORE_PAYLOADS_H

#include "trace/reader.h"

struct payload {
    struct trace_bytes data;
    struct trace_bytes peer; /* a sockaddr, or empty. The records of sendmsg and sendmmsg have none. */
    size_t at;               /* in the record */
    int64_t count;           /* of the payloads so far */
};

/* `p` begins as zeros. A send counts at the record that has its data, which may be its start: the data can arrive
 * before the call returns, or although the process is killed in it. */
bool payload_next(const struct trace_event *event, struct payload *p);

#endif
