/* A replay of one process, in the terms that a diagnosis needs: tasks, times, lines and the program's own frames.
 * A task is a goroutine, or a thread of a program in another language. Only one inspector can be open at a time, and no
 * rerun may start meanwhile (see tracer/tracer.h). */
#ifndef DRD_DIAGNOSE_INSPECTOR_H
#define DRD_DIAGNOSE_INSPECTOR_H

#include "diagnose/lines.h"
#include "explain/diagnosis.h"
#include "explain/holds.h"
#include "tracer/goroutines.h"
#include "tracer/tracer_stack.h"
#include "source/excerpt.h"

enum { REGISTER_AX = 0, REGISTER_CX = 2, REGISTER_BX = 3, REGISTER_BP = 6, REGISTER_G = 14 };

/* What stays the same in all reruns. */
struct subject {
    struct lines lines; /* of the process that was inspected last */
    uint32_t test_process;
    uint64_t test_task;
    struct excerpts excerpts; /* Their values come from the reruns, which are not kept. */
};

struct inspector {
    struct subject *subject;
    const struct lines *lines;
    struct store *store;
    struct store_process *process;
    size_t processes;
    uint32_t number;
    struct tracer *tracer;
    struct unwinder *unwinder;
    const struct go_program *go; /* NULL: another language */
    struct go_runtime runtime;
    uint64_t *time; /* of each event, in ns since the run began */
    size_t events;
    struct run_hold *hold; /* of this process; `time` as above */
    size_t holds;
    struct drd_error error;
};

/* False if the process cannot be replayed here. Then nothing needs to be closed. */
bool inspector_open(struct inspector *in, struct subject *subject, const char *path, uint32_t process);
void inspector_close(struct inspector *in);

/* ---- moving ---- */

bool inspector_goto(struct inspector *in, uint64_t event);
bool inspector_set_points(struct inspector *in, const struct tracer_point *point, size_t count);
/* Runs to the next hit before the event `until`. NULL: there is none. */
const struct tracer_stop *inspector_next_hit(struct inspector *in, uint64_t until);
/* Runs until this task is about to execute an address. */
bool inspector_run_to(struct inspector *in, uint64_t task, uint64_t address, uint64_t until);

/* ---- the stopped process ---- */

uint64_t inspector_register(const struct inspector *in, unsigned number);
uint64_t inspector_word(struct inspector *in, uint64_t address);
uint64_t inspector_task(struct inspector *in); /* the running one; 0: Go's scheduler runs */
uint64_t inspector_now(const struct inspector *in);
/* The running task's stack. After a watchpoint's hit it begins at the instruction that has just run. */
void inspector_trace(struct inspector *in, bool is_after, struct stack_trace *out);

/* ---- names ---- */

/* Keeps the program's own frames. False if there is none. */
bool inspector_name(struct inspector *in, const struct stack_trace *trace, uint64_t task, struct diagnosis_stack *out);
bool inspector_stack(struct inspector *in, bool is_after, struct diagnosis_stack *out); /* of the running task */
void inspector_frame(const struct replay_frame *from, struct diagnosis_frame *out);
/* The frames at one address: the function, and before it those that are inlined there. Valid until the next name. */
size_t inspector_frames_at(struct inspector *in, uint64_t address, const struct stack_frame **frames);
/* The lines of the machine-code function that contains an address. Returns how many. */
size_t inspector_function_lines(struct inspector *in, uint64_t address, const struct line **first);
/* Where to break for a call of a Go function; 0 if the program has no such function. */
uint64_t inspector_go_function(const struct inspector *in, const char *name);

/* Reads the values of a line of the stack for the explanation. It moves the inspector. The visit needs no process. */
void inspector_values(struct inspector *in, enum excerpt_role role, const struct diagnosis_stack *stack, size_t frame,
                      struct excerpt_visit visit);

/* ---- the stream ---- */

uint64_t inspector_event_at(const struct inspector *in, uint64_t time); /* the first event at or after that time */
/* The hold or sleep that a step of the plan caused; NULL if it did not happen. */
struct plan_step;
const struct run_hold *inspector_hold_of(const struct inspector *in, const struct plan_step *step);

#endif
