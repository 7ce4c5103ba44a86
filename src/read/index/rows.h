/* Rows in compressed blocks, as versions up to 0.1.0 wrote them. Nothing writes them any more, but redacted packs of
 * those versions hold their messages, durable writes, marks and timers nowhere else.
 *
 * Table row_block has ROWS_PER_BLOCK rows of one kind, column by column, each value as its distance from the one before it
 * of the same group (way or process), zstd over all. A virtual table per kind shows them. */
#ifndef DRD_INDEX_ROWS_H
#define DRD_INDEX_ROWS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <sqlite3.h>

#define ROWS_PER_BLOCK 4096
#define ROWS_COLUMNS 6

enum rows_kind { ROWS_MESSAGE, ROWS_DURABLE_WRITE, ROWS_MARK, ROWS_TIMER, ROWS_KINDS };

struct row {
    int64_t value[ROWS_COLUMNS];
    uint8_t null; /* bit per column */
};

/* Make message_rows(way, sent, received, length, name), durable_write_rows(process, sequence, path, offset, length, synced)
 * mark_rows(process, sequence, kind, a, b, c) and timer_rows(process, sequence, deadline, name, expired) known to this
 * connection. */
bool rows_register(sqlite3 *db);

/* --- between rows.c and rows_table.c --- */

/* Decode a block into rows[ROWS_PER_BLOCK]; returns how many, -1: damaged. */
int rows_decode(enum rows_kind kind, const uint8_t *bytes, size_t length, struct row *rows);

#endif
