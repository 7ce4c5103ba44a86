/* What commands that run in CI share: report files, GitHub's workflow commands, and shards. */
#ifndef DRD_OUTPUTS_CI_OUTPUT_H
#define DRD_OUTPUTS_CI_OUTPUT_H

#include <stdbool.h>
#include <stdio.h>

#include "util/error.h"

/* Call this before the work, so that a wrong path does not waste it. Without a path, `out` becomes NULL. */
bool ci_file_open(const char *path, const char *mode, FILE **out, struct drd_error *e);
bool ci_file_close(FILE *out, const char *path, struct drd_error *e); /* accepts NULL */

/* Text from a run may look like a workflow command. GitHub's runner ignores those while they are suspended. */
void ci_commands_suspend(void);
void ci_commands_resume(void);

/* The value of --shard I/N. `index` counts from 0. */
bool ci_shard_read(const char *text, unsigned *index, unsigned *count, struct drd_error *e);

#endif
