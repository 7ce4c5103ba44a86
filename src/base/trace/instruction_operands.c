/* Prefixes, the ModRM byte and the SIB byte. Source: Intel's Software Developer's Manual, volume 2, chapter 2. */
#include <stddef.h>
#include <string.h>

#include "trace/instruction.h"

enum { REX_B = 1, REX_X = 2, REX_R = 4, REX_W = 8 };

/* Reads a signed number of 0, 1, 2 or 4 bytes. */
static int32_t number_read(const uint8_t *p, size_t size)
{
    int32_t wide;
    switch (size) {
    case 1: return (int8_t)*p;
    case 2: return (int16_t)(p[0] | p[1] << 8);
    case 4: memcpy(&wide, p, sizeof wide); return wide;
    default: return 0;
    }
}

static uint8_t register_of(unsigned field, bool is_extended)
{
    static const uint8_t dwarf_number[8] = {0, 2, 1, 3, X86_RSP, X86_RBP, 4, 5};
    return is_extended ? 8 + (field & 7) : dwarf_number[field & 7];
}

/* Returns the end of the displacement. */
static const uint8_t *memory_read(const uint8_t *modrm, uint8_t rex, struct operands *o)
{
    static const size_t displacement_size[3] = {0, 1, 4};
    const unsigned mode = *modrm >> 6;
    const bool has_index_byte = (*modrm & 7) == 4;
    const bool has_base = mode || (modrm[has_index_byte] & 7) != 5;
    if (has_base)
        o->base = register_of(modrm[has_index_byte], rex & REX_B);
    else if (!has_index_byte)
        o->base = X86_RIP;

    const uint8_t index = has_index_byte ? register_of(modrm[1] >> 3, rex & REX_X) : X86_RSP;
    if (index != X86_RSP) { /* The encoding of %rsp means that there is no index. */
        o->index = index;
        o->shift = modrm[1] >> 6;
    }

    const uint8_t *displacement = modrm + 1 + has_index_byte;
    const size_t size = has_base ? displacement_size[mode] : 4;
    o->displacement = number_read(displacement, size);
    return displacement + size;
}

struct operands instruction_operands(const uint8_t *start, const struct instruction *i)
{
    struct operands o = {.word = 4, .reg = X86_NO_REGISTER, .base = X86_NO_REGISTER, .index = X86_NO_REGISTER};
    bool is_unknown = i->opcode == 0xc4 || i->opcode == 0xc5 || i->opcode == 0x62;
    uint8_t rex = 0;
    for (const uint8_t *p = start; p < start + i->opcode_at; p++) {
        rex = (*p & 0xf0) == 0x40 ? *p : 0; /* It counts only as the last prefix. */
        if (*p == 0x66)
            o.word = 2;
        else if (*p == 0xf2 || *p == 0xf3)
            o.repeat = *p;
        else if (*p != 0xf0 && !rex)
            is_unknown = true;
    }
    o.has_prefix = i->opcode_at > (rex != 0);
    o.word = rex & REX_W ? 8 : o.word;
    if ((i->opcode & ~15u) == 0x50)
        o.reg = register_of(i->opcode, rex & REX_B);
    if (!i->modrm_at)
        return o;

    const uint8_t *modrm = start + i->modrm_at;
    const uint8_t *immediate = modrm + 1;
    const bool is_register = *modrm >> 6 == 3;
    if (is_register)
        o.base = register_of(*modrm, rex & REX_B);
    else
        immediate = memory_read(modrm, rex, &o);
    o.kind = is_unknown ? RM_UNKNOWN : is_register ? RM_REGISTER : RM_MEMORY;
    o.operation = *modrm >> 3 & 7;
    o.reg = register_of(o.operation, rex & REX_R);
    o.displacement += o.base == X86_RIP ? i->length : 0;
    o.immediate = number_read(immediate, (size_t)(start + i->length - immediate));
    return o;
}

uint64_t operands_address(const struct operands *o, const uint64_t registers[X86_REGISTERS])
{
    const uint64_t base = o->base == X86_NO_REGISTER ? 0 : registers[o->base];
    const uint64_t index = o->index == X86_NO_REGISTER ? 0 : registers[o->index] << o->shift;
    return base + index + (uint64_t)o->displacement;
}
