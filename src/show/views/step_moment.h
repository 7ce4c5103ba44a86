/* The cluster at one event or step, for `drd show` and the debugger. */
#ifndef DRD_VIEWS_STEP_MOMENT_H
#define DRD_VIEWS_STEP_MOMENT_H

#include "probe/probe.h"
#include "steps/logs_table.h"
#include "views/step_fields.h"
#include "views/step_view.h"

struct moment_node {
    struct step_state state;
    struct step_at step; /* its latest */
    uint64_t next_event; /* of that step's process: the first after the moment */
    bool is_down;
    struct logs_cell log[LOGS_ROWS]; /* from step_moment.log_first on */
};

struct step_moment {
    struct step_at at; /* the fact that was named; its order is 0 for an event without one */
    int node;          /* of that fact; else -1 */
    bool is_probed;    /* The fact is between two events. */
    bool is_cause;     /* The step broke step_view.cause. */
    uint32_t messages; /* that the event itself carries */
    char fact[SENTENCE_MAX];
    struct step_entries *entries; /* of the fact's message; may be NULL */

    /* A probe sees a node's changes only at its next sample. If the event may lie in between, this is a fact of that
     * sample. Otherwise its order is 0. */
    struct step_at pending;

    bool has_step;
    struct raft_step step;
    struct step_at previous, next; /* steps of its node */
    struct moment_arrival {
        int node;
        struct step_at at;
    } arrival[STEP_SENT_MAX]; /* of each message that the step sent, if that was soon */

    uint64_t time;
    size_t cluster;
    uint64_t log_first;        /* an index */
    struct moment_node *state; /* as raft_model.node */
};

/* `named` has a process, a sequence and perhaps a part. False: the run is damaged, or the event lacks that part. */
bool step_moment_read(struct step_moment *m, const struct step_view *v, const struct step_at *named,
                      struct drd_error *e);
/* The same for several moments, in one pass. `is_found` gets the result of each. */
void step_moments_read(struct step_moment *m, bool *is_found, size_t count, const struct step_view *v,
                       const struct step_at *named);
void step_moment_fini(struct step_moment *m);
/* Replays to a probed fact. Returns the number of frames, which is 0 if the replay does not come to it. */
size_t step_moment_frames(const struct step_moment *m, const struct step_view *v, struct replay_frame *out,
                          struct tracer_visit *visit);

/* show_step.c */
void show_step_print(const struct step_moment *m, const struct step_view *v, bool color, FILE *out);
void show_cluster_print(const struct step_moment *m, const struct step_view *v, bool color);
void show_moment_json(const struct step_moment *m, const struct step_view *v, struct json_writer *j);

#endif
