/* Which instruction comes behind this one: the processor steps for the kernel alone. Arm Architecture Reference Manual,
 * "Branches, Exception Generating and System instructions". */
#include "shim/shim.h"

/* The distance that `bits` bits of `code` from `low` on say, in instructions. */
static uintptr_t distance(uint32_t code, int low, int bits)
{
    return (uintptr_t)((int64_t)((uint64_t)code << (64 - low - bits)) >> (64 - bits)) * 4;
}

static bool holds(uint64_t pstate, uint32_t condition)
{
    const bool n = pstate >> 31 & 1, z = pstate >> 30 & 1, c = pstate >> 29 & 1, v = pstate >> 28 & 1;
    const bool each[] = {z, c, n, v, c && !z, n == v, n == v && !z, true};
    const bool is_inverted = condition & 1 && condition != 15;
    return each[condition >> 1] != is_inverted;
}

uintptr_t frame_next(const ucontext_t *uc, uint32_t code)
{
    const uintptr_t pc = uc->uc_mcontext.pc;
    const uint32_t number = code & 31;
    const uint64_t value = number < 31 ? uc->uc_mcontext.regs[number] : 0;
    if ((code & 0x7c000000) == 0x14000000) /* b, bl */
        return pc + distance(code, 0, 26);
    if ((code & 0xff000000) == 0x54000000) /* b.cond */
        return pc + (holds(uc->uc_mcontext.pstate, code & 15) ? distance(code, 5, 19) : 4);
    if ((code & 0x7e000000) == 0x34000000) { /* cbz, cbnz */
        const bool is_zero = !(code >> 31 ? value : (uint32_t)value);
        return pc + (is_zero != (code >> 24 & 1) ? distance(code, 5, 19) : 4);
    }
    if ((code & 0x7e000000) == 0x36000000) { /* tbz, tbnz */
        const bool is_zero = !(value >> ((code >> 31) << 5 | (code >> 19 & 31)) & 1);
        return pc + (is_zero != (code >> 24 & 1) ? distance(code, 5, 14) : 4);
    }
    if ((code & 0xfe000000) == 0xd6000000) { /* br, blr, ret, and those that check the address's signature */
        const uint32_t to = code >> 5 & 31;
        return uc->uc_mcontext.regs[to == 31 ? 30 : to] & 0xfffffffffffful;
    }
    return pc + 4;
}

/* Between these two nothing may come, or the second stores nothing, for ever. */
static bool is_exclusive(uint32_t code, bool loads)
{
    return (code & 0x3fc00000) == (loads ? 0x08400000 : 0x08000000);
}

/* The instruction at which the thread stands next. */
static uint32_t *stop_behind(const ucontext_t *uc)
{
    uint32_t code[16];
    uint32_t *const here = (uint32_t *)uc->uc_mcontext.pc;
    if (shim_copy(code, here, sizeof *code))
        return NULL;
    if (is_exclusive(*code, true) && !shim_copy(code, here, sizeof code))
        for (int i = 1; i < 15; i++)
            if (is_exclusive(code[i], false))
                return here + i + 1;
    return (uint32_t *)frame_next(uc, *code);
}

static uint32_t *stop, stopped; /* and what stood there */

/* One thread at a time runs the program. Where the next instruction is no text of it, the thread goes on until its next
 * call. */
void frame_step(ucontext_t *uc, bool on)
{
    if (stop)
        code_replace(stop, stopped);
    stop = on ? stop_behind(uc) : NULL;
    if (stop && (shim_copy(&stopped, stop, sizeof stopped) || stopped == BREAKPOINT || !code_replace(stop, BREAKPOINT)))
        stop = NULL;
}

bool frame_step_left(const ucontext_t *uc)
{
    uint32_t now;
    const bool is_left = stop && (uintptr_t)stop == uc->uc_mcontext.pc;
    if (is_left)
        frame_step(NULL, false);
    /* Or it was taken away in the same moment: no breakpoint stands there. */
    return is_left ||
           (!shim_copy(&now, (const void *)uc->uc_mcontext.pc, sizeof now) && (now & 0xffe0001f) != BREAKPOINT);
}
