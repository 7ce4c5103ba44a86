/* Decodes x86-64 instructions far enough to move them, and tells whether some bytes in a program's text are an
 * instruction of their own. Source: Intel's Software Developer's Manual, volume 2, appendix A. */
#ifndef DRD_TRACE_INSTRUCTION_H
#define DRD_TRACE_INSTRUCTION_H

#include <stdbool.h>
#include <stdint.h>

#define INSTRUCTION_MOST 15 /* bytes */

/* True if an instruction starts at `at`. The memory from `text` to INSTRUCTION_MOST bytes behind `at` is readable. */
bool instruction_starts_at(const uint8_t *text, const uint8_t *at);

/* Where the processor continues after an instruction. */
enum flow { FLOW_ON, FLOW_BRANCH, FLOW_JUMP, FLOW_CALL, FLOW_UNKNOWN };

struct instruction {
    enum flow flow;
    bool is_movable; /* A copy can run at another address, once its distance is corrected. */
    uint8_t length;
    uint8_t condition;   /* of FLOW_BRANCH */
    uint8_t distance_at; /* FLOW_ON: the offset of an operand's distance from %rip; 0: there is none */
    int32_t distance;    /* from its end to the target or the operand */
};

struct instruction instruction_read(const uint8_t *start);

#endif
