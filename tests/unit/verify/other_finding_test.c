/* Which findings of the new build are not the one in question. */
#include "lib/check.h"
#include "util/text.h"
#include "verify/rerun.h"

static struct triage_result result_of(enum triage_kind kind, const char *fingerprint, const char *test)
{
    struct triage_result result = {.kind = kind, .title = "a rule"};
    text_copy(fingerprint, result.fingerprint, sizeof result.fingerprint);
    text_copy(test, result.raft_seen.test, sizeof result.raft_seen.test);
    return result;
}

static bool fails(const struct verify_case *c, struct triage_result result)
{
    return *rerun_failure(c, &result).fingerprint;
}

static void test_only_a_harmless_rule_of_another_test_passes(void **state)
{
    const struct verify_case c = {.test = "TestA/x", .failure = {TRIAGE_VIOLATION, "4:000001-T04", "a vote"}};
    (void)state;
    assert_false(fails(&c, result_of(TRIAGE_FAULT_RULE, "4:000002-T06", "TestAB")));
    assert_true(fails(&c, result_of(TRIAGE_FAULT_RULE, "4:000002-T06", "TestA")));
    assert_true(fails(&c, result_of(TRIAGE_FAULT_RULE, "4:000002-T06", "")));
    assert_true(fails(&c, result_of(TRIAGE_VIOLATION, "4:000002-T06", "TestB")));
    assert_true(fails(&c, result_of(TRIAGE_RULE, "4:000001-T04", "TestB")));
}

static void test_another_bug_of_the_old_build_may_share_the_title(void **state)
{
    struct case_failure other = {TRIAGE_RULE, "4:000002-T06", "a rule"};
    struct verify_case c = {.failure = {TRIAGE_RULE, "4:000001-T06", "a rule"}, .other = &other};
    (void)state;
    assert_true(case_is_same(&c, &other));
    c.others = 1;
    assert_false(case_is_same(&c, &other));
}

static void test_a_possible_violation_is_no_pass(void **state)
{
    struct triage_result result = {0};
    (void)state;
    assert_true(rerun_could_show(&(struct verify_case){0}, &result));
    result.raft_seen.reach.is_doubtful = true;
    assert_false(rerun_could_show(&(struct verify_case){0}, &result));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_harmless_rule_of_another_test_passes),
        cmocka_unit_test(test_another_bug_of_the_old_build_may_share_the_title),
        cmocka_unit_test(test_a_possible_violation_is_no_pass),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
