/* A patch that makes a test fail without DRD, by a sleep at the line of the one delay that the failure needs. It is
 * tried on a build that leaves the user's files alone. Only Go is supported. */
#ifndef DRD_PATCH_PATCH_H
#define DRD_PATCH_PATCH_H

#include <stdint.h>

#include "runner/runner.h"
#include "util/json.h"

struct patch_options {
    char *const *command; /* the user's test command, as typed in the current directory */
    const char *run, *id; /* the shrunk run: its path, and its id in the store */
    uint64_t seconds;     /* 0: no limit */
    const char *scratch;  /* a directory */
    const volatile int *stop;
};

enum patch_outcome {
    PATCH_UNTRIED,
    PATCH_MADE,
    PATCH_INEFFECTIVE, /* No variant gave the failure. */
    PATCH_NEEDLESS,    /* The test fails about as often without a patch. */
    PATCH_UNFINISHED,  /* The time was over. */
    PATCH_IMPOSSIBLE,  /* `reason` says why. */
};

/* Native runs, and how many of them had the failure of the run. */
struct patch_tally {
    unsigned runs, failed;
};

/* Plain data. */
struct patch {
    enum patch_outcome outcome;
    char reason[300];
    char place[300];   /* "node.go:20" */
    unsigned variants; /* that were run */
    struct patch_tally with, without;

    /* PATCH_MADE: */
    uint32_t first_visit, last_visit, ms;
    char path[PATH_MAX];
    char command[2 * PATH_MAX]; /* applies the patch and runs the test */
};

/* Whether the failure of a shrunk run needs one delay, at a line of Go. This is quick. */
bool patch_is_possible(const struct runner_test *t, const char *run);
void patch_make(const struct runner_test *t, const struct patch_options *o, struct patch *out);

/* text.c: both write nothing for PATCH_UNTRIED. */
void patch_print(const struct patch *p, FILE *out);
void patch_json(const struct patch *p, struct json_writer *j); /* the member "patch" of an open object */
void patch_print_effect(const struct patch *p, FILE *out);     /* PATCH_MADE: two sentences, without a newline */

#endif
