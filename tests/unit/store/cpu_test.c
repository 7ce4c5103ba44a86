/* Which processor features recorded programs see, and which of them a replaying machine lacks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "store/cpu.h"

#define AVX2 (1u << 5)
#define BMI2 (1u << 8)
#define AVX512F (1u << 16)

static struct cpuid_table with_leaf_7(uint32_t ebx)
{
    return (struct cpuid_table){.count = 1, .leaf = {{.leaf = 7, .value = {0, ebx}}}};
}

static void a_processor_with_every_bit_is_restricted(void **unused)
{
    (void)unused;
    struct cpuid_table table = {.count = 4,
                                .leaf = {{7, 0, {~0u, ~0u, ~0u, ~0u}},
                                         {7, 1, {~0u, ~0u, ~0u, ~0u}},
                                         {0x24, 0, {~0u, ~0u, ~0u, ~0u}},
                                         {1, CPUID_ANY_SUBLEAF, {~0u, ~0u, ~0u, ~0u}}}};
    cpu_table_restrict(&table);
    assert_int_equal(table.count, 2);
    assert_int_equal(cpuid_table_get(&table, 7, 0, CPUID_EBX), 0x328);
    assert_int_equal(cpuid_table_get(&table, 7, 0, CPUID_ECX), 0);
    assert_int_equal(cpuid_table_get(&table, 7, 1, CPUID_EAX), 0);
    assert_int_equal(cpuid_table_get(&table, 1, 4711, CPUID_ECX), 0xbed83203);
}

static void the_xsave_area_has_room_for_hidden_registers(void **unused)
{
    (void)unused;
    struct cpuid_table table = {.count = 1, .leaf = {{CPUID_LEAF_XSAVE, 0, {7, 832, 832, 0}}}};
    cpu_table_restrict(&table);
    assert_int_equal(cpuid_table_get(&table, CPUID_LEAF_XSAVE, 0, CPUID_EBX), 2696);
}

static void missing_features_are_named(void **unused)
{
    (void)unused;
    const struct cpuid_table large = with_leaf_7(AVX2 | BMI2 | AVX512F);
    const struct cpuid_table small = with_leaf_7(AVX2);
    char names[64];
    assert_true(cpu_table_lacks(&small, &large, names, sizeof names));
    assert_string_equal(names, "BMI2, AVX-512F");
    assert_false(cpu_table_lacks(&large, &small, names, sizeof names));
    assert_true(cpu_table_lacks(&small, &large, names, 3));
    assert_string_equal(names, "BM");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_processor_with_every_bit_is_restricted),
        cmocka_unit_test(the_xsave_area_has_room_for_hidden_registers),
        cmocka_unit_test(missing_features_are_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
