/* The fields of a struct at one moment, as rows for people. */
#ifndef DRD_FIELDS_OUTLINE_H
#define DRD_FIELDS_OUTLINE_H

#include "fields/homes.h"
#include "fields/sample.h"

struct field_outline {
    char name[FIELD_PATH_TEXT]; /* of a node, or the key of an element */
    struct outline_row {
        char path[FIELD_PATH_TEXT];
        char value[SAMPLE_TEXT];
        uint64_t digest;               /* of what the text leaves out */
        struct field_outline *element; /* the last ones of a collection of structs */
        size_t elements;
    } *row;
    size_t rows;
    bool has_bare_pointers; /* of C or C++, which may lead to an array or to freed memory */
    size_t hidden;          /* values that are clocks, locks, channels and the like */

    /* The caller may note whose struct this is, and before which event it was read. */
    int node;
    uint32_t process;
    uint64_t event;
};

/* Replays to the end of the scope, or to the visit if that has a number. Fills in the rows of out[i] for home i. */
bool field_outlines_read(struct field_outline *out, const struct field_scope *scope, const struct homes *homes,
                         const struct tracer_visit *visit, struct drd_error *e);
void field_outline_fini(struct field_outline *o);

#endif
