/* A report: one HTML file that needs only a browser. Its first screen has panes that share one moment.
 *
 * Words are markup, and can be read without JavaScript. The scene (scene.h) is JSON, packed with gzip and base64, and
 * the scripts in web/ draw it. The same run gives the same bytes. Recorded text is data: it is cleaned and escaped
 * here, and the scripts only ever make it textContent. */
#ifndef DRD_PAGE_HTML_H
#define DRD_PAGE_HTML_H

#include <stdio.h>

#include "answer/outcome.h"
#include "doc/escape.h"
#include "failure/workload.h"
#include "page/fields.h"
#include "page/scene.h"
#include "report/comparison.h"
#include "screen/diagnostic.h"
#include "sections/explanation.h"

#define REPORT_SIZE_DEFAULT (2u << 20)
#define REPORT_SIZE_MOST (16u << 20)

/* One run. */
struct report_run {
    const struct verdict *verdict;
    const char *name; /* how to call it in a command line */
    struct store *store;
    struct page_fields fields;
    struct pins pins;
    struct scene scene;
    struct diagnostic screen; /* without `has_screen`, only its title */
    bool has_screen;
    struct outcome outcome; /* without rows if the run has failed, or is an autopsy */

    /* The commands that work on this machine. */
    bool replays_subject;  /* those of the first screen */
    bool replays, resumes; /* drd replay and drd whatif */
    bool *is_followed;     /* drd why; as run_view.process */

    struct doc sections;               /* owned */
    const struct incidents *incidents; /* NULL: they were not read */
    const struct workload_log *workload;
    const struct why_answer *why; /* may be NULL */
    uint64_t recorded;            /* events of all processes */
    uint64_t duration;            /* ns */
};

struct report {
    struct report_run run[2];
    size_t runs;
    const struct comparison *comparison; /* of two runs */
    const struct diff *diff;             /* its lanes; NULL: Raft could not be compared */
    uint64_t max_size;
};

/* Fills in the first screen and the sections. The run must have its name; its scene may be all zeros. */
void report_run_describe(struct report_run *run, const struct explanation *x);

/* The page, with fewer events drawn if it would be larger than max_size. The caller frees it. NULL: it cannot be made
 * that small. */
char *report_html(struct report *r, struct drd_error *e);

/* --- between the files of the report --- */

/* html_pack.c. Base64 of the gzip of some bytes. */
bool html_pack(const void *data, size_t length, FILE *out);
/* data*.c */
void report_data(const struct report *r, FILE *out);
void data_put_diff(const struct report *r, struct json_writer *j);
void data_put_timeline(const struct report_run *run, struct json_writer *j);
void data_put_text(struct json_writer *j, const char *key, const char *text); /* cleaned */

/* The subject's second line; may be NULL. Two runs have no room for it. */
const struct diagnostic_note *report_harm(const struct report *r, size_t run);
/* The parts of the page that are markup. A part that has nothing to show writes nothing, and its section is left out.
 */
void report_causes(const struct report *r, size_t run,
                   FILE *out); /* stalls, hangs and files, if Raft was not violated */
void report_details(const struct report *r, size_t run, FILE *out); /* the rest of such a failure */
void report_effects(const struct report *r, size_t run, FILE *out); /* both, if Raft was violated */
void report_why(const struct report *r, size_t run, FILE *out);
void report_fields(const struct report *r, size_t run, FILE *out);
void report_histories(const struct report *r, size_t run, FILE *out);
void report_tests(const struct report *r, size_t run, FILE *out);   /* if several tests failed */
void report_threads(const struct report *r, size_t run, FILE *out); /* of a race or a deadlock */
void report_moments(const struct report *r, size_t run, FILE *out); /* the numbered rows of the timeline */
void report_connections(const struct report *r, size_t run, FILE *out);
void report_autopsy_logs(const struct report_run *run, FILE *out);
void report_disks(const struct report *r, size_t run, FILE *out); /* the nodes of an autopsy */
void report_subject(const struct report *r, size_t run, FILE *out);
void report_evidence(const struct report *r, size_t run, FILE *out);
void report_badges(const struct report *r, size_t run, FILE *out);
void report_words(const struct report *r, size_t run, FILE *out);
void report_chain(const struct report *r, size_t run, FILE *out);
void report_logs(const struct report *r, size_t run, FILE *out);
void report_shown(const struct report *r, size_t run, FILE *out);
void report_environment(const struct report *r, size_t run, FILE *out);
void report_apart(const struct report *r, FILE *out); /* of two runs: where they parted */
void report_differences(const struct report *r, FILE *out);
void report_title(const struct report *r, FILE *out);
/* "n1@317", as the page's own address of that event. */
void report_link(const struct report *r, size_t run, const struct raft_witness *at, FILE *out);
void report_event_link(const struct report *r, size_t run, const char *name, FILE *out);

#endif
