/* Output that the kernel copied from a file, by copy_file_range, sendfile or splice. cat(1) prints in that way. */
#ifndef DRD_TRACE_COPIED_H
#define DRD_TRACE_COPIED_H

#include "trace/reader.h"
#include "trace/record.h"

/* Returns the output that got `text`: 1 or 2. Returns 0 for any other event. */
static inline int copied_output(const struct trace_event *event, struct trace_bytes *text)
{
    if (event->code != TRACE_CONTENT || event->field[0] || !event->field_bytes[4].data)
        return 0;
    *text = event->field_bytes[4];
    return event->field[2] == OUTPUT_ERROR ? 2 : 1;
}

#endif
