/* The tests that one process has printed. The lines of each runner are rows of results/rows.c. */
#include "suite/internal.h"

#include <assert.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "results/lines.h"
#include "trace/numbers.h"
#include "trace/start.h"
#include "util/alloc.h"
#include "util/text.h"

#define PYTEST_TEST "PYTEST_CURRENT_TEST="
#define PYTEST_WORKER "PYTEST_XDIST_WORKER="
#define AUTOMAKE_NAME "--test-name"
#define MARK_LONGEST 16 /* bytes, with colors */

static const enum results_runner runners[] = {BY_PYTEST, BY_CTEST, BY_GOOGLETEST, BY_MUNIT, BY_AUTOMAKE};
static const struct suite_moment no_end = {SUITE_NO_END, SUITE_NO_END};

/* ---- the list ---- */

struct suite_test *harness_add(struct harness *h, uint32_t runner, struct match_text name, struct suite_moment begin)
{
    assert(name.at);
    const struct suite_test t = {xstrndup(name.at, name.length), TEST_STOPPED, runner, begin, .end = no_end};
    return *ARRAY_ADD(h->test, h->tests) = xmemdup(&t, sizeof t);
}

static bool has_name(const struct suite_test *t, struct match_text name)
{
    return !strncmp(t->name, name.at, name.length) && !t->name[name.length];
}

/* pytest prints a path from the current directory, and has one from the project's root in its variable. */
static bool has_same_end(const struct suite_test *t, struct match_text name)
{
    const char *own = t->name + strspn(t->name, "./");
    const size_t length = strlen(own);
    if (length > name.length)
        return own[length - name.length - 1] == '/' && !memcmp(own + length - name.length, name.at, name.length);
    const char *end = name.at + name.length - length;
    return (end == name.at || end[-1] == '/') && !memcmp(own, end, length);
}

struct suite_test *harness_find(const struct harness *h, struct match_text name)
{
    struct suite_test *similar = NULL;
    for (size_t i = h->tests; i-- > 0;) {
        if (has_name(h->test[i], name))
            return h->test[i];
        if (!similar && has_same_end(h->test[i], name))
            similar = h->test[i];
    }
    return similar;
}

static void last_drop(struct harness *h)
{
    assert(h->tests);
    struct suite_test *t = h->test[--h->tests];
    free(t->name);
    free(t);
}

void harness_fini(struct harness *h)
{
    while (h->tests)
        last_drop(h);
    free((void *)h->test);
    free(h->first_line);
    *h = (struct harness){0};
}

static struct suite_test *last_running(const struct harness *h)
{
    return h->tests && h->test[h->tests - 1]->end.event == SUITE_NO_END ? h->test[h->tests - 1] : NULL;
}

/* The title of a result has more than the name: dots, or a duration. Without a title, it is the latest test's. */
static struct suite_test *running_find(const struct harness *h, struct match_text title)
{
    if (!title.at)
        return last_running(h);

    struct suite_test *found = NULL;
    for (size_t i = h->tests; i-- > 0;) {
        struct suite_test *t = h->test[i];
        const size_t length = t->end.event == SUITE_NO_END ? strlen(t->name) : SIZE_MAX;
        const bool fits = length <= title.length && !strncmp(t->name, title.at, length);
        if (fits && (!found || length > strlen(found->name)))
            found = t;
    }
    return found;
}

static void test_end(struct suite_test *t, enum test_ending ending, struct suite_moment at)
{
    t->ending = ending;
    t->end = at;
}

/* ---- the start of a process ---- */

struct arguments {
    struct suite_process *process;
    struct suite_moment start;
    bool is_at_name;
};

/* automake starts a script for each test. */
static void argument_see(void *context, const char *word)
{
    struct arguments *a = context;
    if (a->is_at_name) {
        struct harness *h = &a->process->harness[BY_AUTOMAKE];
        harness_add(h, a->process->number, (struct match_text){word, strlen(word)}, a->start);
    }
    a->is_at_name = text_is(word, AUTOMAKE_NAME);
}

/* The value is "tests/test_log.py::test_append (call)". */
static void variable_see(void *process, const char *word)
{
    struct suite_process *p = process;
    p->is_in_worker |= text_starts(word, PYTEST_WORKER);
    if (!text_starts(word, PYTEST_TEST) || p->pytest_test)
        return;
    const char *name = word + strlen(PYTEST_TEST);
    const char *phase = strrchr(name, ' ');
    if (phase)
        p->pytest_test = xstrndup(name, (size_t)(phase - name));
}

void printed_start_see(struct suite_process *p, const struct trace_event *start)
{
    trace_each_word(start, "argv", argument_see, &(struct arguments){p, .start = {0, start->time}});
    trace_each_word(start, "env", variable_see, p);
}

/* ---- lines ---- */

static void pytest_recall(struct suite_process *p, struct match_text name, struct suite_moment at)
{
    struct harness *h = &p->harness[BY_PYTEST];
    struct suite_test *t = harness_find(h, name);
    if (!t) {
        t = harness_add(h, p->number, name, at);
        t->end = at;
    }
    t->ending = TEST_FAILED;
    p->has_named_failure = true;
}

/* A test's teardown follows its result, so the test lasts until the next one or the summary begins. */
static void pytest_see(struct suite_process *p, const struct test_line *l, const struct test_line *verbose,
                       struct suite_moment at)
{
    struct harness *h = &p->harness[BY_PYTEST];
    struct suite_test *t = last_running(h);
    struct match_text name = l->kind == LINE_ENDS ? l->title : (struct match_text){0};
    if (verbose->kind == LINE_BEGINS && h->is_open)
        name = verbose->title;

    if (l->kind == LINE_OPENS) {
        h->is_open = true;
    } else if (l->kind == LINE_RECALLS) {
        pytest_recall(p, l->title, at);
    } else if (l->kind == LINE_CLOSES && (!t || t->ending != TEST_STOPPED)) {
        h->is_open = false;
        if (t)
            t->end = at;
    } else {
        if (name.at && !(t && has_name(t, name))) { /* A failed teardown repeats the name. */
            if (t)
                t->end = at;
            t = harness_add(h, p->number, name, at);
        }
        if (t && verbose->kind == LINE_ENDS)
            t->ending = verbose->ending;
    }
}

/* A name without a result was the heading of a test's parameters. */
static void munit_see(struct suite_process *p, const struct test_line *l, struct suite_moment first,
                      struct suite_moment last)
{
    struct harness *h = &p->harness[BY_MUNIT];
    if (!l->title.at)
        return;
    if (last_running(h) && !has_name(last_running(h), l->title))
        last_drop(h);
    struct suite_test *t = last_running(h) ?: harness_add(h, p->number, l->title, first);
    if (l->kind == LINE_ENDS)
        test_end(t, l->ending, last);
}

static void harness_see(struct suite_process *p, enum results_runner runner, const struct test_line *l,
                        struct suite_moment last)
{
    struct harness *h = &p->harness[runner];
    struct suite_test *t = NULL;
    if (l->kind == LINE_OPENS || l->kind == LINE_CLOSES)
        h->is_open = l->kind == LINE_OPENS;
    else if (l->kind == LINE_BEGINS && (h->is_open || runner == BY_GOOGLETEST))
        harness_add(h, p->number, l->title, last);
    else if (l->kind == LINE_ENDS && (t = running_find(h, l->title)) != NULL)
        test_end(t, l->ending, last);
}

void printed_line_see(struct suite_process *p, const char *line, bool is_on_stdout, struct suite_moment first,
                      struct suite_moment last)
{
    struct match_pairs pairs;
    match_pairs_of(line, &pairs);
    for (size_t i = 0; i < sizeof runners / sizeof *runners; i++) {
        struct harness *h = &p->harness[runners[i]];
        const bool is_possible = runners[i] != BY_AUTOMAKE || h->tests;
        if (!is_possible || !(is_on_stdout || runners[i] == BY_GOOGLETEST)) /* cmocka uses both outputs. */
            continue;

        const struct test_line l = runners[i] == BY_MUNIT ? munit_line_read(&p->munit, line, &pairs, is_on_stdout)
                                                          : results_test_line(runners[i], line, &pairs);
        if (l.kind != LINE_OTHER && !h->first_line) {
            h->first_line = xstrdup(line);
            h->first_event = last.event;
        }
        if (runners[i] == BY_MUNIT) {
            munit_see(p, &l, first, last);
        } else if (runners[i] != BY_PYTEST) {
            harness_see(p, runners[i], &l, last);
        } else if (h->first_line) {
            const struct test_line verbose = results_test_line(BY_PYTEST_V, line, &pairs);
            pytest_see(p, &l, &verbose, first);
        }
    }
}

/* pytest writes each mark by itself. */
void printed_write_see(struct suite_process *p, struct trace_bytes text, struct suite_moment at)
{
    char mark[MARK_LONGEST + 1] = "";
    if (text.length > MARK_LONGEST || memchr(text.data, '\n', text.length))
        return;
    memcpy(mark, text.data, text.length);
    lines_clean(mark);
    if (!*mark || mark[1] || !strchr(".XFEsx", *mark))
        return;

    enum test_ending ending = TEST_PASSED;
    if (strchr("FE", *mark))
        ending = TEST_FAILED;
    else if (strchr("sx", *mark))
        ending = TEST_SKIPPED;
    p->has_skipped |= ending == TEST_SKIPPED;
    *ARRAY_ADD(p->mark, p->marks) = (struct progress_mark){at, ending};
}

/* ---- copies ---- */

struct original {
    const char *printed;
    enum results_runner runner;
    bool is_found;
};

static void read_line_see(void *context, const struct lines *lines, const char *line)
{
    struct original *o = context;
    struct match_pairs pairs;
    (void)lines;
    if (!*line || !text_ends(o->printed, line))
        return;
    match_pairs_of(line, &pairs);
    o->is_found |= results_test_line(o->runner, line, &pairs).kind != LINE_OTHER;
}

static bool is_read(const void *context, int32_t call)
{
    (void)context;
    return call == SYS_read;
}

/* tee, ctest and make pass on what a runner has printed. Such a process has read the first of those lines. */
static bool is_copy(const struct suite_process *p, enum results_runner runner, struct store *run)
{
    const struct harness *h = &p->harness[runner];
    struct original original = {h->first_line, runner, false};
    struct lines *lines = xcalloc(1, sizeof *lines);
    struct trace_event event;
    int64_t fd = -1;
    struct stream *st = stream_open(run, p->number, NULL);
    while (st && !original.is_found && stream_next_wanted(st, &event, is_read, NULL, NULL) == 1 &&
           event.sequence < h->first_event) {
        if (event.call != SYS_read || !event.output[1].data)
            continue;
        if (event.argument[0] != fd)
            lines_end(lines, read_line_see, &original);
        fd = event.argument[0];
        lines_feed(lines, event.output[1].data, event.output[1].length, 0, 0, read_line_see, &original);
    }
    stream_close(st);
    free(lines);
    return original.is_found;
}

static bool has_crashed(int status)
{
    if (status == -1 || !WIFSIGNALED(status))
        return false;
    const int signal = WTERMSIG(status);
    return signal == SIGABRT || signal == SIGSEGV || signal == SIGBUS || signal == SIGFPE || signal == SIGILL;
}

void printed_finish(struct suite_process *p, struct store *run, int status)
{
    for (size_t i = 0; i < sizeof runners / sizeof *runners; i++) {
        struct harness *h = &p->harness[runners[i]];
        struct suite_test *running = last_running(h);
        const bool is_own_option = runners[i] == BY_AUTOMAKE && !h->first_line && status != -1 && WIFEXITED(status);
        if (is_own_option || (h->tests && h->first_line && is_copy(p, runners[i], run)))
            harness_fini(h);
        else if (running && running->ending == TEST_STOPPED && has_crashed(status))
            running->ending = TEST_FAILED;
    }
}
