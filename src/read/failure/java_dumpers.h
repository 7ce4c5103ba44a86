/* Tells the thread dump that a JVM prints on SIGQUIT from the output of its program. */
#ifndef DRD_FAILURE_JAVA_DUMPERS_H
#define DRD_FAILURE_JAVA_DUMPERS_H

#include <stdbool.h>

#include "trace/reader.h"

/* Which threads of one process print dumps. They are the JVM's own, and print nothing of the program. */
struct java_dumpers {
    uint32_t thread[2];
    size_t count;
};

/* Takes each write of a process in turn. Returns whether it is a part of a dump. */
bool java_dump_has(struct java_dumpers *d, const struct trace_event *write);

bool java_dump_begins(const struct trace_event *write);

#endif
