/* The operations of clients for `drd log`. A node's own requests and results are steps, and are not among them. */
#ifndef DRD_VIEWS_LOG_OPERATIONS_H
#define DRD_VIEWS_LOG_OPERATIONS_H

#include "clients/checked.h"
#include "history/operation_words.h"
#include "util/map.h"
#include "views/run_view.h"

struct log_operations {
    struct checked all; /* Its history is sorted by the events at which the operations ended. */
    struct map next;    /* by process: 1 + the index of its next operation */
};

/* False: the run is damaged. A history that needs a replay is left out if that replay fails. */
bool log_operations_read(struct log_operations *l, const struct run_view *run, struct drd_error *e);
void log_operations_fini(struct log_operations *l);
/* The next operation that has ended by this event of its process. NULL: there is none. */
const struct operation *log_operations_next(struct log_operations *l, const struct flow_at *at);

#endif
