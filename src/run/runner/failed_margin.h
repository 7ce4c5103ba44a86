/* What a CI log or a bug report has before each line of a runner's output: a time, a job's name, indentation. */
#ifndef DRD_RUNNER_FAILED_MARGIN_H
#define DRD_RUNNER_FAILED_MARGIN_H

#include <stddef.h>

struct margin {
    char sample[256];
};

/* The runner printed `start` at the beginning of a line. */
void margin_learn(struct margin *m, const char *line, const char *start);
/* The rest of the line. Its numbers may differ from those of the sample. */
const char *margin_skip(const struct margin *m, const char *line);

#endif
