/* The table of names. cli/watch/same_guess shows that the hooks read it in the same way. */
#include "meaning/names.h"

#include "lib/check.h"

static void conventions(void **state)
{
    (void)state;
    static const char *const names[] = {"current_term", "CurrentTerm", "m_currentTerm", "mCurrentTerm", "__TERM_"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        assert_true(name_is_usual(names[i], MEANS_TERM));
    assert_true(name_is_usual("me", MEANS_ID));
    assert_false(name_suggests("", MEANS_TERM));
}

static void grades(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        enum meaning meaning;
        enum grade grade;
    } cases[] = {
        {"election_term", MEANS_TERM, GRADE_RARE},
        {"round", MEANS_TERM, GRADE_VAGUE},
        {"terminal", MEANS_TERM, GRADE_NEVER},
        {"lastLogTerm", MEANS_TERM, GRADE_NEVER},
        {"voted_peer", MEANS_VOTE, GRADE_USUAL},
        {"votes", MEANS_VOTE, GRADE_NEVER},
        {"commit_point_of_log", MEANS_COMMIT, GRADE_RARE},
        {"leaderCommit", MEANS_COMMIT, GRADE_NEVER},
        {"snapshotEntryCount", MEANS_BASE, GRADE_VAGUE},
        {"voters", MEANS_MEMBERS, GRADE_USUAL},
        {"votedPeers", MEANS_MEMBERS, GRADE_NEVER},
        {"prevTerm", MEANS_ENTRY_TERM, GRADE_NEVER},
        {"PRE_CANDIDATE", MEANS_CANDIDATE, GRADE_NEVER},
        {"PRE_CANDIDATE", MEANS_FOLLOWER, GRADE_RARE},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (name_grade(cases[i].name, cases[i].meaning) != cases[i].grade)
            fail_msg("%s has another grade", cases[i].name);
    }
}

static void messages(void **state)
{
    (void)state;
    assert_int_equal(name_says("prevLogIndex", SAYS(LAST_INDEX) | SAYS(PREV_INDEX)), GRADE_USUAL);
    assert_int_equal(name_says("prevLogIndex", SAYS(INDEX)), GRADE_NEVER);
    assert_int_equal(name_says("serverId", SAYS(LEADER) | SAYS(SENDER)), GRADE_VAGUE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(conventions), cmocka_unit_test(grades),
                                       cmocka_unit_test(messages)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
