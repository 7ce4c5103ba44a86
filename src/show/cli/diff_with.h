/* drd diff --with BINARY RUN: replays nodes with another build of their program, and compares a simulated run with its twin. */
#ifndef DRD_CLI_DIFF_WITH_H
#define DRD_CLI_DIFF_WITH_H

#include "cli/cmd.h"

/* `node`: only this one; "": all that ran the program. The exit code. */
int diff_with(struct cmd_context *c, const char *binary, const char *run, const char *node);

#endif
