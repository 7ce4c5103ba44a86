/* Where a debugger should stop for a failed command. */
#ifndef DRD_EXPLAIN_REPRODUCE_H
#define DRD_EXPLAIN_REPRODUCE_H

struct verdict;

/* Returns the name of an event, or "" if there is none. The name belongs to the verdict. */
const char *reproduce_event(const struct verdict *v);

#endif
