/* Carries out the instruction under a breakpoint in the frame of its signal. A single step would cost a second trap. */
#ifndef DRD_SHIM_EMULATE_H
#define DRD_SHIM_EMULATE_H

#include <stdbool.h>
#include <stdint.h>
#include <ucontext.h>

#ifdef __x86_64__
/* `first` is the byte that the breakpoint replaced. False: nothing has changed, and the instruction needs a step. */
__attribute__((visibility("hidden"))) bool emulate_instruction(ucontext_t *frame, uint8_t first);
#else
#define emulate_instruction(frame, first) false
#endif

#endif
