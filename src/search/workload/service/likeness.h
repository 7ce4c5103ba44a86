/* Whether an answer to a write is an acknowledgement. Some services refuse with status 200, so an
 * answer must be like the samples, which are answers to writes that could be read back without faults.
 *
 * It must have the fields that all samples have, and no other field than some sample has. A word may be new only if it
 * is a number where numbers vary, an id where each sample has another, or a node where a sample names one. */
#ifndef DRD_WORKLOAD_SERVICE_LIKENESS_H
#define DRD_WORKLOAD_SERVICE_LIKENESS_H

#include "workload/service/fields.h"
#include "workload/service/request.h"

enum form_role {
    FORM_SEEN,      /* the answer to any first write of a key */
    FORM_SAMPLE,    /* such an answer that is a sample */
    FORM_REPLACING, /* a sample of a later write, which may differ as "updated" does from "created" */
    FORM_REFUSAL,   /* of a write that had no effect */
    FORM_ROLES,
};

struct form {
    int status;
    struct fields fields;
};

struct likeness {
    struct forms {
        struct form *item;
        size_t count;
    } of[FORM_ROLES];
    char **name; /* of nodes, and their ports */
    size_t names;
    size_t nodes;
};

void likeness_learn(struct likeness *l, enum form_role role, const struct answer *a);
void likeness_add_name(struct likeness *l, const char *name);
bool likeness_matches(const struct likeness *l, const struct answer *a);

#endif
