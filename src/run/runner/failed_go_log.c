#include "runner/failed_go_log.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

struct go_attempt {
    char *name;
    struct buffer output;
    size_t began, ended; /* by the log's clock; 0: not seen. A parallel test begins when it resumes. */
    bool is_paused, has_failed;
    bool is_aborted; /* It was running when the program ended. */
};

static bool is_subtest(const struct go_attempt *a)
{
    return strchr(a->name, '/') != NULL;
}

static struct go_attempt *attempt_find(const struct go_log *g, const char *test)
{
    const json_t *index = json_object_get(g->latest, test);
    return index ? &g->attempt[json_integer_value(index)] : NULL;
}

static struct go_attempt *attempt_add(struct go_log *g, const char *test)
{
    if (!g->latest)
        g->latest = json_object();
    json_object_set_new_nocheck(g->latest, test, json_integer((json_int_t)g->count));
    struct go_attempt *a = ARRAY_ADD(g->attempt, g->count);
    *a = (struct go_attempt){.name = xstrdup(test)};
    return a;
}

static struct go_attempt *attempt_open(struct go_log *g, const char *test)
{
    struct go_attempt *a = attempt_find(g, test);
    return a && !a->ended ? a : attempt_add(g, test);
}

static void buffer_clear(struct buffer *b)
{
    free(b->data);
    *b = (struct buffer){0};
}

/* ---- events ---- */

void go_log_begin(struct go_log *g, const char *test)
{
    attempt_add(g, test)->began = ++g->clock;
}

void go_log_pause(struct go_log *g, const char *test)
{
    attempt_open(g, test)->is_paused = true;
}

/* Before Go 1.20, "=== CONT" also precedes each line of another test than the last. */
void go_log_resume(struct go_log *g, const char *test)
{
    struct go_attempt *a = attempt_find(g, test);
    a = a ? a : attempt_add(g, test);
    if (a->is_paused || !a->began)
        a->began = ++g->clock;
    a->is_paused = false;
}

void go_log_pass(struct go_log *g, const char *test)
{
    struct go_attempt *a = attempt_open(g, test);
    a->ended = ++g->clock;
    buffer_clear(&a->output);
}

void go_log_fail(struct go_log *g, const char *test)
{
    struct go_attempt *a = attempt_open(g, test);
    a->ended = ++g->clock;
    a->has_failed = true;
    *ARRAY_ADD(g->failure, g->failures) = (size_t)(a - g->attempt);

    /* Without -v, the report of a data race precedes the name of its test. */
    if (!a->began && !a->output.length) {
        a->output = g->loose;
        g->loose = (struct buffer){0};
    }
}

void go_log_note_running(struct go_log *g, const char *test)
{
    attempt_open(g, test)->is_paused = false;
}

void go_log_abort(struct go_log *g)
{
    for (size_t i = 0; i < g->count; i++) {
        struct go_attempt *a = &g->attempt[i];
        if (a->ended || a->is_paused || attempt_find(g, a->name) != a)
            continue;
        a->ended = SIZE_MAX;
        a->has_failed = a->is_aborted = true;
        *ARRAY_ADD(g->failure, g->failures) = i;
    }
}

void go_log_write(struct go_log *g, const char *test, const char *text)
{
    static const char *const crashes[] = {"panic: ", "fatal error: ", "SIGQUIT: ", "SIGSEGV: ", "SIGABRT: ", NULL};
    static const char *const signs_of_life[] = {"=== RUN ", "--- PASS: ", "--- FAIL: ", NULL};
    static const char shuffle[] = "-test.shuffle ";
    if (text_starts(text, shuffle))
        snprintf(g->shuffle, sizeof g->shuffle, "%.*s", (int)strspn(text + strlen(shuffle), "-0123456789"),
                 text + strlen(shuffle));

    /* If the program goes on, the panic was of a child process. */
    if (g->crash.length && text_starts_any(text, signs_of_life))
        buffer_clear(&g->crash);

    struct go_attempt *a = attempt_find(g, test);
    if (g->crash.length || text_starts_any(text, crashes))
        failed_output_add(&g->crash, text, strlen(text));
    else if (a && (!a->ended || a->has_failed))
        failed_output_add(&a->output, text, strlen(text));
    else
        failed_output_add(&g->loose, text, strlen(text));
}

/* ---- the end ---- */

static void neighbors_add(const struct go_log *g, const struct go_attempt *a, const size_t *top, size_t tops,
                          struct failed_test *t)
{
    json_t *listed[] = {json_object(), json_object()};
    for (size_t i = 0; i < tops; i++) {
        const struct go_attempt *other = &g->attempt[top[i]];
        const bool is_before = other->ended && other->ended < a->began;
        if (other->began > a->ended || other == a || json_object_get(listed[is_before], other->name))
            continue;
        json_object_set_new_nocheck(listed[is_before], other->name, json_true());
        words_add(is_before ? &t->before : &t->beside, other->name);
    }
    json_decref(listed[0]);
    json_decref(listed[1]);
}

static int by_beginning(const void *one, const void *other, void *attempts)
{
    const size_t a = ((const struct go_attempt *)attempts)[*(const size_t *)one].began;
    const size_t b = ((const struct go_attempt *)attempts)[*(const size_t *)other].began;
    return (a > b) - (a < b);
}

/* The top-level tests that ran, in the order in which they began. */
static size_t *top_level_list(const struct go_log *g, size_t *count)
{
    size_t *top = xcalloc(g->count + 1, sizeof *top);
    *count = 0;
    for (size_t i = 0; i < g->count; i++)
        if (g->attempt[i].began && !g->attempt[i].is_paused && !is_subtest(&g->attempt[i]))
            top[(*count)++] = i;
    qsort_r(top, *count, sizeof *top, by_beginning, g->attempt);
    return top;
}

/* The package testing recovers a panic of a test's own goroutine, reports the test as failed, and panics again. Returns
 * the name of that top-level test, or NULL. */
static char *panicked_test(const struct go_log *g)
{
    const bool is_recovered = g->crash.length && memmem(g->crash.data, g->crash.length, " [recovered", 11);
    for (size_t i = g->failures; is_recovered && i--;) {
        const struct go_attempt *a = &g->attempt[g->failure[i]];
        if (!a->is_aborted)
            return xstrndup(a->name, strcspn(a->name, "/"));
    }
    return NULL;
}

static void failures_add(struct go_log *g, struct failed_tests *to, const char *package)
{
    size_t tops;
    size_t *top = top_level_list(g, &tops);
    char *panicked = panicked_test(g);
    const struct go_attempt *owner = panicked ? attempt_find(g, panicked) : NULL;
    for (size_t i = 0; i < g->failures; i++) {
        struct go_attempt *a = &g->attempt[g->failure[i]];
        struct failed_test *t = failed_add(to, package, a->name);
        const bool has_crashed = owner ? a == owner : a->is_aborted;
        failed_output_set(to, t, &a->output, has_crashed ? &g->crash : NULL);
        t->shuffle = *g->shuffle ? xstrdup(g->shuffle) : NULL;
        if (a->began && !is_subtest(a) && failed_may_list(to, tops))
            neighbors_add(g, a, top, tops, t);
    }
    free(panicked);
    free(top);
}

void go_log_end(struct go_log *g, struct failed_tests *to, const char *package, bool has_failed)
{
    if (g->failures) {
        failures_add(g, to, package);
    } else if (has_failed) {
        struct failed_test *t = failed_add(to, package, "");
        failed_output_set(to, t, &g->loose, &g->crash);
        t->shuffle = *g->shuffle ? xstrdup(g->shuffle) : NULL;
    }
    go_log_fini(g);
}

void go_log_fini(struct go_log *g)
{
    for (size_t i = 0; i < g->count; i++) {
        free(g->attempt[i].name);
        free(g->attempt[i].output.data);
    }
    free(g->attempt);
    free(g->failure);
    free(g->loose.data);
    free(g->crash.data);
    json_decref(g->latest);
    *g = (struct go_log){0};
}
