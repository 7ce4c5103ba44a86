/* The stacks of a process that a tracer has stopped. */
#ifndef DRD_TRACER_TRACER_STACK_H
#define DRD_TRACER_TRACER_STACK_H

#include "replay/stack.h"
#include "tracer/tracer.h"

/* NULL if the program cannot be read. Destroy the unwinder before the tracer is closed. */
struct unwinder *tracer_unwinder(struct tracer *t);

/* The stack of a goroutine that is at this place. `memory` is the process's /proc/PID/mem. */
void stack_trace_go(const struct go_program *g, int memory, struct go_place at, struct stack_trace *out);

/* Whether a frame is of the project or of one of its libraries: not of the language's library, and not generated. */
bool stack_frame_is_own(const struct stack_frame *f);

#endif
