/* Which processor features recorded programs see, and whether this machine has them. */
#ifndef DRD_STORE_CPU_H
#define DRD_STORE_CPU_H

#include <stddef.h>

#include "trace/cpuid.h"

#define CPU_ENV_FEATURES "DRD_CPU_FEATURES" /* "all": hide nothing */

/* This processor's answers to cpuid. The table is empty on other kinds of processors than x86-64. */
void cpu_table_read(struct cpuid_table *table);

/* Hides what many machines lack. About x86-64-v3 with AES remains. */
void cpu_table_restrict(struct cpuid_table *table);

/* Writes the names of the features that `recorded` has and `here` lacks, such as "AVX2, BMI2". False: there are none.
 */
bool cpu_table_lacks(const struct cpuid_table *here, const struct cpuid_table *recorded, char *names, size_t size);

/* Do both have the same vendor, family and model? */
bool cpu_table_same_model(const struct cpuid_table *a, const struct cpuid_table *b);

#endif
