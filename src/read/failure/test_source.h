/* The source of a test, to the extent that it tells which lines can print a message. */
#ifndef DRD_FAILURE_TEST_SOURCE_H
#define DRD_FAILURE_TEST_SOURCE_H

#include <stdint.h>

#include "failure/site.h"
#include "runner/words.h"
#include "syntax/go_functions.h"
#include "util/map.h"

#define SOURCE_MOST (8 << 20)

/* How many letters of a message the best call that fails explains, and the best that logs. -1: no call can print it. */
struct call_score {
    int fails, logs;
    bool is_sure; /* A call that fails is known to be the test's own method. */
};

struct source_function {
    struct go_definition is;
    bool is_helper; /* It calls t.Helper(), so its messages have the line of its caller. */
    bool is_reached;
    unsigned query;          /* of the latest question that it answered, ... */
    struct call_score score; /* ... and the answer */
};

struct source_file {
    char *name;          /* as it was asked for */
    const char *package; /* the import path, if it is of another package than the test; else "" */
    char *text;          /* with blanks in place of comments; NULL: there is no such file */
    char *code;          /* of Go: the contents of strings are blank too */
    size_t size;
    struct source_function *function; /* in the order in which they begin */
    size_t functions;
};

/* A file as a recorded process read it. */
struct source_copy {
    char *path, *text;
};

/* All zeros, except for the directory, is an empty list. */
struct store;

struct sources {
    const char *directory;
    struct store *run;        /* If set, a file that has changed since this run counts as missing. */
    const struct map *copies; /* of struct source_copy, by path; they stand in for missing files. May be NULL. */
    struct source_file **file;
    size_t files;
    bool has_all_tests;
    struct words packages; /* import paths that were asked for */
    unsigned queries;
};

/* The file as it is, to be freed; or NULL. */
char *sources_text(const struct sources *s, const char *directory, const char *name);
/* `path` may be of another machine: its longest end that is a file in the directory counts. NULL: there is none. */
struct source_file *sources_open(struct sources *s, const char *path);
void sources_open_go_tests(struct sources *s);
/* Opens the package that `f` imports by this name, if the test's module has it. Returns its import path, or NULL if
 * `f` has no such import. */
const char *sources_open_go_import(struct sources *s, const struct source_file *f, const char *name, size_t length);
void sources_fini(struct sources *s);

const char *source_line(const char *text, unsigned line); /* NULL: there is no such line */
/* The innermost function around an offset, or NULL. */
struct source_function *source_function_at(const struct source_file *f, size_t offset);

enum format_fit {
    FIT_AT_START = 1,
    FIT_FIRST_LINE = 2, /* The message may go on after a newline of the format ... */
    FIT_CUT = 4,        /* ... or anywhere. */
};

/* How many characters of the message the string literal at `quote` explains as a format. -1: it cannot print the
 * message. The message has single blanks between its words. */
int source_literal_score(const char *quote, const char *message, unsigned fit);

/* Collects the lines that can fail in some way. The lines with the highest score count. */
struct candidates {
    struct site *site;
    int best, own; /* the highest score, and that of the site's line; -1: none */
    unsigned count, last;
};
struct candidates candidates_begin(struct site *site);
void candidates_add(struct candidates *c, unsigned line, int score);
void candidates_end(const struct candidates *c); /* sets the standing of the site */

/* Sets the standing of a site whose line had `needle`. Only the site's function is searched, if it is known. */
void source_site_find(const struct source_file *f, const char *needle, struct site *site);

#endif
