#include "diagnose/hunt.h"

#include <stdlib.h>
#include <unistd.h>

#include "explore/search.h"
#include "replay/allowance.h"
#include "util/monotonic.h"
#include "util/temporary.h"

#define FIRST_DELAYED_SEED 2 /* Seed 1 has no delays, and the sweep begins with it. */

struct stage {
    const struct hunt *hunt;
    struct search search;
    unsigned runs; /* of earlier stages */
    bool is_found;
};

static bool run_note(void *context, const char *run, struct drd_error *e)
{
    (void)context, (void)run, (void)e;
    return true;
}

static bool run_see(void *context, const char *run, struct search_case *c, struct drd_error *e)
{
    struct stage *s = context;
    struct triage_result result;
    (void)e;
    if (triage_kinds[c->kind].failure && !s->is_found) {
        triage_judge_watch(run, &(struct triage_watch){0}, &result);
        s->is_found = triage_kinds[result.kind].failure && s->hunt->see(s->hunt->context, run, &result);
    }
    unlink(run);
    return true;
}

static bool is_over(void *context)
{
    const struct stage *s = context;
    const bool is_late = s->hunt->deadline > 0 && monotonic_seconds() >= s->hunt->deadline;
    return s->is_found || is_late || (s->search.options.sweeps_at_once && s->search.is_swept);
}

static void progress_show(void *context)
{
    const struct stage *s = context;
    if (s->hunt->progress)
        s->hunt->progress(s->hunt->context, s->runs + (unsigned)s->search.done);
}

/* `o` says which runs the stage has. Each stage gets a directory for its journal. */
static bool stage_run(struct stage *s, struct search_options o, struct drd_error *e)
{
    const struct hunt *h = s->hunt;
    char directory[PATH_MAX];
    if (is_over(s) || *h->stop)
        return true;
    snprintf(directory, sizeof directory, "%.4000s/hunt.XXXXXX", h->scratch);
    if (!mkdtemp(directory))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot create %s", directory);

    const struct search_share share = {directory, s, run_note, run_see, is_over};
    o.setting = h->setting;
    o.limit = h->limit;
    o.until = TRIAGE_HEALTHY;
    o.share = &share;
    o.jobs = h->jobs;
    o.holds = "mixed";
    o.stop = h->stop;
    o.progress = progress_show;
    o.context = s;
    const bool is_good = search_open(&s->search, &o, e) && search_run(&s->search, e);
    s->runs += (unsigned)(s->search.done - s->search.count[TRIAGE_BROKEN]);
    search_close(&s->search);
    temporary_tree_remove(directory);
    return is_good;
}

bool hunt_run(const struct hunt *h, unsigned *runs, struct drd_error *e)
{
    const struct search_options sweep = {
        .runs = h->sweep_runs, .sweeps_at_once = true, .check = h->check, .shorter_than = h->shorter_than};
    const struct search_options random = {
        .has_range = true, .from = FIRST_DELAYED_SEED, .to = FIRST_DELAYED_SEED + h->random_runs - 1};
    struct stage s = {.hunt = h};
    const double outer = allowance_deadline_set(h->deadline);
    const bool is_good = (!h->sweep_runs || stage_run(&s, sweep, e)) && (!h->random_runs || stage_run(&s, random, e));
    allowance_deadline_set(outer);
    *runs += s.runs;
    return is_good;
}
