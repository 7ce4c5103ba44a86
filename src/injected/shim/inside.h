/* Faults between the nodes inside one Go process (trace/inside.h). inside.c follows the nodes and applies faults,
 * inside_choice.c is the policy of a seed, and hold_sleep.c counts the visits at which faults begin. */
#ifndef DRD_SHIM_INSIDE_H
#define DRD_SHIM_INSIDE_H

#include "shim/holds.h"

#pragma GCC visibility push(hidden)

/* What the policy may know of the process. */
struct inside_view {
    const struct inside_sites *sites;
    uintptr_t base;
    uint32_t nodes;    /* the set of all that have started */
    uint32_t recent;   /* those that were active lately */
    uint32_t active;   /* faults in force */
    uint64_t timeout;  /* ns: the election timeout; 0 before the first election */
    uint64_t began_at; /* the latest of: the first election, the start of a new node, the workload's `ready` */
    uint8_t leader;    /* the latest; 0: not known */
    uint64_t leads_since;
    bool has_sends, has_sockets;
};

/* inside.c */
bool inside_begin(const struct points_program *program);                /* false: this process gets no such faults */
bool inside_trapped(const struct point *p, const struct hold *arrival); /* true: the frame has changed, or comes back */
/* The fault that the seed begins at this visit of a line. Returns its length, or 0. */
uint64_t inside_choose(const struct point *p, uintptr_t goroutine, uint32_t visit, struct inside_fault *fault);
void inside_fault_begins(const struct inside_fault *fault, uint64_t ns); /* next to its record */
uint8_t inside_node_of(uintptr_t goroutine);                             /* 0: none */

/* inside_choice.c */
void choice_begin(const struct inside_view *view, void *memory);
size_t choice_memory(void);
uint32_t choice_last_visit(uint32_t key); /* after which a line is no longer watched */
uint64_t choice_make(const struct inside_view *view, const struct point *p, uint8_t node, uint32_t visit,
                     struct inside_fault *fault);

#pragma GCC visibility pop

#endif
