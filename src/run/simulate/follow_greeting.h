/* The first bytes on the Unix connections of a recorded process. */
#ifndef DRD_SIMULATE_FOLLOW_GREETING_H
#define DRD_SIMULATE_FOLLOW_GREETING_H

#include "trace/reader.h"

struct greetings {
    struct greeting *greeting; /* in the order of events */
    size_t count;
    size_t *open; /* during the scan, for each descriptor: the index of its greeting + 1, or 0 */
    size_t descriptors;
};

enum greeting_match { GREETINGS_DIFFER, GREETINGS_MAY_MATCH, GREETINGS_ARE_EQUAL };

void greetings_scan(struct greetings *all, const struct trace_event *event); /* for each event, in order */
void greetings_fini(struct greetings *all);
/* Of the connection that `fd` gets at `event` or next after it. NULL: it is no Unix connection. */
const struct greeting *greeting_find(const struct greetings *all, uint64_t event, int64_t fd);
enum greeting_match greetings_match(const struct greeting *client, const struct greeting *server); /* accepts NULL */

#endif
