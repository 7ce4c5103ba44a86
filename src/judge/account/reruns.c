#include "account/reruns.h"

#include "account/helpers.h"

bool reruns_prove_pause(const struct diagnosis *d)
{
    return d->delays && diagnosis_delay_evidence(d, 0) == CLAIM_PROVED;
}

bool reruns_prove_wait(const struct diagnosis *d)
{
    return d->wait.stack.frames && diagnosis_wait_evidence(&d->wait) == CLAIM_PROVED;
}

bool reruns_prove_timer(const struct diagnosis *d)
{
    return d->timer.stack.frames && diagnosis_timer_evidence(&d->timer) == CLAIM_PROVED;
}

static bool reruns_show_race(const struct diagnosis_race *r)
{
    return r->kind && r->evidence == CLAIM_SEEN && r->early.frames && r->late.frames;
}

bool reruns_show_order(const struct diagnosis *d)
{
    return reruns_show_race(&d->race) && d->race.kind != RACE_READ_TOO_EARLY;
}

/* Two tasks other than the test race, and a wait of the test only keeps them apart. */
static bool reruns_show_overtaking(const struct diagnosis *d)
{
    return d->overtaker.frames && !d->overtaker.test.line && !(reruns_prove_wait(d) && d->wait.is_during_delay);
}

/* The product has found its own state to be wrong. A nil or an index out of range may come from a test that is early.
 */
static bool has_product_given_up(const struct account *a)
{
    return a->crash.process && !helpers_is_accident(a);
}

/* A race between other tasks comes before a wait, which would only hide it. */
enum reruns_cause reruns_cause(const struct account *a)
{
    const struct diagnosis *d = a->diagnosis;
    const bool may_wait_cure = !has_product_given_up(a);
    const bool is_paused = reruns_prove_pause(d) && d->delay[0].stack.frames;
    const bool is_early =
        reruns_show_race(&d->race) && d->race.kind == RACE_READ_TOO_EARLY && !reruns_show_race(&d->stale);
    if (is_early && may_wait_cure)
        return RERUNS_EARLY;
    const bool has_input = d->input.kind && diagnosis_evidence(d->input.rates) == CLAIM_PROVED;
    if (has_input && !(reruns_prove_wait(d) && diagnosis_input_evidence(&d->input) == CLAIM_POSSIBLE))
        return RERUNS_INPUT;
    if (reruns_show_race(&d->stale) && is_paused)
        return RERUNS_STALE;
    if (may_wait_cure && reruns_prove_wait(d) && !(is_paused && reruns_show_overtaking(d)))
        return RERUNS_WAIT;
    if (may_wait_cure && reruns_prove_timer(d))
        return RERUNS_TIMER;
    if (reruns_show_order(d) && is_paused)
        return RERUNS_ORDER;
    return reruns_prove_pause(d) ? RERUNS_PAUSE : RERUNS_NONE;
}
