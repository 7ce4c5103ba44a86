/* What record, simulate and shrink say at their end: where the run is, and what to do next, as a line that can be
 * pasted. */
#ifndef DRD_VIEWS_NEXT_H
#define DRD_VIEWS_NEXT_H

#include <stdio.h>

/* "next: drd explain 'nightly runs/7.drd'" and the end of the line. `run` is a path, an id or "@". */
void next_print(const char *run, FILE *out);

/* A line on stderr that a run was in the way of the new one, and what it is called now. */
struct recorder_result;
void aside_print(const struct recorder_result *result, const char *path);

#endif
