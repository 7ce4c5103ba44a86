/* An answer as words with labels. JSON, `name=value` and plain text all become such fields, so that two answers can be
 * compared although their members differ in order or number. */
#ifndef DRD_WORKLOAD_SERVICE_FIELDS_H
#define DRD_WORKLOAD_SERVICE_FIELDS_H

#include <stdbool.h>
#include <stddef.h>

struct field {
    const char *label; /* the last one before the word; "": none */
    unsigned ordinal;  /* of the word after its label, from 1; 0: the label itself */
    char *word;
};

struct fields {
    struct field *item;
    size_t count;
};

struct fields fields_read(const char *text);
void fields_fini(struct fields *f);
bool field_shares_place(const struct field *a, const struct field *b);
const struct field *fields_at(const struct fields *all, const struct field *place); /* the first; NULL: none */
bool fields_have(const struct fields *all, const struct field *f);                  /* its word, at its place */

#endif
