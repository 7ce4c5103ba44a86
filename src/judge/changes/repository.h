/* The files that differ between two commits, as git reports them. */
#ifndef DRD_CHANGES_REPOSITORY_H
#define DRD_CHANGES_REPOSITORY_H

#include <limits.h>

#include "util/git.h"
#include "util/map.h"

enum commit_side { COMMIT_GOOD, COMMIT_BAD, COMMIT_SIDES }; /* The failure is at the bad commit. */

/* Adjacent changed lines. If a side has no lines, `first` is the line after the gap. */
struct hunk {
    struct line_range {
        unsigned first, count;
    } side[COMMIT_SIDES];
    bool has_code; /* in a program of the run */
};

/* A file of the bad commit. */
struct tracked_file {
    char *path;                             /* from the top of the repository */
    char *old_path;                         /* at the good commit; NULL: the file has not changed */
    char blob[COMMIT_SIDES][GIT_HASH_SIZE]; /* of a changed file; "": the file is new */
    bool is_edited;                         /* The failed run had other contents, so its lines have other numbers. */

    char *text; /* This and the hunks are set by repository_hunks_read. */
    struct hunk *hunk;
    size_t hunks;
};

struct repository {
    char top[PATH_MAX];
    char commit[COMMIT_SIDES][GIT_HASH_SIZE];
    struct tracked_file *file;
    size_t files;
    struct map by_path;
    struct submodule {
        char *path;
        bool has_changed;
    } *submodule;
    size_t submodules;
    struct map unlike_checkout[COMMIT_SIDES]; /* the paths at which the work tree differs from the commit */
    bool knows_checkout[COMMIT_SIDES];
};

enum repository_state { REPOSITORY_MISSING, REPOSITORY_LACKS_BAD, REPOSITORY_LACKS_GOOD, REPOSITORY_READ };

/* Reads the repository that contains `directory`. Call repository_fini in any case. */
enum repository_state repository_read(struct repository *r, const char *directory, const char *good, const char *bad);
void repository_fini(struct repository *r);

/* The file whose path is the longest end of `name`. NULL if there is none, or if `name` is in a submodule. */
struct tracked_file *repository_find(const struct repository *r, const char *name);
/* The file's text at a commit, to be freed; or NULL. */
char *repository_text(const struct repository *r, const struct tracked_file *f, enum commit_side side);
/* It skips changes of comments and of white space. False: git cannot give the file. */
bool repository_hunks_read(const struct repository *r, struct tracked_file *f);

/* The commit that last changed a line of the bad commit, or that deleted a line of the good commit. It is "" unless the
 * history from the good commit to the bad commit shows it. */
void repository_blame(const struct repository *r, const struct tracked_file *f, enum commit_side side, unsigned line,
                      char out[GIT_HASH_SIZE]);

#endif
