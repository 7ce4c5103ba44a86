/* The `state` sections of a probe file: where an application's state machine is. src/inspect/states uses them. */
#ifndef DRD_PROBE_STATE_SECTION_H
#define DRD_PROBE_STATE_SECTION_H

#include "values/expr.h"

#define STATE_ROOTS_MOST 8
#define STATE_SNAPSHOT_STEPS 4

/* `apply [INDEX,] CONTENT [for NAME in LIST] [if CONDITION] after PLACE`, or `restore [INDEX] after PLACE` */
struct state_place {
    unsigned line;
    bool is_restore, is_after;
    char *place;
    struct expr *index, *content, *list, *condition;
    char *element;
};

/* `snapshot FUNCTION [of RECEIVER]` */
struct state_call {
    unsigned line;
    char *place;  /* An io.Writer in its signature has become an `error`, which has the same layout. */
    char *writer; /* the name of that argument; may be NULL */
    struct expr *receiver;
};

struct state_section {
    unsigned line;
    char *name; /* of the variable that holds the state machine at each place */
    struct expr *id, *group;
    struct expr *root[STATE_ROOTS_MOST];
    char *root_name[STATE_ROOTS_MOST];
    size_t roots;
    struct state_place *place;
    size_t places;
    struct state_call snapshot[STATE_SNAPSHOT_STEPS]; /* Each gets the result of the one before. */
    size_t snapshot_steps;
};

/* Parses the sections of a file's text, and overwrites their lines with blanks. */
bool state_sections_take(const char *file, char *text, struct state_section **section, size_t *count,
                         struct drd_error *e);
void state_sections_free(struct state_section *section, size_t count);

/* The length of a line of a probe file, without its comment and the blanks at its end. */
size_t probe_line_length(const char *line);

#endif
