/* Moves of a tracer from each exit of DRD's gate to the next entry. In between, one thread executes only ordinary
 * instructions, and nothing else changes the process. Some calls are no events, so two stretches may precede one event.
 *
 * The tracer must have no points. tracer_stopped does not describe these stops. */
#ifndef DRD_TRACER_STRETCH_H
#define DRD_TRACER_STRETCH_H

#include <stdint.h>

#include "util/error.h"

#define STRETCH_REGISTERS 16
#define STRETCH_XMM_AT 160 /* in the format of xsave */
#define STRETCH_YMM_AT 576
#define STRETCH_VECTOR_BYTES 832

struct tracer;

struct stretch_registers {
    uint64_t value[STRETCH_REGISTERS]; /* by DWARF number */
    uint64_t pc;
};

struct stretch {
    uint64_t event; /* the next one */
    uint32_t thread;
    struct stretch_registers registers;
    uint64_t flags, thread_pointer;
    uint64_t gate; /* where calls enter it without a trap */
    _Alignas(16) uint8_t vectors[STRETCH_VECTOR_BYTES];
    /* If the event is an interruption, the thread stops at this arrival at the pc since the previous event. */
    uint64_t stop_pc, arrivals;
};

enum stretch_outcome {
    STRETCH_FAILED,
    STRETCH_REACHED,
    STRETCH_OVER, /* The recording ends. */
};

/* Goes to the first stretch before the event `from`. The moves below must not pass `until`. */
enum stretch_outcome tracer_stretch_first(struct tracer *t, uint64_t from, uint64_t until, struct stretch *out,
                                          struct drd_error *e);
/* Runs to the call, fault or interruption that ends the stretch. At a call, rcx has the address after it. */
enum stretch_outcome tracer_stretch_end(struct tracer *t, struct stretch_registers *out, struct drd_error *e);
enum stretch_outcome tracer_stretch_next(struct tracer *t, struct stretch *out, struct drd_error *e);

/* False if drd has got a signal. The moves look by themselves; this is for long work between them. */
bool tracer_check_signals(struct tracer *t, struct drd_error *e);
/* Like tracer_read, but all or nothing, and it fails where the program would fault. */
bool tracer_load(struct tracer *t, uint64_t address, void *to, uint64_t size);

#endif
