#include "failure/report.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "results/xml_report.h"
#include "util/alloc.h"
#include "util/text.h"

#define HELD_MOST 16 /* bytes that tell whether a line begins a document */

enum report_state {
    AT_LINE, /* what is held may begin a document */
    IN_TEXT, /* of a line that is none */
    IN_JSON,
    IN_XML,
};

struct report {
    enum report_state state;
    char *held; /* what has been read of the line, or of the JSON document */
    size_t length, room;
    uint64_t event, time; /* of its first byte */
    unsigned depth;       /* of brackets that are open */
    bool in_string, is_escaped;
    struct xml_report xml;
    XML_Index fed; /* bytes that it has got */
    const struct report_sink *sink;
};

struct report *report_create(void)
{
    return xcalloc(1, sizeof(struct report));
}

void report_destroy(struct report *r)
{
    xml_report_fini(&r->xml);
    free(r->held);
    free(r);
}

static bool hold(struct report *r, const char *data, size_t length)
{
    if (r->length + length > REPORT_LONGEST)
        return false;
    ARRAY_GROW(r->held, r->length + length, r->room);
    memcpy(r->held + r->length, data, length);
    r->length += length;
    return true;
}

/* It was text after all. */
static void let_go(struct report *r, const struct report_sink *sink)
{
    if (r->length)
        sink->text(sink->context, r->held, r->length, r->event, r->time);
    r->state = !r->length || r->held[r->length - 1] == '\n' ? AT_LINE : IN_TEXT;
    r->length = 0;
}

static bool begins_xml(const char *text, size_t length)
{
    static const char *const starts[] = {"<?xml ", "<testsuite", "<Catch", "<TestLog", "<test-run", "<assemblies"};
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++) {
        if (text_bytes_start(text, length, starts[i]))
            return true;
    }
    return false;
}

/* What may stand in JSON outside of strings. */
static bool is_json(char c)
{
    static const bool known[256] = {
        ['0' ... '9'] = true, [' '] = true, ['\t'] = true, ['\r'] = true, ['\n'] = true, ['{'] = true, ['}'] = true,
        ['['] = true,         [']'] = true, [','] = true,  [':'] = true,  ['"'] = true,  ['+'] = true, ['-'] = true,
        ['.'] = true,         ['e'] = true, ['E'] = true,  ['t'] = true,  ['r'] = true,  ['u'] = true, ['f'] = true,
        ['a'] = true,         ['l'] = true, ['s'] = true,  ['n'] = true,
    };
    return known[(unsigned char)c];
}

static void text_add(struct buffer *to, const struct buffer *text)
{
    buffer_add(to, text->data, MIN(text->length, REPORT_TEXT - to->length));
}

/* Only the first failure of a test counts. Failed retries and TestNG's XML are skipped, because they would change known
 * fingerprints. */
static void case_take(void *context, const struct xml_report *x)
{
    const struct report *r = context;
    const struct xml_case *c = &x->test;
    const struct xml_part *failure = c->part;
    while (failure < c->part + c->parts && failure->kind != XML_FAILURE)
        failure++;
    struct report_case reported = {.line = c->line};
    report_name(reported.test, c->class, c->name);
    if (failure == c->part + c->parts || x->writer == XML_TESTNG || !*reported.test)
        return;

    struct buffer message = {0}, text = {0}, output = {0};
    text_add(&message, &failure->message);
    text_add(&text, &failure->text);
    for (size_t i = 0; i < c->parts; i++) {
        if (c->part[i].kind != XML_FAILURE) /* A retry holds its own output. */
            text_add(&output, &c->part[i].text);
    }
    memcpy(reported.file, c->file, sizeof reported.file);
    reported.message = buffer_text(&message);
    reported.text = buffer_text(&text);
    reported.output = buffer_text(&output);
    r->sink->failed(r->sink->context, &reported, r->event, r->time);
    free(message.data);
    free(text.data);
    free(output.data);
}

/* Returns how many of the bytes belong to the document. What follows it is text again. */
static size_t feed_xml(struct report *r, const char *data, size_t length)
{
    const XML_Index before = r->fed;
    r->fed += (XML_Index)length;
    if (XML_Parse(r->xml.parser, data, (int)length, XML_FALSE) == XML_STATUS_OK)
        return length;

    XML_Index end = XML_GetCurrentByteIndex64(r->xml.parser);
    if (XML_GetErrorCode(r->xml.parser) == XML_ERROR_ABORTED)
        end += (XML_Index)XML_GetCurrentByteCount64(r->xml.parser);
    xml_report_fini(&r->xml);
    r->state = AT_LINE;
    return end >= before && end < r->fed ? (size_t)(end - before) : length;
}

static size_t feed_text(struct report *r, const struct report_sink *sink, const char *data, size_t length,
                        uint64_t event, uint64_t time)
{
    const char *newline = memchr(data, '\n', length);
    size_t taken = newline ? (size_t)(newline + 1 - data) : length;
    sink->text(sink->context, data, taken, event, time);
    if (newline)
        r->state = AT_LINE;
    return taken;
}

/* The first bytes of a line: most lines are known to be text by their very first. */
static size_t feed_start(struct report *r, const struct report_sink *sink, const char *data, uint64_t event,
                         uint64_t time)
{
    if (!r->length) {
        r->event = event;
        r->time = time;
        if (*data != '{' && *data != '<') {
            r->state = IN_TEXT;
            return 0;
        }
    }
    if (*data == '{' && !r->length) {
        r->state = IN_JSON;
        r->depth = 0;
        r->in_string = r->is_escaped = false;
        return 0;
    }
    if (!hold(r, data, 1)) {
        let_go(r, sink);
        return 0;
    }
    if (begins_xml(r->held, r->length)) {
        r->xml = (struct xml_report){.take = case_take, .context = r, .is_embedded = true};
        xml_report_begin(&r->xml);
        r->sink = sink;
        r->fed = 0;
        r->state = IN_XML;
        feed_xml(r, r->held, r->length);
        r->length = 0;
    } else if (*data == '\n' || r->length == HELD_MOST) {
        let_go(r, sink);
    }
    return 1;
}

static size_t feed_json(struct report *r, const struct report_sink *sink, const char *data, size_t length)
{
    size_t taken = 0;
    bool is_whole = false, is_text = false;
    while (taken < length && !is_whole && !is_text) {
        const char c = data[taken++];
        if (r->is_escaped)
            r->is_escaped = false;
        else if (r->in_string && c == '\\')
            r->is_escaped = true;
        else if (c == '"')
            r->in_string = !r->in_string;
        else if (r->in_string)
            is_text = c == '\n'; /* JSON writes it as \n */
        else if (c == '{' || c == '[')
            r->depth++;
        else if (c == '}' || c == ']')
            is_whole = --r->depth == 0;
        else
            is_text = !is_json(c);
    }
    bool is_held = hold(r, data, taken);
    if (!is_held) {
        let_go(r, sink);
        r->state = IN_TEXT;
        return 0;
    }
    if (is_whole && report_json_read(r->held, r->length, sink, r->event, r->time)) {
        r->length = 0;
        r->state = AT_LINE;
    } else if (is_whole || is_text) {
        let_go(r, sink);
    }
    return taken;
}

void report_feed(struct report *r, const struct report_sink *sink, const char *data, size_t length, uint64_t event,
                 uint64_t time)
{
    if (r->state == IN_TEXT &&
        begins_xml(data, length)) { /* a report that was opened on its own, in the middle of a line */
        sink->text(sink->context, "\n", 1, event, time);
        r->state = AT_LINE;
    }
    while (length) {
        size_t taken = 0;
        switch (r->state) {
        case AT_LINE: taken = feed_start(r, sink, data, event, time); break;
        case IN_TEXT: taken = feed_text(r, sink, data, length, event, time); break;
        case IN_JSON: taken = feed_json(r, sink, data, length); break;
        case IN_XML: taken = feed_xml(r, data, length); break;
        }
        data += taken;
        length -= taken;
    }
}

void report_end(struct report *r, const struct report_sink *sink)
{
    let_go(r, sink);
    xml_report_fini(&r->xml);
    r->state = AT_LINE;
}

void report_name(char out[256], const char *class, const char *name)
{
    const char *dot = strrchr(class, '.');
    const char *last = dot ? dot + 1 : class;
    bool is_class = isupper((unsigned char)*last) && !strchr(class, '/') && strcmp(last, name) != 0;
    if (strstr(class, "::"))
        snprintf(out, 256, "%s::%s", class, name);
    else if (is_class)
        snprintf(out, 256, "%s.%s", last, name);
    else
        snprintf(out, 256, "%s", name);
}
