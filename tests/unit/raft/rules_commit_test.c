/* The rules of committing: what a leader may count, what a follower may believe (T07, T08, T09, T12, T13, and T05 of a leader
 * that counts itself), at which event each is broken, and what only looks so. */
#include <stdio.h>

#include "lib/breaks.h"

static int setup(void **state)
{
    return breaks_setup(state, 3);
}

static int setup_four(void **state)
{
    return breaks_setup(state, 4);
}

/* --- T07 --- */

/* s0 has "a" of term 2, and is elected again in term 4 by s2, which has not. */
static void an_earlier_term(struct facts *f)
{
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    moves_elect(f, 0, 4, 2, 2, "2");
}

static void an_earlier_term_by_counting(void **state)
{
    struct facts *f = *state;
    an_earlier_term(f);
    uint64_t at = moves_replicate(f, 0, 2, 4, 1, 1, ENTRIES(E(2, "a")), 1);
    breaks_none(f);
    moves_heartbeat(f, 0, 2, 4, 2, 2, 2);
    const struct raft_break *b =
        break_is_at(f, RAFT_T07, 0, at, "s0, leader of term 4, committed index 2 of term 2 by counting replicas, after an acknowledgement from s2; "
                                        "no entry of its own term is on a majority");
    assert_int_equal(b->spoils, RAFT_SPOILS_COMMIT);
    assert_int_equal(b->index, 2);
    assert_int_equal(b->term, 4);
    assert_false(b->doubts);
    assert_int_equal(b->healed.how, RAFT_HOW_NONE);
    assert_int_equal(b->reasons, 2);
    assert_string_equal(said(&b->reason[0].says), "has index 2 of term 2 in its log");
    assert_string_equal(said(&b->reason[1].says), "gets the acknowledgement of index 2 in term 4 from s2");
}

/* It had told nobody that it committed "a" when it led term 2. */
static void committed_in_the_term_before(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_elect(f, 0, 4, 2, 2, "2");
    moves_heartbeat(f, 0, 2, 4, 2, 2, 2);
    breaks_none(f);
}

/* What is committed at once is applied one by one. */
static void applied_before_the_entry_that_commits_it(void **state)
{
    struct facts *f = *state;
    an_earlier_term(f);
    facts_append(f, 0, true, 3, 4, "b");
    moves_replicate(f, 0, 2, 4, 1, 1, ENTRIES(E(2, "a"), E(4, "b")), 1);
    facts_apply(f, 0, 2, 2, 0);
    facts_apply(f, 0, 3, 4, 0);
    breaks_none(f);
}

/* An entry of its own term on a majority protects what is before it. */
static void healed_by_an_entry_of_its_own(void **state)
{
    struct facts *f = *state;
    an_earlier_term(f);
    moves_replicate(f, 0, 2, 4, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_heartbeat(f, 0, 2, 4, 2, 2, 2);
    facts_append(f, 0, true, 3, 4, "b");
    moves_replicate(f, 0, 2, 4, 2, 2, ENTRIES(E(4, "b")), 2);
    const struct raft_break *b = break_find(f, RAFT_T07);
    assert_non_null(b);
    assert_int_equal(b->healed.how, RAFT_HOW_NONE);
    uint64_t healed = moves_heartbeat(f, 0, 2, 4, 3, 4, 3);
    assert_int_not_equal(b->healed.how, RAFT_HOW_NONE);
    assert_int_equal(b->healed.sequence, healed);
}

/* What its own term's entry commits, it commits with all before it. */
static void an_earlier_term_below_its_own(void **state)
{
    struct facts *f = *state;
    an_earlier_term(f);
    facts_append(f, 0, true, 3, 4, "b");
    moves_replicate(f, 0, 2, 4, 1, 1, ENTRIES(E(2, "a"), E(4, "b")), 1);
    moves_heartbeat(f, 0, 2, 4, 3, 4, 3);
    breaks_none(f);
}

/* It was told before, by the leader that committed it. */
static void an_earlier_term_that_was_committed(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 1, 2, 1, 1, "0");
    facts_append(f, 1, true, 2, 2, "a");
    moves_replicate(f, 1, 0, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_heartbeat(f, 1, 0, 2, 2, 2, 2);
    moves_elect(f, 0, 4, 2, 2, "2");
    moves_heartbeat(f, 0, 2, 4, 2, 2, 2);
    breaks_none(f);
}

/* --- T09, and T05 of a leader --- */

static void nobody_acknowledged(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    moves_replicate(f, 0, 1, 2, 1, 1, HEARTBEAT, 1);
    facts_append(f, 0, true, 2, 2, "a");
    uint64_t written = f->sequence[0];
    moves_heartbeat(f, 0, 1, 2, 1, 1, 2);
    const struct raft_break *b =
        break_is_at(f, RAFT_T09, 0, written, "s0, leader of term 2, committed index 2 without acknowledgements of a majority: "
                                             "no follower had acknowledged it");
    assert_false(b->doubts);
    assert_int_equal(b->spoils, RAFT_SPOILS_COMMIT);
}

static void two_of_four(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "12");
    facts_append(f, 0, true, 2, 2, "a");
    uint64_t at = moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_heartbeat(f, 0, 1, 2, 2, 2, 2);
    break_is_at(f, RAFT_T09, 0, at, "s0, leader of term 2, committed index 2 without acknowledgements of a majority: "
                                    "only s1 acknowledged it");
}

static void three_of_four(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "12");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_replicate(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_heartbeat(f, 0, 1, 2, 2, 2, 2);
    breaks_none(f);
}

/* The leader counts itself once it has the entry on its disk. */
static void two_of_three(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_heartbeat(f, 0, 1, 2, 2, 2, 2);
    breaks_none(f);
}

static void written(struct facts *f, unsigned node, uint64_t index, uint64_t term, const char *text)
{
    struct raft_fact fact = {.kind = RAFT_FACT_APPEND, .written = true, .entry = {.index = index, .term = term, .type = 'c', .digest = 7}};
    snprintf(fact.entry.text, sizeof fact.entry.text, "%s", text);
    facts_tell(f, node, &fact);
}

/* s0 has written index 2, and only s1 has it on stable storage. Returns the event at which s0 learns that. */
static uint64_t has_one_stable_copy(struct facts *f)
{
    moves_elect(f, 0, 2, 1, 1, "1");
    written(f, 0, 2, 2, "a");
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_NODE, .peer = "0"});
    struct raft_message m = facts_message(RAFT_APPEND_ENTRIES, 0, 1, 2);
    struct raft_entry e = {.index = 2, .term = 2, .type = 'c', .digest = 7, .text = "a"};
    m.prev_index = m.prev_term = m.commit = m.entries = 1;
    m.entry = &e;
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &m});
    facts_tell(f, 1, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &m});
    facts_tell(f, 1, &(struct raft_fact){.kind = RAFT_FACT_APPEND, .durable = true, .entry = e});
    facts_answer(f, 1, 0, 2, true, 2);
    return f->sequence[0];
}

static const char counted_itself[] = "s0, leader of term 2, counted its own copy of index 2 before it was on stable storage";

static void itself_before_it_is_durable(void **state)
{
    struct facts *f = *state;
    const uint64_t at = has_one_stable_copy(f);
    moves_heartbeat(f, 0, 1, 2, 2, 2, 2);
    break_is_at(f, RAFT_T05, 0, at, counted_itself);
}

static void itself_in_memory_and_then_in_a_message(void **state)
{
    struct facts *f = *state;
    const uint64_t at = has_one_stable_copy(f);
    facts_state(f, 0, RAFT_FACT_COMMIT, 2, 0);
    moves_heartbeat(f, 0, 1, 2, 2, 2, 2);
    break_is_at(f, RAFT_T05, 0, at, counted_itself);
}

/* etcd 3.4 raises its commit index at once, and acts on it after the sync. */
static void itself_only_in_memory(void **state)
{
    struct facts *f = *state;
    has_one_stable_copy(f);
    facts_state(f, 0, RAFT_FACT_COMMIT, 2, 0);
    const struct raft_entry entry = {.index = 2, .term = 2, .type = 'c', .digest = 7, .text = "a"};
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_APPEND, .durable = true, .again = true, .entry = entry});
    moves_heartbeat(f, 0, 1, 2, 2, 2, 2);
    breaks_none(f);
}

/* Without a configuration it is not known who may vote. */
static void nobody_knows_the_members(void **state)
{
    static struct facts f;
    (void)state;
    facts_init(&f, 3);
    facts_name(&f);
    moves_elect(&f, 0, 2, 0, 0, "12");
    facts_appended(&f, 0, 1, 2, 0, 0, ENTRIES(E(2, "a")), 0);
    facts_sent(&f, 0, 2, 2, 1, 2, ENTRIES(E(2, "b")), 1);
    breaks_none(&f);
    facts_sent(&f, 0, 2, 2, 2, 2, HEARTBEAT, 2);
    const struct raft_break *b = break_find(&f, RAFT_T09);
    assert_non_null(b);
    assert_true(b->doubts);
    assert_string_equal(
        said(&b->settle),
        "the configuration of the cluster was not seen: all known servers were assumed to be voters; "
        "record the cluster from its start, or instrument its configuration");
    facts_fini(&f);
}

/* s0 sends s1 all of its log, from when it was a cluster by itself. */
static void grown_log_sent(struct facts *f)
{
    struct raft_entry entry[] = {{.index = 1, .term = 1, .type = 'm', .digest = 1, .members = "0"},
                                 {.index = 2, .term = 2, .type = 'c', .digest = 2},
                                 {.index = 3, .term = 2, .type = 'm', .digest = 3, .members = "0 1"}};
    struct raft_message log = facts_message(RAFT_APPEND_ENTRIES, 0, 1, 2);
    log.commit = log.entries = 3;
    log.entry = entry;
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &log});
}

/* s0 was a cluster by itself. It tells s1 what is committed before it sends the log, which says who the members were. */
static void the_members_are_known_later(void **state)
{
    static struct facts f;
    (void)state;
    facts_init(&f, 2);
    facts_name(&f);
    facts_sent(&f, 0, 1, 2, 3, 2, HEARTBEAT, 3);
    facts_answer(&f, 1, 0, 2, false, 0);
    assert_true(break_find(&f, RAFT_T09)->doubts);
    grown_log_sent(&f);
    breaks_none(&f);
    facts_fini(&f);
}

/* It took in s2 as well before it sent anything: its first message has the latest configuration, which was not in force. */
static void the_first_members_are_known_later(void **state)
{
    static struct facts f;
    (void)state;
    facts_init(&f, 3);
    facts_name(&f);
    struct raft_entry latest = {.index = 4, .term = 2, .type = 'm', .digest = 4, .members = "0 1 2"};
    struct raft_message first = facts_message(RAFT_APPEND_ENTRIES, 0, 1, 2);
    first.prev_index = first.commit = 3;
    first.prev_term = 2;
    first.entries = 1;
    first.entry = &latest;
    facts_tell(&f, 0, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &first});
    facts_answer(&f, 1, 0, 2, false, 0);
    assert_true(break_find(&f, RAFT_T09)->doubts);
    grown_log_sent(&f);
    breaks_none(&f);
    facts_fini(&f);
}

/* --- T12 --- */

/* s1 acknowledged index 3 of term 2; its entry there is not the one of term 4. */
static void an_acknowledgement_of_an_earlier_term(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 4, 1, 1, "2");
    facts_append(f, 0, true, 2, 4, "a");
    struct raft_message late = facts_message(RAFT_APPEND_ENTRIES_RESULT, 1, 0, 2);
    late.success = true;
    late.match = 3;
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &late});
    uint64_t at = f->sequence[0];
    moves_heartbeat(f, 0, 2, 4, 1, 1, 2);
    break_is_at(f, RAFT_T12, 0, at, "s0, leader of term 4, committed index 2 on acknowledgements of an earlier term");
}

static void an_acknowledgement_of_less(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    facts_append(f, 0, true, 3, 2, "b");
    facts_sent(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a"), E(2, "b")), 1);
    facts_received(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a"), E(2, "b")), 1);
    facts_append(f, 1, true, 2, 2, "a");
    facts_answer(f, 1, 0, 2, true, 2);
    uint64_t at = f->sequence[0];
    moves_heartbeat(f, 0, 1, 2, 3, 2, 3);
    break_is_at(f, RAFT_T12, 0, at, "s0, leader of term 2, committed index 3 counting s1, which had acknowledged index 2 only");
}

/* Even all that it had been sent would make no majority. */
static void an_acknowledgement_of_less_of_four(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "12");
    facts_append(f, 0, true, 2, 2, "a");
    facts_append(f, 0, true, 3, 2, "b");
    facts_sent(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a"), E(2, "b")), 1);
    facts_received(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a"), E(2, "b")), 1);
    facts_append(f, 1, true, 2, 2, "a");
    facts_answer(f, 1, 0, 2, true, 2);
    moves_heartbeat(f, 0, 1, 2, 3, 2, 3);
    assert_null(break_find(f, RAFT_T12));
    assert_non_null(break_find(f, RAFT_T09));
}

/* It comes late, and another acknowledgement makes the majority. */
static void an_earlier_term_beside_a_majority(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 4, 1, 1, "2");
    facts_append(f, 0, true, 2, 4, "a");
    facts_answer(f, 1, 0, 2, true, 3);
    moves_replicate(f, 0, 2, 4, 1, 1, ENTRIES(E(4, "a")), 1);
    moves_heartbeat(f, 0, 2, 4, 2, 4, 2);
    assert_null(break_find(f, RAFT_T12));
    assert_null(break_find(f, RAFT_T09));
}

/* etcd's library begins with an entry for each member, which nobody led and all have committed. */
static void what_the_cluster_was_made_with(void **state)
{
    struct facts *f = *state;
    for (unsigned i = 0; i < 3; i++) {
        facts_append(f, i, true, 2, 1, "b");
        facts_append(f, i, true, 3, 1, "c");
    }
    moves_elect(f, 0, 2, 3, 1, "1");
    facts_append(f, 0, true, 4, 2, "n");
    facts_sent(f, 0, 1, 2, 3, 1, ENTRIES(E(2, "n")), 3);
    breaks_none(f);
}

/* --- T08 --- */

/* The follower's own entries after prevLogIndex were not verified. */
static void beyond_what_was_verified(void **state)
{
    struct facts *f = *state;
    facts_append(f, 1, true, 2, 1, "old");
    moves_elect(f, 0, 2, 1, 1, "2");
    moves_heartbeat(f, 0, 1, 2, 1, 1, 2);
    uint64_t at = f->sequence[1];
    moves_state(f, 1, RAFT_FACT_COMMIT, false, 2, 0);
    const struct raft_break *b = break_find(f, RAFT_T08);
    assert_non_null(b);
    assert_string_equal(said(&b->says), "s1 committed up to index 2; its leader's messages allow only 1");
    assert_int_equal(b->at.process, f->process[1]);
    assert_int_equal(b->at.sequence, at);
    assert_int_equal(b->spoils, RAFT_SPOILS_COMMIT);
}

/* The first message that it gets is a part of a snapshot: what its own log holds is not verified by that. */
static void beyond_by_a_part_of_a_snapshot(void **state)
{
    struct facts *f = *state;
    struct raft_message part = facts_message(RAFT_OTHER, 0, 1, 2);
    part.commit = 9;
    part.commit_only = true;
    facts_append(f, 1, true, 2, 1, "old");
    moves_elect(f, 0, 2, 1, 1, "2");
    uint64_t at = f->sequence[1] + 1;
    facts_tell(f, 1, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &part});
    moves_state(f, 1, RAFT_FACT_COMMIT, false, 2, 0);
    const struct raft_break *b = break_find(f, RAFT_T08);
    assert_non_null(b);
    assert_int_equal(b->at.sequence, at);
}

/* What other messages with a commit index say of the log is not known. */
static void by_what_another_message_says(void **state)
{
    struct facts *f = *state;
    struct raft_message other = facts_message(RAFT_OTHER, 0, 1, 2);
    other.commit = 9;
    facts_append(f, 1, true, 2, 1, "old");
    moves_elect(f, 0, 2, 1, 1, "2");
    facts_tell(f, 1, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &other});
    moves_state(f, 1, RAFT_FACT_COMMIT, false, 2, 0);
    assert_null(break_find(f, RAFT_T08));
}

/* Two AppendEntries at once: the second verifies what the first brings, in the place of an entry of its own. */
static void as_far_as_one_before_it_brings(void **state)
{
    struct facts *f = *state;
    facts_append(f, 1, true, 2, 1, "old");
    moves_elect(f, 0, 2, 1, 1, "2");
    facts_received(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    facts_received(f, 0, 1, 2, 2, 2, HEARTBEAT, 2);
    moves_state(f, 1, RAFT_FACT_COMMIT, false, 2, 0);
    breaks_none(f);
}

/* It has read a higher term, and looks first at the acknowledgement before it. */
static void by_a_leader_that_has_read_more(void **state)
{
    struct facts *f = *state;
    struct raft_message ask = facts_message(RAFT_REQUEST_VOTE, 2, 0, 3);
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_ROLE, .term = 2, .role = 2});
    facts_received(f, 2, 0, 1, 1, 1, HEARTBEAT, 1);
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .message = &ask});
    moves_state(f, 0, RAFT_FACT_COMMIT, false, 2, 0);
    breaks_none(f);
}

/* It says that it led once, and that it is in a later term since: what it commits now, it commits as a follower. */
static void beyond_what_was_verified_by_who_led(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_ROLE, .term = 2, .role = 2});
    facts_append(f, 0, true, 2, 2, "old");
    moves_elect(f, 2, 3, 1, 1, "1");
    facts_received(f, 2, 0, 3, 2, 3, HEARTBEAT, 2);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_TERM, .term = 3});
    moves_state(f, 0, RAFT_FACT_COMMIT, false, 2, 0);
    assert_non_null(break_find(f, RAFT_T08));
    assert_null(break_find(f, RAFT_T09));
}

static void as_far_as_it_was_verified(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "2");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 2);
    moves_state(f, 1, RAFT_FACT_COMMIT, false, 2, 0);
    breaks_none(f);
}

static void a_commit_index_lowered(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "2");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 2);
    moves_state(f, 1, RAFT_FACT_COMMIT, false, 2, 0);
    uint64_t at = moves_state(f, 1, RAFT_FACT_COMMIT, false, 1, 0);
    break_is_at(f, RAFT_T08, 1, at, "s1 lowered its commit index from 2 to 1");
    assert_non_null(facts_finding(f, RAFT_COMMIT_MONOTONIC));
}

/* In a file it is a hint for the next start. */
static void a_commit_index_lowered_in_a_file(void **state)
{
    struct facts *f = *state;
    moves_state(f, 1, RAFT_FACT_COMMIT, true, 2, 0);
    moves_state(f, 1, RAFT_FACT_COMMIT, true, 1, 0);
    assert_true(break_find(f, RAFT_T08)->harmless);
    assert_null(facts_finding(f, RAFT_COMMIT_MONOTONIC));
}

/* It states it some time after; the mistake was made when it heard of the lower one. */
static void a_commit_index_lowered_to_what_the_leader_has(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "2");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 2);
    moves_state(f, 1, RAFT_FACT_COMMIT, false, 2, 0);
    moves_elect(f, 2, 3, 2, 2, "1");
    facts_sent(f, 2, 1, 3, 2, 2, HEARTBEAT, 1);
    facts_received(f, 2, 1, 3, 2, 2, HEARTBEAT, 1);
    uint64_t at = f->sequence[1];
    facts_received(f, 2, 1, 3, 2, 2, HEARTBEAT, 1);
    moves_state(f, 1, RAFT_FACT_COMMIT, false, 1, 0);
    break_is_at(f, RAFT_T08, 1, at, "s1 lowered its commit index from 2 to 1, the leaderCommit that it was sent");
}

/* The commit index is volatile: it begins anew; and what the file says may be behind what a mark says. */
static void a_commit_index_that_may_be_lower(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "2");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 2);
    moves_state(f, 1, RAFT_FACT_COMMIT, false, 2, 0);
    moves_state(f, 1, RAFT_FACT_COMMIT, true, 1, 0);
    facts_restart(f, 1);
    moves_state(f, 1, RAFT_FACT_COMMIT, false, 1, 0);
    breaks_none(f);
    assert_null(facts_finding(f, RAFT_COMMIT_MONOTONIC));
}

/* --- T13 --- */

static void entries_sent_again(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    facts_answer(f, 2, 0, 2, true, 1); /* anything but the acknowledgement: it was not read in one go with what follows */
    facts_sent(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 2);
    const struct raft_break *b =
        break_is_at(f, RAFT_T13, 0, f->sequence[0], "s0 sent s1 entries from index 2 on, though s1 had acknowledged up to index 2 in term 2");
    assert_int_equal(b->spoils, RAFT_SPOILS_NOTHING);
    assert_string_equal(b->peer, "1");
}

/* Two answers are read in one go and taken in one at a time; between the two the leader turns to somebody else. What it sends
 * to the first one is made before it looks at the second. Once it reads from the peer again it has looked at all. */
static void answers_that_wait_for_their_turn(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    facts_append(f, 0, true, 3, 2, "b");
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    facts_received(f, 0, 1, 2, 2, 2, ENTRIES(E(2, "b")), 1);
    facts_append(f, 1, true, 3, 2, "b");
    f->sequence[0]--; /* the same event */
    facts_answer(f, 1, 0, 2, true, 3);
    facts_answer(f, 2, 0, 2, true, 1);
    facts_sent(f, 0, 1, 2, 2, 2, HEARTBEAT, 2);
    assert_null(break_find(f, RAFT_T13));
    facts_answer(f, 1, 0, 2, true, 2);
    facts_answer(f, 2, 0, 2, true, 1);
    facts_sent(f, 0, 1, 2, 2, 2, HEARTBEAT, 2);
    const struct raft_break *b = break_find(f, RAFT_T13);
    assert_non_null(b);
    assert_int_equal(b->at.sequence, f->sequence[0]);
}

/* s1 tells the end of its log, where entries of an earlier leader stand that s0 does not have. Those that s0 appends there later are
 * others. */
static void an_answer_beyond_the_log(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_answer(f, 1, 0, 2, true, 3);
    facts_answer(f, 2, 0, 2, true, 1);
    facts_sent(f, 0, 1, 2, 1, 1, HEARTBEAT, 1);
    facts_append(f, 0, true, 2, 2, "a");
    facts_append(f, 0, true, 3, 2, "b");
    facts_answer(f, 2, 0, 2, true, 1);
    facts_sent(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a"), E(2, "b")), 1);
    assert_null(break_find(f, RAFT_T13));
}

/* The connection to s1 was down; when it is back, s0 is in term 3 and has read the acknowledgement. */
static void entries_that_waited_until_the_next_term(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_elect(f, 1, 3, 2, 2, "2");
    facts_sent(f, 1, 0, 3, 2, 2, HEARTBEAT, 1);
    facts_received(f, 1, 0, 3, 2, 2, HEARTBEAT, 1);
    facts_sent(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    assert_null(break_find(f, RAFT_T13));
}

/* s0 had sent ahead, heard nothing, and begun again from what it knew: all of that waited for the connection. */
static void entries_behind_one_that_waited(void **state)
{
    struct facts *f = *state;
    const struct raft_entry entry = {.index = 2, .term = 2, .type = 'c', .text = "a"};
    struct raft_message ahead = facts_message(RAFT_APPEND_ENTRIES, 0, 1, 2), again = ahead;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    facts_answer(f, 2, 0, 2, true, 1);
    ahead.prev_index = ahead.prev_term = 2;
    ahead.queued = true;
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &ahead});
    again.prev_index = again.prev_term = again.commit = again.entries = 1;
    again.entry = &entry;
    for (int i = 0; i < 2; i++)
        facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &again});
    assert_null(break_find(f, RAFT_T13));
    facts_answer(f, 2, 0, 2, true, 1);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_SENT, .message = &again});
    assert_non_null(break_find(f, RAFT_T13));
}

/* In another term the leader knows nothing of what was acknowledged before; what was sent twice crossed the answer. */
static void entries_that_may_be_sent_again(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    facts_sent(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    facts_sent(f, 0, 1, 2, 2, 2, HEARTBEAT, 2);
    moves_elect(f, 0, 3, 2, 2, "2");
    facts_sent(f, 0, 1, 3, 1, 1, ENTRIES(E(2, "a")), 2);
    breaks_none(f);
}

/* s0 hears of term 3 and goes on in term 2 for a while, in which it commits "a". Elected in term 4, it still knows that. */
static void committed_behind_the_times(void **state)
{
    struct facts *f = *state;
    moves_elect(f, 0, 2, 1, 1, "1");
    facts_append(f, 0, true, 2, 2, "a");
    moves_replicate(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "a")), 1);
    facts_answer(f, 2, 0, 3, false, 1);
    moves_heartbeat(f, 0, 1, 2, 2, 2, 2);
    moves_elect(f, 0, 4, 2, 2, "2");
    facts_sent(f, 0, 2, 4, 2, 2, HEARTBEAT, 2);
    assert_null(break_find(f, RAFT_T07));
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, facts_teardown)
#define TEST_FOUR(function) cmocka_unit_test_setup_teardown(function, setup_four, facts_teardown)

/* Its file was cut off, so no commit index was seen to be read back. */
static void a_stored_commit_index_is_written_again(void **state)
{
    struct facts *f = *state;
    moves_lead(f);
    moves_heartbeat(f, 0, 1, 2, 3, 2, 3);
    moves_state(f, 1, RAFT_FACT_COMMIT, true, 3, 0);
    facts_restart(f, 1);
    moves_heartbeat(f, 0, 1, 2, 3, 2, 0);
    moves_state(f, 1, RAFT_FACT_COMMIT, true, 3, 0);
    breaks_none(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_earlier_term_by_counting), TEST(what_the_cluster_was_made_with), TEST(committed_in_the_term_before), TEST(applied_before_the_entry_that_commits_it), TEST(healed_by_an_entry_of_its_own), TEST(an_earlier_term_below_its_own),
        TEST(an_earlier_term_that_was_committed),
        TEST(nobody_acknowledged), TEST_FOUR(two_of_four), TEST_FOUR(three_of_four), TEST(two_of_three),
        TEST(itself_before_it_is_durable), TEST(itself_in_memory_and_then_in_a_message), TEST(itself_only_in_memory),
        cmocka_unit_test(nobody_knows_the_members), cmocka_unit_test(the_members_are_known_later),
        cmocka_unit_test(the_first_members_are_known_later),
        TEST(an_acknowledgement_of_an_earlier_term), TEST(an_acknowledgement_of_less), TEST_FOUR(an_acknowledgement_of_less_of_four),
        TEST(an_earlier_term_beside_a_majority),
        TEST(beyond_what_was_verified), TEST(beyond_by_a_part_of_a_snapshot), TEST(by_what_another_message_says), TEST(beyond_what_was_verified_by_who_led), TEST(as_far_as_it_was_verified), TEST(as_far_as_one_before_it_brings),
        TEST(by_a_leader_that_has_read_more), TEST(a_commit_index_lowered), TEST(a_commit_index_lowered_in_a_file),
        TEST(a_commit_index_lowered_to_what_the_leader_has),
        TEST(a_commit_index_that_may_be_lower), TEST(a_stored_commit_index_is_written_again),
        TEST(entries_sent_again), TEST(answers_that_wait_for_their_turn), TEST(an_answer_beyond_the_log), TEST(entries_that_waited_until_the_next_term),
        TEST(entries_behind_one_that_waited), TEST(entries_that_may_be_sent_again), TEST(committed_behind_the_times),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
