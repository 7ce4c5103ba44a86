#include "explore/go_batch.h"

#include <stdlib.h>
#include <sys/param.h>

#include "explore/limit.h"
#include "explore/search.h"
#include "explore/search_plan.h"
#include "runner/runner.h"
#include "trace/slow.h"
#include "util/alloc.h"
#include "util/units.h"

/* In hashicorp/raft's short tests, so many trials cost a little less than the seeds that they replace. */
#define TRIALS 16
#define SEEDS 8
#define EVENTS_MOST 12000 /* of one run; a longer test gains too little */
/* A failure that took N trials shows within 3 N further runs in three cases of four. */
#define CONFIRMING_TIMES 3

static bool is_plain(const struct search_case *c)
{
    const bool has_holds = search_plan_has(c->plan, PLAN_HOLDS) || search_plan_has(c->plan, PLAN_DELAYS);
    return c->plan && !has_holds && !search_plan_is_continued(c->plan) && !c->is_of_sweep;
}

static bool is_allowed(const struct search *s)
{
    const struct search_options *o = &s->options;
    const bool needs_each_seed = o->has_range || o->shards || o->keep_all;
    if (needs_each_seed || o->setting.faults || s->has_workload)
        return false;
    return !s->batches.are_over && !slow_is_chosen(getenv(SLOW_VARIABLE), "trials");
}

bool go_batch_has_replaced(const struct search *s, const struct search_case *c)
{
    return c->seed < s->batches.replaced_until && is_allowed(s) && is_plain(c);
}

/* A frequent failure is found sooner without batches, so single runs go first. */
void go_batch_make(struct search *s, struct search_case *c, struct explore_try *t, struct words *command)
{
    struct go_batches *b = &s->batches;
    const bool pays = b->passes >= SEEDS && b->events / b->passes <= EVENTS_MOST;
    const bool fits = s->started - 1 + TRIALS <= s->options.batches_until;
    if (!pays || !fits || !is_allowed(s) || !is_plain(c))
        return;

    /* A trial that outlasts the limit of a single run must not pass, so the others get only their least time. */
    const uint64_t limit = limit_of(s) + (TRIALS - 1) * b->shortest / SECOND;
    const bool may_overrun = TRIALS * s->longest_pass / SECOND >= limit;
    b->are_over = may_overrun || !runner_go_repeat(command, s->options.setting.command, TRIALS, limit);
    if (b->are_over)
        return;

    char *plan = search_plan_limit(c->plan, limit);
    free(c->plan);
    t->plan = c->plan = plan;
    t->command = command->word;
    t->is_cursory = true;
    t->seeks_workload = false;
    c->trials = TRIALS;
    s->started += TRIALS - 1;
    b->replaced_until = c->seed + SEEDS;
}

/* The file is not among the store's runs, where drd triage would count it. */
static void run_path(const struct search *s, const struct search_case *c, char out[PATH_MAX])
{
    char store[PATH_MAX] = ".";
    refs_directory(store, NULL);
    snprintf(out, PATH_MAX, "%.4000s/batch-%08x-%.40s.run", store, search_name(&s->options),
             search_fingerprint_value(c));
}

bool go_batch_review(const struct search *s, struct search_case *c, const struct explore_outcome *o, const char *run,
                     struct drd_error *e)
{
    /* A test may do its work only once in a process, or its later clusters may defeat the probes. */
    const struct raft_seen *seen = &o->result.raft_seen;
    const bool is_too_short = c->elapsed < c->trials * s->batches.shortest / 2;
    const bool lacks_raft = s->seen.count && (!seen->reach.nodes || *seen->problem);
    if (c->kind == TRIAGE_HEALTHY && (is_too_short || lacks_raft))
        c->kind = TRIAGE_BROKEN;
    if (!*c->fingerprint)
        return true;

    char kept[PATH_MAX];
    run_path(s, c, kept);
    if (!explore_run_keep(run, e))
        return false;
    return !rename(run, kept) || error_set_errno(e, DRD_EXIT_CANNOT, "cannot keep a run as %s", kept);
}

uint64_t go_batch_learn(struct search *s, const struct search_case *c)
{
    struct go_batches *b = &s->batches;
    if (!is_plain(c))
        return 1;

    b->are_over |= c->kind != TRIAGE_HEALTHY;
    if (!c->trials) {
        b->shortest = b->passes ? MIN(b->shortest, c->elapsed) : c->elapsed;
        b->passes++;
        b->events += c->events;
        return 1;
    }
    if (*c->fingerprint && !search_is_known(s, c->fingerprint, c->aliases)) {
        *ARRAY_ADD(b->failed, b->failures) = *c;
        b->confirms_until = s->done + CONFIRMING_TIMES * (b->passes + b->trials + c->trials / 2);
    }
    if (c->kind != TRIAGE_HEALTHY)
        return 0;
    b->trials += c->trials;
    b->replaced_until = MAX(b->replaced_until, c->seed + SEEDS);
    return c->trials;
}

size_t go_batch_unconfirmed(const struct search *s, char *words, size_t size)
{
    size_t count = 0;
    for (size_t i = s->batches.failures; i-- > 0;) {
        const struct search_case *c = &s->batches.failed[i];
        const struct search_group *same;
        if (search_groups_named(s, c->fingerprint, &same))
            continue;
        char run[PATH_MAX];
        run_path(s, c, run);
        snprintf(words, size,
                 "only with -test.count=%d, where earlier trials may be to blame: %s; see drd explain %s%s", TRIALS,
                 c->title, run, count++ ? " and the files beside it" : "");
    }
    return count;
}
