/* A test that failed, as a report for programs tells it. Its texts are what the test or its runner wrote for people:
 * they are read as such. Where that finds nothing, they are quoted as they stand. */
#include "failure/internal.h"

#include <string.h>

#include "util/text.h"

#define WEIGHT_QUOTED 88
#define ENOUGH 60 /* weight: words that were found say it better than the report's own */
#define VOICE "(report)"

/* The next line of `*text`, clean. False: there is none. */
static bool next_line(const char **text, char line[LINES_LONGEST + 1])
{
    size_t length = strcspn(*text, "\n");
    size_t kept = length < LINES_LONGEST ? length : LINES_LONGEST;
    if (!**text)
        return false;
    memcpy(line, *text, kept);
    line[kept] = '\0';
    *text += length + ((*text)[length] == '\n');
    lines_clean(line);
    return true;
}

/* What the lines of a text are in the middle of, where a runner writes them without their heading. */
static enum grammar_state state_of(const char *text)
{
    char line[LINES_LONGEST + 1];
    struct match m;
    while (next_line(&text, line)) {
        if (match_line("E %A", line, &m))
            return IN_PYTEST;
        if (match_line(" %F.go:%L: %A", line, &m) || match_line(" %F.go:%L:", line, &m))
            return IN_GO_TEST;
    }
    return IN_ANY;
}

/* The first that was found since `order`. A test of CTest is a program with tests of its own. */
static struct said_failure *find_since(struct said *w, uint64_t order)
{
    struct said_failure *first = NULL;
    for (size_t i = 0; i < w->founds; i++) {
        struct said_failure *f = &w->found[i];
        if (f->weight >= ENOUGH && f->order > order && (!first || f->order < first->order))
            first = f;
    }
    return first;
}

/* googletest's reports say "kv_test.cc:8" where people read "kv_test.cc:8: Failure". */
static void read_text(struct said *w, struct voice *v, const char *text)
{
    char line[LINES_LONGEST + 1 + sizeof ": Failure"];
    struct match m;
    v->state[w->from.output] = state_of(text);
    for (bool is_first = true; next_line(&text, line); is_first = false) {
        bool is_heading = is_first && (match_line("%F:%L", line, &m) || !strcmp(line, "unknown file"));
        if (is_heading)
            strcat(line, ": Failure");
        said_line(w, v, w->from.output, line, line);
    }
}

/* "FAILED:", "with expansion:", "cm.c:8: error: Failure!" */
static bool says_nothing(const char *line)
{
    static const char *const lines[] = {"FAILED:", "with expansion:", "Failed", "Failure!", "failed", NULL};
    return text_is_any(line, lines) || !*line;
}

/* Tests write what they like, "FAILED: x" among it: of what was found since `order` only what says why is kept. */
static void drop_weak(struct said *w, uint64_t order)
{
    for (size_t i = 0; i < w->founds; i++) {
        struct said_failure *f = &w->found[i];
        if (f->weight && f->weight < ENOUGH && f->order > order)
            found_forget(w, f);
    }
}

static bool has_words(const char *text)
{
    char line[LINES_LONGEST + 1];
    while (next_line(&text, line)) {
        if (!says_nothing(text_unindented(line)))
            return true;
    }
    return false;
}

static void quote(struct said *w, struct voice *v, const struct report_case *c)
{
    static const char *const places[] = {"~%F:%L", "~at %F:%L", "~%F:%L: error: Failure!"};
    char line[LINES_LONGEST + 1];
    const char *text = *c->text ? c->text : c->message;
    struct match m = {.message = {"", 0}};
    if (!found_begin(w, v, FAILURE_ASSERTION, WEIGHT_QUOTED, &m))
        return;
    while (next_line(&text, line)) {
        bool is_place = false;
        for (size_t i = 0; !is_place && i < sizeof places / sizeof *places; i++)
            is_place = match_line(places[i], line, &m);
        const char *words = text_unindented(line);
        if (is_place)
            found_add(v, &m, true);
        else if (!says_nothing(words))
            found_join(v, ", ", words, strlen(words));
    }
}

void told_take(struct said *w, const struct report_case *c)
{
    struct voice *v = said_voice(w, VOICE);
    const bool has_reason = has_words(c->text) || has_words(c->message);
    const char *const texts[] = {c->text, c->message, has_reason ? "" : c->output};
    const uint64_t used = v->used, order = w->order;
    struct said_failure *f = NULL;
    *v = (struct voice){.name = VOICE, .used = used, .owners = &w->owners};
    for (size_t i = 0; i < sizeof texts / sizeof *texts && !f; i++) {
        v->open = NULL;
        found_text(v->test, sizeof v->test, c->test, strlen(c->test));
        read_text(w, v, texts[i]);
        drop_weak(w, order);
        f = find_since(w, order);
    }
    found_text(v->test, sizeof v->test, c->test, strlen(c->test));
    v->near.line = 0;
    if (!f)
        quote(w, v, c);
    f = f ? f : v->open;
    if (f && !f->item.line && c->line && *c->file) {
        found_text(f->item.file, sizeof f->item.file, c->file, strlen(c->file));
        f->item.line = c->line;
    }
    v->open = NULL;
    v->test[0] = '\0';
}
