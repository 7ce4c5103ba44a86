/* What the runners for the JVM share: from the JVMs that a build tool would start to one command for each test. */
#ifndef DRD_RUNNER_JVM_H
#define DRD_RUNNER_JVM_H

#include "runner/internal.h"

enum jvm_framework { JVM_UNKNOWN_FRAMEWORK, JVM_JUNIT4, JVM_PLATFORM, JVM_TESTNG };

/* The JVM of one module or test task. */
struct jvm_fork {
    struct capture capture; /* The command is java and its options. */
    enum jvm_framework framework;
    struct words class_path;
    struct words classes;  /* Not all of them need be tests. */
    bool has_suites;       /* TestNG's suite files name the classes instead. */
    struct words settings; /* the runner's own, as "key=value" */
    /* Whether the user's patterns select the test. A NULL method asks whether they may select any of the class. */
    bool (*selects)(const struct words *settings, const char *class, const char *method);
};

struct jvm_forks {
    struct jvm_fork *item;
    size_t count;
};

/* ---- jvm.c ---- */

/* Adds an option of the project, unless it starts a coverage agent or a debugger. */
void jvm_option_add(struct jvm_fork *f, const char *option);
/* Passes a setting to the main class: see DrdMain.setting. An empty value is left out. */
void jvm_setting_add(struct jvm_fork *f, const char *name, const char *value);
/* Lists the tests of the forks, and adds those that are wanted. */
bool jvm_tests_add(struct build *b, struct jvm_forks *forks, struct drd_error *e);
void jvm_forks_fini(struct jvm_forks *forks);

/* ---- jvm_compile.c ---- */

struct jvm_source {
    const char *name, *text; /* The list ends with a NULL name. */
};

/* Writes an executable file into the scratch directory. */
bool jvm_file_write(const struct build *b, const char *name, const char *text, char path[PATH_MAX],
                    struct drd_error *e);
/* Compiles the sources for this java (NULL: the build tool's), unless the store has their classes already. `out`
 * receives the directory of the classes. */
bool jvm_compile(const struct build *b, const char *java, const struct words *libraries,
                 const struct jvm_source *sources, char out[PATH_MAX], struct drd_error *e);

/* ---- jvm_failed.c: which tests a report means ---- */

struct jvm_test {
    const struct jvm_fork *fork;
    char *class, *method;
    struct words display; /* the display names of the method and of its classes, the innermost first; may be empty */
};

enum jvm_naming {
    JVM_NOT_NAMED,
    JVM_NAMED_SETUP, /* A method of its class failed that may prepare the tests. */
    JVM_NAMED_IN_STACK,
    JVM_NAMED_LOOSELY, /* by a display name, or with its outer class */
    JVM_NAMED,
};

/* A failure means the tests that it names best. */
enum jvm_naming jvm_failure_names(const struct failed_test *failure, const struct jvm_test *t);
/* Whether the failure's suite is this class, or has the same outer class. A display name is not recognized. */
bool jvm_failure_is_near(const struct failed_test *failure, const char *class);

/* ---- gradle.c, gradle_filter.c ---- */

/* Makes a command that has this init script, and uses neither a daemon nor a cached configuration. */
void gradle_command_make(struct words *out, char *const *launcher, const char *script, char *const *arguments);
/* The settings "requested" (--tests), "included" and "excluded" are Gradle's patterns. */
bool gradle_selects(const struct words *settings, const char *class, const char *method);

#endif
