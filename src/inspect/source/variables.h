/* The values of the variables that a line of source names, in a stopped process. */
#ifndef DRD_SOURCE_VARIABLES_H
#define DRD_SOURCE_VARIABLES_H

#include "source/excerpt.h"
#include "values/resolve.h"

struct variables {
    struct program *program;
    struct tracer *tracer;
    struct reader reader;
    unsigned global_searches;
    struct value read[EXCERPT_VALUES]; /* where the latest variables_read found each value */
};

/* All three are borrowed. The store's secrets are masked. */
void variables_init(struct variables *all, struct program *p, struct tracer *t, struct store *s);
void variables_fini(struct variables *all);

/* Adds the global variables that a line's text names to the site at which the line will be read. */
void variables_add_globals(struct variables *all, struct site *site, const char *text);
/* Fills in the line's values. The process is at the site, which is the start of the line numbered `site_line`. */
void variables_read(struct variables *all, struct site *site, unsigned site_line, struct excerpt_line *line);
/* Reads those places again, and fills in `written`. */
void variables_read_written(struct variables *all, const struct value read[EXCERPT_VALUES], struct excerpt_line *line);

#endif
