/* The signatures of a Go program's methods, as its source files write them. Private to this folder. */
#ifndef DRD_GUESS_SIGNATURE_H
#define DRD_GUESS_SIGNATURE_H

#include "meaning/names.h"
#include "values/resolve.h"

#define SIGNATURE_MOST 6

struct parameter {
    char text[GO_NAME]; /* of its type */
    struct type *type;  /* NULL: the program lacks it, or it is a named interface or number */
};

struct method {
    const char *name;                          /* "RequestVote" */
    struct parameter argument[SIGNATURE_MOST]; /* without the receiver */
    struct parameter result[SIGNATURE_MOST];
    size_t arguments, results;
};

/* Reads the next method of a struct, from function *i of the table on. `only` is its name, or NULL for any. Methods
 * whose source file is gone, or that have more parameters than fit, are skipped. */
bool method_next(struct program *p, struct type *receiver, const char *only, uint64_t *i, struct method *out);
/* The struct that a type is or points to; NULL if there is none. Accepts NULL. */
struct type *struct_of(struct type *t);

/* Whether a name matches an extended regular expression, in lower case and without underscores. */
bool name_matches(const char *name, const char *pattern);

/* These search a struct, and those embedded in it, for a field whose type `fits`. NULL: there is none. The first takes
 * the first name that matches, and the others the first with the best grade. */
typedef bool (*type_test)(struct type *t);
const struct type_field *field_matching(struct type *t, const char *pattern, type_test fits);
const struct type_field *field_saying(struct type *t, uint32_t sayings, type_test fits);
const char *field_name(struct type *t, uint32_t sayings, type_test fits); /* of field_saying */

bool type_is_number(struct type *t);
bool type_is_flag(struct type *t);
bool type_is_struct_list(struct type *t);
bool type_is_string(struct type *t);

#endif
