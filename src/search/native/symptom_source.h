/* The source of a test, to the extent that it tells which lines can print a message. */
#ifndef DRD_NATIVE_SYMPTOM_SOURCE_H
#define DRD_NATIVE_SYMPTOM_SOURCE_H

#include "native/symptom.h"

/* A function of Go, or a closure that has a name. */
struct source_function {
    const char *name; /* in the file's code; not terminated */
    size_t length;
    size_t start, end; /* offsets of its body */
    bool is_closure;
    bool is_helper; /* It calls t.Helper(), so its messages have the line of its caller. */
    bool is_reached;
    unsigned query;  /* of the latest question that it answered, ... */
    int fails, logs; /* ... and the answer */
};

struct source_file {
    char *name;          /* as it was asked for */
    const char *package; /* the import path, if it is of another package than the test; else "" */
    char *text;          /* NULL: there is no such file */
    char *code;          /* of Go: the text with blanks in place of comments and the contents of strings */
    size_t size;
    struct source_function *function; /* in the order in which they begin */
    size_t functions;
};

/* All zeros, except for the directory, is an empty list. */
struct sources {
    const char *directory;
    struct source_file **file;
    size_t files;
    bool has_all_tests;
    struct words packages; /* import paths that were asked for */
    unsigned queries;
};

/* ---- symptom_source.c ---- */

/* `path` may be of another machine: its longest end that is a file in the directory counts. NULL: there is none. */
struct source_file *sources_open(struct sources *s, const char *path);
void sources_open_go_tests(struct sources *s);
/* Opens the package that `f` imports by this name, if the test's module has it. Returns its import path, or NULL if
 * `f` has no such import. */
const char *sources_open_go_import(struct sources *s, const struct source_file *f, const char *name, size_t length);
void sources_fini(struct sources *s);

const char *source_line(const struct source_file *f, unsigned line); /* in its text; NULL: there is no such line */
size_t source_closing(const struct source_file *f, size_t opening);  /* the offset of the matching bracket */
/* The innermost function around an offset, or NULL. */
struct source_function *source_function_at(const struct source_file *f, size_t offset);

/* How many characters of the message the string literal at `quote` explains as a format. -1: it cannot print the
 * message. The message has single blanks between its words. */
int source_literal_score(const char *quote, const char *message, bool is_at_start);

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

/* ---- symptom_go_source.c ---- */

/* What a Go test printed after "FILE:LINE:". */
struct go_message {
    const char *test;
    const char *text;   /* with single blanks */
    const char *error;  /* testify's "Error:"; NULL: the message is not testify's */
    const char *remark; /* its "Messages:"; may be "" */
    bool is_direct;     /* Its trace shows that the line calls testify itself. */
    bool may_be_stale;
};

enum go_role {
    ROLE_UNKNOWN,
    ROLE_LOG,
    ROLE_MAY_FAIL,         /* The line calls a function that can fail with any message, and might log too. */
    ROLE_FAILURE_OR_STALE, /* The line can fail with any message, and another line can log any message. */
    ROLE_FAILURE,
};

/* Whether the message is a failure. This sets the standing of its site too. */
enum go_role go_message_find(struct sources *s, struct source_file *f, const struct go_message *m, struct site *site);

#endif
