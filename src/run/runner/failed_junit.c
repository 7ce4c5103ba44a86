/* The failed tests among the cases of a JUnit report, or of TestNG's own XML. */
#include "runner/failed.h"

#include <ctype.h>
#include <stdlib.h>

#include "results/xml_report.h"
#include "util/alloc.h"
#include "util/text.h"

/* The cases of the current suite so far, if it lists them in the order in which they ran. */
struct order {
    struct failed_tests *failed;
    size_t suite;
    struct words earlier;
};

static bool is_blank(const struct buffer *b)
{
    for (size_t i = 0; i < b->length; i++)
        if (!isspace(b->data[i]))
            return false;
    return true;
}

static void lines_add(struct buffer *to, const struct buffer *text)
{
    results_output_add(to, (const char *)text->data, text->length);
    results_output_add(to, "\n", 1);
}

/* Each attempt gets an entry. ctest and nextest have the failure in what the test printed. pytest's captured logs are
 * no part of the failure. */
static void attempts_add(struct failed_tests *f, const struct xml_case *c, enum xml_writer writer)
{
    struct buffer printed = {0};
    for (const struct xml_part *p = c->part; writer != XML_PYTEST && p < c->part + c->parts; p++) {
        if (p->kind == XML_OUTPUT)
            lines_add(&printed, &p->text);
    }
    const size_t before = f->count;
    for (const struct xml_part *p = c->part; p < c->part + c->parts; p++) {
        if (p->kind == XML_OUTPUT)
            continue;
        struct buffer text = {0};
        lines_add(&text, is_blank(&p->text) ? &p->message : &p->text); /* The message repeats a part of the text. */
        struct failed_test *t = failed_add(f, c->class, c->name);
        failed_output_set(f, t, &text, t == f->test + before ? &printed : NULL);
        free(text.data);
    }
    if (f->count == before)
        failed_output_set(f, failed_add(f, c->class, c->name), &printed, NULL);
    free(printed.data);
}

/* pytest and Surefire write each case when it ends. Other runners sort them, or start a process for each.
 * pytest-rerunfailures lists a test once for each attempt, and marks none of them as failed. */
static void case_take(void *context, const struct xml_report *x)
{
    struct order *o = context;
    const struct xml_case *c = &x->test;
    if (o->suite != x->suites)
        words_fini(&o->earlier);
    o->suite = x->suites;

    char *name = x->writer == XML_PYTEST ? xasprintf("%s::%s", c->class, c->name) : xstrdup(c->name);
    const bool is_repeated = o->earlier.count && text_is(o->earlier.word[o->earlier.count - 1], name);
    if (is_repeated)
        words_remove(&o->earlier, o->earlier.count - 1);
    if (c->has_failed || (is_repeated && x->writer == XML_PYTEST)) {
        const size_t first = o->failed->count;
        attempts_add(o->failed, c, x->writer);
        if (failed_may_list(o->failed, o->earlier.count))
            words_add_all(&o->failed->test[first].before, o->earlier.word);
    }
    if (x->writer == XML_PYTEST || x->writer == XML_SUREFIRE)
        words_add(&o->earlier, name);
    free(name);
}

bool failed_parse_junit(struct failed_tests *f, const char *text, size_t length, struct drd_error *e)
{
    const size_t failed_before = f->count;
    struct order order = {.failed = f};
    struct xml_report x = {.take = case_take, .context = &order};
    xml_report_begin(&x);

    bool is_read = XML_Parse(x.parser, text, (int)length, XML_TRUE) == XML_STATUS_OK;
    const enum XML_Error error = XML_GetErrorCode(x.parser);
    if (error == XML_ERROR_UNKNOWN_ENCODING || error == XML_ERROR_INCORRECT_ENCODING)
        error_set(e, DRD_EXIT_FATAL, "line 1: %s; save the report as UTF-8, and declare that encoding",
                  XML_ErrorString(error));
    else if (!is_read)
        error_set(e, DRD_EXIT_FATAL, "line %lu is damaged or cut off (%s); run the tests again for a new report",
                  (unsigned long)XML_GetCurrentLineNumber64(x.parser), XML_ErrorString(error));
    else if (x.writer == XML_NO_JUNIT)
        is_read = error_set(e, DRD_EXIT_FATAL, "not a JUnit report: it has no testsuite element");
    else if (x.counts_failure && f->count == failed_before)
        is_read = error_set(e, DRD_EXIT_FATAL,
                            "the report counts a failure, but names no failed test; check that the tests build");
    xml_report_fini(&x);
    words_fini(&order.earlier);
    return is_read;
}
