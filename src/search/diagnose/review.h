/* A replay of one process of a rerun, with what a diagnosis adds to an inspector: the process's lines and holds, and
 * stacks of the program's own frames. No rerun may start while a review is open (see tracer/tracer.h). */
#ifndef DRD_DIAGNOSE_REVIEW_H
#define DRD_DIAGNOSE_REVIEW_H

#include "account/diagnosis.h"
#include "account/holds.h"
#include "diagnose/lines.h"
#include "source/excerpt.h"
#include "tracer/inspector.h"

/* What stays the same in all reruns. */
struct subject {
    struct lines lines; /* of the process that was reviewed last */
    uint32_t test_process;
    uint64_t test_task;
    char tested[256];         /* If the test is an installed library's own, the folder of that library; otherwise "". */
    struct excerpts excerpts; /* Their values come from the reruns, which are not kept. */
};

struct review {
    struct inspector *in; /* It has read the times. NULL: the review is closed. */
    struct subject *subject;
    const struct lines *lines;
    const struct run *run;
    struct run_hold *hold; /* of this process, with the inspector's times */
    size_t holds;
};

/* False if the process cannot be replayed here. Then nothing needs to be closed. */
bool review_open(struct review *r, struct subject *subject, const char *path, uint32_t process);
void review_close(struct review *r);

/* Keeps the program's own frames. False if there is none. */
bool review_name(struct review *r, const struct stack_trace *trace, uint64_t task, struct diagnosis_stack *out);
/* Goes to an event, and names the stack of the task that runs there. */
bool review_stack_at(struct review *r, uint64_t event, struct diagnosis_stack *out);
void review_frame(const struct review *r, const struct stack_frame *from, struct diagnosis_frame *out);
/* The lines of the machine-code function that contains an address. Returns how many. */
size_t review_function_lines(struct review *r, uint64_t address, const struct line **first);

/* Reads the values of the stack's line that diagnosis_users_frame chooses, for the explanation. It moves the inspector.
 * The visit needs no process. */
void review_values(struct review *r, enum excerpt_role role, const struct diagnosis_stack *stack,
                   struct excerpt_visit visit);

/* The hold or sleep that a step of the plan caused; NULL if it did not happen. */
struct plan_step;
const struct run_hold *review_hold_of(const struct review *r, const struct plan_step *step);

#endif
