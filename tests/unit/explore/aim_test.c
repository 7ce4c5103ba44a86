/* Aimed runs: which openings a run shows, and what the plans made from them may contain. */
#include "explore/aim.h"

#include <stdlib.h>
#include <string.h>

#include "lib/check.h"
#include "protocol/protocol.h"
#include "simulate/plan.h"

#define MS 1000000ull
#define TIMEOUT (300 * MS)

static const struct store_process nodes[] = {{.number = 1, .node = (char[]){"n1"}},
                                             {.number = 2, .node = (char[]){"n2"}},
                                             {.number = 3, .node = (char[]){"n3"}}};

/* The leader sends the entry, and `to` receives it unless it is 0. */
static void replicate(struct opening_finder *f, uint64_t ms, uint32_t from, uint32_t to, uint64_t index, uint64_t term)
{
    const struct raft_entry entry = {.index = index, .term = term};
    const struct raft_message message = {
        .type = RAFT_APPEND_ENTRIES, .term = term, .prev_index = index - 1, .entries = 1, .entry = &entry};
    struct raft_fact fact = {.kind = RAFT_FACT_SENT, .process = from, .time = ms * MS, .message = &message};
    opening_finder_see(f, &fact);
    fact.kind = RAFT_FACT_RECEIVED;
    fact.process = to;
    opening_finder_see(f, &fact);
    fact = (struct raft_fact){.kind = RAFT_FACT_APPEND, .process = to, .time = ms * MS, .entry = entry};
    opening_finder_see(f, &fact);
}

static void ask_vote(struct opening_finder *f, uint64_t ms, uint32_t from, uint32_t to, uint64_t term)
{
    const struct raft_message message = {.type = RAFT_REQUEST_VOTE, .term = term};
    struct raft_fact fact = {.kind = RAFT_FACT_SENT, .process = from, .time = ms * MS, .message = &message};
    opening_finder_see(f, &fact);
    fact.kind = RAFT_FACT_RECEIVED;
    fact.process = to;
    opening_finder_see(f, &fact);
}

static void answer_vote(struct opening_finder *f, uint32_t voter, uint64_t term, bool is_granted)
{
    const struct raft_message message = {.type = RAFT_REQUEST_VOTE_RESULT, .term = term, .success = is_granted};
    opening_finder_see(f, &(struct raft_fact){.kind = RAFT_FACT_SENT, .process = voter, .message = &message});
}

static void assert_sides(const struct opening *o, const char *lead, const char *pivot, const char *rest)
{
    assert_string_equal(o->side[SIDE_LEAD], lead);
    assert_string_equal(o->side[SIDE_PIVOT], pivot);
    assert_string_equal(o->side[SIDE_REST], rest);
}

static void openings_follow_roles_and_logs(void **state)
{
    (void)state;
    struct openings found;
    struct opening_finder *f = opening_finder_create(&found, 15 * MS);
    opening_finder_begin(f, nodes, 3);
    replicate(f, 10, 1, 2, 1, 1);
    replicate(f, 11, 1, 3, 1, 1);
    replicate(f, 20, 1, 3, 2, 1);
    replicate(f, 21, 1, 2, 2, 1);
    assert_int_equal(found.count, 1);
    assert_int_equal(found.opening[0].time, 20 * MS);
    assert_int_equal(found.opening[0].traits, OPENING_ENTRY | OPENING_CALM);
    assert_sides(&found.opening[0], "n1", "n3", "n2");

    opening_finder_see(f, &(struct raft_fact){.kind = RAFT_FACT_FAULT, .fault = FAULT_CUT});
    for (uint64_t index = 3; index <= 8; index++)
        replicate(f, 30, 1, 0, index, 1);
    ask_vote(f, 321, 2, 3, 2);
    answer_vote(f, 3, 2, false);
    ask_vote(f, 325, 2, 3, 2);
    answer_vote(f, 3, 2, true);
    replicate(f, 330, 2, 3, 3, 2);
    replicate(f, 400, 2, 1, 3, 2);

    assert_int_equal(found.count, 4);
    assert_int_equal(found.election_timeout, TIMEOUT);
    assert_int_equal(found.opening[1].time, 325 * MS);
    assert_int_equal(found.opening[1].traits, OPENING_VOTE | OPENING_LONG_TAIL);
    assert_int_equal(found.opening[2].traits,
                     OPENING_ENTRY | OPENING_REST_CONFLICTS | OPENING_REST_LONGER | OPENING_LONG_TAIL);
    assert_sides(&found.opening[2], "n2", "n3", "n1");
    assert_int_equal(found.opening[3].traits, OPENING_REPAIR | OPENING_LONG_TAIL);
    assert_sides(&found.opening[3], "n2", "n1", "n3");
    opening_finder_destroy(f);
}

static void calm_openings_skip_the_startup_and_spread(void **state)
{
    (void)state;
    struct openings found;
    struct opening_finder *f = opening_finder_create(&found, 0);
    opening_finder_begin(f, nodes, 3);
    replicate(f, 950, 1, 3, 1, 1);
    replicate(f, 1000, 1, 2, 2, 1);
    assert_int_equal(found.count, 1); /* A test that writes no more still has an opening. */

    for (uint64_t index = 3; index < 200; index++)
        replicate(f, 900 + 50 * index, 1, 2, index, 1);
    const uint64_t expected[] = {1150, 1250, 1450, 1850, 2650, 4250};
    assert_int_equal(found.count, 6);
    for (size_t i = 0; i < found.count; i++)
        assert_int_equal(found.opening[i].time, expected[i] * MS);
    opening_finder_destroy(f);
}

static void a_follower_is_a_rival(void **state)
{
    (void)state;
    struct openings found;
    struct opening_finder *f = opening_finder_create(&found, 15 * MS);
    opening_finder_begin(f, nodes, 3);
    replicate(f, 10, 1, 2, 1, 1);
    replicate(f, 11, 1, 3, 1, 1);
    opening_finder_see(f, &(struct raft_fact){.kind = RAFT_FACT_TERM, .process = 3, .term = 1});
    ask_vote(f, 400, 2, 1, 2);
    answer_vote(f, 1, 2, true);

    assert_int_equal(found.count, 1);
    assert_int_equal(found.opening[0].traits, OPENING_VOTE | OPENING_CALM | OPENING_REST_RIVALS);
    assert_sides(&found.opening[0], "n2", "n1", "n3");
    opening_finder_destroy(f);
}

static void broken_rules_are_openings(void **state)
{
    (void)state;
    struct openings found;
    struct opening_finder *f = opening_finder_create(&found, 15 * MS);
    opening_finder_begin(f, nodes, 3);
    replicate(f, 10, 1, 2, 1, 1);
    replicate(f, 20, 1, 3, 1, 1);
    replicate(f, 30, 2, 0, 2, 2);
    opening_finder_see_break(f, 2, 2); /* before the time of interest */
    opening_finder_see_break(f, 3, 5);
    opening_finder_see_break(f, 2, 8);
    opening_finder_see_break(f, 2, 9); /* no such fact */

    assert_int_equal(found.count, 2);
    assert_int_equal(found.opening[0].traits, OPENING_PIVOT_ERRS);
    assert_int_equal(found.opening[0].time, 20 * MS);
    assert_sides(&found.opening[0], "n1", "n3", "n2");
    assert_int_equal(found.opening[1].traits, OPENING_LEAD_ERRS);
    assert_sides(&found.opening[1], "n2", "n1", "n3");
    opening_finder_destroy(f);
}

static void hear(struct opening_finder *f, uint64_t ms, uint32_t node, enum raft_type type)
{
    const struct raft_message message = {.type = type, .term = 1};
    opening_finder_see(
        f, &(struct raft_fact){.kind = RAFT_FACT_RECEIVED, .process = node, .time = ms * MS, .message = &message});
}

static void a_transfer_is_no_timeout(void **state)
{
    (void)state;
    struct openings found;
    struct opening_finder *f = opening_finder_create(&found, 0);
    opening_finder_begin(f, nodes, 3);
    replicate(f, 10, 1, 2, 1, 1);
    replicate(f, 10, 1, 3, 1, 1);
    hear(f, 11, 2, RAFT_TIMEOUT_NOW);
    hear(f, 12, 2, RAFT_APPEND_ENTRIES);
    ask_vote(f, 17, 2, 3, 2);
    assert_int_equal(found.election_timeout, 0);

    replicate(f, 20, 2, 3, 2, 2);
    ask_vote(f, 320, 3, 1, 3);
    assert_int_equal(found.election_timeout, TIMEOUT);
    assert_string_equal(opening_finder_leader(f, 16 * MS), "n1");
    assert_string_equal(opening_finder_leader(f, 17 * MS), "n2");
    assert_int_equal(opening_finder_leader_change(f, 0), 17 * MS);
    assert_int_equal(opening_finder_leader_change(f, 18 * MS), 0);
    opening_finder_destroy(f);
}

/* Returns how long the plan's goroutine sleeps. It must wake after the last repair. */
static uint64_t stall_length(const char *text, const struct census_call *call)
{
    struct plan plan;
    assert_true(plan_read(&plan, text, NULL));
    const struct schedule_sleep sleep = plan_find(&plan, PLAN_SLEEP)->sleep;
    const struct plan_step *healed = plan_find(&plan, PLAN_FAULT);
    assert_true(sleep.process == call->process && sleep.visit == call->visit);
    assert_int_equal(healed->fault.kind, FAULT_HEAL);
    assert_true(healed->at < call->time + sleep.ns);
    plan_fini(&plan);
    return sleep.ns;
}

static void each_call_is_stalled_once_and_short_samples_change_nothing(void **state)
{
    (void)state;
    static struct call_census census = {{{"raft.go:10", 2, 1, 2000 * MS, 1, "n2", true},
                                         {"raft.go:20", 3, 7, 2000 * MS, CENSUS_OFTEN, "n2", false},
                                         {"raft.go:30", 3, 1, 29900 * MS, 1, "n2", false}},
                                        .count = 3};
    struct aim aim = {.next_calm = UINT64_MAX};
    const uint64_t samples[] = {5 * MS, TIMEOUT, 4 * MS, TIMEOUT};
    for (size_t i = 0; i < 4; i++)
        aim_learn_timeout(&aim, samples[i]);
    stall_targets_add(&aim.stalls, &census, 7, "at 1.5 pause n1\nat 2.5 resume n1\n");

    unsigned played[2] = {0};
    for (uint64_t number = 1; number <= 30; number++) {
        struct chance chance;
        struct aim_run run;
        chance_init(&chance, number, 0);
        if (!aim_next(&aim, &model_default, number, &chance, &run))
            continue;
        const size_t which = strstr(run.plan, "raft.go:10") ? 0 : 1;
        played[which]++;
        assert_int_equal(run.seed, 7);
        assert_true(strstr(run.plan, "cut n2\n") && strstr(run.plan, "resume n1\n"));
        assert_int_equal(stall_length(run.plan, &census.call[which]), 4 * TIMEOUT);
        free(run.plan);
    }
    assert_true(played[0] == 1 && played[1] == 1); /* The third comes too late for an election. */
    aim_fini(&aim);
}

static void a_census_waits_for_a_change_of_leader(void **state)
{
    (void)state;
    static struct call_census census = {.is_postponed = true};
    struct aim aim = {.may_stall = true};
    aim_note_calm(&aim, 2);
    assert_false(aim_start_census(&aim, &model_default, 2, AIM_CALM));
    assert_true(aim_start_census(&aim, &model_default, 3, "isolate-leader"));
    assert_false(aim_start_census(&aim, &model_default, 4, NULL));

    aim_learn_census(&aim, &census, 7, "");
    assert_false(aim_start_census(&aim, &model_default, 5, AIM_STALL));
    assert_true(aim_start_census(&aim, &model_default, 6, NULL));
    census.is_postponed = false;
    aim_learn_census(&aim, &census, 8, "");
    assert_false(aim_start_census(&aim, &model_default, 7, NULL));
    aim_fini(&aim);
}

static void assert_repaired_in_time(const char *text, const struct model *model)
{
    struct plan plan;
    assert_true(plan_read(&plan, text, NULL));
    int down[3] = {0};
    bool is_cut = false;
    for (size_t i = 0; i < plan.count; i++) {
        const struct plan_step *s = &plan.step[i];
        if (s->kind != PLAN_FAULT)
            continue;
        const enum fault_kind kind = s->fault.kind;
        const bool is_repair =
            kind == FAULT_HEAL || kind == FAULT_RESTART || kind == FAULT_RESUME || kind == FAULT_DISK;
        assert_true(s->at < model->until + (is_repair ? model->kind[MODEL_CUT].lasts + MS : 0));
        if (kind == FAULT_CUT || kind == FAULT_CUT_ONE_WAY || (kind == FAULT_HEAL && !s->fault.nodes))
            is_cut = kind != FAULT_HEAL;
        if (kind == FAULT_CRASH || kind == FAULT_PAUSE || kind == FAULT_RESTART || kind == FAULT_RESUME)
            down[s->fault.names[1] - '1'] += is_repair ? -1 : 1;
    }
    assert_true(!is_cut && !down[0] && !down[1] && !down[2]);
    plan_fini(&plan);
}

/* Every aimed run shows an opening with all traits a little later, so tactics interrupt each other. */
static void search_with(const struct model *model, const char *forbidden, size_t tactics_played)
{
    struct aim aim = {0};
    size_t aimed = 0;
    aim_learn_timeout(&aim, TIMEOUT);
    for (uint64_t number = 1; number <= 400; number++) {
        struct chance chance;
        struct aim_run run;
        chance_init(&chance, number, 0);
        if (!aim_next(&aim, model, number, &chance, &run))
            continue;
        aimed++;
        assert_null(strstr(run.plan, forbidden));
        assert_repaired_in_time(run.plan, model);
        const struct opening o = {run.after + chance_below(&chance, 2 * TIMEOUT), ~0u, {"n1", "n2", "n3"}};
        aim_learn(&aim, model, run.tactic, run.seed, run.plan, 0, &o, 1);
        free(run.plan);
    }

    size_t played = 0;
    for (size_t i = 0; i < TACTICS; i++)
        played += aim.started[i] > 0;
    assert_int_equal(played, tactics_played);
    assert_string_equal(tactics[3].name, "crash-after-ack");
    assert_true(!aim.started[3] || aim.started[3] > 2 * aim.started[0]);
    assert_in_range(aimed, 200 + tactics_played, 300);
    aim_fini(&aim);
}

/* A snapshot comes after a number of writes, which may take many election timeouts. */
static void a_conflicting_log_is_away_for_most_of_the_period(void **state)
{
    (void)state;
    struct model model;
    struct chance chance;
    struct plan plan;
    assert_true(model_read(&model, "from 1s\nuntil 5s\n", NULL));
    const struct tactic *t = &tactics[TACTICS - 1];
    const struct opening o = {1100 * MS, t->traits, {"n1", "n2", "n3"}};
    assert_string_equal(t->name, "outrun-conflict");
    assert_true(tactic_fits(t, &o, &model, 300 * MS));

    chance_init(&chance, 1, 0);
    char *text = tactic_plan(t, &o, "", &model, 300 * MS, &chance);
    assert_true(plan_read(&plan, text, NULL));
    const struct plan_step *heal = plan.step;
    while (heal->kind != PLAN_FAULT || heal->fault.kind != FAULT_HEAL || heal->fault.nodes)
        heal++;
    assert_in_range(heal->at, 4900 * MS, model.until);
    plan_fini(&plan);
    free(text);
}

/* Each play has a seed of its own, and slows every follower, also those on the leader's side. */
static void work_piles_up_with_new_seeds(void **state)
{
    (void)state;
    struct model model;
    struct aim aim = {.has_transfers = true};
    uint64_t seed[200];
    size_t plays = 0;
    assert_true(model_read(&model, "until 20s\n", NULL));
    aim_learn_timeout(&aim, TIMEOUT);
    for (uint64_t number = 1; number <= 200; number++) {
        struct chance chance;
        struct aim_run run;
        chance_init(&chance, number, 0);
        if (!aim_next(&aim, &model, number, &chance, &run))
            continue;
        if (!strcmp(run.tactic, "pile-up")) {
            for (size_t i = 0; i < plays; i++)
                assert_int_not_equal(seed[i], run.seed);
            seed[plays++] = run.seed;
            assert_non_null(strstr(run.plan, "disk n4 slow"));
            assert_null(strstr(run.plan, "disk n1 slow"));
        }
        const struct opening o = {model.from + TIMEOUT, OPENING_ENTRY | OPENING_CALM, {"n1 n4", "n2", "n3 n5"}};
        aim_learn(&aim, &model, run.tactic, run.seed, run.plan, 0, &o, !strcmp(run.tactic, AIM_CALM));
        free(run.plan);
    }
    assert_in_range(plays, 8, 40);
    aim_fini(&aim);
}

static void plans_keep_to_the_model(void **state)
{
    (void)state;
    struct model model;
    assert_true(model_read(&model, "until 20s\n", NULL));
    search_with(&model, "fail", TACTICS - 1);
    assert_true(model_read(&model, "until 20s\nkill 0\ncrash 0\n", NULL));
    search_with(&model, "restart", 18);

    const struct opening late = {model.until - TIMEOUT, ~0u, {"n1", "n2", "n3"}};
    assert_true(tactic_fits(&tactics[0], &late, &model, TIMEOUT));
    assert_string_equal(tactics[5].name, "pause-leader");
    assert_false(tactic_fits(&tactics[5], &late, &model, TIMEOUT));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(openings_follow_roles_and_logs),
                                       cmocka_unit_test(calm_openings_skip_the_startup_and_spread),
                                       cmocka_unit_test(a_follower_is_a_rival),
                                       cmocka_unit_test(broken_rules_are_openings),
                                       cmocka_unit_test(a_transfer_is_no_timeout),
                                       cmocka_unit_test(a_census_waits_for_a_change_of_leader),
                                       cmocka_unit_test(each_call_is_stalled_once_and_short_samples_change_nothing),
                                       cmocka_unit_test(a_conflicting_log_is_away_for_most_of_the_period),
                                       cmocka_unit_test(work_piles_up_with_new_seeds),
                                       cmocka_unit_test(plans_keep_to_the_model)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
