/* Where the nodes' own structs are. */
#ifndef DRD_WHY_NODE_HOMES_H
#define DRD_WHY_NODE_HOMES_H

#include "fields/homes.h"
#include "why/why.h"

/* A user's words for a field: `progress[2].state`, or a place and a variable, as in `raft.c:80 r->log`. */
struct field_choice {
    struct field_path path;   /* Without steps and a place, the whole node is meant. */
    struct print_probe probe; /* Its place may be NULL. */
};

/* `text` may be NULL. False without an error: it is no path. Call field_choice_fini in any case. */
bool field_choice_parse(struct field_choice *out, const char *text, struct drd_error *e);
void field_choice_fini(struct field_choice *c);

struct node_homes {
    struct field_scope scope;
    struct homes homes;
    struct tracer_visit end; /* Its number is not 0 if the subject's step ends between two events. */
};

bool why_scope_set(struct field_scope *out, struct why *w, uint32_t process, uint64_t until, struct drd_error *e);
/* Finds all incarnations in the subject's process, and for node -1 those of all nodes. False without an error: DRD
 * knows no struct with that field. */
bool node_homes_find(struct node_homes *out, struct why *w, const struct why_subject *subject,
                     const struct field_choice *choice, struct drd_error *e);

#endif
