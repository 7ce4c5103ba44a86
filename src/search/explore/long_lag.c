#include "explore/long_lag.h"

#include "simulate/operator_turn.h"
#include "store/fault.h"
#include "util/text.h"

static bool has_lagged(const struct search_case *c)
{
    for (size_t i = 0; i < c->actions; i++) {
        if (text_is(c->action[i].name, fault_action_word[ACTION_LAG]))
            return c->action[i].done > 0;
    }
    return false;
}

/* An aimed run draws no actions from its seed. */
void long_lag_learn(struct search *s, const struct search_case *c)
{
    const bool is_long = s->options.is_service && !*c->tactic && operator_lags_long(c->seed) && has_lagged(c);
    const bool has_snapshot = c->deeds.count[DEED_SNAPSHOT] || c->deeds.count[DEED_COMPACTION];
    if (is_long && !has_snapshot && c->kind != TRIAGE_BROKEN)
        s->skips_long_lags = s->deeds.has_fruitless_lag = true;
}

/* With a range or shards, the seeds must not depend on which runs have ended. */
bool long_lag_is_skipped(const struct search *s, uint64_t seed)
{
    return s->skips_long_lags && !s->options.has_range && !s->options.shards && operator_lags_long(seed);
}
