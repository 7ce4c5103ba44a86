/* A failure of the machine that DRD runs on, such as a full disk. Most analyses go on without a file that they cannot
 * read, so their result would look complete. The error therefore stays pending, like that of a stdio stream. No result
 * is stored meanwhile, and the code that gives the answer checks for the error. */
#ifndef DRD_UTIL_IO_ERROR_H
#define DRD_UTIL_IO_ERROR_H

#include "util/error.h"

/* Keeps "cannot VERB PATH: strerror(errno)", unless an error is pending. Preserves errno. Any thread may call it. */
void io_error_note(const char *verb, const char *path);
bool io_error_is_pending(void);
/* Returns false if an error was pending, and moves that error to `e`, which may be NULL. */
bool io_error_check(struct drd_error *e);

#endif
