/* The table `step`, and the rows of `message` that only probes show. Both depend on probed facts and on the model,
 * which a later command may change. So they are made for one query, and are not stored in the run. */
#ifndef DRD_VIEWS_SQL_STEPS_H
#define DRD_VIEWS_SQL_STEPS_H

#include "views/run_view.h"

/* Fills only the tables that the query may read. Accepts NULL for `query`. */
bool sql_steps_add(const struct run_view *run, const char *query, struct drd_error *e);

#endif
