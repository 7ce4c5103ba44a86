/* What a descriptor or a relative path means to a process, for callers that look at events beside a flow. */
#ifndef DRD_PROTOCOL_FLOW_LOOKUP_H
#define DRD_PROTOCOL_FLOW_LOOKUP_H

#include "protocol/flow.h"

struct flow_target {
    bool is_known;          /* false: closed, or inherited from outside the recording */
    bool is_datagram;       /* a socket without a byte stream */
    struct flow_file *file; /* NULL: no file */
    struct flow_end *end;   /* NULL: no connection */
};

struct flow_target flow_lookup(const struct flow *f, uint32_t process, int64_t descriptor);
/* The absolute path, to be freed. `directory` is a descriptor or AT_FDCWD. NULL: unknown. */
char *flow_lookup_path(const struct flow *f, uint32_t process, int64_t directory, struct trace_bytes path);

#endif
