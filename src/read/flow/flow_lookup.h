/* What a descriptor or a relative path means to a process, for callers that look at events beside a flow. */
#ifndef DRD_FLOW_FLOW_LOOKUP_H
#define DRD_FLOW_FLOW_LOOKUP_H

#include "flow/flow.h"

struct flow_target {
    bool is_known; /* false: closed, or inherited from outside the recording */
    uint64_t id;   /* the same for all copies of a descriptor; 0: unknown */
    bool is_socket;
    bool is_datagram;       /* a socket without a byte stream */
    bool is_pipe;           /* made by pipe(2); a FIFO is a file */
    int64_t pid;            /* of a pidfd; 0: it is none */
    struct flow_file *file; /* NULL: no file */
    struct flow_end *end;   /* NULL: no connection */
    uint64_t offset;        /* in a file */
    uint64_t tag;           /* 0: none */
};

struct flow_target flow_lookup(const struct flow *f, uint32_t process, int64_t descriptor);

/* 1 or 2 if the descriptor is standard output or standard error, or a copy of one of them; else 0. */
int flow_output(const struct flow *f, uint32_t process, int64_t descriptor);

/* Attaches a number to what the descriptor means. Its copies, also those in other processes, have the same number. */
void flow_tag(struct flow *f, uint32_t process, int64_t descriptor, uint64_t tag);

/* Whether the event's process would still have the file or socket open without this descriptor. */
bool flow_has_copy(const struct flow *f, const struct trace_event *event, int64_t descriptor);

enum flow_holding { FLOW_HOLDS_LOCK, FLOW_HOLDS_OTHER_END };
/* Whether `holder` has a lock on the file behind the descriptor, or the other end of that pipe or FIFO. A process that
 * was killed keeps its descriptors in the flow. */
bool flow_holds(const struct flow *f, uint32_t holder, enum flow_holding what, uint32_t process, int64_t descriptor);

/* The absolute path, to be freed. `directory` is a descriptor or AT_FDCWD. NULL: unknown. */
char *flow_lookup_path(const struct flow *f, uint32_t process, int64_t directory, struct trace_bytes path);

#endif
