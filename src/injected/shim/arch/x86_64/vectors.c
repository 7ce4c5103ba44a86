/* A digest of the x87, SSE, AVX and AVX-512 registers. The shim is compiled not to use them, so they still hold the
 * program's values. Source: Intel's Software Developer's Manual, volume 1, chapters 10.5 and 13.
 *
 * Another processor must get the same digest. So a register that is zero adds nothing, like one that is missing, and
 * the flags for exceptions and conditions are left out: some instructions leave them undefined. */
#include "shim/preempt.h"

#include <cpuid.h>

enum component { X87, SSE, AVX, MASKS = 5, ZMM_UPPER, ZMM_MORE, COMPONENTS };

#define WANTED (1u << X87 | 1u << SSE | 1u << AVX | 1u << MASKS | 1u << ZMM_UPPER | 1u << ZMM_MORE)
#define LEAF_XSAVE 0xd
#define X87_REGISTERS 8
#define X87_CONTROL_USUAL 0x37f
#define MXCSR_CONTROL 0xffc0
#define COMPONENT_WORDS_MOST 128

/* What xsave writes. fxsave stops before `in_use`. */
static union {
    struct {
        uint16_t control, status;
        uint8_t is_occupied, reserved[19];
        uint32_t mxcsr, mxcsr_mask;
        struct {
            uint64_t fraction;
            uint16_t exponent;
        } stack[X87_REGISTERS];
        uint64_t xmm[32];
        uint8_t unused[96];
        uint64_t in_use; /* A component without its bit has its initial values, whatever the area holds. */
    };
    _Alignas(64) uint64_t word[384];
} area LARGE;

static struct {
    bool is_known;
    uint32_t saved; /* the components for xsave; 0: the processor has only fxsave */
    uint32_t first_word[COMPONENTS], words[COMPONENTS];
} layout;

static void layout_read(void)
{
    uint32_t a, b, c, d;
    layout.is_known = true;
    __cpuid(1, a, b, c, d);
    if (!(c & bit_OSXSAVE))
        return;

    __asm__ volatile("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
    layout.saved = a & WANTED;
    for (unsigned i = AVX; i < COMPONENTS; i++) {
        if (!(layout.saved >> i & 1))
            continue;
        __cpuid_count(LEAF_XSAVE, i, a, b, c, d);
        layout.first_word[i] = b / sizeof(uint64_t);
        layout.words[i] = a / sizeof(uint64_t);
        if (b + a > sizeof area)
            layout.saved &= ~(1u << i);
    }
}

/* 0 if `word` is 0. */
static uint64_t share_of(enum component component, size_t index, uint64_t word)
{
    const uint64_t place = (uint64_t)component * COMPONENT_WORDS_MOST + index;
    return digest_add(word * (0xd6e8feb86659fd93u + 0x9e3779b97f4a7c16u * place), 0);
}

static uint64_t words_digest(enum component component, const uint64_t *word, size_t words)
{
    uint64_t digest = 0;
    for (size_t i = 0; i < words; i++)
        digest += share_of(component, i, word[i]);
    return digest;
}

/* The area lists the registers from the top of the stack, but their tags in a fixed order. */
static uint64_t x87_digest(void)
{
    const unsigned top = area.status >> 11 & 7;
    const uint64_t control = area.control ^ X87_CONTROL_USUAL;
    uint64_t digest = share_of(X87, 0, control << 16 | top << 8 | area.is_occupied);
    for (size_t i = 0; i < X87_REGISTERS; i++) {
        if (!(area.is_occupied >> (top + i) % X87_REGISTERS & 1))
            continue;
        digest += share_of(X87, 2 * i + 1, area.stack[i].fraction);
        digest += share_of(X87, 2 * i + 2, area.stack[i].exponent);
    }
    return digest;
}

uint64_t vectors_digest(void)
{
    if (!layout.is_known)
        layout_read();
    if (layout.saved)
        __asm__ volatile("xsave64 %0" : "+m"(area) : "a"(layout.saved), "d"(0));
    else
        __asm__ volatile("fxsave64 %0" : "+m"(area));

    const uint64_t in_use = layout.saved ? area.in_use & layout.saved : 1u << X87 | 1u << SSE;
    uint64_t digest = area.mxcsr & MXCSR_CONTROL;
    if (in_use >> X87 & 1)
        digest += x87_digest();
    if (in_use >> SSE & 1)
        digest += words_digest(SSE, area.xmm, sizeof area.xmm / sizeof *area.xmm);
    for (unsigned i = AVX; i < COMPONENTS; i++)
        if (in_use >> i & 1)
            digest += words_digest(i, &area.word[layout.first_word[i]], layout.words[i]);
    return digest;
}
