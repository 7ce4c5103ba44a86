/* Reports that test runners write for programs, on the same outputs as everything else: JUnit's XML and its relatives,
 * and JSON, whole or one object a line. Parts them from what is text. */
#ifndef DRD_FAILURE_REPORT_H
#define DRD_FAILURE_REPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REPORT_LONGEST (4 << 20) /* bytes of a JSON document; a longer one is read as text */
#define REPORT_TEXT (32 << 10)   /* bytes of one text of an XML report that are kept */

/* A test that failed. Texts are "" where the report has none, and may have many lines. */
struct report_case {
    char test[256];
    char file[256];
    unsigned line;
    const char *message; /* what the runner calls the message */
    const char *text;    /* the failure in full: a stack, a difference */
    const char *output;  /* what the test wrote */
};

/* Who takes what is found. */
struct report_sink {
    void (*text)(void *context, const char *data, size_t length, uint64_t event, uint64_t time);
    void (*failed)(void *context, const struct report_case *c, uint64_t event, uint64_t time);
    void *context;
};

struct report; /* of one output of one process */

struct report *report_create(void);
void report_destroy(struct report *r);
void report_feed(struct report *r, const struct report_sink *sink, const char *data, size_t length, uint64_t event,
                 uint64_t time);
void report_end(struct report *r, const struct report_sink *sink);

/* report_json.c: calls sink->failed for each test in the document that failed. False: it is no report of tests. */
bool report_json_read(const char *text, size_t length, const struct report_sink *sink, uint64_t event, uint64_t time);

/* "LeaseTest" and "renews" are "LeaseTest.renews"; a class without a name of its own says nothing. */
void report_name(char out[256], const char *class, const char *name);

#endif
