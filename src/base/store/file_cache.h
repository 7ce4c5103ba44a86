/* Programs and libraries of runs that were still in place when the run ended. `make` and `apt upgrade` replace them
 * later; a replay needs them as they were. They are copied to "$XDG_CACHE_HOME/drd/files" or "~/.cache/drd/files", each
 * once for all runs of the user. */
#ifndef DRD_STORE_FILE_CACHE_H
#define DRD_STORE_FILE_CACHE_H

#include "store/store.h"

#define FILE_CACHE_KEY 160
#define FILE_CACHE_DIGEST "xxh3-"    /* begins a key that is a digest */
#define FILE_CACHE_MOST (2ull << 30) /* bytes: of more, those go that were not used for the longest time */

/* What a file is known by: its build-id (hex), or a digest where it has none. False: it cannot be read. */
bool file_cache_key(int fd, const char *build_id, char out[FILE_CACHE_KEY]);
bool file_cache_put(const char *key, int fd); /* false: there is no such directory, or no room */
int file_cache_open(const char *key);         /* -1: it is not there */

/* Opens DRD's cache directory, or `below` it, such as "/files". `make` creates it if it is missing. -1: there is none.
 */
int file_cache_directory(const char *below, bool make);
bool file_cache_path(const char *below, bool make, char *path); /* The same as char path[PATH_MAX]. */

/* The run notes the key of each file without a build-id. `stamp` is the one that the streams have for the file
 * (trace/handed.h), or 0. Notes are written within a transaction. */
bool file_cache_note(struct store *s, const char *path, uint64_t stamp, const char *key, struct drd_error *e);
bool file_cache_noted(struct store *s, const char *path, uint64_t stamp, char out[FILE_CACHE_KEY]);
/* Gives `to` the notes that it lacks. `differs`, unless NULL, gets each path for which `to` has another key. */
bool file_cache_notes_copy(struct store *from, struct store *to, void (*differs)(void *context, const char *path),
                           void *context, struct drd_error *e);

#endif
