#include "prove/requested_fault.h"

#include <stdio.h>
#include <string.h>

#include "trace/numbers.h"
#include "trace/spool.h"

#define EVENTS_MOST 200 /* `drd fault` has about 15: longer streams are not read */

static bool connects_to_recorder(const struct trace_event *event)
{
    const struct trace_bytes address = event->input[1];
    return event->code == SYS_connect && !event->result && address.data &&
           memmem(address.data, address.length, SPOOL_CONTROL, strlen(SPOOL_CONTROL));
}

static bool request_read(const struct trace_event *event, struct fault *fault)
{
    const struct trace_bytes data = event->input[1];
    char line[FAULT_TEXT];
    struct drd_error e = {0};
    if (!data.length || data.length > sizeof line || data.data[data.length - 1] != '\n')
        return false;

    snprintf(line, sizeof line, "%.*s", (int)data.length - 1, (const char *)data.data);
    return fault_read(fault, line, &e);
}

bool requested_fault_find(struct store *s, const struct store_process *p, struct fault *fault, uint64_t *event)
{
    struct drd_error e = {0};
    struct stream *st = p->events <= EVENTS_MOST ? stream_open(s, p->number, &e) : NULL;
    struct trace_event next;
    int64_t control = -1;
    bool found = false;
    while (st && !found && stream_next(st, &next, &e) > 0) {
        if (connects_to_recorder(&next))
            control = next.argument[0];
        else if (next.code == SYS_sendto && next.argument[0] == control)
            found = request_read(&next, fault);
        *event = next.sequence;
    }
    stream_close(st);
    return found;
}
