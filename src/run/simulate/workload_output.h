/* The lines that a workload prints (store/workload_line.h), as the simulator sees them in reads and writes. */
#ifndef DRD_SIMULATE_WORKLOAD_OUTPUT_H
#define DRD_SIMULATE_WORKLOAD_OUTPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/workload_line.h"

struct machine;
struct process;
struct task;

struct workload_output {
    bool is_awaited;              /* The plan has the setting `workload`. */
    uint64_t ready_at, action_at; /* machine_now at `DRD ready` and at the latest action; 0: not yet */
    bool is_redirected;           /* A line went into a pipe or a file, so another process may relay it. */
    bool is_broken;
    struct workload_line broken;
    const struct task *breaker; /* It printed that line, and has not recorded the write yet. */
};

/* True if the run follows the rules for workloads. `DRD ready` switches them on without the setting too. */
static inline bool workload_output_applies(const struct workload_output *w)
{
    return w->is_awaited || w->ready_at;
}

static inline bool workload_output_ends_run(const struct workload_output *w)
{
    return w->is_broken && !w->breaker;
}

static inline bool workload_output_is_watched(int64_t fd)
{
    return (int32_t)fd == 1 || (int32_t)fd == 2;
}

/* The thread has transferred these bytes through the descriptor that is its call's first argument. */
void workload_output_written(struct machine *m, struct task *t, const uint8_t *bytes, size_t size);
void workload_output_read(struct machine *m, const struct task *t, const uint8_t *bytes, size_t size);
void workload_output_forget(struct process *p);

#endif
