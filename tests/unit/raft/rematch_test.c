/* Samples that come after the messages (raft/rematch.c). Each test tries every possible order of one replication. */
#include <string.h>

#include "drd/drd.h"
#include "lib/breaks.h"

enum move { SEND, SAMPLE_0, RECEIVE_1, ANSWER_1, SAMPLE_1, RECEIVE_2, ANSWER_2, SAMPLE_2, MOVES };

struct story {
    const char *held; /* by s2. The leader s0 and the follower s1 hold "b". */
    enum move order[MOVES];
    unsigned told;
};

static void sample(struct facts *f, unsigned node, const char *text)
{
    const struct raft_entry e = {.index = 2, .term = 2, .type = 'c', .digest = ~drd_digest(text, strlen(text))};
    facts_tell(f, node,
               &(struct raft_fact){.kind = RAFT_FACT_APPEND, .protocol = "state", .is_sampled = true, .entry = e});
}

static void move_make(struct facts *f, const struct story *s, enum move m)
{
    const unsigned follower = m < RECEIVE_2 ? 1 : 2;
    switch (m) {
    case SEND:
        facts_sent(f, 0, 1, 2, 1, 1, ENTRIES(E(2, "b")), 0);
        facts_sent(f, 0, 2, 2, 1, 1, ENTRIES(E(2, "b")), 0);
        break;
    case RECEIVE_1:
    case RECEIVE_2: facts_received(f, 0, follower, 2, 1, 1, ENTRIES(E(2, "b")), 0); break;
    case ANSWER_1:
    case ANSWER_2: facts_answer(f, follower, 0, 2, true, 2); break;
    case SAMPLE_0: sample(f, 0, "b"); break;
    case SAMPLE_1: sample(f, 1, "b"); break;
    default: sample(f, 2, s->held); break;
    }
}

static bool is_faulty(const struct story *s)
{
    return strcmp(s->held, "b") != 0;
}

static void story_check(struct story *s)
{
    struct facts f;
    facts_init(&f, 3);
    facts_name(&f);
    for (unsigned node = 0; node < 3; node++) {
        facts_append(&f, node, false, 1, 1, "a");
        facts_tell(&f, node, &(struct raft_fact){.kind = RAFT_FACT_TERM, .is_sampled = true, .term = 1});
    }
    moves_elect(&f, 0, 2, 1, 1, "12");
    for (unsigned node = 1; node < 3; node++)
        facts_appended(&f, 0, node, 2, 1, 1, HEARTBEAT, 0);
    char order[MOVES + 1] = "";
    for (size_t i = 0; i < MOVES; i++) {
        move_make(&f, s, s->order[i]);
        order[i] = (char)('0' + s->order[i]);
    }

    for (const struct raft_break *b = f.model->rule_break; b < f.model->rule_break + f.model->breaks; b++) {
        if (!is_faulty(s) || b->at.node != 2)
            fail_msg("order %s: s%u is blamed for class %d", order, b->at.node, b->class);
    }
    if (is_faulty(s) && !break_find(&f, RAFT_T11))
        fail_msg("order %s: s2 is not blamed", order);
    assert_int_equal(facts_finding(&f, RAFT_LOG_MATCHING) != NULL, is_faulty(s));
    assert_null(facts_finding(&f, RAFT_LEADER_APPEND_ONLY));
    facts_fini(&f);
    s->told++;
}

static bool is_possible(const struct story *s, enum move m, unsigned made)
{
    static const unsigned needs[MOVES] = {
        [RECEIVE_1] = 1 << SEND, [ANSWER_1] = 1 << RECEIVE_1, [SAMPLE_1] = 1 << RECEIVE_1,
        [RECEIVE_2] = 1 << SEND, [ANSWER_2] = 1 << RECEIVE_2, [SAMPLE_2] = 1 << RECEIVE_2,
    };
    const bool is_made_up = m == SAMPLE_2 && is_faulty(s);
    return !(made & 1u << m) && (is_made_up || !(needs[m] & ~made));
}

static void orders_try(struct story *s, size_t count, unsigned made)
{
    if (count == MOVES)
        story_check(s);
    for (enum move m = 0; m < MOVES; m++) {
        if (!is_possible(s, m, made))
            continue;
        s->order[count] = m;
        orders_try(s, count + 1, made | 1u << m);
    }
}

static void only_the_holder_of_a_wrong_entry_is_blamed(void **state)
{
    (void)state;
    struct story s = {.held = "stray"};
    orders_try(&s, 0, 0);
    assert_int_equal(s.told, 1120);
}

static void equal_logs_break_no_rule(void **state)
{
    (void)state;
    struct story s = {.held = "b"};
    orders_try(&s, 0, 0);
    assert_int_equal(s.told, 640);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_the_holder_of_a_wrong_entry_is_blamed),
                                       cmocka_unit_test(equal_logs_break_no_rule)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
