/* The table `operation` of drd sql: the clients' history from all its sources. */
#ifndef DRD_VIEWS_SQL_OPERATIONS_H
#define DRD_VIEWS_SQL_OPERATIONS_H

#include "views/run_view.h"

/* Fills the table if the query may name it. Without a query, it makes the empty table. */
bool sql_operations_add(const struct run_view *run, const char *query, struct drd_error *e);

#endif
