/* The ordinary output of pytest. Its summary and its -v lines have the ids of tests, and a section below
 * "____ Class.test ____" has each failure. */
#include "runner/failed.h"

#include <fnmatch.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "runner/failed_margin.h"
#include "runner/plain_lines.h"
#include "util/alloc.h"
#include "util/text.h"

struct reader {
    struct failed_tests *failed;
    json_t *known;    /* the index in `failed` of each id */
    json_t *headings; /* for each "Class.test", the indexes of the tests that still lack their section */
    struct words ran; /* as `before` names them */
    char shuffle[24];
};

/* Splits "tests/test_a.py::Class::test[1]" as the JUnit report does. Returns the heading of its section. */
static char *id_split(const char *id, char **classname, char **name)
{
    const char *names = strstr(id, ".py::") + strlen(".py");
    const char *parameters = names + strcspn(names, "[");
    const char *last = (const char *)memrchr(names, ':', (size_t)(parameters - names)) + 1;
    char *path = xstrndup(id, (size_t)(last - id) - strlen("::"));
    char *to = path;
    size_t module = SIZE_MAX;
    for (const char *at = path; *at; at++) {
        const bool ends_module = at - path == names - id - 3;
        module = ends_module ? (size_t)(to - path) : module;
        if (ends_module)
            at += 2;
        else if (*at != ':' || at[1] != ':')
            *to++ = strchr("/\\:", *at) ? '.' : *at;
    }
    *to = '\0';
    *classname = path;
    *name = xstrdup(last);
    return path[module] ? xasprintf("%s.%s", path + module + 1, last) : xstrdup(last);
}

/* The id at the start of the text, or NULL. Its parameters may have blanks. */
static char *id_at(const char *text)
{
    size_t length = strcspn(text, " [");
    if (!memmem(text, length, ".py::", strlen(".py::")))
        return NULL;
    const char *closing = text[length] == '[' ? strstr(text + length, "] ") : NULL;
    if (text[length] == '[')
        length = closing ? (size_t)(closing + 1 - text) : strlen(text);
    return xstrndup(text, length);
}

static void result_note(struct reader *r, const char *id, bool has_failed, bool is_in_order)
{
    char *classname;
    char *name;
    char *heading = id_split(id, &classname, &name);
    if (has_failed && !json_object_get(r->known, id)) {
        json_object_set_new_nocheck(r->known, id, json_integer((json_int_t)r->failed->count));
        if (!json_object_get(r->headings, heading))
            json_object_set_new_nocheck(r->headings, heading, json_array());
        json_array_append_new(json_object_get(r->headings, heading), json_integer((json_int_t)r->failed->count));
        struct failed_test *t = failed_add(r->failed, classname, name);
        t->shuffle = *r->shuffle ? xstrdup(r->shuffle) : NULL;
        if (is_in_order && failed_may_list(r->failed, r->ran.count))
            words_add_all(&t->before, r->ran.word);
    }
    if (is_in_order)
        words_take(&r->ran, xasprintf("%s::%s", classname, name));
    free(heading);
    free(classname);
    free(name);
}

/* "ID FAILED [ 50%]", "[gw0] [ 50%] FAILED ID", or "FAILED ID - MESSAGE" */
static void result_read(struct reader *r, const char *line)
{
    static const char *const failures[] = {"FAILED", "ERROR", "RERUN", NULL};
    static const char seed[] = "Using --randomly-seed=";
    if (text_starts(line, seed))
        snprintf(r->shuffle, sizeof r->shuffle, "%s", line + strlen(seed));

    char *id = id_at(line);
    const char *rest = id ? line + strlen(id) + strspn(line + strlen(id), " ") : NULL;
    if (id && *rest)
        result_note(r, id, text_starts_any(rest, failures), true);
    const char *percent = text_starts(line, "[gw") ? strstr(line, "%] ") : NULL;
    const char *result = percent ? percent + strlen("%] ") : line;
    if (!id && text_starts_any(result, failures) && strchr(result, ' ') && (id = id_at(strchr(result, ' ') + 1)))
        result_note(r, id, true, false);
    free(id);
}

/* ---- sections ---- */

/* The name in "____ NAME ____", or NULL. pytest parts the frames of a failure with "_ _ _". */
static char *heading_of(const char *line)
{
    static const char *const phases[] = {"ERROR at setup of ", "ERROR at teardown of "};
    if (fnmatch("_*_ ?* _*", line, 0) && fnmatch("_ [!_]* _", line, 0))
        return NULL;
    const char *name = line + strspn(line, "_ ");
    if (!*name || !text_ends(line, "_"))
        return NULL;
    for (size_t i = 0; i < sizeof phases / sizeof *phases; i++)
        name += text_starts(name, phases[i]) ? strlen(phases[i]) : 0;
    return xstrndup(name, (size_t)(strrchr(line, ' ') - name));
}

static void section_add(struct reader *r, const char *heading, const struct buffer *text)
{
    json_t *waiting = json_object_get(r->headings, heading);
    struct failed_test *t = NULL;
    if (json_array_size(waiting)) {
        t = &r->failed->test[json_integer_value(json_array_get(waiting, 0))];
        json_array_remove(waiting, 0);
    } else if (!waiting && !text_starts(heading, "ERROR collecting ") && strcasestr(heading, "test")) {
        const char *dot = memrchr(heading, '.', strcspn(heading, "["));
        char *class = xstrndup(heading, dot ? (size_t)(dot - heading) : 0);
        t = failed_add(r->failed, class, dot ? dot + 1 : heading);
        free(class);
    }
    if (t)
        failed_output_set(r->failed, t, text, NULL);
}

static void sections_read(struct reader *r, const struct plain_lines *l, const struct margin *margin)
{
    struct buffer text = {0};
    char *heading = NULL;
    bool is_of_failures = true;
    for (size_t i = 0; i <= l->count; i++) {
        const char *line = i < l->count ? margin_skip(margin, l->line[i]) : "=== end ===";
        const bool is_title = !fnmatch("==*= * =*==", line, 0);
        char *next = is_of_failures && *line == '_' ? heading_of(line) : NULL;
        if (heading && (next || is_title))
            section_add(r, heading, &text);
        if (next || is_title) {
            free(heading);
            heading = next;
            text.length = 0;
        }
        is_of_failures = is_title ? strstr(line, " FAILURES ") || strstr(line, " ERRORS ") : is_of_failures;
        if (heading) {
            failed_output_add(&text, line, strlen(line));
            failed_output_add(&text, "\n", 1);
        }
    }
    free(text.data);
}

bool failed_parse_pytest(struct failed_tests *f, const struct plain_lines *l)
{
    struct reader r = {.failed = f, .known = json_object(), .headings = json_object()};
    struct margin margin = {0};
    bool is_pytest = false;
    bool has_passed = false;
    for (size_t i = 0; i < l->count; i++) {
        const char *line = l->line[i];
        const bool is_title = strstr(line, "= test session starts =") || strstr(line, "= FAILURES =") ||
                              strstr(line, "= short test summary info =");
        if (is_title && !is_pytest)
            margin_learn(&margin, line, line + strcspn(line, "="));
        is_pytest = is_pytest || is_title;
        result_read(&r, margin_skip(&margin, line));
        if (strstr(line, " passed") && !fnmatch("*[0-9] passed* in [0-9]*s*", line, 0))
            has_passed = !strstr(line, " failed") && !strstr(line, " error");
    }
    for (size_t i = 0; !is_pytest && i < l->count; i++)
        is_pytest = text_starts(l->line[i], "E   ");
    if (is_pytest)
        sections_read(&r, l, &margin);
    json_decref(r.known);
    json_decref(r.headings);
    words_fini(&r.ran);
    return has_passed;
}
