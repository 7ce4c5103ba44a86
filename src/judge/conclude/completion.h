/* Whether the tests of a run ran to their end. An exit status of 0 does not show that. */
#ifndef DRD_CONCLUDE_COMPLETION_H
#define DRD_CONCLUDE_COMPLETION_H

#include "verdict/conclusion.h"

struct completion_query {
    const char *test; /* that must have run; "": any test */
    enum skip_search skips;
};

enum completion completion_read(const struct conclusion *c, const struct run *run, const struct completion_query *q);
/* Why the run is unchecked; NULL if nothing speaks against a pass. */
const char *completion_doubt(enum completion completion);

#endif
