#include "native/symptom_java.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "results/lines.h"
#include "util/alloc.h"
#include "util/text.h"

#define HEADING_END " <<< FAILURE!\n" /* DrdMain.java prints both. */
#define SUMMARY "Summary: "

struct frame {
    char class[256], method[128]; /* The class is the outermost one. */
    struct failure_place place;
};

static const char *unindented(const char *line)
{
    return line + strspn(line, " \t");
}

/* "at app//shop.LogTest$1.run(LogTest.java:12)" */
static bool frame_read(const char *line, struct frame *f)
{
    const char *bracket = text_starts(line, "at ") ? strrchr(line, '(') : NULL;
    const char *dot = bracket ? memrchr(line, '.', (size_t)(bracket - line)) : NULL;
    if (!dot)
        return false;
    const char *slash = memrchr(line, '/', (size_t)(dot - line));
    const char *start = slash ? slash + 1 : line + strlen("at ");
    const char *nested = memchr(start, '$', (size_t)(dot - start));
    const size_t file = strcspn(bracket + 1, ":)");
    *f = (struct frame){.place.line = bracket[1 + file] == ':' ? (unsigned)strtoul(bracket + 2 + file, NULL, 10) : 0};
    snprintf(f->class, sizeof f->class, "%.*s", (int)((nested ? nested : dot) - start), start);
    snprintf(f->method, sizeof f->method, "%.*s", (int)(bracket - dot - 1), dot + 1);
    snprintf(f->place.function, sizeof f->place.function, "%.*s", (int)(bracket - start), start);
    snprintf(f->place.file, sizeof f->place.file, "%.*s", (int)file, bracket + 1);
    return true;
}

/* The length of the class name with which the line starts. 0: the line is no exception. */
static size_t exception_length(const char *line)
{
    size_t length = 0;
    while (isalnum((unsigned char)line[length]) || (line[length] && strchr("._$", line[length])))
        length++;
    const char *dot = memrchr(line, '.', length);
    const bool has_end = !line[length] || line[length] == ':' || text_starts(line + length, " at ");
    return dot && isupper((unsigned char)dot[1]) && has_end ? length : 0;
}

static void text_append(char *out, size_t size, const char *separator, const char *text)
{
    const size_t used = strlen(out);
    if (*text)
        snprintf(out + used, size - used, "%s%s", used ? separator : "", text);
}

/* ---- places ---- */

static bool is_outer_class(const char *outer, const char *class)
{
    return strcspn(class, "$") == strlen(outer) && text_starts(class, outer);
}

static bool is_test_method(const struct frame *f, const char *method)
{
    char *lambda = xasprintf("lambda$%s$", method);
    const bool is = text_is(f->method, method) || text_starts(f->method, lambda);
    free(lambda);
    return is;
}

/* Reads the frames of one exception, from line `*at` on. An inherited test has its frames in another class. */
static void frames_read(const struct runner_test *t, const struct lines_list *l, size_t *at, struct failure_stack *out)
{
    const char *method = t->command.word[t->command.count - 1];
    const size_t first = *at;
    struct frame test = {0};
    struct frame f;
    for (; *at < l->count && frame_read(unindented(l->line[*at]), &f); ++*at) {
        const bool is_library = text_starts_any(
            f.class, (const char *[]){"java.", "jdk.", "sun.", "org.junit.", "junit.", "org.testng.", "Drd", NULL});
        if (!is_library && is_test_method(&f, method))
            test = f;
    }
    for (size_t i = first; i < *at && !out->frames; i++) {
        frame_read(unindented(l->line[i]), &f);
        if (f.place.line && (is_outer_class(f.class, t->suite) || text_is(f.class, test.class)))
            out->frame[out->frames++] = f.place;
    }
    const bool is_same = out->frame->line == test.place.line && text_is(out->frame->file, test.place.file);
    if (out->frames && test.place.line && !is_same)
        out->frame[out->frames++] = test.place;
}

/* "java.lang.AssertionError at LogTest.java:12". Without a frame of the test's class, Gradle names another one. */
static void short_place_read(const struct runner_test *t, const char *place, struct failure_stack *out)
{
    const char *dot = strrchr(t->suite, '.');
    const char *class = dot ? dot + 1 : t->suite;
    const size_t name = strcspn(class, "$");
    const char *colon = strchr(place, ':');
    if (!colon || strncmp(place, class, name) != 0 || place[name] != '.' || out->frames)
        return;
    struct failure_place *own = &out->frame[out->frames++];
    snprintf(own->file, sizeof own->file, "%.*s", (int)(colon - place), place);
    text_copy(t->suite, own->function, sizeof own->function);
    own->line = (unsigned)strtoul(colon + 1, NULL, 10);
}

/* ---- exceptions ---- */

static bool is_assertion(const char *class)
{
    return text_ends(class, "AssertionError") || text_ends(class, "AssertionFailedError") ||
           text_ends(class, "ComparisonFailure") || text_starts(class, "org.mockito.exceptions.verification.");
}

/* A message ends at the first frame. Tools indent and break its lines differently, so they are joined. */
static void message_read(const struct lines_list *l, size_t *at, struct java_failure *out)
{
    struct frame f;
    char *message = out->item.message;
    const char *rest = unindented(l->line[(*at)++]) + strlen(out->exception);
    char text[sizeof out->item.message] = "";
    text_append(text, sizeof text, "", unindented(rest + (*rest == ':')));
    for (; *at < l->count && !frame_read(unindented(l->line[*at]), &f); ++*at)
        if (!text_starts(unindented(l->line[*at]), "-> at ")) /* Mockito names the calls. */
            text_append(text, sizeof text, text_ends(text, " ") ? "" : " ", unindented(l->line[*at]));

    if (!out->is_assertion || !*text)
        text_copy(out->exception, message, sizeof out->item.message);
    text_append(message, sizeof out->item.message, ": ", text);
}

/* A check in another thread reaches the test as a cause. */
static void stack_read(const struct runner_test *t, const struct lines_list *l, size_t at, struct failure_stack *out)
{
    while (at < l->count && !out->frames) {
        frames_read(t, l, &at, out);
        const char *line = at < l->count ? unindented(l->line[at++]) : "";
        if (!text_starts_any(line, (const char *[]){"Caused by:", "Suppressed: ", "... ", NULL}))
            return;
        struct frame f;
        while (at < l->count && !frame_read(unindented(l->line[at]), &f))
            at++;
    }
}

static bool lines_read(const struct runner_test *t, const struct lines_list *l, struct java_failure *out)
{
    static const char *const mockito_starts[] = {"Wanted but not invoked", "Argument(s) are different", NULL};
    size_t at = 0;
    while (at < l->count && !*unindented(l->line[at]))
        at++;
    const char *line = at < l->count ? unindented(l->line[at]) : "";
    const size_t length = exception_length(line);
    const bool lacks_class = text_starts_any(line, mockito_starts);
    if ((!length && !lacks_class) || length >= sizeof out->exception)
        return false;

    snprintf(out->exception, sizeof out->exception, "%.*s", (int)length, line);
    out->is_assertion = lacks_class || is_assertion(out->exception);
    out->item.kind = out->is_assertion ? FAILURE_ASSERTION : FAILURE_EXCEPTION;
    struct frame f;
    const bool has_frame_next = at + 1 < l->count && frame_read(unindented(l->line[at + 1]), &f);
    out->lacks_message = line[length] == ' ' || (!line[length] && !has_frame_next);
    if (out->lacks_message) {
        text_copy(out->exception, out->item.message, sizeof out->item.message);
        short_place_read(t, line[length] ? line + length + strlen(" at ") : "", &out->item.stack);
    } else {
        message_read(l, &at, out);
        stack_read(t, l, at, &out->item.stack);
    }
    const struct failure_place *place = out->item.stack.frame;
    text_copy(place->file, out->item.file, sizeof out->item.file);
    text_copy(place->function, out->item.function, sizeof out->item.function);
    out->item.line = place->line;
    return true;
}

/* A summary replaces the lines between it and the first frame. */
static char *summary_apply(char *text)
{
    if (!text_starts(text, SUMMARY))
        return text;
    const char *frames = strstr(text, "\n\tat ");
    const char *rest = frames ? frames : "";
    memmove(text + strcspn(text, "\n"), rest, strlen(rest) + 1);
    return text + strlen(SUMMARY);
}

bool java_failure_read(const struct runner_test *t, const char *output, bool is_report, struct java_failure *out)
{
    const char *heading = is_report ? NULL : strstr(output, HEADING_END);
    *out = (struct java_failure){0};
    if (!t->is_jvm || (!is_report && !heading))
        return false;

    char *text = xstrdup(heading ? heading + strlen(HEADING_END) : output);
    char *start = summary_apply(text);
    struct lines_list l = lines_split(start, strlen(start), false);
    const bool is_read = lines_read(t, &l, out);
    lines_list_fini(&l);
    free(text);
    return is_read;
}
