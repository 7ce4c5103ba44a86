/* An anchor describes a source line so that another build's version of the line can be found: by its function, and by
 * the marks of the line and its neighbours (verify/outline.h). */
#ifndef DRD_VERIFY_ANCHOR_H
#define DRD_VERIFY_ANCHOR_H

#include "trace/schedule.h"
#include "verify/outline.h"

#define ANCHOR_REACH 5 /* neighbours on each side */

struct anchor {
    char place[SCHEDULE_PLACE]; /* FILE:LINE, as in a plan */
    char function[OUTLINE_NAME];
    unsigned index; /* among the lines of the function, from 0 */
    uint16_t mark;
    uint16_t before[ANCHOR_REACH], after[ANCHOR_REACH]; /* the nearest first; 0 outside the function */
};

/* Splits FILE:LINE. False for other places, such as system calls. */
bool anchor_place_split(const char *place, char file[SCHEDULE_PLACE], unsigned *line);

/* "+2" for Foo.java:12+2, which has the anchor of its line; otherwise "". */
const char *anchor_place_suffix(const char *place);
bool anchor_is_line_of(const char *line, const char *place);

/* Describes line number `at` of the outline of `file`. */
void anchor_make(struct anchor *a, const struct outline *o, const char *file, size_t at);

/* Finds the anchor's line in an outline. False if the line is gone. */
bool anchor_find(const struct anchor *a, const struct outline *o, size_t *at);

#endif
