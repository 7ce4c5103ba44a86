/* A program or library as it was when the run was recorded: where it was, or what was kept of it (store/file_cache.h).
 */
#ifndef DRD_REPLAY_RECORDED_FILE_H
#define DRD_REPLAY_RECORDED_FILE_H

#include "replay/manifest.h"
#include "store/store.h"

/* Is the file of this path another one now? Without a build-id the run says what it held. */
bool recorded_file_is_here(struct store *s, const char *path, const struct build_id *id);
/* -1: it is nowhere. */
int recorded_file_open(struct store *s, const char *path, const struct build_id *id);
/* All files of a process. */
bool recorded_files_are_kept(struct store *s, const struct manifest *m);

/* Whether the file is an executable script or an ELF file. A run cannot have any other file read on its behalf. */
bool recorded_file_is_program(const char *path);

#endif
