/* JUnit's XML, as most runners write it, and what TestNG, Catch2, Boost.Test, NUnit and xUnit.net write instead. It may
 * be a file, or a part of a run's output. */
#ifndef DRD_RESULTS_XML_REPORT_H
#define DRD_RESULTS_XML_REPORT_H

#include "util/buffer.h"
#include "util/xml.h"

#define XML_PARTS_MOST 256 /* that are kept of one case. Catch2 writes one for each check that fails in a loop. */

enum xml_writer { XML_NO_JUNIT, XML_JUNIT, XML_PYTEST, XML_SUREFIRE, XML_TESTNG };

/* An element of a test case that has text. */
struct xml_part {
    enum xml_kind { XML_FAILURE, XML_RETRIED_FAILURE, XML_OUTPUT } kind;
    struct buffer text;
    struct buffer message; /* of a failure: what the runner calls so */
};

struct xml_case {
    char *class, *name;
    char file[256]; /* of its first failure, or else of the test; "" if the report has none */
    unsigned line;
    bool has_failed; /* in some attempt */
    struct xml_part *part;
    size_t parts;
};

struct xml_report {
    /* The caller sets these. */
    void (*take)(void *context, const struct xml_report *x); /* is called at the end of each `test` */
    void *context;
    bool is_embedded; /* Other text may follow the document, so the parser stops at its end. */

    XML_Parser parser;
    enum xml_writer writer;
    size_t suites;              /* that have begun */
    bool counts_failure;        /* Something says that a test failed. */
    struct xml_case test;       /* Its name is NULL between two cases. */
    char *class;                /* of TestNG */
    unsigned depth, part_depth; /* of the open elements; the latter is 0 unless the last part is open */
    bool is_in_message;
};

void xml_report_begin(struct xml_report *x); /* creates the parser */
void xml_report_fini(struct xml_report *x);

#endif
