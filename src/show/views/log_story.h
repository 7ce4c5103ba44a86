/* The story of a run: the steps of its nodes, their starts and exits, faults, and printed lines. */
#ifndef DRD_VIEWS_LOG_STORY_H
#define DRD_VIEWS_LOG_STORY_H

#include "history/operations.h"
#include "views/log_rows.h"
#include "views/node_names.h"
#include "views/step_view.h"

/* One end of the range: an event, a step, or a time. */
struct log_bound {
    bool given, is_event;
    struct step_at at;
};

static inline bool log_bound_is(const struct log_bound *b, const struct trace_event *event)
{
    return b->is_event && b->at.process == event->process && b->at.sequence == event->sequence;
}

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

enum log_item_kind {
    LOG_ITEM_STEP,
    LOG_ITEM_START, /* of a process */
    LOG_ITEM_EXIT,
    LOG_ITEM_LAST_EVENT, /* The process may have waited for long before it ended. */
    LOG_ITEM_FAULT,
    LOG_ITEM_OUTPUT,
    LOG_ITEM_OPERATION,
    LOG_ITEM_NAMED, /* an event that was asked for */
};

/* A row as data. It lasts for one call. */
struct log_item {
    enum log_item_kind kind;
    bool is_landmark;
    const char *text;
    const struct raft_step *step; /* may be NULL */
    const struct operation *op;   /* likewise */
    struct step_at at;            /* A row that is no step has the order of the fact before it. */
};

struct log_listener {
    void *context;
    void (*item)(void *context, const struct log_item *item);
    /* Comes before the item of the fact's step. `owner` is as steps_owner gives it. */
    void (*fact)(void *context, const struct raft_observation *seen, const struct step_at *owner);
    /* The text of a further row for an event that has only steps, or no row. NULL: it needs none. "": the event is
     * described as by --all. */
    const char *(*event_text)(void *context, const struct trace_event *event);
    bool (*is_node)(void *context, uint32_t process);
};

/* Gives every row to the listener. Nothing folds, and nothing is printed. */
bool log_story_tell(const struct step_view *view, const struct log_listener *listener, struct drd_error *e);

#endif
