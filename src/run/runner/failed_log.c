/* The failed tests among the results of a log. */
#include "runner/failed.h"

#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"

static size_t end_of(const struct result *t)
{
    return t->ended ? t->ended : SIZE_MAX;
}

static int by_beginning(const void *one, const void *other)
{
    const struct result *a = *(struct result *const *)one;
    const struct result *b = *(struct result *const *)other;
    return a->began == b->began ? strcmp(a->name, b->name) : a->began < b->began ? -1 : 1;
}

static int by_end(const void *one, const void *other)
{
    const size_t a = end_of(*(struct result *const *)one);
    const size_t b = end_of(*(struct result *const *)other);
    return a == b ? by_beginning(one, other) : a < b ? -1 : 1;
}

/* Whether this is a top-level test whose place in the order is known. */
static bool is_ordered(const struct results_program *p, const struct result *t)
{
    const bool is_top = p->runner == BY_PYTEST || (p->runner == BY_GO && !strchr(t->name, '/'));
    return is_top && t->began && t->ending != TEST_NOT_FOUND;
}

static void neighbors_add(struct failed_test *to, const struct result *t, struct result *const *top, size_t tops)
{
    struct map listed = {0};
    for (size_t i = 0; i < tops && top[i]->began <= end_of(t); i++) {
        const bool is_before = end_of(top[i]) < t->began;
        char *name = top[i]->suite ? xasprintf("%s::%s", top[i]->suite, top[i]->name) : xstrdup(top[i]->name);
        const uint64_t key = map_pair_key(map_text_key(name), is_before);
        if (top[i] != t && !map_get(&listed, key)) {
            map_put(&listed, key, top[i]);
            words_add(is_before ? &to->before : &to->beside, name);
        }
        free(name);
    }
    map_fini(&listed);
}

static struct failed_test *failure_add(struct failed_tests *f, const struct results_program *p, const struct result *t)
{
    struct failed_test *added = failed_add(f, t->suite ? t->suite : p->name, t->name);
    failed_output_set(f, added, &t->output, t->has_crashed ? &p->crash : NULL);
    added->shuffle = *p->shuffle ? xstrdup(p->shuffle) : NULL;
    return added;
}

/* Adds the failed tests in the order of their ends. If there is none and `needs_failure` is set, it adds the program.
 */
static void program_add(struct failed_tests *f, struct results_program *p, bool needs_failure)
{
    const size_t before = f->count;
    struct result **top = NULL;
    size_t tops = 0;
    for (size_t i = 0; i < p->tests; i++) {
        if (is_ordered(p, p->test[i]))
            *ARRAY_ADD(top, tops) = p->test[i];
    }
    if (tops)
        qsort((void *)top, tops, sizeof *top, by_beginning);
    if (p->tests)
        qsort((void *)p->test, p->tests, sizeof *p->test, by_end);

    for (size_t i = 0; i < p->tests; i++) {
        const struct result *t = p->test[i];
        if (t->ending != TEST_FAILED && !(t->ending == TEST_STOPPED && p->is_aborted))
            continue;
        struct failed_test *added = failure_add(f, p, t);
        if (is_ordered(p, t) && failed_may_list(f, tops))
            neighbors_add(added, t, top, tops);
    }
    if (needs_failure && f->count == before)
        failure_add(f, p, &(struct result){.name = "", .output = p->loose, .has_crashed = true});
    free((void *)top);
}

/* The summary of gotestsum names the tests of a package whose own lines name none. */
static void go_add(struct failed_tests *f, const struct results *all)
{
    struct results_program *summary = all->program[BY_GOTESTSUM];
    for (size_t i = 0; i < all->programs; i++) {
        struct results_program *p = all->program[i];
        if (p->runner == BY_GO)
            program_add(f, p, p->has_failed && !(p->has_run && summary->tests));
    }
    program_add(f, summary, false);
}

void failed_parse_go_run(struct failed_tests *f, const char *output)
{
    struct results all;
    results_parse(&all, output, strlen(output));
    for (size_t i = 0; i < all.programs; i++)
        all.program[i]->is_aborted |= !all.program[i]->has_ended;
    go_add(f, &all);
    for (size_t i = all.programs; i-- && !f->count;) {
        if (all.program[i]->runner == BY_GO)
            program_add(f, all.program[i], true);
    }
    results_fini(&all);
}

/* "No test failed" needs a report that was read to its end, and shows no sign of a failure. */
static bool success_check(const struct results *all, bool is_go, struct drd_error *e)
{
    if (!is_go && all->tally.shows & SHOWS_BUILD_FAILED)
        return error_set(e, DRD_EXIT_FATAL, "the build failed, but its log names no failed test; give the XML reports");
    if (!all->has_events && !(all->tally.shows & SHOWS_COMPLETE))
        return error_set(e, DRD_EXIT_FATAL,
                         "not a test report; expected the output of go test, gotestsum, pytest, cargo test, Maven or "
                         "Gradle, or JUnit XML");
    if (all->trouble)
        return error_set(e, DRD_EXIT_FATAL,
                         "line %zu shows a failure, but DRD cannot read which test failed; give the output of go test "
                         "-json, or JUnit XML",
                         all->trouble);
    for (size_t i = 0; i < all->programs; i++) {
        const struct results_program *p = all->program[i];
        if (p->is_cut_off && (!is_go || p->runner == BY_GO))
            return error_set(e, DRD_EXIT_FATAL, "the report is cut off before the end of %s%.200s, and has no failure",
                             *p->name ? "package " : "a package", p->name);
    }
    return true;
}

bool failed_parse_log(struct failed_tests *f, const char *text, size_t length, struct drd_error *e)
{
    const size_t before = f->count;
    struct results all;
    results_parse(&all, text, length);
    go_add(f, &all);

    /* Go does not capture what its tests print, which may look like the lines of another runner. */
    const bool is_go = f->count > before || all.has_events || (all.program[BY_GO]->has_ended && !all.trouble);
    for (size_t i = 0; !is_go && i < all.programs; i++)
        program_add(f, all.program[i], false);

    const bool is_damaged = all.damaged && !(all.tally.shows & (SHOWS_COMPLETE | SHOWS_FAILED));
    if (is_damaged)
        error_set(e, DRD_EXIT_FATAL, "line %zu is damaged or cut off; run the tests again for a new report",
                  all.damaged);
    const bool is_read = !is_damaged && (f->count > before || success_check(&all, is_go, e));
    results_fini(&all);
    return is_read;
}
