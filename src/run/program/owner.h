/* Whose code a frame or a line is. No other file decides that.
 *
 * A Go program names its main module and its GOROOT, and DWARF names the directory of each unit. Without these, as for
 * a printed stack trace, whole components of the path and of the function's name decide. */
#ifndef DRD_PROGRAM_OWNER_H
#define DRD_PROGRAM_OWNER_H

#include <stdbool.h>

struct go_program;

enum code_owner {
    CODE_PROJECT,
    CODE_DEPENDENCY, /* a module, crate or package that the project's build fetched */
    CODE_SYSTEM,     /* installed on the machine: libc, headers in /usr/include, sanitizers */
    CODE_RUNTIME,    /* the language's runtime and standard library */
    CODE_GENERATED,  /* made from the project's code: wrappers and protobuf types */
};

/* Each argument may be NULL, and each text may be empty. */
enum code_owner program_owner(const struct go_program *go, const char *path, const char *function);
/* The same for a file of a DWARF unit that was compiled in `directory`. */
enum code_owner unit_owner(const char *directory, const char *path, const char *function);
/* The owner of a Go package. Without build information, as in tests of Go before 1.24, all that is not Go's own counts
 * as the project's. */
enum code_owner package_owner(const struct go_program *go, const char *import_path);
/* The same for the package of a Go function whose file is not at hand. */
enum code_owner go_function_owner(const struct go_program *go, const char *function);

/* The project's authors cannot change this code. */
static inline bool owner_is_library(enum code_owner owner)
{
    return owner != CODE_PROJECT && owner != CODE_GENERATED;
}

/* The function only passes calls on to the system, as libc does for C. */
bool function_carries_calls(enum code_owner owner, const char *function);
/* The function is of Rust's library, or of a crate that runs tasks. */
bool function_runs_tasks(const char *function);
/* The function is of a test runner, an assertion library or a library of mocks, in Go or on the JVM. */
bool function_is_of_test_library(const char *function);
/* The file or the module is named as each language names its tests. */
bool code_is_of_test(const char *path, const char *function);
/* The file is named as a test, or is in a folder `test` or `tests`, and the same is not true of `subject`: a file of
 * the code under test, or "". Both paths are normalized. */
bool code_tests_file(const char *path, const char *subject);
/* The file is of the crate that runs Rust's tests. */
bool path_is_rust_harness(const char *path);
/* The file is drd.h, or one that docs/marks.md has people copy. It is DRD's code, although the project has it. */
bool path_is_of_marks(const char *path);

#endif
