/* The output of `go test -json`: one event per line, see `go doc cmd/test2json`. Other lines may be mixed in. */
#include "runner/failed.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "runner/words.h"
#include "util/json_read.h"

struct reader {
    struct failed_tests *failed;
    json_t *packages; /* of each package that has not ended: {"failed": true, "running": {TEST: true}} */
    size_t events;
};

static json_t *member(json_t *object, const char *key)
{
    if (!json_object_get(object, key))
        json_object_set_new(object, key, json_object());
    return json_object_get(object, key);
}

/* A timeout, a panic or os.Exit ends the program, and the tests that were running get no event of their own. */
static void package_failed(struct reader *r, const char *name, json_t *package)
{
    const char *test;
    json_t *value;
    json_t *running = member(package, "running");
    json_object_foreach(running, test, value) failed_add(r->failed, name, test);
    if (!json_object_size(running) && !json_object_get(package, "failed"))
        failed_add(r->failed, name, "");
}

static void event_see(struct reader *r, const json_t *event)
{
    const char *action = jr_text(event, "Action");
    const char *name = jr_text(event, "Package");
    const char *test = jr_text(event, "Test");
    const bool is_start = words_listed("start run cont", action, strlen(action));
    const bool is_end = words_listed("pass fail skip pause", action, strlen(action));
    if (!is_start && !is_end)
        return;

    json_t *package = member(r->packages, name);
    const bool has_failed = !strcmp(action, "fail");
    if (!*test && has_failed)
        package_failed(r, name, package);
    if (!*test && is_end)
        json_object_del(r->packages, name);
    if (!*test)
        return;

    if (is_start)
        member(member(package, "running"), test);
    else
        json_object_del(member(package, "running"), test);
    if (has_failed) {
        member(package, "failed");
        failed_add(r->failed, name, test);
    }
}

/* Returns false if the line is a damaged event. */
static bool line_read(struct reader *r, const char *line, size_t length)
{
    static const char output[] = "\"Action\":\"output\"";
    while (length && (line[length - 1] == '\r' || line[length - 1] == ' '))
        length--;
    if (!length || *line != '{')
        return true;
    /* Nearly all lines are output, which need not be parsed. */
    if (line[length - 1] == '}' && memmem(line, length, output, sizeof output - 1)) {
        r->events++;
        return true;
    }

    json_t *event = json_loadb(line, length, JSON_ALLOW_NUL, NULL);
    const bool is_event = *jr_text(event, "Action") != '\0';
    const bool is_damaged = !event && (r->events || memmem(line, length, "\"Action\"", 8));
    r->events += is_event;
    if (is_event)
        event_see(r, event);
    json_decref(event);
    return !is_damaged;
}

static bool lines_read(struct reader *r, const char *text, size_t length, struct drd_error *e)
{
    const size_t failed_before = r->failed->count;
    for (size_t at = 0, number = 1; at < length; number++) {
        const char *newline = memchr(text + at, '\n', length - at);
        const size_t line_length = newline ? (size_t)(newline - text) - at : length - at;
        if (!line_read(r, text + at, line_length))
            return error_set(e, DRD_EXIT_FATAL, "line %zu is damaged or cut off; run the tests again for a new report",
                             number);
        at += line_length + 1;
    }

    if (!r->events && !failed_parse_go_text(r->failed, text, length))
        return error_set(e, DRD_EXIT_FATAL, "not a test report; expected the output of go test, or JUnit XML");
    if (json_object_size(r->packages) && r->failed->count == failed_before)
        return error_set(e, DRD_EXIT_FATAL,
                         "the report is cut off before the end of package %.200s, and has no failure",
                         json_object_iter_key(json_object_iter(r->packages)));
    return true;
}

bool failed_parse_go(struct failed_tests *f, const char *text, size_t length, struct drd_error *e)
{
    struct reader r = {.failed = f, .packages = json_object()};
    const bool is_read = lines_read(&r, text, length, e);
    json_decref(r.packages);
    return is_read;
}
