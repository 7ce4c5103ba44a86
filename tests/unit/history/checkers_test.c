/* The checkers of one key's history, against a trial of all orders and on histories written by hand. */
#include <string.h>

#include "history/table.h"
#include "lib/check.h"
#include "lib/histories.h"

#define SMALL 8
#define SEEDS 4000
#define ABSENT CLIENT_VALUE_ABSENT

/* --- all orders --- */

static bool may_be_next(const struct history *h, unsigned left, size_t next)
{
    for (size_t i = 0; i < h->ops; i++) {
        if (left >> i & 1 && h->op[i].answer < h->op[next].call)
            return false;
    }
    return left >> next & 1;
}

static bool some_order_fits(const struct history *h, unsigned left, uint64_t value, bool may_expire)
{
    bool is_done = true;
    for (size_t i = 0; i < h->ops; i++)
        is_done &= !(left >> i & 1) || h->op[i].answer == HISTORY_NEVER;
    if (is_done || (may_expire && some_order_fits(h, left, ABSENT, false)))
        return true;

    for (size_t i = 0; i < h->ops; i++) {
        const struct history_op *op = &h->op[i];
        bool is_compared = op->saw && value;
        if (!may_be_next(h, left, i) || (is_compared && (op->saw == value) == (op->kind == HISTORY_MISMATCH)))
            continue;
        bool writes = op->kind == HISTORY_WRITE;
        if (some_order_fits(h, left & ~(1u << i), writes ? op->wrote : value, writes ? op->may_expire : may_expire))
            return true;
    }
    return false;
}

static enum history_answer brute_force(const struct history *h)
{
    unsigned all = (1u << h->ops) - 1;
    bool fits = some_order_fits(h, all, 4711, false);
    for (size_t i = 0; i < h->ops && !fits; i++)
        fits = h->op[i].saw && some_order_fits(h, all, h->op[i].saw, false);
    return fits ? HISTORY_VALID : HISTORY_VIOLATED;
}

static struct histories_shape small_shape(uint64_t seed, enum histories_positions positions, unsigned stale)
{
    return (struct histories_shape){.ops = 3 + seed % (SMALL - 2),
                                    .overlap = (unsigned)(seed / 7 % 4),
                                    .values = (unsigned)(seed / 29 % 4),
                                    .unanswered = seed % 3 ? 250 : 0,
                                    .stale = stale,
                                    .has_leases = seed % 5 == 0,
                                    .has_unknown_values = seed % 11 == 0,
                                    .positions = positions};
}

static struct history_result check(const struct history *h)
{
    uint64_t steps = 1000000;
    return history_check(h, &steps);
}

static void names_two_operations(const struct history *h, struct history_result r)
{
    if (r.answer != HISTORY_VIOLATED)
        return;
    assert_true(r.first >= h->op && r.first < h->op + h->ops && r.second >= h->op && r.second < h->op + h->ops);
    assert_true(r.first != r.second && history_is_answered(r.second));
}

static void without_positions_all_agree_with_brute_force(void **state)
{
    (void)state;
    unsigned answers[3] = {0};
    unsigned zones[3] = {0};
    for (uint64_t seed = 0; seed < 5 * SEEDS; seed++) {
        struct history_op op[SMALL];
        const struct histories_shape shape = small_shape(seed, HISTORIES_NO_POSITIONS, 600);
        const struct history h = histories_make(&shape, seed, op);
        enum history_answer right = brute_force(&h);
        uint64_t steps = 1000000;
        const struct history_result results[] = {history_check_search(&h, &steps), check(&h), history_check_zones(&h)};
        for (size_t i = 0; i < 3; i++) {
            if (results[i].answer != right && (i < 2 || results[i].answer != HISTORY_UNKNOWN))
                fail_msg("seed %lu: checker %zu answers %d", (unsigned long)seed, i, results[i].answer);
            names_two_operations(&h, results[i]);
        }
        answers[right]++;
        zones[results[2].answer]++;
    }
    assert_true(answers[HISTORY_VALID] > SEEDS && answers[HISTORY_VIOLATED] > SEEDS / 4);
    assert_true(zones[HISTORY_VALID] > SEEDS / 4 && zones[HISTORY_VIOLATED] > SEEDS / 40);
}

static void with_positions_a_correct_store_is_never_accused(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 2 * SEEDS; seed++) {
        struct history_op op[40];
        struct histories_shape shape = small_shape(seed / 2, seed % 2 ? HISTORIES_INDEXES : HISTORIES_REVISIONS, 0);
        shape.ops *= 5;
        const struct history h = histories_make(&shape, seed, op);
        if (check(&h).answer != HISTORY_VALID)
            fail_msg("seed %lu: answer %d", (unsigned long)seed, check(&h).answer);
    }
}

/* Positions can only add violations: they show stale states that the values alone do not. */
static void with_positions_no_violation_is_called_valid(void **state)
{
    (void)state;
    unsigned violated = 0;
    unsigned missed = 0;
    for (uint64_t seed = 0; seed < 5 * SEEDS; seed++) {
        struct history_op op[SMALL];
        const struct histories_shape shape =
            small_shape(seed / 2, seed % 2 ? HISTORIES_INDEXES : HISTORIES_REVISIONS, 600);
        const struct history h = histories_make(&shape, seed, op);
        struct history_result result = check(&h);
        names_two_operations(&h, result);
        if (brute_force(&h) == HISTORY_VALID)
            continue;
        if (result.answer == HISTORY_VALID || (result.answer == HISTORY_UNKNOWN && !h.has_revisions))
            fail_msg("seed %lu: answer %d", (unsigned long)seed, result.answer);
        violated++;
        missed += result.answer == HISTORY_UNKNOWN;
    }
    assert_true(violated > SEEDS / 4 && missed < violated / 20);
}

/* --- by hand --- */

#define PUT(from, to, value, ...) {.call = from, .answer = to, .kind = HISTORY_WRITE, .wrote = value, __VA_ARGS__}
#define GET(from, to, value, ...) {.call = from, .answer = to, .kind = HISTORY_READ, .saw = value, __VA_ARGS__}
#define HISTORY(ops, ...) (&(struct history){.op = ops, sizeof ops / sizeof *ops, __VA_ARGS__})

static void is_between(const struct history *h, size_t first, size_t second)
{
    struct history_result r = check(h);
    assert_int_equal(r.answer, HISTORY_VIOLATED);
    assert_int_equal(r.first - h->op, first);
    assert_int_equal(r.second - h->op, second);
}

static void the_first_stale_read_is_named(void **state)
{
    (void)state;
    const struct history_op ops[] = {PUT(1, 2, 'A'), PUT(3, 4, 'B'), GET(5, 6, 'A'), GET(7, 8, 'A'), GET(9, 10, 'A')};
    is_between(HISTORY(ops), 1, 2);
}

static void a_write_that_timed_out_may_take_effect_late_but_once(void **state)
{
    (void)state;
    const struct history_op ops[] = {PUT(1, HISTORY_NEVER, 'A'), PUT(2, 3, 'B'), GET(4, 5, 'B'), GET(6, 7, 'A'),
                                     GET(8, 9, 'B')};
    assert_int_equal(check(&(struct history){.op = ops, .ops = 3}).answer, HISTORY_VALID);
    assert_int_equal(check(&(struct history){.op = ops, .ops = 4}).answer, HISTORY_VALID);
    is_between(HISTORY(ops), 3, 4);
}

static void two_swaps_from_one_value(void **state)
{
    (void)state;
    const struct history_op by_value[] = {PUT(1, 2, 'A'), PUT(3, 6, 'B', .saw = 'A'), PUT(4, 7, 'C', .saw = 'A')};
    is_between(HISTORY(by_value), 1, 2);

    const struct history_op by_revision[] = {PUT(1, 2, 'A', .position = 2),
                                             PUT(3, 6, 'A', .position = 3, .saw_position = 2),
                                             PUT(4, 7, 'A', .position = 4, .saw_position = 2)};
    is_between(HISTORY(by_revision, .has_revisions = true), 1, 2);
}

static void a_revision_is_given_twice(void **state)
{
    (void)state;
    const struct history_op ops[] = {PUT(1, 2, 'A', .position = 5), PUT(3, 4, 'B', .position = 5)};
    is_between(HISTORY(ops, .has_revisions = true), 0, 1);
    assert_int_equal(check(HISTORY(ops)).answer, HISTORY_VALID); /* One log entry may hold both. */
}

static void a_missing_write_explains_a_value_but_not_an_old_revision(void **state)
{
    (void)state;
    const struct history_op deleted[] = {PUT(1, 2, 'A', .position = 5), GET(3, 4, ABSENT, .position = 6)};
    is_between(HISTORY(deleted, .has_revisions = true), 0, 1);
    assert_int_equal(check(HISTORY(deleted, .has_revisions = true, .lacks_writes = true)).answer, HISTORY_UNKNOWN);

    const struct history_op stale[] = {PUT(1, 2, 'A', .position = 5), GET(3, 4, ABSENT, .position = 4)};
    is_between(HISTORY(stale, .has_revisions = true, .lacks_writes = true), 0, 1);
}

static void without_steps_the_answer_is_unknown(void **state)
{
    (void)state;
    struct history_op op[200];
    const struct histories_shape shape = {.ops = 200, .overlap = 4, .values = 3, .unanswered = 50};
    const struct history h = histories_make(&shape, 1, op);
    assert_int_equal(check(&h).answer, HISTORY_VALID);
    for (uint64_t budget = 0; budget < 400; budget += 7) {
        uint64_t steps = budget;
        assert_int_equal(history_check(&h, &steps).answer, HISTORY_UNKNOWN);
    }
}

/* --- the table --- */

struct packed {
    struct history_op op[3][500];
    unsigned keys;
};

static void key_compare(void *context, struct history_op *op, size_t ops)
{
    struct packed *p = context;
    assert_int_equal(ops, 500);
    for (size_t i = 0; i < ops; i++) {
        const struct history_op *a = &op[i];
        const struct history_op *b = &p->op[op->key / HISTORY_BUCKETS][i];
        assert_true(a->key == b->key && a->call == b->call && a->answer == b->answer && a->kind == b->kind);
        assert_true(a->saw == b->saw && a->wrote == b->wrote && a->may_expire == b->may_expire);
        assert_true(a->position == b->position && a->saw_position == b->saw_position);
    }
    p->keys++;
}

static void operations_come_back_from_the_table(void **state)
{
    (void)state;
    static struct packed p;
    struct history_table table = {0};
    const struct histories_shape shape = {500, 0, 3, 100, 0, true, true, HISTORIES_REVISIONS};
    for (uint64_t key = 0; key < 3; key++) {
        histories_make(&shape, key, p.op[key]);
        p.op[key][7].position = UINT64_MAX - key;
        for (size_t i = 500; i-- > 0;) {
            p.op[key][i].key = key * HISTORY_BUCKETS + key / 2;
            history_table_add(&table, &p.op[key][i]);
        }
    }
    history_table_each(&table, key_compare, &p);
    assert_int_equal(p.keys, 3);
    history_table_fini(&table);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_positions_all_agree_with_brute_force),
        cmocka_unit_test(with_positions_a_correct_store_is_never_accused),
        cmocka_unit_test(with_positions_no_violation_is_called_valid),
        cmocka_unit_test(the_first_stale_read_is_named),
        cmocka_unit_test(a_write_that_timed_out_may_take_effect_late_but_once),
        cmocka_unit_test(two_swaps_from_one_value),
        cmocka_unit_test(a_revision_is_given_twice),
        cmocka_unit_test(a_missing_write_explains_a_value_but_not_an_old_revision),
        cmocka_unit_test(without_steps_the_answer_is_unknown),
        cmocka_unit_test(operations_come_back_from_the_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
