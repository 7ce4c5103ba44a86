/* The output of `go test -json`: one event per line, see `go doc cmd/test2json`. Other lines may be mixed in. */
#include "runner/failed.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "runner/failed_go_text.h"
#include "runner/plain_lines.h"
#include "runner/words.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/text.h"

struct reader {
    struct failed_tests *failed;
    json_t *packages; /* of each package that has not ended: {"failed": true, "running": {TEST: true}} */
    bool has_events, has_package_result;
    size_t damaged;      /* the number of the first event that cannot be read; 0: none */
    struct go_text text; /* reads all other lines */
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
    if (!*test && is_end) {
        json_object_del(r->packages, name);
        r->has_package_result = true;
    }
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

/* The event of a line, after the time or the job's name that a log puts before it. NULL: the line has none. */
static const char *event_find(const char *line)
{
    const char *start = strchr(line, '{');
    const char *logged = start ? memmem(line, (size_t)(start - line), ".go:", 4) : NULL;
    return start && !logged && strstr(start, "\"Action\"") ? start : NULL;
}

/* A test may log JSON with a member Action too. */
static bool is_event(const struct reader *r, const json_t *event)
{
    static const char actions[] = "start run pause cont pass bench fail output skip build-output build-fail attr";
    const char *action = jr_text(event, "Action");
    const size_t plain = 1 + !!json_object_get(event, "Time") + !!json_object_get(event, "Elapsed");
    const bool is_bare = json_object_size(event) == plain; /* test2json alone names no package */
    const bool has_subject = *jr_text(event, "Package") || *jr_text(event, "Test") || *jr_text(event, "ImportPath");
    return words_listed(actions, action, strlen(action)) && (has_subject || (is_bare && r->has_events));
}

static bool begins_like_event(const char *line)
{
    const char *start = strchr(line, '{');
    return start && (text_starts(start, "{\"Time\":\"") || text_starts(start, "{\"Action\":\""));
}

static void line_read(struct reader *r, const char *line, size_t number)
{
    const char *start = event_find(line);
    /* Nearly all lines are output, which need not be parsed, and may be split by the log. */
    if (start && begins_like_event(start) && strstr(start, "\"Action\":\"output\",\"Package\":")) {
        r->has_events = true;
        return;
    }

    json_t *event = start ? json_loads(start, JSON_ALLOW_NUL | JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    if (is_event(r, event)) {
        r->has_events = true;
        event_see(r, event);
    } else if (!event && !r->damaged && start && begins_like_event(start)) {
        r->damaged = number;
    } else {
        go_text_line(&r->text, line, number);
    }
    json_decref(event);
}

/* Docker stores each line as {"log": LINE, ...}. */
static bool docker_line_read(struct reader *r, const char *line, size_t number)
{
    json_t *entry = text_starts(line, "{\"log\":") ? json_loads(line, 0, NULL) : NULL;
    if (!entry)
        return false;
    char *copy = xstrdup(jr_text(entry, "log"));
    char *end = copy + strlen(copy);
    for (char *at = copy, *inner; (inner = plain_lines_next(&at, end, NULL));)
        line_read(r, inner, number);
    free(copy);
    json_decref(entry);
    return true;
}

/* "No test failed" needs a report that was read to its end, and shows no sign of a failure. */
static bool report_check(const struct reader *r, bool has_failure, struct drd_error *e)
{
    const bool is_json = r->has_events && !r->text.has_result;
    if (r->damaged && !r->text.has_result)
        return error_set(e, DRD_EXIT_FATAL, "line %zu is damaged or cut off; run the tests again for a new report",
                         r->damaged);
    if (has_failure)
        return true;

    if (!r->text.has_result && !r->has_package_result && !json_object_size(r->packages))
        return error_set(e, DRD_EXIT_FATAL,
                         "not a test report; expected the output of go test or gotestsum, or JUnit XML");
    if (r->text.sign)
        return error_set(e, DRD_EXIT_FATAL,
                         "line %zu shows a failure, but DRD cannot read which test failed; give the output of go test "
                         "-json, or JUnit XML",
                         r->text.sign);
    if (is_json && json_object_size(r->packages))
        return error_set(e, DRD_EXIT_FATAL,
                         "the report is cut off before the end of package %.200s, and has no failure",
                         json_object_iter_key(json_object_iter(r->packages)));
    if (r->text.is_open)
        return error_set(e, DRD_EXIT_FATAL, "the report is cut off before the end of a package, and has no failure");
    return true;
}

bool failed_parse_go(struct failed_tests *f, const char *text, size_t length, struct drd_error *e)
{
    const size_t failed_before = f->count;
    struct reader r = {.failed = f, .packages = json_object(), .text = {.failed = f}};
    char *copy = memcpy(xmalloc(length + 1), text, length);
    size_t number = 0;
    for (char *at = copy, *line; (line = plain_lines_next(&at, copy + length, &number));) {
        if (!docker_line_read(&r, line, number))
            line_read(&r, line, number);
        if (at == copy + length && !r.damaged && begins_like_event(line) && !strchr(line, '}'))
            r.damaged = number;
    }
    free(copy);
    go_text_fini(&r.text);

    const bool is_read = report_check(&r, f->count > failed_before, e);
    json_decref(r.packages);
    return is_read;
}
