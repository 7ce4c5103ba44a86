/* The time that file calls take under the plan's `files` step. Without it they take as long as any other call. */
#ifndef DRD_SIMULATE_FILE_TIME_H
#define DRD_SIMULATE_FILE_TIME_H

#include <stdbool.h>

struct machine;
struct task;

/* True while the thread's call still takes its time. The call takes effect after that. */
bool file_call_waits(struct machine *m, struct task *t);

#endif
