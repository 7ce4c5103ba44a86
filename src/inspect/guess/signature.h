/* The signatures of a Go program's methods, as its source files write them. Private to this folder. */
#ifndef DRD_GUESS_SIGNATURE_H
#define DRD_GUESS_SIGNATURE_H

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
/* The first field of a struct, or of one embedded in it, whose name matches an extended regular expression and whose
 * type `fits`. Names are compared in lower case and without underscores. NULL if there is none. */
const struct type_field *field_matching(struct type *t, const char *pattern, bool (*fits)(struct type *t));
const char *field_name(struct type *t, const char *pattern, bool (*fits)(struct type *t)); /* its name, or NULL */
bool name_matches(const char *name, const char *pattern);

bool type_is_number(struct type *t);
bool type_is_flag(struct type *t);
bool type_is_struct_list(struct type *t);
bool type_is_string(struct type *t);

#endif
