/* What the files of the runners share. A runner is a file with a `struct runner`, and a row in runner.c. */
#ifndef DRD_RUNNER_INTERNAL_H
#define DRD_RUNNER_INTERNAL_H

#include "runner/native.h"
#include "runner/runner.h"

/* One call of runner_build. */
struct build {
    const struct runner_request *request;
    const struct runner *runner;
    struct words launcher;  /* the words that name the runner: "go", "test" */
    char *const *arguments; /* the words after them */
    char directory[PATH_MAX];
    char scratch[PATH_MAX];   /* a temporary directory */
    struct words environment; /* added for the build only */
    struct runner_tests *tests;
    struct failed_tests failed; /* those of the request; a runner may change their names into its own */
    bool *is_selected;          /* for each of them */
    double narrowing_seconds;   /* that go_test_narrow has taken */
    bool *is_wanted;            /* likewise: it is of the test that build_add adds next */
};

struct runner {
    const char *name;
    /* How many words of the command name this runner. 0: it is another command. */
    size_t (*recognize)(char *const *command);
    /* Adds the wanted tests. With request->is_whole it may add one entry for each test program instead. */
    bool (*list)(struct build *b, struct drd_error *e);
    bool compiles;
    bool fits_sandbox; /* Its listing needs no network, and writes neither in the project nor in the user's home. */
    const char *project_files; /* one of these files shows a project of this runner; blanks are between them */
    char *const *usual_command;
    const char *wrapper; /* a script of the project that replaces the first word, if it exists; may be NULL */
    /* The line of a failed build's output that says why has one of these, the best first. It follows a mark that ends a
     * line. */
    const char *error_marks[6];
};

extern const struct runner runner_go, runner_gotestsum, runner_cargo, runner_nextest, runner_ctest, runner_pytest,
    runner_maven, runner_gradle, runner_make, runner_automake;

const struct runner *runner_of(char *const *command);      /* NULL: another command, or none */
bool runner_has_project_file(const struct runner *runner); /* in the current directory */
size_t runner_env_length(char *const *command);            /* the number of words of a leading "env NAME=value..." */

/* Runs a step of the build. If it fails, the error quotes its output, and the result is empty. */
bool build_step(const struct build *b, char *const *command, struct native_result *r, struct drd_error *e);
bool build_failed(const struct build *b, const struct native_result *r, struct drd_error *e);
/* Whether the request wants the test that a report would call so. A NULL name stands for the suite as a whole. */
bool build_wants(const struct build *b, const char *suite, const char *name);
/* The same for "Suite.Name" of GoogleTest, whose own report has the suite and the name apart. */
bool build_wants_dotted(const struct build *b, const char *name);
/* Says whether this failed test of the request is the test that is added next. */
void build_mark(const struct build *b, size_t failure, bool is_wanted);
/* A test that runs the whole suite runs all its failed tests. */
void build_selects_suite(const struct build *b, const char *suite);
struct runner_test *build_add(struct build *b, const char *suite, const char *name, const char *directory);
/* Adds those variables that the build did not inherit as they are. */
void build_environment_add(const struct build *b, struct words *to, const char *variable);

void runner_test_fini(struct runner_test *t);
void test_report_add(struct runner_test *t, const struct failed_test *report);
/* Completes the tests after they were listed. */
void tests_finish(struct runner_tests *tests, const struct runner *runner);

/* ---- variables.c ---- */

/* Adds the settings that undo runner_parallel_export. A name without "=" removes the variable. */
void variables_of_user(struct words *environment);

bool variables_go_reads_quotes(const char *program);

/* ---- make.c, automake.c ---- */

bool make_is_program(char *const *command);
bool make_runs_only_go_tests(const struct build *b, char *const *command);
bool automake_is_check(char *const *command, const char *directory);

/* ---- capture.c ---- */

/* How a runner started a test program. */
struct capture {
    char *directory;
    struct words command, environment;
};

struct captures {
    struct capture *item; /* sorted by directory and program */
    size_t count;
};

enum capture_mode {
    CAPTURE_SKIP, /* the program does not run */
    CAPTURE_KEEP, /* a Go test does not run, and is copied into the store, because the runner deletes it */
    CAPTURE_RUN,
};

/* Makes the wrapper that the runner must put before each test program. */
bool capture_prepare(const struct build *b, enum capture_mode mode, char wrapper[PATH_MAX], struct drd_error *e);
void captures_read(const struct build *b, struct captures *all);
void captures_fini(struct captures *all);
/* Adds a test with the directory and environment of the capture, and no command yet. */
struct runner_test *capture_add_test(struct build *b, const struct capture *c, const char *suite, const char *name);
/* Runs a command in the directory and environment of the capture. */
bool capture_run(const struct build *b, const struct capture *c, char *const *command, struct native_result *r,
                 struct drd_error *e);

/* ---- cargo.c ---- */

#define CARGO_IGNORED "it is marked #[ignore]"

/* The number of words up to and including Cargo's subcommand, if that is one of `names`; otherwise 0. */
size_t cargo_subcommand(char *const *command, const char *names);
/* Sets the variables that make Cargo keep debug information and use the wrapper. */
bool cargo_prepare(struct build *b, const char *profile_flag, enum capture_mode mode, struct drd_error *e);

/* ---- go.c, go_program.c ---- */

/* `go` is the words before "test", and `arguments` is the words after it. */
bool go_tests_list(struct build *b, char *const *go, char *const *arguments, struct drd_error *e);
/* Runs a command that starts `go test`, and adds the tests of its programs. If it starts none, b->runner becomes NULL.
 */
bool go_tests_capture(struct build *b, char *const *command, struct drd_error *e);
/* Removes the names that are no tests of the program: TestMain may print any line into the list. */
void go_names_check(const char *program, struct words *names);
/* Copies the command of a test program without the flags that make it write files or frame its output. */
void go_command_clean(struct words *to, char *const *command);
/* Adds -test.parallel if the test needs it, and notes what the flags of its program say. */
void go_test_finish(struct runner_test *t);
/* go_narrow.c: makes the command run only the subtests that failed, if they pass alone and that saves much time. */
void go_test_narrow(struct build *b, struct runner_test *t);
/* The test's name, and after blanks those of its `subtests`; to be freed. As the name of a failed test in a request, it
 * selects the same subtests again. */
char *go_narrowed_name(const struct runner_test *t);

#endif
