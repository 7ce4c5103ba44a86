/* What a run knows about the contents of its project's source files. source/noting.h collects that when a run is kept.
 *
 * The fact has one line for each file: a digest, a mark, and the path by which the run knows the file. */
#ifndef DRD_STORE_SOURCE_DIGESTS_H
#define DRD_STORE_SOURCE_DIGESTS_H

#include <stdio.h>

#include "store/store.h"

#define SOURCE_DIGESTS_FACT "source_digests"

/* If several lines fit a file, the highest value counts. */
enum digest_match {
    DIGEST_NONE,    /* The run has no digest of the file. */
    DIGEST_DIFFERS, /* The file had other contents during the run. */
    DIGEST_SAME,
    DIGEST_UNBUILT, /* It had these contents, but a program may have been built from others. */
};

/* Writes the line of the file `name`, which is at `path` now. Writes nothing if it cannot be read. */
void source_digest_write(FILE *out, const char *name, const char *path, bool is_built);
/* Compares a text from textfile_read with the run's file `name`. That name or the noted path may lack the first folders
 * of the other. */
enum digest_match source_digest_match(struct store *s, const char *name, const char *text);
/* Calls `visit` with the name of each file that has a digest. */
void source_digests_visit(struct store *s, void (*visit)(void *context, const char *name), void *context);

/* For a file without a digest, such as a library's: whether it was last modified before the run began. The time of its
 * status also shows a file that was put there with an old date, but a chmod changes that time too. */
bool source_predates_run(struct store *s, const char *path, bool counts_status);

#endif
