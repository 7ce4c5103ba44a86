/* Finds a recorded program's source files on this machine.
 *
 * A file counts if it has the digest that the run noted, or else if it is the same in the commit that the CI system
 * named. Without either, only a run of this machine gets a file that has not changed since the run began. */
#ifndef DRD_SOURCE_FILES_H
#define DRD_SOURCE_FILES_H

#include <limits.h>

#include "replay/frames.h"

enum source_found {
    SOURCE_MISSING,     /* or it is not known to be the file that ran */
    SOURCE_AS_RECORDED, /* on the machine that recorded the run */
    SOURCE_IN_CHECKOUT, /* in the project of the current directory */
    SOURCE_UNCONFIRMED, /* there too, but only its date speaks for it, as when the program was built in a container */
};

/* `process` is the one that ran the code, or 0. A run from elsewhere can name any path, so it gets only files of the
 * current project. */
enum source_found source_find(struct store *s, uint32_t process, const struct replay_frame *place, char out[PATH_MAX]);
/* Looks again for a file that source_find has noted: for result_can_improve. */
bool source_aid_is_here(struct store *s, const char *name);

/* If source_find refuses a file of the project, or cannot confirm it: one line that says why, and what to do. Else
 * false, and "". */
#define SOURCE_DOUBT 256
bool source_doubt(struct store *s, uint32_t process, const struct replay_frame *place, char out[SOURCE_DOUBT]);

/* Where the file is for a process that began in `directory` of this machine. Its contents are not checked. */
bool source_at_home(const char *directory, const char *file, char out[PATH_MAX]);
/* The top of the repository that contains a directory; without one, of the outermost project; or else the directory. */
void source_project_root(const char *directory, char out[PATH_MAX]);

/* The directory in which the process began; "" if it is not known. */
void source_directory(struct store *s, uint32_t process, char out[PATH_MAX]);

/* The file of the current project whose relative path is the longest end of `recorded`. */
bool source_in_checkout(const char *recorded, char out[PATH_MAX]);

/* A file's text with blanks in place of its comments, to be freed. NULL: it cannot be read. */
char *source_code_read(const char *path);

/* Whether the file's language is compiled, and so has variables that DRD can read. */
bool source_is_native(const char *file);
bool source_is_of_jvm(const char *file);
bool source_is_script(const char *file);

#endif
