#include "copies/similar.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "store/disk_effects.h"

static bool has_similar(const char *value, const char *data)
{
    return similar_is_in(value, (const uint8_t *)data, strlen(data));
}

static void values_differ_only_in_numbers(void **state)
{
    (void)state;
    assert_true(has_similar("val-3-000017;", "...val-12-9;..."));
    assert_true(has_similar("0017:item:3f", "x0018:item:a0x"));
    assert_false(has_similar("val-3-000017;", "val-3-000017"));
    assert_false(has_similar("val-3-000017;", "key-3-000017;"));
    assert_false(has_similar("12345678", "87654321"));
    assert_false(has_similar("2024-001", "2025-002"));
}

static void paths_differ_only_in_numbers_and_nodes(void **state)
{
    (void)state;
    assert_true(similar_path_key("/t/n1/wal/0007.log", "n1") == similar_path_key("/u/n2/wal/00a1.log", "n2"));
    assert_true(similar_path_key("/t/east/log", "east") == similar_path_key("/t/west/log", "west"));
    assert_false(similar_path_key("/t/n1/log/1.blk", "n1") == similar_path_key("/t/n1/store/1.blk", "n1"));
    assert_string_equal(similar_path_tail("/t/n1/log/1.blk"), "n1/log/1.blk");
    assert_string_equal(similar_path_tail("log"), "log");
}

static void effects_survive_their_text_and_its_damage(void **state)
{
    (void)state;
    struct disk_effects all = {0};
    disk_effects_add(&all, (struct disk_effect){DISK_POWER_FAILED, 5, .node = "n1"});
    disk_effects_add(&all, (struct disk_effect){DISK_REVERTED, 5, 512, 4096, "n1", "/a b\tc"});
    char *text = disk_effects_text(&all);
    disk_effects_fini(&all);
    disk_effects_parse(&all, text);
    assert_int_equal(all.count, 2);
    assert_int_equal(all.item[1].to, 4096);
    assert_string_equal(all.item[1].path, "/a b\tc");
    disk_effects_fini(&all);

    unsigned seed = 1;
    for (int round = 0; round < 2000; round++) {
        char *damaged = strdup(text);
        for (int i = 0; i < 3; i++)
            damaged[(size_t)rand_r(&seed) % strlen(text)] = "\t\n-9x"[rand_r(&seed) % 6];
        disk_effects_parse(&all, damaged);
        assert_true(all.count <= 2);
        disk_effects_fini(&all);
        free(damaged);
    }
    free(text);
}

static uint64_t search(const char *text)
{
    return similar_search("value-12;", (const uint8_t *)text, strlen(text));
}

static void values_are_found_in_encodings(void **state)
{
    (void)state;
    const char *const same[] = {"k=value-12;",         "dmFsdWUtMTI7",        "\"PXZhbHVlLTEyOw==\"",
                                "d: az12YWx1ZS0xMjs=", "x76616C75652D31323B", "[1, 118,97,108,117,101,45,49,50,59]"};
    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        assert_int_equal(search(same[i]), SIMILAR_SAME);
    assert_int_equal(search("dmFsdWUtMTM7"), SIMILAR_OTHER);
    assert_int_equal(search("k=value-1..."), SIMILAR_CUT);
    assert_int_equal(search("another text"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(values_differ_only_in_numbers),
                                       cmocka_unit_test(values_are_found_in_encodings),
                                       cmocka_unit_test(paths_differ_only_in_numbers_and_nodes),
                                       cmocka_unit_test(effects_survive_their_text_and_its_damage)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
