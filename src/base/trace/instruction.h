/* Decodes x86-64 instructions far enough to move them and to find their operands, and tells whether some bytes in a
 * program's text are an instruction of their own. Source: Intel's Software Developer's Manual, volume 2, appendix A. */
#ifndef DRD_TRACE_INSTRUCTION_H
#define DRD_TRACE_INSTRUCTION_H

#include <stdbool.h>
#include <stdint.h>

#define INSTRUCTION_MOST 15 /* bytes */
#define SECOND_MAP 0x100    /* added to an opcode that follows 0f */

/* True if an instruction starts at `at`. The memory from `text` to INSTRUCTION_MOST bytes behind `at` is readable. */
bool instruction_starts_at(const uint8_t *text, const uint8_t *at);
/* The same, but also shortly after the zeros between two sections. */
bool instruction_starts_in_padded(const uint8_t *text, const uint8_t *at);

/* Where the processor continues after an instruction. */
enum flow { FLOW_ON, FLOW_BRANCH, FLOW_JUMP, FLOW_CALL, FLOW_UNKNOWN };

struct instruction {
    enum flow flow;
    bool is_movable;     /* A copy can run at another address, once its distance is corrected. */
    uint8_t length;      /* 0: no instruction that compilers write. Only `opcode` and `opcode_at` are set then. */
    uint8_t condition;   /* of FLOW_BRANCH */
    uint8_t distance_at; /* the offset of an operand's distance from %rip; 0: there is none */
    int32_t distance;    /* from its end to the target or the operand */
    uint16_t opcode;     /* With VEX or EVEX, this is the first byte of that prefix. */
    uint8_t opcode_at;   /* the number of prefixes */
    uint8_t modrm_at;    /* 0: it has no ModRM byte */
};

/* Reads at most INSTRUCTION_MOST bytes. */
struct instruction instruction_read(const uint8_t *start);

static inline bool instruction_is_string(const struct instruction *i)
{
    return (i->opcode >= 0xa4 && i->opcode <= 0xa7) || (i->opcode >= 0xaa && i->opcode <= 0xaf);
}

/* ---- instruction_operands.c, which the loader does not link: it has no room for it ---- */

/* Registers have DWARF's numbers. */
enum { X86_RBP = 6, X86_RSP = 7, X86_RIP = 16, X86_REGISTERS, X86_NO_REGISTER = X86_REGISTERS };

/* What the fields "mod" and "r/m" of a ModRM byte select. */
enum rm_kind {
    RM_NONE,
    RM_REGISTER, /* `base` is that register. */
    RM_MEMORY,   /* at base + (index << shift) + displacement */
    RM_UNKNOWN,  /* A prefix changes the meaning: VEX, EVEX, a segment or the size of addresses. */
};

struct operands {
    bool has_prefix;   /* other than one REX */
    uint8_t repeat;    /* the last prefix f2 or f3, or 0 */
    uint8_t word;      /* the size that the prefixes select: 2, 4 or 8 */
    uint8_t operation; /* the field "reg" of a ModRM byte, as an extension of the opcode */
    uint8_t reg;       /* the same field as a register, or the register of a push or pop */

    enum rm_kind kind;
    uint8_t base, index; /* Either may be X86_NO_REGISTER. */
    uint8_t shift;
    int64_t displacement; /* With X86_RIP, it counts from the start of the instruction. */
    int32_t immediate;    /* that follows a ModRM byte */
};

/* `i` was read from `start`. */
struct operands instruction_operands(const uint8_t *start, const struct instruction *i);
/* The address of an RM_MEMORY operand. */
uint64_t operands_address(const struct operands *o, const uint64_t registers[X86_REGISTERS]);

#endif
