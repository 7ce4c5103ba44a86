/* Which processes of a run may have printed a workload's lines (workload_line.h). The index is made while the run is
 * stored, so readers skip all other streams. Runs of earlier releases have no index, and keep their verdicts. */
#ifndef DRD_STORE_WORKLOAD_INDEX_H
#define DRD_STORE_WORKLOAD_INDEX_H

#include "store/store.h"

/* The simulator sets this fact if it waited for `DRD ready`. */
#define WORKLOAD_EXPECTED_FACT "workload"

/* `bytes` are the next part of the process's stream. */
bool workload_index_add(struct store *s, uint32_t process, const uint8_t *bytes, size_t length, struct drd_error *e);
bool workload_index_is_empty(struct store *s);
/* The process has read or written bytes that look like such a line. */
bool workload_index_has(struct store *s, uint32_t process);
bool workload_is_own_process(const struct store_process *p); /* It runs drd_workload. Accepts NULL. */
/* The run's command is DRD's workload for a Procfile. */
bool workload_is_of_service(struct store *s);
bool workload_checks_reads(struct store *s); /* That command has --linearizable. */

#endif
