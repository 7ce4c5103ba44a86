/* The fields of a step's message, by their names in the Raft paper. */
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

#endif
