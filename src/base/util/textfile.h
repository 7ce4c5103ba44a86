/* Files that people write by hand, as they save them: with a byte order mark, in UTF-16, with the line ends of Windows.
 */
#ifndef DRD_UTIL_TEXTFILE_H
#define DRD_UTIL_TEXTFILE_H

#include <stdbool.h>
#include <stddef.h>

#include "util/error.h"

#define TEXTFILE_MOST (64u << 20) /* bytes; plans and lists are a thousandth of that */

/* The file at `path` ("-": standard input) as UTF-8, its lines ended by '\n'. NULL: not read, too long, or no text: `e`
 * has `code`. To be freed. */
char *textfile_read(const char *path, enum drd_exit code, struct drd_error *e);

/* A new file of this text, or the old one with it. False: errno says why. */
bool textfile_write(const char *path, const char *text);

#endif
