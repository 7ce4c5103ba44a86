/* The failures that Go reports with stacks: panics, timeouts, deadlocks, data races and leaked goroutines. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "failure/frames.h"
#include "native/symptom_internal.h"
#include "program/helper.h"
#include "results/lines.h"
#include "util/alloc.h"
#include "util/text.h"

#define NEEDLE_MOST 132

/* A frame, and the text that its line has if it is not stale. */
struct frame {
    struct site site;
    char needle[NEEDLE_MOST];
};

struct goroutine {
    struct frame inner; /* the innermost frame of the project */
    struct frame outer; /* the outermost frame in a test file */
    bool is_test;       /* It runs a test, and does not wait for subtests or for its turn. */
    bool is_of_test;    /* A frame is of the test that was asked for. */
};

/* "example.com/kv.(*Store).Get.func1" is "Get". The numbers of closures change with the source. */
static void function_shorten(const char *function, size_t length, char out[128])
{
    const char *end = function + length;
    const char *slash = memrchr(function, '/', length);
    const char *at = slash ? slash : function;
    *out = '\0';
    while ((at = memchr(at, '.', (size_t)(end - at)))) {
        size_t name = 0;
        for (at++; at + name < end && (isalnum((unsigned char)at[name]) || at[name] == '_');)
            name++;
        const size_t letters = strspn(at, "abcdefghijklmnopqrstuvwxyz");
        const bool is_closure =
            isdigit((unsigned char)at[letters]) && (!letters || words_listed("func gowrap deferwrap", at, letters));
        if (name && !is_closure)
            snprintf(out, 128, "%.*s", (int)name, at);
    }
}

/* The runtime's frames are hidden in some dumps, so the goroutine's state tells what its innermost line does. */
static const char *needle_of_state(const char *heading)
{
    return strstr(heading, "[select") ? "select" : strstr(heading, "[chan ") ? "<-" : "";
}

static bool is_heading(const char *line)
{
    return text_starts(line, "goroutine ") && isdigit((unsigned char)line[strlen("goroutine ")]) &&
           text_ends(line, "]:");
}

static bool names_test(const char *function, const char *test)
{
    const char *subtest = strchr(test, '/');
    const size_t length = subtest ? strcspn(subtest + 1, "/") : 0;
    const bool is_method =
        subtest && strlen(function) >= length && !strncmp(function + strlen(function) - length, subtest + 1, length);
    return words_listed(function, test, strcspn(test, "/")) || (is_method && text_starts(function, "Test"));
}

/* Reads the goroutine whose heading is line `*at`. A pasted stack may have blanks in place of its tabs. */
static struct goroutine goroutine_read(const struct lines_list *l, size_t *at, const char *test)
{
    struct goroutine g = {0};
    struct frame_owners owners = {0};
    bool is_parked = false;
    char needle[NEEDLE_MOST];
    text_copy(needle_of_state(l->line[*at]), needle, sizeof needle);
    for (++*at; *at < l->count && !is_heading(l->line[*at]); ++*at) {
        struct match m;
        const char *call = l->line[*at - 1];
        char *line = xasprintf("\t%s", l->line[*at] + strspn(l->line[*at], " \t"));
        if (text_starts(call, "created by ") || !frame_read(line, call, &m) || !m.function.at) {
            free(line);
            continue;
        }

        struct frame frame = {0};
        char function[128];
        char *path = xstrndup(m.file.at, m.file.length);
        char *whole_name = xstrndup(m.function.at, m.function.length);
        function_shorten(m.function.at, m.function.length, function);
        site_set(&frame.site, path, m.line, function);
        text_copy(needle, frame.needle, sizeof frame.needle);
        const bool is_panic = text_starts(call, "panic(");
        if (is_panic) /* The frames so far have recovered the panic, and raised it again. */
            g = (struct goroutine){0};
        else if (!frame_is_library(&owners, m.file, m.function) && !text_is(frame.site.file, "_testmain.go")) {
            g.inner = g.inner.site.line || helper_kind(path, whole_name) == HELPER_LOGGER ? g.inner : frame;
            g.outer = text_ends(path, "_test.go") ? frame : g.outer;
            g.is_of_test = g.is_of_test || names_test(function, test);
        }
        is_parked = is_parked || text_starts(call, "testing.(*T).Run(") || text_starts(call, "testing.(*T).Parallel(");
        g.is_test = text_starts(call, "testing.tRunner(") ? !is_parked && g.inner.site.line : g.is_test;
        if (is_panic || strstr(whole_name, ".func"))
            *needle = '\0';
        else if (!text_starts(call, "runtime."))
            snprintf(needle, sizeof needle, "%s(", function);
        free(whole_name);
        free(path);
        free(line);
    }
    return g;
}

static struct site site_of(struct reading *r, const struct frame *frame)
{
    struct site site = frame->site;
    const struct source_file *f = r->is_report && *frame->needle ? sources_open(&r->sources, site.file) : NULL;
    if (f)
        source_site_find(f, frame->needle, &site);
    return site;
}

static void sites_set(struct reading *r, const struct goroutine *g, struct sign *sign)
{
    sign->at = site_of(r, &g->inner);
    if (!site_is(&g->outer.site, &g->inner.site))
        sign->caller = site_of(r, &g->outer);
}

/* ---- hangs ---- */

/* A dump has all tests that ran in parallel. A subtest's closure or function need not have the test's name. */
static void hang_read(struct reading *r, const char *test, const struct lines_list *l, size_t at, struct sign *sign)
{
    struct goroutine waiting = {0};
    size_t tests = 0;
    while (at < l->count) {
        if (!is_heading(l->line[at])) {
            at++;
            continue;
        }
        const struct goroutine g = goroutine_read(l, &at, test);
        tests += g.is_test;
        if (g.is_test && (g.is_of_test || !waiting.is_of_test))
            waiting = g;
    }
    sign->kind = SIGN_HANG;
    if (waiting.is_of_test || tests == 1 || !r->is_report)
        sites_set(r, &waiting, sign);
}

/* ---- panics ---- */

static void panic_read(struct reading *r, const struct lines_list *l, size_t at, struct sign *sign)
{
    char *recovered = strstr(sign->text, " [recovered");
    if (recovered)
        *recovered = '\0';
    while (at < l->count && !is_heading(l->line[at]))
        at++;
    struct goroutine g = at < l->count ? goroutine_read(l, &at, "") : (struct goroutine){0};
    const bool is_explicit = text_starts(sign->text, "panic: ") && !strstr(sign->text, "runtime error: ");
    if (is_explicit && !*g.inner.needle)
        text_copy(strstr(sign->text, " closed channel") ? "" : "panic(", g.inner.needle, sizeof g.inner.needle);

    /* A bug of the product is the same bug from whichever line of the test it is reached. */
    sign->kind = SIGN_CRASH;
    sign->at = site_of(r, &g.inner);
    if (text_ends(sign->at.file, "_test.go") || helper_kind(sign->at.file, sign->at.function) != HELPER_NONE)
        sites_set(r, &g, sign);
    wording_make(sign->text, NULL, &sign->wording);
}

bool go_crash_read(struct reading *r, const char *test, const char *output)
{
    static const char *const hangs[] = {"panic: test timed out", "fatal error: all goroutines are asleep",
                                        "SIGQUIT: ", NULL};
    static const char *const crashes[] = {"panic: ", "fatal error: ", "SIGSEGV: ", "SIGABRT: ", NULL};
    struct lines_list l = lines_split(output, strlen(output), false);
    size_t at = 0;
    while (at < l.count && !text_starts_any(l.line[at], hangs) && !text_starts_any(l.line[at], crashes))
        at++;

    const bool has_crashed = at < l.count;
    if (has_crashed) {
        struct sign sign = {0};
        text_copy(l.line[at], sign.text, sizeof sign.text);
        if (text_starts_any(l.line[at], hangs))
            hang_read(r, test, &l, at, &sign);
        else
            panic_read(r, &l, at, &sign);
        r->out->is_stopped = !r->is_report && text_starts(l.line[at], "SIGQUIT: ");
        reading_add(r, &sign);
    }
    lines_list_fini(&l);
    return has_crashed;
}

/* ---- data races and leaks ---- */

void go_race_read(struct reading *r, const char *output)
{
    struct failure f;
    struct sign sign = {.kind = SIGN_DATA_RACE, .text = "WARNING: DATA RACE"};
    const char *start = strstr(output, sign.text);
    if (!start)
        reading_add(r, &sign);
    for (unsigned i = 0; start && i < SYMPTOM_SIGNS - 1; i++) {
        const char *end = strstr(start + 1, sign.text);
        char *report = xstrndup(start, end ? (size_t)(end - start) : strlen(start));
        failure_read_text(&f, report);
        for (size_t k = 0; f.race && k < 2; k++) {
            char function[128];
            const struct failure_place *place = &f.race->access[k].place;
            function_shorten(place->function, strlen(place->function), function);
            site_set(k ? &sign.caller : &sign.at, place->file, place->line, function);
        }
        reading_add(r, &sign);
        failure_fini(&f);
        free(report);
        start = end;
    }
}

void go_leak_read(struct reading *r, const char *test, const char *message)
{
    static const char created[] = "created by ";
    struct sign sign = {.kind = SIGN_LEAK};
    text_copy(test, sign.test, sizeof sign.test);
    snprintf(sign.text, sizeof sign.text, "%.*s", (int)strcspn(message, "\n"), message);
    for (const char *at = message; (at = strstr(at, created));) {
        char function[128];
        at += strlen(created);
        function_shorten(at, strcspn(at, " \n"), function);
        word_set_add(&sign.wording.data, function, strlen(function));
    }
    reading_add(r, &sign);
}
