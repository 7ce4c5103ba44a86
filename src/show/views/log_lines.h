/* The lines that processes print, or write to their log files. A line may take several writes. */
#ifndef DRD_VIEWS_LOG_LINES_H
#define DRD_VIEWS_LOG_LINES_H

#include "flow/flow.h"
#include "store/descriptors.h"
#include "util/map.h"

/* `at` is the write that ended the line. */
typedef void (*log_line_fn)(void *context, const struct flow_at *at, const char *line);

struct log_lines {
    log_line_fn fn;
    void *context;
    struct descriptors *descriptors;
    struct map begun; /* by process and descriptor */
};

void log_lines_init(struct log_lines *l, log_line_fn fn, void *context);
void log_lines_fini(struct log_lines *l); /* reports the lines that have no end */
/* Needs every event. What another process than a node prints into a pipe is data for a script, and is left out. */
void log_lines_see(struct log_lines *l, const struct trace_event *event, bool is_node);
void log_lines_end(struct log_lines *l, uint32_t process); /* after its last event */

#endif
