/* The events that `drd log` selects, as lines, as JSON or as a graph. */
#ifndef DRD_VIEWS_LOG_EVENTS_H
#define DRD_VIEWS_LOG_EVENTS_H

#include "views/log_story.h"

struct log_options {
    struct args_list nodes, kinds;
    const char *from, *to, *grep;
    bool all, graph, ascii;
};

struct log {
    const struct log_options *options;
    struct cmd_context *c;
    struct run_view view;
    struct symbols *symbols;
    struct log_facts *facts;
    struct named_nodes named; /* by --node */
    struct step_view steps;   /* not open unless it is needed */
    struct descriptors *descriptors;
    unsigned step_kinds; /* views/log_kinds.h */
    bool has_event_kinds;
    struct log_bound from, to;
    bool started;
    struct log_style style;
    FILE *out;
    uint64_t shown;
    FILE *line; /* the line being made, in memory */
    char *text;
    size_t size;
};

bool log_events_print(struct log *l);
bool log_events_draw(struct log *l);
/* Callbacks, whose context is the log. The first needs every event, and the second is a log_fact_fn. */
void log_event_print(void *context, const struct trace_event *event, FILE *out);
void log_fact_print(void *context, int node, const struct step_at *at, const char *text);

#endif
