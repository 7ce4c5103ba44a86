/* Events in words: one line for `drd log`, everything for `drd show`, JSON for programs. */
#ifndef DRD_VIEWS_EVENT_TEXT_H
#define DRD_VIEWS_EVENT_TEXT_H

#include <stdio.h>

#include "store/store.h"
#include "trace/reader.h"
#include "util/json.h"

/* These events say little about a node, and are most of its events. */
static inline bool event_is_noise(int32_t code)
{
    return code == TRACE_CLOCK || code == TRACE_TIME || code == TRACE_SWITCH || code == TRACE_TSC;
}

/* What happened, on one line without its end: "recvfrom 7 -> 58 bytes  "..."". At most `quote` characters of data. */
void event_line(const struct trace_event *event, int quote, FILE *out);

/* All arguments by name, data in hex and text, one indented line or block each. */
void event_details(const struct trace_event *event, FILE *out);

/* Members of an object that the caller has begun: which event it is, ns since `begin`, "kind", "result", "arguments" or
 * "fields". */
void event_json(const struct store_process *p, const struct trace_event *event, uint64_t begin, struct json_writer *j);

#endif
