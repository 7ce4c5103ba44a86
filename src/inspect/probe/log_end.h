/* What the other nodes of a process show of a log that a probe file reads only in part. */
#ifndef DRD_PROBE_LOG_END_H
#define DRD_PROBE_LOG_END_H

#include "probe/nodes.h"

/* The term of an entry that a node of the cluster has committed; 0 if none has. */
uint64_t log_committed_term(const struct action *a, uint64_t index);
/* Reports the entries of a log that ends with this one. A term of 0 is not known. Returns false if the pair may be
 * half of an update. */
bool log_end_report(struct action *a, uint64_t last, uint64_t term);

/* statements.c: the node has an entry of unknown content; its log has none after `last`. */
void action_holds(struct action *a, uint64_t index, uint64_t term);
void action_log_ends(struct action *a, uint64_t last);

#endif
