/* What a search tries next: a sleep of the sweep, an aimed run, or a new seed. */
#include "explore/search.h"

#include <stdlib.h>

#include "explore/limit.h"
#include "explore/long_lag.h"
#include "explore/reach.h"
#include "explore/search_plan.h"
#include "simulate/chance.h"
#include "simulate/plan.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"
#include "verdict/conclusion.h"

#define PROBED_EVERY 7   /* Probing doubles the cost of a run. A prime meets all kinds of runs. */
#define DEFAULTS_EVERY 4 /* seeds */
#define OPERATED_SEEDS 3 /* They have each action of a service once, and come before all aimed runs. */
#define INSPECTED_FAILURES 8
#define PLAIN_SEEDS 8 /* in a row. As many seeds with holds follow, one for each mix of search_plan.c. */

bool search_is_new(struct search *s, uint64_t state)
{
    const bool is_new = !map_get(&s->seen, state);
    map_put(&s->seen, state, s);
    return is_new;
}

/* Earlier runs had faults at other times, so nothing may be continued from them. */
void search_learn_workload(struct search *s)
{
    if (s->has_workload || s->options.tests)
        return;
    s->has_workload = true;
    aim_forget_targets(&s->aim);
}

void search_learn(struct search *s, const struct search_case *c)
{
    if (search_plan_has(c->plan, PLAN_WORKLOAD))
        search_learn_workload(s);
    else if (s->has_workload)
        return;

    s->lacks_workload |= c->lacks_workload;
    inside_learn(s, c);
    long_lag_learn(s, c);
    s->polls_briefly |= search_plan_has(c->plan, PLAN_POLLS);
    s->aim.has_transfers |= (c->reached & REACH_TRANSFER) != 0;
    aim_learn_timeout(&s->aim, c->election_timeout);
    aim_learn(&s->aim, s->options.model, c->tactic, c->seed, *c->tactic ? c->plan : c->played, c->ready, c->opening,
              c->openings);
    harms_learn(&s->harms, c->seed, c->played, c->exposure, c->exposures);
    if (c->harm_rule)
        harms_note_ended(&s->harms, c->harm_rule);
}

void search_learn_foreign(struct search *s, struct search_case *c)
{
    size_t count = 0;
    for (size_t i = 0; i < c->fresh_count; i++)
        if (search_is_new(s, c->fresh[i]))
            c->fresh[count++] = c->fresh[i];
    c->fresh_count = count;
    search_learn(s, c);
}

uint64_t search_first_seed(const struct search_options *o)
{
    if (o->has_range)
        return o->from;
    return o->first ? o->first : 1;
}

uint64_t search_stride(const struct search_options *o)
{
    return o->shards ? o->shards : 1;
}

uint64_t search_planned_runs(const struct search_options *o)
{
    const uint64_t all = o->has_range ? o->to - o->from + 1 : o->runs;
    if (!all)
        return UINT64_MAX;
    return all / search_stride(o) + (o->shard_index < all % search_stride(o));
}

static bool may_aim(const struct search *s)
{
    return s->options.model && !s->options.has_range && !inside_is_wanted(s);
}

static bool aim_choose(struct search *s, struct chance *c, struct aim_run *run)
{
    const struct model *model = s->options.model;
    if (!s->has_workload)
        return aim_next(&s->aim, model, s->started, c, run);
    if (s->options.is_service && s->started <= OPERATED_SEEDS)
        return false;
    return harms_next(&s->harms, model, s->started, c, run) || aim_next_of_workload(&s->aim, model, s->started, c, run);
}

/* With a range or shards, a seed's run must not depend on which runs ended before it. Each run then decides alone. */
static bool shares_polls(const struct search *s)
{
    return s->polls_briefly && !s->options.has_range && !s->options.shards;
}

/* A Go test that is no workload may check the log's length, or have a stub for its snapshots. Some seeds keep the
 * defaults, because only then does a node catch up from a long log. */
static bool lowers_settings(const struct search *s, uint64_t seed)
{
    const struct search_options *o = &s->options;
    const bool is_unit_test = o->is_go_test && !s->has_workload;
    return o->setting.faults && !is_unit_test && seed % DEFAULTS_EVERY;
}

/* All other aimed runs take their settings from a calm run. That of a workload has those of any new seed. */
static char *calm_settings_add(const struct search *s, const struct aim_run *run)
{
    const struct search_plan standard = {.has_workload = true, .polls_briefly = shares_polls(s)};
    char *settings = s->has_workload ? search_plan_text(&standard, run->seed) : xstrdup(search_plan_guards());
    const char *polls = standard.polls_briefly && !s->has_workload ? SEARCH_TIMED_POLLS : "";
    const char *low = lowers_settings(s, run->seed) ? SEARCH_LOW_SETTINGS : "";
    char *plan = xasprintf("%s%s%s%s", polls, settings, low, run->plan);
    free(settings);
    free(run->plan);
    return plan;
}

static bool aim_at(struct search *s, struct chance *c, struct explore_try *t, char **plan)
{
    struct aim_run run;
    if (!aim_choose(s, c, &run))
        return false;
    if (text_is(run.tactic, AIM_CALM))
        run.plan = calm_settings_add(s, &run);
    *plan = search_plan_limit(run.plan, limit_of(s));
    *t = (struct explore_try){
        .seed = run.seed, .plan = *plan, .tactic = run.tactic, .aimed_at = run.after, .harm_rule = run.harm_rule};
    free(run.plan);
    s->aimed++;
    s->continued++;
    return true;
}

/* A seed alone changes the elections of a Raft, and holds double the cost of its run. Other programs need holds: in 8
 * runs, plain seeds found 1 of 20 flaky tests, and holds found 11. With faults, most seeds are plain anyway. */
static bool is_plain(const struct search *s, uint64_t seed)
{
    const struct search_options *o = &s->options;
    const bool may_choose = o->holds && text_is(o->holds, "mixed") && !o->has_range;
    if (!may_choose || o->setting.faults || o->check)
        return false;

    const bool has_raft = s->seen.count > 0;
    const uint64_t distance = seed - search_first_seed(o);
    return !distance || (has_raft && distance / search_stride(o) / PLAIN_SEEDS % 2 == 0);
}

static bool try_choose(struct search *s, struct explore_try *t, char **plan, struct sweep_try *sweep)
{
    const struct search_options *o = &s->options;
    struct chance c;
    *t = (struct explore_try){0};
    *plan = NULL;
    *sweep = (struct sweep_try){0};
    while (s->finished && bsearch(&s->next_seed, s->finished, s->finished_count, sizeof *s->finished, number_order))
        s->next_seed += search_stride(o);
    if (o->has_range ? s->next_seed > o->to : s->started >= search_planned_runs(o))
        return false;
    chance_init(&c, s->started * search_stride(o) + o->shard_index + o->first, 0x65);
    s->started++;
    if (sweep_next(s, t, plan, sweep)) {
        s->sweep_runs++;
        return true;
    }
    if (may_aim(s) && aim_at(s, &c, t, plan))
        return true;
    if (long_lag_is_skipped(s, s->next_seed))
        s->next_seed++;
    t->seed = s->next_seed;
    s->next_seed += search_stride(o);
    char *inside = inside_steps(s, t->seed);
    /* A search with faults names places by the base names in its census of calls. */
    const struct search_plan standard = {.has_paths = !o->setting.faults && !inside,
                                         .holds = is_plain(s, t->seed) ? "none" : o->holds,
                                         .has_faults = o->setting.faults,
                                         .limit = limit_of(s),
                                         .inside = inside,
                                         .lowers_settings = lowers_settings(s, t->seed),
                                         .polls_briefly = shares_polls(s),
                                         .has_workload = s->has_workload};
    t->plan = *plan = o->holds ? search_plan_text(&standard, t->seed) : NULL;
    free(inside);
    return true;
}

/* Probes double the cost of a run of nats-server. Nodes that share a process show their Raft only to probes, and an
 * aimed run needs its openings. */
static bool may_skip_probes(const struct search *s, const struct explore_try *t, uint64_t turn)
{
    const bool is_sampled = turn == 1 || turn == 1 + PROBED_EVERY / 2;
    const bool needs_facts = t->tactic && (text_is(t->tactic, AIM_CALM) || text_is(t->tactic, HARM_TACTIC));
    return s->has_workload && !s->options.is_go_test && !is_sampled && !needs_facts;
}

void search_checks_choose(const struct search *s, struct explore_try *t)
{
    const size_t failed = s->count[TRIAGE_CHECK];
    const uint64_t turn = (s->options.has_range ? t->seed : s->started) % PROBED_EVERY;
    t->probes_reads = turn == 1;
    t->spares_probes = may_skip_probes(s, t, turn);
    t->reads_waits = failed < INSPECTED_FAILURES || failed < s->done / INSPECTED_FAILURES;
    if (!s->options.share && !run_outcome_count(s->count, RUN_PASSED)) /* drd catch asks the test's runner. */
        t->skips = SKIPS_UNPRINTED;
}

/* A search that must give the same result in any order of runs cannot wait for a run that happens to say ready. */
static void workload_doubts_set(const struct search *s, struct explore_try *t)
{
    const struct search_options *o = &s->options;
    t->seeks_workload = t->plan && !search_plan_has(t->plan, PLAN_WORKLOAD);
    t->doubts_failure = t->seeks_workload && o->setting.faults && !t->tactic && !s->lacks_workload;
    t->doubts_pass = t->doubts_failure && (o->has_range || o->shards);
}

bool search_next(struct search *s, struct explore_try *t, char **plan, struct sweep_try *sweep)
{
    if (!try_choose(s, t, plan, sweep))
        return false;
    if (t->logs_visits || t->is_cursory)
        return true;

    t->may_shorten_polls = t->plan && !s->done && !sweep->kind && !s->options.has_range && !s->options.shards;
    search_checks_choose(s, t);
    if (may_aim(s))
        t->census_length = aim_start_census(&s->aim, s->options.model, s->started, t->tactic);
    if (!sweep->kind)
        workload_doubts_set(s, t);
    return true;
}
