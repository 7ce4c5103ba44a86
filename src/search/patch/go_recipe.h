/* The words with which `go test` builds and runs one test again. */
#ifndef DRD_PATCH_GO_RECIPE_H
#define DRD_PATCH_GO_RECIPE_H

#include "runner/native.h"
#include "runner/runner.h"

struct go_recipe {
    char directory[PATH_MAX]; /* in which go runs; absolute */
    struct words go;          /* the words before "test" */
    struct words flags;       /* of the build */
    struct words package;     /* its name, or its files */
    double deadline;          /* for go_recipe_run, as monotonic_seconds; 0: none */
    const volatile int *stop;
};

/* `command` is what the user typed in the current directory. If it is no `go test`, the test's program tells its flags,
 * and `test_file` is the source of a program without a package. Call go_recipe_fini in any case. */
bool go_recipe_read(struct go_recipe *r, const struct runner_test *t, char *const *command, const char *test_file,
                    struct drd_error *e);
void go_recipe_fini(struct go_recipe *r);

/* Runs a command in the recipe's directory. `output` may be NULL, and is to be freed. An error is DRD_EXIT_TIMEOUT if
 * the command was stopped. */
bool go_recipe_run(const struct go_recipe *r, char *const *command, char **output, struct drd_error *e);
/* Adds the command "go SUBCOMMAND... FLAGS PACKAGE". */
void go_recipe_words(const struct go_recipe *r, char *const *subcommand, struct words *out);
/* Adds the command that runs the test with the arguments of its program. */
void go_recipe_test_words(const struct go_recipe *r, const struct runner_test *t, struct words *out);

/* The path from one absolute directory to a file or directory, such as "../a/b" or ".". To be freed. */
char *path_from(const char *directory, const char *path);

#endif
