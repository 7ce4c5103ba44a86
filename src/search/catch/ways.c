/* How a test's processor time is shared among the ways to run it.
 *
 * A way has a weight, which grows by one with each failure that it has shown. The way with the most weight for each
 * processor-second goes next. So the time goes to the way that finds failures, and every way keeps a share. */
#include "catch/job.h"

#include "catch/target.h"

/* Simulated runs get most of the time at first, because they skip a test's sleeps and can be reduced. */
static const double first_weight[CATCH_WAYS] = {
    [WAY_SIMULATED] = 1, [WAY_RECORDED] = 1.0 / 6, [WAY_OVERLOADED] = 1.0 / 2, [WAY_NATIVE] = 1.0 / 2};

bool catch_has_run_like(const struct catch *c, size_t test, const struct tally_kind *native)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->test == test && f->stage != CATCH_DROPPED && catch_is_like_native(c, f, native))
            return true;
    }
    return known_outputs_have(&c->test[test].known_outputs, NULL, &native->symptom);
}

unsigned ways_lacking_runs(const struct catch *c, const struct catch_test *t, enum catch_way way)
{
    const size_t test = (size_t)(t - c->test);
    const bool can_record = !t->is_skipped && !t->is_excluded && !t->is_left_out && !catch_has_faults(c);
    if (!can_record || t->is_repeat_red || (way != WAY_RECORDED && way != WAY_OVERLOADED))
        return 0;

    unsigned count = 0;
    const struct tally *failed = &t->natives.failed;
    for (const struct tally_kind *k = failed->kind; k < failed->kind + failed->kinds; k++)
        count += !catch_has_run_like(c, test, k) && !catch_lists_native(c, &k->symptom);

    const bool needs_stress = target_native(t) && !tally_reported(failed);
    return count + (way == WAY_OVERLOADED && needs_stress && !target_failure(c, test));
}

static const struct catch_tally *tally_of(const struct catch_test *t, enum catch_way way)
{
    const struct catch_tally *const all[CATCH_WAYS] = {[WAY_SIMULATED] = &t->simulated,
                                                       [WAY_RECORDED] = &t->recorded,
                                                       [WAY_OVERLOADED] = &t->overloaded,
                                                       [WAY_NATIVE] = &t->native};
    return all[way];
}

/* A native run leaves nothing to keep, so its failure counts for the ways that record the real machine. */
static double weight_of(const struct catch *c, const struct catch_test *t, enum catch_way way)
{
    double weight = first_weight[way] + ways_lacking_runs(c, t, way);
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        const bool is_found = &c->test[f->test] == t && !f->is_native && f->way == way;
        weight += is_found && f->stage != CATCH_DROPPED && !f->is_suspect && !f->is_warning;
    }
    return weight;
}

bool way_is_due(const struct catch *c, const struct catch_test *t, enum catch_way way, double cost)
{
    const double simulated = t->simulated.processor / weight_of(c, t, WAY_SIMULATED);
    const double recorded = t->recorded.processor / weight_of(c, t, WAY_RECORDED);
    const double own = (tally_of(t, way)->processor + cost / 2) / weight_of(c, t, way);
    return own < (t->skips_simulator ? simulated + recorded : simulated);
}

double way_machine_use(const struct catch *c, const struct catch_test *t, enum catch_way way)
{
    return tally_of(t, way)->seconds / weight_of(c, t, way);
}
