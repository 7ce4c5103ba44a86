/* Lists the fields of a struct that may hold the state of a Raft node. */
#ifndef DRD_PROBE_LAYOUT_H
#define DRD_PROBE_LAYOUT_H

#include "meaning/candidates.h"
#include "values/expr.h"

#define LAYOUT_NODE "n" /* the variable with which all paths begin */

/* What the reading of one program's structs knows. All zeros is a valid start. */
struct layout_reach {
    /* A replay will show which fields can be read, so the layout may have remote ones. */
    bool reaches_far;
    struct type **held; /* the structs that a Go interface may hold; borrowed */
    size_t helds;
    struct map holders; /* by interface */
    const char *term; /* the name of a number that the struct and the elements of one of its lists have; may be NULL */
};

enum entry_meaning { ENTRY_OTHER, ENTRY_TERM, ENTRY_INDEX, ENTRY_COMMAND };
enum entry_meaning layout_entry_meaning(const char *name); /* of a member of an entry */

/* Messages and errors of all kinds implement it, so it says nothing about a node. */
bool layout_interface_is_general(const struct type *interface);
/* Such a name for `term`; NULL if there is none. */
const char *layout_shared_name(struct type *t);
/* Whether the struct's name or fields show that it is a message or a report. */
bool layout_is_message(const struct layout *l);
/* Returns how much the struct looks like a Raft node; 0: not at all. */
unsigned layout_read(struct layout *l, struct layout_reach *reach, struct type *t);
/* The same again, after fields were removed or their costs have changed. */
unsigned layout_settle(struct layout *l);

#endif
