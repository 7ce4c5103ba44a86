/* Which process of a run is the recorded command. */
#ifndef DRD_FAILURE_COMMAND_H
#define DRD_FAILURE_COMMAND_H

#include "store/store.h"

/* Each program that the command executed is a process of its own. Returns the last one, or NULL if there is none.
 * `first` may be NULL, or receives the first one. */
const struct store_process *failure_command(struct store *s, const struct store_process *process, size_t count,
                                            const struct store_process **first);

#endif
