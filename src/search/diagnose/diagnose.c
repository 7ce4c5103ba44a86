/* The order of the experiments. */
#include "diagnose/session.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "conclude/defect.h"
#include "failure/failure.h"
#include "replay/allowance.h"
#include "sections/account.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/temporary.h"
#include "util/text.h"

/* The process that reported the failure. If none did, the one that was delayed, or else the youngest that was still
 * there at the end. */
static uint32_t test_process_choose(struct session *s, struct store *store)
{
    const struct run *run = run_of(store, NULL);
    struct failure failure;
    uint32_t chosen = 0;
    if (!run)
        return 0;
    if (failure_read(&failure, run, NULL)) {
        chosen = failure.items ? failure.item->process : failure.crash.process;
        s->has_hung = failure.items ? strstr(failure.item->message, DIAGNOSE_GO_TIMEOUT) != NULL
                                    : s->origin.result.kind == TRIAGE_HANG;
        if (!chosen && !s->has_hung)
            chosen = failure.command.process;
        failure_fini(&failure);
    }

    const struct plan_step *hold = plan_find(&s->base, PLAN_HOLD);
    const struct plan_step *sleep = plan_find(&s->base, PLAN_SLEEP);
    if (!chosen && (hold || sleep))
        chosen = hold ? hold->hold.process : sleep->sleep.process;
    uint64_t end = 0;
    for (size_t i = 0; i < run->processes; i++)
        end = MAX(end, run->process[i].end);
    for (size_t i = run->processes; !chosen && i--;)
        if (!run->process[i].end || run->process[i].end == end)
            chosen = run->process[i].number;
    return chosen;
}

/* A recording has no plan, but it shows its sleeps. */
static void sleeps_read(struct store *store, struct plan *out)
{
    size_t count = 0;
    struct run_hold *hold = holds_read(store, &count);
    for (const struct run_hold *h = hold; h < hold + count; h++) {
        const struct plan_step sleep = plan_sleep_in(h->hold.process, h->place, h->hold.visit, h->ns);
        if (h->kind == HOLD_SLEEP)
            plan_append(out, &sleep);
    }
    free(hold);
}

static bool session_begin(struct session *s, const char *path)
{
    if (!shrink_origin_read(&s->origin, path, s->e))
        return false;
    struct store *store = store_open(path, STORE_READ, s->e);
    if (!store)
        return false;

    s->base = plan_copy(&s->origin.plan);
    if (s->origin.is_recorded)
        sleeps_read(store, &s->base);
    text_copy(s->origin.path, s->base_path, sizeof s->base_path);
    s->test.process = test_process_choose(s, store);
    s->result.is_from_recording = store_fact(store, DIAGNOSE_RECORDING_FACT, NULL, 0);
    store_fact(store, HOLDS_OTHER_FACT, s->other_place, sizeof s->other_place);
    s->has_hung |= s->origin.is_overdue || (s->origin.is_recorded && s->origin.result.is_cut_off);
    store_close(store);

    snprintf(s->directory, sizeof s->directory, "%.4000s/drd-diagnose.XXXXXX", temporary_directory());
    if (!mkdtemp(s->directory)) {
        error_set_errno(s->e, DRD_EXIT_CANNOT, "cannot create %s", s->directory);
        *s->directory = 0;
        return false;
    }
    for (int i = KEPT_BASE; i < KEPT_RUNS; i++)
        snprintf(s->kept[i], sizeof s->kept[i], "%.4000s/%d.drd", s->directory, i);
    return true;
}

static void session_end(struct session *s)
{
    for (int i = KEPT_BASE; *s->directory && i < KEPT_RUNS; i++)
        unlink(s->kept[i]);
    if (*s->directory)
        rmdir(s->directory);
    free(s->test.step);
    lines_fini(&s->subject.lines);
    excerpts_fini(&s->subject.excerpts);
    plan_fini(&s->base);
    shrink_origin_fini(&s->origin);
    free(s);
}

/* Random bytes may only decide whether a race is lost, as when they choose the leader. But a wait can also change who
 * gets which number. So the wait counts only if the test is seen to read a value before it is written. */
static void random_race_find(struct session *s)
{
    wait_find(s);
    if (s->wait)
        race_find(s);
    if (s->result.race.kind == RACE_READ_TOO_EARLY)
        return;

    s->wait = NULL;
    s->result.wait = (struct diagnosis_wait){0};
}

/* Only the simulator can change random bytes, the clock and timers. And two recordings do not share their events, so
 * the race is sought in the failing one alone. */
static void recorded_experiments_run(struct session *s)
{
    if (session_begins(s, "shared memory"))
        race_find(s);
    if (session_begins(s, "a missing wait"))
        wait_find(s);
    if (s->result.delays && session_begins(s, "the delay"))
        delays_measure(s);
}

/* A program may be its own test, with assertions in its main thread and in the file of its main function. */
static bool is_own_check(const struct diagnosis_stack *failed)
{
    if (!failed->frames)
        return false;
    const struct diagnosis_frame *outermost = &failed->frame[failed->frames - 1];
    const char *name = outermost->function;
    const bool is_main = text_is(name, "main") || text_is(name, "main.main") || text_ends(name, "::main");
    return is_main && text_is(outermost->file, failed->frame[0].file);
}

static bool has_product_failed(const struct session *s)
{
    struct defect_found defect;
    defect_read(&defect, s->base_path);
    return defect.has_product_failed && !(defect.kind == DEFECT_CRASH && is_own_check(&s->test.stack));
}

static void experiments_run(struct session *s)
{
    const struct diagnosis *d = &s->result;
    s->experiment = "the delay";
    if (!s->has_hung || !plan_find(&s->base, PLAN_LIMIT)) {
        const struct plan_step limit = shrink_limit(s->origin.world);
        plan_set(&s->base, &limit);
    }
    if (s->origin.is_jvm) {
        jvm_experiments_run(s);
        return;
    }

    delays_find(s);
    delays_describe(s);
    if (s->options->only_delays)
        return;
    delays_prove(s);
    if (session_is_about_raft(s))
        return;

    s->has_product_failed = has_product_failed(s);
    if (s->origin.is_recorded) {
        recorded_experiments_run(s);
        return;
    }

    if (session_begins(s, "schedule, random bytes and clock"))
        factors_vary(s);
    if (!d->input.kind && s->random_matters && !d->delays && session_begins(s, "random bytes"))
        random_find(s);
    if (d->input.kind == INPUT_RANDOM_BYTES && session_begins(s, "a missing wait"))
        random_race_find(s);

    /* A wait changes the time of day, and would only hide the cause. */
    const bool is_explained = d->input.kind == INPUT_RANDOM_BYTES || d->input.kind >= INPUT_CLOCK;
    if (!is_explained && session_begins(s, "a missing wait"))
        wait_find(s);
    if (!is_explained && session_begins(s, "timers"))
        timer_find(s);
    const bool is_too_slow = d->timer.stack.frames && !s->wait; /* Then much memory changes during the delay. */
    if (!is_explained && !is_too_slow && session_begins(s, "shared memory"))
        race_find(s);

    const bool has_cause = d->input.kind || s->wait || d->timer.stack.frames || d->race.kind;
    if (!has_cause && s->random_matters && session_begins(s, "random bytes"))
        random_find(s);
}

static bool result_store(struct session *s, const char *path)
{
    s->result.is_complete = !session_is_over(s) && !(s->origin.is_jvm && s->options->only_delays);
    files_name(s);
    struct store *store = store_open(path, STORE_WRITE, s->e);
    const bool is_stored = store && diagnosis_store(store, &s->result, s->e);
    if (is_stored) {
        diagnosis_want_excerpts(&s->result, &s->subject.excerpts);
        excerpts_complete(&s->subject.excerpts, &(struct run){.store = store}); /* no process: no replay */
    }
    store_close(store);
    return is_stored;
}

bool diagnose(const char *path, const struct diagnose_options *o, struct drd_error *e)
{
    struct session *s = xcalloc(1, sizeof *s);
    s->options = o;
    s->begun = monotonic_seconds();
    s->e = e;
    bool is_done = session_begin(s, path);
    if (is_done && !plan_has_faults(&s->base)) { /* `drd explain --prove` tests the cause of such a failure. */
        const double outer = allowance_deadline_set(session_deadline(s));
        experiments_run(s);
        if (session_begins(s, "the other delays"))
            delays_prove_others(s);
        allowance_deadline_set(outer);
        is_done = !s->has_failed && result_store(s, path);
    }
    session_end(s);
    return is_done;
}
