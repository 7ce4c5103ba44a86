/* The lines of a Procfile that tell DRD how to operate the service. A project may have nodes with their names. So
 * `leave` and `join` count only together, and `upgrade` only if it consists of assignments. */
#ifndef DRD_RECORD_PROCFILE_OPERATIONS_H
#define DRD_RECORD_PROCFILE_OPERATIONS_H

#include "record/procfile.h"

/* Each is owned, or NULL. */
struct procfile_operations {
    char *leave, *join, *upgrade;
};

struct procfile_operations procfile_operations_take(struct node_list *lines); /* removes them from the list */
/* Skips a shell's NAME=VALUE, and the blanks or the comment after it. NULL: the text does not begin with one. */
const char *procfile_assignment_skip(const char *text);

#endif
