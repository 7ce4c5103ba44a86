/* See the opcode maps in appendix A of Intel's Software Developer's Manual, volume 2. */
#include "trace/operand.h"

struct form {
    unsigned size; /* 0: no memory operand */
    bool is_store;
};

static struct form one_byte_form(unsigned opcode, const struct operands *o)
{
    const unsigned size = opcode & 1 ? o->word : 1;
    if (opcode < 0x40 && (opcode & 7) < 4)
        return (struct form){.size = size};

    switch (opcode) {
    case 0x63: return (struct form){.size = 4};
    case 0x69:
    case 0x6b:
    case 0x80:
    case 0x81:
    case 0x83:
    case 0x85: /* 0x84 is left out: it is Go's check for a nil pointer. */
    case 0x86:
    case 0x87:
    case 0x8a:
    case 0x8b:
    case 0xc0:
    case 0xc1:
    case 0xd0 ... 0xd3:
    case 0xf6:
    case 0xf7: return (struct form){.size = size};
    case 0x88:
    case 0x89:
    case 0xc6:
    case 0xc7: return (struct form){.size = size, .is_store = true};
    case 0xfe:
    case 0xff: return (struct form){.size = o->operation < 2 ? size : 0};
    default: return (struct form){0};
    }
}

static struct form two_byte_form(unsigned opcode, const struct operands *o)
{
    const unsigned vector = !o->repeat ? 16 : o->repeat == 0xf2 ? 8 : 4; /* of a floating-point operation */
    switch (opcode - SECOND_MAP) {
    case 0x10:
    case 0x28:
    case 0x58 ... 0x5f: return (struct form){.size = vector};
    case 0x11:
    case 0x29: return (struct form){.size = vector, .is_store = true};
    case 0x6f: return (struct form){.size = 16};
    case 0x7f: return (struct form){.size = 16, .is_store = true};
    case 0xd6: return (struct form){.size = 8, .is_store = true};
    case 0x90 ... 0x9f: return (struct form){.size = 1, .is_store = true};
    case 0x40 ... 0x4f:
    case 0xaf:
    case 0xb1:
    case 0xba:
    case 0xc1: return (struct form){.size = o->word};
    case 0xb0:
    case 0xb6:
    case 0xbe:
    case 0xc0: return (struct form){.size = 1};
    case 0xb7:
    case 0xbf: return (struct form){.size = 2};
    default: return (struct form){0};
    }
}

static bool is_update(unsigned opcode, const struct operands *o)
{
    enum { COMPARE = 7 }; /* of the eight arithmetic operations */
    switch (opcode) {
    case 0x00 ... 0x3f: return (opcode & 7) < 2 && opcode >> 3 != COMPARE;
    case 0x80 ... 0x83: return o->operation != COMPARE;
    case 0x86:
    case 0x87:
    case 0xfe:
    case 0xff:
    case SECOND_MAP + 0xb0:
    case SECOND_MAP + 0xb1:
    case SECOND_MAP + 0xc0:
    case SECOND_MAP + 0xc1: return true;
    default: return false;
    }
}

bool operand_find(const uint8_t code[OPERAND_CODE], const uint64_t registers[X86_REGISTERS], struct operand *out)
{
    const struct instruction i = instruction_read(code);
    const struct operands o = instruction_operands(code, &i);
    const struct form form = i.opcode < SECOND_MAP ? one_byte_form(i.opcode, &o) : two_byte_form(i.opcode, &o);
    if (!form.size || o.kind != RM_MEMORY)
        return false;

    *out = (struct operand){operands_address(&o, registers), form.size, form.is_store,
                            form.is_store || is_update(i.opcode, &o)};
    return true;
}
