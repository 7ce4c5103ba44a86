/* Client histories from facts: how requests and results become operations, and who is blamed for a conflict. */
#include <stdio.h>
#include <string.h>

#include "cause/cause.h"
#include "drd/drd.h"
#include "fingerprint/aliases.h"
#include "lib/audited.h"
#include "verdict/verdict.h"

#define ABSENT CLIENT_VALUE_ABSENT
#define OP(...) ((struct client_operation){__VA_ARGS__})

static int setup(void **state)
{
    audited_setup(state, 3);
    moves_lead(*state); /* s0 leads term 2, and has committed index 3. */
    return 0;
}

static void message_tell(struct facts *f, unsigned node, const char *name, struct raft_message *m)
{
    snprintf(m->client.request, sizeof m->client.request, "%s", name);
    snprintf(m->client.key, sizeof m->client.key, "k");
    m->client.via_leader = true;
    bool is_request = m->type == RAFT_CLIENT_REQUEST;
    facts_tell(f, node, &(struct raft_fact){.kind = is_request ? RAFT_FACT_RECEIVED : RAFT_FACT_SENT, .message = m});
}

static void ask(struct facts *f, unsigned node, const char *name, struct client_operation request)
{
    request.read = request.kind == CLIENT_GET;
    message_tell(f, node, name, &(struct raft_message){.type = RAFT_CLIENT_REQUEST, .client = request});
}

static void answer(struct facts *f, unsigned node, const char *name, struct client_operation result)
{
    bool success = result.outcome != CLIENT_REJECTED;
    message_tell(f, node, name,
                 &(struct raft_message){.type = RAFT_CLIENT_RESULT, .success = success, .client = result});
}

/* s0 commits one more entry with s1. */
static void commit_next(struct facts *f, const char *text)
{
    uint64_t last = f->model->node[0].last;
    facts_append(f, 0, true, last + 1, 2, text);
    moves_replicate(f, 0, 1, 2, last, 2, ENTRIES(E(2, text)), last);
    moves_replicate(f, 0, 1, 2, last + 1, 2, HEARTBEAT, last + 1);
}

static void write_done(struct facts *f, struct client_operation request, struct client_operation result)
{
    ask(f, 0, "w", request);
    commit_next(f, "w");
    answer(f, 0, "w", result);
}

static void put(struct facts *f, uint64_t value, uint64_t revision)
{
    write_done(f, OP(.kind = CLIENT_PUT, .value = value), OP(.revision = revision));
}

static void get(struct facts *f, unsigned node, struct client_operation result)
{
    ask(f, node, "r", OP(.kind = CLIENT_GET));
    answer(f, node, "r", result);
}

static const struct client_conflict *conflict_is(struct facts *f, enum conflict_kind kind, const char *first,
                                                 const char *second)
{
    audited_end(f);
    const struct raft_finding *found = facts_finding(f, RAFT_LINEARIZABLE_READS);
    assert_non_null(found);
    const struct sentence says[] = {conflict_side_says(&found->conflict->first),
                                    conflict_side_says(&found->conflict->second)};
    assert_string_equal(said(&says[0]), first);
    assert_string_equal(said(&says[1]), second);
    assert_int_equal(found->conflict->kind, kind);
    return found->conflict;
}

static void is_valid(struct facts *f, uint64_t operations)
{
    struct history_counts counts = audited_end(f);
    assert_int_equal(counts.operations, operations);
    assert_int_equal(counts.unknown_keys, 0);
    findings_none(f);
    breaks_none(f);
}

/* --- operations --- */

static void a_read_after_a_delete(void **state)
{
    struct facts *f = *state;
    put(f, 'A', 2);
    write_done(f, OP(.kind = CLIENT_DELETE), OP(.revision = 3));
    get(f, 2, OP(.value = 'A', .text = "A", .revision = 2, .modified = 2));
    conflict_is(f, CONFLICT_STALE_READ, "acknowledged delete \"k\" at revision 3",
                "returned \"A\" for \"k\" at revision 2");
    assert_false(break_find(f, RAFT_T21)->doubts);
}

/* s1 goes on unrecorded. It may have taken the write of B, and it relays what orders the events of the others. */
static void nothing_is_claimed_after_a_stream_ends_early(void **state)
{
    struct facts *f = *state;
    struct raft_process *early = &f->model->process[1];
    early->complete = false;
    early->end = f->model->facts;
    get(f, 2, OP(.value = 'B', .text = "B", .revision = 3, .modified = 3));
    put(f, 'B', 3);
    is_valid(f, 0);
}

static void a_read_after_a_range_delete(void **state)
{
    struct facts *f = *state;
    put(f, 'A', 2);
    write_done(f, OP(.kind = CLIENT_DELETE_RANGE, .range = 1), OP(.revision = 3, .range = 1));
    get(f, 1, OP(.value = ABSENT, .revision = 3, .range = 1));
    get(f, 2, OP(.value = 'A', .text = "A", .revision = 2, .modified = 2, .range = 1));
    conflict_is(f, CONFLICT_STALE_READ, "acknowledged delete of the range from \"k\" at revision 3",
                "returned \"A\" for \"k\" at revision 2");
}

static void a_key_may_be_gone_by_a_lease_or_an_open_range_delete(void **state)
{
    struct facts *f = *state;
    write_done(f, OP(.kind = CLIENT_PUT, .value = 'A', .may_expire = true), OP(.revision = 2));
    get(f, 1, OP(.value = ABSENT, .revision = 3));
    put(f, 'B', 4);
    ask(f, 0, "range", OP(.kind = CLIENT_DELETE_RANGE, .range = 1));
    get(f, 1, OP(.value = ABSENT, .revision = 5, .may_be_deleted = true));
    is_valid(f, 4);
}

/* The request passes `hops` - 1 proxies in the node's process, and each of them receives and answers it. */
static void write_relayed(struct facts *f, int hops, struct client_operation request, struct client_operation result)
{
    static const char *const names[] = {"outer", "middle", "inner"};
    for (int i = 0; i < hops; i++)
        ask(f, 0, names[i], request);
    commit_next(f, "w");
    for (int i = hops - 1; i >= 0; i--)
        answer(f, 0, names[i], result);
}

static void a_write_behind_proxies_counts_once(void **state)
{
    struct facts *f = *state;
    write_relayed(f, 2, OP(.kind = CLIENT_PUT, .value = 'A'), OP(.revision = 2));
    write_relayed(f, 3, OP(.kind = CLIENT_PUT, .value = 'A'), OP(.revision = 3));
    write_relayed(f, 2, OP(.kind = CLIENT_PUT, .value = 'B', .expected = 'A'), OP(.revision = 4));
    write_relayed(f, 2, OP(.kind = CLIENT_DELETE), OP(.revision = 5));
    get(f, 1, OP(.value = ABSENT, .revision = 5));
    is_valid(f, 5);
}

static void a_proxy_hides_no_stale_read(void **state)
{
    struct facts *f = *state;
    write_relayed(f, 2, OP(.kind = CLIENT_PUT, .value = 'A'), OP(.revision = 2));
    write_relayed(f, 2, OP(.kind = CLIENT_DELETE), OP(.revision = 3));
    get(f, 2, OP(.value = 'A', .text = "A", .revision = 2, .modified = 2));
    conflict_is(f, CONFLICT_STALE_READ, "acknowledged delete \"k\" at revision 3",
                "returned \"A\" for \"k\" at revision 2");
}

/* Neither request lies within the other, so neither was relayed. */
static void equal_writes_that_overlap_need_two_revisions(void **state)
{
    struct facts *f = *state;
    ask(f, 0, "first", OP(.kind = CLIENT_PUT, .value = 'A'));
    ask(f, 0, "second", OP(.kind = CLIENT_PUT, .value = 'A'));
    commit_next(f, "w");
    answer(f, 0, "first", OP(.revision = 2));
    answer(f, 0, "second", OP(.revision = 2));
    audited_end(f);
    assert_non_null(facts_finding(f, RAFT_LINEARIZABLE_READS));
}

static void a_condition_that_was_true_is_called_false(void **state)
{
    struct facts *f = *state;
    write_done(f, OP(.kind = CLIENT_PUT, .value = 'A', .text = "A"), OP(.revision = 2));
    write_done(f, OP(.kind = CLIENT_PUT, .value = 'B', .text = "B", .expected = 'A', .expected_text = "A"),
               OP(.outcome = CLIENT_UNCHANGED, .revision = 2));
    conflict_is(f, CONFLICT_OTHER, "acknowledged put \"k\" = \"A\" at revision 2",
                "found the condition false in put \"k\" = \"B\" if it has \"A\", at revision 2");
    breaks_none(f);
}

static void a_rejected_write_explains_nothing(void **state)
{
    struct facts *f = *state;
    put(f, 0xa, 0);
    ask(f, 2, "rejected", OP(.kind = CLIENT_DELETE));
    answer(f, 2, "rejected", OP(.outcome = CLIENT_REJECTED));
    get(f, 1, OP(.value = ABSENT));
    conflict_is(f, CONFLICT_STALE_READ, "acknowledged put \"k\" = value 000000000000000a",
                "returned no value for \"k\"");
}

/* No value is known. The log shows that the write without a result is at index 5. */
static void a_read_is_behind_an_earlier_read(void **state)
{
    struct facts *f = *state;
    struct raft_entry entry = {.type = 'c', .digest = drd_digest("k=B", 3)};
    message_tell(
        f, 0, "w",
        &(struct raft_message){.type = RAFT_CLIENT_REQUEST, .entries = 1, .entry = &entry, .client.kind = CLIENT_PUT});
    commit_next(f, "other");
    commit_next(f, "k=B");
    for (unsigned node = 1; node <= 2; node++) {
        ask(f, node, "r", OP(.kind = CLIENT_GET));
        message_tell(f, node, "r",
                     &(struct raft_message){
                         .type = RAFT_CLIENT_RESULT, .success = true, .match = 6 - node, .client.value = node});
    }
    const struct client_conflict *conflict =
        conflict_is(f, CONFLICT_STALE_READ, "returned value 0000000000000001 for \"k\" at index 5",
                    "returned value 0000000000000002 for \"k\" at index 4");
    assert_int_equal(conflict->index, 5);
}

/* Revision 3 was made by a request that no recorded node received. */
static void revisions_that_nobody_asked_for_leave_it_open(void **state)
{
    struct facts *f = *state;
    put(f, 'A', 2);
    get(f, 1, OP(.value = ABSENT, .revision = 3));
    assert_int_equal(audited_end(f).unknown_keys, 1);
    findings_none(f);
}

/* In old redacted runs, the result of the put has the name of the get. */
static void requests_with_one_name_are_not_paired(void **state)
{
    struct facts *f = *state;
    put(f, 'A', 0);
    ask(f, 0, "1.0.0", OP(.kind = CLIENT_PUT, .value = 'B'));
    ask(f, 0, "1.0.0", OP(.kind = CLIENT_GET));
    answer(f, 0, "1.0.0", OP(.value = ABSENT));
    ask(f, 0, "1.0.0", OP(.kind = CLIENT_GET));
    answer(f, 0, "1.0.0", OP(.value = ABSENT));
    is_valid(f, 2);
}

/* --- who is to blame --- */

static void a_write_is_acknowledged_before_it_is_committed(void **state)
{
    struct facts *f = *state;
    ask(f, 0, "w", OP(.kind = CLIENT_PUT, .value = 'A', .text = "A"));
    answer(f, 0, "w", OP(.revision = 2));
    uint64_t acknowledged = f->sequence[0];
    get(f, 1, OP(.value = ABSENT, .revision = 1));
    audited_end(f);
    break_is_at(f, RAFT_T09, 0, acknowledged,
                "s0 acknowledged a write of \"k\" before any entry after index 3 was committed");
}

static void database_at(struct facts *f, unsigned node, uint64_t index, uint64_t revision)
{
    facts_tell(f, node,
               &(struct raft_fact){.kind = RAFT_FACT_APPLY,
                                   .from_database = true,
                                   .index = index,
                                   .entry.index = index,
                                   .revision = revision});
}

/* s1 has committed the write, and its read misses it. */
static void committed_write_is_missed(struct facts *f)
{
    database_at(f, 1, 3, 1);
    put(f, 'A', 2);
    get(f, 1, OP(.value = ABSENT, .revision = 1));
}

static void the_state_machine_never_applies_the_write(void **state)
{
    struct facts *f = *state;
    committed_write_is_missed(f);
    audited_end(f);
    assert_true(break_find(f, RAFT_T23)->doubts);
    assert_null(break_find(f, RAFT_T21));
}

static void the_read_does_not_wait_for_the_state_machine(void **state)
{
    struct facts *f = *state;
    committed_write_is_missed(f);
    database_at(f, 1, 4, 2);
    audited_end(f);
    assert_non_null(break_find(f, RAFT_T21));
    assert_null(break_find(f, RAFT_T23));
}

static int setup_alone(void **state)
{
    return audited_setup(state, 1);
}

static void a_single_node_loses_a_write(void **state)
{
    struct facts *f = *state;
    ask(f, 0, "w", OP(.kind = CLIENT_PUT, .value = 'A', .text = "A"));
    facts_tell(f, 0,
               &(struct raft_fact){.kind = RAFT_FACT_APPEND,
                                   .written = true,
                                   .entry = {.index = 2, .term = 1, .digest = 7, .type = 'c'}});
    answer(f, 0, "w", OP(.revision = 2));
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_FAULT, .fault = FAULT_CRASH, .text = "crash", .peer = "s0"});
    facts_restart(f, 0);
    facts_tell(f, 0, &(struct raft_fact){.kind = RAFT_FACT_START, .text = "server"});
    facts_append(f, 0, true, 1, 1, "boot");
    moves_members(f, 0, 1, "0");
    get(f, 0, OP(.value = ABSENT, .revision = 1));
    conflict_is(f, CONFLICT_LOST_WRITE, "acknowledged put \"k\" = \"A\" at revision 2",
                "returned no value for \"k\" at revision 1");
    assert_null(break_find(f, RAFT_T21));

    static struct cause cause;
    cause_find(&cause, f->model, raft_finding_first(f->model), NULL);
    assert_true(cause.rule_break && cause.rule_break->class == RAFT_T05 && cause.certainty == CERTAINTY_KNOWN);
    bool names_failure = false;
    for (size_t i = 0; i < cause.steps; i++)
        names_failure |= strstr(said(&cause.step[i].says), "after a power failure") != NULL;
    assert_true(names_failure);

    /* Lists of known failures may hold the value that this run had before lost writes were a finding. */
    static struct verdict v;
    struct verdict_fingerprint alias;
    v = (struct verdict){.model = f->model, .finding = raft_finding_first(f->model), .cause = cause};
    assert_true(fingerprint_has_only_later_findings(f->model));
    assert_true(fingerprint_raft_alias(&v, &alias));
    assert_string_equal(alias.text, "state-machine-safety; cause unknown; one node, two terms");
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, audited_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_read_after_a_delete),
        TEST(nothing_is_claimed_after_a_stream_ends_early),
        TEST(a_read_after_a_range_delete),
        TEST(a_key_may_be_gone_by_a_lease_or_an_open_range_delete),
        TEST(a_write_behind_proxies_counts_once),
        TEST(a_proxy_hides_no_stale_read),
        TEST(equal_writes_that_overlap_need_two_revisions),
        TEST(a_condition_that_was_true_is_called_false),
        TEST(a_rejected_write_explains_nothing),
        TEST(a_read_is_behind_an_earlier_read),
        TEST(revisions_that_nobody_asked_for_leave_it_open),
        TEST(requests_with_one_name_are_not_paired),
        TEST(a_write_is_acknowledged_before_it_is_committed),
        TEST(the_state_machine_never_applies_the_write),
        TEST(the_read_does_not_wait_for_the_state_machine),
        cmocka_unit_test_setup_teardown(a_single_node_loses_a_write, setup_alone, audited_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
