#include "conclude/completion.h"

#include <stdlib.h>
#include <string.h>

#include "program/go.h"
#include "runner/output.h"
#include "store/redact.h"
#include "util/alloc.h"
#include "util/map.h"
#include "util/text.h"
#include "waits/go_tests.h"

const char *completion_doubt(enum completion completion)
{
    static const char *const doubts[COMPLETIONS] = {
        [COMPLETION_SKIPPED] = "the test was skipped",
        [COMPLETION_NOT_RUN] = "the test did not run; check its name and the command's patterns",
        [COMPLETION_CUT_OFF] = "the test's program exited with status 0 before the test had ended"};
    return doubts[completion];
}

/* `go test -c -o NAME` gives a test program any name. Only such a program has this function. */
static bool has_go_tests(const char *program)
{
    struct pclntab_function function;
    struct go_program *go = go_open(program, 0);
    const bool has = go && pclntab_lookup(&go->table, "testing.(*M).Run", &function);
    go_close(go);
    return has;
}

/* For each process, whether its program is a Go test; to be freed. A script may start one program thousands of times.
 */
static bool *go_tests_find(const struct run *run)
{
    bool *is_test = xcalloc(run->processes + 1, sizeof *is_test);
    struct map first = {0};
    for (size_t i = 0; i < run->processes; i++) {
        const struct store_process *p = &run->process[i];
        if (!p->exe)
            continue;
        const uint64_t key = map_text_key(p->exe);
        const bool *earlier = map_get(&first, key);
        is_test[i] = earlier ? *earlier : failure_is_go_test(p) || has_go_tests(p->exe);
        map_put(&first, key, &is_test[i]);
    }
    map_fini(&first);
    return is_test;
}

/* A test may start its own program again as a helper, which exits when its work is done. */
static bool is_outer_go_test(const struct run *run, const bool *is_test, const struct store_process *p)
{
    if (!is_test[p - run->process] || p->forked || !store_process_is_helper(p))
        return false;
    while ((p = store_process_find(run->process, (size_t)(p - run->process), p->parent))) {
        if (is_test[p - run->process])
            return false;
    }
    return true;
}

/* A TestMain may run the tests in a copy of its program. */
static bool has_copy(const struct run *run, const bool *is_test, const struct store_process *p)
{
    for (const struct store_process *q = p + 1; q < run->process + run->processes; q++) {
        if (is_test[q - run->process] && !is_outer_go_test(run, is_test, q))
            return true;
    }
    return false;
}

static bool needs_replay(const struct run *run, const bool *is_test, const struct completion_query *q,
                         const struct output_tests *output)
{
    size_t programs = 0;
    for (const struct store_process *p = run->process; p < run->process + run->processes; p++)
        programs += is_outer_go_test(run, is_test, p);
    const bool seeks_skips = q->skips == SKIPS_ALL || (q->skips == SKIPS_UNPRINTED && !output->is_go_verbose);
    return programs && (seeks_skips || output->go_verdicts < programs);
}

/* Examples and benchmarks are not seen, so a program without tests proves nothing unless a test is wanted. */
static enum completion go_completion(const struct conclusion *c, const struct run *run, const bool *is_test,
                                     const char *test, const struct output_tests *output)
{
    struct go_tests all = {0};
    for (size_t i = 0; i < run->processes; i++) {
        struct go_tests one;
        const struct store_process *p = &run->process[i];
        if (!is_outer_go_test(run, is_test, p))
            continue;
        const bool has_succeeded = c->failure.endings.status[i] == 0;
        if (!go_tests_replay(&one, run, p, test))
            return COMPLETION_ASSUMED;
        if (!one.has_begun_any && has_copy(run, is_test, p))
            return COMPLETION_ASSUMED;
        if (one.has_begun_any && !one.has_ended)
            return has_succeeded ? COMPLETION_CUT_OFF : COMPLETION_ASSUMED;
        if (!one.has_ended && p->number == c->failure.command.process)
            return COMPLETION_NOT_RUN;
        all.begun += one.begun;
        all.skipped += one.skipped;
    }
    if (*test && !all.begun)
        return COMPLETION_NOT_RUN;
    if (*test)
        return all.skipped ? COMPLETION_SKIPPED : COMPLETION_SEEN;
    if (all.begun > all.skipped)
        return COMPLETION_SEEN;
    return all.skipped && output->has_last_word ? COMPLETION_SKIPPED : COMPLETION_ASSUMED;
}

enum completion completion_read(const struct conclusion *c, const struct run *run, const struct completion_query *q)
{
    /* A workload reports its checks itself, a plan may end a run on purpose, and a redacted run has no output. */
    const bool has_exited = c->failure.command.end == FAILURE_END_EXIT;
    if (workload_is_present(&c->failure.workload) || !has_exited || !store_has(run->store, STORE_STREAMS))
        return COMPLETION_ASSUMED;

    const struct output_tests output = output_tests_read(run->store);
    if (output.ending == TEST_STOPPED)
        return COMPLETION_CUT_OFF;
    if (output.ending == TEST_SKIPPED)
        return COMPLETION_SKIPPED;
    if (output.ending == TEST_NOT_FOUND)
        return COMPLETION_NOT_RUN;

    const bool is_go_name = text_starts(q->test, "Test") && !text_is(q->test, "TestMain");
    bool *is_test = go_tests_find(run);
    enum completion completion = COMPLETION_ASSUMED;
    if (needs_replay(run, is_test, q, &output))
        completion = go_completion(c, run, is_test, is_go_name ? q->test : "", &output);
    free(is_test);
    return completion;
}
