/* Where a debugger should stop for a failed command. */
#ifndef DRD_CONCLUDE_REPRODUCE_H
#define DRD_CONCLUDE_REPRODUCE_H

#include <stdbool.h>

struct drd_error;
struct store;
struct verdict;

/* Returns the name of an event, or "" if there is none. The name belongs to the verdict. */
const char *reproduce_event(const struct verdict *v);
/* Whether the event belongs to a named node, and not to another process or to an injected fault. */
bool event_is_of_node(const struct verdict *v, const char *event);
/* Whether this machine has what a replay of the failure needs. The verdict must have its account. If a file is missing
 * or has changed, `obstacle` says which; it may be NULL. */
bool reproduce_is_possible(const struct verdict *v, struct store *s, struct drd_error *obstacle);
/* The same for a run that is not open, and the long name of an event, which may be "". */
bool reproduce_can_stop_at(const char *path, const char *event);

#endif
