/* The first failure of a test may hide a second weak check. Its summary is added to the diagnosis of the first. */
#include "diagnose/diagnose.h"

#include <stdlib.h>
#include <unistd.h>

#include "diagnose/weak_check.h"
#include "explore/again.h"
#include "util/alloc.h"
#include "util/monotonic.h"
#include "util/text.h"

/* Together they cost about half as much as the experiments of a diagnosis. */
#define SWEEP_RUNS 12
#define RANDOM_RUNS 4
#define WEIGHINGS 2

struct second {
    const struct diagnose_options *options;
    double deadline; /* 0: none */
    struct shrink_origin origin;
    struct diagnosis first, own;
    struct weak_check check;
};

/* Only a line tells for certain that a check is another one. */
static bool is_known(void *context, const struct triage_result *failure)
{
    const struct triage_result *first = &((const struct second *)context)->origin.result;
    return !*failure->place || failure->is_data_race || text_is(failure->place, first->place);
}

static void progress_show(void *context, unsigned runs)
{
    const struct second *s = context;
    if (s->options->progress)
        s->options->progress(s->options->context, "a second check", s->first.runs + runs);
}

static void experiment_show(void *context, const char *experiment, unsigned runs)
{
    (void)experiment;
    progress_show(context, ((const struct second *)context)->check.runs + runs);
}

static bool diagnosis_read(const char *path, struct diagnosis *d)
{
    struct store *run = store_open(path, STORE_READ, NULL);
    const bool is_loaded = run && diagnosis_load(run, d);
    store_close(run);
    return is_loaded;
}

static bool search(struct second *s, const char *scratch)
{
    const struct plan_step limit = shrink_limit(s->origin.world);
    const struct weak_check_options o = {.hunt = {.setting = again_setting_of(&s->origin),
                                                  .jobs = s->options->jobs,
                                                  .sweep_runs = SWEEP_RUNS,
                                                  .random_runs = RANDOM_RUNS,
                                                  .limit = (uint64_t)limit.value / SECOND,
                                                  .scratch = scratch,
                                                  .deadline = s->deadline,
                                                  .stop = s->options->stop,
                                                  .progress = progress_show,
                                                  .context = s},
                                         .test = s->origin.result.test,
                                         .weighings = WEIGHINGS,
                                         .is_known = is_known};
    return weak_check_find(&o, &s->check, &(struct drd_error){0}) && s->check.is_found;
}

static void experiments_run(struct second *s)
{
    const double left = s->deadline - monotonic_seconds();
    struct diagnose_options o = *s->options;
    o.seconds = s->deadline > 0 ? (uint64_t)(left > 0 ? left : 0) : 0;
    o.progress = experiment_show;
    o.context = s;
    const bool has_time = !s->deadline || o.seconds;
    if (has_time && diagnose(s->check.run, &o, &(struct drd_error){0}))
        diagnosis_read(s->check.run, &s->own);
}

static void summarize(const struct weak_check *check, const struct diagnosis *own, struct diagnosis_second *out)
{
    *out = (struct diagnosis_second){.pause_ns = check->pause.longest, .pauses = (unsigned)check->pause.count};
    text_copy(text_base_name(check->failure.place), out->place, sizeof out->place);
    text_copy(check->failure.message, out->message, sizeof out->message);
    text_copy(check->pause.place, out->pause_place, sizeof out->pause_place);
    if (own->delays == 1 && own->fails_ns && own->fails_ns < out->pause_ns)
        out->pause_ns = own->fails_ns;

    if (own->wait.stack.frames && diagnosis_wait_evidence(&own->wait) == CLAIM_PROVED) {
        out->wait = own->wait.stack.frame[0];
        out->wait_rates = own->wait.rates;
    }
    if (own->race.kind == RACE_READ_TOO_EARLY)
        out->read = *diagnosis_reading_line(own);
    else if (own->race.kind == RACE_LATE_WRITE)
        out->read = own->race.early.test;
    out->read_evidence = own->race.evidence;
}

static bool is_flaky_check(const struct second *s)
{
    const struct triage_result *r = &s->origin.result;
    const bool has_flaky_cause = s->first.delays || s->first.input.kind || s->first.wait.stack.frames;
    return r->kind == TRIAGE_CHECK && *r->place && s->first.is_complete && has_flaky_cause && !s->origin.is_recorded &&
           !s->origin.is_jvm;
}

bool diagnose_second_check(const char *path, const char *scratch, const struct diagnose_options *o, struct drd_error *e)
{
    struct second *s = xcalloc(1, sizeof *s);
    bool is_good = true;
    s->options = o;
    s->deadline = o->seconds ? monotonic_seconds() + (double)o->seconds : 0;
    const bool is_read =
        diagnosis_read(path, &s->first) && shrink_origin_read(&s->origin, path, &(struct drd_error){0});
    if (is_read && is_flaky_check(s) && search(s, scratch)) {
        experiments_run(s);
        summarize(&s->check, &s->own, &s->first.second);
        unlink(s->check.run);
        struct store *run = store_open(path, STORE_WRITE, e);
        is_good = run && diagnosis_store(run, &s->first, e);
        store_close(run);
    }
    shrink_origin_fini(&s->origin);
    free(s);
    return is_good;
}
