/* Which files of the repository a run's programs were built from, and whether they had the contents of the commit. */
#ifndef DRD_CHANGES_RUN_FILES_H
#define DRD_CHANGES_RUN_FILES_H

#include "changes/repository.h"
#include "store/store.h"

struct run_files {
    struct repository *repository;
    struct store *store;
    enum commit_side side;
    char directory[PATH_MAX]; /* in which the run began */
};

struct run_files run_files_make(struct repository *r, struct store *s, enum commit_side side);

/* Calls `visit` for each file whose contents in the run were not those of the commit, or were newer than a program. */
void run_files_visit_edited(const struct run_files *run, void (*visit)(void *context, struct tracked_file *f),
                            void *context);
/* Whether a program or library is in the run's directory or in the repository. */
bool run_files_has_object(const struct run_files *run, const char *object);
/* The changed file that a line table of `object` means by `name`, with its hunks. NULL if that file has not changed,
 * was edited, or is not the repository's. */
struct tracked_file *run_files_find_changed(const struct run_files *run, const char *object, const char *name);

#endif
