/* The way from a struct to one of its values, such as `progress[2].state` or `peers["n1"]`. */
#ifndef DRD_FIELDS_FIELD_PATH_H
#define DRD_FIELDS_FIELD_PATH_H

#include "values/value.h"

#define FIELD_PATH_STEPS 12
#define FIELD_PATH_TEXT 256

struct field_path {
    struct field_step {
        char text[96]; /* a key has no quotes */
        bool is_key, is_quoted;
    } step[FIELD_PATH_STEPS];
    size_t steps;
};

bool field_path_parse(struct field_path *out, const char *text);
const char *field_path_text(const struct field_path *p, char out[FIELD_PATH_TEXT]);
void field_path_drop_first(struct field_path *p);
bool field_path_has_key(const struct field_path *p);
/* Whether a line of source has the name of one of the path's fields. */
bool field_path_is_named(const struct field_path *p, const char *line);

/* People leave out the structs around a field. Puts the shortest way through them, of at most `depth` fields, before
 * the path. False: the type has no such field. */
bool field_path_complete(struct field_path *p, struct type *root, unsigned depth);
/* What a pointer, a lock or an Option leads to, as far as the type shows that. */
struct type *field_type_held(struct type *t);

/* `plain` searches maps. `r` reads only the words on which the result's address depends. They may be one reader. */
bool field_path_follow(const struct field_path *p, struct reader *r, struct reader *plain, struct value *v);

#endif
