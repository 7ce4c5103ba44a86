/* Runs a command without DRD, and collects its output. */
#ifndef DRD_RUNNER_NATIVE_H
#define DRD_RUNNER_NATIVE_H

#include <stdbool.h>

#include "util/error.h"

struct native_command {
    char *const *word;
    const char *directory;    /* NULL: the current directory */
    char *const *environment; /* NAME=value, in addition to the caller's environment; may be NULL */
    double seconds;           /* time limit; 0: none */
    double grace;             /* seconds from SIGTERM to SIGKILL; 0: enough for a build to clean up */
    int signal;               /* instead of SIGTERM, at the time limit; may be 0 */
    bool is_merged;           /* standard error goes to `output` too */
    const volatile int *stop; /* nonzero: stop the command; may be NULL */
};

struct native_result {
    int status;            /* as a shell reports it */
    bool is_stopped;       /* by `stop` or the time limit */
    char *output, *errors; /* owned; the end of each, if it is very long */
    double seconds;
};

/* The command gets a process group of its own, which is killed at the end. False: it could not be started, and the
 * result is empty. */
bool native_run(const struct native_command *c, struct native_result *r, struct drd_error *e);
void native_result_fini(struct native_result *r);

/* For a child process: enters the directory and adds to the environment. Both may be NULL. */
bool native_enter(const char *directory, char *const *environment);

#endif
