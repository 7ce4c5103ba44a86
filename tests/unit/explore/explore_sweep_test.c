/* The sweep, with logs of visits that are made up and a function in place of the simulator. */
#include "explore/sweep.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "explore/search.h"
#include "lib/check.h"
#include "util/alloc.h"
#include "util/temporary.h"
#include "util/text.h"
#include "util/units.h"

#define LINES 32
#define TEST 1 /* its goroutine */
#define WORKER 2

static struct visit_log visits;
static uint32_t counted[LINES];

static void log_begin(void)
{
    visits.lines = visits.visits = 0;
    memset(counted, 0, sizeof counted);
}

static void visit_at(uint32_t task, const char *place, unsigned flags, uint32_t depth)
{
    uint32_t line = 0;
    while (line < visits.lines && strcmp(visits.line[line].place, place) != 0)
        line++;
    visits.lines += line == visits.lines;
    visits.line[line].process = 1;
    text_copy(place, visits.line[line].place, SCHEDULE_PLACE);
    visits.visit[visits.visits++] = (struct logged_visit){line, ++counted[line], task, flags, depth};
}

static void visit(uint32_t task, const char *place)
{
    visit_at(task, place, VISIT_CAN_SLEEP | VISIT_WAKES, 100);
}

/* The visits of a line that are chosen, the best first, such as "7 1". */
static const char *chosen(const char *check, const char *place)
{
    static char text[200];
    struct sweep_places all;
    sweep_places_choose(&all, &visits, check, 0);
    *text = 0;
    for (uint32_t rank = 0; rank < all.count; rank++)
        for (const struct sweep_place *p = all.place; p < all.place + all.count; p++)
            if (p->rank == rank && !strcmp(p->name, place))
                snprintf(text + strlen(text), sizeof text - strlen(text), "%s%u", *text ? " " : "", p->visit);
    free(all.place);
    return text;
}

static void prefers_the_last_visit_before_the_check(void **state)
{
    (void)state;
    log_begin();
    for (int i = 1; i <= 9; i++) {
        visit(WORKER, "node.go:5");
        if (i == 6) {
            visit(TEST, "a_test.go:10");
            visit(TEST, "a_test.go:13");
        }
    }
    visit(TEST, "a_test.go:20");
    assert_string_equal(chosen("pkg/a_test.go:11", "node.go:5"), "6 1 9");
    assert_string_equal(chosen("", "node.go:5"), "9 1");
    assert_string_equal(chosen("gone_test.go:11", "node.go:5"), "9 1");
}

static void a_check_lasts_until_its_call_returns(void **state)
{
    (void)state;
    log_begin();
    visit(TEST, "a_test.go:10");
    for (int i = 0; i < 4; i++) {
        visit_at(TEST, "a_test.go:90", VISIT_CAN_SLEEP, 200);
        visit(WORKER, "node.go:5");
    }
    visit(TEST, "a_test.go:11");
    visit(WORKER, "node.go:5");
    assert_string_equal(chosen("a_test.go:10", "node.go:5"), "4 1 5");
}

static void a_few_goroutines_stand_for_hundreds(void **state)
{
    (void)state;
    log_begin();
    for (uint32_t task = 1; task <= 500; task++)
        visit(WORKER + task, "node.go:5");
    visit_at(WORKER, "node.go:7", 0, 100);
    visit(TEST, "a_test.go:10");
    assert_string_equal(chosen("", "node.go:5"), "500 499 498 1");
    assert_string_equal(chosen("", "node.go:7"), "");
}

static void a_damaged_log_ends_early(void **state)
{
    (void)state;
    log_begin();
    for (int i = 0; i < 5; i++)
        visit(WORKER, "node.go:5");
    visits.visit[3].line = UINT32_MAX;
    visits.visits = UINT32_MAX;
    assert_string_equal(chosen("", "node.go:5"), "3 1");
}

/* ---- whole sweeps over eight lines of one goroutine ---- */

typedef const char *program(const char *plan); /* returns the place of its failure, or NULL */

static void log_write(const char *path)
{
    log_begin();
    for (int line = 1; line <= SWEEP_GROUP; line++) {
        char place[SCHEDULE_PLACE];
        snprintf(place, sizeof place, "node.go:%d", line);
        visit(WORKER, place);
    }
    FILE *out = fopen(path, "we");
    assert_non_null(out);
    fwrite(&visits, offsetof(struct visit_log, line[LINES]), 1, out);
    fseek(out, offsetof(struct visit_log, visit), SEEK_SET);
    fwrite(visits.visit, sizeof *visits.visit, visits.visits, out);
    assert_int_equal(ftruncate(fileno(out), sizeof visits), 0);
    assert_int_equal(fclose(out), 0);
}

/* Returns the failures that count, each as "PLACE:SLEEPS:MS ". Each try has a search of its own, which resumes. */
static const char *sweep_through(program *run, const char *check, uint64_t shorter_than)
{
    static char found[400];
    static struct explore_outcome o;
    char directory[] = "/tmp/drd-sweep-XXXXXX";
    assert_non_null(mkdtemp(directory));
    char *path = xasprintf("%s/log", directory);
    const struct search_share share = {.directory = directory};
    const struct search_options options = {
        .share = &share, .check = check, .shorter_than = shorter_than, .sweeps_at_once = true, .resume = true};
    log_write(path);
    *found = 0;
    for (bool is_swept = false; !is_swept;) {
        struct search s;
        struct explore_try t;
        struct sweep_try part;
        char *plan;
        assert_true(search_open(&s, &options, NULL));
        assert_true(sweep_next(&s, &t, &plan, &part));
        const char *place = run(plan);
        o = (struct explore_outcome){.done = !t.logs_visits, .has_visits = t.logs_visits, .sleeps = part.count};
        o.result.kind = place ? TRIAGE_CHECK : TRIAGE_HEALTHY;
        text_copy(place ? place : "", o.result.place, sizeof o.result.place);
        if (place && sweep_counts(&part, &o))
            snprintf(found + strlen(found), sizeof found - strlen(found), "%s:%u:%u ", place, part.count,
                     (unsigned)(part.ns / MILLISECOND));
        assert_true(sweep_learn(&s, &part, &o, path, NULL));
        is_swept = s.is_swept;
        free(plan);
        search_close(&s);
    }
    free(path);
    temporary_tree_remove(directory);
    return found;
}

static const char *two_checks(const char *plan)
{
    if (strstr(plan, "node.go:7 "))
        return "a.go:1";
    return strstr(plan, "node.go:2 ") ? "a.go:2" : NULL;
}

static const char *needs_two_sleeps(const char *plan)
{
    return strstr(plan, "node.go:7 ") && strstr(plan, "node.go:2 ") ? "a.go:1" : NULL;
}

static void a_failure_hides_no_other(void **state)
{
    (void)state;
    assert_string_equal(sweep_through(two_checks, NULL, 0), "a.go:1:1:19 a.go:2:1:19 ");
    assert_non_null(strstr(sweep_through(two_checks, "a.go:2", 0), "a.go:2:1:250 "));
}

static void a_group_counts_only_at_the_wanted_check(void **state)
{
    (void)state;
    assert_string_equal(sweep_through(needs_two_sleeps, NULL, 0), "");
    assert_string_equal(sweep_through(needs_two_sleeps, "a.go:2", 0), "");
    assert_string_equal(sweep_through(needs_two_sleeps, "a.go:1", 0), "a.go:1:8:250 a.go:1:8:19 ");
}

static void only_much_shorter_sleeps_follow_a_match(void **state)
{
    (void)state;
    assert_string_equal(sweep_through(needs_two_sleeps, "a.go:1", 250 * MILLISECOND), "a.go:1:8:19 ");
    assert_string_equal(sweep_through(needs_two_sleeps, "a.go:1", 40 * MILLISECOND), "a.go:1:8:10 ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(prefers_the_last_visit_before_the_check),
        cmocka_unit_test(a_check_lasts_until_its_call_returns),
        cmocka_unit_test(a_few_goroutines_stand_for_hundreds),
        cmocka_unit_test(a_damaged_log_ends_early),
        cmocka_unit_test(a_failure_hides_no_other),
        cmocka_unit_test(a_group_counts_only_at_the_wanted_check),
        cmocka_unit_test(only_much_shorter_sleeps_follow_a_match),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
