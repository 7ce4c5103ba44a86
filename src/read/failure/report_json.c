/* What runners write as JSON: cargo test, pytest's report log, Jest, Vitest, mocha, RSpec, googletest, Playwright and
 * others. They call the same things by a few names, which are listed here. `go test -json` is read elsewhere: it holds
 * the lines that the tests wrote. */
#include "failure/report.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <jansson.h>

#include "util/text.h"

#define DEEPEST 40 /* of objects in objects */
#define STEP_MOST 24

/* Paths in an object, the best first. A number is the place in an array. */
static const char *const names[] = {"nodeid", "fullName", "full_description", "fullTitle", "name", "title", NULL};
static const char *const classes[] = {"classname", "suite", NULL};
static const char *const states[] = {"event", "outcome", "status", "state", "result", NULL};
static const char *const messages[] = {"longrepr.reprcrash.message",
                                       "call.crash.message",
                                       "setup.crash.message",
                                       "exception.message",
                                       "err.message",
                                       "error.message",
                                       "errors.0.message",
                                       "failureMessages.0",
                                       "failures.0.failure",
                                       "failures.0.message",
                                       "message",
                                       "reason",
                                       "longrepr",
                                       "error",
                                       NULL};
static const char *const texts[] = {"failures.0.failure", "failureMessages.0", "err.stack",     "error.stack",
                                    "errors.0.stack",     "longreprtext",      "call.longrepr", NULL};
static const char *const outputs[] = {"stdout", "stderr", "output", NULL};
static const char *const files[] = {"longrepr.reprcrash.path",
                                    "call.crash.path",
                                    "setup.crash.path",
                                    "file_path",
                                    "location.file",
                                    "file",
                                    "filename",
                                    NULL};
static const char *const lines[] = {"longrepr.reprcrash.lineno",
                                    "call.crash.lineno",
                                    "setup.crash.lineno",
                                    "line_number",
                                    "location.line",
                                    "line",
                                    NULL};

static const json_t *step(const json_t *o, const char *key)
{
    if (json_is_array(o))
        return json_array_get(o, (size_t)(*key - '0'));
    return json_object_get(o, key);
}

static const json_t *at_path(const json_t *o, const char *path)
{
    while (o && *path) {
        char key[STEP_MOST];
        size_t length = strcspn(path, ".");
        snprintf(key, sizeof key, "%.*s", (int)length, path);
        o = step(o, key);
        path += length + (path[length] == '.');
    }
    return o;
}

static const char *first_text(const json_t *o, const char *const *paths)
{
    for (; *paths; paths++) {
        const char *text = json_string_value(at_path(o, *paths));
        if (text && *text)
            return text;
    }
    return "";
}

static unsigned first_number(const json_t *o, const char *const *paths)
{
    for (; *paths; paths++) {
        const json_t *number = at_path(o, *paths);
        if (json_is_integer(number) && json_integer_value(number) > 0)
            return (unsigned)json_integer_value(number);
    }
    return 0;
}

static bool says_failed(const json_t *o)
{
    static const char *const words[] = {"failed",  "fail",     "failure", "error",
                                        "errored", "timedOut", "timeout", "broken"};
    for (const char *const *key = states; *key; key++) {
        const char *state = json_string_value(json_object_get(o, *key));
        for (size_t i = 0; state && i < sizeof words / sizeof *words; i++) {
            if (!strcasecmp(state, words[i]))
                return true;
        }
    }
    return false;
}

/* mocha and googletest list what failed, and give it no state. */
static bool has_failure(const json_t *o)
{
    const char *const errors[] = {"err.message", "failures.0.failure", NULL};
    return *first_text(o, errors) != '\0';
}

static bool has_one(const json_t *o, const char *const *keys)
{
    while (*keys && !json_object_get(o, *keys))
        keys++;
    return *keys != NULL;
}

/* Logs and answers of servers have names and states, too. */
static bool is_test(const json_t *o)
{
    static const char *const of_logs[] = {"level", "severity", "lvl", "msg", NULL};
    static const char *const of_tests[] = {
        "nodeid",          "fullName", "full_description", "fullTitle", "duration", "exec_time",
        "failureMessages", "failures", "stdout",           "classname", "err",      NULL};
    const char *type = json_string_value(json_object_get(o, "type"));
    return !has_one(o, of_logs) && (has_one(o, of_tests) || (type && !strcmp(type, "test")));
}

static bool read_case(const json_t *o, const struct report_sink *sink, uint64_t event, uint64_t time)
{
    struct report_case c = {.line = first_number(o, lines)};
    const char *name = first_text(o, names);
    if (!*name || !is_test(o) || (!says_failed(o) && !has_failure(o)))
        return false;
    report_name(c.test, first_text(o, classes), name);
    snprintf(c.file, sizeof c.file, "%s", first_text(o, files));
    c.message = first_text(o, messages);
    c.text = first_text(o, texts);
    c.output = first_text(o, outputs);
    sink->failed(sink->context, &c, event, time);
    return true;
}

/* A suite fails with its tests, and is told only where none of them is. */
static bool read_value(const json_t *o, unsigned depth, const struct report_sink *sink, uint64_t event, uint64_t time)
{
    bool has_found = false;
    size_t i;
    const char *key;
    json_t *value;
    if (depth > DEEPEST)
        return false;
    if (json_is_array(o)) {
        json_array_foreach(o, i, value) has_found |= read_value(value, depth + 1, sink, event, time);
        return has_found;
    }
    if (!json_is_object(o))
        return false;
    json_object_foreach((json_t *)(uintptr_t)o, key, value) /* only read */
        has_found |= (json_is_object(value) || json_is_array(value)) && read_value(value, depth + 1, sink, event, time);
    return has_found || read_case(o, sink, event, time);
}

/* A log is not parsed for each of its lines. */
static bool may_be_report(const char *text, size_t length)
{
    static const char *const of_failures[] = {"fail",    "FAIL",    "Fail",   "\"err\"", "\"error",
                                              "imedOut", "timeout", "broken", NULL};
    static const char *const of_tests[] = {"\"event\"",    "\"outcome\"", "\"status\"", "\"state\"", "\"result\"",
                                           "\"failures\"", "\"failure\"", "\"err\"",    NULL};
    static const char *const of_go[] = {"\"Action\"", NULL};
    return text_bytes_have_any(text, length, of_failures) && text_bytes_have_any(text, length, of_tests) &&
           !text_bytes_have_any(text, length, of_go);
}

bool report_json_read(const char *text, size_t length, const struct report_sink *sink, uint64_t event, uint64_t time)
{
    json_t *whole = may_be_report(text, length) ? json_loadb(text, length, 0, NULL) : NULL;
    bool is_report = whole && read_value(whole, 0, sink, event, time);
    json_decref(whole);
    return is_report;
}
