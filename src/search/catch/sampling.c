/* When a test's passing runs are probed only in part. A probed replay costs about as much as the run, so under a time
 * limit it takes the place of another run. A run that fails is always probed. */
#include "catch/job.h"

#define PROBED_FIRST 2 /* passes of each test */

/* With both limits, the test may get all its runs anyway. */
static bool lacks_time(const struct catch *c, const struct catch_test *t)
{
    const struct catch_options *o = &c->options;
    if (!o->seconds || !o->runs)
        return o->seconds > 0;
    const double run = (t->simulated.seconds + t->recorded.seconds) / (double)catch_runs(t);
    return run * (double)o->runs * (double)c->tests > (double)o->seconds * o->jobs;
}

/* Some programs are probed only now and then, because adapters read their Raft. A sample would save nothing. */
static bool is_usually_probed(const struct catch_test *t)
{
    const struct catch_probing *p = &t->probing;
    return p->probed >= PROBED_FIRST && 2 * p->probed > catch_passes(t) - p->unprobed;
}

/* The tests share their Raft. So if one test has missed a bug, the others may miss bugs too. */
static bool has_probing_paid(const struct catch *c)
{
    for (const struct catch_failure *f = c->failure; f < c->failure + c->failures; f++) {
        if (f->result.needs_probes && !f->is_known)
            return true;
    }
    return false;
}

bool sampling_is_due(const struct catch *c, const struct catch_test *t)
{
    if (catch_has_faults(c)) /* The search aims its faults by what probes have read. */
        return false;
    return is_usually_probed(t) && lacks_time(c, t) && !has_probing_paid(c);
}
