/* Samples a log entry by entry. The bytes of a list do not show a change behind a pointer, and a ring or a map has no
 * such bytes. */
#ifndef DRD_PROBE_LOG_BY_INDEX_H
#define DRD_PROBE_LOG_BY_INDEX_H

#include "probe/nodes.h"

#define SHORT_LOG 64 /* entries: each sample reads all of them */

struct indexed_log {
    struct value list; /* without a type if the file gives a count */
    uint64_t first, count;
    uint64_t commit;
};

/* Reports how the log differs from the life's. On average, that reads a constant number of old entries. */
bool log_by_index_report(struct action *a, const struct indexed_log *log);
/* Whether the list has lost its start and kept its first index. A guess has then missed the field of the snapshot. */
bool log_by_index_is_shifted(struct action *a, const struct indexed_log *log);

#endif
