/* See the opcode maps in appendix A of Intel's Software Developer's Manual, volume 2. */
#include "diagnose/operand.h"

#include <string.h>

#define PREFIXES_MOST 8
#define REX_W 8
#define REX_X 2
#define REX_B 1

struct form {
    unsigned size; /* 0: no memory operand */
    unsigned immediate;
    bool is_store;
};

/* `word` is the size that the prefixes select, and `extension` the middle field of the ModRM byte. */
static struct form one_byte_form(uint8_t opcode, unsigned extension, unsigned word)
{
    const unsigned size = opcode & 1 ? word : 1;
    const unsigned immediate = size == 8 ? 4 : size;
    if (opcode < 0x40 && (opcode & 7) < 4)
        return (struct form){.size = size};

    switch (opcode) {
    case 0x63: return (struct form){.size = 4};
    case 0x69:
    case 0x80:
    case 0x81: return (struct form){.size = size, .immediate = immediate};
    case 0x6b:
    case 0x83:
    case 0xc0:
    case 0xc1: return (struct form){.size = size, .immediate = 1};
    case 0x85: /* 0x84 is left out: it is Go's check for a nil pointer. */
    case 0x86:
    case 0x87:
    case 0x8a:
    case 0x8b:
    case 0xd0 ... 0xd3: return (struct form){.size = size};
    case 0x88:
    case 0x89: return (struct form){.size = size, .is_store = true};
    case 0xc6:
    case 0xc7: return (struct form){.size = size, .immediate = immediate, .is_store = true};
    case 0xf6:
    case 0xf7: return (struct form){.size = size, .immediate = extension < 2 ? immediate : 0};
    case 0xfe:
    case 0xff: return (struct form){.size = extension < 2 ? size : 0};
    default: return (struct form){0};
    }
}

/* `vector` is the size that the prefixes select for a floating-point operation. */
static struct form two_byte_form(uint8_t opcode, unsigned word, unsigned vector)
{
    switch (opcode) {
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
    case 0xc1: return (struct form){.size = word};
    case 0xb0:
    case 0xb6:
    case 0xbe:
    case 0xc0: return (struct form){.size = 1};
    case 0xb7:
    case 0xbf: return (struct form){.size = 2};
    case 0xba: return (struct form){.size = word, .immediate = 1};
    default: return (struct form){0};
    }
}

static uint64_t register_value(const uint64_t *registers, unsigned field, bool is_extended)
{
    static const uint8_t dwarf_number[8] = {0, 2, 1, 3, 7, 6, 4, 5};
    return registers[is_extended ? 8 + field : dwarf_number[field]];
}

static int64_t displacement_read(const uint8_t *at, unsigned size)
{
    int32_t wide = 0;
    if (size == 1)
        return (int8_t)*at;
    memcpy(&wide, at, size);
    return wide;
}

/* `end` is the address after the instruction, if it had no displacement. */
static uint64_t address_compute(const uint8_t *modrm, uint8_t rex, const uint64_t *registers, uint64_t end)
{
    static const unsigned displacement_size[3] = {0, 1, 4};
    const unsigned mode = modrm[0] >> 6;
    const bool has_index_byte = (modrm[0] & 7) == 4;
    const unsigned base = modrm[has_index_byte] & 7;
    const bool has_base = mode || base != 5;
    uint64_t address = (uint64_t)displacement_read(modrm + 1 + has_index_byte, has_base ? displacement_size[mode] : 4);
    if (!has_base && !has_index_byte)
        return address + end + 4;

    if (has_base)
        address += register_value(registers, base, rex & REX_B);
    const unsigned index = modrm[1] >> 3 & 7;
    if (has_index_byte && (index != 4 || rex & REX_X))
        address += register_value(registers, index, rex & REX_X) << (modrm[1] >> 6);
    return address;
}

bool operand_find(const uint8_t code[OPERAND_CODE], const uint64_t registers[17], struct operand *out)
{
    const uint8_t *at = code;
    unsigned word = 4;
    unsigned vector = 16;
    for (; at < code + PREFIXES_MOST && (*at == 0x66 || *at == 0xf0 || *at == 0xf2 || *at == 0xf3); at++) {
        if (*at == 0x66)
            word = 2;
        else if (*at != 0xf0)
            vector = *at == 0xf2 ? 8 : 4;
    }
    const uint8_t rex = (*at & 0xf0) == 0x40 ? *at++ : 0;
    if (rex & REX_W)
        word = 8;

    const bool is_two_byte = at[0] == 0x0f;
    const uint8_t *modrm = at + 1 + is_two_byte;
    const struct form form =
        is_two_byte ? two_byte_form(at[1], word, vector) : one_byte_form(at[0], *modrm >> 3 & 7, word);
    if (!form.size || *modrm >> 6 == 3)
        return false;

    const uint64_t end = registers[16] + (uint64_t)(modrm + 1 - code) + form.immediate;
    *out = (struct operand){address_compute(modrm, rex, registers, end), form.size, form.is_store};
    return true;
}
