/* The requests of DRD's client for services, from its marks (trace/request_mark.h). */
#ifndef DRD_HISTORY_OF_CLIENTS_H
#define DRD_HISTORY_OF_CLIENTS_H

#include "history/operations.h"

/* Appends them in the order of their starts. Client c0 makes the requests before and after the faults. A read has a
 * value only if its answer shows one that the client wrote to its key. `ended` is the call that received the answer's
 * last bytes, if there were any. Reads no stream of a run without that client. False: the run is damaged. */
bool operations_of_clients(struct operations *out, const struct run *run, struct drd_error *e);

#endif
