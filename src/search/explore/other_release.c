/* A seed and a plan give the same run only within one release. */
#include "explore/again.h"

#include <assert.h>

#include "explore/parting.h"
#include "explore/recurrence.h"
#include "store/store.h"
#include "util/text.h"

struct confirmation {
    const struct shrink_origin *origin;
    uint64_t until; /* ns in the origin */
    char difference[400];
};

static bool rerun_make(void *context, size_t job, struct again_job *out)
{
    const struct confirmation *c = context;
    (void)job;
    *out = again_job_of(c->origin, &(struct again_change){0});
    return true;
}

static enum again_next rerun_ended(void *context, size_t job, const struct explore_outcome *o, const char *path,
                                   struct drd_error *e)
{
    struct confirmation *c = context;
    const struct shrink_origin *from = c->origin;
    const bool has_failure = *from->result.fingerprint;
    char where[300];
    (void)job;
    if (!o->done || o->result.kind == TRIAGE_BROKEN) {
        error_set(e, DRD_EXIT_CANNOT, "cannot repeat the run: %s", *o->result.note ? o->result.note : o->why);
        return AGAIN_ERROR;
    }
    if (has_failure && !shrink_is_same(from, &o->result)) {
        text_copy("its failure does not recur in this release's simulator; search for the failure again", c->difference,
                  sizeof c->difference);
        return AGAIN_GO_ON;
    }

    const int parts = parting_find_calls(from->path, path, c->until, where, sizeof where, e);
    if (parts > 0)
        snprintf(c->difference, sizeof c->difference,
                 "this release's simulator gives other events (%.200s); make a new run with drd simulate --again, and "
                 "use that",
                 where);
    return parts < 0 ? AGAIN_ERROR : AGAIN_GO_ON;
}

bool again_origin_confirm(const struct shrink_origin *o, uint64_t until, struct drd_error *e)
{
    if (!o->is_of_other_release)
        return true;
    assert(!*o->recording && !o->is_recorded);

    struct confirmation c = {.origin = o, .until = until};
    const struct again a = {.setting = again_setting_of(o), .make = rerun_make, .ended = rerun_ended, .context = &c};
    if (!again_run(&a, 1, e))
        return false;
    return !*c.difference || error_set(e, DRD_EXIT_CANNOT, "another release of DRD made %.200s, and %s",
                                       text_base_name(o->path), c.difference);
}
