/* drd record: starts programs under the shim, drains the spool into the run file, and ends all of it properly. */
#ifndef DRD_RECORD_RECORDER_H
#define DRD_RECORD_RECORDER_H

#include <limits.h>
#include <sys/types.h>

#include "record/finish.h"
#include "record/procfile.h"
#include "record/schedule.h"
#include "store/commit.h"

/* A world in the place of this machine (drd simulate): who answers the programs' system calls. */
struct recorder_notes {
    void (*fault)(void *recorder, int count, char **word, uint64_t now);
    bool (*fact)(void *recorder, const char *name, const char *value, struct drd_error *e); /* of the run */
    void (*name)(void *recorder, uint32_t process, const char *node); /* of a process without DRD_NODE */
    void (*crash)(void *recorder, uint32_t process, int status);
    void *recorder;
};

struct recorder_world {
    void *context;
    /* Before anything is started; `directory` is the spool's. */
    bool (*begin)(void *context, int directory, const struct recorder_notes *notes, struct drd_error *e);
    /* It starts its programs itself: the command is none of them, only what the run is called by. */
    bool starts;
    int (*status)(void *context); /* then: how its first one ended, as waitpid(2) gives it */
    /* A program was started. */
    bool (*start)(void *context, pid_t pid, const char *program, const char *node, struct drd_error *e);
    /* In a thread of its own: returns when the last process has ended. */
    bool (*run)(void *context, struct drd_error *e);
    void (*stop)(void *context); /* from another thread: the world is to end now */
};

struct recorder_options {
    const char *output;        /* path of the run file */
    struct node_list nodes;    /* programs that the recorder starts and stops itself */
    const char *only;          /* globs on program or node names, a line each, or NULL */
    const char *sample;        /* the value of PASSED_SAMPLE_FACT (store/passed.h); NULL: the run is no sample */
    bool keep_failures_only;   /* The caller packs the run or deletes it. */
    bool (*notes_failed_test)(struct store *run); /* NULL, or called if the command exits with 0 */
    uint64_t max_size;         /* bytes; 0: none */
    bool carries;              /* the run is for keeps: it gets what recorded it */
    bool strict;               /* what cannot be recorded is an error */
    uint64_t timeout;          /* ms; 0: none */
    const struct recorder_world *world; /* NULL: this machine */
    char *const *command;      /* NULL: only the nodes */
    /* The command runs until a signal tells it to stop its nodes. It gets that signal even if the recorder, or the recorder's
     * process group, is killed. */
    bool is_supervisor;
    const char *program;       /* the file to start for that command; NULL: its first word */
    char *const *environment;  /* of what is started; NULL: the caller's own */
    const uint64_t *ignored;   /* as in struct launch */
    const char *const *masked; /* names of more variables to mask (store/mask.h) */
    size_t maskeds;
    const char *parent;        /* NULL, or the run that this one is made from: it passes on its secrets and origin */
    enum commit_files files;   /* matters only with a parent */
    struct schedule_options holds; /* kind SCHEDULE_NONE: no thread is held */
    bool keeps_secrets;        /* mask nothing */
    void (*warn)(const char *text); /* one line on what the user should know */
};

struct recorder_result {
    int exit_code;             /* for the program: the command's own, or one of enum drd_exit */
    bool cannot_write;         /* recorder_run failed since no place has room for the spool */
    struct drd_error failure;  /* why the world came to an end by itself; exit_code 0: it did not */
    bool kept;                 /* the run file is there */
    char aside[PATH_MAX];      /* where the run is now that was there before, "" if none was */
    struct run_summary summary;
    uint64_t file_size;
};

/* False: nothing was recorded, nothing is left behind; e->exit_code is 125 to 129, or 126 and 127 as shells have them. */
bool recorder_run(const struct recorder_options *options, struct recorder_result *result, struct drd_error *e);

#endif
