/* Builds a test with another text of one file, through `go test -overlay`. The user's files stay as they are. */
#ifndef DRD_PATCH_GO_TREE_H
#define DRD_PATCH_GO_TREE_H

#include "patch/go_recipe.h"

struct go_tree {
    const struct go_recipe *recipe;
    const char *scratch;
    char file[PATH_MAX]; /* as the compiler names it */
    char *text;
    char root[PATH_MAX]; /* in which the patch is applied */
    char *name;          /* of the file, from the root */

    /* Go allows no overlay in its module cache. So the build takes a copy of such a module. */
    char *module;          /* its import path; NULL: the file is not in the cache */
    char *original;        /* its directory in the cache */
    char go_mod[PATH_MAX]; /* of the test's module */
    bool lacks_go_mod;
};

/* `file` is absolute, or a file of the module cache as -trimpath names it. Call go_tree_fini in any case. */
bool go_tree_open(struct go_tree *t, const struct go_recipe *r, const char *file, const char *scratch,
                  struct drd_error *e);
void go_tree_fini(struct go_tree *t);
bool go_tree_is_cached(const char *file); /* Its path has a module's version. */

bool go_tree_build(const struct go_tree *t, const char *text, const char *program, struct drd_error *e);
/* The shell command that applies a patch and runs the test, from the current directory. To be freed. */
char *go_tree_command(const struct go_tree *t, const struct runner_test *test, const char *patch);

#endif
