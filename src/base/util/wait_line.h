/* The one progress line of a command that answers a question about a run: "drd explain: comparing states, 12 s".
 *
 * Such a command learns only on the way how much work is left, so the line has no percentage that would start again. A
 * thread draws it, because some steps call nothing for seconds. The line appears only if stderr is a terminal, and is
 * erased before any output. */
#ifndef DRD_UTIL_WAIT_LINE_H
#define DRD_UTIL_WAIT_LINE_H

#include <stdbool.h>

/* Replaces stdout and stderr by streams that erase the line, so it must come before other filters of those streams. */
void wait_line_start(const char *command);
void wait_line_stop(void);

/* Names the current step by a string that is never freed; NULL ends that step. False: the command has no such line. */
bool wait_line_name(const char *step);

#endif
