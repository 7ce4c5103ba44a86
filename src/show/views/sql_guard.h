/* What a query may do to a run: read. */
#ifndef DRD_VIEWS_SQL_GUARD_H
#define DRD_VIEWS_SQL_GUARD_H

#include <sqlite3.h>

/* From here on this connection refuses to write, to open other files, and to change how it works. */
void sql_guard(sqlite3 *db);

#endif
