/* The arguments and variables in the first record of a stream. */
#ifndef DRD_TRACE_START_H
#define DRD_TRACE_START_H

#include "trace/reader.h"

/* Calls `each` for the strings of "argv" or "env" in a TRACE_START. */
void trace_each_word(const struct trace_event *start, const char *key, void (*each)(void *context, const char *word),
                     void *context);

#endif
