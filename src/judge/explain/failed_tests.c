#include "explain/failed_tests.h"

#include <stdlib.h>
#include <string.h>

#include "explain/leak.h"
#include "util/alloc.h"
#include "util/text.h"

#define STORED_OTHERS "other_fingerprints"

static const struct store_process *writer_of(const struct conclusion_run *run, const struct failure_item *item)
{
    return store_process_find(run->process, run->processes, item->process);
}

/* A panic in a goroutine ends a Go test program, and names no test. */
static bool is_end_of_test_program(const struct conclusion *c, const struct conclusion_run *run,
                                   const struct failure_item *item)
{
    const struct store_process *p = writer_of(run, item);
    if (!p || !failure_is_go_test(p) || item->kind == FAILURE_LOG || item->kind == FAILURE_LAST_LINE)
        return false;

    for (const struct failure_item *earlier = c->failure.item; earlier < item; earlier++)
        if (earlier->process == item->process)
            return false;
    return true;
}

static bool is_test(const struct conclusion *c, const struct conclusion_run *run, const struct failure_item *item)
{
    return *item->test || is_end_of_test_program(c, run, item);
}

static uint64_t event_time(const struct conclusion_run *run, uint32_t process, uint64_t sequence)
{
    uint64_t time = 0;
    stream_time(run->store, process, sequence, &time, NULL);
    return time;
}

/* The first test that failed at `time` or later. A test in `process` is preferred, since programs run side by side. */
static const struct failure_item *test_after(const struct conclusion *c, const struct conclusion_run *run,
                                             uint32_t process, uint64_t time)
{
    const struct failure_item *best = NULL;
    uint64_t best_time = 0;
    for (const struct failure_item *item = c->failure.item; item < c->failure.item + c->failure.items; item++) {
        if (!is_test(c, run, item))
            continue;
        /* A test that hung has only the event of its start. */
        const uint64_t reported = *item->message ? event_time(run, item->process, item->event) : UINT64_MAX;
        if (reported < time || (item == c->failure.item && c->verdict.finding && c->verdict.is_after_failure))
            continue;

        const int nearer = best ? (item->process == process) - (best->process == process) : 1;
        if (nearer > 0 || (!nearer && reported < best_time)) {
            best = item;
            best_time = reported;
        }
    }
    return best;
}

/* The test that failed because of what the conclusion found. NULL if there is none. */
static const struct failure_item *test_explained(const struct conclusion *c, const struct conclusion_run *run)
{
    const struct raft_witness *violation = c->verdict.finding ? verdict_first(c->verdict.finding) : NULL;
    if (violation)
        return test_after(c, run, violation->process, event_time(run, violation->process, violation->sequence));
    if (c->item && *c->item->test)
        return c->item;

    const struct store_process *p = c->item ? writer_of(run, c->item) : c->crashed;
    const struct failure_item *test = test_after(c, run, p ? p->number : 0, 0);
    const bool is_other_program = test && p && failure_is_go_test(p) && test->process != p->number;
    return is_other_program ? NULL : test;
}

static void other_add(struct verdict *v, const struct failed_test *test)
{
    if (!strcmp(test->fingerprint.value, v->fingerprint.value))
        return;
    for (size_t i = 0; i < v->others; i++)
        if (!strcmp(test->fingerprint.value, v->other[i].fingerprint.value))
            return;
    if (v->others <= FAILURE_ITEMS)
        *ARRAY_ADD(v->other, v->others) = *test;
}

static void test_add(struct conclusion *c, const struct conclusion_run *run, const struct failure_item *item)
{
    struct failed_test test = {.item = item};
    fingerprint_test(c, run, item, &test.fingerprint, test.aliases);
    account_name_event(run, item->process, item->event, test.event, sizeof test.event);
    other_add(&c->verdict, &test);
}

static void others_restore(struct verdict *v, struct store *s)
{
    char *text = store_fact_text(s, STORED_OTHERS);
    char *rest = text;
    for (const char *line; (line = strsep(&rest, "\n"));) {
        struct failed_test test = {.fingerprint.text = "a test that failed before the run was redacted"};
        if (!fingerprint_take(&line, &test.fingerprint))
            continue;
        text_copy(line + strspn(line, " "), test.aliases, sizeof test.aliases);
        other_add(v, &test);
    }
    free(text);
}

void failed_tests_conclude(struct conclusion *c, const struct conclusion_run *run)
{
    if (!conclusion_is_red(c))
        return;
    if (store_fact(run->store, STORED_OTHERS, NULL, 0)) {
        others_restore(&c->verdict, run->store);
        return;
    }

    const struct failure_item *explained = test_explained(c, run);
    if (c->verdict.finding && c->item && *c->item->test)
        c->item = explained;
    for (const struct failure_item *item = c->failure.item; item < c->failure.item + c->failure.items; item++) {
        const bool is_same_program = c->item && !*item->test && item->process == c->item->process;
        const bool is_before_finding = item == c->failure.item && c->verdict.finding && c->verdict.is_after_failure;
        if (is_before_finding || (item != explained && item != c->item && !is_same_program && is_test(c, run, item)))
            test_add(c, run, item);
    }
    for (size_t i = 0; i < c->failure.leaks; i++) {
        const struct failure_leak *leak = &c->failure.leak[i];
        const bool is_other_program = !c->item || c->item->process != leak->item.process;
        if (is_other_program && leak_ends_program(c, run, leak) && failure_is_go_test(writer_of(run, &leak->item)))
            test_add(c, run, &leak->item);
    }

    if (c->failure.items == FAILURE_ITEMS && c->failure.more) {
        struct failed_test unlisted = {0};
        fingerprint_make("more tests failed than DRD lists", "CHECK", &unlisted.fingerprint);
        other_add(&c->verdict, &unlisted);
    }
}

static bool is_same_message(const struct failure_item *a, const struct failure_item *b)
{
    return a && b && a->process == b->process && a->event == b->event && !strcmp(a->test, b->test);
}

void failed_tests_alias(struct conclusion *c, const struct conclusion *old)
{
    struct verdict *v = &c->verdict;
    const struct verdict *was = &old->verdict;
    fingerprint_aliases_join(&v->fingerprint, c->aliases, &was->fingerprint, old->aliases);
    for (struct failed_test *t = v->other; t < v->other + v->others; t++)
        for (const struct failed_test *o = was->other; o < was->other + was->others; o++)
            if (is_same_message(t->item, o->item))
                fingerprint_aliases_join(&t->fingerprint, t->aliases, &o->fingerprint, o->aliases);
}

static size_t names_write(const struct verdict_fingerprint *f, const char *aliases, char *out)
{
    const int length =
        snprintf(out, FINGERPRINT_NAMES, "%d:%s%s%s\n", f->algorithm % 100, f->value, *aliases ? " " : "", aliases);
    return (size_t)length;
}

void failed_tests_names(const struct conclusion *c, char out[FAILED_TESTS_NAMES])
{
    const struct verdict *v = &c->verdict;
    *out = '\0';
    if (!v->fingerprint.algorithm)
        return;

    size_t used = names_write(&v->fingerprint, c->aliases, out);
    for (size_t i = 0; i < v->others; i++)
        used += names_write(&v->other[i].fingerprint, v->other[i].aliases, out + used);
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
