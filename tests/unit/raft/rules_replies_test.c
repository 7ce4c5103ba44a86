/* Which reply confirmed a read that no majority had confirmed (raft/rules/replies.c). */
#include <string.h>

#include "lib/breaks.h"

#define MS 1000000

/* s0 leads term 2 on hashicorp/raft. s3 has no vote. */
static int setup(void **state)
{
    breaks_setup(state, 4);
    struct facts *f = *state;
    for (unsigned node = 0; node < 4; node++)
        moves_members(f, node, 1, "0 1 2 3*");
    moves_lead(f);
    f->model->cluster[f->model->node[0].cluster].protocol = "hashicorp";
    return 0;
}

/* As a probe or a mark states it. Returns its event. */
static uint64_t read_tell(struct facts *f, enum raft_type type, const char *key, uint64_t ms)
{
    struct raft_message m = {.type = type, .success = true, .client = {.request = "1", .read = true}};
    memcpy(m.client.key, key, strlen(key));
    const struct raft_fact fact = {.kind = type == RAFT_CLIENT_REQUEST ? RAFT_FACT_RECEIVED : RAFT_FACT_SENT,
                                   .process = f->process[0],
                                   .sequence = ++f->sequence[0],
                                   .time = ms * MS,
                                   .protocol = "mark",
                                   .message = &m};
    raft_model_step(f->model, &fact);
    return fact.sequence;
}

/* One end of the reply to a heartbeat. */
static void reply(struct facts *f, unsigned from, enum raft_fact_kind end, uint64_t ms)
{
    struct raft_message m = facts_message(RAFT_OTHER, from, 0, 2);
    m.success = true;
    m.id = 100 + from;
    facts_tell(f, end == RAFT_FACT_SENT ? from : 0, &(struct raft_fact){.kind = end, .time = ms * MS, .message = &m});
}

static void a_non_voter_confirms(void **state)
{
    struct facts *f = *state;
    read_tell(f, RAFT_CLIENT_REQUEST, "", 10);
    reply(f, 3, RAFT_FACT_SENT, 11);
    reply(f, 3, RAFT_FACT_RECEIVED, 12);
    const uint64_t confirmed = read_tell(f, RAFT_CLIENT_RESULT, "", 12);
    const struct raft_break *b = break_is_at(
        f, RAFT_T21, 0, confirmed, "s0, leader of term 2, confirmed a read with a reply from s3, which is not a voter");
    assert_string_equal(b->shape, "non-voter");
    assert_true(b->is_latent);
}

static void the_first_reply_was_counted(void **state)
{
    struct facts *f = *state;
    reply(f, 1, RAFT_FACT_SENT, 7);
    read_tell(f, RAFT_CLIENT_REQUEST, "", 10);
    reply(f, 3, RAFT_FACT_SENT, 11);
    reply(f, 1, RAFT_FACT_RECEIVED, 12);
    reply(f, 3, RAFT_FACT_RECEIVED, 12);
    const uint64_t confirmed = read_tell(f, RAFT_CLIENT_RESULT, "", 12);
    const struct raft_break *b = break_is_at(
        f, RAFT_T21, 0, confirmed,
        "s0, leader of term 2, confirmed a read with a reply that s1 had sent 3.00 ms before the read arrived");
    assert_string_equal(b->shape, "early-reply");
}

static void a_voter_confirms_too(void **state)
{
    struct facts *f = *state;
    read_tell(f, RAFT_CLIENT_REQUEST, "", 10);
    for (unsigned from = 3; from >= 2; from--) {
        reply(f, from, RAFT_FACT_SENT, 11);
        reply(f, from, RAFT_FACT_RECEIVED, 12);
    }
    read_tell(f, RAFT_CLIENT_RESULT, "", 12);
    breaks_none(f);
}

static void a_program_may_read_by_a_lease(void **state)
{
    struct facts *f = *state;
    read_tell(f, RAFT_CLIENT_REQUEST, "k", 10);
    reply(f, 3, RAFT_FACT_SENT, 11);
    reply(f, 3, RAFT_FACT_RECEIVED, 12);
    read_tell(f, RAFT_CLIENT_RESULT, "k", 12);
    breaks_none(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_non_voter_confirms, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(the_first_reply_was_counted, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_voter_confirms_too, setup, facts_teardown),
        cmocka_unit_test_setup_teardown(a_program_may_read_by_a_lease, setup, facts_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
