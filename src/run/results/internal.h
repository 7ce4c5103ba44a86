/* What the files of the reader of results share. */
#ifndef DRD_RESULTS_INTERNAL_H
#define DRD_RESULTS_INTERNAL_H

#include "results/match.h"
#include "results/results.h"

enum row_action {
    ROW_NOTHING,
    ROW_CLOSE,    /* The output of the current test ends. The actions up to ROW_SEED imply this. */
    ROW_START,    /* The runner begins its tests. */
    ROW_FAILURES, /* The following sections are of failed tests ... */
    ROW_OTHERS,   /* ... or they are not. */
    ROW_CLASS,    /* names the class of the following tests */
    ROW_PROGRAM,  /* names the program that begins */
    ROW_PROGRAM_PASSED,
    ROW_PROGRAM_FAILED,
    ROW_SEED,
    ROW_REASON,  /* The next line says why a test is skipped. */
    ROW_LIST,    /* The next lines list the tests that were running at a timeout. */
    ROW_RUNNING, /* From here on, a row names a test. Without a name, it means the test that began last. */
    ROW_BEGIN,
    ROW_PAUSE,
    ROW_RESUME,
    ROW_SPEAK,
    ROW_PASS,
    ROW_SKIP,
    ROW_FAIL,
    ROW_MENTION, /* The test failed, and other lines may report the same failure. */
    ROW_SECTION, /* The same, and its output follows. */
};

/* A log has a margin before each line: a time, a job's name, indentation. Rows match the text after the margin. */
enum {
    ROW_ANCHOR = 1 << 0,   /* The pattern starts with unmistakable text, so whatever precedes it is the margin. */
    ROW_MIDLINE = 1 << 1,  /* An anchor that may also follow a line that a test has left open. */
    ROW_PREFIXED = 1 << 2, /* The pattern is no anchor, so the usual prefixes of CI systems are skipped. */
    ROW_INSIDE = 1 << 3,   /* only in the output of a test */
    ROW_OUTSIDE = 1 << 4,
    ROW_LISTED = 1 << 5,  /* only after ROW_LIST */
    ROW_ORDERED = 1 << 6, /* These lines are in the order in which the tests ran. */
    ROW_OPENS = 1 << 7,   /* The following lines are output of the test ... */
    ROW_KEPT = 1 << 8,    /* ... and so is this line. */
};

struct results_row {
    const char *pattern; /* %T or %U is the title of a test, and {...} the reason for a skip; or {...} is the title */
    unsigned shows;
    enum row_action action;
    unsigned flags;
};

/* ---- rows.c ---- */

struct row_query {
    const char *line, *text; /* with and without the margin */
    struct match_pairs pairs;
    unsigned excluded; /* rows with these flags */
    bool has_margins;
};

struct row_hit {
    const struct results_row *row; /* &rows_none: no row matches */
    const char *at;
    struct match match;
};

extern const struct results_row rows_none;
struct row_hit rows_find(enum results_runner runner, const struct row_query *q);

/* ---- titles.c ---- */

struct title {
    const char *suite, *name; /* name NULL: the text names no test */
    double seconds;
    bool lacks_module;
};

/* The result points into `text`, which is changed. `class` is the latest that ROW_CLASS named. */
struct title title_split(enum results_runner runner, char *text, const char *class);

/* ---- attempts.c ---- */

struct results_program *attempts_begin(struct results *all, enum results_runner runner, const char *name);
struct result *attempts_find(const struct results_program *p, const char *name);
/* Returns the attempt that the line is about, or NULL. */
struct result *attempts_see(struct results_program *p, enum row_action action, const struct title *title, size_t line);
/* `t` may be NULL. A long line may come in parts. */
void attempts_write(struct results_program *p, struct result *t, const char *text, size_t line);
void attempts_finish(struct results_program *p);

/* ---- go_events.c ---- */

/* False: the line is no event. `packages` has the programs that have not ended. */
bool go_event_read(struct results *all, struct map *packages, char *line, size_t number, bool is_last);
/* Reads a whole report that was made into one JSON array, as by `jq -s`. False: the text is none. */
bool go_event_array_read(struct results *all, struct map *packages, const char *text, size_t length);
/* Docker stores each line as {"log": LINE, ...}. Returns other lines as they are. */
char *docker_line_unwrap(char *line);

#endif
