/* A sample at a call reads the end of each log again, and all of a short log, because a bug may overwrite an entry in
 * place. An entry whose memory is unchanged needs no new evaluation. */
#ifndef DRD_PROBE_ENTRY_MEMO_H
#define DRD_PROBE_ENTRY_MEMO_H

#include "probe/nodes.h"

struct entry_memo;

typedef bool (*entry_evaluate_fn)(struct action *a, struct value element, uint64_t index, struct raft_entry *e);

/* Gives what `evaluate` would give. */
bool entry_memo_read(struct action *a, entry_evaluate_fn evaluate, struct value element, uint64_t index,
                     struct raft_entry *e);
void entry_memo_destroy(struct entry_memo *m); /* accepts NULL */

#endif
