/* What is left of a line of output when what belongs to one run is taken out of it. */
#ifndef DRD_FAILURE_PHRASE_H
#define DRD_FAILURE_PHRASE_H

#include <stdbool.h>
#include <stddef.h>

struct store_process;

#define PHRASE_MAX 200

/* Numbers, addresses, times, dates, ports and ids become N, folders PATH, names of nodes NODE; words stay. `process`:
 * those of the run, for the names of nodes. */
void phrase_make(const struct store_process *process, size_t processes, const char *text, char *out, size_t size);

/* Whether a phrase only says that two things are not what they should be, as "N != N" or "expected: N, actual: N":
 * every check of a test framework could have said it. */
bool phrase_is_common(const char *phrase);

/* Whether a phrase tells of a time-out. */
bool phrase_is_timeout(const char *phrase);

#endif
