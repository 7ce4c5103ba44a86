/* A run of one test program remembers the command that the user typed, so that the test can be built again. */
#ifndef DRD_RUNNER_TYPED_H
#define DRD_RUNNER_TYPED_H

#include "runner/runner.h"
#include "store/store.h"

struct typed_command {
    struct words command; /* "go", "test", "./..." */
    char *directory;      /* absolute */
    char *suite, *test;   /* as a report names them; both "" if the run has all tests of the command */
};

/* `test` may be NULL. The directory is the current one. */
bool typed_write(const char *run, char *const *command, const struct runner_test *test, struct drd_error *e);
/* Shortens the command that people are shown to the program's name and the arguments that are not the runner's
 * defaults. */
bool typed_shorten(const char *run, char *const *program, struct drd_error *e);
/* Gives a run the command of the run that it was made from, if that has one. */
bool typed_inherit(const char *run, const char *parent, struct drd_error *e);
/* False: the run has no such command. Call typed_fini in any case. */
bool typed_read(struct typed_command *t, struct store *run);
void typed_fini(struct typed_command *t);

/* Whether DRD made this command from a Procfile, which is then its last word. Accepts NULL. */
bool typed_is_service(char *const *command);
#define TYPED_SERVICE_SCRIPT "--script" /* The last word is then the shell command of a start script. */
/* The Procfile and the requests of such a command, as the user gave them; to be freed. */
char *typed_service_text(char *const *command);

/* Adds the words of the command to `out`, with the secrets of the environment in place of their placeholders. */
void typed_restore(struct words *out, char *const *command);
/* Each warns in one line if the command has a masked secret whose variable is not set. */
void typed_run_check_secrets(const char *run, void (*warn)(const char *text));
void typed_check_secrets(char *const *command, void (*warn)(const char *text));

#endif
