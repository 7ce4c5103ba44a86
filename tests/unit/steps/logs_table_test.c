#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "steps/logs_table.h"
#include "util/alloc.h"

static void assert_drawn(const struct logs_table *t, size_t width, const char *expected)
{
    char *text = NULL;
    size_t size;
    struct logs_pen pen = {width, .out = xopen_memstream(&text, &size)};
    logs_table_draw(&pen, t);
    fclose(pen.out);
    assert_string_equal(text, expected);
    free(text);
}

static void a_narrow_table_keeps_terms_and_signs(void **state)
{
    (void)state;
    struct logs_table t = {7, 7, .rows = 1};
    const struct logs_column first = {.cell = {{2, 1, 'c', "a long command, part 1", .signs = LOGS_COMMITTED}}};
    const struct logs_column second = {.cell = {{2, 2, 'c', "a long command, part 2", .signs = LOGS_INFERRED}}};
    logs_table_add(&t, "server-1", &first);
    logs_table_add(&t, "192.168.100.200:7002", &second);
    logs_table_add(&t, "server-3", &first);
    assert_true(logs_table_has_conflict(&t));
    assert_drawn(&t, 40,
                 "   index  server-1 +1     ...00.200:7002\n"
                 ">      7  2 \"...t 1\" c !  ~2 \"...rt 2\" !\n");
}

static void another_run_or_a_missing_entry_is_no_conflict(void **state)
{
    (void)state;
    struct logs_table t = {1, 1, .rows = 1};
    logs_table_add(&t, "n1", &(struct logs_column){'A', .cell = {{2, 1, .text = "x"}}});
    logs_table_add(&t, "n1", &(struct logs_column){'B', .cell = {{2, 2, .text = "y"}}});
    logs_table_add(&t, "\x1b", &(struct logs_column){'B', .is_stopped = true});
    assert_false(logs_table_has_conflict(&t));
    assert_drawn(&t, LOGS_WIDTH,
                 "   index  A n1   B n1   B \\x1b (stopped)\n"
                 ">      1  2 \"x\"  2 \"y\"  .\n");
}

static void logs_without_room_are_counted(void **state)
{
    (void)state;
    struct logs_table t = {1, .rows = 1};
    for (uint64_t term = 1; term <= LOGS_COLUMNS + 2; term++)
        logs_table_add(&t, "n", &(struct logs_column){.cell = {{.term = term}}});
    assert_int_equal(t.columns, LOGS_COLUMNS);
    assert_int_equal(t.omitted, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_narrow_table_keeps_terms_and_signs),
        cmocka_unit_test(another_run_or_a_missing_entry_is_no_conflict),
        cmocka_unit_test(logs_without_room_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
