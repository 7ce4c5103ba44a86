#include "conclude/failed_tests.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "account/account.h"
#include "cause/safety.h"
#include "checks/test_checks.h"
#include "conclude/crash.h"
#include "conclude/quotation.h"
#include "conclude/subject.h"
#include "fingerprint/aliases.h"
#include "hang/leak.h"
#include "promise/promise.h"
#include "results/results.h"
#include "stall/stall.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"
#include "util/units.h"

#define STORED_OTHERS "other_fingerprints"
#define GO_PANICKED W_EXITCODE(2, 0)
#define GO_ROUNDING (SECOND / 200) /* Go prints durations in hundredths of a second. */

_Static_assert(FAILURE_ITEMS <= 64, "a bit for each item");

static const struct store_process *writer_of(const struct run *run, const struct failure_item *item)
{
    return store_process_find(run->process, run->processes, item->process);
}

/* A panic in a goroutine ends a Go test program, and names no test. */
static bool is_end_of_test_program(const struct conclusion *c, const struct run *run, const struct failure_item *item)
{
    const struct store_process *p = writer_of(run, item);
    if (!p || !failure_is_go_test(p) || item->kind == FAILURE_LOG || item->kind == FAILURE_LAST_LINE)
        return false;

    const bool has_panicked = item->kind == FAILURE_PANIC && c->failure.endings.status[p - run->process] == GO_PANICKED;
    for (const struct failure_item *earlier = c->failure.item; earlier < item; earlier++)
        if (earlier->process == item->process && (!has_panicked || earlier->kind == FAILURE_PANIC))
            return false;
    return true;
}

static bool is_test(const struct conclusion *c, const struct run *run, const struct failure_item *item)
{
    return *item->test || is_end_of_test_program(c, run, item);
}

static uint64_t event_time(const struct run *run, uint32_t process, uint64_t sequence)
{
    uint64_t time = 0;
    stream_time(run->store, process, sequence, &time, NULL);
    return time;
}

static bool is_same_message(const struct failure_item *a, const struct failure_item *b)
{
    return a && b && a->process == b->process && a->event == b->event && !strcmp(a->test, b->test);
}

/* ---- which test a violation or a crash has failed ---- */

/* The ns that a Go test took, if the event prints its report; otherwise negative. */
static double duration_of(const struct trace_event *event, const char *test, size_t length)
{
    const struct trace_bytes text = event->input[1];
    if (event->call != SYS_write || !text.data || !memmem(text.data, text.length, test, length))
        return -1;

    struct results all;
    char *name = xstrndup(test, length);
    results_parse(&all, (const char *)text.data, text.length);
    const struct result *failed = results_find(&all, name, TEST_FAILED);
    const double duration = failed ? failed->seconds * SECOND : -1;
    results_fini(&all);
    free(name);
    return duration;
}

/* When a Go test, or the parent of a subtest, began. 0: it has not ended, or that is not known. */
static uint64_t test_begin(const struct run *run, const struct failure_item *item)
{
    const struct store_process *p = writer_of(run, item);
    if (!p || !failure_is_go_test(p) || !*item->test)
        return 0;

    double own = -1;
    double whole = -1;
    struct trace_event event = {0};
    struct stream *st = stream_open(run->store, item->process, NULL);
    const bool is_open = st && stream_seek(st, item->event, NULL) == 1;
    while (is_open && whole < 0 && stream_next(st, &event, NULL) == 1) {
        own = own < 0 ? duration_of(&event, item->test, strlen(item->test)) : own;
        whole = duration_of(&event, item->test, strcspn(item->test, "/"));
    }
    stream_close(st);

    /* The duration of a parent leaves out its parallel subtests. */
    const bool is_known = own >= 0 && whole >= own && whole < (double)event.time;
    return is_known ? event.time - (uint64_t)whole : 0;
}

/* A violation or a crash. */
struct trouble {
    uint32_t process;
    uint64_t from, until; /* its first and last event; 0: not known */
    const char *test;     /* the Go test that made the cluster; NULL: not known */
    uint64_t excluded;    /* items that it has not failed, a bit each */
};

static uint64_t item_bit(const struct conclusion *c, const struct failure_item *item)
{
    for (size_t i = 0; i < c->failure.items; i++) {
        if (item == &c->failure.item[i])
            return UINT64_C(1) << i;
    }
    return 0;
}

static bool may_have_failed(const struct run *run, const struct trouble *t, const struct failure_item *item)
{
    const struct store_process *p = store_process_find(run->process, run->processes, t->process);
    const struct store_process *writer = writer_of(run, item);
    const bool are_go_tests = p && writer && failure_is_go_test(p) && failure_is_go_test(writer);
    if (are_go_tests && !text_is(p->exe, writer->exe))
        return false;
    if (are_go_tests && t->test && *item->test) {
        const size_t length = strcspn(t->test, "/");
        const bool may_be_cut = length + 1 >= RAFT_NODE_NAME;
        return !strncmp(t->test, item->test, length) && (may_be_cut || strcspn(item->test, "/") == length);
    }
    return !t->until || test_begin(run, item) <= t->until + GO_ROUNDING;
}

bool failed_test_may_use(const struct conclusion *c, const struct run *run, const struct failure_item *item,
                         size_t cluster, const struct step_at *last)
{
    const struct trouble activity = {
        .process = last->process, .until = last->time, .test = raft_cluster_test(&c->model->cluster[cluster])};
    return !test_checks_exclude(c->verdict.tests, cluster, item) && (!item || may_have_failed(run, &activity, item));
}

/* The first test that failed after the trouble. A test in its process is preferred, since programs run side by side. */
static const struct failure_item *test_after(const struct conclusion *c, const struct run *run, const struct trouble *t)
{
    const struct failure_item *best = NULL;
    uint64_t best_time = 0;
    for (const struct failure_item *item = c->failure.item; item < c->failure.item + c->failure.items; item++) {
        const bool is_of_suite = item == c->failure.item && test_checks_find(c->verdict.tests, item);
        if (!(is_test(c, run, item) || is_of_suite) || t->excluded & item_bit(c, item))
            continue;
        /* A test that hung has only the event of its start. */
        const uint64_t reported = *item->message ? event_time(run, item->process, item->event) : UINT64_MAX;
        if (reported < t->from || !may_have_failed(run, t, item))
            continue;

        const int nearer = best ? (item->process == t->process) - (best->process == t->process) : 1;
        if (nearer > 0 || (!nearer && reported < best_time)) {
            best = item;
            best_time = reported;
        }
    }
    return best;
}

static const struct failure_item *test_of_finding(const struct conclusion *c, const struct run *run,
                                                  const struct raft_finding *f, uint64_t excluded)
{
    const struct raft_witness *first = verdict_first(f);
    if (!first)
        return NULL;

    struct trouble t = {.process = first->process,
                        .from = event_time(run, first->process, first->sequence),
                        .test = raft_cluster_test(&c->model->cluster[f->cluster]),
                        .excluded = excluded};
    for (const struct failure_item *item = c->failure.item; item < c->failure.item + c->failure.items; item++)
        t.excluded |= test_checks_exclude(c->verdict.tests, f->cluster, item) ? item_bit(c, item) : 0;
    for (const struct raft_side *side = f->side; side < f->side + f->sides; side++) {
        const uint64_t time = side->witnesses ? event_time(run, side->witness->process, side->witness->sequence) : 0;
        t.until = MAX(t.until, time);
    }
    return test_after(c, run, &t);
}

static const struct failure_item *test_of_violation(const struct conclusion *c, const struct run *run)
{
    const struct verdict *v = &c->verdict;
    return test_of_finding(c, run, v->finding, v->is_after_failure ? item_bit(c, c->failure.item) : 0);
}

static bool is_step(const struct conclusion *c, const struct failure_item *item)
{
    for (size_t i = 0; i < c->failure.steps; i++) {
        if (is_same_message(&c->failure.step[i].item, item))
            return true;
    }
    return false;
}

/* The test that failed because of what the conclusion found. NULL if there is none. */
static const struct failure_item *test_explained(const struct conclusion *c, const struct run *run)
{
    const struct verdict *v = &c->verdict;
    if (v->status == VERDICT_VIOLATED && v->finding && verdict_first(v->finding))
        return test_of_violation(c, run);
    if (c->item && *c->item->test) /* A test that has ended does not keep a simulation from ending. */
        return *c->world_end && c->kind == CONCLUSION_HANG && test_begin(run, c->item) ? NULL : c->item;
    if (is_step(c, c->item))
        return NULL;

    const struct store_process *p = c->item ? writer_of(run, c->item) : c->crashed;
    struct trouble t = {.process = p ? p->number : 0};
    if (c->item && (c->crashed || c->item->kind == FAILURE_PANIC))
        t.from = event_time(run, c->item->process, c->item->event);
    const struct failure_item *test = test_after(c, run, &t);
    const bool is_other_program = test && p && failure_is_go_test(p) && test->process != p->number;
    return is_other_program ? NULL : test;
}

/* ---- the list ---- */

/* The last place says that the list is full, so that no failure is dropped in silence. */
static void unlisted_add(struct verdict *v)
{
    struct failed_test unlisted = {0};
    fingerprint_make("more tests failed than DRD lists", "CHECK", &unlisted.fingerprint);
    if (v->others <= FAILURE_ITEMS)
        *ARRAY_ADD(v->other, v->others) = unlisted;
}

static bool other_add(struct verdict *v, const struct failed_test *test)
{
    if (!strcmp(test->fingerprint.value, v->fingerprint.value))
        return false;
    for (size_t i = 0; i < v->others; i++)
        if (!strcmp(test->fingerprint.value, v->other[i].fingerprint.value))
            return false;
    if (v->others >= FAILURE_ITEMS) {
        unlisted_add(v);
        return false;
    }
    *ARRAY_ADD(v->other, v->others) = *test;
    return true;
}

static struct failed_test test_make(const struct conclusion *c, const struct run *run, const struct failure_item *item)
{
    struct failed_test test = {.item = item};
    fingerprint_test(c, run, item, &test.fingerprint, test.aliases, test.weak_aliases);
    conclusion_name_event(run, item->process, item->event, test.event, sizeof test.event);
    return test;
}

static void test_add(struct conclusion *c, const struct run *run, const struct failure_item *item)
{
    const struct failed_test test = test_make(c, run, item);
    other_add(&c->verdict, &test);
}

static void violation_add(struct conclusion *c, const struct verdict *v, const struct failure_item *item)
{
    struct failed_test other = {.item = item};
    struct verdict_fingerprint alias;
    struct raft_witness at;
    fingerprint_raft(v, &other.fingerprint);
    if (fingerprint_raft_alias(v, &alias))
        fingerprint_aliases_join(&other.fingerprint, other.aliases, &alias, "");
    if (verdict_stop(v, &at))
        verdict_event(v, &at, other.event, sizeof other.event);
    if (other_add(&c->verdict, &other))
        c->verdict.other[c->verdict.others - 1].violation = xmemdup(v, sizeof *v);
}

/* False: the first violation of the cluster has another grade, or there is none. */
static bool cluster_violation_make(struct verdict *out, const struct conclusion *c, const struct run *run,
                                   size_t cluster, enum raft_grade grade)
{
    const struct raft_finding *f = raft_cluster_finding(c->model, cluster);
    if (!f || raft_finding_grade(c->model, f) != grade)
        return false;
    verdict_of_finding(out, &c->verdict, f, run->store);
    return true;
}

/* A possible violation explains no test. It is listed, so that a known failure does not hide it. */
static void possible_violations_add(struct conclusion *c, const struct run *run)
{
    struct verdict *v = xmalloc(sizeof *v);
    for (size_t i = 0; i < c->model->clusters; i++) {
        if (cluster_violation_make(v, c, run, i, GRADE_POSSIBLE))
            violation_add(c, v, NULL);
    }
    free(v);
}

/* Clusters that run at the same time may be the Raft groups of one test. Only one of them stands for a test then. */
static bool may_share_test(const struct conclusion *c, size_t cluster)
{
    const struct raft_model *m = c->model;
    for (const struct raft_finding *f = m->finding; f < m->finding + m->findings; f++) {
        const bool is_earlier = f->cluster < cluster || f == c->verdict.finding;
        if (!is_earlier || MAX(f->cluster, cluster) >= c->progress.clusters)
            continue;
        const struct progress_cluster *a = &c->progress.cluster[f->cluster];
        const struct progress_cluster *b = &c->progress.cluster[cluster];
        if (a->first < b->last && b->first < a->last)
            return true;
    }
    return false;
}

/* Makes `v` the violation of another cluster than the conclusion's, and adds the test that it failed to `explained`.
 * That test may be NULL. False: the cluster has no such violation. */
static bool other_violation_read(struct verdict *v, const struct failure_item **test, const struct conclusion *c,
                                 const struct run *run, size_t cluster, uint64_t *explained)
{
    if (cluster == c->verdict.finding->cluster || !cluster_violation_make(v, c, run, cluster, GRADE_SEEN))
        return false;
    const struct failure_item *item = test_of_finding(c, run, v->finding, *explained);
    const bool is_known =
        text_starts(c->model->cluster[cluster].id, "Test") || test_checks_find(c->verdict.tests, item);
    const bool is_in_doubt = item && !is_known && may_share_test(c, cluster) && !test_begin(run, item);
    *test = is_in_doubt ? NULL : item;
    *explained |= item_bit(c, *test);
    return true;
}

static bool is_of_violation(const struct conclusion *c)
{
    return c->kind == CONCLUSION_VIOLATION && c->verdict.finding;
}

static bool do_tests_count(const struct conclusion *c)
{
    return conclusion_is_red(c) && !c->verdict.has_inside_faults;
}

static void violations_add(struct conclusion *c, const struct run *run, uint64_t *explained)
{
    const struct failure_item *test;
    struct verdict *v = xmalloc(sizeof *v);
    for (size_t i = 0; is_of_violation(c) && i < c->model->clusters; i++) {
        if (other_violation_read(v, &test, c, run, i, explained))
            violation_add(c, v, test);
    }
    free(v);
}

/* A failed test of a suite with a violation says more than an earlier one without. */
void failed_tests_choose_violation(struct conclusion *c, const struct run *run)
{
    if (!is_of_violation(c) || !do_tests_count(c))
        return;

    uint64_t explained = item_bit(c, test_of_violation(c, run));
    const struct failure_item *test, *subject = NULL;
    struct verdict *v = xmalloc(sizeof *v);
    for (size_t i = 0; i < c->model->clusters; i++) {
        if (!other_violation_read(v, &test, c, run, i, &explained) || !test)
            continue;
        const bool is_first = test == c->failure.item;
        if (is_first ? subject_precedes(c, run, v) : subject || !test_checks_find(c->verdict.tests, test))
            continue;
        free(c->verdict.other_violation);
        c->verdict.other_violation = xmemdup(v, sizeof *v);
        subject = test;
    }
    free(v);
    if (subject && subject != c->failure.item)
        c->item = subject;
}

/* A broken promise and a violation are two failures. But a workload's lost write stands for a violation, which the same
 * fault has usually caused. A service has the link checked, by promise_rename. */
static void promise_separate(struct conclusion *c, const struct run *run)
{
    struct verdict *v = &c->verdict;
    const struct promise *p = v->promise;
    if (!p || !v->finding || (*p->line->data && !v->is_service))
        return;

    if (p->apart.algorithm) {
        struct failed_test other = {.item = c->item, .promise = p->line, .fingerprint = p->apart};
        text_copy(p->event, other.event, sizeof other.event);
        other_add(v, &other);
    }
    struct verdict *violation = xmalloc(sizeof *violation);
    for (size_t i = 0; i < c->model->clusters; i++) {
        if (cluster_violation_make(violation, c, run, i, GRADE_SEEN))
            violation_add(c, violation, NULL);
    }
    free(violation);
}

static void unreadable_add(struct conclusion *c, const struct run *run)
{
    const struct workload_log *log = &c->failure.workload;
    for (size_t i = 0; c->verdict.is_service && log->broken && i < log->events; i++) {
        const struct workload_event *e = &log->event[i];
        if (e->line.verb != WORKLOAD_FAILED || !text_is(e->line.name, WORKLOAD_READABLE))
            continue;
        struct failed_test other = {.promise = &e->line};
        promise_fingerprint(&(struct promise){.line = &e->line}, &other.fingerprint);
        conclusion_name_event(run, e->process, e->sequence, other.event, sizeof other.event);
        other_add(&c->verdict, &other);
    }
}

/* munit aborts the child of a test at its first failed check, so the failed test stands for that abort. */
static bool has_aborted_at_check(const struct conclusion *c, const struct run *run, const struct store_process *p)
{
    const int status = c->failure.endings.status[p - run->process];
    if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGABRT)
        return false;
    for (const struct failure_item *item = c->failure.item; item < c->failure.item + c->failure.items; item++) {
        if (item->process == p->number && item->kind == FAILURE_ASSERTION && item->is_in_test_fork)
            return true;
    }
    return false;
}

static void crashes_add(struct conclusion *c, const struct run *run)
{
    struct failed_test other;
    const struct crashes all = crash_others(c, run);
    for (size_t i = 0; i < all.count; i++) {
        if (do_tests_count(c) && has_aborted_at_check(c, run, all.process[i]))
            continue;
        if (crash_name(c, run, all.process[i], &other))
            other_add(&c->verdict, &other);
    }
}

/* Whether a step is in the list already, as a test program that panicked or leaked. */
static bool is_listed(const struct conclusion *c, const struct failure_item *step)
{
    const struct verdict *v = &c->verdict;
    for (const struct failed_test *t = v->other; t < v->other + v->others; t++) {
        if (!t->step && t->item && !*t->item->test && t->item->process == step->process)
            return true;
    }
    const bool is_first = c->item && !*c->item->test && c->item->process == step->process;
    return is_first || (c->crashed && c->crashed->number == step->process);
}

static void steps_add(struct conclusion *c, const struct run *run)
{
    const struct failure *f = &c->failure;
    for (const struct failure_step *step = f->step; step < f->step + f->steps; step++) {
        const bool is_end = f->is_ended_after_tests && step + 1 == f->step + f->steps;
        if (is_listed(c, &step->item) || (is_end && (c->kind == CONCLUSION_HANG || c->verdict.exhaustion)))
            continue;

        struct failed_test other = test_make(c, run, &step->item);
        other.step = step;
        /* Earlier releases named a timeout after the first test that had failed. */
        struct verdict_fingerprint alias;
        for (const char *rest = c->aliases; is_end && fingerprint_take(&rest, &alias);) {
            if (text_ends(alias.value, "-HANG"))
                fingerprint_aliases_join(&other.fingerprint, other.aliases, &alias, "");
        }
        other_add(&c->verdict, &other);
    }
}

/* A violation inside a test program that passed is not why the command failed. */
static bool has_violation_passed(const struct conclusion *c, const struct run *run)
{
    const struct raft_witness *w = c->verdict.finding ? verdict_first(c->verdict.finding) : NULL;
    const struct store_process *p = w ? store_process_find(run->process, run->processes, w->process) : NULL;
    return p && failure_is_go_test(p) && store_process_is_helper(p) && !c->failure.endings.status[p - run->process];
}

bool failed_tests_exclude_violation(const struct conclusion *c, const struct run *run)
{
    const struct verdict *v = &c->verdict;
    if (!verdict_first(v->finding) || test_of_violation(c, run))
        return false;
    const bool has_failed_test = c->failure.items && is_test(c, run, c->failure.item);
    const bool has_test_passed = test_checks_exclude(v->tests, v->finding->cluster, NULL);
    return has_failed_test || has_test_passed || v->is_after_failure || has_violation_passed(c, run);
}

static void others_restore(struct verdict *v, struct store *s)
{
    char *text = store_fact_text(s, STORED_OTHERS);
    char *rest = text;
    for (const char *line; (line = strsep(&rest, "\n"));) {
        struct failed_test test = {.fingerprint.text = "a test that failed before the run was redacted"};
        if (!fingerprint_take(&line, &test.fingerprint))
            continue;
        fingerprint_aliases_join(&test.fingerprint, test.aliases, &test.fingerprint, line);
        text_copy(fingerprint_weak_names(line), test.weak_aliases, sizeof test.weak_aliases);
        other_add(v, &test);
    }
    free(text);
}

static void tests_add(struct conclusion *c, const struct run *run, uint64_t explained)
{
    const bool is_first_apart = c->verdict.finding && (c->verdict.is_after_failure || has_violation_passed(c, run));
    for (const struct failure_item *item = c->failure.item; item < c->failure.item + c->failure.items; item++) {
        if (explained & item_bit(c, item))
            continue;
        const bool is_same_program = c->item && !*c->item->test && !*item->test && item->process == c->item->process;
        const bool is_other_test = item != c->item && !is_same_program && is_test(c, run, item);
        if (is_other_test || (item == c->failure.item && is_first_apart))
            test_add(c, run, item);
    }
    for (size_t i = 0; i < c->failure.leaks; i++) {
        const struct failure_leak *leak = &c->failure.leak[i];
        const bool is_other_program = !c->item || c->item->process != leak->item.process;
        if (is_other_program && leak_ends_program(c, run, leak) && failure_is_go_test(writer_of(run, &leak->item)))
            test_add(c, run, &leak->item);
    }
}

/* A stall or a node's crash stands for all errors of the test that it has failed. */
static void further_errors_add(struct conclusion *c, const struct run *run, uint64_t explained)
{
    const uint64_t covered = stalls_failure(c->verdict.stalls) ? explained : explained & ~item_bit(c, c->item);
    for (size_t i = 0; i < c->failure.furthers; i++) {
        const struct failure_item *error = &c->failure.further[i];
        if (covered & item_bit(c, failure_first_of_test(&c->failure, error)))
            continue;
        if (c->kind == CONCLUSION_VIOLATION && message_quotes_violation(error->message, c->model))
            continue;
        struct failed_test other = test_make(c, run, error);
        other.is_further = true;
        if (!strstr(other.aliases, c->verdict.fingerprint.value)) /* The run's name may include a broken rule. */
            other_add(&c->verdict, &other);
    }
}

static bool has_crash_listed(const struct verdict *v)
{
    for (const struct failed_test *t = v->other; t < v->other + v->others; t++) {
        if (*t->crash)
            return true;
    }
    return false;
}

static void follower_add(struct conclusion *c, const struct run *run, const struct failure_item *item)
{
    if (item && message_quotes_violation(item->message, c->model))
        return;
    struct failed_test test = test_make(
        c, run,
        item ?: &(struct failure_item){.process = c->failure.command.process, .event = c->failure.command.event});
    test.item = item;
    test.may_follow = true;
    other_add(&c->verdict, &test);
}

/* A violation came before these tests failed. That order is no link, because a passing run may have the violation too.
 * So they keep the fingerprints that they would have without it. A node's crash stands for a failed script. */
static void followers_add(struct conclusion *c, const struct run *run, uint64_t tests)
{
    bool has_test = false;
    for (const struct failure_item *item = c->failure.item; item < c->failure.item + c->failure.items; item++) {
        has_test |= is_test(c, run, item);
        if (tests & item_bit(c, item) || (item == c->item && is_test(c, run, item)))
            follower_add(c, run, item);
    }
    if (!has_test && !has_crash_listed(&c->verdict))
        follower_add(c, run, c->failure.items ? c->failure.item : NULL);
}

/* `test` is the test that the conclusion explains, or NULL. */
static void command_failures_add(struct conclusion *c, const struct run *run, const struct failure_item *test,
                                 uint64_t explained)
{
    const bool is_named_by_cluster = c->kind == CONCLUSION_VIOLATION && is_step(c, c->item);
    if (c->item && (*c->item->test || is_named_by_cluster))
        c->item = test;
    tests_add(c, run, explained);
    if (is_of_violation(c))
        followers_add(c, run, explained);
    further_errors_add(c, run, is_of_violation(c) ? 0 : explained);
    if (!workload_is_present(&c->failure.workload))
        steps_add(c, run);
    if (c->failure.items == FAILURE_ITEMS && c->failure.more)
        unlisted_add(&c->verdict);
}

void failed_tests_conclude(struct conclusion *c, const struct run *run)
{
    if (store_fact(run->store, STORED_OTHERS, NULL, 0)) {
        possible_violations_add(c, run); /* The stored names have no grade. */
        others_restore(&c->verdict, run->store);
        return;
    }

    const struct failure_item *test = do_tests_count(c) ? test_explained(c, run) : NULL;
    uint64_t explained = item_bit(c, test);
    violations_add(c, run, &explained);
    promise_separate(c, run);
    unreadable_add(c, run);
    crashes_add(c, run);
    if (do_tests_count(c))
        command_failures_add(c, run, test, explained);
    possible_violations_add(c, run);
    if (do_tests_count(c))
        failed_tests_separate(c);
}

void failed_tests_add_cut_off(struct verdict *v)
{
    struct failed_test cut_off = {.is_cut_off = true};
    fingerprint_make("the test's program exited before the test had ended", "CHECK", &cut_off.fingerprint);
    other_add(v, &cut_off);
}

/* ---- names ---- */

static bool is_name_of_other(const struct conclusion *c, const struct verdict_fingerprint *name)
{
    const struct verdict *v = &c->verdict;
    for (const struct failed_test *t = v->other; t < v->other + v->others; t++) {
        /* The first version of the algorithm gave all timeouts of a command one name. */
        const bool may_be_shared = !v->finding && text_ends(name->value, "-HANG");
        if (text_is(t->fingerprint.value, name->value) || (strstr(t->aliases, name->value) && !may_be_shared))
            return true;
    }
    return false;
}

void failed_tests_separate(struct conclusion *c)
{
    char all[FINGERPRINT_ALIASES];
    text_copy(c->aliases, all, sizeof all);
    *c->aliases = '\0';
    struct verdict_fingerprint alias;
    for (const char *rest = all; fingerprint_take(&rest, &alias);) {
        if (!is_name_of_other(c, &alias))
            fingerprint_alias_add(c, &alias);
    }
}

/* A release that could not read a runtime's report used a part of it, or a line that every such crash prints. */
static bool was_vaguer(const struct conclusion *c, const struct verdict_fingerprint *own,
                       const struct verdict_fingerprint *old)
{
    return c->failure.has_changed_words && !c->verdict.finding && !text_is(own->value, old->value);
}

/* Earlier releases knew only the parameters of a munit test, and may have taken munit's copy of its message. */
static bool has_longer_name(const struct failure_item *own, const struct failure_item *old)
{
    return own && old && *old->test && strstr(own->test, old->test) && own->line == old->line &&
           text_is(own->message, old->message);
}

void failed_tests_alias(struct conclusion *c, const struct conclusion *old)
{
    struct verdict *v = &c->verdict;
    const struct verdict *was = &old->verdict;
    fingerprint_aliases_join(&v->fingerprint, c->aliases, &was->fingerprint, old->aliases);
    if (was_vaguer(c, &v->fingerprint, &was->fingerprint))
        fingerprint_aliases_join(&v->fingerprint, c->weak_aliases, &was->fingerprint, old->aliases);
    for (struct failed_test *t = v->other; t < v->other + v->others; t++) {
        for (const struct failed_test *o = was->other; o < was->other + was->others; o++) {
            const bool is_same_crash = *t->crash && text_is(t->event, o->event);
            const bool is_same = is_same_message(t->item, o->item) || has_longer_name(t->item, o->item);
            if (!is_same_crash && (!is_same || t->is_further))
                continue;
            fingerprint_aliases_join(&t->fingerprint, t->aliases, &o->fingerprint, o->aliases);
            if (was_vaguer(c, &t->fingerprint, &o->fingerprint))
                fingerprint_aliases_join(&t->fingerprint, t->weak_aliases, &o->fingerprint, o->aliases);
        }
    }
    failed_tests_separate(c);
}

bool failed_test_is_told(const struct verdict *v, const struct failed_test *t)
{
    return t->may_follow && (!t->item || t->item == v->account->item);
}

char *failed_test_text(const struct failed_test *t)
{
    char text[1100];
    if (t->violation)
        return verdict_headline_text(t->violation, t->violation->finding);
    if (t->promise && !t->item)
        return xstrdup(t->promise->text);
    if (!t->item)
        return xstrdup(*t->crash ? t->crash : t->fingerprint.text);

    account_item(t->item, text, sizeof text);
    if (!t->step)
        return xstrdup(text);
    const char *what = t->step->is_after_tests ? "the command failed after its tests" : "another step failed";
    return *t->item->message ? xasprintf("%s: %s", what, text) : xasprintf("%s, without a message", what);
}

static size_t names_write(const struct verdict_fingerprint *f, const char *aliases, const char *weak, char *out)
{
    const int length = snprintf(out, FINGERPRINT_NAMES, "%d:%s%s%s%s%s\n", f->algorithm % 100, f->value,
                                *aliases ? " " : "", aliases, *weak ? FINGERPRINT_WEAK : "", weak);
    return (size_t)length;
}

void failed_tests_names(const struct conclusion *c, char out[FAILED_TESTS_NAMES])
{
    const struct verdict *v = &c->verdict;
    *out = '\0';
    if (!v->fingerprint.algorithm)
        return;

    size_t used = names_write(&v->fingerprint, c->aliases, c->weak_aliases, out);
    for (size_t i = 0; i < v->others; i++)
        used += names_write(&v->other[i].fingerprint, v->other[i].aliases, v->other[i].weak_aliases, out + used);
}

bool failed_tests_store(struct store *redacted, const char *names, struct drd_error *e)
{
    const size_t length = strcspn(names, "\n");
    if (!length)
        return true;

    char *first = xstrndup(names, length);
    const char *others = names + length + 1;
    const bool is_stored =
        fingerprint_store(redacted, first, e) && (!*others || store_fact_set(redacted, STORED_OTHERS, others, e));
    free(first);
    return is_stored;
}
