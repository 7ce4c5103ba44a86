/* The option --watch-state: docs/dev/watch.md. */
#ifndef DRD_WATCH_OPTION_H
#define DRD_WATCH_OPTION_H

#include "util/error.h"

#define WATCH_FILE_ADVICE                                                                                              \
    "a hook reads this file while the program runs; make a new run with it, and with --watch-state"

/* Makes every Python and every JVM that this process starts from now on load its hook. The hooks get the user's probe
 * file, if that is one for them. Otherwise they get `former`, the setting of an earlier run, or guess if that is NULL.
 */
bool watch_enable(const char *former, struct drd_error *e);
bool watch_is_enabled(void);

/* file.c: checks the keywords of a probe file for the hooks, and returns it as the hooks read it; to be freed.
 * NULL: the error names the line. */
char *watch_file_read(const char *name, const char *text, struct drd_error *e);

#endif
