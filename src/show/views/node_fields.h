/* The nodes' own fields at one step, for `drd show --fields`. */
#ifndef DRD_VIEWS_NODE_FIELDS_H
#define DRD_VIEWS_NODE_FIELDS_H

#include "fields/outline.h"
#include "views/step_moment.h"
#include "why/why.h"

struct node_fields {
    char *name; /* of the struct */
    struct field_outline *node;
    size_t nodes;
    char **unread; /* the names of running nodes whose struct DRD did not find */
    size_t unreads;
};

/* `choice` is NULL, a field, or a place with a variable. Call node_fields_fini in any case. */
bool node_fields_read(struct node_fields *out, struct why *w, const struct step_moment *m, const char *choice,
                      struct drd_error *e);
void node_fields_fini(struct node_fields *f);

/* node_fields_print.c */
const struct outline_row *outline_row_find(const struct field_outline *o, const char *path); /* may be NULL */
/* Each path once, in the printed order, so the first `differing` differ between nodes. Free only the array. */
const char **node_fields_paths(const struct node_fields *f, size_t *count, size_t *differing);
void node_fields_print(const struct node_fields *f, bool color);
void node_fields_json(const struct node_fields *f, struct json_writer *j); /* a member of an open object */

#endif
