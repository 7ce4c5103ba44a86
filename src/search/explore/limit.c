#include "explore/limit.h"

#include <sys/param.h>

#include "explore/search.h"
#include "explore/search_plan.h"
#include "simulate/plan.h"
#include "util/units.h"

#define LIMIT_LEAST 40 /* seconds; more than the 30 of many network timeouts */
#define LIMIT_MOST (32 * SEARCH_LIMIT)
#define WORKLOAD_MARGIN 360 /* seconds for the set-up and the final checks, each of which may wait for timeouts */
#define PASSES_AHEAD 3      /* A hang lasts so many times as long as the longest passing run. */
#define AFFORDABLE_EVENTS 4000000u /* of one run: about 20 processor-seconds, with its check */

static bool has_passed(const struct search *s)
{
    return run_outcome_count(s->count, RUN_PASSED) > 0;
}

static uint64_t limit_for_hang(const struct search *s)
{
    return LIMIT_LEAST + PASSES_AHEAD * s->longest_pass / SECOND;
}

/* A command with faults must outlast them and the recovery. A hang with heartbeats is the dearest run of a search, so a
 * short test gets less time once it has passed. A search that must be the same on any machine cannot depend on that. */
uint64_t limit_of(const struct search *s)
{
    const struct search_options *o = &s->options;
    if (o->limit)
        return o->limit;
    const uint64_t with_faults = 2 * (o->setting.strikes / SECOND + o->setting.recovery);
    if (o->setting.faults)
        return s->has_workload ? WORKLOAD_MARGIN + with_faults : MAX(SEARCH_LIMIT, with_faults);
    if (!has_passed(s))
        return MAX(SEARCH_LIMIT, s->raised_limit);

    const uint64_t enough = o->has_range || o->shards ? SEARCH_LIMIT : LIMIT_LEAST + 10 * (s->world / s->done) / SECOND;
    return MAX(MIN(enough, SEARCH_LIMIT), limit_for_hang(s));
}

static uint64_t limit_in(const char *text)
{
    struct plan plan;
    if (!text || !plan_read(&plan, text, &(struct drd_error){0}))
        return 0;
    const struct plan_step *step = plan_find(&plan, PLAN_LIMIT);
    const uint64_t seconds = step ? (uint64_t)step->value / SECOND : 0;
    plan_fini(&plan);
    return seconds;
}

/* A run that ends costs no more under a high limit, so this goes as far as it can at once. The first doubling is always
 * affordable: many soak tests last about as long as SEARCH_LIMIT. */
static uint64_t limit_affordable(uint64_t limit, uint64_t events)
{
    while (2 * limit <= LIMIT_MOST && (limit <= SEARCH_LIMIT || 2 * events <= AFFORDABLE_EVENTS)) {
        limit *= 2;
        events *= 2;
    }
    return limit;
}

/* A deadlock, a crash and a violation do not depend on how long the test would have gone on. */
static bool rests_on_limit(const struct explore_outcome *o)
{
    const struct triage_result *r = &o->result;
    return o->done && o->is_overdue && !r->is_deadlock && (r->kind == TRIAGE_HANG || r->kind == TRIAGE_CHECK);
}

enum limit_verdict limit_review(struct search *s, const struct explore_outcome *o, const char *plan)
{
    const bool is_users = s->options.limit || s->options.setting.faults;
    const uint64_t limit = !is_users && rests_on_limit(o) ? limit_in(plan) : 0;
    if (!limit)
        return LIMIT_IS_FAIR;
    if (has_passed(s))
        return limit < limit_for_hang(s) ? LIMIT_IS_SHORT : LIMIT_IS_FAIR;
    if (search_is_known(s, o->result.fingerprint, o->result.aliases))
        return LIMIT_IS_FAIR;

    s->raised_limit = MAX(s->raised_limit, limit_affordable(limit, o->result.events));
    return limit < s->raised_limit ? LIMIT_IS_SHORT : LIMIT_IS_DOUBTFUL;
}
