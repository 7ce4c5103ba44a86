/* Finds a recorded program's source files on this machine. */
#ifndef DRD_SOURCE_FILES_H
#define DRD_SOURCE_FILES_H

#include <limits.h>

#include "replay/frames.h"

enum source_found {
    SOURCE_MISSING,     /* or it has changed since the run began */
    SOURCE_AS_RECORDED, /* on the machine that recorded the run */
    SOURCE_IN_CHECKOUT, /* in the project of the current directory; it may be an older version */
};

/* `process` is the one that ran the code, or 0. A run from elsewhere can name any path, so it gets only files of the
 * current project. */
enum source_found source_find(struct store *s, uint32_t process, const struct replay_frame *place, char out[PATH_MAX]);

/* The directory in which the process began; "" if it is not known. */
void source_directory(struct store *s, uint32_t process, char out[PATH_MAX]);

/* The file of the current project whose relative path is the longest end of `recorded`. */
bool source_in_checkout(const char *recorded, char out[PATH_MAX]);

/* Whether the file's language is compiled, and so has variables that DRD can read. */
bool source_is_native(const char *file);

#endif
