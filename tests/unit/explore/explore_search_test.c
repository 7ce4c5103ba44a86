/* drd explore: what stands for a group of runs, and which seeds get holds. */
#include "explore/search.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"

static struct search_case a_case(uint64_t seed, enum triage_kind kind, const char *fingerprint, const char *run, const char *plan)
{
    struct search_case c = {.number = seed, .seed = seed, .kind = kind, .events = 1000 - seed, .plan = plan ? strdup(plan) : NULL};
    snprintf(c.fingerprint, sizeof c.fingerprint, "%s", fingerprint);
    snprintf(c.run, sizeof c.run, "%s", run);
    return c;
}

static void take(struct search *s, struct search_case c)
{
    search_take(s, &c);
}

/* The rule is broken in run after run, and in the twelfth Raft is: that one is kept, told and repeated. */
static void the_worst_stands_for_its_group(void **state)
{
    struct search s = {0};
    char run[8];
    (void)state;
    for (uint64_t i = 1; i <= 11; i++) {
        snprintf(run, sizeof run, "rule%02d", (int)i);
        take(&s, a_case(i, TRIAGE_RULE, "4:aaaaaa-T07", i <= SEARCH_KEPT ? run : "", NULL));
    }
    assert_int_equal(s.groups, 1);
    assert_true(s.group[0].first.seed == 1 && s.group[0].least.seed == 11 && s.group[0].kept == SEARCH_KEPT);
    take(&s, a_case(12, TRIAGE_VIOLATION, "4:aaaaaa-T07", "broken", "fresh 1.000000000 7\n"));
    take(&s, a_case(13, TRIAGE_RULE, "4:aaaaaa-T07", "", NULL));
    const struct search_group *g = &s.group[0];
    assert_true(s.groups == 1 && g->count == 13 && g->kept == SEARCH_KEPT);
    assert_true(g->first.seed == 12 && g->least.seed == 12 && g->first.kind == TRIAGE_VIOLATION);
    assert_string_equal(g->first.plan, "fresh 1.000000000 7\n");
    assert_string_equal(g->run[0], "broken");
    assert_string_equal(g->run[1], "rule01");
    assert_string_equal(g->run[SEARCH_KEPT - 1], "rule07");
    assert_string_equal(g->tag, "explore-aaaaaa-T07");
    search_close(&s);
}

/* One letter for each run: p is a plain seed, and h has holds or delays. */
static void runs_check(struct search_options options, bool has_raft, const char *expected)
{
    const uint64_t first = search_first_seed(&options) + options.shard_index;
    struct search s = {.next_seed = first, .options = options};
    char kinds[32] = "";
    for (size_t i = 0; expected[i]; i++) {
        struct explore_try t;
        char *plan;
        assert_true(search_next(&s, &t, &plan, &(struct sweep_try){0}));
        assert_int_equal(t.seed, first + i * search_stride(&options));
        kinds[i] = strstr(plan, "holds ") || strstr(plan, "delays ") ? 'h' : 'p';
        free(plan);
        if (has_raft)
            search_is_new(&s, 4);
    }
    assert_string_equal(kinds, expected);
    search_close(&s);
}

static void a_search_begins_with_plain_seeds(void **state)
{
    (void)state;
    runs_check((struct search_options){.holds = "mixed"}, true, "pppppppphhhhhhhhpp");
    runs_check((struct search_options){.holds = "mixed", .first = 1003}, true, "pppppppphh");
    runs_check((struct search_options){.holds = "mixed", .shards = 3}, true, "pppppppphh");
    runs_check((struct search_options){.holds = "mixed", .first = 1003}, false, "phhh");
}

static void holds_that_were_asked_for_do_not_wait(void **state)
{
    (void)state;
    runs_check((struct search_options){.holds = "short"}, true, "hhhh");
    runs_check((struct search_options){.holds = "mixed", .check = "x_test.go:26"}, true, "phhh");
    runs_check((struct search_options){.holds = "mixed", .has_range = true, .from = 2, .to = 5}, true, "hhhh");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_worst_stands_for_its_group),
                                       cmocka_unit_test(a_search_begins_with_plain_seeds),
                                       cmocka_unit_test(holds_that_were_asked_for_do_not_wait)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
