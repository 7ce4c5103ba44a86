/* The memory limit of a simulated run. It applies to each process, and to all simulated files together. */
#ifndef DRD_SIMULATE_MEMORY_LIMIT_H
#define DRD_SIMULATE_MEMORY_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

struct machine;
struct process;
struct task;

struct memory_limit {
    uint64_t most;   /* bytes */
    bool is_planned; /* by the setting `memory`. Else the limit only protects this machine, and is no finding. */
    uint64_t files;  /* bytes that the simulated files hold */
    bool is_reached;
    uint32_t process; /* the number of its stream; 0: the files reached the limit */
    uint64_t allocated;
};

/* What the simulator knows about a process that has allocated more than the limit, and has not used enough of it. */
struct memory_suspicion {
    uint64_t look_at; /* real time before which it cannot reach the limit; 0: it is not suspected */
    bool is_close;    /* It gets no lease, so the run ends at the same call each time. */
};

void memory_limit_begin(struct machine *m);
/* Checks the thread's process; false if the run ends. `has_allocated`: it has sent MAIL_ALLOCATED. */
bool memory_limit_allows(struct machine *m, const struct task *t, bool has_allocated);
/* Real ns until the process must be checked again, at most `longest`. */
long memory_limit_pause(const struct process *p, long longest);
void memory_limit_check_files(struct machine *m);

#endif
