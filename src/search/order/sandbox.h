/* Keeps the files that one run leaves behind from the next run, and from the user's tree. Each run gets an empty
 * TMPDIR. Where Linux allows mount namespaces, overlays also take its writes to the project, /tmp and $HOME. */
#ifndef DRD_ORDER_SANDBOX_H
#define DRD_ORDER_SANDBOX_H

#include <limits.h>

#include "runner/words.h"

struct sandbox {
    const char *scratch;
    char temporary[PATH_MAX]; /* for TMPDIR */
    struct words covered;     /* the directories that get an overlay */
    size_t mounted;
};

/* This moves the calling process into new namespaces. Writes to `scratch` are never covered. */
void sandbox_init(struct sandbox *s, const char *scratch, const char *test_directory);
void sandbox_uncover(struct sandbox *s); /* Later runs get no overlays. */

/* A run happens between these two. It sees the changes of earlier runs, until they are undone. */
void sandbox_enter(struct sandbox *s);
void sandbox_leave(struct sandbox *s);

/* Adds the files and empty directories that were created, changed or removed, by their paths in a run. */
void sandbox_changes_list(const struct sandbox *s, struct words *paths);
void sandbox_undo(const struct sandbox *s, const char *path);
void sandbox_undo_all(const struct sandbox *s);

#endif
