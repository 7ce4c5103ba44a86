/* The builds of the programs that a shard ran. Results of different builds must not be merged.
 *
 * A list of builds is a JSON object: the path of each file, and a digest of its content. Paths below the current
 * directory are relative, because each CI job may have its checkout in a different place. */
#ifndef DRD_EXPLORE_BUILDS_H
#define DRD_EXPLORE_BUILDS_H

#include <jansson.h>
#include <stdbool.h>

#define BUILDS_DIGEST 17

/* False if the path is not a readable regular file. */
bool builds_digest(const char *path, char digest[BUILDS_DIGEST]);

/* Adds the words of the command that name files, such as a test script. */
void builds_add_command(json_t *builds, char *const *command);
/* Adds the programs of a run. Finding its libraries too takes a pass over all events. */
void builds_add_run(json_t *builds, const char *run, bool with_libraries);
/* Adds the files of `other`, as they are on this machine now. */
void builds_add_same_files(json_t *builds, json_t *other);

/* Returns a path that both lists have with different content, or NULL. */
const char *builds_conflict(json_t *builds, const json_t *other);

/* The path from the working directory if it is below that, and otherwise the whole path. */
const char *builds_path_shorten(const char *path);

#endif
