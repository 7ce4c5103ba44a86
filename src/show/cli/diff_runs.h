/* Compares two runs and prints the result. */
#ifndef DRD_CLI_DIFF_RUNS_H
#define DRD_CLI_DIFF_RUNS_H

#include "cli/cmd.h"
#include "util/json.h"

/* Does what `drd diff A B` does without options, and returns its exit code. If `j` is not NULL, the result is its next
 * value, and no text is printed. */
int diff_runs(struct cmd_context *c, const char *a, const char *b, struct json_writer *j);

#endif
