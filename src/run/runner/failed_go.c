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
    json_t *packages; /* the index in `log` of each package that has not ended */
    struct go_log *log;
    size_t logs;
    bool has_events, has_package_result;
    size_t damaged;      /* the number of the first event that cannot be read; 0: none */
    struct go_text text; /* reads all other lines */
};

static struct go_log *log_of(struct reader *r, const char *package)
{
    const json_t *index = json_object_get(r->packages, package);
    if (index)
        return &r->log[json_integer_value(index)];
    json_object_set_new_nocheck(r->packages, package, json_integer((json_int_t)r->logs));
    struct go_log *g = ARRAY_ADD(r->log, r->logs);
    *g = (struct go_log){0};
    return g;
}

/* A timeout, a panic or os.Exit ends the program, and the tests that were running get no event of their own. */
static void package_end(struct reader *r, const char *package, bool has_failed)
{
    struct go_log *g = log_of(r, package);
    if (has_failed)
        go_log_abort(g);
    go_log_end(g, r->failed, package, has_failed);
    json_object_del(r->packages, package);
    r->has_package_result = true;
}

static void output_see(struct reader *r, const char *package, const char *test, const char *text)
{
    const json_t *index = json_object_get(r->packages, package);
    if (index)
        go_log_write(&r->log[json_integer_value(index)], test, text);
    else if (text_starts(text, "-test.shuffle ")) /* Before Go 1.20, no event precedes it. */
        go_log_write(log_of(r, package), test, text);
}

static void event_see(struct reader *r, const json_t *event)
{
    static const struct {
        const char *action;
        void (*see)(struct go_log *g, const char *test);
    } rows[] = {{"run", go_log_begin}, {"pause", go_log_pause}, {"cont", go_log_resume},
                {"pass", go_log_pass}, {"skip", go_log_pass},   {"fail", go_log_fail}};
    const char *action = jr_text(event, "Action");
    const char *package = jr_text(event, "Package");
    const char *test = jr_text(event, "Test");
    if (text_is(action, "output"))
        output_see(r, package, test, jr_text(event, "Output"));
    else if (text_is(action, "start"))
        log_of(r, package);
    else if (!*test && words_listed("pass fail skip", action, strlen(action)))
        package_end(r, package, text_is(action, "fail"));

    for (size_t i = 0; *test && i < sizeof rows / sizeof *rows; i++)
        if (text_is(action, rows[i].action))
            rows[i].see(log_of(r, package), test);
}

/* Decodes the escape at `*from`, which is never shorter than its text. The JSON parser gets the rare ones. */
static void escape_read(char **from, char **to)
{
    static const char letters[] = "ntrbf";
    const char letter = (*from)[1];
    if (letter != 'u' || strspn(*from + 2, "0123456789abcdefABCDEF") < 4) {
        const char *known = strchr(letters, letter);
        *(*to)++ = known ? "\n\t\r\b\f"[known - letters] : letter;
        *from += 2;
        return;
    }

    const int one = (int)strlen("\\u0000");
    const bool is_pair = strchr("dD", (*from)[2]) && strchr("89abAB", (*from)[3]);
    char quoted[16];
    snprintf(quoted, sizeof quoted, "\"%.*s\"", is_pair ? 2 * one : one, *from);
    json_t *text = json_loads(quoted, JSON_DECODE_ANY, NULL);
    *from += text && is_pair ? 2 * one : one;
    *to = text ? mempcpy(*to, json_string_value(text), json_string_length(text)) : mempcpy(*to, "?", 1);
    json_decref(text);
}

/* Decodes the string after `key` in place, and moves `*at` past it. "": the text at `*at` starts differently. */
static const char *string_take(char **at, const char *key)
{
    if (!text_starts(*at, key))
        return "";
    char *start = *at + strlen(key);
    char *from = start;
    char *to = start;
    while (*from && *from != '"') {
        if (*from == '\\' && from[1])
            escape_read(&from, &to);
        else
            *to++ = *from++;
    }
    *at = from + (*from != '\0');
    *to = '\0';
    return start;
}

/* Nearly all lines are output. A JSON parser would take most of the time, and refuse a line that the log has split. */
static bool output_line_read(struct reader *r, char *start)
{
    static const char action[] = "\"Action\":\"output\"";
    char *at = strstr(start, action);
    if (!at || !text_starts(at + strlen(action), ",\"Package\":\""))
        return false;

    at += strlen(action);
    const char *package = string_take(&at, ",\"Package\":\"");
    const char *test = string_take(&at, ",\"Test\":\"");
    at = strstr(at, ",\"Output\":\"");
    if (at)
        output_see(r, package, test, string_take(&at, ",\"Output\":\""));
    return true;
}

/* The event of a line, after the time or the job's name that a log puts before it. NULL: the line has none. */
static char *event_find(char *line)
{
    char *start = strchr(line, '{');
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

static void line_read(struct reader *r, char *line, size_t number)
{
    char *start = event_find(line);
    if (start && begins_like_event(start) && output_line_read(r, start)) {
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

static enum failed_build other_runners_read(struct failed_tests *f, const char *text, size_t length)
{
    struct plain_lines l;
    char *copy = memcpy(xmalloc(length + 1), text, length);
    plain_lines_split(&l, copy, length);
    const bool pytest_has_passed = failed_parse_pytest(f, &l);
    const bool cargo_has_passed = failed_parse_cargo(f, &l);
    const enum failed_build build = failed_parse_jvm(f, &l);
    plain_lines_fini(&l);
    free(copy);
    return build == FAILED_BUILD_UNKNOWN && (pytest_has_passed || cargo_has_passed) ? FAILED_BUILD_PASSED : build;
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
                         "not a test report; expected the output of go test, gotestsum, pytest, cargo test, Maven or "
                         "Gradle, or JUnit XML");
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
    go_text_begin(&r.text, text, length);
    for (char *at = copy, *line; (line = plain_lines_next(&at, copy + length, &number));) {
        const bool is_cut = at == copy + length && begins_like_event(line) && !strchr(line, '}');
        if (!docker_line_read(&r, line, number))
            line_read(&r, line, number);
        if (is_cut && !r.damaged)
            r.damaged = number;
    }
    free(copy);
    const char *package;
    json_t *index;
    json_object_foreach(r.packages, package, index)
    {
        struct go_log *g = &r.log[json_integer_value(index)];
        if (g->crash.length) /* The report is cut off, or test2json did not see the exit status. */
            go_log_abort(g);
        go_log_end(g, f, package, false);
    }
    free(r.log);
    go_text_fini(&r.text);

    const bool may_be_other = f->count == failed_before && !r.has_events && (r.text.sign || !r.text.has_result);
    const enum failed_build other = may_be_other ? other_runners_read(f, text, length) : FAILED_BUILD_UNKNOWN;
    r.text.has_result = r.text.has_result || other == FAILED_BUILD_PASSED;
    const bool is_read =
        other == FAILED_BUILD_FAILED && f->count == failed_before
            ? error_set(e, DRD_EXIT_FATAL, "the build failed, but its log names no failed test; give the XML reports")
            : report_check(&r, f->count > failed_before, e);
    json_decref(r.packages);
    return is_read;
}
