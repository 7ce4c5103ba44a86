/* The processor itself does all arithmetic. A stub loads an instruction's registers from their cells, executes it with
 * CELL_MEMORY in place of its operand in memory, and saves the results. */
#include <sys/mman.h>

#include "machine/machine.h"
#include "util/map.h"

#define STUB_MOST 256 /* bytes */

/* It is static, so that the stubs reach the cells relative to the pc. */
static _Alignas(WIRE_PAGE) uint8_t area[32 << 20];
static uint8_t *end = area;
static struct map by_code;

#define EMIT(...) (end = mempcpy(end, (const uint8_t[]){__VA_ARGS__}, sizeof(const uint8_t[]){__VA_ARGS__}))
#define RELATIVE(reg) (((reg) & 7) << 3 | 5) /* the ModRM byte */

bool stubs_init(void)
{
    return !mprotect(area, sizeof area, PROT_READ | PROT_WRITE | PROT_EXEC);
}

/* `rest` bytes of the instruction follow. */
static void distance_write(uint8_t *at, const void *to, size_t rest)
{
    const int32_t distance = (int32_t)((uintptr_t)to - (uintptr_t)(at + sizeof distance + rest));
    memcpy(at, &distance, sizeof distance);
}

static void emit_move(unsigned cell, const void *memory, bool saves, bool is_vex)
{
    static const uint8_t encoding[8] = {[RCX] = 1, [RDX] = 2, [RBX] = 3, [RSP] = 4, [RBP] = 5, [RSI] = 6, [RDI] = 7};
    const unsigned reg = cell < 8 ? encoding[cell] : cell % 16;
    if (cell < CELL_VECTOR)
        EMIT(reg < 8 ? 0x48 : 0x4c, saves ? 0x89 : 0x8b); /* mov */
    else if (is_vex)
        EMIT(0xc5, reg < 8 ? 0xfc : 0x7c, 0x10 + saves); /* vmovups of ymm */
    else
        EMIT(reg < 8 ? 0x40 : 0x44, 0x0f, 0x10 + saves); /* movups */
    EMIT(RELATIVE(reg), 0, 0, 0, 0);
    distance_write(end - 4, memory, 0);
}

static void emit_operands(const struct decoded *d, bool saves)
{
    for (const struct operand *p = d->operand; p < d->operand + d->operands; p++) {
        if (p->cell < CELL_X87 && (!saves || p->is_written))
            emit_move(p->cell, &CELL(p->cell), saves, d->is_vex);
    }
}

/* A stub is called as a function, so it must preserve some registers. */
static void emit_own_registers(const struct decoded *d, bool saves)
{
    static uint64_t own[CELL_VECTOR];
    const uint64_t preserved = 1 << RBX | 1 << RBP | 1 << RSP | 0xf000;
    for (const struct operand *p = d->operand; p < d->operand + d->operands; p++) {
        if (preserved >> p->cell & 1)
            emit_move(p->cell, &own[p->cell], saves, false);
    }
}

/* Copies the instruction without its address. Returns its length, and in `rest` the bytes after the new distance. */
static size_t instruction_strip(const ZydisDecodedInstruction *is, const uint8_t *code, uint8_t *out, size_t *rest)
{
    static const uint8_t dropped[] = {0x64, 0x67, 0xf0}; /* %fs, short addresses, lock */
    size_t length = 0;
    for (size_t i = 0; i < is->raw.modrm.offset; i++) {
        if (i >= is->raw.prefix_count || !memchr(dropped, code[i], sizeof dropped))
            out[length++] = code[i];
    }
    out[length++] = RELATIVE(is->raw.modrm.reg);
    *rest = is->length - is->raw.modrm.offset - 1 - !!(is->attributes & ZYDIS_ATTRIB_HAS_SIB) - is->raw.disp.size / 8;
    memset(out + length, 0, 4);
    memcpy(out + length + 4, code + is->length - *rest, *rest);
    return length + 4 + *rest;
}

/* Most instructions set all flags without a look at them, and to load the flags is slow. */
static bool keeps_flags(const struct decoded *d, const struct zydis *z)
{
    switch (z->is.mnemonic) {
    case ZYDIS_MNEMONIC_ADD:
    case ZYDIS_MNEMONIC_SUB:
    case ZYDIS_MNEMONIC_CMP: return false;
    default: return d->reads_flags || d->writes_flags;
    }
}

void stub_make(struct decoded *d, const struct zydis *z, const uint8_t *code)
{
    uint8_t own[2 * ZYDIS_MAX_INSTRUCTION_LENGTH];
    size_t length = d->length, rest = 0;
    if (d->memory_size)
        length = instruction_strip(&z->is, code, own, &rest);
    else
        memcpy(own, code, length);
    d->stub = (void (*)(void))map_get(&by_code, map_key(own, length));
    if (d->stub)
        return;
    if (end + STUB_MOST > area + sizeof area) {
        d->action = DO_UNKNOWN;
        return;
    }

    map_put(&by_code, map_key(own, length), end);
    d->stub = (void (*)(void))end;
    emit_own_registers(d, true);
    if (keeps_flags(d, z)) {
        emit_move(RAX, &machine.thread.flags, false, false);
        EMIT(0x04, 0x7f, 0x9e); /* add $127, %al sets the overflow flag; sahf */
    }

    emit_operands(d, false);
    end = mempcpy(end, own, length);
    if (d->memory_size)
        distance_write(end - rest - 4, &CELL(CELL_MEMORY), rest);
    emit_operands(d, true);

    if (d->writes_flags) {
        EMIT(0x9f, 0x0f, 0x90, 0xc0); /* lahf; seto %al */
        emit_move(RAX, &machine.thread.flags, true, false);
    }
    emit_own_registers(d, false);
    if (d->is_vex)
        EMIT(0xc5, 0xf8, 0x77); /* vzeroupper */
    EMIT(0xc3);
}
