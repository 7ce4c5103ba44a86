/* A copy of a small directory, in which tests run if no overlay can cover it. Its parents have links to their other
 * entries, so that "../testdata" still works. */
#ifndef DRD_ORDER_MIRROR_H
#define DRD_ORDER_MIRROR_H

#include <limits.h>

#include "runner/words.h"

struct mirror {
    const char *original; /* absolute */
    char copy[PATH_MAX];  /* "": there is none */
    struct words entry;   /* what was copied, such as "/testdata/log" */
    size_t bytes;
};

/* Creates the copy below `root`. False: the directory is too large, or cannot be read. */
bool mirror_make(struct mirror *m, const char *original, const char *root);
/* Adds the paths of the copy that differ from the original. */
void mirror_changes_list(const struct mirror *m, struct words *paths);
void mirror_undo(struct mirror *m, const char *path);

#endif
