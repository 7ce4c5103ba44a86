/* The files of this machine that a command has looked for, found or not. A result that is cached with this list is
 * valid for as long as they stay the same. Code that decides by a file outside the run notes it before it looks. */
#ifndef DRD_UTIL_CONSULTED_H
#define DRD_UTIL_CONSULTED_H

#include <stdbool.h>

/* Starts an empty list. Without one, the functions that note something do nothing. */
void consulted_begin(void);
bool consulted_has_begun(void);
char *consulted_text(void); /* the list so far; the caller frees it */
void consulted_end(void);

/* For a directory, only its existence counts. */
void consulted_file(const char *path);
/* The names in the folder that have this ending count. It may be "". */
void consulted_folder(const char *path, const char *ending);
/* The files below this directory are the command's own, and vanish with it. */
void consulted_exclude(const char *directory);

/* Returns the text after the list. NULL: a file has changed, or the text begins with no list. */
const char *consulted_check(const char *text);

#endif
