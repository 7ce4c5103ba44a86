/* JUnit XML, as gotestsum, nextest, ctest, pytest, Surefire and Gradle write it, and TestNG's own XML. */
#include "runner/failed.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "runner/words.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/xml.h"

/* Surefire and nextest report the attempts of a retried test with the elements after the first two. */
static const char failure_elements[] = "failure error flakyFailure flakyError rerunFailure rerunError rerun";

struct reader {
    struct failed_tests *failed;
    bool has_suite, is_pytest, is_testng;
    char *class;         /* of TestNG */
    bool counts_failure; /* something says that a test failed */
    bool is_in_case, has_failed;
    char *suite, *name; /* of the latest test case */

    struct buffer failure; /* the text of the failure element that is being read */
    bool is_in_failure;
    char *message;         /* its attribute */
    size_t first;          /* the index of the case's first entry; each attempt has an entry */
    struct buffer printed; /* the case's system-out and system-err */
    bool is_in_printed;
    bool is_ordered;      /* The suite lists its cases in the order in which they ran. */
    struct words earlier; /* the names of its cases so far */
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
    r->first = r->failed->count;
    r->printed.length = 0;
    free(r->suite);
    free(r->name);
    r->suite = xstrdup(suite);
    r->name = xstrdup(name);
}

/* pytest and Surefire write each case when it ends. Other runners sort them, or start a process for each. */
static void suite_begin(struct reader *r, const char **attributes)
{
    r->has_suite = true;
    r->is_pytest = !strcmp(attribute(attributes, "name"), "pytest");
    r->is_ordered = r->is_pytest || strstr(attribute(attributes, "xsi:noNamespaceSchemaLocation"), "surefire");
    r->counts_failure = r->counts_failure || strtol(attribute(attributes, "failures"), NULL, 10) > 0 ||
                        strtol(attribute(attributes, "errors"), NULL, 10) > 0;
    words_fini(&r->earlier);
}

static void failure_begin(struct reader *r, const char **attributes)
{
    r->has_failed = r->counts_failure = true;
    r->is_in_failure = r->is_in_case;
    r->failure.length = 0;
    free(r->message);
    r->message = xstrdup(attribute(attributes, "message"));
}

static bool is_printed(const char *element)
{
    return text_is(element, "system-out") || text_is(element, "system-err");
}

/* TestNG has <class name=...><test-method name=... status=...><exception><full-stacktrace>. */
static void testng_start(struct reader *r, const char *element, const char **attributes)
{
    if (text_is(element, "class")) {
        free(r->class);
        r->class = xstrdup(attribute(attributes, "name"));
    } else if (text_is(element, "test-method") && r->class) {
        case_begin(r, (const char *[]){"classname", r->class, "name", attribute(attributes, "name"), NULL});
        r->has_failed =
            text_is(attribute(attributes, "status"), "FAIL") || text_is(attribute(attributes, "retried"), "true");
    } else if (text_is(element, "full-stacktrace") && r->has_failed) {
        failure_begin(r, attributes);
    }
}

static void on_start(void *context, const char *element, const char **attributes)
{
    struct reader *r = context;
    if (text_is(element, "testng-results"))
        r->is_testng = r->has_suite = true;
    else if (r->is_testng)
        testng_start(r, element, attributes);
    else if (!strcmp(element, "testsuite") || !strcmp(element, "testsuites"))
        suite_begin(r, attributes);
    else if (!strcmp(element, "testcase"))
        case_begin(r, attributes);
    else if (words_listed(failure_elements, element, strlen(element)))
        failure_begin(r, attributes);
    else if (is_printed(element))
        r->is_in_printed = r->is_in_case;
}

static void on_text(void *context, const char *text, int length)
{
    struct reader *r = context;
    if (r->is_in_failure || r->is_in_printed)
        results_output_add(r->is_in_failure ? &r->failure : &r->printed, text, (size_t)length);
}

static bool is_blank(const struct buffer *b)
{
    for (size_t i = 0; i < b->length; i++)
        if (!isspace(b->data[i]))
            return false;
    return true;
}

/* The message repeats a part of the text, if there is a text. */
static void failure_end(struct reader *r)
{
    if (is_blank(&r->failure))
        results_output_add(&r->failure, r->message, strlen(r->message));
    results_output_add(&r->failure, "\n", 1);
    failed_output_set(r->failed, failed_add(r->failed, r->suite, r->name), &r->failure, NULL);
    r->is_in_failure = false;
}

/* ctest and nextest have the failure in what the test printed. pytest's captured logs are no part of the failure. */
static void printed_append(struct reader *r, struct failed_test *t)
{
    char *text = t->output;
    const struct buffer failure = {.data = (uint8_t *)text, .length = text ? strlen(text) : 0};
    t->output = NULL;
    failed_output_set(r->failed, t, &failure, &r->printed);
    free(text);
}

static void case_end(struct reader *r)
{
    if (r->has_failed && r->first == r->failed->count)
        failed_add(r->failed, r->suite, r->name);
    struct failed_test *t = r->has_failed ? &r->failed->test[r->first] : NULL;
    if (t && r->printed.length && !r->is_pytest)
        printed_append(r, t);

    char *name = r->is_pytest ? xasprintf("%s::%s", r->suite, r->name) : xstrdup(r->name);
    const bool is_repeated = r->earlier.count && text_is(r->earlier.word[r->earlier.count - 1], name);
    if (is_repeated)
        words_remove(&r->earlier, r->earlier.count - 1);
    if (t && failed_may_list(r->failed, r->earlier.count))
        words_add_all(&t->before, r->earlier.word);
    if (r->is_ordered)
        words_add(&r->earlier, name);
    free(name);
}

static void on_end(void *context, const char *element)
{
    struct reader *r = context;
    if (r->is_in_failure && (r->is_testng || words_listed(failure_elements, element, strlen(element))))
        failure_end(r);
    if (is_printed(element)) {
        on_text(r, "\n", 1);
        r->is_in_printed = false;
    }
    if (!text_is(element, r->is_testng ? "test-method" : "testcase"))
        return;
    if (r->is_in_case)
        case_end(r);
    r->is_in_case = r->is_in_failure = false;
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
    XML_SetCharacterDataHandler(parser, on_text);

    bool is_read = XML_Parse(parser, text, (int)length, XML_TRUE) == XML_STATUS_OK;
    if (!is_read)
        error_set(e, DRD_EXIT_FATAL, "line %lu is damaged or cut off (%s); run the tests again for a new report",
                  (unsigned long)XML_GetCurrentLineNumber64(parser), XML_ErrorString(XML_GetErrorCode(parser)));
    else if (!r.has_suite)
        is_read = error_set(e, DRD_EXIT_FATAL, "not a JUnit report: it has no testsuite element");
    else if (r.counts_failure && f->count == failed_before)
        is_read = error_set(e, DRD_EXIT_FATAL,
                            "the report counts a failure, but names no failed test; check that the tests build");
    XML_ParserFree(parser);
    free(r.suite);
    free(r.class);
    free(r.name);
    free(r.message);
    free(r.failure.data);
    free(r.printed.data);
    words_fini(&r.earlier);
    return is_read;
}
