/* The last lines that a server wrote. DRD cannot know which of them gives the reason for an exit, so it quotes several.
 * A stack trace, a usage text or a repeated line would push the others out, so each of these counts as one line. */
#ifndef DRD_LOG_LAST_LINES_H
#define DRD_LOG_LAST_LINES_H

#include "log/complaints.h"

#define LAST_LINES_KEPT 32

struct last_line {
    struct complaint_place at;
    char *raw;
    uint64_t shape;
    size_t omitted; /* lines just before this one, of the same trace, text or template */
};

/* All zeros is the empty list. */
struct last_lines {
    struct last_line line[LAST_LINES_KEPT]; /* the oldest first */
    size_t count;
    uint64_t usage_until; /* ns: plain lines continue a usage text until then */
};

/* `problem` is what problem_read made of the line. */
void last_lines_add(struct last_lines *all, const char *line, const struct problem *problem, struct complaint_place at);
void last_lines_fini(struct last_lines *all);
/* As log_quote, after the number of omitted lines. `size` is at least 80. */
void last_line_quote(const struct last_line *line, char *out, size_t size);

#endif
