/* Two hashes of the line at which a program failed: source/statement.h. Blanks and comments do not count. */
#ifndef DRD_FAILURE_STATEMENT_H
#define DRD_FAILURE_STATEMENT_H

#include <stdint.h>

struct statement_mark {
    uint32_t text;  /* 0 if another line of the program has the same text */
    uint32_t shape; /* of the text without its names; 0: the line is not known */
};

#endif
