/* A run opened for its steps: the names of its nodes, and the step that `drd explain` blames. */
#ifndef DRD_VIEWS_STEP_VIEW_H
#define DRD_VIEWS_STEP_VIEW_H

#include "steps/step_words.h"
#include "util/json.h"
#include "verdict/conclusion.h"
#include "views/node_names.h"
#include "views/run_view.h"

struct step_view {
    const struct run_view *run;
    struct step_names names;
    const struct raft_break *cause; /* NULL: none, or it was not asked for */
    struct raft_model *model;       /* NULL if the conclusion has it */
    struct conclusion *conclusion;
};

enum step_view_use {
    STEPS_AS_TEXT,
    STEPS_WITH_CAUSE, /* as text, with the step that broke a rule */
    STEPS_AS_DATA,    /* for JSON or SQL, whose names do not change: see raft/short_names.h */
};

/* Probes the run if adapters do not show its Raft. False: the run is damaged, and nothing needs to be closed. */
bool step_view_open(struct step_view *v, const struct run_view *run, enum step_view_use use, struct drd_error *e);
void step_view_close(struct step_view *v);

/* Whether one of these names selects the node. No names select all. `node` is -1 for what the whole process did. */
bool step_view_selects(const struct step_view *v, const struct named_node *name, size_t names, uint32_t process,
                       int node);
/* Columns that are enough for the names of most steps. */
int step_view_name_width(const struct step_view *v);

struct step_pass {
    struct steps *steps;
    void *context;
    void (*fact)(void *context, const struct raft_observation *seen); /* after `steps` has seen it */
    bool (*event)(void *context, const struct trace_event *event);    /* as in raft_reading; may be NULL */
};

/* Reads the run once, and finishes the steps. */
bool step_view_read(const struct step_view *v, const struct step_pass *pass, struct drd_error *e);

/* step_json.c: members of an open object. The first are those that every event has. */
void step_event_json(const struct step_view *v, int node, const struct step_at *at, struct json_writer *j);
void step_json(const struct step_view *v, const struct raft_step *step, struct json_writer *j);
void step_timer_json(const struct step_view *v, const struct raft_step *step, struct json_writer *j);
void step_state_json(const struct step_view *v, int node, const struct step_state *s, struct json_writer *j);

#endif
