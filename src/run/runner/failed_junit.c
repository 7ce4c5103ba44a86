/* JUnit XML, as gotestsum, nextest, ctest, pytest and Surefire write it. */
#include "runner/failed.h"

#include <expat.h>
#include <stdlib.h>
#include <string.h>

#include "runner/words.h"
#include "util/alloc.h"

/* Surefire and nextest report the attempts of a retried test with the elements after the first two. */
static const char failure_elements[] = "failure error flakyFailure flakyError rerunFailure rerunError rerun";

struct reader {
    struct failed_tests *failed;
    bool has_suite, is_pytest;
    bool counts_failure; /* something says that a test failed */
    bool is_in_case, has_failed;
    char *suite, *name; /* of the latest test case */
};

static const char *attribute(const char **attributes, const char *name)
{
    for (; *attributes; attributes += 2)
        if (!strcmp(*attributes, name))
            return attributes[1];
    return "";
}

static void case_begin(struct reader *r, const char **attributes)
{
    const char *suite = attribute(attributes, "classname");
    const char *name = attribute(attributes, "name");
    /* pytest-rerunfailures lists a test once for each attempt, and marks none of them as failed. */
    r->has_failed = r->is_pytest && r->name && !strcmp(r->name, name) && !strcmp(r->suite, suite);
    r->is_in_case = true;
    free(r->suite);
    free(r->name);
    r->suite = xstrdup(suite);
    r->name = xstrdup(name);
}

static void on_start(void *context, const char *element, const char **attributes)
{
    struct reader *r = context;
    if (!strcmp(element, "testsuite") || !strcmp(element, "testsuites")) {
        r->has_suite = true;
        r->is_pytest = !strcmp(attribute(attributes, "name"), "pytest");
        r->counts_failure = r->counts_failure || strtol(attribute(attributes, "failures"), NULL, 10) > 0 ||
                            strtol(attribute(attributes, "errors"), NULL, 10) > 0;
    } else if (!strcmp(element, "testcase")) {
        case_begin(r, attributes);
    } else if (words_listed(failure_elements, element, strlen(element))) {
        r->has_failed = r->counts_failure = true;
    }
}

static void on_end(void *context, const char *element)
{
    struct reader *r = context;
    if (strcmp(element, "testcase") != 0)
        return;
    if (r->is_in_case && r->has_failed)
        failed_add(r->failed, r->suite, r->name);
    r->is_in_case = false;
}

bool failed_parse_junit(struct failed_tests *f, const char *text, size_t length, struct drd_error *e)
{
    /* A report that was converted from UTF-16 still declares that encoding. */
    const bool is_latin = memmem(text, length < 100 ? length : 100, "8859-1", 6) != NULL;
    XML_Parser parser = XML_ParserCreate(is_latin ? NULL : "UTF-8");
    const size_t failed_before = f->count;
    struct reader r = {.failed = f};
    if (!parser)
        out_of_memory(length);
    XML_SetUserData(parser, &r);
    XML_SetElementHandler(parser, on_start, on_end);

    bool is_read = XML_Parse(parser, text, (int)length, XML_TRUE) == XML_STATUS_OK;
    if (!is_read)
        error_set(e, DRD_EXIT_FATAL, "line %lu is damaged or cut off (%s); run the tests again for a new report",
                  (unsigned long)XML_GetCurrentLineNumber(parser), XML_ErrorString(XML_GetErrorCode(parser)));
    else if (!r.has_suite)
        is_read = error_set(e, DRD_EXIT_FATAL, "not a JUnit report: it has no testsuite element");
    else if (r.counts_failure && f->count == failed_before)
        is_read = error_set(e, DRD_EXIT_FATAL,
                            "the report counts a failure, but names no failed test; check that the tests build");
    XML_ParserFree(parser);
    free(r.suite);
    free(r.name);
    return is_read;
}
