/* The tables that people query, and the statements that fill them. docs/sql.md describes the views for their users. */
#ifndef DRD_INDEX_INDEX_TABLES_H
#define DRD_INDEX_INDEX_TABLES_H

#include <stdbool.h>

#include <sqlite3.h>

#include "index/batch.h"

enum index_statement {
    INSERT_NAME,
    INSERT_PATH,
    INSERT_CONNECTION,
    PUT_A,
    PUT_B,
    CLOSE_A,
    CLOSE_B,
    INDEX_STATEMENTS,
    /* rows by the million, which are inserted in batches */
    INSERT_MESSAGE = INDEX_STATEMENTS,
    INSERT_TIMER,
    INSERT_DRAW,
    INSERT_MARK,
    INSERT_WRITE,
    INSERT_SYNC,
    INSERT_FAULT,
    INDEX_ALL
};
#define INDEX_BATCHES (INDEX_ALL - INDEX_STATEMENTS)

enum index_place {
    INDEX_IN_RUN,     /* tables of the run file */
    INDEX_IN_SESSION, /* tables of this connection, for a run that is not to be written */
};

/* Make the tables and views anew, empty. */
bool index_tables_make(sqlite3 *db, enum index_place place);
/* Prepare all statements and batches; those that were are to be released, also after a failure. */
bool index_tables_prepare(sqlite3 *db, sqlite3_stmt *statement[INDEX_STATEMENTS], struct batch *batch[INDEX_BATCHES]);

/* Views of this connection alone on the blocks of a redacted run of before (rows.h), by the names of today. */
bool index_tables_old(sqlite3 *db);
/* For this connection alone, `message` also shows the rows of a new, empty table `probed_message`. */
bool index_tables_add_probed(sqlite3 *db);

#endif
