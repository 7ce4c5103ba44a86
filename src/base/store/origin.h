/* Whether a run file is the very file that DRD recorded on this machine. A copy or a download is not: it has another
 * inode and birth time, which whoever made the file could not know in advance. */
#ifndef DRD_STORE_ORIGIN_H
#define DRD_STORE_ORIGIN_H

#include "store/store.h"

/* Notes the file's identity in the run. */
bool origin_note(struct store *s, struct drd_error *e);
bool origin_is_local(struct store *s);

/* A run that is made from `parent` has the same command and programs, so it is local only if `parent` is local or NULL.
 */
bool origin_inherit(struct store *s, struct store *parent, struct drd_error *e);

/* Changes the origin of a finished run. Returns false if the file cannot be written. */
bool origin_set(const char *path, bool is_local);

/* The same for a text file, which has no place for a note. An extended attribute holds its identity, if the file system
 * has those. */
void origin_text_note(const char *path);
bool origin_text_is_local(const char *path);

#endif
