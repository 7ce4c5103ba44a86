/* Databases of state machines, compared by index, revision and content. */
#include <string.h>

#include "cause/cause.h"
#include "history/key_difference.h"
#include "lib/breaks.h"
#include "protocol/database.h"

static int setup(void **state)
{
    breaks_setup(state, 3);
    moves_lead(*state); /* The logs end at index 3, which is committed. */
    return 0;
}

static uint64_t database(struct facts *f, unsigned node, bool loaded, uint64_t index, uint64_t revision,
                         uint64_t digest)
{
    facts_tell(f, node,
               &(struct raft_fact){.kind = RAFT_FACT_APPLY,
                                   .from_database = true,
                                   .loaded = loaded,
                                   .index = index,
                                   .entry = {.index = index, .digest = digest},
                                   .revision = revision});
    return f->sequence[node];
}

static uint64_t written(struct facts *f, unsigned node, uint64_t index, uint64_t revision, uint64_t digest)
{
    return database(f, node, false, index, revision, digest);
}

static uint64_t reopened(struct facts *f, unsigned node, uint64_t index, uint64_t revision, uint64_t digest)
{
    facts_restart(f, node);
    return database(f, node, true, index, revision, digest);
}

static void log_grow(struct facts *f, uint64_t last)
{
    for (uint64_t index = f->model->node[0].last + 1; index <= last; index++) {
        facts_append(f, 0, true, index, 2, "x");
        moves_replicate(f, 0, 1, 2, index - 1, 2, ENTRIES(E(2, "x")), index - 1);
        moves_heartbeat(f, 0, 1, 2, index, 2, index);
    }
}

static void batches_end_at_different_indexes(void **state)
{
    struct facts *f = *state;
    log_grow(f, 9);
    written(f, 0, 4, 2, 20);
    written(f, 1, 5, 3, 30);
    written(f, 0, 7, 3, 30);
    written(f, 1, 9, 5, 50);
    reopened(f, 0, 7, 3, 0); /* compacted */
    findings_none(f);
    breaks_none(f);
}

static void the_stored_index_is_no_commit_index(void **state)
{
    struct facts *f = *state;
    written(f, 1, 4, 2, 20);
    assert_true(f->model->node[1].commit <= 3);
    breaks_none(f);
}

static void a_later_index_has_a_lower_revision(void **state)
{
    struct facts *f = *state;
    log_grow(f, 6);
    written(f, 0, 5, 4, 0);
    uint64_t at = written(f, 1, 6, 3, 0);
    const struct raft_finding *found = facts_finding(f, RAFT_STATE_DETERMINISM);
    assert_true(found && found->is_of_databases && !found->is_from_start);
    assert_true(found->side[0].revision == 4 && found->side[1].index == 6);
    const struct raft_break *b = break_is_at(
        f, RAFT_T23, 1, at, "s1 skipped an entry up to index 6: the same entries made fewer changes than on s0");
    assert_int_equal(b->other, RAFT_T24);
}

static void one_revision_has_two_contents(void **state)
{
    struct facts *f = *state;
    written(f, 0, 3, 3, 30);
    written(f, 1, 3, 3, 31);
    assert_true(break_find(f, RAFT_T24)->doubts);
    assert_null(break_find(f, RAFT_T23));
}

static void more_revisions_than_entries(void **state)
{
    struct facts *f = *state;
    log_grow(f, 6);
    written(f, 0, 4, 2, 20);
    uint64_t at = written(f, 0, 5, 4, 40);
    written(f, 1, 5, 3, 30);
    break_is_at(f, RAFT_T23, 0, at,
                "s0 repeated an entry up to index 5: the same entries made more changes than on s1");
}

static void two_nodes_outvote_the_third(void **state)
{
    struct facts *f = *state;
    written(f, 1, 3, 2, 20);
    written(f, 2, 3, 2, 20);
    uint64_t at = written(f, 0, 3, 3, 30);
    break_is_at(f, RAFT_T23, 0, at,
                "s0 repeated an entry up to index 3: the same entries made more changes than on s1");
}

static void a_snapshot_is_not_loaded(void **state)
{
    struct facts *f = *state;
    log_grow(f, 8);
    facts_snapshot_received(f, 0, 2, 2, 6, 2);
    uint64_t at = f->sequence[2];
    moves_state(f, 2, RAFT_FACT_SNAPSHOT, true, 6, 2);
    written(f, 0, 8, 7, 70);
    written(f, 2, 8, 3, 30);
    break_is_at(f, RAFT_T16, 2, at, "s2 installed a snapshot up to index 6, but kept using its old database");
}

static void they_differ_when_they_are_opened(void **state)
{
    struct facts *f = *state;
    database(f, 0, true, 3, 3, 30);
    database(f, 1, true, 3, 2, 20);
    assert_true(facts_finding(f, RAFT_STATE_DETERMINISM)->is_from_start);
    breaks_none(f);
}

static void an_entry_is_skipped_after_an_index_that_was_ahead(void **state)
{
    struct facts *f = *state;
    written(f, 1, 4, 2, 20);
    log_grow(f, 6);
    uint64_t at = reopened(f, 1, 4, 2, 20);
    written(f, 1, 6, 3, 31);
    written(f, 0, 5, 3, 30);
    assert_false(break_is_at(f, RAFT_T23, 1, at,
                             "s1 resumed after index 4, which its database claimed to hold but had not applied")
                     ->doubts);
}

static void entries_are_applied_again(void **state)
{
    struct facts *f = *state;
    written(f, 0, 3, 3, 30);
    written(f, 1, 3, 3, 30);
    reopened(f, 1, 3, 3, 30);
    uint64_t at = written(f, 1, 3, 5, 50);
    break_is_at(f, RAFT_T23, 1, at,
                "s1 applied entries again that its database already held: it went from revision 3 at index 3 to "
                "revision 5 at index 3");
}

static void a_restart_is_suspected_until_the_nodes_agree(void **state)
{
    struct facts *f = *state;
    log_grow(f, 8);
    written(f, 0, 3, 2, 20);
    written(f, 1, 3, 2, 20);
    reopened(f, 0, 3, 2, 20);
    written(f, 0, 5, 3, 30);
    written(f, 1, 5, 3, 30);
    uint64_t at = reopened(f, 1, 5, 3, 30);
    written(f, 1, 8, 5, 51);
    written(f, 0, 8, 5, 50);
    assert_true(
        break_is_at(f, RAFT_T23, 1, at,
                    "s1 skipped or repeated entries after its restart at index 5: its database has differed since then")
            ->doubts);
}

static void logs_that_differ_explain_it(void **state)
{
    struct facts *f = *state;
    facts_append(f, 2, true, 2, 1, "old");
    written(f, 0, 2, 2, 20);
    written(f, 2, 2, 2, 21);
    assert_non_null(facts_finding(f, RAFT_STATE_DETERMINISM));
    assert_null(break_find(f, RAFT_T24));
}

/* --- an index that is not written together with its changes --- */

/* s1 stores index 5 with the revision of index 4. Returns that event. */
static uint64_t index_stored_early(struct facts *f)
{
    log_grow(f, 5);
    written(f, 0, 4, 2, 20);
    const uint64_t at = written(f, 1, 5, 2, 20);
    written(f, 0, 5, 3, 30);
    assert_non_null(facts_finding(f, RAFT_STATE_DETERMINISM));
    return at;
}

static void an_early_index_is_no_violation_if_the_node_runs_on(void **state)
{
    struct facts *f = *state;
    const uint64_t at = index_stored_early(f);
    log_grow(f, 7);
    written(f, 1, 7, 4, 40);
    written(f, 0, 7, 4, 40);
    findings_none(f);
    const struct raft_break *b = break_is_at(
        f, RAFT_T23, 1, at, "s1 stored index 5 in its database before that entry's change; a restart would skip it");
    assert_true(b->is_latent && !b->doubts);
    assert_string_equal(b->former_shape, "fewer");

    written(f, 2, 7, 5, 50); /* The comparison goes on. */
    assert_non_null(facts_finding(f, RAFT_STATE_DETERMINISM));
}

static void a_restart_at_an_early_index_skips_the_entry(void **state)
{
    struct facts *f = *state;
    const uint64_t at = index_stored_early(f);
    reopened(f, 1, 5, 2, 20);
    const struct raft_break *b = break_find(f, RAFT_T23);
    assert_true(f->model->breaks == 1 && b->at.sequence == at && !b->doubts);
    assert_string_equal(said(&b->says),
                        "s1 stored index 5 before that entry's change, restarted there, and skipped the entry");
    assert_true(cause_depends(f->model, facts_finding(f, RAFT_STATE_DETERMINISM), b));
}

static void a_snapshot_does_not_excuse_a_difference(void **state)
{
    struct facts *f = *state;
    index_stored_early(f);
    log_grow(f, 7);
    written(f, 0, 7, 4, 40);
    database(f, 1, true, 7, 4, 40);
    assert_non_null(facts_finding(f, RAFT_STATE_DETERMINISM));
}

static void a_change_is_stored_without_its_index(void **state)
{
    struct facts *f = *state;
    log_grow(f, 6);
    written(f, 0, 5, 3, 30);
    written(f, 1, 5, 3, 30);
    const uint64_t at = written(f, 1, 5, 4, 40);
    database(f, 1, true, 5, 4, 40); /* a defragmentation, which is no restart */
    written(f, 0, 6, 4, 40);
    findings_none(f);
    break_is_at(f, RAFT_T23, 1, at,
                "s1 stored the change of a later entry in its database with index 5; a restart would repeat it");

    reopened(f, 1, 5, 4, 40);
    written(f, 1, 6, 5, 50);
    assert_non_null(facts_finding(f, RAFT_STATE_DETERMINISM));
    assert_int_equal(f->model->breaks, 2);
    assert_int_equal(f->model->rule_break[1].at.sequence, at);
    assert_string_equal(f->model->rule_break[1].shape, "again");
}

static void either_write_may_have_the_wrong_index(void **state)
{
    struct facts *f = *state;
    log_grow(f, 6);
    const uint64_t first = written(f, 1, 5, 3, 30);
    const uint64_t second = written(f, 1, 5, 4, 40);
    assert_int_equal(f->model->breaks, 2);
    assert_true(f->model->rule_break[0].at.sequence == first && f->model->rule_break[1].at.sequence == second);
    reopened(f, 1, 5, 4, 40);
    assert_true(f->model->rule_break[2].doubts);
}

/* --- the first key that differs --- */

/* `content` has a key and a value, one letter each, for each revision from 2 on. The value "-" deletes. */
static void changes_each(const void *content, database_change_fn fn, void *context)
{
    const uint8_t *pair = content;
    for (uint64_t revision = 2; *pair; revision++, pair += 2)
        fn(context, &(struct database_change){.revision = revision,
                                              .key = pair,
                                              .value = pair[1] == '-' ? NULL : pair + 1,
                                              .key_length = 1,
                                              .value_length = 1});
}

static struct key_difference difference_of(const char *first, const char *second)
{
    static const struct raft_finding finding = {.side = {{.witness = {{.process = 1}}}, {.witness = {{.process = 2}}}}};
    const struct database_view views[] = {{.content = first, .each = changes_each},
                                          {.content = second, .each = changes_each}};
    struct key_search *search = key_search_begin(&finding);
    for (uint32_t i = 0; i < 2; i++)
        key_search_see(search, &(struct raft_fact){.process = i + 1, .database = &views[i]});
    struct key_difference d;
    key_search_end(search, &d);
    return d;
}

static void the_first_key_that_differs(void **state)
{
    (void)state;
    struct key_difference d = difference_of("z1z2a1b1", "z1a1"); /* "a" differs only in its revision. */
    assert_string_equal(d.key, "z");
    assert_true(!strcmp(d.side[0].text, "2") && d.side[0].revision == 3);
    assert_true(!strcmp(d.side[1].text, "1") && d.side[1].revision == 2);
    assert_int_equal(d.keys, 3);

    d = difference_of("a1a-", "a1");
    assert_true(d.side[0].value == CLIENT_VALUE_ABSENT && d.side[0].revision == 3);
    assert_null(difference_of("a1b1b-", "a1").finding);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, facts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(batches_end_at_different_indexes),
        TEST(the_stored_index_is_no_commit_index),
        TEST(a_later_index_has_a_lower_revision),
        TEST(one_revision_has_two_contents),
        TEST(more_revisions_than_entries),
        TEST(two_nodes_outvote_the_third),
        TEST(a_snapshot_is_not_loaded),
        TEST(they_differ_when_they_are_opened),
        TEST(an_entry_is_skipped_after_an_index_that_was_ahead),
        TEST(entries_are_applied_again),
        TEST(a_restart_is_suspected_until_the_nodes_agree),
        TEST(logs_that_differ_explain_it),
        TEST(an_early_index_is_no_violation_if_the_node_runs_on),
        TEST(a_restart_at_an_early_index_skips_the_entry),
        TEST(a_snapshot_does_not_excuse_a_difference),
        TEST(a_change_is_stored_without_its_index),
        TEST(either_write_may_have_the_wrong_index),
        cmocka_unit_test(the_first_key_that_differs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
