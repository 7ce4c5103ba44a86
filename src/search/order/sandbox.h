/* Keeps the files that one run leaves behind from the next run, and from the user's tree. Each run gets an empty
 * TMPDIR. Where Linux allows mount namespaces, overlays also take its writes to the project, /tmp and $HOME.
 * Otherwise it runs in a copy of its directory. */
#ifndef DRD_ORDER_SANDBOX_H
#define DRD_ORDER_SANDBOX_H

#include <limits.h>

#include "order/mirror.h"

struct sandbox {
    const char *scratch;
    char temporary[PATH_MAX]; /* for TMPDIR */
    struct words covered;     /* the directories that get an overlay */
    size_t mounted;
    struct mirror mirror;
    const char *directory; /* in which a run starts */
};

/* This moves the calling process into new namespaces. Writes to `scratch` are never covered. */
void sandbox_init(struct sandbox *s, const char *scratch, const char *test_directory);
/* Whether a run's writes to its directory are kept apart. */
bool sandbox_is_closed(const struct sandbox *s);
/* Later runs use the real files, except for TMPDIR. A copy of the struct from before the call can take its place again.
 */
void sandbox_open(struct sandbox *s);

/* A run happens between these two. It sees the changes of earlier runs, until they are undone. */
void sandbox_enter(struct sandbox *s);
void sandbox_leave(struct sandbox *s);

/* Adds the files and empty directories that were created, changed or removed, by their paths in a run. */
void sandbox_changes_list(const struct sandbox *s, struct words *paths);
void sandbox_undo(struct sandbox *s, const char *path);
void sandbox_undo_all(struct sandbox *s);

/* A path of a run as the user knows it: "$TMPDIR/lock". Other text stays as it is. The result is to be freed. */
char *sandbox_path_shown(const struct sandbox *s, const char *path);

#endif
