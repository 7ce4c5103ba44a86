/* How long the runs of a search may last in simulated time. The limit is the search's own, so reaching it is a hang
 * only if a run has passed in much less time. Until a run has passed, the test may be long by design. */
#ifndef DRD_EXPLORE_LIMIT_H
#define DRD_EXPLORE_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

struct explore_outcome;
struct search;

enum limit_verdict {
    LIMIT_IS_FAIR,     /* The run's result stands. */
    LIMIT_IS_SHORT,    /* The run is to be repeated with limit_of. */
    LIMIT_IS_DOUBTFUL, /* Nothing shows whether the command would end, and a longer run costs too much. */
};

uint64_t limit_of(const struct search *s); /* seconds, for the next run */
/* Classifies the end of a run. It raises s->raised_limit if no run has passed and a longer run is affordable. */
enum limit_verdict limit_review(struct search *s, const struct explore_outcome *o, const char *plan);

#endif
