#include "results/xml_report.h"

#include <assert.h>
#include <stdlib.h>

#include "results/results.h"
#include "util/alloc.h"
#include "util/text.h"

static const char *const cases[] = {"testcase", "TestCase", "test-case", "test", NULL};
static const char *const failures[] = {"failure",    "error",     "Failure",    "Error",
                                       "FatalError", "Exception", "Expression", NULL};
/* of Surefire and nextest */
static const char *const retries[] = {"flakyFailure", "flakyError", "rerunFailure", "rerunError", "rerun", NULL};
static const char *const outputs[] = {"system-out", "system-err", "StdOut", "StdErr", "output", NULL};

/* The attribute `name`, or else `other`, which may be NULL. */
static const char *attribute(const char **attributes, const char *name, const char *other)
{
    for (const char **a = attributes; *a; a += 2) {
        if (text_is(*a, name))
            return a[1];
    }
    return other ? attribute(attributes, other, NULL) : "";
}

/* ---- cases ---- */

static void case_clear(struct xml_case *c)
{
    for (size_t i = 0; i < c->parts; i++) {
        free(c->part[i].text.data);
        free(c->part[i].message.data);
    }
    free(c->part);
    free(c->class);
    free(c->name);
    *c = (struct xml_case){0};
}

static void place_take(struct xml_case *c, const char **attributes)
{
    const char *file = attribute(attributes, "file", "filename");
    const char *line = attribute(attributes, "line", NULL);
    if (!*file || !*line)
        return;
    text_copy(file, c->file, sizeof c->file);
    c->line = (unsigned)strtoul(line, NULL, 10);
}

static void case_begin(struct xml_case *c, const char *class, const char **attributes)
{
    case_clear(c);
    c->class = xstrdup(class);
    c->name = xstrdup(attribute(attributes, "name", "fullname"));
    place_take(c, attributes);
}

static void part_begin(struct xml_report *x, enum xml_kind kind, const char **attributes)
{
    struct xml_case *c = &x->test;
    x->counts_failure |= kind != XML_OUTPUT;
    if (!c->name || c->parts == XML_PARTS_MOST)
        return;
    if (kind != XML_OUTPUT && !c->has_failed)
        place_take(c, attributes);
    c->has_failed |= kind != XML_OUTPUT;

    const char *message = attribute(attributes, "message", NULL);
    *ARRAY_ADD(c->part, c->parts) = (struct xml_part){.kind = kind};
    results_output_add(&c->part[c->parts - 1].message, message, strlen(message));
    x->part_depth = x->depth;
}

/* ---- elements ---- */

static void suite_begin(struct xml_report *x, const char **attributes)
{
    x->suites++;
    x->writer =
        strstr(attribute(attributes, "xsi:noNamespaceSchemaLocation", NULL), "surefire") ? XML_SUREFIRE : XML_JUNIT;
    if (text_is(attribute(attributes, "name", NULL), "pytest"))
        x->writer = XML_PYTEST;
    x->counts_failure |= strtol(attribute(attributes, "failures", NULL), NULL, 10) > 0 ||
                         strtol(attribute(attributes, "errors", NULL), NULL, 10) > 0;
}

/* TestNG has <class name=...><test-method name=... status=...><exception><full-stacktrace>. */
static void testng_start(struct xml_report *x, const char *element, const char **attributes)
{
    if (text_is(element, "class")) {
        free(x->class);
        x->class = xstrdup(attribute(attributes, "name", NULL));
    } else if (text_is(element, "test-method") && x->class) {
        case_begin(&x->test, x->class, attributes);
        x->test.has_failed = text_is(attribute(attributes, "status", NULL), "FAIL") ||
                             text_is(attribute(attributes, "retried", NULL), "true");
    } else if (text_is(element, "full-stacktrace") && x->test.has_failed) {
        part_begin(x, XML_FAILURE, attributes);
    }
}

static void on_start(void *context, const char *element, const char **attributes)
{
    struct xml_report *x = context;
    x->depth++;
    if (x->part_depth) {
        x->is_in_message = text_is(element, "message") && x->test.part[x->test.parts - 1].kind == XML_FAILURE;
        if (x->is_in_message)
            x->test.part[x->test.parts - 1].message.length = 0;
    } else if (text_is(element, "testng-results")) {
        x->writer = XML_TESTNG;
    } else if (x->writer == XML_TESTNG) {
        testng_start(x, element, attributes);
    } else if (text_is(element, "testsuite") || text_is(element, "testsuites")) {
        suite_begin(x, attributes);
    } else if (text_is_any(element, cases)) {
        case_begin(&x->test, attribute(attributes, "classname", "type"), attributes);
    } else if (text_is_any(element, failures) && !text_is(attribute(attributes, "success", NULL), "true")) {
        part_begin(x, XML_FAILURE, attributes);
    } else if (text_is_any(element, retries)) {
        part_begin(x, XML_RETRIED_FAILURE, attributes);
    } else if (text_is_any(element, outputs)) {
        part_begin(x, XML_OUTPUT, attributes);
    }
}

static void on_text(void *context, const char *text, int length)
{
    struct xml_report *x = context;
    assert(!x->part_depth || x->test.parts);
    struct xml_part *part = x->part_depth ? &x->test.part[x->test.parts - 1] : NULL;
    if (part)
        results_output_add(x->is_in_message ? &part->message : &part->text, text, (size_t)length);
}

static void on_end(void *context, const char *element)
{
    struct xml_report *x = context;
    const bool ends_case = x->writer == XML_TESTNG ? text_is(element, "test-method") : text_is_any(element, cases);
    if (ends_case && x->test.name && !x->part_depth) {
        x->take(x->context, x);
        case_clear(&x->test);
    }
    x->is_in_message = false;
    if (x->part_depth == x->depth)
        x->part_depth = 0;
    if (!--x->depth && x->is_embedded)
        XML_StopParser(x->parser, XML_FALSE);
}

void xml_report_begin(struct xml_report *x)
{
    assert(x->take && !x->parser);
    x->parser = XML_ParserCreate(NULL);
    if (!x->parser)
        out_of_memory(0);
    XML_SetUserData(x->parser, x);
    XML_SetElementHandler(x->parser, on_start, on_end);
    XML_SetCharacterDataHandler(x->parser, on_text);
}

void xml_report_fini(struct xml_report *x)
{
    XML_ParserFree(x->parser);
    case_clear(&x->test);
    free(x->class);
    *x = (struct xml_report){0};
}
