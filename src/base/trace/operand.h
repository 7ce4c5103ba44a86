/* The memory that an x86-64 instruction accesses. */
#ifndef DRD_TRACE_OPERAND_H
#define DRD_TRACE_OPERAND_H

#include "trace/instruction.h"

#define OPERAND_CODE INSTRUCTION_MOST /* bytes that operand_find may read */

struct operand {
    uint64_t address;
    unsigned size;   /* 1 to 16 */
    bool is_store;   /* the instruction does not read it */
    bool is_written; /* by a store, an exchange, or arithmetic such as `x += 1` */
};

/* `registers` are in DWARF's order, with the instruction's address last. False if the instruction has no memory
 * operand, or is of a kind that compilers do not use for variables: AVX, x87, strings, thread-local storage. */
bool operand_find(const uint8_t code[OPERAND_CODE], const uint64_t registers[X86_REGISTERS], struct operand *out);

#endif
