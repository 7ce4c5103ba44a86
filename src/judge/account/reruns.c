#include "account/reruns.h"

#include "account/helpers.h"
#include "util/text.h"
#include "verdict/verdict.h"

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

struct hang_waiter reruns_paused_waiter(const struct account *a)
{
    const struct diagnosis_delay *delay = &a->diagnosis->delay[0];
    const struct hangs *all = a->verdict->hangs;
    for (size_t i = 0; all && delay->stack.task && i < all->count; i++) {
        const struct hang *h = &all->item[i];
        if (h->process->number == delay->process)
            return (struct hang_waiter){h, waiter_find(&h->waits, delay->stack.task - !a->diagnosis->is_go)};
    }
    return (struct hang_waiter){0};
}

/* The paused task has lost no wake-up if it went on working, or if it finished a late write and then awaited input. */
static bool has_paused_task_recovered(const struct account *a)
{
    const struct diagnosis *d = a->diagnosis;
    const struct waiter *w = reruns_paused_waiter(a).waiter;
    for (const struct run_hold *h = a->holds.last; w && h < a->holds.last + a->holds.lasts; h++) {
        if (text_is(h->place, d->delay[0].place) && w->since_time > h->time + h->ns + d->wait.ns)
            return true;
    }
    return w && (w->kind == WAIT_RUNS || (w->kind == WAIT_IO && reruns_show_order(d)));
}

/* A wait before the request would only move it out of the pause, unless that very line used a value too early. */
bool reruns_show_vain_wait(const struct account *a)
{
    const struct diagnosis *d = a->diagnosis;
    const struct diagnosis_stack *early = &d->race.early;
    const bool is_test_early = reruns_show_race(&d->race) && early->test.line &&
                               diagnosis_is_same_line(&early->frame[diagnosis_users_frame(early)], d->wait.stack.frame);
    const bool is_other_paused = reruns_prove_pause(d) && d->delay[0].stack.frames && !d->delay[0].stack.test.line;
    const bool has_waited = d->wait.is_outlasted || d->never.ns;
    return is_other_paused && has_waited && !is_test_early && !has_paused_task_recovered(a);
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
    const bool wait_hides_race = (is_paused && reruns_show_overtaking(d)) || reruns_show_vain_wait(a);
    if (may_wait_cure && reruns_prove_wait(d) && !wait_hides_race)
        return RERUNS_WAIT;
    const bool sleep_hides_race = d->timer.is_sleep && d->timer.stack.test.line && reruns_show_vain_wait(a);
    if (may_wait_cure && reruns_prove_timer(d) && !sleep_hides_race)
        return RERUNS_TIMER;
    if (reruns_show_order(d) && is_paused)
        return RERUNS_ORDER;
    return reruns_prove_pause(d) ? RERUNS_PAUSE : RERUNS_NONE;
}
