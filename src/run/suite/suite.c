/* Reads each process of a run, and gives it to the test that started it. */
#include "suite/internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "results/lines.h"
#include "store/descriptors.h"
#include "store/redact.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

static struct suite_process *process_find(const struct suite *s, uint32_t number)
{
    const size_t place = COUNT_BEFORE(i, s->processes, s->process[i].number < number);
    return place < s->processes && s->process[place].number == number ? &s->process[place] : NULL;
}

/* ---- one process ---- */

struct reading {
    struct suite *suite;
    struct descriptors *descriptors;
    struct map vforks;     /* of struct suite_moment, by parent and pid */
    struct lines lines[2]; /* standard output and standard error */
    struct suite_process *process;
    struct suite_moment now;
};

static void line_see(void *context, const struct lines *lines, const char *line)
{
    struct reading *r = context;
    if (*line)
        printed_line_see(r->process, line, lines == r->lines, (struct suite_moment){lines->event, lines->time}, r->now);
}

static bool is_write(int32_t call)
{
    return call == SYS_write || call == SYS_writev;
}

static bool is_of_interest(const void *context, int32_t call)
{
    (void)context;
    return is_write(call) || descriptors_wants(call);
}

static void write_see(struct reading *r, const struct trace_event *event)
{
    const int output = descriptors_output(r->descriptors, descriptors_user(event), event->argument[0]);
    const struct trace_bytes text = event->input[1];
    if (!output || !text.data)
        return;
    if (output == 1)
        printed_write_see(r->process, text, r->now);
    lines_feed(&r->lines[output - 1], text.data, text.length, r->now.event, r->now.time, line_see, r);
}

static void event_see(struct reading *r, const struct trace_event *event)
{
    r->now = (struct suite_moment){event->sequence, event->time};
    descriptors_see(r->descriptors, event);
    if (event->code == TRACE_START) {
        printed_start_see(r->process, event);
    } else if (event->code == TRACE_FORK && event->fields) {
        struct suite_process *child = process_find(r->suite, (uint32_t)event->field[0]);
        if (child)
            child->born = r->now;
    } else if (event->code == TRACE_VFORK_END && event->fields) {
        const uint64_t key = map_pair_key(event->process, (uint64_t)event->field[0]);
        free(map_remove(&r->vforks, key));
        map_put(&r->vforks, key, xmemdup(&r->now, sizeof r->now));
    } else if (is_write(event->call)) {
        write_see(r, event);
    }
}

static bool process_read(struct reading *r, struct store *run, const struct store_process *stored)
{
    struct suite_process *p = r->process = process_find(r->suite, stored->number);
    const struct suite_moment *vfork = map_get(&r->vforks, map_pair_key(stored->parent, (uint64_t)stored->pid));
    p->parent = stored->parent && stored->parent < p->number ? process_find(r->suite, stored->parent) : NULL;
    p->is_fork = stored->forked;
    if (vfork && !stored->same_pid && !p->born.event)
        p->born = *vfork;

    struct trace_event event;
    int more = -1;
    struct stream *st = stream_open(run, p->number, NULL);
    while (st && (more = stream_next_wanted(st, &event, is_of_interest, NULL, NULL)) == 1)
        event_see(r, &event);
    stream_close(st);
    descriptors_see_end_of_stream(r->descriptors, p->number);
    lines_end(&r->lines[0], line_see, r);
    lines_end(&r->lines[1], line_see, r);
    printed_finish(p, run, stored->status);
    return more == 0;
}

/* ---- to which test a process belongs ---- */

/* ctest may run several tests at a time. It starts each one directly after its line. */
static struct suite_test *test_at(const struct suite_process *p, uint64_t event)
{
    for (enum results_runner runner = 0; runner < RESULTS_RUNNERS; runner++) {
        const struct harness *h = &p->harness[runner];
        const size_t begun = COUNT_BEFORE(i, h->tests, h->test[i]->begin.event < event);
        if (begun && event <= h->test[begun - 1]->end.event)
            return h->test[begun - 1];
    }
    return p->outer;
}

/* The parent is pytest, which prints the next mark for this test. */
static void marked_test_place(struct suite_test *t, const struct suite_process *p)
{
    const struct suite_process *runner = p->parent;
    const size_t before = COUNT_BEFORE(i, runner->marks, runner->mark[i].at.event < p->born.event);
    const bool is_known_to_fail = t->ending == TEST_FAILED;
    t->begin = p->born;
    t->end = before < runner->marks ? runner->mark[before].at : (struct suite_moment){SUITE_NO_END, SUITE_NO_END};
    if (before < runner->marks && !is_known_to_fail)
        t->ending = runner->mark[before].ending;
}

/* The marks of workers come in any order. A failed test has been named in the summary. */
static void worker_test_place(struct suite_test *t, const struct suite_process *runner, uint64_t start)
{
    bool has_failed = false;
    for (size_t i = 0; i < runner->marks; i++)
        has_failed |= runner->mark[i].ending == TEST_FAILED;
    const bool names_failures = !has_failed || runner->has_named_failure;
    t->begin = (struct suite_moment){SUITE_NO_END, start};
    t->end = (struct suite_moment){SUITE_NO_END, SUITE_NO_END};
    if (t->ending != TEST_FAILED)
        t->ending = runner->marks && names_failures && !runner->has_skipped ? TEST_PASSED : TEST_NOT_FOUND;
}

/* The variable of a process that has only inherited it says nothing new. Neither does that of the command itself. */
static bool has_own_pytest_test(const struct suite_process *p)
{
    const struct suite_process *above = p->parent;
    while (above && above->is_fork)
        above = above->parent;
    return above && p->pytest_test && !(above->pytest_test && text_is(above->pytest_test, p->pytest_test));
}

/* pytest puts the name of the running test into the environment. */
static struct suite_test *pytest_test_find(struct suite_process *p, uint64_t start)
{
    const struct suite_process *child = p;
    while (child->parent->is_fork && child->parent->parent)
        child = child->parent;
    struct suite_process *runner = child->parent;
    while (p->is_in_worker && !runner->marks && !runner->harness[BY_PYTEST].tests && runner->parent)
        runner = runner->parent;

    struct harness *h = &runner->harness[BY_PYTEST];
    const struct match_text name = {p->pytest_test, strlen(p->pytest_test)};
    struct suite_test *t = harness_find(h, name);
    if (!p->is_in_worker && !runner->marks && test_at(runner, child->born.event) != runner->outer)
        return test_at(runner, child->born.event); /* With -v, a test that runs twice has two places. */
    if (t && t->begin.event != t->end.event)       /* It has its place. */
        return t;
    t = t ?: harness_add(h, runner->number, name, child->born);
    if (p->is_in_worker)
        worker_test_place(t, runner, start);
    else
        marked_test_place(t, child);
    return t;
}

static int by_beginning(const void *one, const void *other)
{
    const struct suite_test *a = *(struct suite_test *const *)one;
    const struct suite_test *b = *(struct suite_test *const *)other;
    if (a->begin.event != b->begin.event)
        return number_order(&a->begin.event, &b->begin.event);
    return number_order(&a->begin.time, &b->begin.time) ?: strcmp(a->name, b->name);
}

static void tests_list(struct suite *s, struct suite_process *p)
{
    struct harness *pytest = &p->harness[BY_PYTEST];
    if (pytest->tests)
        qsort((void *)pytest->test, pytest->tests, sizeof *pytest->test, by_beginning);
    if (pytest->tests && p->marks > pytest->tests)
        s->unnamed += p->marks - pytest->tests;

    for (const struct harness *h = p->harness; h < p->harness + RESULTS_RUNNERS; h++) {
        for (size_t i = 0; i < h->tests; i++) {
            struct suite_test *t = *ARRAY_ADD(s->test, s->tests) = h->test[i];
            t->number = (uint32_t)s->tests;
            t->outer = p->outer;
            for (struct suite_test *outer = t->outer; outer; outer = outer->outer) {
                assert(outer->runner < t->runner);
                outer->has_inner = true;
                outer->has_failed_inner |= suite_test_is_red(t);
            }
        }
    }
}

static void processes_assign(struct suite *s, const struct store_process *stored)
{
    for (struct suite_process *p = s->process; p < s->process + s->processes; p++) {
        if (has_own_pytest_test(p))
            p->outer = pytest_test_find(p, stored[p - s->process].start);
        else if (p->parent)
            p->outer = test_at(p->parent, p->born.event);
    }
    for (size_t i = 0; i < s->processes; i++)
        tests_list(s, &s->process[i]);
}

static void suite_clear(struct suite *s)
{
    for (struct suite_process *p = s->process; p && p < s->process + s->processes; p++) {
        for (size_t i = 0; i < RESULTS_RUNNERS; i++)
            harness_fini(&p->harness[i]);
        free(p->mark);
        free(p->pytest_test);
    }
    free(s->process);
    free((void *)s->test);
    *s = (struct suite){0};
}

static void *suite_read(const struct run *run)
{
    const struct store_process *stored = run->process;
    const size_t count = run->processes;
    struct suite *out = xcalloc(1, sizeof *out);
    if (!store_has(run->store, STORE_STREAMS))
        return out;

    out->process = xcalloc(count + 1, sizeof *out->process);
    out->processes = count;
    for (size_t i = 0; i < count; i++)
        out->process[i].number = stored[i].number;

    struct reading *r = xcalloc(1, sizeof *r);
    r->suite = out;
    r->descriptors = descriptors_create(NULL);
    bool is_whole = true;
    for (size_t i = 0; is_whole && i < count; i++)
        is_whole = !stored[i].number || process_read(r, run->store, &stored[i]); /* Process 0 holds the faults. */
    descriptors_destroy(r->descriptors);
    map_free(&r->vforks);
    free(r);

    if (is_whole)
        processes_assign(out, stored);
    if (!out->tests)
        suite_clear(out);
    return out;
}

static void suite_free(void *suite)
{
    suite_clear(suite);
    free(suite);
}

const struct suite *suite_of(struct store *s)
{
    static const struct run_part tests = {suite_read, suite_free};
    static const struct suite none;
    const struct run *run = run_of(s, NULL);
    return run ? run_part(run, &tests) : &none;
}

/* ---- questions ---- */

const struct suite_test *suite_test_at(const struct suite *s, uint32_t process, uint64_t event)
{
    const struct suite_process *p = process_find(s, process);
    return p ? test_at(p, event) : NULL;
}

bool suite_is_in_program(const struct suite *s, uint32_t process, const struct suite_test *t)
{
    const struct suite_process *p = process_find(s, process);
    while (p && p->is_fork && p->number != t->runner)
        p = p->parent;
    return p && p->number == t->runner;
}

bool suite_has_program(const struct suite *s, uint32_t process)
{
    for (const struct suite_process *p = process_find(s, process); p; p = p->is_fork ? p->parent : NULL) {
        for (size_t i = 0; i < RESULTS_RUNNERS; i++) {
            if (p->harness[i].tests)
                return true;
        }
    }
    return false;
}

bool suite_is_test_fork(const struct suite *s, uint32_t process)
{
    const struct suite_process *p = process_find(s, process);
    return p && p->is_fork && p->parent && p->parent->harness[BY_MUNIT].tests;
}

bool suite_test_is_inside(const struct suite_test *inner, const struct suite_test *outer)
{
    while (inner && inner != outer)
        inner = inner->outer;
    return inner != NULL;
}

bool suite_test_precedes(const struct suite_test *earlier, const struct suite_test *later)
{
    if (earlier->end.event == SUITE_NO_END)
        return false;
    return earlier->runner == later->runner ? earlier->end.event <= later->begin.event
                                            : earlier->end.time <= later->begin.time;
}

bool suite_test_is_red(const struct suite_test *t)
{
    return t->ending == TEST_FAILED || t->ending == TEST_STOPPED;
}

bool suite_test_is_unit(const struct suite_test *t)
{
    return !t->has_inner || (suite_test_is_red(t) && !t->has_failed_inner);
}
