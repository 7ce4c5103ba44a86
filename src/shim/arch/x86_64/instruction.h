/* Tells whether some bytes in a program's text are an instruction of their own, without knowing where a function
 * starts. Source: Intel's Software Developer's Manual, volume 2, appendix A. */
#ifndef DRD_SHIM_ARCH_X86_64_INSTRUCTION_H
#define DRD_SHIM_ARCH_X86_64_INSTRUCTION_H

#include <stdbool.h>
#include <stdint.h>

#define INSTRUCTION_MOST 15 /* bytes */

/* True if an instruction starts at `at`. The memory from `text` to INSTRUCTION_MOST bytes behind `at` is readable. */
bool instruction_starts_at(const uint8_t *text, const uint8_t *at);

#endif
