/* The story of a run: the steps of its nodes, their starts and exits, faults, and printed lines. */
#ifndef DRD_VIEWS_LOG_STORY_H
#define DRD_VIEWS_LOG_STORY_H

#include "views/log_rows.h"
#include "views/node_names.h"
#include "views/step_view.h"

/* One end of the range: an event, a step, or a time. */
struct log_bound {
    bool given, is_event;
    struct step_at at;
};

struct log_story {
    const struct step_view *view;
    struct log_style style;
    bool json;
    const struct named_node *node; /* none: all nodes */
    size_t nodes;
    struct log_bound from, to;
    unsigned kinds;   /* views/log_kinds.h; 0: all. Nothing folds if rows are selected by kind or by text. */
    const char *grep; /* may be NULL */

    /* Optional. Gets every event, and may print rows for it. */
    void (*event_print)(void *context, const struct trace_event *event, FILE *out);
    void *context;
};

bool log_story_print(const struct log_story *story, uint64_t *rows, struct drd_error *e);

#endif
