/* What cannot have happened yet: bytes received before they were sent, a child waited for before it ended.
 *
 * The stamps of two processes are exact only to a fraction of a millisecond. Where they would put a receive before its
 * send, the bytes that went through a socket, a pipe or a FIFO put it right. What passed unseen (sent by an unrecorded
 * program, inherited in a way not followed) only makes this weaker: the timeline waits for a bounded time. It does not wait
 * at a connection whose other end was not recorded, because the reader's events would come too late. */
#ifndef DRD_STORE_CAUSAL_H
#define DRD_STORE_CAUSAL_H

#include <stdbool.h>
#include <stdint.h>

#include "trace/reader.h"

struct causal;

struct causal *causal_create(void);
void causal_destroy(struct causal *c);

enum causal_answer {
    CAUSAL_READY,    /* this event may come next, after all those applied */
    CAUSAL_CERTAIN,  /* what it received is not sent yet, and `drd merge` has seen another host send it */
    CAUSAL_EXPECTED, /* what it received is not sent yet, but the sender is recorded */
    CAUSAL_UNKNOWN,  /* and perhaps never will be: no sender was seen */
};
enum causal_answer causal_ask(const struct causal *c, const struct trace_event *event);
/* For a receive: the connection_end_key of the end that has sent its bytes. 0: it is no connection. */
uint64_t causal_sender(const struct causal *c, const struct trace_event *event);
/* It does. */
void causal_apply(struct causal *c, const struct trace_event *event);
/* The stream of the process has ended. */
void causal_forget(struct causal *c, uint32_t process);
/* Whether the parent's event that creates this child has been applied. */
bool causal_is_born(const struct causal *c, uint32_t child, uint32_t parent, int64_t pid);

#endif
