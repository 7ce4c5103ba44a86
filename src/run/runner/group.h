/* The tests that a runner puts into one process, and runs of some of them together. Such a run is about one test, the
 * subject. The other tests may fail, crash or hang. */
#ifndef DRD_RUNNER_GROUP_H
#define DRD_RUNNER_GROUP_H

#include <stdint.h>

#include "runner/ending.h"
#include "runner/native.h"
#include "util/map.h"

#define GROUP_NONE SIZE_MAX

struct group_test {
    char *name;     /* as in struct runner_test */
    char *selector; /* Go: the patterns of its wanted subtests, such as "/x", one per line. pytest: its argument. */
};

struct group {
    const struct group_kind *kind;
    struct group_test *test; /* all that the user's command selects, in the runner's own order */
    size_t count;
    struct map by_name;
    struct words command;                /* starts the program with the user's flags */
    struct words typed_head, typed_tail; /* a command for people has the selection between these; may be empty */
    bool has_seed_option;                /* pytest-randomly is active. */
    struct group *next;                  /* of the same build */
};

struct group_plan {
    const size_t *other; /* indices into the group, in the wanted order. Go and Rust impose their own order. */
    size_t others;
    size_t subject;               /* runs last; GROUP_NONE: only the others run */
    const struct words *subtests; /* of the subject; NULL or empty: all */
    unsigned rounds;              /* Go runs all tests so many times; 0: once */
    unsigned parallel;            /* so many tests may run at a time; 0: as the user's command has it */
    unsigned processors;          /* GOMAXPROCS; 0: unchanged */
    char seed[24];                /* by which the runner shuffles; "": none */
    bool only_imports;            /* pytest collects the files of the others, and does not run them. */
};

enum group_relation { GROUP_UNRELATED, GROUP_BEFORE, GROUP_BESIDE };

struct group_result {
    /* Of the subject. TEST_NOT_FOUND: it did not get to its end, because of `blocker` or for lack of time.
     * TEST_STOPPED: it was running at the time limit. */
    enum test_ending ending;
    char *output;        /* the part that is about the subject; owned */
    bool is_parallel;    /* The subject waits for the sequential tests, and then runs beside the others. */
    size_t blocker;      /* the test in which the process crashed or was stopped, or GROUP_NONE */
    double last_seconds; /* how long the subject or the blocker had run by then, at most */
    struct group_outcome {
        enum group_relation relation;
    } *test; /* for each test of the group; owned */
};

struct group_command {
    struct words word, environment;
};

struct group_kind {
    /* False: the selection is too long for a command line, or a file in `scratch` cannot be written. */
    bool (*command)(const struct group *g, const struct group_plan *p, const char *scratch, struct group_command *out);
    void (*read)(const struct group *g, const struct group_plan *p, const char *scratch, const struct native_result *r,
                 struct group_result *out);
    void (*typed)(const struct group *g, const struct group_plan *p, struct words *selection);
};

extern const struct group_kind group_go, group_pytest, group_cargo;

size_t group_find(const struct group *g, const char *name); /* by either name; GROUP_NONE if it has no such test */

/* The command of a run, which starts in the test's directory. `scratch` is a directory for this run. Call
 * group_command_fini in any case. */
bool group_command_make(const struct runner_test *t, const struct group_plan *p, const char *scratch,
                        struct group_command *out);
void group_command_fini(struct group_command *c);
/* `r` has the merged output of that command. */
void group_result_read(const struct runner_test *t, const struct group_plan *p, const char *scratch,
                       const struct native_result *r, struct group_result *out);
void group_result_fini(struct group_result *r);

/* The same run as a shell command for people, to be freed. It starts where the user's command did. */
char *group_shell(const struct runner_test *t, const struct group_plan *p);

/* group_go.c: adds the subtests that the subject's output shows beside the wanted ones, as tests of their own. */
void group_siblings_add(struct group *g, const struct words *subtests, const char *output);

/* ---- for the runners ---- */

/* The group belongs to `tests`. */
struct group *group_make(struct runner_tests *tests, const struct group_kind *kind);
/* `reported` is "CLASSNAME::NAME" in a JUnit report, and may be NULL. */
void group_add(struct group *g, const char *name, const char *selector, const char *reported);
void groups_free(struct group *first);

#endif
