/* Carries out the instruction under a breakpoint in the frame of its signal. A single step would cost a second trap. */
#ifndef DRD_SHIM_EMULATE_H
#define DRD_SHIM_EMULATE_H

#include <stdbool.h>
#include <stdint.h>
#include <ucontext.h>

#ifdef __x86_64__
/* `first` is the byte that the breakpoint replaced. False: nothing has changed, and the instruction needs a step.
 * An instruction that sets the flags also sets `result`. A comparison's result is the difference. */
__attribute__((visibility("hidden"))) bool emulate_with_result(ucontext_t *frame, uint8_t first, uint64_t *result);
/* The address that a ModRM byte selects in memory. If it counts from %rip, this is only the distance. */
__attribute__((visibility("hidden"))) uint64_t emulate_operand_address(ucontext_t *frame, const uint8_t *modrm,
                                                                       uint8_t rex);
#else
#define emulate_with_result(frame, first, result) false
#endif

#define emulate_instruction(frame, first) emulate_with_result(frame, first, &(uint64_t){0})

#endif
