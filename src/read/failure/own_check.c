/* Many projects in C and C++ write their own check macros. Their wordings differ, but each prints __FILE__ and __LINE__
 * of a test file. The test then returns an error or aborts, often far from that line. */
#include "failure/internal.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "program/test_names.h"
#include "util/text.h"

#define WEIGHT_OWN_CHECK 76 /* above the lines that only say "FAILED" */
#define VALUE_LINES 4

/* Returns the number in ".cc:12", ".cc(12)" or ".cc, line 12", and sets `end` to the end of the file's name; or 0. */
static unsigned line_after(const char *dot, const char **end)
{
    static const char *const endings[] = {".c", ".cc", ".cpp", ".cxx", ".h", ".hh", ".hpp", ".hxx"};
    static const char *const gaps[] = {":", "(", ", line ", " line "};
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
        if (!text_starts(dot, endings[i]))
            continue;
        *end = dot + strlen(endings[i]);
        for (size_t k = 0; k < sizeof gaps / sizeof *gaps; k++)
            if (text_starts(*end, gaps[k]) && isdigit((unsigned char)(*end)[strlen(gaps[k])]))
                return (unsigned)strtoul(*end + strlen(gaps[k]), NULL, 10);
    }
    return 0;
}

static bool test_place_find(const char *line, struct failure_place *out)
{
    for (const char *dot = line; (dot = strchr(dot, '.')); dot++) {
        const char *end;
        const char *start = dot;
        const unsigned number = line_after(dot, &end);
        if (!number)
            continue;
        while (start > line && !strchr(" \t([<'\"=@", start[-1]))
            start--;
        *out = (struct failure_place){.line = number};
        found_text(out->file, sizeof out->file, start, (size_t)(end - start));
        return name_is_of_tests(out->file, "");
    }
    return false;
}

/* A test also logs the failures that it injects. The name of its file may have any word. */
static bool reports_check(const char *line, const char *file)
{
    static const char *const checks[] = {"check", "assert", "expect", "require", "verif", "test failed", NULL};
    char words[512];
    text_copy(line, words, sizeof words);
    char *name = strstr(words, file);
    if (name)
        memset(name, ' ', strlen(file));

    const bool has_both_values = strcasestr(words, "expected") && (strstr(words, " got") || strstr(words, "actual"));
    const bool has_failed = strcasestr(words, "failed") || strstr(words, "FAIL");
    return has_both_values || (has_failed && text_mentions_any(words, checks));
}

static bool is_value(const char *text)
{
    return text_starts_any(text, (const char *const[]){"value of", "expected", "actual", NULL});
}

/* Lists of known failures hold fingerprints from releases that did not read these lines. */
static bool may_read(struct voice *v)
{
    v->owners->has_changed = true;
    return !v->owners->is_old;
}

static void place_set(struct said_failure *f, const struct failure_place *place)
{
    text_copy(place->file, f->item.file, sizeof f->item.file);
    *f->item.function = '\0';
    f->item.line = place->line;
    f->is_near = false;
}

static void check_begin(struct said *w, struct voice *v, const struct failure_place *place, const char *text)
{
    const struct match m = {.message = {text, strlen(text)}};
    struct said_failure *f = found_begin(w, v, FAILURE_ASSERTION, WEIGHT_OWN_CHECK, &m);
    if (!f)
        return;
    place_set(f, place);
    f->has_whole_stack = true; /* A handler for the abort may print its own stack. */
}

bool own_check_read(struct said *w, struct voice *v, const char *line)
{
    const char *text = line + strspn(line, " \t");
    const uint64_t below_place = v->check.line ? v->lines - v->check_at : UINT64_MAX;
    if (below_place <= VALUE_LINES && is_value(text) && may_read(v)) {
        if (below_place == 1)
            check_begin(w, v, &v->check, text);
        else if (v->open && v->open->item.line == v->check.line)
            found_join(v, ", ", text, strlen(text));
        return true;
    }

    struct failure_place place;
    if (!test_place_find(text, &place))
        return false;
    v->check = place;
    v->check_at = v->lines;
    if (!reports_check(text, place.file) || !may_read(v))
        return false;
    check_begin(w, v, &place, text);
    v->check_at--; /* Values below it continue this failure. */
    return true;
}

void own_check_place(struct voice *v, const char *line)
{
    struct failure_place place;
    struct failure_item *item = &v->open->item;
    if (item->kind != FAILURE_ASSERTION || item->line || !test_place_find(line, &place) || !may_read(v))
        return;
    place_set(v->open, &place);
    if (text_starts(item->test, place.file) && item->test[strlen(place.file)] == ':' &&
        isdigit((unsigned char)item->test[strlen(place.file) + 1]))
        *item->test = '\0';
}
