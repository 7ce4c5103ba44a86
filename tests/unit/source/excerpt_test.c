/* Which stored values an excerpt may show. */
#include "source/excerpt.h"

#include "lib/check.h"

#define STORED(role)                                                                                                   \
    "[{\"role\": \"" role "\", \"file\": \"raft.go\", \"line\": 7, \"process\": 1, \"replayed\": true, \"lines\": "    \
    "[{\"line\": 7, \"text\": \"commit = index\", \"values\": [{\"name\": \"index\", \"value\": \"2\"}]}]}]"

static const struct replay_frame place = {.file = "raft.go", .line = 7};
static const struct excerpt_visit first = {.process = 1, .event = 10}, later = {.process = 1, .event = 20};

static void each_step_has_its_own_values(void **state)
{
    struct excerpts all = {0};
    struct excerpt_visit next_round = first;
    (void)state;
    next_round.anchor_number++;
    const struct excerpt *x = excerpts_want(&all, EXCERPT_CAUSE, &place, &first);
    assert_ptr_not_equal(excerpts_want(&all, EXCERPT_CAUSE, &place, &later), x);
    assert_ptr_not_equal(excerpts_want(&all, EXCERPT_CAUSE, &place, &next_round), x);
    assert_ptr_equal(excerpts_want(&all, EXCERPT_CAUSE, &place, &first), x);
    excerpts_fini(&all);
}

static void a_cause_of_an_unknown_step_keeps_only_its_text(void **state)
{
    struct excerpts all = {0};
    (void)state;
    excerpts_parse(&all, STORED("cause"));
    const struct excerpt *x = excerpts_want(&all, EXCERPT_CAUSE, &place, &later);
    assert_string_equal(excerpt_text(x), "commit = index");
    assert_true(!x->line->values && !x->has_replayed);
    excerpts_fini(&all);
}

static void a_failure_of_an_earlier_release_keeps_its_values(void **state)
{
    struct excerpts all = {0};
    (void)state;
    excerpts_parse(&all, STORED("failure"));
    assert_int_equal(excerpts_want(&all, EXCERPT_FAILURE, &place, &later)->line->values, 1);
    excerpts_fini(&all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_step_has_its_own_values),
        cmocka_unit_test(a_cause_of_an_unknown_step_keeps_only_its_text),
        cmocka_unit_test(a_failure_of_an_earlier_release_keeps_its_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
