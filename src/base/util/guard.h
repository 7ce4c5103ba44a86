/* Terminals and the logs of CI systems obey escape sequences, and a run, a name or a file may contain anything. So
 * stdout and stderr of every command go through a filter. It passes text, tabs, line ends and our own colours, and
 * shows the rest as "\x1b". A name that must stay on one line still needs text_plain. */
#ifndef DRD_UTIL_GUARD_H
#define DRD_UTIL_GUARD_H

#include <stdbool.h>
#include <stdio.h>

/* From here on, until the program ends. */
void guard_standard(bool has_color);
/* From here on, stdout carries a format with its own escapes, such as JSON or CSV. Only a terminal keeps the filter. */
void guard_pass_data(void);
/* The errno of the first write to stdout that failed; 0: none did. A stream keeps only a flag. */
int guard_output_error(void);
/* For a progress line on stderr, which moves the cursor and has only DRD's own words. */
FILE *guard_bypass(FILE *stream);

#endif
