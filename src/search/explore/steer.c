/* What to try next. A seed by itself shows what is usual. A run that showed a situation nobody was in before is near others
 * that are as rare: it is repeated up to that moment, and from there chance follows from another seed. */
#include "explore/search.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "explain/conclusion.h"
#include "explore/limit.h"
#include "explore/reach.h"
#include "explore/search_plan.h"
#include "simulate/chance.h"
#include "simulate/plan.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

#define SPREAD_NS 20000000u /* how long after the new situation chance changes, at most */
#define ENTRIES_MOST 4096
#define CANDIDATES 64
#define PROBED_EVERY 7 /* Probing doubles the cost of a run. A prime meets all kinds of runs. */
#define INSPECTED_FAILURES 8
#define PLAIN_SEEDS 8 /* in a row. As many seeds with holds follow, one for each mix of search_plan.c. */
/* How much more often such a situation may be gone on from, as a power of two: one from which nobody knows what is wanting; a rule was
 * broken; logs fork; a committed entry can be lost. */
static const unsigned often[EXPLORE_DEEP + 1] = {0, 5, 8, 9};
#define OFTEN_MOST 9

/* In how many runs the situation was seen. */
static uintptr_t runs_with(const struct search *s, uint64_t situation)
{
    return (uintptr_t)map_get(&s->seen, situation);
}

bool search_is_new(struct search *s, uint64_t situation)
{
    const uintptr_t runs = runs_with(s, situation);
    map_put(&s->seen, situation, (void *)(runs + 1));
    return !runs;
}

/* The last ones: what was hardest to come to. */
static void moments_take(struct search_entry *n, const struct search_case *c, bool deep)
{
    for (size_t i = c->fresh_count; i-- && n->moments < sizeof n->fresh / sizeof *n->fresh;) {
        const struct explore_feature *f = &c->fresh[i];
        if (f->time != EXPLORE_LATE && deep == ((f->hash & EXPLORE_DEEP) != 0))
            n->fresh[n->moments++] = *f;
    }
}

/* Earlier runs had faults at other times, so nothing may be continued from them. */
void search_learn_workload(struct search *s)
{
    if (s->has_workload || s->options.tests)
        return;
    s->has_workload = true;
    while (s->entries)
        free(s->entry[--s->entries].plan);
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
    s->polls_briefly |= search_plan_has(c->plan, PLAN_POLLS);
    s->aim.has_transfers |= (c->reached & REACH_TRANSFER) != 0;
    aim_learn_timeout(&s->aim, c->election_timeout);
    aim_learn(&s->aim, s->options.model, c->tactic, c->seed, *c->tactic ? c->plan : c->played, c->ready, c->opening, c->openings);
    harms_learn(&s->harms, c->seed, c->played, c->exposure, c->exposures);
    if (c->harm_rule)
        harms_note_ended(&s->harms, c->harm_rule);
    if (!s->options.setting.faults || !c->fresh_count || s->entries == ENTRIES_MOST || c->shape == CLUSTER_STRUCK)
        return;
    struct search_entry *more = xrealloc(s->entry, (s->entries + 1) * sizeof *more);
    s->entry = more;
    struct search_entry *n = &more[s->entries];
    *n = (struct search_entry){.seed = c->seed, .plan = c->plan ? xstrdup(c->plan) : NULL, .ready = c->ready};
    moments_take(n, c, true);
    moments_take(n, c, false);
    if (!n->moments)
        free(n->plan);
    while (s->entry[n->root].seed != n->seed)
        n->root++; /* itself at the latest */
    s->entries += n->moments > 0;
}

void search_learn_foreign(struct search *s, struct search_case *c)
{
    size_t count = 0;
    for (size_t i = 0; i < c->fresh_count; i++)
        if (search_is_new(s, c->fresh[i].hash))
            c->fresh[count++] = c->fresh[i];
    c->fresh_count = count;
    search_learn(s, c);
}

/* May a model strike somebody there? The moment counts from a workload's ready. */
static bool can_strike(const struct search *s, uint64_t moment)
{
    return s->options.setting.faults && moment + SPREAD_NS < s->options.setting.strikes;
}

/* A power of two. What is near early has time for what is wanting; where there will be no more faults, it is near to nothing. */
static unsigned often_at(const struct search *s, const struct search_entry *n, const struct explore_feature *f)
{
    const uint64_t time = f->time - n->ready;
    unsigned most = often[f->hash & EXPLORE_DEEP];
    uint64_t quarter = s->options.setting.strikes ? 4 * time / s->options.setting.strikes : 0;
    if (!s->options.setting.faults || !most)
        return most;
    return !can_strike(s, time) ? 0 : quarter < 2 ? most : most - (unsigned)quarter + 1;
}

/* Less is better: in how few runs it was, those that went on from it included, and how near to a failure it is. All that goes on from one seed shares: some situations look near and are not, as a log that is
 * better but was not on the disk when the power went, and each run that goes on from them looks near again. */
static uint64_t rank_of(const struct search *s, const struct search_entry *n, const struct explore_feature *f)
{
    return (runs_with(s, f->hash) + 2 * n->tries + s->entry[n->root].root_tries / 2) << (OFTEN_MOST - often_at(s, n, f));
}

struct choice {
    struct search_entry *entry;
    uint64_t rank;
    const struct explore_feature *at;
};

static void choice_compare(const struct search *s, struct choice *best, struct search_entry *n, const struct explore_feature *f)
{
    uint64_t rank = rank_of(s, n, f);
    if (!best->entry || rank < best->rank)
        *best = (struct choice){n, rank, f};
}

/* The best of some entries, and of all that are near to a failure. */
static struct choice entry_choose(struct search *s, struct chance *c)
{
    struct choice best = {0};
    for (int i = 0; i < CANDIDATES; i++) {
        struct search_entry *n = &s->entry[chance_below(c, s->entries)];
        choice_compare(s, &best, n, &n->fresh[chance_below(c, n->moments)]);
    }
    size_t first = (size_t)chance_below(c, s->entries);
    for (size_t i = 0; i < s->entries; i++) {
        struct search_entry *n = &s->entry[(first + i) % s->entries];
        for (size_t k = 0; k < n->moments; k++)
            if (n->fresh[k].hash & EXPLORE_DEEP)
                choice_compare(s, &best, n, &n->fresh[k]);
    }
    return best;
}

/* Up to `most`, more often little than much. */
static uint64_t little(struct chance *c, uint64_t most)
{
    return chance_below(c, (most >> chance_below(c, 12)) + 1);
}

static void step_put(FILE *out, const char *word, uint64_t at, uint64_t seed, const char *node)
{
    fprintf(out, "%s %" PRIu64 ".%09" PRIu64 " %" PRIu64 "%s%s\n", word, at / 1000000000u, at % 1000000000u, seed, *node ? " " : "", node);
}

/* After the moment all chance is another, or somebody is struck, or both; half of the time it is the one whose moment it was. Who is
 * struck a little before meets what led there on its way: a leader before what it says is heard. */
static bool go_on_from(struct search *s, struct chance *c, struct explore_try *t, char **plan)
{
    struct choice from = entry_choose(s, c);
    if (!from.entry)
        return false;
    size_t size = 0;
    FILE *out = xopen_memstream(plan, &size);
    uint64_t moment = from.at->time, way = can_strike(s, moment - from.entry->ready) ? chance_below(c, 4) : 0, at = moment + little(c, SPREAD_NS);
    uint64_t before = little(c, SPREAD_NS);
    fputs(from.entry->plan ? from.entry->plan : "", out);
    if (way == 1)
        at = chance_below(c, 2) ? moment - MIN(before, moment - from.entry->ready) : at;
    else
        step_put(out, "fresh", at, chance_next(c) >> 40, "");
    if (way)
        step_put(out, "strike", at, chance_next(c) >> 40, chance_below(c, 2) ? from.at->node : "");
    if (fclose(out))
        return free(*plan), *plan = NULL, false;
    from.entry->tries++;
    s->entry[from.entry->root].root_tries++;
    t->seed = from.entry->seed;
    t->plan = *plan;
    s->continued++;
    return true;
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
    return harms_next(&s->harms, model, s->started, c, run) || aim_next_of_workload(&s->aim, model, s->started, c, run);
}

/* All other aimed runs take their settings from a calm run. That of a workload has those of any new seed. */
static char *calm_settings_add(const struct search *s, const struct aim_run *run)
{
    const struct search_plan standard = {.has_workload = true, .polls_briefly = s->polls_briefly};
    char *settings = s->has_workload ? search_plan_text(&standard, run->seed) : xstrdup(search_plan_guards());
    char *plan = xasprintf("%s%s", settings, run->plan);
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
    *t = (struct explore_try){.seed = run.seed, .plan = *plan, .tactic = run.tactic, .aimed_at = run.after, .harm_rule = run.harm_rule};
    free(run.plan);
    s->aimed++;
    s->continued++;
    return true;
}

/* A continued run keeps the random numbers that a workload drew at its start, and so its actions. */
static bool is_turn_to_continue(const struct search *s)
{
    return s->has_workload ? s->started % AIM_ROUND == 0 : (s->started - s->aimed - s->sweep_runs) % 2 == 0;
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
    const bool is_steered = !o->has_range && !inside_is_wanted(s);
    if (may_aim(s) && aim_at(s, &c, t, plan))
        return true;
    if (is_steered && s->entries && is_turn_to_continue(s) && go_on_from(s, &c, t, plan))
        return true;
    t->seed = s->next_seed;
    s->next_seed += search_stride(o);
    char *inside = inside_steps(s, t->seed);
    /* A search with faults names places by the base names in its census of calls. */
    const struct search_plan standard = {
        .has_paths = !o->setting.faults && !inside, .holds = is_plain(s, t->seed) ? "none" : o->holds,
        .has_faults = o->setting.faults, .limit = limit_of(s), .inside = inside,
        .polls_briefly = s->polls_briefly, .has_workload = s->has_workload};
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
    if (turn == 1)
        t->checks |= CONCLUSION_READS;
    if (may_skip_probes(s, t, turn))
        t->checks |= CONCLUSION_PROBED_IF_FAILED;
    if (failed < INSPECTED_FAILURES || failed < s->done / INSPECTED_FAILURES)
        t->checks |= CONCLUSION_WAITS;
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
