/* The lines of a file as code: without comments, and without blanks at either end. */
#ifndef DRD_SYNTAX_CODE_LINES_H
#define DRD_SYNTAX_CODE_LINES_H

#include "syntax/scan.h"

/* One block of memory, to be freed. */
struct code_lines {
    size_t count;
    const char *line[]; /* [0] is line 1 */
};

struct code_lines *code_lines_read(enum syntax_language language, const char *text);

#endif
