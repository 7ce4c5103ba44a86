/* The rules of changing the members (T19): what a leader may append, and by which configuration it may count. */
#include <string.h>

#include "cause/cause.h"
#include "lib/breaks.h"

static int setup(void **state)
{
    return breaks_setup(state, 3);
}

/* s0 leads term 2 and has an entry of it committed, at index 2. */
static void lead(struct facts *f)
{
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_heartbeat(f, 0, 1, 2, 2, 2, 2);
}

/* An entry of type 'm' in the node's file. */
static uint64_t change(struct facts *f, unsigned node, uint64_t index, uint64_t term, const char *text)
{
    struct raft_fact fact = {.kind = RAFT_FACT_APPEND, .durable = true,
                             .entry = {.index = index, .term = term, .type = 'm', .digest = strlen(text) + index, .members = text}};
    facts_tell(f, node, &fact);
    moves_members(f, node, index, text);
    return f->sequence[node] - 1;
}

static void one_more(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 2 3");
    breaks_none(f);
}

static void one_less_and_a_learner(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 3*");
    breaks_none(f);
}

static void learners_wait_for_nothing(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 2 3*");
    change(f, 0, 4, 2, "0 1 2 3 4*");
    change(f, 0, 5, 2, "0 1 2 3 4* 5*");
    breaks_none(f);
}

static void a_learner_hides_no_pending_change(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 2 3");
    change(f, 0, 4, 2, "0 1 2 3 4*");
    change(f, 0, 5, 2, "0 1 2 3 4");
    assert_non_null(break_find(f, RAFT_T19));
}

static void two_more(void **state)
{
    struct facts *f = *state;
    lead(f);
    uint64_t at = change(f, 0, 3, 2, "0 1 2 3 4");
    const struct raft_break *b = break_is_at(f, RAFT_T19, 0, at,
                                             "s0, leader of term 2, changed more than one voter at once at index 3, "
                                             "from s0 s1 s2 to s0 s1 s2 3 4, without joint consensus");
    assert_int_equal(b->spoils, RAFT_SPOILS_MEMBERS);
}

static void one_for_another(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 3");
    assert_non_null(break_find(f, RAFT_T19));
}

static void two_more_jointly(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 2 | 0 1 2 3 4");
    breaks_none(f);
}

static void before_its_own_term(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    moves_heartbeat(f, 0, 1, 2, 1, 1, 1);
    uint64_t at = change(f, 0, 2, 2, "0 1 2 3");
    const struct raft_break *b =
        break_is_at(f, RAFT_T19, 0, at, "s0, leader of term 2, changed the configuration at index 2 from s0 s1 s2 to s0 s1 s2 3 "
                                        "before an entry of its own term was committed");
    assert_int_equal(b->index, 2);
    assert_int_equal(b->term, 2);
}

/* Of an entry of its term that is not committed yet nothing follows. */
/* It is seen to lead no sooner than by the message that brings the change. */
static void before_it_is_seen_to_lead(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    uint64_t at = change(f, 0, 2, 2, "0 1 2 3");
    breaks_none(f);
    moves_heartbeat(f, 0, 1, 2, 1, 1, 1);
    break_is_at(f, RAFT_T19, 0, at,
                "s0, leader of term 2, changed the configuration at index 2 from s0 s1 s2 to s0 s1 s2 3 "
                "before an entry of its own term was committed");
}

/* The change that it makes as a follower is its leader's. */
static void before_it_leads_at_all(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 1, 3, 2, "0 1 2 3");
    moves_elect(f, 1, 3, 3, 2, "2");
    moves_heartbeat(f, 1, 2, 3, 3, 2, 2);
    assert_null(break_find(f, RAFT_T19));
}

static void before_its_own_entry_is_committed(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    moves_heartbeat(f, 0, 1, 2, 1, 1, 1);
    facts_append(f, 0, true, 2, 2, "a");
    uint64_t at = change(f, 0, 3, 2, "0 1 2 3");
    break_is_at(f, RAFT_T19, 0, at, "s0, leader of term 2, changed the configuration at index 3 from s0 s1 s2 to s0 s1 s2 3 "
                                    "before an entry of its own term was committed");
}

static void while_another_is_pending(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 2 3");
    uint64_t at = change(f, 0, 4, 2, "0 1 2 3 4");
    break_is_at(f, RAFT_T19, 0, at,
                "s0, leader of term 2, changed the configuration at index 4 from s0 s1 s2 3 to s0 s1 s2 3 4 "
                "while the one of index 3 was not committed");
}

/* The second change leaves one voter. That does not commit the first one. */
static void down_to_one_at_once(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1");
    uint64_t at = change(f, 0, 4, 2, "0");
    break_is_at(f, RAFT_T19, 0, at,
                "s0, leader of term 2, changed the configuration at index 4 from s0 s1 to s0 "
                "while the one of index 3 was not committed");
}

/* s0 changes the members at index 3, and s1 acknowledges that. */
static void change_replicated(struct facts *f, const char *text)
{
    facts_append(f, 0, true, 3, 2, "m");
    moves_members(f, 0, 3, text);
    moves_replicate(f, 0, 1, 2, 2, 2, ENTRIES(E(2, "m")), 2);
}

/* Two of three commit the first change. They are no majority of the second configuration. */
static void after_an_untold_commit(void **state)
{
    struct facts *f = *state;
    lead(f);
    change_replicated(f, "0 1 2 3*");
    change(f, 0, 4, 2, "0 1 2 3");
    breaks_none(f);
}

/* The only voter commits the entry that adds a second voter, and tells so only in its next term. */
static void committed_alone_and_told_later(void **state)
{
    struct facts *f = *state;
    lead(f);
    change_replicated(f, "0 1 2*");
    change(f, 0, 4, 2, "0 1* 2*");
    change(f, 0, 5, 2, "0 1 2*");
    moves_elect(f, 0, 3, 5, 2, "1");
    moves_heartbeat(f, 0, 1, 3, 5, 2, 5);
    breaks_none(f);
}

/* A log file that begins anew with entries of before says nothing of what is committed: that is in the snapshot. */
static void after_a_compaction(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 2 3");
    moves_replicate(f, 0, 1, 2, 2, 2, ENTRIES(E(2, "m")), 2);
    moves_replicate(f, 0, 2, 2, 2, 2, ENTRIES(E(2, "m")), 2);
    moves_state(f, 0, RAFT_FACT_COMMIT, false, 3, 0);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_SNAPSHOT, .durable = true, .index = 3, .term = 2});
    facts_append(f, 0, true, 2, 2, "a");
    change(f, 0, 4, 2, "0 1 2");
    assert_null(break_find(f, RAFT_T19));
}

/* A follower appends what its leader sent: the leader answers for it. The same text again is no change. */
static void of_others(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 1, 3, 2, "0 1 2 3");
    change(f, 1, 4, 2, "0 1 2 3 4");
    change(f, 0, 3, 2, "0 1 2");
    assert_null(break_find(f, RAFT_T19));
}

/* What it reads back it does not do. */
static void read_back(void **state)
{
    struct facts *f = *state;
    lead(f);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_APPEND, .loaded = true,
                                         .entry = {.index = 3, .term = 2, .type = 'm', .digest = 3, .members = "0 1 2 3 4"}});
    assert_null(break_find(f, RAFT_T19));
}

/* --- counting --- */

/* The new configuration has four voters; two of the old three are no majority of it. */
static void counted_by_the_old_one(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 2 3");
    facts_sent(f, 0, 1, 2, 2, 2, HEARTBEAT, 2);
    facts_answer(f, 1, 0, 2, true, 3);
    uint64_t at = f->sequence[0];
    moves_heartbeat(f, 0, 1, 2, 3, 2, 3);
    const struct raft_break *b = break_find(f, RAFT_T19);
    assert_non_null(b);
    assert_string_equal(said(&b->says), "s0, leader of term 2, committed index 3 by the configuration of index 1, not "
                                        "by the latest in its log, of index 3");
    assert_int_equal(b->at.sequence, at);
}

/* etcd uses a change from when it has applied it. Until then the old majority commits further entries. */
static void counted_before_it_is_applied(void **state)
{
    struct facts *f = *state;
    lead(f);
    facts_append(f, 0, true, 3, 2, "m");
    facts_append(f, 0, true, 4, 2, "b");
    moves_replicate(f, 0, 1, 2, 2, 2, ENTRIES(E(2, "m"), E(2, "b")), 2);
    struct raft_fact fact = {.kind = RAFT_FACT_CONFIGURATION, .index = 3, .term = 2, .text = "0 1 2 3", .deferred = true};
    facts_tell(f, 0, &fact);
    moves_heartbeat(f, 0, 1, 2, 4, 2, 4);
    breaks_none(f);

    moves_elect(f, 0, 3, 4, 2, "12"); /* A candidate has applied it. */
    facts_append(f, 0, true, 5, 3, "c");
    moves_replicate(f, 0, 1, 3, 4, 2, ENTRIES(E(3, "c")), 4);
    moves_heartbeat(f, 0, 1, 3, 5, 3, 5);
    assert_int_equal(f->model->breaks, 1);
}

/* A server on etcd's library with a store of its own: the snapshot names the members, a later change does not. */
static void changed_after_a_snapshot(void **state)
{
    struct facts *f = *state;
    struct raft_book *book = &f->model->node[1].book;
    f->model->node[1].disk = false;
    struct raft_entry entry = {.index = 9, .term = 2, .type = 'm', .members = "0 1 2 3"};
    struct raft_message m = facts_message(RAFT_INSTALL_SNAPSHOT, 0, 1, 2);
    m.prev_index = 9;
    m.prev_term = 2;
    m.entries = 1;
    m.entry = &entry;
    facts_tell(f, 1, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &m});
    assert_string_equal(members_at(book, 10)->text, "0 1 2 3");

    m.type = RAFT_APPEND_ENTRIES;
    entry = (struct raft_entry){.index = 10, .term = 2, .type = 'm'};
    facts_tell(f, 1, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &m});
    assert_null(members_at(book, 10));
}

static void joint_configuration_left(void **state)
{
    (void)state;
    assert_false(members_may_part("0 1 2 3 4|0 1 2", "0 1 2"));
    assert_false(members_may_part("0 1 2|3 4 5", "3 4 5"));
    assert_true(members_may_part("0 1 2|0 1 3", "0 4 5"));
}

static void counted_by_one_side(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 2 | 0 3 4");
    facts_answer(f, 1, 0, 2, true, 3);
    moves_heartbeat(f, 0, 1, 2, 3, 2, 3);
    const struct raft_break *b = break_find(f, RAFT_T19);
    assert_non_null(b);
    assert_string_equal(said(&b->says),
                        "s0, leader of term 2, committed index 3 with a majority of one side of a joint configuration");
}

static void counted_by_both_sides(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 2 | 0 1 3");
    facts_append(f, 1, true, 3, 2, "m");
    struct raft_message m = facts_message(RAFT_APPEND_ENTRIES_RESULT, 1, 0, 2);
    m.success = true;
    m.match = 3;
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &m});
    facts_sent(f, 0, 1, 2, 3, 2, HEARTBEAT, 3);
    breaks_none(f);
}

/* The learner's acknowledgement does not count. */
static void counted_with_a_learner(void **state)
{
    struct facts *f = *state;
    lead(f);
    change(f, 0, 3, 2, "0 1 2*");
    struct raft_message m = facts_message(RAFT_APPEND_ENTRIES_RESULT, 2, 0, 2);
    m.success = true;
    m.match = 3;
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &m});
    facts_sent(f, 0, 1, 2, 2, 2, HEARTBEAT, 3);
    assert_int_equal(f->model->breaks, 1);
}

static void acknowledged(struct facts *f, unsigned node, uint64_t index)
{
    struct raft_message m = facts_message(RAFT_APPEND_ENTRIES_RESULT, node, 0, 2);
    facts_append(f, node, true, index, 2, "m");
    m.success = true;
    m.match = index;
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &m});
}

/* What the leader sends once more, to somebody who lacks it, is in its log and not the end of it: it counts by the latest all the same. */
static void counted_after_an_old_one_was_sent(void **state)
{
    struct facts *f = *state;
    struct raft_entry old = {.index = 3, .term = 2, .type = 'm', .digest = strlen("0 1 2 3") + 3, .members = "0 1 2 3"};
    struct raft_message again = facts_message(RAFT_APPEND_ENTRIES, 0, 2, 2);
    lead(f);
    change(f, 0, 3, 2, "0 1 2 3");
    acknowledged(f, 1, 3);
    acknowledged(f, 2, 3);
    facts_sent(f, 0, 1, 2, 3, 2, HEARTBEAT, 3);
    change(f, 0, 4, 2, "0 1 2");
    again.prev_index = again.prev_term = 2;
    again.entry = &old;
    again.entries = 1;
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &again});
    acknowledged(f, 1, 4); /* a majority of three, not of four */
    facts_sent(f, 0, 1, 2, 4, 2, HEARTBEAT, 4);
    breaks_none(f);
}

/* Two of three have index 3 before there is a fourth. That it is committed is said only afterwards. */
static void counted_before_the_change(void **state)
{
    struct facts *f = *state;
    lead(f);
    facts_append(f, 0, true, 3, 2, "m");
    acknowledged(f, 1, 3);
    change(f, 0, 4, 2, "0 1 2 3");
    facts_sent(f, 0, 1, 2, 4, 2, HEARTBEAT, 3);
    breaks_none(f);
}

/* The acknowledgement that makes the majority comes while the change is being written. */
static void counted_during_the_change(void **state)
{
    struct facts *f = *state;
    struct raft_fact fact = {.kind = RAFT_FACT_APPEND,
                             .written = true,
                             .entry = {.index = 4, .term = 2, .type = 'm', .digest = 4, .members = "0 1 2 3"}};
    lead(f);
    facts_append(f, 0, true, 3, 2, "m");
    facts_tell(f, 0, &fact);
    moves_members(f, 0, 4, "0 1 2 3");
    acknowledged(f, 1, 3);
    fact.written = false;
    fact.durable = fact.again = true;
    facts_tell(f, 0, &fact);
    facts_sent(f, 0, 1, 2, 4, 2, HEARTBEAT, 3);
    breaks_none(f);
}

/* s0 is a cluster by itself, and takes in s1. The entry that says so is committed by its own copy alone: told only where harm came of it. */
static void alone_before_the_change(void **state)
{
    struct facts *f = *state;
    moves_members(f, 0, 1, "0");
    moves_elect(f, 0, 2, 1, 1, "");
    facts_append(f, 0, true, 2, 2, "a");
    change(f, 0, 3, 2, "0 1");
    facts_sent(f, 0, 1, 2, 3, 2, HEARTBEAT, 3);
    const struct raft_break *b = break_find(f, RAFT_T19);
    assert_non_null(b);
    assert_true(b->harmless);
    assert_int_equal(f->model->breaks, 1);
    facts_append(f, 0, true, 4, 2, "b");
    facts_sent(f, 0, 1, 2, 4, 2, HEARTBEAT, 4);
    assert_false(f->model->rule_break[f->model->breaks - 1].harmless);
}

/* Five servers that have no configuration yet. */
static int setup_new(void **state)
{
    facts_setup(state, 5);
    facts_name(*state);
    return 0;
}

static uint64_t found(struct facts *f, const char *voters, const char *members)
{
    moves_elect(f, 0, 1, 0, 0, voters);
    facts_role(f, 0, 1, 2);
    facts_append(f, 0, true, 1, 1, "a");
    moves_members(f, 0, 1, members);
    return f->sequence[0];
}

static void first_leaves_out_voters(void **state)
{
    struct facts *f = *state;
    uint64_t at = found(f, "1234", "0 1");
    moves_replicate(f, 0, 1, 1, 0, 0, ENTRIES(E(1, "a")), 0);
    moves_heartbeat(f, 0, 1, 1, 1, 1, 1);
    const struct raft_break *b = break_is_at(f, RAFT_T19, 0, at,
                                             "s0, leader of term 1, left out servers that had elected it from its "
                                             "first configuration, s0 s1: 2 of 5 servers can now commit");
    assert_true(b->harmless);
    assert_false(b->doubts);

    moves_elect(f, 2, 2, 0, 0, "34");
    facts_append(f, 2, true, 1, 2, "b");
    moves_replicate(f, 2, 3, 2, 0, 0, ENTRIES(E(2, "b")), 0);
    moves_replicate(f, 2, 4, 2, 0, 0, ENTRIES(E(2, "b")), 0);
    moves_heartbeat(f, 2, 3, 2, 1, 2, 1);
    struct raft_finding violation = *facts_finding(f, RAFT_STATE_MACHINE_SAFETY);
    b = break_find(f, RAFT_T19);
    assert_true(cause_depends(f->model, &violation, b));
    violation.index++;
    assert_false(cause_depends(f->model, &violation, b));
}

static void first_reaches_a_majority(void **state)
{
    struct facts *f = *state;
    found(f, "12", "0 1");
    assert_true(break_find(f, RAFT_T19)->doubts); /* s3 and s4 might not be voters. */
    moves_replicate(f, 0, 1, 1, 0, 0, ENTRIES(E(1, "a")), 0);
    assert_int_equal(break_find(f, RAFT_T19)->healed.how, RAFT_HOW_NONE);
    moves_replicate(f, 0, 2, 1, 0, 0, ENTRIES(E(1, "a")), 0);
    assert_int_not_equal(break_find(f, RAFT_T19)->healed.how, RAFT_HOW_NONE);
}

static void first_has_all_that_voted(void **state)
{
    found(*state, "12", "0 1 2");
    breaks_none(*state);
}

static void first_leaves_out_one(void **state)
{
    found(*state, "1234", "0 1 2 3");
    breaks_none(*state);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, facts_teardown)
#define TEST_NEW(function) cmocka_unit_test_setup_teardown(function, setup_new, facts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_more), TEST(one_less_and_a_learner), TEST(two_more), TEST(one_for_another), TEST(two_more_jointly),
        TEST(learners_wait_for_nothing), TEST(a_learner_hides_no_pending_change),
        TEST(before_its_own_term), TEST(before_it_is_seen_to_lead), TEST(before_it_leads_at_all),
        TEST(before_its_own_entry_is_committed), TEST(while_another_is_pending), TEST(after_a_compaction), TEST(of_others), TEST(read_back),
        TEST(counted_by_the_old_one), TEST(down_to_one_at_once), TEST(after_an_untold_commit), TEST(committed_alone_and_told_later),
        TEST(counted_before_it_is_applied), TEST(joint_configuration_left),
        TEST(changed_after_a_snapshot), TEST(counted_by_one_side), TEST(counted_after_an_old_one_was_sent), TEST(counted_by_both_sides), TEST(counted_with_a_learner),
        TEST(counted_before_the_change), TEST(counted_during_the_change), TEST(alone_before_the_change),
        TEST_NEW(first_leaves_out_voters), TEST_NEW(first_reaches_a_majority), TEST_NEW(first_has_all_that_voted),
        TEST_NEW(first_leaves_out_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
