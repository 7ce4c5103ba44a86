/* The marks in which DRD's client for services leaves its requests. Runs hold these numbers.
 *
 * `a` numbers the requests from 0. The texts have tabs between their parts. Each thread is one client. */
#ifndef DRD_TRACE_REQUEST_MARK_H
#define DRD_TRACE_REQUEST_MARK_H

#include <stdbool.h>
#include <stdint.h>

/* These follow the marks of message_mark.h. */
enum {
    MARK_REQUEST = 80, /* b: enum operation_kind; text: node, key, the value of a write, request */
    MARK_ANSWER,       /* b: enum operation_outcome; text: the value that a read shows, answer */
    MARK_OUTCOME,      /* b: another outcome, because the client has learned more about acknowledgements */
};

static inline bool mark_is_of_request(int64_t kind)
{
    return kind >= MARK_REQUEST && kind <= MARK_OUTCOME;
}

#endif
