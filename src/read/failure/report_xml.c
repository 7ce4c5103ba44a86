/* JUnit's XML, as most runners write it, and what Catch2, Boost.Test, NUnit and xUnit.net write instead. */
#include "failure/report.h"

#include <stdlib.h>
#include <string.h>

#include "util/text.h"
#include "util/xml.h"

/* An element that has text. */
struct collected {
    bool is_open;
    size_t length;
    char text[REPORT_TEXT + 1];
};

struct report_xml {
    XML_Parser parser;
    const struct report_sink *sink;
    uint64_t event, time;
    unsigned depth;
    unsigned failures; /* that are open, one in the other */
    XML_Index fed;     /* bytes so far */
    bool is_over, has_failed;
    struct report_case test;
    struct collected message, text, output;
};

static const char *attribute(const char **attributes, const char *const *names)
{
    for (; *names; names++) {
        for (const char **a = attributes; a[0]; a += 2) {
            if (!strcmp(a[0], *names))
                return a[1];
        }
    }
    return "";
}

static const char *const cases[] = {"testcase", "TestCase", "test-case", "test", NULL};
static const char *const failures[] = {"failure",    "error",     "Failure",    "Error",
                                       "FatalError", "Exception", "Expression", NULL};
static const char *const outputs[] = {"system-out", "system-err", "StdOut", "StdErr", "output", NULL};
static const char *const names[] = {"name", "fullname", NULL};
static const char *const classes[] = {"classname", "type", NULL};
static const char *const files[] = {"file", "filename", NULL};
static const char *const lines[] = {"line", NULL};
static const char *const messages[] = {"message", NULL};
static const char *const results[] = {"success", NULL};

static void begin(struct collected *c, const char *text)
{
    size_t length = strlen(text);
    c->length = length < REPORT_TEXT ? length : REPORT_TEXT;
    memcpy(c->text, text, c->length);
    c->is_open = true;
}

static void take_place(struct report_xml *x, const char **attributes)
{
    const char *file = attribute(attributes, files);
    const char *line = attribute(attributes, lines);
    if (!*file || !*line)
        return;
    strncpy(x->test.file, file, sizeof x->test.file - 1);
    x->test.line = (unsigned)strtoul(line, NULL, 10);
}

static void begin_case(struct report_xml *x, const char **attributes)
{
    x->test = (struct report_case){.line = 0};
    x->has_failed = false;
    x->failures = 0;
    x->message.length = x->text.length = x->output.length = 0;
    report_name(x->test.test, attribute(attributes, classes), attribute(attributes, names));
    take_place(x, attributes);
}

/* The first failure of a test is told. */
static void begin_failure(struct report_xml *x, const char **attributes)
{
    if (x->has_failed)
        return;
    x->has_failed = true;
    x->failures = x->depth;
    begin(&x->message, attribute(attributes, messages));
    x->message.is_open = false;
    begin(&x->text, "");
    take_place(x, attributes);
}

static void on_start(void *context, const char *name, const char **attributes)
{
    struct report_xml *x = context;
    x->depth++;
    if (text_is_any(name, cases))
        begin_case(x, attributes);
    else if (text_is_any(name, failures) && strcmp(attribute(attributes, results), "true") != 0)
        begin_failure(x, attributes);
    else if (x->failures && !strcmp(name, "message"))
        begin(&x->message, "");
    else if (text_is_any(name, outputs))
        x->output.is_open = true;
}

static void on_text(void *context, const char *text, int length)
{
    struct report_xml *x = context;
    struct collected *c = x->message.is_open  ? &x->message
                          : x->text.is_open   ? &x->text
                          : x->output.is_open ? &x->output
                                              : NULL;
    if (!c)
        return;
    size_t room = REPORT_TEXT - c->length;
    size_t kept = (size_t)length < room ? (size_t)length : room;
    memcpy(c->text + c->length, text, kept);
    c->length += kept;
}

static const char *text_of(struct collected *c)
{
    c->text[c->length] = '\0';
    return c->text;
}

static void end_case(struct report_xml *x)
{
    if (x->has_failed && x->test.test[0]) {
        x->test.message = text_of(&x->message);
        x->test.text = text_of(&x->text);
        x->test.output = text_of(&x->output);
        x->sink->failed(x->sink->context, &x->test, x->event, x->time);
    }
    x->has_failed = false;
}

static void on_end(void *context, const char *name)
{
    struct report_xml *x = context;
    if (x->failures == x->depth) {
        x->text.is_open = false;
        x->failures = 0;
    }
    x->message.is_open = false;
    if (text_is_any(name, outputs))
        x->output.is_open = false;
    if (text_is_any(name, cases))
        end_case(x);
    x->depth--;
    if (x->depth)
        return;
    x->is_over = true;
    XML_StopParser(x->parser, XML_FALSE); /* what stands behind the report is text again */
}

struct report_xml *report_xml_create(const struct report_sink *sink, uint64_t event, uint64_t time)
{
    struct report_xml *x = calloc(1, sizeof *x);
    if (x)
        x->parser = XML_ParserCreate(NULL);
    if (!x || !x->parser) {
        free(x);
        return NULL;
    }
    x->sink = sink;
    x->event = event;
    x->time = time;
    XML_SetUserData(x->parser, x);
    XML_SetElementHandler(x->parser, on_start, on_end);
    XML_SetCharacterDataHandler(x->parser, on_text);
    return x;
}

void report_xml_destroy(struct report_xml *x)
{
    if (x)
        XML_ParserFree(x->parser);
    free(x);
}

size_t report_xml_feed(struct report_xml *x, const char *data, size_t length, bool *is_over)
{
    const XML_Index before = x->fed;
    enum XML_Status status = XML_Parse(x->parser, data, (int)length, XML_FALSE);
    x->fed += (XML_Index)length;
    *is_over = status != XML_STATUS_OK;
    if (!*is_over)
        return length;
    XML_Index end = XML_GetCurrentByteIndex64(x->parser);
    if (x->is_over)
        end += (XML_Index)XML_GetCurrentByteCount64(x->parser);
    return end >= before && end < x->fed ? (size_t)(end - before) : length;
}
