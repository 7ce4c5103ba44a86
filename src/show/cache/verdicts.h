/* The verdicts that a command leaves for drd ls. They are stored when the command ends, because it adds to its runs
 * until then, and each addition changes a run's key in the cache. */
#ifndef DRD_CACHE_VERDICTS_H
#define DRD_CACHE_VERDICTS_H

#include <stdbool.h>

struct triage_result;

/* The run is to be judged when the command ends. Accepts "". */
void verdicts_add_run(const char *run);

/* A search has judged this run, so it is not judged again. The result is copied. */
void verdicts_add_result(const char *run, const struct triage_result *result);

/* An interrupted command stores only the results that it already has. */
void verdicts_keep(bool is_interrupted);

#endif
