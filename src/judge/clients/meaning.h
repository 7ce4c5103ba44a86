/* What the operations of a check mean, if its model behaves like a register: each operation leaves one member of the
 * state as it is, sets it, appends to it, or clears it. The states that porcupine went through confirm that, so no name
 * of a member counts. */
#ifndef DRD_CLIENTS_MEANING_H
#define DRD_CLIENTS_MEANING_H

#include "clients/porcupine.h"
#include "history/operations.h"

/* Names of members, which point into the check. Each is NULL if it is not known. */
struct meaning {
    const char *held;    /* of the state */
    const char *written; /* of the input */
    const char *read;    /* of the output */
    const char *key;     /* of the input */
    bool has_deletes;
};

struct meaning meaning_learn(const struct check *c);

/* The kind of the operation at this place in the partition's order. */
enum operation_kind meaning_of_ordered(const struct meaning *m, const struct partition *p, size_t place);
/* Whether the unexplained operation is a read, and its value is what the order does not explain. */
bool meaning_is_wrong_read(const struct meaning *m, const struct partition *p);
/* The register's value after the first `count` operations of the order. NULL for 0, or if it is not known. */
const struct member *meaning_held(const struct meaning *m, const struct partition *p, size_t count);

#endif
