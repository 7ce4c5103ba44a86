/* What the programs of a run learn from the cpuid instruction. The recorder fills the table, each process has a copy in
 * its START record, and the shim answers from it, when recording and when replaying. */
#ifndef DRD_TRACE_CPUID_H
#define DRD_TRACE_CPUID_H

#include <stdbool.h>
#include <stdint.h>

#define CPUID_LEAVES_MOST 128
#define CPUID_ANY_SUBLEAF UINT32_MAX
#define CPUID_LEAF_XSAVE 0xd

enum cpuid_register { CPUID_EAX, CPUID_EBX, CPUID_ECX, CPUID_EDX };

struct cpuid_leaf {
    uint32_t leaf;
    uint32_t subleaf; /* CPUID_ANY_SUBLEAF: the leaf ignores ecx */
    uint32_t value[4];
};

struct cpuid_table {
    uint32_t count; /* 0: cpuid is not intercepted */
    struct cpuid_leaf leaf[CPUID_LEAVES_MOST];
};

/* A leaf that is not in the table is all zeros. */
static inline uint32_t cpuid_table_get(const struct cpuid_table *table, uint32_t leaf, uint32_t subleaf,
                                       enum cpuid_register which)
{
    for (const struct cpuid_leaf *l = table->leaf; l < table->leaf + table->count; l++) {
        if (l->leaf == leaf && (l->subleaf == subleaf || l->subleaf == CPUID_ANY_SUBLEAF))
            return l->value[which];
    }
    return 0;
}

#endif
