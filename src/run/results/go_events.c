/* The output of `go test -json`: one event per line, see `go doc cmd/test2json`. Other lines may be mixed in. */
#include "results/internal.h"

#include <jansson.h>

#include "results/lines.h"
#include "util/json_read.h"
#include "util/text.h"

struct event {
    const char *action, *package, *test, *output;
    double seconds;
};

static void event_see(struct results *all, struct map *packages, const struct event *event, size_t line)
{
    static const char *const actions[] = {[ROW_BEGIN] = "run", [ROW_PAUSE] = "pause", [ROW_RESUME] = "cont",
                                          [ROW_PASS] = "pass", [ROW_SKIP] = "skip",   [ROW_FAIL] = "fail"};
    enum row_action action = ROW_NOTHING;
    for (enum row_action i = ROW_BEGIN; i <= ROW_FAIL; i++)
        action = actions[i] && text_is(actions[i], event->action) ? i : action;

    /* Before Go 1.20, no event precedes the seed. */
    const bool begins = text_is(event->action, "start") || text_starts(event->output, "-test.shuffle ");
    const uint64_t key = map_text_key(event->package);
    struct results_program *p = map_get(packages, key);
    if (!p && !action && !begins)
        return;
    if (!p)
        map_put(packages, key, p = attempts_begin(all, BY_GO, event->package));
    all->has_events = p->is_cut_off = true;
    all->tally.last = 0;

    if (!action) {
        attempts_write(p, attempts_find(p, event->test), event->output, line);
    } else if (*event->test) {
        attempts_see(p, action, &(struct title){.name = event->test, .seconds = event->seconds}, line);
        all->tally.shows |= action == ROW_PASS ? SHOWS_RAN : 0;
    } else if (action >= ROW_PASS) {
        /* After a timeout, a panic or os.Exit, the tests that were running get no event of their own. */
        p->has_failed = p->is_aborted = action == ROW_FAIL;
        p->has_ended = true;
        p->is_cut_off = false;
        map_remove(packages, key);
    }
}

/* Decodes the escape at `*from`, which is never shorter than its text. */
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

    uint32_t code;
    const size_t length = text_code_unescape(*from, &code);
    *from += length ?: strlen("\\u0000");
    *to += text_code_put(*to, length ? code : '?');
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
static bool output_event_read(char *start, struct event *out)
{
    static const char action[] = "\"Action\":\"output\"";
    char *at = strstr(start, action);
    if (!at || !text_starts(at + strlen(action), ",\"Package\":\""))
        return false;

    at += strlen(action);
    out->package = string_take(&at, ",\"Package\":\"");
    out->test = string_take(&at, ",\"Test\":\"");
    at = strstr(at, ",\"Output\":\"");
    out->output = at ? string_take(&at, ",\"Output\":\"") : "";
    return true;
}

/* A test may log JSON with a member Action too. test2json alone names no package. */
static bool is_event(const struct results *all, const json_t *json)
{
    const size_t plain = 1 + !!json_object_get(json, "Time") + !!json_object_get(json, "Elapsed");
    const bool has_subject = *jr_text(json, "Package") || *jr_text(json, "Test") || *jr_text(json, "ImportPath");
    return *jr_text(json, "Action") && (has_subject || (json_object_size(json) == plain && all->has_events));
}

static struct event event_of(const json_t *json)
{
    return (struct event){jr_text(json, "Action"), jr_text(json, "Package"), jr_text(json, "Test"),
                          jr_text(json, "Output"), json_number_value(json_object_get(json, "Elapsed"))};
}

bool go_event_array_read(struct results *all, struct map *packages, const char *text, size_t length)
{
    json_t *array = length && *text == '[' ? json_loadb(text, length, JSON_ALLOW_NUL, NULL) : NULL;
    const bool has_events = is_event(all, json_array_get(array, 0));
    for (size_t i = 0; has_events && i < json_array_size(array); i++) {
        struct event event = event_of(json_array_get(array, i));
        event_see(all, packages, &event, i + 1);
    }
    json_decref(array);
    return has_events;
}

bool go_event_read(struct results *all, struct map *packages, char *line, size_t number, bool is_last)
{
    char *start = strchr(line, '{');
    if (!start || memmem(line, (size_t)(start - line), ".go:", 4))
        return false;

    const bool looks_like_event = text_starts(start, "{\"Time\":\"") || text_starts(start, "{\"Action\":\"");
    const bool is_cut = is_last && !strchr(start, '}');
    if (!is_cut && !strstr(start, "\"Action\""))
        return false;

    struct event event = {.action = "output"};
    if (looks_like_event && !is_cut && output_event_read(start, &event)) {
        event_see(all, packages, &event, number);
        return true;
    }

    json_t *json = json_loads(start, JSON_ALLOW_NUL | JSON_DISABLE_EOF_CHECK, NULL);
    const bool is_damaged = !json && looks_like_event;
    const bool is_read = is_event(all, json);
    event = event_of(json);
    if (is_read)
        event_see(all, packages, &event, number);
    if (is_damaged && !all->damaged)
        all->damaged = number;
    json_decref(json);
    return is_read || is_damaged;
}

char *docker_line_unwrap(char *line)
{
    static const char key[] = "{\"log\":";
    char *quote = text_starts(line, key) ? line + strlen(key) + (line[strlen(key)] == ' ') : NULL;
    if (!quote || *quote != '"')
        return line;

    char *text = quote + 1;
    string_take(&quote, "\"");
    lines_clean(text);
    return text;
}
