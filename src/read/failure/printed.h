/* What a process prints on its standard output and standard error. */
#ifndef DRD_FAILURE_PRINTED_H
#define DRD_FAILURE_PRINTED_H

#include "store/descriptors.h"

/* Returns the output to which the event wrote `text`: 1 or 2. Returns 0 for any other event, and if nobody could see
 * the text. */
int printed_text(const struct descriptors *descriptors, const struct trace_event *event, struct trace_bytes *text);

#endif
