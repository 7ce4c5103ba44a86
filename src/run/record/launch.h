/* Starting programs under the recorder. */
#ifndef DRD_RECORD_LAUNCH_H
#define DRD_RECORD_LAUNCH_H

#include <limits.h>
#include <stdbool.h>
#include <signal.h>
#include <stdint.h>
#include <sys/types.h>

#include "trace/program.h"
#include "util/error.h"

/* libdrd_shim.so: DRD_SHIM if set, else beside the drd program, else where `make install` puts it. */
bool launch_find_shim(char path[PATH_MAX], struct drd_error *e);
/* Whether drd_loader, which records, can be started from there. */
bool launch_check_loader(const char *shim, struct drd_error *e);

/* The file that `program` names, by PATH as execvp(3) does. Errors: 127 not found, 126 not executable. */
bool launch_find_program(const char *program, char path[PATH_MAX], struct drd_error *e);

/* Why this program cannot be recorded ("it is not a 64-bit program ..."), NULL if it can. Of a script: its interpreter. */
const char *launch_unrecordable(const char *path);
enum spool_reason launch_refuses(const char *path); /* the same as a value */

struct launch {
    const char *path;        /* from launch_find_program */
    char *const *argv;
    char *const *environment;
    sigset_t mask;           /* its signal mask */
    const uint64_t *ignored; /* the signals that it ignores, bit n-1 for signal n; NULL: those that we ignore */
    int output, error;       /* descriptors for stdout and stderr, -1: the recorder's own */
    const char *loader_beside; /* libdrd_shim.so, beside which the loader is; NULL: the program goes unrecorded */
    const char *spool;       /* for the loader */
    int directory;           /* to be inherited as MAILBOX_SPOOL_FD, -1: none */
    bool own_group;          /* a process group of its own, and no standard input: a node */
    bool ends_with_caller;   /* It gets SIGTERM when the calling thread ends. */
};

/* Returns the pid, -1 on failure (126). */
pid_t launch_start(const struct launch *l, struct drd_error *e);

/* The environment of recorded programs: `from`, NULL: environ, but that OpenSSL does without the processor's chance. `node` is DRD_NODE or
 * NULL, and `port` is PORT or 0. Free with words_free. */
char **launch_environment(char *const *from, const char *node, long port);
/* The same for a program that goes unrecorded: what it starts finds the way back (preload/back.c). */
char **launch_environment_back(char *const *from, const char *shim, const char *spool, const char *control,
                               const char *node, long port);
/* The other way round: what it was made from, of `count` words of such an environment. In place; returns how many are left. */
size_t launch_environment_before(char **word, size_t count);

/* The words of a command line if no shell is needed to read it, NULL if one is. Free the array and [0]. */
char **launch_words(const char *command);

#endif
