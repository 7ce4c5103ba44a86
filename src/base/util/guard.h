/* A terminal obeys what is printed on it. What stands in a run, in a name or in a file may be anything: so stdout goes
 * through a filter that lets only text, line ends and our own colours pass, and shows the rest, as "\x1b". */
#ifndef DRD_UTIL_GUARD_H
#define DRD_UTIL_GUARD_H

#include <stdbool.h>

/* From here on, until the program ends. Where stdout is no terminal, and no pager that shows it on one, nothing
 * changes. */
void guard_stdout(void);
/* The same for a file or a pipe, where the output is text for people: the logs of CI systems obey escape sequences too.
 */
void guard_text(bool has_color);

#endif
