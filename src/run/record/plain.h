/* Where nothing can be recorded, because DRD itself cannot write, the command runs all the same. */
#ifndef DRD_RECORD_PLAIN_H
#define DRD_RECORD_PLAIN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Does the machine, and not a wrong name, keep a run from being written at `path`? Then `why` says what is missing:
 * space, locks. It is tried out with a file beside it. */
bool plain_is_needed(const char *path, char *why, size_t size);

/* Run the command as if it had been called alone; `timeout` in ms, 0: none. Returns its exit status as a shell has
 * it, 124 after the time. */
int plain_run(char *const *command, uint64_t timeout);

#endif
