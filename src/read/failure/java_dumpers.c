#include "failure/java_dumpers.h"

#include <string.h>

#include "util/text.h"

#define DUMP_START "Full thread dump "

static bool write_starts(const struct trace_event *write, const char *text)
{
    const struct trace_bytes data = write->input[1];
    return data.data && text_bytes_start(data.data, data.length, text);
}

bool java_dump_begins(const struct trace_event *write)
{
    return write_starts(write, DUMP_START);
}

/* One thread prints the stacks, and another one the heap's sizes. */
bool java_dump_has(struct java_dumpers *d, const struct trace_event *write)
{
    for (size_t i = 0; i < d->count; i++) {
        if (d->thread[i] == write->thread)
            return true;
    }
    if (d->count == 2 || !write->thread || !write_starts(write, d->count ? "Heap" : DUMP_START))
        return false;
    d->thread[d->count++] = write->thread;
    return true;
}
