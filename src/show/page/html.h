/* A report: one HTML file that needs nothing but a browser, made of the verdict in words and of the scene (scene.h).
 *
 * What is words stands in the page as markup and can be read without JavaScript; what is drawn stands there as JSON, gzip
 * and
 * base64. src/show/page/web/ has the page, its style and its script, which are part of the program (page.S). The same run
 * gives
 * the same bytes. Text of the nodes is data: it is cleaned and escaped here, and the script only ever uses textContent. */
#ifndef DRD_PAGE_HTML_H
#define DRD_PAGE_HTML_H

#include <stdio.h>

#include "doc/escape.h"
#include "report/comparison.h"
#include "page/scene.h"
#include "screen/diagnostic.h"
#include "sections/explanation.h"

#define REPORT_SIZE_DEFAULT (2u << 20)
#define REPORT_SIZE_MOST (16u << 20)

/* One run. */
struct report_run {
    const struct verdict *verdict;
    const char *name;          /* how to call it in a command line */
    struct store *store;
    struct scene scene;
    struct diagnostic screen;  /* without `has_screen`, only its title */
    bool has_screen;
    struct doc sections;       /* owned */
    const struct incidents *incidents; /* NULL: they were not read */
    const struct why_answer *why;      /* may be NULL */
    uint64_t recorded;         /* events of all processes */
    uint64_t duration;         /* ns */
};

struct report {
    struct report_run run[2];
    size_t runs;
    const struct comparison *comparison; /* of two runs */
    const struct diff *diff;             /* its lanes; NULL: Raft could not be compared */
    uint64_t max_size;
    int write_errno;           /* out: why the page could not be written; 0: it could */
};

/* Fills in the first screen and the sections. The run must have its name and its scene. */
void report_run_describe(struct report_run *run, const struct explanation *x);

/* Write the page, with fewer events drawn if it would be larger than max_size. False: it cannot be made that
 * small. What `out` does not take is left to the caller: write_errno. */
bool report_html(struct report *r, FILE *out, struct drd_error *e);

/* --- between the files of the report --- */

/* html_pack.c. Base64 of the gzip of some bytes. */
bool html_pack(const void *data, size_t length, FILE *out);
void html_base64(const uint8_t *data, size_t length, FILE *out);
/* html_data.c, html_diff.c. */
void report_data(const struct report *r, FILE *out);
void report_diff_data(const struct report *r, struct json_writer *j);
void report_diagnostic(size_t run, const struct diagnostic *d, FILE *out);
void report_command(const char *label, const char *command, size_t number, FILE *out); /* `number` is unique on the page */
/* The parts of the page that are markup. A part that has nothing to show writes nothing, and its section is left out. */
void report_causes(const struct report *r, size_t run, FILE *out);  /* stalls, hangs and files, if Raft was not violated */
void report_details(const struct report *r, size_t run, FILE *out); /* the rest of such a failure */
void report_effects(const struct report *r, size_t run, FILE *out); /* both, if Raft was violated */
void report_why(const struct report *r, size_t run, FILE *out);
void report_tests(const struct report *r, size_t run, FILE *out);   /* if several tests failed */
void report_threads(const struct report *r, size_t run, FILE *out); /* of a race or a deadlock */
void report_timeline(const struct report *r, size_t run, FILE *out); /* if Raft was not violated */
void report_leaders(const struct report *r, size_t run, FILE *out);  /* the same chart if it was */
void report_conflict(const struct report *r, size_t run, FILE *out); /* client operations, if two contradict each other */
void report_clients(const struct report *r, size_t run, FILE *out);  /* the same chart if none do */
void report_moments(const struct report *r, size_t run, FILE *out); /* the numbered rows of the timeline */
void report_connections(const struct report *r, size_t run, FILE *out);
void report_autopsy_logs(const struct report_run *run, FILE *out);
void report_disks(const struct report *r, size_t run, FILE *out); /* the nodes of an autopsy */
void report_verdict(const struct report *r, size_t run, FILE *out);
void report_words(const struct report *r, size_t run, FILE *out);
void report_chain(const struct report *r, size_t run, FILE *out);
void report_logs(const struct report *r, size_t run, FILE *out);
void report_shown(const struct report *r, size_t run, FILE *out);
void report_environment(const struct report *r, size_t run, FILE *out);
void report_apart(const struct report *r, FILE *out); /* of two runs: where they parted */
void report_title(const struct report *r, FILE *out);
/* "n1@317", as the page's own address of that event. */
void report_link(const struct report *r, size_t run, const struct raft_witness *at, FILE *out);

#endif
