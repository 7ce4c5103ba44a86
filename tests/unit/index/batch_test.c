/* Rows come into the table as they were given, whatever their number, and in their order. */
#include "index/batch.h"

#include <stdio.h>
#include <string.h>

#include "lib/check.h"

static sqlite3 *db;

static struct batch *begin(void)
{
    assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, "CREATE TABLE t(a, b, c)", NULL, NULL, NULL), SQLITE_OK);
    struct batch *b = batch_create(db, "INSERT INTO t VALUES(?, ?, ?)");
    assert_non_null(b);
    return b;
}

static void end(struct batch *b)
{
    batch_destroy(b);
    assert_int_equal(sqlite3_close(db), SQLITE_OK); /* no statement is left */
}

/* The first column of the first row that the query finds. */
static int64_t answer(const char *query)
{
    sqlite3_stmt *s;
    assert_int_equal(sqlite3_prepare_v2(db, query, -1, &s, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(s), SQLITE_ROW);
    int64_t value = sqlite3_column_int64(s, 0);
    sqlite3_finalize(s);
    return value;
}

static void test_any_number(void **state)
{
    static const int numbers[] = {0, 1, 15, 16, 17, 32, 100};
    (void)state;
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        struct batch *b = begin();
        for (int k = 0; k < numbers[i]; k++) {
            batch_number(b, 1, k);
            batch_number(b, 3, -k);
            assert_true(batch_next(b));
        }
        assert_true(batch_flush(b));
        assert_int_equal(answer("SELECT count(*) FROM t"), numbers[i]);
        assert_int_equal(answer("SELECT count(*) FROM t WHERE a = rowid - 1 AND b IS NULL AND c = -a"), numbers[i]);
        end(b);
    }
}

/* A cell that had text has none in the next row that comes to its place. */
static void test_kinds(void **state)
{
    (void)state;
    struct batch *b = begin();
    for (int k = 0; k < 40; k++) {
        char text[16];
        snprintf(text, sizeof text, "text %d", k);
        if (k % 3 == 0)
            batch_text(b, 2, text, strlen(text));
        if (k % 3 == 1)
            batch_blob(b, 2, "\0\1", k % 2 ? 2 : 0);
        assert_true(batch_next(b));
        memset(text, 'x', sizeof text); /* it was copied */
    }
    assert_true(batch_flush(b));
    assert_int_equal(answer("SELECT count(*) FROM t WHERE b = 'text ' || (rowid - 1)"), 14);
    assert_int_equal(answer("SELECT count(*) FROM t WHERE b IS NULL"), 13);
    assert_int_equal(answer("SELECT count(*) FROM t WHERE b = x'0001'"), 7);
    assert_int_equal(answer("SELECT count(*) FROM t WHERE b = x''"), 6);
    end(b);
}

static void test_refused(void **state)
{
    (void)state;
    struct batch *b = begin();
    assert_null(batch_create(db, "INSERT INTO none VALUES(?)"));
    assert_int_equal(sqlite3_exec(db, "CREATE UNIQUE INDEX u ON t(a)", NULL, NULL, NULL), SQLITE_OK);
    for (int k = 0; k < 2; k++) {
        batch_number(b, 1, 7);
        assert_true(batch_next(b));
    }
    assert_false(batch_flush(b));
    end(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_number),
        cmocka_unit_test(test_kinds),
        cmocka_unit_test(test_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
