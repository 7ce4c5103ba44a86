/* Rows that are inserted several at a time: to SQLite a statement costs as much as a row. */
#ifndef DRD_INDEX_BATCH_H
#define DRD_INDEX_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <sqlite3.h>

struct batch;

/* `insert` adds one row of constants: INSERT INTO t VALUES(?,?). NULL: SQLite refuses it. */
struct batch *batch_create(sqlite3 *db, const char *insert);
void batch_destroy(struct batch *b); /* rows that were not flushed are lost */

/* Values of the row at hand; columns count from 1, as parameters do, and one that gets no value is NULL. */
void batch_number(struct batch *b, int column, int64_t value);
void batch_text(struct batch *b, int column, const char *text, size_t length);
void batch_blob(struct batch *b, int column, const void *bytes, size_t length);

bool batch_next(struct batch *b);  /* the row is complete */
bool batch_flush(struct batch *b); /* all that are complete are in the table */

#endif
