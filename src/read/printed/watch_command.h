/* Chooses the parts of the entries that make up their commands, and gives equal commands equal texts. A value that was
 * not read is neither equal nor different: see watch_value.h. */
#ifndef DRD_PRINTED_WATCH_COMMAND_H
#define DRD_PRINTED_WATCH_COMMAND_H

#include <jansson.h>
#include <stdio.h>

#include "util/map.h"

/* Set the first member, and leave the rest zero. */
struct watch_commands {
    bool is_given; /* by the user's file */
    struct command_part *part;
    size_t parts;
    struct map copies;  /* by index and term */
    struct map holders; /* the parts of a holder's first copy, by index, term and holder */
};

/* `entry` is an element of a line's log, and `holder` stands for its object. */
void watch_commands_see(struct watch_commands *all, uint64_t holder, uint64_t index, const json_t *entry);
void watch_commands_fini(struct watch_commands *all);

/* These need all entries of the run. */

bool watch_commands_are_read(const struct watch_commands *all);
/* Returns [TERM, COMMAND]. */
json_t *watch_commands_apply(const struct watch_commands *all, uint64_t index, const json_t *entry);
/* What follows the term in a probe file's line `entry`; to be freed. */
char *watch_commands_text(const struct watch_commands *all);
/* Prints one line for each part that may hide a difference. */
void watch_commands_print_omissions(const struct watch_commands *all, const char *prefix, FILE *out);

#endif
