/* A decoded instruction of x86-64. Only drd_machine links a decoder, so this has no pointers. */
#ifndef DRD_CODE_INSTRUCTION_H
#define DRD_CODE_INSTRUCTION_H

#include <stdbool.h>
#include <stdint.h>

#define INSN_OPERANDS 3
#define INSN_NO_REGISTER 0xff /* Registers have their DWARF numbers. */

enum insn_kind {
    INSN_OTHER, /* It computes. */
    INSN_NOP,
    INSN_MOVE, /* also with an extension, of vectors, and an exchange */
    INSN_ADDRESS,
    INSN_ADD,      /* inc too, with an immediate of 1 */
    INSN_SUBTRACT, /* dec too */
    INSN_COMPARE,
    INSN_TEST,
    INSN_SET,
    INSN_SELECT,
    INSN_PUSH,
    INSN_POP,
    INSN_BRANCH,
    INSN_JUMP,
    INSN_CALL,
    INSN_RETURN,
    INSN_TRAP, /* ud2, int3, hlt, or bytes that are no instruction */
    INSN_KINDS
};

enum insn_place { INSN_NOWHERE, INSN_REGISTER, INSN_MEMORY, INSN_IMMEDIATE };

struct insn_operand {
    uint8_t place; /* enum insn_place */
    uint8_t reg, size;
    uint8_t is_read, is_written;
};

struct insn {
    uint64_t pc;
    uint64_t target; /* of a direct branch, jump or call; else 0 */
    int64_t immediate;
    int64_t displacement; /* An address relative to the pc is made absolute, and has no base. */
    uint8_t base, index, scale;
    uint8_t length;
    uint8_t kind;                               /* enum insn_kind. An idiom that clears a register is a move of 0. */
    uint8_t condition;                          /* of a branch, a set or a select: the low four bits of its opcode */
    struct insn_operand operand[INSN_OPERANDS]; /* the destination first */
};

#endif
