/* A program or library as it was when the run was recorded: where it was, or what was kept of it (store/file_cache.h).
 */
#ifndef DRD_REPLAY_RECORDED_FILE_H
#define DRD_REPLAY_RECORDED_FILE_H

#include "replay/manifest.h"
#include "store/file_cache.h"

/* Gives its build-id, or else the digest that the run has noted. False: the run has neither. */
bool recorded_file_key(struct store *s, const char *path, const struct build_id *id, char out[FILE_CACHE_KEY]);
/* Is the file of this path still the recorded one? */
bool recorded_file_is_here(struct store *s, const char *path, const struct build_id *id);
/* The same as a check, also for the copy below `root`, which may be NULL. */
bool recorded_file_check(struct store *s, const char *root, const char *path, const struct build_id *id,
                         struct drd_error *e);

/* These return a descriptor, or -1. The first looks at the path and in the cache, and the second in the run. */
int recorded_file_open(struct store *s, const char *path, const struct build_id *id);
int recorded_file_unpack(struct store *s, const char *path, const struct build_id *id);
int recorded_file_find(struct store *s, const char *path, const struct build_id *id); /* looks everywhere */

/* All files of a process. */
bool recorded_files_check(struct store *s, const struct manifest *m, struct drd_error *e);
bool recorded_files_are_kept(struct store *s, const struct manifest *m);

/* Whether the file is an executable script or an ELF file. A run cannot have any other file read on its behalf. */
bool recorded_file_is_program(const char *path);

#endif
