/* The rows of a query as a table, JSON or CSV. */
#ifndef DRD_VIEWS_SQL_PRINT_H
#define DRD_VIEWS_SQL_PRINT_H

#include <stdio.h>

#include <sqlite3.h>

#include "util/error.h"

enum sql_format { SQL_TABLE, SQL_JSON, SQL_CSV };

/* Step the statement to its end and print what it gives. */
bool sql_print(sqlite3_stmt *s, enum sql_format format, bool color, FILE *out, struct drd_error *e);

#endif
