/* The lines of a program's output or of a log, as a person sees them. */
#ifndef DRD_RUNNER_PLAIN_LINES_H
#define DRD_RUNNER_PLAIN_LINES_H

#include <stddef.h>

struct plain_lines {
    char **line; /* point into the text */
    size_t count, capacity;
};

/* Returns the next line that is not empty, or NULL, and moves `*at` past it. LF, CR or both end a line. Colors, other
 * escape sequences and control characters are removed in place, so the byte at `end` must be writable. `number` counts
 * the lines, and may be NULL. */
char *plain_lines_next(char **at, char *end, size_t *number);

void plain_lines_split(struct plain_lines *l, char *text, size_t length);
void plain_lines_fini(struct plain_lines *l);

#endif
