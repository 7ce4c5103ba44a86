/* The diagnosis of a JVM. A rerun takes seconds, and a replay shows neither Java's frames nor its fields. So only a few
 * reruns are made, and no replay. */
#include "diagnose/session.h"

#include <string.h>

#include "account/java_pause.h"
#include "diagnose/pause.h"
#include "trace/java.h"

static void delays_read(struct session *s, struct store *run)
{
    char needed[16] = "";
    store_fact(run, HOLDS_NEEDED_FACT, needed, sizeof needed);
    for (size_t i = 0; i < s->result.delays; i++) {
        const struct plan_step *step = &s->base.step[s->delay_step[i]];
        struct diagnosis_delay *d = delay_begin(s, i);
        if (step->kind == PLAN_SLEEP && java_is_place(d->place))
            java_pause_read(d, schedule_last_visit(&step->sleep), run);
        if (!strcmp(needed, HOLDS_ALL_PROVED))
            d->without = (struct diagnosis_count){1, 1};
    }
}

void jvm_experiments_run(struct session *s)
{
    struct diagnosis *d = &s->result;
    const size_t delays = delays_list(s);
    struct store *run = store_open(s->base_path, STORE_READ, NULL);
    if (run)
        delays_read(s, run);
    store_close(run);
    if (s->options->only_delays)
        return;

    delays_prove(s);
    if (s->options->is_brief || s->origin.is_recorded || session_is_about_raft(s))
        return;

    if (session_begins(s, "schedule and random numbers"))
        factors_vary(s);
    if (!delays && !d->input.kind && s->random_matters)
        input_prove(s, INPUT_RANDOM_SEED, s->passing_random);
    if (delays == 1 && d->delay[0].ns > PAUSE_SHORT_MOST && session_begins(s, "the delay"))
        delays_measure(s);
}
