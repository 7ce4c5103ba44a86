/* Which process of a run is the recorded command. */
#ifndef DRD_FAILURE_COMMAND_H
#define DRD_FAILURE_COMMAND_H

#include "store/store.h"

/* Each program that the command executed is a process of its own. Returns the last one, or NULL if there is none.
 * `first` may be NULL, or receives the first one. */
const struct store_process *failure_command(const struct run *run, bool is_as_before,
                                            const struct store_process **first);
/* Whether process 1 is a node of --node, and not the command. */
bool failure_begins_with_node(const struct run *run);

#endif
