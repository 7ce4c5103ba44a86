/* What recorded a run, kept in it: the shim and the loader of that time, so that a replay drives the same instructions
 * after DRD was upgraded, built anew or moved. Table carried has a row for each. In a run of the store directory the
 * contents are in objects/ beside runs/, once for all runs together; in another file they are in the row. */
#ifndef DRD_STORE_CARRIED_H
#define DRD_STORE_CARRIED_H

#include "store/store.h"

/* Keep the file at `path` under its base name, in the place of one that is there. */
bool carried_keep(struct store *s, const char *path, struct drd_error *e);
/* The hosts of a merged run may have had different builds. `to` gets the file as "NAME.BUILD-ID" (hex). */
bool carried_add_from(struct store *to, struct store *from, const char *name, const char *build_id,
                      struct drd_error *e);
/* Write it to `fd`: 1 written, 0 the run has none of this name, -1 error. */
int carried_extract(struct store *s, const char *name, const char *build_id, int fd, struct drd_error *e);
/* `copy` is one of `from` that goes elsewhere: it gets the contents as well. */
bool carried_copy(struct store *from, struct store *copy, struct drd_error *e);

#endif
