/* Which frames of a failure's stacks stand for it: of Go's panics, hangs, data races and leaks, and of Java's
 * exceptions. */
#include <assert.h>
#include <stdlib.h>

#include "native/symptom_internal.h"
#include "program/helper.h"
#include "program/test_names.h"
#include "util/alloc.h"
#include "util/text.h"

/* ---- goroutines ---- */

struct goroutine {
    const struct passage_stack *stack;
    const struct passage_frame *inner; /* the innermost frame of the project; may be NULL */
    const struct passage_frame *outer; /* the outermost frame in a test file; may be NULL */
    bool is_test;                      /* It runs a test, and does not wait for subtests or for its turn. */
    bool is_of_test;                   /* A frame is of the test that was asked for. */
};

/* A suite of testify runs its methods as subtests. */
static bool names_test(const char *function, const char *test)
{
    const char *subtest = strchr(test, '/');
    const size_t length = subtest ? strcspn(subtest + 1, "/") : 0;
    const bool is_method =
        subtest && strlen(function) >= length && !strncmp(function + strlen(function) - length, subtest + 1, length);
    return words_listed(function, test, strcspn(test, "/")) || (is_method && text_starts(function, "Test"));
}

static struct goroutine goroutine_of(const struct passage_stack *stack, const char *test)
{
    struct goroutine g = {.stack = stack};
    bool is_parked = false;
    for (const struct passage_frame *f = stack->frame; f < stack->frame + stack->frames; f++) {
        if (text_is(f->function, "panic")) { /* The frames so far have recovered the panic, and raised it again. */
            g = (struct goroutine){.stack = stack};
        } else if (!f->is_library && !text_is(f->site.file, "_testmain.go")) {
            if (!g.inner && helper_kind(f->site.file, f->function) != HELPER_LOGGER)
                g.inner = f;
            g.outer = text_ends(f->site.file, "_test.go") ? f : g.outer;
            g.is_of_test |= names_test(f->site.function, test);
        }
        is_parked |= text_is(f->function, "testing.(*T).Run") || text_is(f->function, "testing.(*T).Parallel");
        if (text_is(f->function, "testing.tRunner"))
            g.is_test = !is_parked && g.inner;
    }
    return g;
}

/* The text that the frame's line has if it is not stale, to be freed; NULL: it is not known. The runtime's frames are
 * hidden in some dumps, so the goroutine's state shows what its innermost line does. */
static char *needle_of(const struct passage_stack *stack, const struct passage_frame *frame)
{
    assert(frame >= stack->frame && frame < stack->frame + stack->frames);
    while (frame > stack->frame) {
        frame--;
        if (text_is(frame->function, "panic") || strstr(frame->function, ".func"))
            return NULL;
        if (!text_starts(frame->function, "runtime."))
            return xasprintf("%s(", frame->site.function);
    }
    if (strstr(stack->heading, "[select"))
        return xstrdup("select");
    return strstr(stack->heading, "[chan ") ? xstrdup("<-") : NULL;
}

/* `frame` may be NULL. Its line has `known`, unless the stack shows more. */
static struct site site_of(struct reading *r, const struct goroutine *g, const struct passage_frame *frame,
                           const char *known)
{
    if (!frame)
        return (struct site){0};
    struct site site = frame->site;
    const struct source_file *f = r->is_report ? sources_open(&r->sources, site.file) : NULL;
    char *needle = needle_of(g->stack, frame);
    if (f && (needle || *known))
        source_site_find(f, needle ?: known, &site);
    free(needle);
    return site;
}

static struct site caller_of(struct reading *r, const struct goroutine *g)
{
    const bool is_inner = g->inner && g->outer && site_is(&g->outer->site, &g->inner->site);
    return site_of(r, g, is_inner ? NULL : g->outer, "");
}

/* ---- Go's signs ---- */

/* A dump has all tests that ran in parallel. A subtest's closure or function need not have the test's name. */
static void hang_read(struct reading *r, const char *test, const struct passage *p, struct sign *sign)
{
    struct goroutine waiting = {0};
    size_t tests = 0;
    for (size_t i = 0; i < p->stacks; i++) {
        const struct goroutine g = goroutine_of(&p->stack[i], test);
        tests += g.is_test;
        if (g.is_test && (g.is_of_test || !waiting.is_of_test))
            waiting = g;
    }
    sign->kind = SIGN_HANG;
    if (waiting.is_of_test || tests == 1 || !r->is_report) {
        sign->at = site_of(r, &waiting, waiting.inner, "");
        sign->caller = caller_of(r, &waiting);
    }
}

static void panic_read(struct reading *r, const struct passage *p, struct sign *sign)
{
    char *recovered = strstr(sign->text, " [recovered");
    if (recovered)
        *recovered = '\0';
    const struct goroutine g = p->stacks ? goroutine_of(p->stack, "") : (struct goroutine){0};
    const bool is_of_runtime = strstr(sign->text, "runtime error: ") || strstr(sign->text, " closed channel");
    const bool is_explicit = text_starts(sign->text, "panic: ") && !is_of_runtime;

    /* A bug of the product is the same bug from whichever line of the test it is reached. */
    sign->kind = SIGN_CRASH;
    sign->at = site_of(r, &g, g.inner, is_explicit ? "panic(" : "");
    if (text_ends(sign->at.file, "_test.go") || helper_kind(sign->at.file, sign->at.function) != HELPER_NONE)
        sign->caller = caller_of(r, &g);
    wording_make(sign->text, NULL, &sign->wording);
}

bool go_crash_is_hang(const char *text)
{
    static const char *const hangs[] = {"panic: test timed out", "fatal error: all goroutines are asleep",
                                        "SIGQUIT: ", NULL};
    return text_starts_any(text, hangs);
}

void go_crash_add(struct reading *r, const char *test, const char *text, const struct passage *p)
{
    struct sign sign = {0};
    text_copy(text, sign.text, sizeof sign.text);
    if (go_crash_is_hang(text))
        hang_read(r, test, p, &sign);
    else
        panic_read(r, p, &sign);
    r->out->is_stopped = !r->is_report && text_starts(text, "SIGQUIT: ");
    reading_add(r, &sign);
}

/* An excerpt may lack the detector's report. */
void go_races_add(struct reading *r, const struct failure *f)
{
    struct sign sign = {.kind = SIGN_DATA_RACE, .text = GO_RACE_HEADING};
    if (!f->races)
        reading_add(r, &sign);
    for (size_t i = 0; i < f->races && i < SYMPTOM_SIGNS - 1; i++) {
        for (size_t k = 0; k < 2; k++) {
            const struct failure_place *place = &f->race[i].access[k].place;
            struct site *site = k ? &sign.caller : &sign.at;
            site_set(site, place->file, place->line, "");
            site_function_shorten(place->function, site->function);
        }
        reading_add(r, &sign);
    }
}

void go_leak_add(struct reading *r, const char *test, const char *text, const struct passage *p)
{
    struct sign sign = {.kind = SIGN_LEAK};
    text_copy(test, sign.test, sizeof sign.test);
    text_copy(text, sign.text, sizeof sign.text);
    for (size_t i = 0; i < p->creators.count; i++)
        word_set_add(&sign.wording.data, p->creators.word[i], strlen(p->creators.word[i]));
    reading_add(r, &sign);
}

/* ---- Java ---- */

/* The length of "shop.LogTest" in "shop.LogTest$1.run". */
static size_t outer_class_length(const char *function)
{
    const char *dot = strrchr(function, '.');
    const size_t length = strcspn(function, "$");
    return dot && function + length > dot ? (size_t)(dot - function) : length;
}

static bool is_of_class(const char *function, const char *class, size_t length)
{
    return outer_class_length(function) == length && !strncmp(function, class, length);
}

static void place_add(struct failure_stack *out, const struct site *site, const char *function)
{
    assert(out->frames < FAILURE_FRAMES);
    struct failure_place *place = &out->frame[out->frames++];
    text_copy(site->file, place->file, sizeof place->file);
    text_copy(function, place->function, sizeof place->function);
    place->line = site->line;
}

/* An inherited test has its frames in another class. The name of a module or a class loader ends with a slash. */
static void frames_choose(const struct runner_test *t, const struct passage_stack *stack, struct failure_stack *out)
{
    const struct passage_frame *test = NULL;
    for (const struct passage_frame *f = stack->frame; f < stack->frame + stack->frames; f++) {
        if (!f->is_library && function_is_test(strrchr(f->function, '.') ?: "", t->command.word[t->command.count - 1]))
            test = f;
    }
    const char *method = test ? text_base_name(test->function) : "";
    for (const struct passage_frame *f = stack->frame; f < stack->frame + stack->frames && !out->frames; f++) {
        const char *function = text_base_name(f->function);
        const bool is_beside_test = test && is_of_class(function, method, outer_class_length(method));
        if (!f->site.line || !(is_beside_test || is_of_class(function, t->suite, strcspn(t->suite, "$"))))
            continue;
        place_add(out, &f->site, function);
        if (test && test->site.line && !site_is(&test->site, &f->site))
            place_add(out, &test->site, method);
    }
}

/* Gradle's short format has only a file. Without a frame of the test's class, it names another one. */
static bool is_file_of_suite(const char *file, const char *suite)
{
    const char *dot = strrchr(suite, '.');
    const char *class = dot ? dot + 1 : suite;
    const size_t length = strcspn(class, "$");
    return !strncmp(file, class, length) && file[length] == '.';
}

/* A check in another thread reaches the test as a cause. */
struct failure_stack java_stack_of(const struct runner_test *t, const struct passage *p)
{
    assert(p->kind == PASSAGE_EXCEPTION && p->stacks);
    struct failure_stack out = {0};
    if (p->lacks_message && p->stack->frames && is_file_of_suite(p->stack->frame->site.file, t->suite))
        place_add(&out, &p->stack->frame->site, t->suite);
    for (size_t i = 0; i < p->stacks && !out.frames; i++)
        frames_choose(t, &p->stack[i], &out);
    return out;
}
