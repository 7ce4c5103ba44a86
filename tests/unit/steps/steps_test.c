/* Which facts make one step, and which must not. */
#include "lib/check.h"
#include "sources/fact_parts.h"
#include "steps/step_words.h"
#include "util/text.h"

#define MS UINT64_C(1000000)
#define ROWS 600

static const struct store_process processes[] = {{1, .node = "a", .incarnation = 1},
                                                 {2, .node = "b", .incarnation = 1},
                                                 {3, .node = "b", .incarnation = 2, .event_base = 100}};
static const struct raft_entry entries[] = {{1, 2, 11, 'c', .text = "x"}, {2, 2, 12, 'c', .text = "y"}};

static struct {
    struct raft_model *model;
    struct steps *steps;
    struct fact_parts parts;
    struct raft_fact at; /* of the next facts */
    struct raft_step step[ROWS];
    size_t count;
} run;

static void step_keep(void *context, const struct raft_step *step)
{
    (void)context;
    run.step[run.count++] = *step;
}

static int setup(void **state)
{
    (void)state;
    memset(&run, 0, sizeof run);
    run.model = raft_model_create();
    run.steps = steps_create(step_keep, NULL);
    run.at.protocol = "raftkv";
    raft_model_processes(run.model, processes, 3);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    steps_destroy(run.steps);
    raft_model_destroy(run.model);
    return 0;
}

static void at(uint32_t process, uint64_t sequence, uint64_t ms)
{
    run.at.process = process;
    run.at.sequence = sequence;
    run.at.time = ms * MS;
}

static void fact(struct raft_fact f)
{
    const struct raft_observer observer = steps_observer(run.steps);
    f.process = run.at.process;
    f.sequence = run.at.sequence;
    f.time = run.at.time;
    f.protocol = run.at.protocol;
    fact_part_set(&run.parts, &f);
    raft_read_fact(run.model, &observer, 1, &f);
}

static void message(enum raft_fact_kind way, struct raft_message m)
{
    const bool is_from_a = (run.at.process == 1) == (way == RAFT_FACT_SENT);
    text_copy(is_from_a ? "a" : "b", m.from, sizeof m.from);
    text_copy(is_from_a ? "b" : "a", m.to, sizeof m.to);
    m.term = m.term ? m.term : 2;
    m.entry = entries + m.prev_index;
    m.prev_term = m.prev_index ? 2 : 0;
    fact((struct raft_fact){way, .message = &m});
}

#define FACT(name, ...) fact((struct raft_fact){.kind = RAFT_FACT_##name, __VA_ARGS__})
#define SEND(name, ...) message(RAFT_FACT_SENT, (struct raft_message){.type = RAFT_##name, __VA_ARGS__})
#define GET(name, ...) message(RAFT_FACT_RECEIVED, (struct raft_message){.type = RAFT_##name, __VA_ARGS__})

static void says(size_t i, enum step_kind kind, const char *name, const char *text)
{
    const struct step_names names = {run.model, processes, 3};
    char out[STEP_TEXT_SIZE];
    steps_finish(run.steps);
    assert_true(i < run.count);
    assert_string_equal(step_text(&names, &run.step[i], out), text);
    assert_string_equal(step_name(&names, run.step[i].node, &run.step[i].at, out), name);
    assert_int_equal(run.step[i].kind, kind);
}

static void one_read_brings_two_steps(void **state)
{
    (void)state;
    at(2, 1, 0), FACT(TERM, .term = 2, .loaded = true);
    at(2, 5, 0), GET(APPEND_ENTRIES, .entries = 1), GET(APPEND_ENTRIES, .prev_index = 1, .entries = 1);
    at(2, 6, 1), FACT(APPEND, .entry = entries[0], .written = true), FACT(APPEND, .entry = entries[1], .written = true);
    at(2, 8, 900), SEND(APPEND_ENTRIES_RESULT, .success = true, .match = 1);
    SEND(APPEND_ENTRIES_RESULT, .success = true, .match = 2);
    says(0, STEP_START, "b@1", "starts as follower, term 2");
    says(1, STEP_MESSAGE, "b@5", "gets AppendEntries 1 after 0 (term 0) from a; appends 1; acks 1");
    says(2, STEP_MESSAGE, "b@5.2", "gets AppendEntries 2 after 1 (term 2) from a; appends 2; acks 2");
}

static void an_ignored_request_gets_no_answer(void **state)
{
    (void)state;
    at(2, 5, 0), GET(REQUEST_VOTE, .term = 7);
    at(2, 9, 0), GET(REQUEST_VOTE, .term = 8);
    at(2, 10, 0), SEND(REQUEST_VOTE_RESULT, .term = 8, .success = true);
    says(0, STEP_MESSAGE, "b@5", "gets RequestVote for term 7 from a");
    says(1, STEP_MESSAGE, "b@9", "gets RequestVote for term 8 from a; votes for a in term 8; grants it");
}

static void a_second_vote_begins_a_step(void **state)
{
    (void)state;
    at(2, 5, 0), FACT(TERM, .term = 7), FACT(VOTE, .term = 7, .peer = "a");
    at(2, 9, 5), FACT(VOTE, .term = 7, .peer = "c");
    says(0, STEP_OTHER, "b@5", "votes for a in term 7");
    says(1, STEP_OTHER, "b@9", "votes for c in term 7");
}

static void a_timer_is_not_the_last_message(void **state)
{
    (void)state;
    at(1, 1, 0), SEND(APPEND_ENTRIES, .entries = 1);
    at(1, 2, 1), GET(APPEND_ENTRIES_RESULT, .success = true, .match = 1);
    at(1, 3, 100), SEND(APPEND_ENTRIES, .prev_index = 1, .commit = 1);
    says(1, STEP_MESSAGE, "a@2", "gets ack of 1 from b");
    says(2, STEP_TIMER, "a@3", "has committed 1; sends empty AppendEntries after 1 (term 2) to b");
}

static void members_are_news_if_they_change_or_differ(void **state)
{
    (void)state;
    at(1, 1, 0), FACT(CONFIGURATION, .text = "a b");
    at(2, 1, 0), FACT(CONFIGURATION, .text = "a b");
    at(3, 1, 100), FACT(CONFIGURATION, .text = "a b");
    at(3, 2, 200), FACT(CONFIGURATION, .index = 5, .text = "a b c");
    at(1, 2, 300), FACT(CONFIGURATION, .index = 5, .text = "a b c");
    says(0, STEP_OTHER, "a@1", "has members a b");
    assert_true(step_only_repeats_members(&run.step[1]));
    assert_true(step_only_repeats_members(&run.step[2]));
    says(3, STEP_OTHER, "b@102", "has members a b c");
    says(4, STEP_OTHER, "a@2", "has members a b c");
}

static void first_members_that_differ_are_news(void **state)
{
    (void)state;
    at(1, 1, 0), FACT(CONFIGURATION, .text = "a b");
    at(2, 1, 0), FACT(CONFIGURATION, .text = "b");
    says(1, STEP_OTHER, "b@1", "has members b");
}

static void a_probe_may_not_count_entries(void **state)
{
    (void)state;
    run.at.protocol = PROBED_PROTOCOL;
    at(2, 1, 0), GET(APPEND_ENTRIES, .commit = 0);
    at(2, 2, 0), GET(APPEND_ENTRIES, .entries = 1);
    at(2, 3, 0), GET(APPEND_ENTRIES, .prev_index = 1);
    says(0, STEP_MESSAGE, "b@1.1", "gets AppendEntries after 0 (term 0) from a");
    says(2, STEP_MESSAGE, "b@3.1", "gets empty AppendEntries after 1 (term 2) from a");
}

static void a_late_pre_vote_starts_no_election(void **state)
{
    (void)state;
    at(1, 1, 0), SEND(APPEND_ENTRIES, .entries = 1);
    at(1, 2, 100), SEND(REQUEST_VOTE, .pre_vote = true);
    says(1, STEP_TIMER, "a@2", "sends PreVote for term 2 to b");
    assert_false(step_has_timer(&run.step[1]));
}

static void ticks_by_hand_are_steps_of_their_own(void **state)
{
    (void)state;
    run.at.protocol = PROBED_PROTOCOL;
    at(2, 4, 0), FACT(NODE, .peer = "b"), FACT(TERM, .term = 2);
    GET(APPEND_ENTRIES, .commit_only = true), SEND(OTHER, .success = true);
    FACT(TERM, .term = 3), FACT(VOTE, .term = 3, .peer = "b"), FACT(ROLE, .term = 3, .role = 1);
    SEND(REQUEST_VOTE, .term = 3);
    says(1, STEP_MESSAGE, "b@4.3", "gets heartbeat from a; answers");
    says(2, STEP_TIMER, "b@4.5", "is candidate in term 3; sends RequestVote for term 3 to a");
    assert_int_equal(run.count, 3);
}

static void a_restart_may_lose_the_term(void **state)
{
    (void)state;
    at(2, 1, 0), SEND(REQUEST_VOTE, .term = 5);
    at(1, 3, 9), SEND(REQUEST_VOTE, .term = 1, .id = 77);
    at(3, 4, 9), GET(REQUEST_VOTE, .term = 1, .id = 77);
    at(3, 5, 9), SEND(REQUEST_VOTE_RESULT, .term = 1, .success = true);
    says(2, STEP_MESSAGE, "b@104", "gets RequestVote for term 1 from a; votes for a in term 1; grants it");
    assert_int_equal(run.step[2].sender, run.step[1].node);
    assert_int_equal(run.step[2].sent_at.sequence, 3);
}

static void restart_and_sample(bool gets_message)
{
    at(2, 1, 0), SEND(REQUEST_VOTE, .term = 2);
    at(3, 0, 10), FACT(START, .text = "");
    if (gets_message)
        at(3, 3, 20), GET(APPEND_ENTRIES, .entries = 1);
    at(3, 4, 500), FACT(TERM, .term = 2, .is_sampled = true), FACT(VOTE, .term = 2, .peer = "b", .is_sampled = true);
    FACT(APPEND, .entry = entries[0], .is_sampled = true);
    steps_finish(run.steps);
}

static void a_slow_restart_shows_the_saved_state(void **state)
{
    (void)state;
    restart_and_sample(false);
    assert_int_equal(run.count, 2);
    assert_int_equal(run.step[1].kind, STEP_START);
    assert_int_equal(run.step[1].after.role, RAFT_VIEW_IS_FOLLOWER);
    assert_int_equal(run.step[1].after.last, 1);
}

static void a_sample_after_a_message_is_not_the_saved_state(void **state)
{
    (void)state;
    restart_and_sample(true);
    assert_int_equal(run.step[1].after.last, 0);
    assert_int_equal(run.step[2].first_appended, 1);
}

static void a_very_late_answer_is_kept(void **state)
{
    (void)state;
    at(2, 1, 0), FACT(TERM, .term = 2, .loaded = true), GET(APPEND_ENTRIES, .entries = 1);
    for (uint64_t i = 0; i < ROWS - 3; i++)
        at(1, i, i), SEND(APPEND_ENTRIES, .commit_only = true);
    at(2, 2, ROWS), SEND(APPEND_ENTRIES_RESULT, .match = 0);
    says(ROWS - 1, STEP_OTHER, "b@2", "sends refusal (hint 0) to a");
}

static void timer_says(size_t i, const char *text)
{
    char out[STEP_TEXT_SIZE];
    steps_finish(run.steps);
    assert_true(i < run.count);
    assert_string_equal(step_timer_text(&(struct step_names){run.model, processes, 3}, &run.step[i], out), text);
}

static void a_stale_leader_restarts_no_timer(void **state)
{
    (void)state;
    run.at.protocol = PROBED_PROTOCOL;
    at(2, 1, 1), FACT(NODE, .peer = "b"), FACT(TERM, .term = 2);
    at(2, 2, 100), GET(APPEND_ENTRIES, .commit_only = true);
    at(2, 3, 250), GET(APPEND_ENTRIES, .term = 1, .commit_only = true);
    at(2, 4, 273), FACT(TERM, .term = 3), FACT(VOTE, .term = 3, .peer = "b");
    at(2, 5, 400), SEND(REQUEST_VOTE, .term = 3);
    at(2, 6, 473), FACT(TERM, .term = 4), FACT(VOTE, .term = 4, .peer = "b");
    timer_says(3, "starts an election 173 ms after it last heard from a leader");
    timer_says(4, ""); /* The request has waited in a queue. */
    timer_says(5, "starts an election 200 ms after its last election and 373 ms after it last heard from a leader");
}

static void unseen_heartbeats_leave_the_time_open(void **state)
{
    (void)state;
    run.at.protocol = PROBED_PROTOCOL;
    at(2, 1, 1), FACT(NODE, .peer = "b"), FACT(TERM, .term = 1);
    at(2, 2, 100), FACT(TERM, .term = 2), FACT(VOTE, .term = 2, .peer = "a");
    at(1, 1, 101), FACT(ROLE, .term = 2, .role = 2);
    at(2, 3, 900), FACT(TERM, .term = 3), FACT(VOTE, .term = 3, .peer = "b");
    says(3, STEP_TIMER, "b@3.1", "is candidate in term 3");
    timer_says(3, "");
}

static void a_lost_election_is_a_step_of_its_own(void **state)
{
    (void)state;
    run.at.protocol = PROBED_PROTOCOL;
    at(2, 1, 1), FACT(NODE, .peer = "b"), FACT(TERM, .term = 1);
    at(2, 2, 100), FACT(TERM, .term = 2), FACT(VOTE, .term = 2, .peer = "b"), FACT(ROLE, .term = 2, .role = 1);
    at(2, 3, 101), FACT(ROLE, .term = 2, .is_sampled = true);
    says(1, STEP_TIMER, "b@2.1", "is candidate in term 2");
    says(2, STEP_OTHER, "b@3.1", "steps down in term 2");
}

static void a_pre_vote_keeps_the_term(void **state)
{
    (void)state;
    run.at.protocol = PROBED_PROTOCOL;
    at(1, 1, 1), FACT(NODE, .peer = "a"), FACT(TERM, .term = 2), FACT(ROLE, .term = 2, .role = 2);
    at(1, 2, 100), FACT(ROLE, .term = 2, .is_sampled = true);
    at(1, 3, 300), FACT(ROLE, .term = 2, .role = 1, .is_sampled = true);
    at(2, 1, 400), FACT(NODE, .peer = "b"), FACT(TERM, .term = 2), FACT(VOTE, .term = 2, .peer = "a");
    at(2, 2, 500), FACT(ROLE, .term = 2, .role = 1, .is_sampled = true);
    at(2, 3, 700), FACT(TERM, .term = 3), FACT(VOTE, .term = 3, .peer = "b"), FACT(ROLE, .term = 3, .role = 1);
    says(3, STEP_TIMER, "a@3.1", "is pre-candidate in term 2");
    says(5, STEP_TIMER, "b@2.1", "is pre-candidate in term 2");
    says(6, STEP_TIMER, "b@3.1", "is candidate in term 3");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_read_brings_two_steps),
        TEST(an_ignored_request_gets_no_answer),
        TEST(a_timer_is_not_the_last_message),
        TEST(ticks_by_hand_are_steps_of_their_own),
        TEST(members_are_news_if_they_change_or_differ),
        TEST(first_members_that_differ_are_news),
        TEST(a_probe_may_not_count_entries),
        TEST(a_late_pre_vote_starts_no_election),
        TEST(a_second_vote_begins_a_step),
        TEST(a_restart_may_lose_the_term),
        TEST(a_slow_restart_shows_the_saved_state),
        TEST(a_sample_after_a_message_is_not_the_saved_state),
        TEST(a_very_late_answer_is_kept),
        TEST(a_lost_election_is_a_step_of_its_own),
        TEST(a_pre_vote_keeps_the_term),
        TEST(a_stale_leader_restarts_no_timer),
        TEST(unseen_heartbeats_leave_the_time_open),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
