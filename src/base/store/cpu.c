/* Leaves and bits are those of Intel's Software Developer's Manual (CPUID) and AMD's manual, volume 3, appendix E. */
#include "store/cpu.h"

#include <stdio.h>

#ifdef __x86_64__
#include <cpuid.h>
#endif

#define EXTENDED 0x80000000u
#define HYPERVISOR 0x40000000u
#define XSAVE_AREA_AVX512 2696 /* bytes */

/* Features that a program can use only if the processor has them. Bits that are hints are not here. */
static const struct feature {
    const char *name;
    uint32_t leaf;
    uint32_t subleaf;
    enum cpuid_register in;
    unsigned bit;
    bool is_common;
} features[] = {
    {"SSE3", 1, 0, CPUID_ECX, 0, true},
    {"PCLMULQDQ", 1, 0, CPUID_ECX, 1, true},
    {"SSSE3", 1, 0, CPUID_ECX, 9, true},
    {"FMA", 1, 0, CPUID_ECX, 12, true},
    {"CMPXCHG16B", 1, 0, CPUID_ECX, 13, true},
    {"SSE4.1", 1, 0, CPUID_ECX, 19, true},
    {"SSE4.2", 1, 0, CPUID_ECX, 20, true},
    {"MOVBE", 1, 0, CPUID_ECX, 22, true},
    {"POPCNT", 1, 0, CPUID_ECX, 23, true},
    {"AES", 1, 0, CPUID_ECX, 25, true},
    {"XSAVE", 1, 0, CPUID_ECX, 26, true},
    {"OSXSAVE", 1, 0, CPUID_ECX, 27, true},
    {"AVX", 1, 0, CPUID_ECX, 28, true},
    {"F16C", 1, 0, CPUID_ECX, 29, true},
    {"BMI1", 7, 0, CPUID_EBX, 3, true},
    {"AVX2", 7, 0, CPUID_EBX, 5, true},
    {"BMI2", 7, 0, CPUID_EBX, 8, true},
    {"LAHF", EXTENDED + 1, 0, CPUID_ECX, 0, true},
    {"LZCNT", EXTENDED + 1, 0, CPUID_ECX, 5, true},
    {"RDRAND", 1, 0, CPUID_ECX, 30, false},
    {"RTM", 7, 0, CPUID_EBX, 11, false},
    {"AVX-512F", 7, 0, CPUID_EBX, 16, false},
    {"AVX-512DQ", 7, 0, CPUID_EBX, 17, false},
    {"RDSEED", 7, 0, CPUID_EBX, 18, false},
    {"ADX", 7, 0, CPUID_EBX, 19, false},
    {"AVX-512IFMA", 7, 0, CPUID_EBX, 21, false},
    {"CLFLUSHOPT", 7, 0, CPUID_EBX, 23, false},
    {"CLWB", 7, 0, CPUID_EBX, 24, false},
    {"AVX-512CD", 7, 0, CPUID_EBX, 28, false},
    {"SHA", 7, 0, CPUID_EBX, 29, false},
    {"AVX-512BW", 7, 0, CPUID_EBX, 30, false},
    {"AVX-512VL", 7, 0, CPUID_EBX, 31, false},
    {"AVX-512VBMI", 7, 0, CPUID_ECX, 1, false},
    {"WAITPKG", 7, 0, CPUID_ECX, 5, false},
    {"AVX-512VBMI2", 7, 0, CPUID_ECX, 6, false},
    {"GFNI", 7, 0, CPUID_ECX, 8, false},
    {"VAES", 7, 0, CPUID_ECX, 9, false},
    {"VPCLMULQDQ", 7, 0, CPUID_ECX, 10, false},
    {"AVX-512VNNI", 7, 0, CPUID_ECX, 11, false},
    {"AVX-512BITALG", 7, 0, CPUID_ECX, 12, false},
    {"AVX-512VPOPCNTDQ", 7, 0, CPUID_ECX, 14, false},
    {"RDPID", 7, 0, CPUID_ECX, 22, false},
    {"SERIALIZE", 7, 0, CPUID_EDX, 14, false},
    {"AVX-512FP16", 7, 0, CPUID_EDX, 23, false},
    {"AMX", 7, 0, CPUID_EDX, 24, false},
    {"AVX-VNNI", 7, 1, CPUID_EAX, 4, false},
    {"AVX-512BF16", 7, 1, CPUID_EAX, 5, false},
    {"AVX10", 7, 1, CPUID_EDX, 19, false},
    {"APX", 7, 1, CPUID_EDX, 21, false},
    {"XSAVEC", CPUID_LEAF_XSAVE, 1, CPUID_EAX, 1, false},
    {"SSE4A", EXTENDED + 1, 0, CPUID_ECX, 6, false},
    {"XOP", EXTENDED + 1, 0, CPUID_ECX, 11, false},
    {"FMA4", EXTENDED + 1, 0, CPUID_ECX, 16, false},
};
#define FEATURES_END (features + sizeof features / sizeof *features)

#ifdef __x86_64__

static uint32_t subleaf_count(uint32_t leaf)
{
    switch (leaf) {
    case CPUID_LEAF_XSAVE: return 20;
    case 4:
    case 7:
    case 0xb:
    case 0x1d:
    case 0x1f:
    case 0x24:
    case EXTENDED + 0x1d: return 5;
    default: return 0;
    }
}

/* The number of the core that executes the instruction would differ from one run to the next. */
static void core_number_clear(struct cpuid_leaf *l)
{
    if (l->leaf == 1)
        l->value[CPUID_EBX] &= 0x00ffffff;
    if (l->leaf == 0xb || l->leaf == 0x1f || l->leaf == EXTENDED + 0x26)
        l->value[CPUID_EDX] = 0;
    if (l->leaf == EXTENDED + 0x1e) {
        l->value[CPUID_EAX] = 0;
        l->value[CPUID_EBX] &= ~0xffu;
        l->value[CPUID_ECX] &= ~0xffu;
    }
}

static void leaf_read(struct cpuid_table *table, uint32_t leaf, uint32_t subleaf)
{
    struct cpuid_leaf l = {.leaf = leaf, .subleaf = subleaf};
    uint32_t *v = l.value;
    __cpuid_count(leaf, subleaf == CPUID_ANY_SUBLEAF ? 0 : subleaf, v[0], v[1], v[2], v[3]);
    core_number_clear(&l);
    if ((v[0] | v[1] | v[2] | v[3]) && table->count < CPUID_LEAVES_MOST)
        table->leaf[table->count++] = l;
}

static void range_read(struct cpuid_table *table, uint32_t first, uint32_t most)
{
    leaf_read(table, first, CPUID_ANY_SUBLEAF);
    const uint32_t last = cpuid_table_get(table, first, 0, CPUID_EAX);
    for (uint32_t leaf = first + 1; leaf <= last && leaf < first + most; leaf++) {
        if (!subleaf_count(leaf))
            leaf_read(table, leaf, CPUID_ANY_SUBLEAF);
        for (uint32_t subleaf = 0; subleaf < subleaf_count(leaf); subleaf++)
            leaf_read(table, leaf, subleaf);
    }
}

#endif

void cpu_table_read(struct cpuid_table *table)
{
    table->count = 0;
#ifdef __x86_64__
    range_read(table, 0, 0x30);
    range_read(table, EXTENDED, 0x30);
    if (cpuid_table_get(table, 1, 0, CPUID_ECX) >> 31)
        range_read(table, HYPERVISOR, 2);
#endif
}

static uint32_t common_bits(uint32_t leaf, enum cpuid_register in)
{
    uint32_t bits = 0;
    for (const struct feature *f = features; f < FEATURES_END; f++) {
        if (f->is_common && f->leaf == leaf && f->in == in)
            bits |= 1u << f->bit;
    }
    return bits;
}

/* Only known bits remain, so features of future processors are hidden too. False: the whole leaf is hidden. */
static bool leaf_restrict(struct cpuid_leaf *l)
{
    enum { IS_VIRTUAL = 31, FAST_STRINGS = 9, FAST_SHORT_STRINGS = 4, MMX_EXTENSIONS = 22 };
    uint32_t *v = l->value;
    switch (l->leaf) {
    case 1: v[CPUID_ECX] &= common_bits(1, CPUID_ECX) | 1u << IS_VIRTUAL; return true;
    case 7:
        v[CPUID_EAX] = 0;
        v[CPUID_EBX] &= common_bits(7, CPUID_EBX) | 1u << FAST_STRINGS;
        v[CPUID_ECX] = 0;
        v[CPUID_EDX] &= 1u << FAST_SHORT_STRINGS;
        return l->subleaf == 0;
    case CPUID_LEAF_XSAVE:
        if (l->subleaf)
            return l->subleaf == 2; /* where the AVX registers are saved */
        /* xsave also writes the hidden registers, on this machine and on the one that replays. */
        v[CPUID_EAX] &= 7;
        v[CPUID_EBX] = v[CPUID_ECX] = v[CPUID_ECX] > XSAVE_AREA_AVX512 ? v[CPUID_ECX] : XSAVE_AREA_AVX512;
        v[CPUID_EDX] = 0;
        return true;
    case EXTENDED + 1:
        v[CPUID_ECX] &= common_bits(EXTENDED + 1, CPUID_ECX) | 1u << 22; /* leaf 8000001d describes the caches */
        v[CPUID_EDX] &= ~(3u << 30 | 1u << MMX_EXTENSIONS);
        return true;
    case EXTENDED + 8: v[CPUID_EBX] = 0; return true;
    case 0xb:
    case 0x15:
    case 0x16:
    case 0x1f:
    case EXTENDED + 0x1d:
    case EXTENDED + 0x1e: return true; /* topology, frequency and caches */
    default: return l->leaf <= 4 || (l->leaf >= HYPERVISOR && l->leaf <= EXTENDED + 7);
    }
}

void cpu_table_restrict(struct cpuid_table *table)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < table->count; i++) {
        if (leaf_restrict(&table->leaf[i]))
            table->leaf[kept++] = table->leaf[i];
    }
    table->count = kept;
}

static bool has_feature(const struct cpuid_table *table, const struct feature *f)
{
    return cpuid_table_get(table, f->leaf, f->subleaf, f->in) >> f->bit & 1;
}

bool cpu_table_lacks(const struct cpuid_table *here, const struct cpuid_table *recorded, char *names, size_t size)
{
    size_t used = 0;
    for (const struct feature *f = features; f < FEATURES_END && used < size; f++) {
        if (has_feature(recorded, f) && !has_feature(here, f))
            used += (size_t)snprintf(names + used, size - used, "%s%s", used ? ", " : "", f->name);
    }
    return used > 0;
}

bool cpu_table_same_model(const struct cpuid_table *a, const struct cpuid_table *b)
{
    const uint32_t stepping = 0xf;
    const uint32_t differences = cpuid_table_get(a, 1, 0, CPUID_EAX) ^ cpuid_table_get(b, 1, 0, CPUID_EAX);
    return cpuid_table_get(a, 0, 0, CPUID_EBX) == cpuid_table_get(b, 0, 0, CPUID_EBX) && !(differences & ~stepping);
}
