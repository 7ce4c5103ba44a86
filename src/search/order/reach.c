/* The first run that shows the failure: after the candidates as CI ran them, and then in variations. */
#include "order/inquiry.h"

#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"
#include "util/text.h"

#define SAMPLE 16 /* The nearest candidates run first, to show how long a test takes. */
#define SEQUENTIAL_RUNS 60
#define PARALLEL_RUNS 1000
#define PARALLEL_MOST 64

struct reach {
    struct inquiry *inquiry;
    struct set candidates;
    struct set beside;   /* those that may run at the same time as the subject */
    bool is_told;        /* The report lists the candidates. */
    bool is_shuffled;    /* in an order that the plan's seed does not repeat */
    bool is_repeated;    /* CI ran the subject more than once in one process. */
    bool has_run_all;    /* in one process */
    double all_seconds;  /* of that run */
    uint64_t randomness; /* fixed, so that a search can be repeated */
};

static double seconds_share(const struct reach *r, double share)
{
    return larger(share * (double)r->inquiry->options->seconds, 4 * r->inquiry->alone_seconds);
}

/* ---- the candidates ---- */

static size_t reported_find(const struct inquiry *q, const char *name)
{
    char *whole = xasprintf("%s::%s", runner_test_report(q->test)->suite, name);
    size_t test = group_find(q->group, name);
    test = test == GROUP_NONE ? group_find(q->group, whole) : test;
    free(whole);
    return test;
}

static void reported_add(struct reach *r, const struct words *names, bool *is_added)
{
    for (size_t i = 0; i < names->count; i++) {
        const size_t test = reported_find(r->inquiry, names->word[i]);
        r->is_repeated = r->is_repeated || (test == r->inquiry->plan.subject && r->inquiry->test->is_go);
        if (test == GROUP_NONE || is_added[test])
            continue;
        is_added[test] = true;
        set_add(&r->candidates, test);
    }
}

static void candidates_choose(struct reach *r)
{
    struct inquiry *q = r->inquiry;
    const struct failed_test *report = runner_test_report(q->test);
    const char *count = words_value(q->group->command.word, "-test.count");
    const char *shuffle = words_value(q->group->command.word, "-test.shuffle");
    bool *is_added = xcalloc(q->group->count, sizeof *is_added);
    is_added[q->plan.subject] = true;
    r->is_repeated = count && strtol(count, NULL, 10) > 1;
    r->is_shuffled = shuffle && !strcmp(shuffle, "on");
    if (shuffle && !r->is_shuffled && strcmp(shuffle, "off") != 0)
        text_copy(shuffle, q->plan.seed, sizeof q->plan.seed);
    if (report && report->shuffle) {
        text_copy(report->shuffle, q->plan.seed, sizeof q->plan.seed);
        r->is_shuffled = false;
    }
    /* The order in a report on Rust's tests is that in which they ended. */
    if (report && q->group->kind != &group_cargo) {
        reported_add(r, &report->before, is_added);
        reported_add(r, &report->beside, is_added);
    }

    r->is_told = r->candidates.count > 0;
    const bool may_follow = q->is_parallel || r->is_shuffled || *q->plan.seed || q->group->has_seed_option;
    const size_t end = may_follow || r->is_repeated ? q->group->count : q->plan.subject;
    for (size_t i = 0; (!r->is_told || r->is_repeated) && i < end; i++)
        if (!is_added[i])
            set_add(&r->candidates, i);
    q->out->candidates = r->candidates.count;
    free(is_added);
}

static bool set_aside(struct reach *r, size_t test, size_t *index)
{
    struct set *c = &r->candidates;
    struct order *out = r->inquiry->out;
    for (*index = 0; *index < c->count && c->test[*index] != test;)
        ++*index;
    if (*index == c->count)
        return false;
    memmove(c->test + *index, c->test + *index + 1, (--c->count - *index) * sizeof *c->test);
    if (!out->set_aside++)
        text_copy(r->inquiry->group->test[test].name, out->first_set_aside, sizeof out->first_set_aside);
    return true;
}

/* ---- each candidate once ---- */

static enum answer counted_run(struct reach *r, struct set others, double seconds)
{
    struct inquiry *q = r->inquiry;
    const enum answer answer = inquiry_attempt(q, &(struct attempt){.others = others, .seconds = seconds});
    q->out->with.runs += answer != ANSWER_BLOCKED;
    return answer;
}

/* The test that kept the latest run from reaching the subject, by a crash or by taking most of the time. */
static size_t blocker_of(const struct inquiry *q, struct set part)
{
    if (inquiry_seconds_left(q) <= 0)
        return GROUP_NONE;
    if (part.count == 1)
        return *part.test;
    return !q->is_last_stopped || q->last.last_seconds > q->last_seconds / 2 ? q->last.blocker : GROUP_NONE;
}

static void relations_note(struct reach *r, struct set part)
{
    const struct inquiry *q = r->inquiry;
    if (r->has_run_all)
        r->beside.count = 0;
    for (size_t i = 0; i < part.count; i++) {
        const enum group_relation relation = q->last.test[part.test[i]].relation;
        if (relation == GROUP_BESIDE)
            set_add(&r->beside, part.test[i]);
        /* The same seed gives another order if a test was added since. */
        if (relation == GROUP_UNRELATED && r->is_told && *q->plan.seed && q->test->is_go)
            r->is_shuffled = true;
    }
}

/* Runs all candidates in one process if the time allows that. Otherwise it runs them in parts, the nearest first. */
static bool candidates_run(struct reach *r)
{
    struct inquiry *q = r->inquiry;
    size_t untried = r->candidates.count; /* the first ones */
    size_t size = SAMPLE;
    double each = 0; /* seconds */
    bool may_run_all = true;
    while (r->candidates.count && !r->has_run_all && inquiry_seconds_left(q) > 0) {
        const double estimate = q->alone_seconds + each * (double)r->candidates.count;
        const bool runs_all = may_run_all && each > 0 && estimate < inquiry_seconds_left(q) / (untried ? 3 : 1.5);
        if (!runs_all && !untried)
            break;
        const size_t begin = runs_all || size > untried ? 0 : untried - size;
        const struct set part = set_part(r->candidates, begin, runs_all ? r->candidates.count : untried);
        const enum answer answer = counted_run(r, part, larger(seconds_share(r, 0.2), runs_all ? 1.5 * estimate : 0));
        if (answer == ANSWER_FAILED)
            return true;

        size_t index;
        if (answer != ANSWER_BLOCKED) {
            untried = begin;
            r->has_run_all = part.count == r->candidates.count;
            r->all_seconds = q->last_seconds;
            relations_note(r, part);
            each = larger(q->last_seconds - q->alone_seconds, 1e-3) / (double)part.count;
            size = (size_t)smaller(larger(1, seconds_share(r, 0.1) / each), 8 * (double)part.count);
        } else if (set_aside(r, blocker_of(q, part), &index)) {
            untried -= index < untried;
        } else {
            may_run_all = may_run_all && !runs_all;
            size = ((size < part.count ? size : part.count) + 1) / 2;
        }
    }
    q->out->tried = r->candidates.count - untried;
    return false;
}

/* ---- variations ---- */

/* pytest imports all files before it runs the first test, so a later file can do harm too. */
static bool imports_run(struct reach *r)
{
    struct inquiry *q = r->inquiry;
    struct set files = {0};
    struct map seen = {0};
    for (size_t n = 0; n <= q->group->count; n++) {
        const size_t test = n ? n - 1 : q->plan.subject;
        const char *selector = q->group->test[test].selector;
        const uint64_t file = map_key(selector, strcspn(selector, ":"));
        if (n && !map_get(&seen, file))
            set_add(&files, test);
        map_put(&seen, file, r);
    }
    q->plan.only_imports = true;
    const struct attempt attempt = {.others = files, .seconds = seconds_share(r, 0.2)};
    q->plan.only_imports = files.count && inquiry_attempt(q, &attempt) == ANSWER_FAILED;
    map_fini(&seen);
    free(files.test);
    return q->plan.only_imports;
}

static bool coin_toss(struct reach *r)
{
    r->randomness = r->randomness * 6364136223846793005u + 1442695040888963407u; /* Knuth's MMIX */
    return r->randomness >> 63;
}

/* A test may repair what an earlier one broke, and CI may have run it in another process, as xdist does. */
static enum answer half_run(struct reach *r, struct set all, double seconds)
{
    struct set half = {0};
    for (size_t i = 0; i < all.count; i++)
        if (coin_toss(r))
            set_add(&half, all.test[i]);
    const enum answer answer = half.count ? counted_run(r, half, seconds) : ANSWER_BLOCKED;
    free(half.test);
    return answer;
}

/* CI's machine may have more or fewer processors than this one. */
static void threads_vary(struct reach *r, unsigned number)
{
    static const unsigned processors[] = {0, 4, 0, 1, 16};
    struct inquiry *q = r->inquiry;
    const size_t wanted = q->test->is_go && number % 3 ? r->beside.count + 1 : runner_parallel();
    const bool is_fixed = words_value(q->group->command.word, "-test.parallel --test-threads") != NULL;
    const char *threads = words_value(q->group->command.word, "--test-threads");
    if (!is_fixed)
        q->plan.parallel = (unsigned)(wanted < PARALLEL_MOST ? wanted : PARALLEL_MOST);
    else if (threads)
        q->plan.parallel = (unsigned)strtoul(threads, NULL, 10);
    if (q->test->is_go && !getenv("GOMAXPROCS"))
        q->plan.processors = processors[number % (sizeof processors / sizeof *processors)];
}

static bool variations_run(struct reach *r)
{
    struct inquiry *q = r->inquiry;
    const struct set beside = q->test->is_go || !q->is_parallel ? r->beside : r->candidates;
    const double end = inquiry_seconds_left(q) - seconds_share(r, beside.count || r->is_shuffled ? 0.5 : 0.25);
    const double seconds = larger(seconds_share(r, 0.2), 2 * r->all_seconds);
    const unsigned runs = beside.count ? PARALLEL_RUNS : SEQUENTIAL_RUNS;
    for (unsigned n = 1; n <= runs && inquiry_seconds_left(q) > larger(end, 0); n++) {
        const struct set all = beside.count && (n % 8 || !r->has_run_all) ? beside : r->candidates;
        if (r->is_shuffled)
            snprintf(q->plan.seed, sizeof q->plan.seed, "%u", n);
        if (beside.count)
            threads_vary(r, n - 1);
        const bool is_whole = r->is_shuffled || n % 2;
        if ((is_whole ? counted_run(r, all, seconds) : half_run(r, all, seconds)) == ANSWER_FAILED)
            return true;
    }
    return false;
}

/* If the search is narrowed to some subtests, only a run of the whole test tells the names of the others. They become
 * the nearest candidates. */
static bool siblings_run(struct reach *r)
{
    struct inquiry *q = r->inquiry;
    const size_t first = q->group->count;
    q->plan.subtests = NULL;
    const enum answer answer = counted_run(r, (struct set){0}, seconds_share(r, 0.4));
    q->plan.subtests = &q->test->subtests;
    if (q->is_last_stopped || answer == ANSWER_BLOCKED) {
        snprintf(q->out->first_set_aside, sizeof q->out->first_set_aside, "The rest of %s", q->test->name);
        q->out->set_aside = 1;
        q->out->candidates++;
        q->failures = 0; /* A slow test is no hang. */
        return false;
    }

    group_siblings_add(q->test->group, &q->test->subtests, q->last.output);
    for (size_t i = first; i < q->group->count; i++)
        set_add(answer == ANSWER_FAILED ? &q->failing : &r->candidates, i);
    q->out->candidates += q->group->count - first;
    return answer == ANSWER_FAILED;
}

static bool stages_run(struct reach *r)
{
    struct inquiry *q = r->inquiry;
    if (r->is_repeated) {
        q->plan.rounds = 2;
        if (counted_run(r, (struct set){0}, seconds_share(r, 0.3)) == ANSWER_FAILED)
            return true;
    }
    if (q->test->subtests.count && siblings_run(r))
        return true;
    if (candidates_run(r) || (q->group->kind == &group_pytest && imports_run(r)))
        return true;
    return (r->has_run_all || r->beside.count) && variations_run(r);
}

bool reach_failure(struct inquiry *q)
{
    struct reach r = {.inquiry = q, .randomness = 1};
    candidates_choose(&r);
    const bool has_failed = stages_run(&r);
    if (!has_failed && q->out->candidates)
        q->out->kind = r.has_run_all && !q->out->set_aside ? ORDER_NONE : ORDER_UNFINISHED;
    free(r.candidates.test);
    free(r.beside.test);
    return has_failed;
}
