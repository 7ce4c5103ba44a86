/* The fields of a step's message, by their names in the Raft paper, and its entries. */
#ifndef DRD_VIEWS_STEP_FIELDS_H
#define DRD_VIEWS_STEP_FIELDS_H

#include "steps/steps.h"

#define STEP_FIELDS_MAX 6

struct step_fields {
    struct step_field {
        const char *name;
        uint64_t value;
        bool is_flag;
    } item[STEP_FIELDS_MAX];
    size_t count;
};

struct step_fields step_fields_of(const struct step_message *m);
/* As the table `message` has it: the name in the paper, or else the protocol's own. */
const char *step_message_type(const struct step_message *m);

/* The first entries of an AppendEntries, without their `members`. */
struct step_entries {
    size_t count;
    struct raft_entry item[];
};

/* The caller frees the result. NULL: `m` is NULL, or has no entries. */
struct step_entries *step_entries_of(const struct raft_message *m);

/* Gives `put` a line with the fields, and a line for each entry. If `entries` is NULL, a line has the first command. */
void step_message_lines(const struct step_message *m, const struct step_entries *entries,
                        void (*put)(void *context, const char *line), void *context);

#endif
