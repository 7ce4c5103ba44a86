/* The hooks and the resident engine are one image, which drd puts into a replayed process. */
#ifndef DRD_HOOK_HOOK_H
#define DRD_HOOK_HOOK_H

#include <stddef.h>

#include "trace/hooks.h"

/* ---- enter.S ---- */

bool hook_copy(void *to, const void *from, size_t size); /* False: the source is not readable. */
extern const char hook_copy_move[], hook_copy_end[];

/* ---- hook.c ---- */

void hook_hit(const struct hook_frame *frame);
long hook_kernel_call(long number, long a, long b, long c, long d, long e);
void hook_drd_call(enum hook_call call, uint64_t a, uint64_t b);
/* Ends the process. drd then replays it again, and evaluates the probes itself. */
_Noreturn void hook_give_up(void);

/* ---- src/inspect/resident ---- */

void resident_begin(void);
void resident_hit(const struct hook_frame *frame, uint64_t site);

#endif
