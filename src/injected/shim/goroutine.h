/* A goroutine that sleeps at any instruction, while the other goroutines of its process run on. Go 1.17 and later.
 *
 * The goroutine does what it would do for a slow system call: it gives up its processor, its thread waits, and it asks
 * for a processor again. Each of these moves is recorded with a hold, so a replay needs only goroutine_move. */
#ifndef DRD_SHIM_GOROUTINE_H
#define DRD_SHIM_GOROUTINE_H

#include "shim/shim.h"

#pragma GCC visibility push(hidden)

#define GOROUTINES_ASLEEP 128 /* at a time */

enum goroutine_move_kind {
    GOROUTINE_STAYS,
    GOROUTINE_LEAVES,  /* saves its registers and calls `enter` */
    GOROUTINE_RETURNS, /* calls `exit` */
    GOROUTINE_GOES_ON, /* gets its registers back */
    /* No sleep: the function whose entry it has reached returns at once. Its results take `frame_size` registers, and
     * are zero. If `enter` is an itab, the last result is an error of that type. */
    GOROUTINE_SKIPS,
    GOROUTINE_STORES, /* No sleep: the integer of `frame_size` bytes at `enter` becomes `exit`. */
};

/* Both calls return to `stop`. That instruction has a breakpoint, and never runs. */
struct goroutine_move {
    enum goroutine_move_kind kind;
    uintptr_t enter, exit; /* runtime.entersyscallblock and runtime.exitsyscall */
    uintptr_t stop;
    uint32_t frame_size; /* of the function that contains `stop` */
};

#ifdef __x86_64__
/* `locks` is the offset of runtime.m.locks. */
bool goroutine_can_leave(const ucontext_t *frame, uint32_t locks);
void goroutine_move(ucontext_t *frame, const struct goroutine_move *move);
/* The next move of a goroutine that is at the stop and has slept enough. */
struct goroutine_move goroutine_wake(const ucontext_t *frame);
uintptr_t goroutine_stop(void); /* 0: no goroutine sleeps */
#else
#define goroutine_can_leave(frame, locks) ((void)(frame), false)
#define goroutine_move(frame, move) ((void)(move))
#define goroutine_wake(frame) ((struct goroutine_move){0})
#define goroutine_stop() ((uintptr_t)0)
#endif

#pragma GCC visibility pop

#endif
