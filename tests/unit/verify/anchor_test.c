/* Finding a line again in the outline of an edited function. */
#include "verify/anchor.h"

#include <stdio.h>

#include "lib/check.h"

#define GONE (-1)

/* Each letter is a line that calls another function. `code` is the function "f", which begins at line 100. */
static struct outline outline_of(const char *function, const char *code, struct outline_line line[64])
{
    struct outline o = {line, 0};
    for (; code[o.count]; o.count++) {
        line[o.count] =
            (struct outline_line){.line = 100 + (unsigned)o.count, .mark = (uint16_t)(code[o.count] << 8 | 20)};
        snprintf(line[o.count].function, OUTLINE_NAME, "%s", function);
    }
    return o;
}

static int found_in(const char *old, size_t at, const char *function, const char *edited)
{
    static struct outline_line line[64];
    struct anchor a;
    struct outline o = outline_of("f", old, line);
    anchor_make(&a, &o, "f.go", at);
    o = outline_of(function, edited, line);
    return anchor_find(&a, &o, &at) ? (int)at : GONE;
}

static void follows_inserted_and_deleted_lines(void **state)
{
    (void)state;
    assert_int_equal(found_in("abcdefghij", 4, "f", "abcdefghij"), 4);
    assert_int_equal(found_in("abcdefghij", 4, "f", "XYZabcdefghij"), 7);
    assert_int_equal(found_in("abcdefghij", 4, "f", "abcdXYZeXfghij"), 7);
    assert_int_equal(found_in("abcdefghij", 4, "f", "adefghij"), 2);
    assert_int_equal(found_in("abcdefghij", 4, "f", "abcdXYZXYZXYZXYZXYZXYZefghij"), 22);
}

static void tells_equal_lines_by_their_neighbours(void **state)
{
    (void)state;
    assert_int_equal(found_in("aLbcLdeLf", 4, "f", "XLYaLbcLdeLf"), 7);
    assert_int_equal(found_in("aLbcLdeLf", 4, "f", "bcLdeLf"), 2);
}

static void accepts_a_line_that_was_edited_in_place(void **state)
{
    (void)state;
    assert_int_equal(found_in("abcdefghij", 4, "f", "abcdXfghij"), 4);
}

static void misses_a_deleted_line(void **state)
{
    (void)state;
    assert_int_equal(found_in("abcdefghij", 4, "f", "abcdfghij"), GONE);
    assert_int_equal(found_in("abcdefghij", 4, "f", "XYZ"), GONE);
}

static void follows_a_renamed_function_only_if_it_is_unchanged(void **state)
{
    (void)state;
    assert_int_equal(found_in("abcdefghij", 4, "g", "abcdefghij"), 4);
    assert_int_equal(found_in("abcdefghij", 4, "g", "abcXefghij"), GONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(follows_inserted_and_deleted_lines),
        cmocka_unit_test(tells_equal_lines_by_their_neighbours),
        cmocka_unit_test(accepts_a_line_that_was_edited_in_place),
        cmocka_unit_test(misses_a_deleted_line),
        cmocka_unit_test(follows_a_renamed_function_only_if_it_is_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
