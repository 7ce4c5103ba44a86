/* Draws faults from a model (model.h). Each becomes a step at a later time, so the stored plan repeats the run. */
#ifndef DRD_SIMULATE_MODEL_DRAW_H
#define DRD_SIMULATE_MODEL_DRAW_H

#include <stdbool.h>
#include <stdint.h>

#include "simulate/model.h"
#include "store/workload_line.h"

struct due;
struct fault;
struct machine;
struct task;

/* ---- model_draw.c ---- */

void model_begin(struct machine *m);
void model_ready(struct machine *m);                                   /* The workload has said `DRD ready`. */
void model_strike(struct machine *m, uint64_t seed, const char *node); /* "": any */
void model_sent(struct machine *m, uint32_t from, uint32_t to);        /* a message between nodes; 0: no node */
void model_suspend(struct machine *m);                                 /* No fault is drawn before model_extend. */
void model_extend(struct machine *m, uint64_t ns);                     /* Faults are drawn for at least this time. */
void model_step_add(struct machine *m, uint64_t at, const struct fault *f);
/* A kind of fault that is possible now; MODEL_KINDS if there is none. */
enum model_kind model_kind_draw(struct machine *m, const struct model *model);
/* Schedules such a fault `delay` ns from now, on `target` if that node runs and the model allows it. */
void model_inject(struct machine *m, enum model_kind kind, uint64_t delay, const char *target);
/* Schedules MODEL_KILL or MODEL_CRASH before the node's next call, and a quick restart. False: the model forbids it. */
bool model_interrupt(struct machine *m, enum model_kind kind, uint32_t node);
/* True if only the drawing needs this event. The stored plan lacks it, so it must not affect the run. */
bool model_hides(const struct machine *m, const struct due *due);

/* ---- model_aim.c: faults that aim at a workload's actions ---- */

enum file_step { FILE_STEP_NONE = 0, FILE_STEP_WRITE = 1, FILE_STEP_SYNC = 2, FILE_STEP_NAME = 4 };

#define AIM_ACTIONS 32

struct model_aim {
    enum { AIM_IS_IDLE, AIM_AWAITS_ACTION, AIM_AWAITS_TIME, AIM_AWAITS_END, AIM_AWAITS_FILES } state;
    enum model_kind kind;
    uint32_t node;
    uint64_t since;    /* machine_now at the action */
    char name[64];     /* of the action */
    uint64_t fires_at; /* AIM_AWAITS_TIME */
    unsigned steps;    /* AIM_AWAITS_FILES: the kinds of file_step that count */
    uint64_t steps_left;
    struct action_time {
        char name[64];
        uint64_t began, took; /* the latest time that it ran */
    } action[AIM_ACTIONS];
};

bool model_aim_takes(struct machine *m); /* True if the fault that is due waits for the next action instead. */
void model_aim_cancel(struct machine *m);
void model_aim_line(struct machine *m, const struct workload_line *line);
enum file_step model_aim_step_of(const struct machine *m, const struct task *t); /* NONE if the call does not count */
void model_aim_step(struct machine *m);

#endif
