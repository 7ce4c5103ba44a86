/* Rows in the blocks of earlier versions: they are read as they were written, and damaged ones are refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "index/rows.h"
#include "protocol/protocol.h"

static sqlite3 *database(void)
{
    sqlite3 *db;
    assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, "CREATE TABLE row_block(id INTEGER PRIMARY KEY, kind INTEGER NOT NULL, rows BLOB NOT NULL)",
                                  NULL, NULL, NULL), SQLITE_OK);
    assert_true(rows_register(db));
    return db;
}

static uint64_t next_random(uint64_t *seed)
{
    return *seed = *seed * 6364136223846793005u + 1442695040888963407u;
}

/* A run that this test may read, with its rows. */
static struct store *run_with_rows(const char *path)
{
    struct drd_error e = {0};
    struct store *s = store_open(path, STORE_READ, &e);
    if (!s || !protocol_index_session(s, NULL, NULL, &e))
        fail_msg("%s", e.message);
    return s;
}

/* tests/lib/redacted-0.1.0.drd is what drd pack --redact of version 0.1.0 made of traces/T09.drd: its rows stand in blocks
 * alone. Where they do not depend on contents, they are those that the run itself gives. */
static void rows_of_a_redacted_pack(void **state)
{
    static const char *const queries[] = {
        "SELECT event, node, sender, receiver, length, CASE WHEN sender IS NOT NULL THEN name END AS name, connection, sender_process, sender_sequence, receiver_process,"
        " receiver_sequence FROM message ORDER BY sender_process, sender_sequence, receiver_sequence, length",
        "SELECT event, node, kind, expired, round(deadline, 3) FROM timer ORDER BY process, sequence",
        "SELECT event, node, kind, a, b, c FROM mark ORDER BY process, sequence",
        "SELECT event, node, offset, length, sync_event FROM durable_write ORDER BY process, sequence, offset",
        "SELECT event, node, source FROM draw ORDER BY process, sequence",
        "SELECT a_node, b_node, a_process, b_process, a_address, b_address FROM connection ORDER BY id",
    };
    struct store *run = run_with_rows(DRD_SOURCE_DIR "/traces/T09.drd"), *pack = run_with_rows(DRD_SOURCE_DIR "/tests/lib/redacted-0.1.0.drd");
    (void)state;
    for (size_t q = 0; q < sizeof queries / sizeof *queries; q++) {
        sqlite3_stmt *a, *b;
        int rows = 0, step;
        if (sqlite3_prepare_v2(store_database(run), queries[q], -1, &a, NULL) || sqlite3_prepare_v2(store_database(pack), queries[q], -1, &b, NULL))
            fail_msg("%s: %s; %s", queries[q], sqlite3_errmsg(store_database(run)), sqlite3_errmsg(store_database(pack)));
        for (; (step = sqlite3_step(a)) == SQLITE_ROW; rows++) {
            assert_int_equal(sqlite3_step(b), SQLITE_ROW);
            for (int i = 0; i < sqlite3_column_count(a); i++) {
                const char *x = (const char *)sqlite3_column_text(a, i), *y = (const char *)sqlite3_column_text(b, i);
                if (!x != !y || (x && strcmp(x, y)))
                    fail_msg("row %d, %s: %s, in the pack %s", rows, sqlite3_column_name(a, i), x ? x : "NULL", y ? y : "NULL");
            }
        }
        assert_int_equal(step, SQLITE_DONE);
        assert_int_equal(sqlite3_step(b), SQLITE_DONE);
        assert_true(rows > 2);
        sqlite3_finalize(a);
        sqlite3_finalize(b);
    }
    store_close(run);
    store_close(pack);
}

/* Any bytes, properly compressed or not, give rows or -1, and stay in bounds. */
static void damaged_blocks(void **state)
{
    struct row *rows = malloc(ROWS_PER_BLOCK * sizeof *rows);
    uint8_t plain[600], packed[1200];
    uint64_t seed = 7;
    (void)state;
    for (int round = 0; round < 20000; round++) {
        size_t size = next_random(&seed) % sizeof plain;
        for (size_t i = 0; i < size; i++)
            plain[i] = (uint8_t)(next_random(&seed) >> 56);
        if (size >= 4)
            memcpy(plain, &(uint32_t){(uint32_t)(next_random(&seed) % 200)}, 4);
        size_t n = ZSTD_compress(packed, sizeof packed, plain, size, 1);
        assert_true(rows_decode(ROWS_MARK, packed, n, rows) <= ROWS_PER_BLOCK);
        assert_int_equal(rows_decode(ROWS_MESSAGE, plain, size, rows), -1);
    }
    memset(plain, 0xff, sizeof plain);
    size_t n = ZSTD_compress(packed, sizeof packed, plain, sizeof plain, 1);
    assert_int_equal(rows_decode(ROWS_MARK, packed, n, rows), -1); /* more rows than a block can have */
    free(rows);
}

static void damaged_block_in_a_query(void **state)
{
    sqlite3 *db = database();
    sqlite3_stmt *s;
    (void)state;
    assert_int_equal(sqlite3_exec(db, "INSERT INTO row_block(kind, rows) VALUES(0, x'00'), (1, x'')", NULL, NULL, NULL), SQLITE_OK);
    for (int i = 0; i < 2; i++) {
        const char *query = i ? "SELECT * FROM durable_write_rows" : "SELECT * FROM message_rows";
        assert_int_equal(sqlite3_prepare_v2(db, query, -1, &s, NULL), SQLITE_OK);
        assert_int_equal(sqlite3_step(s), SQLITE_CORRUPT);
        sqlite3_finalize(s);
    }
    sqlite3_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_of_a_redacted_pack), cmocka_unit_test(damaged_blocks),
        cmocka_unit_test(damaged_block_in_a_query),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
